/* node/outbound/dns/dns_plan_impl.h: what the two halves of dns_plan.h share.
 *
 * dns_names.c knows who has which name, and puts what changed on the list DNS_CHANGED; dns_plan.c takes
 * from the lists what is told next, and puts it where the answer says.
 */
#ifndef NODE_OUTBOUND_DNS_DNS_PLAN_IMPL_H
#define NODE_OUTBOUND_DNS_DNS_PLAN_IMPL_H

#include "node/outbound/dns/dns_plan.h"

uint32_t dns_plan_hash(const char *text);

/* The address or the name that the entry is of. */
struct dns_address *dns_plan_as_address(const struct dns_entry *entry);
struct dns_name *dns_plan_as_name(const struct dns_entry *entry);

/* To the end of a list, or to its front without a new time. */
void dns_plan_move(
	struct dns_plan *plan, struct dns_entry *entry, enum dns_list list, uint32_t now_s);
void dns_plan_put_first(struct dns_plan *plan, struct dns_entry *entry, enum dns_list list);

/* Keeps plan->faults up to date. */
void dns_plan_set_fault(struct dns_plan *plan, struct dns_entry *entry, enum dns_fault fault);

/* Keeps plan->probed up to date. */
void dns_plan_set_probed(struct dns_plan *plan, struct dns_entry *entry, bool is_probed);

/* Is anything to be there? */
bool dns_plan_is_wanted(const struct dns_entry *entry);
/* What is to be there changed. The entry may be freed. */
void dns_plan_touch(struct dns_plan *plan, struct dns_entry *entry, uint32_t now_s);
/* `maybe`, or what is wanted, changed: is it gone now, or no longer? */
void dns_plan_count_gone(struct dns_plan *plan, struct dns_entry *entry);
/* False: something refers to it still, here or in DNS. */
bool dns_plan_free_unused(struct dns_plan *plan, struct dns_entry *entry);
/* The next address that has the name in DNS: the declared ones, or the one holder. At first `address`
 * is NULL; NULL: no more. */
struct dns_address *dns_plan_next_holder(
	const struct dns_name *name, const struct dns_address *address);

#endif
