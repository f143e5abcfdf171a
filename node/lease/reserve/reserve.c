#include "node/lease/reserve/reserve_impl.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state/levels.h"
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OVER_MS 1000 /* beyond a thousandth of the lease: clocks do not run alike */

struct reserve *reserve_new(uint64_t boot_ms)
{
	struct reserve *reserve = mem_alloc(sizeof *reserve);
	memset(reserve, 0, offsetof(struct reserve, table.offered));
	reserve_table_init(&reserve->table);
	reserve->start_boot_ms = boot_ms;
	reserve->oldest_ms = UINT64_MAX;
	return reserve;
}

void reserve_free(struct reserve *reserve)
{
	if (reserve != NULL)
		reserve_table_fini(&reserve->table);
	free(reserve);
}

int reserve_load(struct reserve *reserve, const uint8_t *value, size_t value_bytes)
{
	struct reserve_entry loaded;
	int result = reserve_entry_decode(value, value_bytes, &loaded);
	if (result < 0)
		return result;
	if (reserve_table_entry(&reserve->table, loaded.ip) != NULL)
		return -EBADMSG;
	struct reserve_entry *entry = reserve_table_add(&reserve->table, loaded.ip, &loaded.client);
	reserve_table_set_serial(&reserve->table, entry, loaded.serial);
	loaded.link = entry->link;
	*entry = loaded;
	if (entry->state_ms < reserve->oldest_ms)
		reserve->oldest_ms = entry->state_ms;
	/* The journal does not record which clients were known; their next renewal shows it. */
	reserve_table_set_stranger(&reserve->table, entry,
		entry->serial == 0 &&
			derived_ip_is_of(entry->ip, entry->client.bytes, entry->client.count));
	return 0;
}

struct reserve_entry *reserve_add_entry(struct reserve *reserve, const struct reserve_view *view,
	ipaddr ip, const struct reserve_client *client)
{
	if (reserve->table.entry_count >= RESERVE_ENTRIES_MAX)
		return NULL;
	struct reserve_entry *entry = reserve_table_add(&reserve->table, ip, client);
	entry->state_ms = model_stamp_ms(view->model);
	if (entry->state_ms < reserve->oldest_ms)
		reserve->oldest_ms = entry->state_ms;
	return entry;
}

/* After entries were removed. Those of one outage mostly have the same stamp, which ends the search. */
static void find_oldest(struct reserve *reserve)
{
	const struct reserve_entry *entry = TAILQ_FIRST(&reserve->table.entries);
	uint64_t oldest_ms = UINT64_MAX;
	for (; entry != NULL && oldest_ms > reserve->oldest_ms; entry = TAILQ_NEXT(entry, link))
		if (entry->state_ms < oldest_ms)
			oldest_ms = entry->state_ms;
	reserve->oldest_ms = oldest_ms;
}

/* ---- writes and their numbers */

void reserve_give_write(
	struct reserve *reserve, struct reserve_entry *entry, struct reserve_write *ret_write)
{
	assert(reserve->written == NULL); /* reserve_on_written() was called for the last one */
	if (entry->is_removing) {
		ret_write->key_bytes = ip_write(entry->ip, ret_write->key);
		ret_write->value_bytes = 0;
	} else {
		reserve_entry_encode(entry, ret_write);
	}
	entry->number = UINT64_MAX;
	reserve->written = entry;
}

void reserve_on_written(struct reserve *reserve, uint64_t number)
{
	assert(reserve->written != NULL && number > reserve->durable && number < UINT64_MAX);
	reserve->written->number = number;
	reserve->written = NULL;
}

/* What was removed durably is forgotten; the job that removed it waits for that. */
void reserve_on_durable(struct reserve *reserve, uint64_t durable)
{
	struct reserve_job *job = &reserve->job;
	if (durable > reserve->durable)
		reserve->durable = durable;
	if (job->stage != RESERVE_STAGE_DRAIN)
		return;
	bool waits = false, removed = false;
	for (size_t i = 0; i < job->count; i++) {
		struct reserve_entry *entry = job->entry[i];
		if (entry == NULL || !entry->is_removing)
			continue;
		bool gone = entry->number <= reserve->durable;
		if (gone) {
			reserve_table_remove(&reserve->table, entry);
			job->entry[i] = NULL;
		}
		removed = removed || gone;
		waits = waits || !gone;
	}
	if (removed)
		find_oldest(reserve);
	if (!waits)
		job->stage = RESERVE_STAGE_NONE;
}

/* ---- offers and grants */

/* `subnet` is the one to look at; NULL: the client's own. */
static bool begin(const struct reserve_view *view, struct model_client client,
	const Pxe__Subnet *subnet, struct reserve_ask *ret_ask)
{
	*ret_ask = (struct reserve_ask){
		.view = view, .sender = client, .subnet = subnet != NULL ? subnet : client.link};
	return reserve_rule_serves(view) && reserve_client_of(client.who, &ret_ask->client);
}

/* Never more than MCLT, nor than the client would get with the quorum; rounded down. */
static bool fill_grant(const struct reserve_ask *ask, enum reserve_source source, ipaddr ip,
	uint64_t left_ms, uint32_t asked_s, struct reserve_grant *ret_grant)
{
	uint64_t mclt_ms = model_mclt_ms(ask->view->model);
	uint64_t lease_s = (left_ms < mclt_ms ? left_ms : mclt_ms) / 1000;
	uint32_t usual_s =
		model_lease_time_s(ask->view->model, ask->subnet, ask->sender, ip, asked_s);
	if (lease_s > usual_s)
		lease_s = usual_s;
	if (lease_s == 0)
		return false;
	*ret_grant = (struct reserve_grant){source, ip, (uint32_t)lease_s};
	return true;
}

static bool grant_derived(const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip,
	uint32_t asked_s, struct reserve_grant *ret_grant)
{
	uint64_t left_ms = reserve_rule_derived_ms(reserve, ask, ip);
	return left_ms > 0 && fill_grant(ask, RESERVE_DERIVED, ip, left_ms, asked_s, ret_grant);
}

static bool offer_binding(const struct reserve *reserve, const struct reserve_ask *ask,
	uint32_t asked_s, struct reserve_grant *ret_grant)
{
	struct lease lease;
	if (!model_lease_of_client(ask->view->model, ask->subnet->name, ask->client.bytes,
		    ask->client.count, &lease))
		return false;
	uint64_t left_ms = reserve_rule_binding_ms(reserve, ask, lease.ip);
	return left_ms >= RESERVE_LEASE_MIN_S * 1000 &&
	       (grant_derived(reserve, ask, lease.ip, asked_s, ret_grant) ||
		       fill_grant(ask, RESERVE_BINDING, lease.ip, left_ms, asked_s, ret_grant));
}

static bool offer_fixed(const struct reserve *reserve, const struct reserve_ask *ask,
	uint32_t asked_s, struct reserve_grant *ret_grant)
{
	ipaddr ip = model_reserved_ip(ask->view->model, ask->subnet, ask->sender);
	return ip != 0 && fill_grant(ask, RESERVE_FIXED, ip,
				  reserve_rule_fixed_ms(reserve, ask, ip), asked_s, ret_grant);
}

static bool offer_retained(const struct reserve *reserve, const struct reserve_ask *ask,
	uint32_t asked_s, struct reserve_grant *ret_grant)
{
	struct lease lease;
	return model_subnet_assigns(ask->subnet, ask->sender.who) &&
	       model_ended_lease_of_client(ask->view->model, ask->subnet->name, ask->client.bytes,
		       ask->client.count, &lease) &&
	       fill_grant(ask, RESERVE_BINDING, lease.ip,
		       reserve_rule_binding_ms(reserve, ask, lease.ip), asked_s, ret_grant);
}

/* A subnet has pools or derived addresses, never both. */
static bool offer_new(const struct reserve *reserve, const struct reserve_ask *ask,
	ipaddr wanted_ip, uint32_t asked_s, struct reserve_grant *ret_grant)
{
	if (!model_subnet_assigns(ask->subnet, ask->sender.who))
		return false;
	if (model_subnet_derives(ask->view->model, ask->subnet))
		return grant_derived(reserve, ask, reserve_rule_derive(reserve, ask, wanted_ip),
			asked_s, ret_grant);
	ipaddr ip = reserve_rule_pick(reserve, ask, wanted_ip);
	return ip != 0 && fill_grant(ask, RESERVE_OWN, ip, reserve_rule_own_ms(reserve, ask, ip),
				  asked_s, ret_grant);
}

/* Whatever is the client's already on any subnet of the link comes before a new address. */
static bool offer_on_link(struct reserve *reserve, struct reserve_ask *ask, ipaddr wanted_ip,
	uint32_t asked_s, struct reserve_grant *ret_grant)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	size_t count = model_link_subnets(ask->view->model, ask->subnet, subnets);
	bool (*const sources[])(const struct reserve *, const struct reserve_ask *, uint32_t,
		struct reserve_grant *) = {offer_binding, offer_fixed, offer_retained};
	for (size_t source = 0; source <= ARRAY_COUNT(sources); source++) {
		for (size_t i = 0; i < count; i++) {
			ask->subnet = subnets[i];
			if (source < ARRAY_COUNT(sources)
					? sources[source](reserve, ask, asked_s, ret_grant)
					: offer_new(reserve, ask, wanted_ip, asked_s, ret_grant))
				return true;
		}
	}
	return false;
}

/* What we leased to the client alone, of our blocks; or, until the cluster has taken it over, what we
 * extended of a binding: alone we have better for the client than the rest of a promise. */
static bool find_leased(const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip,
	uint32_t asked_s, struct reserve_grant *ret_grant)
{
	const struct reserve_view *view = ask->view;
	return fill_grant(ask, RESERVE_OWN, ip, reserve_rule_own_ms(reserve, ask, ip), asked_s,
		       ret_grant) ||
	       (view->has_quorum && view->now_ms >= model_unknown_until_ms(view->model) &&
		       fill_grant(ask, RESERVE_BINDING, ip,
			       reserve_rule_binding_ms(reserve, ask, ip), asked_s, ret_grant));
}

/* An entry of an earlier process has only its end in cluster time, if that was known. */
static bool ends_later(const struct reserve_entry *entry, const struct reserve_entry *other)
{
	return entry->end_boot_ms != other->end_boot_ms ? entry->end_boot_ms > other->end_boot_ms
							: entry->expires_ms > other->expires_ms;
}

/* Finds the address that this node has leased to the client on the link. A client whose lease ran out in
 * isolation may have two, and uses the one that ends later [P6]. */
static bool look_at_leased(const struct reserve *reserve, const struct reserve_ask *ask,
	uint32_t asked_s, struct reserve_grant *ret_grant)
{
	const struct reserve_view *view = ask->view;
	const struct reserve_entry *entry = NULL, *best = NULL;
	struct reserve_ask at = *ask;
	while ((entry = reserve_table_entry_of(&reserve->table, &ask->client, entry)) != NULL) {
		at.subnet = model_subnet_on_link(view->model, ask->subnet, entry->ip);
		if (at.subnet == NULL || entry->kind != PXE__JOURNAL_KIND__JOURNAL_LEASE ||
			entry->is_removing || (best != NULL && !ends_later(entry, best)) ||
			view->boot_ms >= reserve_rule_over_ms(reserve, view, entry) ||
			!find_leased(reserve, &at, entry->ip, asked_s, ret_grant))
			continue;
		best = entry;
	}
	return best != NULL;
}

bool reserve_leases(
	const struct reserve *reserve, const struct reserve_view *view, struct model_client client)
{
	struct reserve_ask ask;
	struct reserve_grant grant;
	return begin(view, client, NULL, &ask) && look_at_leased(reserve, &ask, 0, &grant);
}

bool reserve_offer(struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr wanted_ip, uint32_t asked_s,
	struct reserve_grant *ret_grant)
{
	struct reserve_ask ask;
	struct reserve_grant grant;
	if (!begin(view, client, NULL, &ask))
		return false;
	if (!look_at_leased(reserve, &ask, asked_s, &grant) &&
		!offer_on_link(reserve, &ask, wanted_ip, asked_s, &grant))
		return false;
	/* Any node can grant a derived address, and a flood of them must not fill the table. */
	bool kept = grant.source != RESERVE_DERIVED &&
		    reserve_table_offer(&reserve->table, grant.ip, &ask.client,
			    reserve_link_of(client.link), view->boot_ms);
	/* The others are this client's whether we remember the offer or not. */
	if (!kept && grant.source == RESERVE_OWN)
		return false;
	*ret_grant = grant;
	return true;
}

ipaddr reserve_offered_ip(struct reserve *reserve, const struct reserve_view *view,
	const Pxe__ClientInfo *who, const Pxe__Subnet *subnet)
{
	struct reserve_client client;
	if (reserve->table.offered_count == 0 || !reserve_client_of(who, &client))
		return 0;
	const struct reserve_offered *offered = reserve_table_offered_to(
		&reserve->table, &client, reserve_link_of(subnet), view->boot_ms);
	return offered != NULL ? offered->ip : 0;
}

void reserve_on_selected(struct reserve *reserve, const struct reserve_view *view,
	const Pxe__ClientInfo *who, const Pxe__Subnet *subnet, ipaddr ip)
{
	struct reserve_client client;
	if (reserve->table.offered_count == 0 || !reserve_client_of(who, &client))
		return;
	struct reserve_offered *offered = reserve_table_offered_to(
		&reserve->table, &client, reserve_link_of(subnet), view->boot_ms);
	if (offered != NULL && offered->ip != ip)
		reserve_table_withdraw(&reserve->table, offered);
}

static bool find_grant(const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip,
	uint32_t asked_s, struct reserve_grant *ret_grant)
{
	/* A derived address is not limited by what is left of the promise. */
	return grant_derived(reserve, ask, ip, asked_s, ret_grant) ||
	       fill_grant(ask, RESERVE_BINDING, ip, reserve_rule_binding_ms(reserve, ask, ip),
		       asked_s, ret_grant) ||
	       fill_grant(ask, RESERVE_FIXED, ip, reserve_rule_fixed_ms(reserve, ask, ip), asked_s,
		       ret_grant) ||
	       fill_grant(ask, RESERVE_OWN, ip, reserve_rule_own_ms(reserve, ask, ip), asked_s,
		       ret_grant);
}

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* The entry says both what the client was told before, if it is the same one, and what it is told
 * now. */
static void note_grant(const struct reserve *reserve, const struct reserve_ask *ask,
	const struct reserve_grant *grant, struct reserve_entry *entry, bool is_new)
{
	const struct reserve_view *view = ask->view;
	uint64_t lease_ms = (uint64_t)grant->lease_s * 1000;
	uint64_t end_ms = view->boot_ms + lease_ms, over_ms = end_ms + lease_ms / 1000 + OVER_MS;
	bool renews = !is_new && !entry->is_removing &&
		      entry->kind == PXE__JOURNAL_KIND__JOURNAL_LEASE &&
		      reserve_same_client(&entry->client, &ask->client);
	if (renews) {
		over_ms = later(over_ms, reserve_rule_over_ms(reserve, view, entry));
		end_ms = entry->is_old ? end_ms : later(end_ms, entry->end_boot_ms);
	} else {
		entry->is_marked = false;
		entry->lease_s = 0;
	}
	if (grant->lease_s > entry->lease_s)
		entry->lease_s = grant->lease_s;
	entry->kind = PXE__JOURNAL_KIND__JOURNAL_LEASE;
	entry->is_old = false;
	entry->is_removing = false;
	entry->end_boot_ms = end_ms;
	entry->over_boot_ms = over_ms;
	entry->expires_ms = view->time_known ? view->now_ms + (end_ms - view->boot_ms) : 0;
	entry->incarnation = view->incarnation;
	entry->version++;
	reserve_entry_set_who(entry, ask->sender.who);
	snprintf(entry->subnet, sizeof entry->subnet, "%s", ask->subnet->name);
}

/* Returns NULL if the table is full. */
static struct reserve_entry *enter_grant(
	struct reserve *reserve, const struct reserve_ask *ask, const struct reserve_grant *grant)
{
	const ipaddr ip = grant->ip;
	struct reserve_entry *entry = reserve_table_entry(&reserve->table, ip);
	bool is_new = entry == NULL;
	if (is_new)
		entry = reserve_add_entry(reserve, ask->view, ip, &ask->client);
	if (entry == NULL)
		return NULL;
	note_grant(reserve, ask, grant, entry, is_new);
	reserve_table_set_client(&reserve->table, entry, &ask->client);
	reserve_table_set_serial(&reserve->table, entry,
		grant->source == RESERVE_OWN ? reserve_rule_block(ask->view, ip)->serial : 0);
	reserve_table_set_stranger(&reserve->table, entry,
		grant->source == RESERVE_DERIVED && reserve_rule_is_stranger(reserve, ask, ip));
	struct reserve_offered *offered =
		reserve_table_offered(&reserve->table, ip, ask->view->boot_ms);
	if (offered != NULL && reserve_same_client(&offered->client, &ask->client))
		reserve_table_withdraw(&reserve->table, offered);
	return entry;
}

bool reserve_grant(struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr ip, uint32_t asked_s, struct reserve_grant *ret_grant,
	struct reserve_write *ret_write)
{
	struct reserve_ask ask;
	struct reserve_grant grant;
	const Pxe__Subnet *own = model_subnet_on_link(view->model, client.link, ip);
	if (!begin(view, client, own, &ask) || !find_grant(reserve, &ask, ip, asked_s, &grant))
		return false;
	struct reserve_entry *entry = enter_grant(reserve, &ask, &grant);
	if (entry == NULL)
		return false;
	reserve_give_write(reserve, entry, ret_write);
	*ret_grant = grant;
	return true;
}

/* The committed promise covers this ACK [R3] [R4]. Only a release that settles can cut it short. While
 * this process runs, the entry in memory prevents that. After a crash, a release from before the next
 * start keeps its promise (apply_settle.c). That does not hold for a firm offer [R10]. */
bool reserve_confirm(struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr ip, uint32_t asked_s, struct reserve_grant *ret_grant,
	struct reserve_write *ret_write)
{
	struct reserve_ask ask;
	struct reserve_grant grant;
	struct lease lease;
	const Pxe__Subnet *own = model_subnet_on_link(view->model, client.link, ip);
	if (!model_lease_of_ip(view->model, ip, &lease) ||
		lease.state == PXE__LEASE_STATE__LEASE_OFFERED || !begin(view, client, own, &ask) ||
		!fill_grant(&ask, RESERVE_BINDING, ip, reserve_rule_promised_ms(reserve, &ask, ip),
			asked_s, &grant))
		return false;
	struct reserve_entry *entry = enter_grant(reserve, &ask, &grant);
	if (entry == NULL)
		return false;
	/* One write for each lease bounds the disk's queue, however long the stall lasts. */
	ret_write->key_bytes = 0;
	if (entry->number <= reserve->durable)
		reserve_give_write(reserve, entry, ret_write);
	*ret_grant = grant;
	return true;
}

/* The client's entry at the address, if the cluster does not know of it. */
static struct reserve_entry *entry_of(
	const struct reserve *reserve, const Pxe__ClientInfo *who, ipaddr ip)
{
	struct reserve_client client;
	struct reserve_entry *entry = reserve_table_entry(&reserve->table, ip);
	bool known = entry != NULL && !entry->is_removing &&
		     entry->kind == PXE__JOURNAL_KIND__JOURNAL_LEASE &&
		     reserve_client_of(who, &client) &&
		     reserve_same_client(&entry->client, &client);
	return known ? entry : NULL;
}

bool reserve_is_vacant(const struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr ip)
{
	const struct reserve_entry *entry = entry_of(reserve, client.who, ip);
	const Pxe__Subnet *own = model_subnet_on_link(view->model, client.link, ip);
	struct reserve_ask ask;
	return (entry == NULL || view->boot_ms >= reserve_rule_over_ms(reserve, view, entry)) &&
	       own != NULL && begin(view, client, own, &ask) &&
	       reserve_rule_own_ms(reserve, &ask, ip) > 0;
}

/* An entry of an earlier process has no known end. */
static bool is_half_over(const struct reserve_view *view, const struct reserve_entry *entry)
{
	return entry->kind == PXE__JOURNAL_KIND__JOURNAL_LEASE && !entry->is_removing &&
	       (entry->is_old ||
		       view->boot_ms + UINT64_C(500) * entry->lease_s >= entry->end_boot_ms);
}

/* No other client gets a reserved or derived address, nor a lease before its promise ends. An entry is
 * therefore needed only for a fallback address, and for a lease that ends by agreement [R11]. */
bool reserve_extend(struct reserve *reserve, const struct reserve_view *view, ipaddr ip,
	const Pxe__ClientInfo *holder, struct reserve_write *ret_write)
{
	const struct reserve_entry *entry = reserve_table_entry(&reserve->table, ip);
	const Pxe__Subnet *subnet = model_subnet_of(view->model, ip);
	struct reserve_entry copy; /* the grant overwrites what `who` borrows */
	struct reserve_grant grant;
	struct reserve_ask ask;
	Pxe__ClientInfo who;
	if (subnet == NULL || (entry != NULL ? !is_half_over(view, entry) : holder == NULL))
		return false;
	if (entry != NULL) {
		copy = *entry;
		reserve_entry_who(&copy, &who);
		holder = &who;
	}
	const struct model_client client = model_client_of(view->model, subnet, holder);
	return begin(view, client, NULL, &ask) &&
	       (reserve_rule_block(view, ip) != NULL ||
		       reserve_rule_binding_ms(reserve, &ask, ip) == UINT64_MAX) &&
	       reserve_grant(reserve, view, client, ip, 0, &grant, ret_write);
}

static void quarantine(
	struct reserve *reserve, const struct reserve_view *view, struct reserve_entry *entry)
{
	entry->over_boot_ms = later(reserve_rule_over_ms(reserve, view, entry),
		view->boot_ms + model_quarantine_ms(view->model));
	entry->is_old = false;
	entry->kind = PXE__JOURNAL_KIND__JOURNAL_DECLINED;
}

bool reserve_decline(struct reserve *reserve, const struct reserve_view *view,
	const Pxe__ClientInfo *who, ipaddr ip, struct reserve_write *ret_write)
{
	struct reserve_entry *entry = entry_of(reserve, who, ip);
	if (entry == NULL || view->boot_ms >= reserve_rule_over_ms(reserve, view, entry))
		return false;
	quarantine(reserve, view, entry);
	entry->version++;
	reserve_give_write(reserve, entry, ret_write);
	return true;
}

bool reserve_taken(struct reserve *reserve, const struct reserve_view *view,
	struct model_client client, ipaddr ip, struct reserve_write *ret_write)
{
	struct reserve_grant grant;
	if ((reserve_rule_block(view, ip) == NULL && !reserve_is_past_promise(view, ip) &&
		    !model_is_derived_for(view->model, client.link, client.who, ip)) ||
		!reserve_grant(reserve, view, client, ip, 0, &grant, ret_write))
		return false;
	struct reserve_entry *entry = reserve_table_entry(&reserve->table, ip);
	quarantine(reserve, view, entry);
	reserve_entry_encode(entry, ret_write);
	return true;
}

bool reserve_knows(const struct reserve *reserve, const struct reserve_view *view,
	const Pxe__ClientInfo *who, ipaddr ip)
{
	struct reserve_client client;
	const struct reserve_entry *entry = entry_of(reserve, who, ip);
	const struct reserve_offered *offered =
		reserve_table_offered(&reserve->table, ip, view->boot_ms);
	if (entry != NULL && view->boot_ms < reserve_rule_over_ms(reserve, view, entry))
		return true;
	return offered != NULL && reserve_client_of(who, &client) &&
	       reserve_same_client(&offered->client, &client);
}

bool reserve_is_merging(const struct reserve *reserve, const Pxe__ClientInfo *who, ipaddr ip)
{
	const struct reserve_entry *entry = entry_of(reserve, who, ip);
	return entry != NULL && entry->is_sent;
}

/* ---- what there is */

bool reserve_lease_of_ip(const struct reserve *reserve, const struct model *model, uint64_t boot_ms,
	ipaddr ip, Pxe__ClientInfo *ret_who)
{
	const struct reserve_entry *entry = reserve_table_entry(&reserve->table, ip);
	if (entry == NULL || entry->is_removing ||
		entry->kind != PXE__JOURNAL_KIND__JOURNAL_LEASE ||
		boot_ms >= reserve_rule_over_ms(
				   reserve, &(struct reserve_view){.model = model}, entry))
		return false;
	reserve_entry_who(entry, ret_who);
	return true;
}

void reserve_each_ip(const struct reserve *reserve, void (*visit)(void *ctx, ipaddr ip), void *ctx)
{
	const struct reserve_entry *entry = TAILQ_FIRST(&reserve->table.entries);
	for (; entry != NULL; entry = TAILQ_NEXT(entry, link))
		visit(ctx, entry->ip);
}

void reserve_state(const struct reserve *reserve, unsigned *ret_count, uint64_t *ret_oldest_ms)
{
	*ret_count = (unsigned)reserve->table.entry_count;
	*ret_oldest_ms = reserve->oldest_ms;
}
