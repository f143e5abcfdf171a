/* node/outbound/dns/dns_names.c: which address has which name, and so what is to be in DNS. */
#include "node/outbound/dns/dns_plan_impl.h"

#include "node/outbound/dns/dns_history.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

/* ---- faults */

bool dns_entry_lacks_reverse_zone(const struct dns_entry *entry)
{
	return entry->is_reverse &&
	       (entry->fault == DNS_FAULT_NO_ZONE || entry->fault == DNS_FAULT_DELEGATED);
}

static bool is_failing(const struct dns_entry *entry)
{
	return entry->fault != DNS_FAULT_NONE && !dns_entry_lacks_reverse_zone(entry);
}

void dns_plan_set_fault(struct dns_plan *plan, struct dns_entry *entry, enum dns_fault fault)
{
	if (is_failing(entry))
		plan->faults--;
	entry->fault = (uint8_t)fault;
	if (is_failing(entry))
		plan->faults++;
}

void dns_plan_set_probed(struct dns_plan *plan, struct dns_entry *entry, bool is_probed)
{
	plan->probed = plan->probed - entry->is_probed + is_probed;
	entry->is_probed = is_probed;
}

/* ---- lists */

static void list_remove(struct dns_plan *plan, struct dns_entry *entry)
{
	struct dns_queue *queue = &plan->list[entry->list];

	*(entry->previous != NULL ? &entry->previous->next : &queue->first) = entry->next;
	*(entry->next != NULL ? &entry->next->previous : &queue->last) = entry->previous;
	entry->next = entry->previous = NULL;
	queue->count--;
}

static void list_add(
	struct dns_plan *plan, struct dns_entry *entry, enum dns_list list, uint32_t now_s)
{
	struct dns_queue *queue = &plan->list[list];

	entry->list = (uint8_t)list;
	entry->since_s = now_s;
	entry->previous = queue->last;
	*(queue->last != NULL ? &queue->last->next : &queue->first) = entry;
	queue->last = entry;
	queue->count++;
}

void dns_plan_put_first(struct dns_plan *plan, struct dns_entry *entry, enum dns_list list)
{
	struct dns_queue *queue = &plan->list[list];

	list_remove(plan, entry);
	entry->list = (uint8_t)list;
	entry->next = queue->first;
	*(queue->first != NULL ? &queue->first->previous : &queue->last) = entry;
	queue->first = entry;
	queue->count++;
}

void dns_plan_move(
	struct dns_plan *plan, struct dns_entry *entry, enum dns_list list, uint32_t now_s)
{
	list_remove(plan, entry);
	list_add(plan, entry, list, now_s);
}

/* ---- addresses and names */

uint32_t dns_plan_hash(const char *text)
{
	return (uint32_t)hash_mixed(text, strlen(text), 0);
}

static uint32_t hash_ip(ipaddr ip)
{
	return (uint32_t)hash_mixed(&ip, sizeof ip, 0);
}

struct dns_address *dns_plan_address(const struct dns_plan *plan, ipaddr ip)
{
	struct dns_address *address;
	size_t cursor = 0;

	while ((address = hash_table_next(&plan->addresses, hash_ip(ip), &cursor)) != NULL)
		if (address->ip == ip)
			return address;
	return NULL;
}

static struct dns_address *get_address(struct dns_plan *plan, ipaddr ip, uint32_t now_s)
{
	struct dns_address *address = dns_plan_address(plan, ip);

	if (address != NULL)
		return address;
	address = mem_calloc(1, sizeof *address);
	address->ip = ip;
	address->entry.is_reverse = true;
	address->entry.is_ip6 = ip_is6(ip);
	hash_table_put(&plan->addresses, hash_ip(ip), address);
	list_add(plan, &address->entry, DNS_QUIET, now_s);
	return address;
}

struct dns_name *dns_plan_name(const struct dns_plan *plan, const char *text, bool is_ip6)
{
	uint32_t hash = dns_plan_hash(text);
	struct dns_name *name;
	size_t cursor = 0;

	while ((name = hash_table_next(&plan->names, hash, &cursor)) != NULL)
		if (name->entry.is_ip6 == is_ip6 && strcmp(name->text, text) == 0)
			return name;
	return NULL;
}

/* In the family of `ip`. */
static struct dns_name *get_name(struct dns_plan *plan, const char *text, ipaddr ip, uint32_t now_s)
{
	struct dns_name *name = dns_plan_name(plan, text, ip_is6(ip));

	if (name != NULL)
		return name;
	name = mem_calloc(1, sizeof *name + strlen(text) + 1);
	name->entry.is_ip6 = ip_is6(ip);
	memcpy(name->text, text, strlen(text) + 1);
	hash_table_put(&plan->names, dns_plan_hash(text), name);
	list_add(plan, &name->entry, DNS_QUIET, now_s);
	return name;
}

static void free_entry(struct dns_entry *entry)
{
	if (entry->is_reverse)
		free(dns_plan_as_address(entry)->spelling);
	dns_history_clear(entry);
	free(entry);
}

/* Nothing refers to it any more, here or in DNS? */
bool dns_plan_free_unused(struct dns_plan *plan, struct dns_entry *entry)
{
	if (entry->maybe || entry->list == DNS_UNDER_WAY)
		return false;
	if (entry->is_reverse) {
		struct dns_address *address = dns_plan_as_address(entry);
		if (address->known || address->name != NULL)
			return false;
		hash_table_remove(&plan->addresses, hash_ip(address->ip), address);
	} else {
		struct dns_name *name = dns_plan_as_name(entry);
		if (name->first != NULL)
			return false;
		hash_table_remove(&plan->names, dns_plan_hash(name->text), name);
	}
	list_remove(plan, entry);
	dns_plan_set_probed(plan, entry, false);
	free_entry(entry);
	return true;
}

void dns_plan_count_gone(struct dns_plan *plan, struct dns_entry *entry)
{
	bool is_gone = entry->maybe && !dns_plan_is_wanted(entry);
	struct dns_entry *next = entry->next_gone, *previous = entry->previous_gone;

	if (is_gone == entry->is_gone)
		return;
	entry->is_gone = is_gone;
	if (is_gone) {
		plan->gone++;
		entry->gone_s = entry->asked_s;
		entry->previous_gone = plan->last_gone;
		*(plan->last_gone != NULL ? &plan->last_gone->next_gone : &plan->first_gone) =
			entry;
		plan->last_gone = entry;
		return;
	}
	plan->gone--;
	*(previous != NULL ? &previous->next_gone : &plan->first_gone) = next;
	*(next != NULL ? &next->previous_gone : &plan->last_gone) = previous;
	entry->next_gone = entry->previous_gone = NULL;
}

/* What is to be there changed. The entry may be freed. */
void dns_plan_touch(struct dns_plan *plan, struct dns_entry *entry, uint32_t now_s)
{
	bool wanted = dns_plan_is_wanted(entry);

	entry->asked_s = now_s;
	entry->refused_s = 0;
	entry->term = 0;
	dns_plan_set_fault(plan, entry, DNS_FAULT_NONE);
	entry->maybe = entry->maybe || wanted;
	dns_history_add_wanted(entry);
	if (entry->list == DNS_UNDER_WAY) {
		entry->changed = true;
		dns_plan_count_gone(plan, entry);
		return;
	}
	if (!wanted && entry->maybe && !entry->is_gone && plan->gone >= DNS_GONE_MAX) {
		entry->maybe = false;
		plan->dropped++;
	}
	dns_plan_count_gone(plan, entry);
	if (entry->maybe)
		dns_plan_move(plan, entry, DNS_CHANGED, now_s);
	else if (!dns_plan_free_unused(plan, entry))
		dns_plan_move(plan, entry, DNS_QUIET, now_s);
}

/* ---- who has a name */

/* Among those with its name. The declared ones are first, so who asks for these looks at no other. */
static void link_address(struct dns_name *name, struct dns_address *address)
{
	struct dns_address *before = address->rank == DNS_DECLARED ? NULL : name->last_declared;
	struct dns_address **at = before != NULL ? &before->next : &name->first;

	address->name = name;
	address->previous = before;
	address->next = *at;
	if (*at != NULL)
		(*at)->previous = address;
	*at = address;
	if (address->rank == DNS_DECLARED && name->last_declared == NULL)
		name->last_declared = address;
}

static void unlink_address(struct dns_address *address)
{
	struct dns_name *name = address->name;

	if (name->last_declared == address)
		name->last_declared = address->previous;
	*(address->previous != NULL ? &address->previous->next : &name->first) = address->next;
	if (address->next != NULL)
		address->next->previous = address->previous;
	address->next = address->previous = NULL;
	address->name = NULL;
}

/* The address with the lowest rank has the name. Few addresses ask for one, because dns_called.c admits
 * only one unknown client. */
static void choose_holder(struct dns_plan *plan, struct dns_name *name, uint32_t now_s)
{
	struct dns_address *old = name->holder, *best = name->first;

	for (struct dns_address *at = best; at != NULL && best->rank != DNS_DECLARED; at = at->next)
		if (at->rank < best->rank || (at->rank == best->rank && at->ip < best->ip))
			best = at;
	name->holder = best;
	if (best == old || best == NULL)
		return;
	dns_plan_touch(plan, &name->entry, now_s);
	dns_plan_touch(plan, &best->entry, now_s);
	if (old != NULL && old->name == name && !dns_address_holds(old))
		dns_plan_touch(plan, &old->entry, now_s);
}

static void leave(struct dns_plan *plan, struct dns_address *address, uint32_t now_s)
{
	struct dns_name *name = address->name;
	bool held = dns_address_holds(address);

	if (name == NULL)
		return;
	unlink_address(address);
	choose_holder(plan, name, now_s);
	if (held || name->first == NULL)
		dns_plan_touch(plan, &name->entry, now_s);
}

static void enter(
	struct dns_plan *plan, struct dns_address *address, struct dns_name *name, uint32_t now_s)
{
	link_address(name, address);
	choose_holder(plan, name, now_s);
	if (address->rank == DNS_DECLARED)
		dns_plan_touch(plan, &name->entry, now_s);
}

static bool is_called(const struct dns_address *address, const char *name)
{
	return name == NULL ? address->name == NULL
			    : address->name != NULL && strcmp(address->name->text, name) == 0;
}

static void set(struct dns_plan *plan, struct dns_address *address, const char *name, uint64_t rank,
	uint32_t ttl_s, uint32_t now_s)
{
	bool held = dns_address_holds(address), holds;
	bool same_name = is_called(address, name), same_ttl = address->ttl_s == ttl_s;

	if (same_name && (name == NULL || (address->rank == rank && same_ttl))) {
		address->rank = rank;
		return;
	}
	address->ttl_s = ttl_s;
	if (!same_name || (address->rank == DNS_DECLARED) != (rank == DNS_DECLARED)) {
		leave(plan, address, now_s);
		address->rank = rank;
		if (name != NULL)
			enter(plan, address, get_name(plan, name, address->ip, now_s), now_s);
	} else if (address->rank != rank) {
		address->rank = rank;
		choose_holder(plan, address->name, now_s);
	}
	if (same_name && held && !same_ttl)
		dns_plan_touch(plan, &address->name->entry, now_s);
	holds = dns_address_holds(address);
	if (held != holds || (holds && !(same_name && same_ttl)))
		dns_plan_touch(plan, &address->entry, now_s);
}

void dns_plan_set(struct dns_plan *plan, ipaddr ip, const char *name, uint64_t rank, uint32_t ttl_s,
	uint32_t now_s)
{
	struct dns_address *address = get_address(plan, ip, now_s);

	address->known = true;
	set(plan, address, name != NULL && name[0] != '\0' ? name : NULL, rank, ttl_s, now_s);
}

void dns_plan_deny(struct dns_plan *plan, struct dns_address *address, enum dns_denial denial)
{
	if (address->denial == DNS_DENIED_DOMAIN)
		plan->bad_domains--;
	address->denial = (uint8_t)denial;
	if (denial == DNS_DENIED_DOMAIN)
		plan->bad_domains++;
}

void dns_plan_spell(
	struct dns_plan *plan, struct dns_address *address, const char *spelling, uint32_t now_s)
{
	if (strcasecmp(spelling, address->spelling != NULL ? address->spelling : "") == 0)
		return;
	free(address->spelling);
	address->spelling = spelling[0] != '\0' ? mem_strdup(spelling) : NULL;
	dns_plan_touch(plan, &address->entry, now_s);
}

size_t dns_plan_accept(struct dns_plan *plan, size_t max, uint32_t now_s)
{
	struct dns_entry *entry;
	size_t count = 0;

	for (; count < max && (entry = plan->list[DNS_CHANGED].first) != NULL; count++) {
		entry->maybe = dns_plan_is_wanted(entry);
		dns_history_clear(entry);
		dns_plan_count_gone(plan, entry);
		if (!dns_plan_free_unused(plan, entry))
			dns_plan_move(plan, entry, DNS_QUIET, now_s);
	}
	return count;
}

void dns_plan_filled(struct dns_plan *plan)
{
	plan->filled = true;
}

void dns_plan_drop(struct dns_plan *plan, ipaddr ip, uint32_t now_s)
{
	struct dns_address *address = dns_plan_address(plan, ip);

	if (address == NULL)
		return;
	address->known = true; /* it stays until all is done */
	set(plan, address, NULL, 0, 0, now_s);
	dns_plan_deny(plan, address, DNS_DENIED_NONE);
	address->known = address->stands_in = false;
	(void)dns_plan_free_unused(plan, &address->entry);
}

void dns_plan_recall(struct dns_plan *plan, const char *name, ipaddr ip, uint32_t now_s)
{
	struct dns_entry *entry = name != NULL ? &get_name(plan, name, ip, now_s)->entry
					       : &get_address(plan, ip, now_s)->entry;

	entry->maybe = true;
	dns_plan_touch(plan, entry, now_s);
}

void dns_plan_recall_pair(struct dns_plan *plan, const char *name, ipaddr ip, uint32_t now_s)
{
	dns_history_add_pair(get_name(plan, name, ip, now_s), get_address(plan, ip, now_s));
	dns_plan_recall(plan, name, ip, now_s);
	dns_plan_recall(plan, NULL, ip, now_s);
}

/* ---- */

void dns_plan_init(struct dns_plan *plan)
{
	*plan = (struct dns_plan){.term = 1};
}

void dns_plan_fini(struct dns_plan *plan)
{
	for (size_t i = 0; i < DNS_LISTS; i++) {
		struct dns_entry *entry = plan->list[i].first, *next;
		for (; entry != NULL; entry = next) {
			next = entry->next;
			free_entry(entry);
		}
	}
	for (size_t i = 0; i < plan->zones.node_end; i++) /* unused nodes have no item */
		free(plan->zones.nodes[i].item);
	hash_table_fini(&plan->addresses);
	hash_table_fini(&plan->names);
	hash_table_fini(&plan->zones);
}
