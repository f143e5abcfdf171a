/* node/outbound/dns/dns_exchange.h: the jobs that are under way, and their messages. Pure.
 *
 * Each job has at most one message outstanding. A zone has one shared update outstanding at a time;
 * the jobs that become ready meanwhile share the next one, because a server writes each update to
 * its disk. If a shared update fails, each of its jobs sends its own, so that an error counts only
 * for the name that caused it. A and AAAA records never share an update, since a server may allow
 * only one type, and the two jobs of one name run one after the other.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_EXCHANGE_H
#define NODE_OUTBOUND_DNS_DNS_EXCHANGE_H

#include "node/outbound/dns/dns_job.h"
#include "node/outbound/dns/dns_tsig.h"

#define DNS_JOBS_MAX 64

struct dns_request {
	bool is_open, is_update;
	bool is_unsigned; /* even if there is a key */
	uint16_t id;
	size_t job_count;
	/* The sender fills these in. */
	uint64_t sent_ms;
	struct dns_signature signature;
};

struct dns_exchange {
	struct dns_plan *plan;
	struct dns_cluster cluster;
	struct dns_non_zones non_zones;
	struct dns_job job[DNS_JOBS_MAX];         /* unused: no entry */
	struct dns_request *awaits[DNS_JOBS_MAX]; /* by job; NULL: no response */
	struct dns_request request[DNS_JOBS_MAX]; /* by the first job of its message */
	unsigned open_count;
	uint16_t next_id;
};

/* The plan is borrowed. The caller keeps `cluster` up to date. */
void dns_exchange_init(struct dns_exchange *exchange, struct dns_plan *plan, uint16_t first_id);
/* Write the next message into `data`, which has DNS_MESSAGE_MAX bytes; room for a signature is left.
 * NULL: there is nothing to send now. */
struct dns_request *dns_exchange_next(
	struct dns_exchange *exchange, uint32_t now_s, uint8_t *data, size_t *ret_size);
/* NULL: no open request has the id. */
struct dns_request *dns_exchange_find(struct dns_exchange *exchange, uint16_t id);
/* Close the request with its response. NULL: none came, although the server answers others. */
void dns_exchange_answer(struct dns_exchange *exchange, struct dns_request *request,
	const struct dns_answer *answer, uint32_t now_s);
/* The connection is lost: all entries return to the plan. */
void dns_exchange_abort(struct dns_exchange *exchange);

#endif
