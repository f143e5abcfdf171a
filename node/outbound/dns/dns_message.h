/* node/outbound/dns/dns_message.h: the updates of several jobs as one message. Pure.
 *
 * As in RFC 4703, a name is added only if it is not in use, and changed only if it has the cluster's
 * marks. Records are deleted one by one, never as a set, so that those of other writers stay.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_MESSAGE_H
#define NODE_OUTBOUND_DNS_DNS_MESSAGE_H

#include "node/outbound/dns/dns_job.h"

/* Of all jobs in one message; the rest is for its header, zone and signature. */
#define DNS_JOBS_BYTES_MAX 60000

/* An upper bound of what the job adds to a message; below DNS_JOBS_BYTES_MAX. */
size_t dns_message_job_bytes(const struct dns_job *job);
/* Requires exactly the marks that the job has found, or an unused name if it found none. */
void dns_message_put_prerequisites(struct dns_update *update, const struct dns_job *job);
/* The jobs are at DNS_STEP_UPDATE, all in one zone. Returns the size; 0: there is no room. */
size_t dns_message_build(const struct dns_job *const *jobs, size_t count, uint16_t id,
	uint8_t *data, size_t capacity);

#endif
