/* node/outbound/dns/dns_plan.c: which entry is due next, and what the outcome of its job means. */
#include "node/outbound/dns/dns_plan_impl.h"

#include "node/outbound/dns/dns_history.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

/* The plan's own copy of a zone's name. */
static const char *keep_zone(struct dns_plan *plan, const char *text)
{
	uint32_t hash = dns_plan_hash(text);
	size_t cursor = 0;
	char *zone;

	while ((zone = hash_table_next(&plan->zones, hash, &cursor)) != NULL)
		if (strcmp(zone, text) == 0)
			return zone;
	zone = mem_strdup(text);
	hash_table_put(&plan->zones, hash, zone);
	return zone;
}

/* ---- what became of an entry */

/* To be told again, and soon. */
static void again(struct dns_plan *plan, struct dns_entry *entry)
{
	entry->changed = false;
	dns_plan_put_first(plan, entry, DNS_CHANGED);
}

/* Are its records somebody else's? Then no address is told to have the name. */
static void set_foreign(
	struct dns_plan *plan, struct dns_entry *entry, bool is_foreign, uint32_t now_s)
{
	struct dns_name *name;

	if (entry->is_reverse || dns_plan_as_name(entry)->is_foreign == is_foreign)
		return;
	name = dns_plan_as_name(entry);
	name->is_foreign = is_foreign;
	for (struct dns_address *at = NULL; (at = dns_plan_next_holder(name, at)) != NULL;)
		dns_plan_touch(plan, &at->entry, now_s);
}

/* Nothing more is to be sent for the entry. It may be freed. */
static void confirm(struct dns_plan *plan, struct dns_entry *entry, uint32_t now_s)
{
	dns_plan_set_fault(plan, entry, DNS_FAULT_NONE);
	if (dns_plan_is_wanted(entry)) {
		dns_plan_move(plan, entry, DNS_RIGHT, now_s);
		return;
	}
	entry->maybe = entry->had_mark = false;
	dns_plan_set_probed(plan, entry, false);
	dns_history_clear(entry);
	dns_plan_count_gone(plan, entry);
	dns_plan_move(plan, entry, DNS_QUIET, now_s);
	(void)dns_plan_free_unused(plan, entry);
}

/* A removal is given up after a day, or at once if the records can never have been written. */
static bool is_given_up(const struct dns_entry *entry, enum dns_fault fault, uint32_t now_s)
{
	bool has_no_zone = fault == DNS_FAULT_NO_ZONE || fault == DNS_FAULT_DELEGATED;

	return entry->is_gone &&
	       ((has_no_zone && !entry->had_mark) || now_s >= entry->refused_s + DNS_FORGET_S);
}

static void fail(struct dns_plan *plan, struct dns_entry *entry, const struct dns_outcome *outcome,
	uint32_t now_s)
{
	bool is_foreign =
		outcome->fault == DNS_FAULT_FOREIGN || outcome->fault == DNS_FAULT_WILDCARD;
	/* Probes cannot tell whether the cluster's record is among those of a marked name. */
	bool may_be_served = outcome->is_probed && outcome->has_mark;

	if (entry->refused_s == 0)
		entry->refused_s = now_s;
	if (is_given_up(entry, outcome->fault, now_s)) {
		confirm(plan, entry, now_s);
		return;
	}
	/* A name that the server does not let the cluster add gets no PTR record either. */
	if ((is_foreign && !may_be_served) ||
		(outcome->fault == DNS_FAULT_UPDATE && !outcome->has_mark))
		set_foreign(plan, entry, true, now_s);
	dns_plan_set_fault(plan, entry, outcome->fault);
	entry->rcode = (uint8_t)outcome->rcode;
	entry->zone = keep_zone(plan, outcome->zone);
	if (is_foreign)
		dns_plan_move(plan, entry, DNS_FOREIGN, now_s);
	else if (dns_entry_lacks_reverse_zone(entry))
		dns_plan_move(plan, entry, DNS_NO_ZONE, now_s);
	else
		dns_plan_move(plan, entry, DNS_WRONG, now_s);
}

static void end_retry(struct dns_plan *plan, struct dns_entry *entry, bool has_failed)
{
	if (!entry->is_retry)
		return;
	entry->is_retry = false;
	plan->retries--;
	if (has_failed)
		plan->failed_retries++;
}

void dns_plan_finish(struct dns_plan *plan, struct dns_entry *entry,
	const struct dns_outcome *outcome, uint32_t now_s)
{
	assert(entry->list == DNS_UNDER_WAY);
	end_retry(plan, entry, outcome->fault != DNS_FAULT_NONE);
	if (entry->changed) {
		entry->changed = false;
		dns_plan_move(plan, entry, DNS_CHANGED, now_s);
		return;
	}
	entry->term = plan->term;
	entry->had_mark = entry->had_mark || outcome->has_mark;
	dns_plan_set_probed(plan, entry, outcome->is_probed);
	if (outcome->fault != DNS_FAULT_NONE) {
		fail(plan, entry, outcome, now_s);
		return;
	}
	dns_history_clear(entry);
	dns_history_add_wanted(entry);
	set_foreign(plan, entry, false, now_s);
	confirm(plan, entry, now_s);
}

void dns_plan_lost(struct dns_plan *plan, struct dns_entry *entry)
{
	end_retry(plan, entry, false);
	again(plan, entry);
}

/* ---- what is due */

static struct dns_entry *first_older(
	const struct dns_plan *plan, enum dns_list list, uint32_t age_s, uint32_t now_s)
{
	struct dns_entry *entry = plan->list[list].first;

	return entry != NULL && now_s >= entry->since_s + age_s ? entry : NULL;
}

/* A zone that refuses thousands of names gets only a few of them each second, and never all jobs. */
static struct dns_entry *next_retry(struct dns_plan *plan, uint32_t now_s)
{
	struct dns_entry *entry = first_older(plan, DNS_WRONG, DNS_AGAIN_S, now_s);

	if (plan->retry_s != now_s)
		plan->failed_retries = 0;
	plan->retry_s = now_s;
	if (entry == NULL || plan->retries + plan->failed_retries >= DNS_RETRIES_MAX)
		return NULL;
	plan->retries++;
	entry->is_retry = true;
	return entry;
}

static struct dns_entry *next_check(struct dns_plan *plan, uint32_t now_s)
{
	if (plan->to_check > plan->list[DNS_RIGHT].count)
		plan->to_check = plan->list[DNS_RIGHT].count;
	if (plan->to_check == 0)
		return first_older(plan, DNS_RIGHT, DNS_CHECK_S, now_s);
	plan->to_check--;
	return plan->list[DNS_RIGHT].first;
}

struct dns_entry *dns_plan_next(struct dns_plan *plan, uint32_t now_s)
{
	struct dns_entry *entry = plan->follows ? NULL : plan->list[DNS_CHANGED].first;

	if (entry == NULL)
		entry = next_retry(plan, now_s);
	if (entry == NULL)
		entry = plan->list[DNS_CHECK].first;
	if (entry == NULL)
		entry = first_older(plan, DNS_FOREIGN, DNS_FOREIGN_S, now_s);
	if (entry == NULL)
		entry = first_older(plan, DNS_NO_ZONE, DNS_CHECK_S, now_s);
	if (entry == NULL && !plan->follows)
		entry = next_check(plan, now_s);
	if (entry != NULL)
		dns_plan_move(plan, entry, DNS_UNDER_WAY, now_s);
	return entry;
}

void dns_plan_retry(struct dns_plan *plan, uint32_t now_s)
{
	static const enum dns_list lists[] = {DNS_WRONG, DNS_FOREIGN, DNS_NO_ZONE};

	plan->retry_count++;
	for (size_t i = 0; i < ARRAY_COUNT(lists); i++)
		while (plan->list[lists[i]].first != NULL)
			dns_plan_move(plan, plan->list[lists[i]].first, DNS_CHECK, now_s);
}

void dns_plan_check(struct dns_plan *plan, uint32_t now_s)
{
	dns_plan_retry(plan, now_s);
	plan->to_check = plan->list[DNS_RIGHT].count;
	plan->check_s = now_s;
}

size_t dns_plan_checking(const struct dns_plan *plan)
{
	return plan->to_check + plan->list[DNS_CHANGED].count + plan->list[DNS_CHECK].count +
	       plan->list[DNS_UNDER_WAY].count;
}

/* ---- who leads */

void dns_plan_lead(struct dns_plan *plan, uint32_t now_s)
{
	plan->follows = false;
	plan->term++;
	dns_plan_check(plan, now_s);
}

void dns_plan_follow(struct dns_plan *plan, uint32_t now_s)
{
	struct dns_entry *entry;

	assert(plan->list[DNS_UNDER_WAY].count == 0);
	plan->follows = true;
	plan->term++;
	plan->to_check = 0;
	dns_plan_retry(plan, now_s);
	while ((entry = plan->list[DNS_CHECK].first) != NULL) {
		dns_plan_set_fault(plan, entry, DNS_FAULT_NONE);
		if (entry->is_gone)
			again(plan, entry);
		else
			dns_plan_move(plan, entry, DNS_RIGHT, now_s);
	}
}

void dns_plan_settle(struct dns_plan *plan, uint32_t from_s, uint32_t until_s, uint32_t now_s)
{
	struct dns_entry *entry = plan->list[DNS_CHANGED].first, *next;

	for (; entry != NULL && entry->asked_s < until_s; entry = next) {
		next = entry->next;
		if (entry->asked_s >= from_s || !entry->is_gone)
			confirm(plan, entry, now_s);
		else
			dns_plan_move(plan, entry, DNS_CHECK, now_s);
	}
}

uint32_t dns_plan_done_s(const struct dns_plan *plan, uint32_t now_s)
{
	return plan->first_gone != NULL && plan->first_gone->gone_s < now_s
		       ? plan->first_gone->gone_s
		       : now_s;
}
