/* May this client have this address, and for how long? Each rule stands by itself: what it allows
 * is safe whatever the rest of the cluster does meanwhile. */
#include "node/lease/reserve/reserve_impl.h"

#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/agreement.h"
#include "store/model/state/levels.h"
#include "store/model/state/reserve_map.h"
#include <string.h>

#define STRANGERS_MIN  2048 /* entries that they may have, however many leases the cluster has */
#define HTYPE_ETHERNET 1

bool reserve_rule_serves(const struct reserve_view *view)
{
	const Pxe__Member *self = model_member(view->model, view->self);
	return self != NULL && self->role == PXE__MEMBER_ROLE__MEMBER_FULL && !self->removing;
}

static bool is_lease_of(const struct lease *lease, const struct reserve_client *client)
{
	return lease->client_len == client->count &&
	       memcmp(lease->client, client->bytes, client->count) == 0;
}

static uint64_t paired_since_ms(const struct reserve_view *view)
{
	return agreement_paired_ms(model_agreement(view->model), view->self);
}

/* Has what our state says about the address run out, whatever our clock is off by [R4]? */
static bool is_free_for_certain(const struct reserve_view *view, const struct lease *lease)
{
	uint64_t last_ms =
		lease->expires_ms > lease->promised_ms ? lease->expires_ms : lease->promised_ms;
	return view->time_known && view->now_ms > view->time_error_ms &&
	       view->now_ms - view->time_error_ms > MODEL_REST_MS &&
	       view->now_ms - view->time_error_ms - MODEL_REST_MS >= last_ms;
}

/* An earlier life may have granted up to its last moment, and more than MCLT is now. */
uint64_t reserve_rule_over_ms(const struct reserve *reserve, const struct reserve_view *view,
	const struct reserve_entry *entry)
{
	if (!entry->is_old)
		return entry->over_boot_ms;
	uint64_t lease_ms = (uint64_t)entry->lease_s * 1000, mclt_ms = model_mclt_ms(view->model);
	if (entry->kind == PXE__JOURNAL_KIND__JOURNAL_DECLINED &&
		lease_ms < model_quarantine_ms(view->model))
		lease_ms = model_quarantine_ms(view->model);
	return reserve->start_boot_ms + (lease_ms > mclt_ms ? lease_ms : mclt_ms) +
	       MODEL_MAX_SKEW_MS;
}

/* Does our own memory stand against the client? */
static bool is_taken(const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	if (ask->sender.who != NULL && model_is_relay_address(ask->sender.who, ip))
		return true;
	const struct reserve_entry *entry = reserve_table_entry(&reserve->table, ip);
	if (entry == NULL || entry->is_removing)
		return false;
	if (entry->kind == PXE__JOURNAL_KIND__JOURNAL_RETURNED)
		return true;
	if (entry->kind == PXE__JOURNAL_KIND__JOURNAL_LEASE &&
		reserve_same_client(&entry->client, &ask->client))
		return false;
	/* What the cluster may have been told is not ours to judge any more. */
	return entry->is_marked ||
	       ask->view->boot_ms < reserve_rule_over_ms(reserve, ask->view, entry);
}

/* Returns true if the state has the client's lease of the address, and this node's journal has nothing
 * against it. */
static bool find_binding(const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip,
	struct lease *ret_lease)
{
	const struct model *model = ask->view->model;
	return (model_lease_of_ip(model, ip, ret_lease) ||
		       (model_retained_lease_of_ip(model, ip, ret_lease) &&
			       model_pool_for(model, ask->subnet, ask->sender, ip) != NULL)) &&
	       is_lease_of(ret_lease, &ask->client) &&
	       strcmp(ret_lease->subnet, ask->subnet->name) == 0 &&
	       ip_is6(ip) == msg_subnet_is6(ask->subnet) && !is_taken(reserve, ask, ip);
}

/* What is left of the lease's promise at the latest time that it may be; 0 if the time is unknown. */
static uint64_t reserve_rule_left_ms(const struct reserve_view *view, const struct lease *lease)
{
	const uint64_t latest_ms = view->now_ms + view->time_error_ms;
	return view->time_known && lease->promised_ms > latest_ms ? lease->promised_ms - latest_ms
								  : 0;
}

uint64_t reserve_rule_promised_ms(
	const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	struct lease lease;
	return find_binding(reserve, ask, ip, &lease) &&
			       model_lease_is_extendable(ask->view->model, &lease)
		       ? reserve_rule_left_ms(ask->view, &lease)
		       : 0;
}

/* Returns true if the lease cannot end without this node. After a recovery, the lost nodes may have passed
 * on any address whose promise has ended. */
static bool is_shared(const struct reserve_view *view, const struct lease *lease)
{
	const struct model *model = view->model;
	const uint64_t stamp_ms = model_stamp_ms(model);
	if (paired_since_ms(view) == 0)
		return false;
	if (stamp_ms < model_unknown_until_ms(model) &&
		(lease->promised_ms <= stamp_ms || lease->is_returning))
		return false;
	return agreement_member_shares(
		agreement_find(model_agreement(model), view->self), lease->tenure_ms);
}

/* The cluster ends a shared lease only after this node has confirmed a later stamp [R11]. An entry from
 * before a proposed end, a release or the end of an offer keeps that from being confirmed. */
static bool awaits_agreement(
	const struct reserve *reserve, const struct reserve_view *view, const struct lease *lease)
{
	if (!is_shared(view, lease))
		return false;
	/* An offer to the holder of a lease keeps that lease's promise, even if it is not firm. */
	if (model_lease_is_extendable(view->model, lease) ||
		(lease->state == PXE__LEASE_STATE__LEASE_OFFERED &&
			(lease->is_returning || (lease->since_ms != 0 && lease->released_ms == 0))))
		return true;
	const struct reserve_entry *entry = reserve_table_entry(&reserve->table, lease->ip);
	return entry != NULL && !entry->is_removing &&
	       entry->kind == PXE__JOURNAL_KIND__JOURNAL_LEASE &&
	       is_lease_of(lease, &entry->client) && entry->state_ms <= lease->released_ms;
}

/* An isolated node gives a reserved or derived address to its machine when the promise of another
 * card's lease has ended by the clock. It need not know of the pair, nor of a changed reservation. */
static bool may_go_to_another(const struct reserve_ask *ask, ipaddr ip)
{
	const struct model *model = ask->view->model;
	if (model_is_on_hold(model, ip))
		return true;
	if (model_host_of_ip(model, ip) != NULL)
		return model_reserved_ip(model, ask->subnet, ask->sender) != ip;
	return model_subnet_derives(model, ask->subnet);
}

uint64_t reserve_rule_binding_ms(
	const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	struct lease lease;
	if (find_binding(reserve, ask, ip, &lease) &&
		awaits_agreement(reserve, ask->view, &lease) && !may_go_to_another(ask, ip))
		return UINT64_MAX;
	return reserve_rule_promised_ms(reserve, ask, ip);
}

bool reserve_is_past_promise(const struct reserve_view *view, ipaddr ip)
{
	struct lease lease;
	return paired_since_ms(view) != 0 && model_host_of_ip(view->model, ip) == NULL &&
	       (model_lease_of_ip(view->model, ip, &lease)
			       ? reserve_rule_left_ms(view, &lease) == 0
			       : model_retained_lease_of_ip(view->model, ip, &lease));
}

/* Of an address that the configuration gives to this client alone. */
static uint64_t exclusive_ms(
	const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	const struct reserve_view *view = ask->view;
	struct lease lease;
	if (model_block_of(view->model, ip) != NULL || is_taken(reserve, ask, ip))
		return 0;
	if (model_lease_of_ip(view->model, ip, &lease)) {
		bool own = is_lease_of(&lease, &ask->client) &&
			   lease.state != PXE__LEASE_STATE__LEASE_DECLINED;
		if (!own && !is_free_for_certain(view, &lease))
			return 0;
	}
	return model_mclt_ms(view->model);
}

uint64_t reserve_rule_fixed_ms(
	const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	bool is_fixed = model_is_fixed_to(ask->view->model, ask->subnet, ask->sender, ip);
	return is_fixed ? exclusive_ms(reserve, ask, ip) : 0;
}

/* ---- derived addresses */

bool reserve_rule_is_stranger(
	const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	const struct model *model = ask->view->model;
	const struct reserve_client *client = &ask->client;
	const struct reserve_entry *entry = NULL;
	struct lease lease;
	if (model_lease_of_ip(model, ip, &lease) && is_lease_of(&lease, client))
		return false;
	/* A client may put a host's MAC address or UUID into any number of DUIDs. */
	if (client->bytes[0] != HTYPE_ETHERNET ||
		model_host_of_mac(model, client->bytes + 1, client->count - 1u) == NULL)
		return true;
	while ((entry = reserve_table_entry_of(&reserve->table, client, entry)) != NULL)
		if (ip_is6(entry->ip) && entry->ip != ip && !entry->is_stranger)
			return true;
	return false;
}

/* No pool bounds the number of derived addresses, so a flood must leave room in the journal: for the
 * renewal of each lease that the cluster knows, and for hosts and fallback pools. */
static bool has_room(const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	size_t strangers = reserve->table.stranger_count;
	return strangers < STRANGERS_MIN ||
	       strangers + model_lease_count(ask->view->model) < RESERVE_DERIVED_MAX ||
	       reserve_table_entry(&reserve->table, ip) != NULL ||
	       !reserve_rule_is_stranger(reserve, ask, ip);
}

uint64_t reserve_rule_derived_ms(
	const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	const struct model *model = ask->view->model;
	if (!model_is_derived_for(model, ask->subnet, ask->sender.who, ip) ||
		model_is_on_hold(model, ip) || !has_room(reserve, ask, ip))
		return 0;
	return exclusive_ms(reserve, ask, ip);
}

ipaddr reserve_rule_derive(
	const struct reserve *reserve, const struct reserve_ask *ask, ipaddr wanted_ip)
{
	const struct reserve_client *client = &ask->client;
	const struct reserve_entry *entry = NULL;
	struct lease lease;
	while ((entry = reserve_table_entry_of(&reserve->table, client, entry)) != NULL)
		if (reserve_rule_derived_ms(reserve, ask, entry->ip) > 0)
			return entry->ip;
	if (model_lease_of_client(
		    ask->view->model, ask->subnet->name, client->bytes, client->count, &lease) &&
		reserve_rule_derived_ms(reserve, ask, lease.ip) > 0)
		return lease.ip;
	if (reserve_rule_derived_ms(reserve, ask, wanted_ip) > 0)
		return wanted_ip;
	for (unsigned number = 0; number < DERIVED_IP_NUMBERS; number++) {
		ipaddr ip = derived_ip(
			msg_ip_get(ask->subnet->network_ip), client->bytes, client->count, number);
		if (reserve_rule_derived_ms(reserve, ask, ip) > 0)
			return ip;
	}
	return 0;
}

/* ---- our own blocks */

const Pxe__Block *reserve_rule_block(const struct reserve_view *view, ipaddr ip)
{
	const Pxe__Block *block = model_block_of(view->model, ip);
	bool ours = block != NULL && block->owner == view->self && block->free_at_ms == 0;
	return ours ? block : NULL;
}

/* The state cannot know more than that the address was free when we were given it, but that a
 * stranger was found there since. */
static bool is_quarantined(const struct reserve_view *view, ipaddr ip)
{
	struct lease lease;
	return model_lease_of_ip(view->model, ip, &lease) &&
	       lease.state == PXE__LEASE_STATE__LEASE_DECLINED &&
	       !is_free_for_certain(view, &lease);
}

/* Of a usable address of our own blocks: for how long may the client have it? */
static uint64_t own_ms(const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	const struct reserve_view *view = ask->view;
	const struct reserve_entry *entry = reserve_table_entry(&reserve->table, ip);
	const struct reserve_offered *offered =
		reserve_table_offered(&reserve->table, ip, view->boot_ms);
	uint64_t mclt_ms = model_mclt_ms(view->model);
	if (offered != NULL && !reserve_same_client(&offered->client, &ask->client))
		return 0;
	if (is_taken(reserve, ask, ip) || is_quarantined(view, ip))
		return 0;
	/* A lease that the cluster has merged without this node's knowledge cannot end either [R11]. */
	if (entry == NULL || !entry->is_marked || paired_since_ms(view) != 0)
		return mclt_ms;
	/* The cluster has been told, or may have been: from when it takes it over it keeps the
	 * address for this client for MCLT, and no longer. */
	if (entry->is_old)
		return 0;
	if (!entry->is_sent)
		return mclt_ms;
	uint64_t age_ms = view->boot_ms - reserve->job.sent_boot_ms;
	return age_ms < mclt_ms ? mclt_ms - age_ms : 0;
}

bool reserve_rule_is_free(const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	return own_ms(reserve, ask, ip) > 0;
}

static bool is_bit(const Pxe__Block *block, uint64_t bits, ipaddr ip)
{
	ipaddr bit = ip - msg_ip_get(block->first_ip);
	return bit < MODEL_BLOCK_IPS && (bits >> bit & 1) != 0;
}

/* By the groups of the address's pool. */
static bool is_admitted(const struct reserve_ask *ask, ipaddr ip)
{
	return model_pool_for(ask->view->model, ask->subnet, ask->sender, ip) != NULL;
}

uint64_t reserve_rule_own_ms(
	const struct reserve *reserve, const struct reserve_ask *ask, ipaddr ip)
{
	const Pxe__Block *block = reserve_rule_block(ask->view, ip);
	uint64_t leased;
	if (block == NULL || strcmp(block->subnet, ask->subnet->name) != 0 ||
		!is_bit(block, model_block_usable(ask->view->model, block, &leased), ip) ||
		!is_admitted(ask, ip))
		return 0;
	return own_ms(reserve, ask, ip);
}

static bool is_pickable(const struct reserve_view *view, const Pxe__Block *block)
{
	return block->owner == view->self && block->free_at_ms == 0;
}

/* 0: the block has no address for the client. Unless `reuses`, an address with an entry is left to the
 * machine that had it. */
static ipaddr pick_in_block(const struct reserve *reserve, const struct reserve_ask *ask,
	const Pxe__Block *block, uint64_t hash, bool reuses)
{
	ipaddr base = msg_ip_get(block->first_ip);
	uint64_t leased, usable = model_block_usable(ask->view->model, block, &leased);
	for (unsigned i = 0; i < MODEL_BLOCK_IPS; i++) {
		unsigned bit = (unsigned)(hash + i) % MODEL_BLOCK_IPS;
		if ((usable >> bit & 1) != 0 &&
			(reserve_table_entry(&reserve->table, base + bit) != NULL) == reuses &&
			is_admitted(ask, base + bit) && own_ms(reserve, ask, base + bit) > 0)
			return base + bit;
	}
	return 0;
}

/* By hash of the client, with probing: clients are spread over the blocks, and each comes back to
 * its address. */
static ipaddr pick_by_hash(const struct reserve *reserve, const struct reserve_ask *ask)
{
	const uint64_t hash = reserve_hash(ask->client.bytes, ask->client.count);
	size_t count, pickable = 0, start = 0;
	const Pxe__Block *const *blocks =
		model_blocks_of_subnet(ask->view->model, ask->subnet->name, &count);
	ipaddr ip = 0;
	for (size_t i = 0; i < count; i++)
		pickable += is_pickable(ask->view, blocks[i]);
	if (pickable == 0)
		return 0;
	for (size_t skipped = 0; skipped < (hash >> 8) % pickable; start++)
		skipped += is_pickable(ask->view, blocks[start]);
	for (size_t i = 0; ip == 0 && i < 2 * count; i++) {
		const Pxe__Block *block = blocks[(start + i) % count];
		if (is_pickable(ask->view, block))
			ip = pick_in_block(reserve, ask, block, hash, i >= count);
	}
	return ip;
}

ipaddr reserve_rule_pick(
	const struct reserve *reserve, const struct reserve_ask *ask, ipaddr wanted_ip)
{
	const struct reserve_entry *entry = NULL;
	struct lease previous;
	const struct reserve_offered *offered = reserve_table_offered_to(
		&reserve->table, &ask->client, reserve_link_of(ask->subnet), ask->view->boot_ms);
	if (offered != NULL && reserve_rule_own_ms(reserve, ask, offered->ip) > 0)
		return offered->ip;
	while ((entry = reserve_table_entry_of(&reserve->table, &ask->client, entry)) != NULL)
		if (reserve_rule_own_ms(reserve, ask, entry->ip) > 0)
			return entry->ip;
	if (model_ended_lease_of_client(ask->view->model, ask->subnet->name, ask->client.bytes,
		    ask->client.count, &previous) &&
		reserve_rule_own_ms(reserve, ask, previous.ip) > 0)
		return previous.ip;
	if (wanted_ip != 0 && reserve_rule_own_ms(reserve, ask, wanted_ip) > 0)
		return wanted_ip;
	return pick_by_hash(reserve, ask);
}
