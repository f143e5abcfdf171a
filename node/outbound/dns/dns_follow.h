/* node/outbound/dns/dns_follow.h: keeps a plan in step with the state, a few hundred addresses at a time, so
 * that a large site does not occupy the event loop. Loop thread only.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_FOLLOW_H
#define NODE_OUTBOUND_DNS_DNS_FOLLOW_H

#include "node/outbound/dns/dns_plan.h"
#include "store/model/model.h"

#include <uv.h>

/* The owner sets the first three members, and the others to zero. */
struct dns_follow {
	struct dns_plan *plan;
	void (*look)(void *ctx, ipaddr ip); /* updates the plan for one address */
	void *ctx;

	ipaddr *changed; /* addresses to be looked at; some may be there twice */
	size_t changed_count;
	bool list_due, is_listing;  /* all addresses of the state; the owner may set list_due */
	bool scan_due, is_scanning; /* all addresses of the plan; the owner may set scan_due */
	struct model_ips list;
	size_t scan_at;
};

/* Forgets the pending work and empties the plan, whose entries a worker frees. Both can be used again. */
void dns_follow_stop(struct dns_follow *follow, uv_loop_t *loop);
/* Also frees the plan's entries. */
void dns_follow_fini(struct dns_follow *follow);
/* The name of this address may have changed. */
void dns_follow_note(struct dns_follow *follow, ipaddr ip);
/* From replica_config.on_record. */
void dns_follow_on_record(
	struct dns_follow *follow, const struct model *model, const uint8_t *key, size_t key_bytes);
/* Does about a millisecond of the pending work. */
void dns_follow_step(struct dns_follow *follow, const struct model *model);
bool dns_follow_is_up_to_date(const struct dns_follow *follow);

#endif
