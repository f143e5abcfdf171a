/* store/model/lease/apply_lease.c: who has which address, and for how long; which one a client gets is
 * chosen in apply_choose.c. Pure.
 *
 * A record stands for an address that is not free. What is stored is OFFERED, BOUND or DECLINED;
 * GRACE and FREE follow from the time (lease_state_at()). A record that was ever bound to its
 * client (since_ms) is another client's only MODEL_REST_MS after its promise ended [R4] [R9]; one
 * that was only offered, when the offer ran out, or for a firm offer when that is settled [R10];
 * one in quarantine, when that ends. An expired lease may then be retained [R11]: see apply_ended.c.
 *
 * The same machine is one client: several hardware addresses that one host declares share its IPv4
 * lease [P6].
 *
 * An address that its client may not keep (it left the pools, or is reserved now) is not renewed
 * but not refused either: the client is told what remains, and finds another address when that has
 * run out. A NAK would end a netboot (FIELD 15).
 *
 * An address in a node's reserve is that node's alone [R1]. One whose reservation changed is
 * nobody's but the old machine's until every member knows of the change [R5]; and a lease that was
 * given up keeps its promise so long (released_ms), for a node that does not know may extend it
 * [R3].
 */
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "store/model/lease/apply_choose.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/usage.h"
#include "store/model/state/levels.h"
#include "store/model/state_level.h"
#include "store/model/update/mutate.h"

#define LEASE_SWEEP_DEFAULT 256
#define LEASE_SWEEP_MAX     16384
/* An expired token is remembered so long, so that who comes late learns why it is refused. */
#define LEASE_TOKEN_KEPT_MS UINT64_C(86400000)

/* ---- changes of a record ---- */

static struct lease_record *lease_write(struct apply *a, Pxe__Lease *lease)
{
	lease->node = (uint32_t)a->command->origin;
	return mutate_put_lease(a, lease);
}

/* `own` is the record of the address if it is the asker's, or NULL. A machine that releases its lease when
 * it restarts has not returned to it: it must have been away for a lease time. */
static bool lease_is_of_resident(
	const struct apply *a, const struct lease_asker *asker, const struct lease_record *own)
{
	if (asker->client.host != NULL || (own != NULL && own->is_resident))
		return true;
	if (own == NULL || own->since_ms == 0)
		return false;
	return a->now_ms >= own->since_ms + ENDED_RESIDENT_MS ||
	       (a->now_ms >= own->expires_ms && (a->now_ms - own->started_ms) / 1000 >=
							model_lease_time_s(a->model, asker->subnet,
								asker->client, own->ip, 0));
}

/* The lease of `ip` for the asker to build on: its machine's own as it is, else a fresh one. Of a
 * lease that ended, only what is known of the client is kept. */
static Pxe__Lease lease_draft(struct apply *a, const struct lease_asker *asker,
	struct lease_record *record, ipaddr ip, uint8_t ip_bytes[IP_BYTES_MAX])
{
	const Pxe__ClientInfo *who = asker->client.who;
	Pxe__Lease lease = PXE__LEASE__INIT;
	bool is_mine = record != NULL && internal_lease_is_of(a->model, record, asker->client);
	if (is_mine)
		lease = lease_record_view(record, ip_bytes);
	if (record != NULL &&
		(ended_is_record(record) || internal_lease_has_ended(a->model, record, a->now_ms)))
		lease.since_ms = lease.promised_ms = lease.released_ms = 0;
	lease.tenure_ms = internal_lease_tenure_ms(a->model, record, a->now_ms);
	if (state_level_is(a->model, STATE_LEVEL_RESIDENTS)) {
		lease.resident = lease_is_of_resident(a, asker, is_mine ? record : NULL);
		if (!lease.resident && model_visit_ends_by_clock(a->model, ip, record))
			lease.tenure_ms = AGREEMENT_BY_CLOCK;
	}
	lease.returning = false;
	lease.ip = msg_ip_field(ip, ip_bytes);
	lease.client = who->client;
	lease.mac = who->mac;
	lease.subnet = asker->subnet->name;
	if (rule_is_name(who->hostname))
		lease.hostname = who->hostname;
	if (who->client_id.len > 0 && who->client_id.len <= UINT8_MAX)
		lease.client_id = who->client_id;
	if (who->uuid.len == 16)
		lease.uuid = who->uuid;
	return lease;
}

/* Returns true if only an ended lease remains of the record when its client gives it up. */
static bool lease_ends_at_once(const struct lease_record *record)
{
	return !internal_lease_binds(record) ||
	       (record->state == OFFERED && record->is_returning && !lease_is_firm_offer(record));
}

/* An offer that nobody waits for any more: gone, or back to the grace that it had. A firm offer
 * expires now. Returns what is left of it. */
static struct lease_record *lease_withdraw(struct apply *a, struct lease_record *record)
{
	if (lease_ends_at_once(record)) {
		apply_ended_retire(a, record);
		return NULL;
	}
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	if (lease_is_firm_offer(record))
		lease.released_ms = internal_min(lease.released_ms, a->now_ms);
	else
		lease.state = BOUND;
	lease.expires_ms = internal_min(lease.expires_ms, a->now_ms);
	return lease_write(a, &lease);
}

static struct lease_record *lease_other_offer(
	const struct apply *a, const struct lease_asker *asker, ipaddr but_ip)
{
	ProtobufCBinaryData client = asker->client.who->client;
	struct lease_record *record, *lowest = NULL;
	size_t cursor = 0;
	while ((record = lease_table_next_of_client(&a->model->leases, asker->subnet->name,
			client.data, client.len, &cursor)) != NULL)
		if (record->ip != but_ip && record->state == OFFERED &&
			(!lease_is_firm_offer(record) || a->now_ms < record->expires_ms) &&
			(lowest == NULL || record->ip < lowest->ip))
			lowest = record;
	return lowest;
}

/* One client is offered one address of a link at a time [P6]. */
static void lease_withdraw_others(struct apply *a, const struct lease_asker *asker, ipaddr but_ip)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	size_t count = model_link_subnets(a->model, asker->client.link, subnets);
	struct lease_asker at = *asker;
	for (size_t i = 0; i < count; i++) {
		struct lease_record *other;
		lease_asker_look_at(&at, subnets[i]);
		while ((other = lease_other_offer(a, &at, but_ip)) != NULL)
			lease_withdraw(a, other);
	}
}

static bool lease_room_below(struct apply *a, size_t limit)
{
	if (a->model->leases.count < limit)
		return true;
	struct lease_record *first = apply_ended_next(a->model, a->now_ms);
	if (first != NULL && !a->is_preview)
		apply_ended_retire(a, first);
	return first != NULL;
}

bool apply_lease_make_room(struct apply *a)
{
	return lease_room_below(a, MODEL_LEASES_MAX);
}

bool apply_lease_make_room_derived(struct apply *a)
{
	return lease_room_below(a, USAGE_DERIVED_LEASES_MAX);
}

static Pxe__Verdict lease_make_room(struct apply *a)
{
	if (apply_lease_make_room(a))
		return OK;
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE_ONLY(limit_reached),
		"the cluster has reached its limit of %d leases: shorten lease times",
		MODEL_LEASES_MAX);
}

static Pxe__Verdict lease_make_room_for(struct apply *a, const struct lease_asker *asker, ipaddr ip)
{
	if (asker->client.host != NULL ||
		!model_is_derived_for(a->model, asker->subnet, asker->client.who, ip))
		return lease_make_room(a);
	if (apply_lease_make_room_derived(a))
		return OK;
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE_ONLY(limit_reached),
		"the cluster is near its limit of %d leases, so only declared hosts get derived "
		"addresses: shorten lease times, or run pxectl host add",
		MODEL_LEASES_MAX);
}

/* `who` may be NULL, which lease_asker_init() refuses. No lease command changes hosts or subnets. */
static Pxe__Verdict lease_begin(struct apply *a, const Pxe__ClientInfo *who, const char *subnet,
	struct lease_asker *ret_asker)
{
	struct model_client client = {0};
	if (who != NULL)
		client = model_client_of(a->model, model_subnet(a->model, subnet), who);
	return lease_asker_init(a, client, ret_asker);
}

/* Does the field hold an address of this family? */
static bool lease_check_ip(struct apply *a, ProtobufCBinaryData field, bool is6)
{
	if (is6 ? ip_is6(msg_ip_get(field)) : field.len == 4)
		return true;
	if (is6)
		internal_refuse(a, INVALID, "the subnet is IPv6, and the address is not");
	else
		internal_refuse(a, INVALID, "address has %zu bytes: give 4", field.len);
	return false;
}

/* The client is told nothing: the address may be its own by a node that we do not hear of. */
static Pxe__Verdict lease_kept_for_now(struct apply *a, ipaddr ip)
{
	char text[TEXT_IP_BYTES];
	text_ip_format(ip, text);
	const Pxe__Block *block = model_block_of(a->model, ip);
	if (block == NULL && lease_is_unknown_time(a))
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_RESERVE,
			CODE_ONLY(leases_unknown),
			"leases granted before the recovery may still be active: "
			"address %s may belong to this client",
			text);
	if (block == NULL)
		return internal_refuse(a, PXE__VERDICT__VERDICT_RESERVE,
			"address %s is blocked until all nodes know that its reservation changed",
			text);
	const Pxe__Member *owner = model_member(a->model, block->owner);
	if (owner == NULL)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_RESERVE,
			CODE(address_in_fallback_pool),
			"address %s is in the fallback pool of a node that was removed", text);
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_RESERVE, CODE(address_in_fallback_pool),
		"address %s is in the fallback pool of node %s", text, owner->name);
}

/* ---- Offer ---- */

static uint64_t lease_setting_ms(uint32_t set_s, uint32_t otherwise_s)
{
	return (uint64_t)(set_s != 0 ? set_s : otherwise_s) * 1000;
}

/* If one of two voters fails, the other must acknowledge the offer without quorum. So the address
 * is promised as if it were leased now [R10]. An earlier lease's promise is never cut short. */
static void lease_make_firm(
	const struct apply *a, const struct lease_asker *asker, ipaddr ip, Pxe__Lease *offer)
{
	uint32_t lease_s = model_lease_time_s(a->model, asker->subnet, asker->client, ip, 0);
	uint64_t end_ms = internal_max(
		offer->expires_ms, internal_after(a->now_ms, (uint64_t)lease_s * 1000));
	offer->promised_ms =
		internal_max(offer->promised_ms, internal_after(end_ms, model_mclt_ms(a->model)));
	offer->released_ms = offer->since_ms == 0 ? offer->expires_ms : 0;
}

/* The offer replaces another client's record, which may be an unused offer itself. */
static void lease_remember_previous(struct lease_record *record, Pxe__Lease *offer)
{
	uint8_t ip_bytes[IP_BYTES_MAX];
	const Pxe__Lease old = lease_record_view(record, ip_bytes);
	const bool was_leased = ended_is_record(record) || internal_lease_binds(record);
	offer->previous_client = was_leased ? old.client : old.previous_client;
	offer->previous_ms = was_leased && old.client.len > 0 ? old.expires_ms : old.previous_ms;
}

/* Hold the address for the asker. A lease that runs is left as it is: no promise is ever shortened.
 */
static struct lease_record *lease_hold(struct apply *a, const struct lease_asker *asker, ipaddr ip)
{
	struct lease_record *record = internal_lease_at(a->model, ip);
	bool is_mine = record != NULL && internal_lease_is_of(a->model, record, asker->client);
	if (is_mine && lease_is_live(a, record, BOUND))
		return record;
	const Pxe__Settings *settings = model_settings(a->model);
	uint64_t hold_ms =
		lease_setting_ms(settings != NULL ? settings->offer_s : 0, DEFAULT_OFFER_S);
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_draft(a, asker, record, ip, ip_bytes);
	uint64_t old_ms = is_mine && record->state == OFFERED ? record->expires_ms : 0;
	lease.state = OFFERED;
	lease.expires_ms = internal_max(old_ms, internal_after(a->now_ms, hold_ms));
	lease.promised_ms = internal_max(lease.promised_ms, lease.expires_ms);
	lease.started_ms = a->now_ms;
	lease.returning =
		is_mine && lease.since_ms == 0 &&
		(ended_is_record(record) || record->since_ms != 0 || record->is_returning);
	if (record != NULL && !is_mine && state_level_is(a->model, STATE_LEVEL_RECALL))
		lease_remember_previous(record, &lease);
	if (model_offers_are_firm(a->model))
		lease_make_firm(a, asker, ip, &lease);
	return lease_write(a, &lease);
}

/* Is it another machine's previous address, although an unused one could be had? */
static bool lease_would_displace(const struct apply *a, const struct lease_asker *asker, ipaddr ip)
{
	const struct lease_record *previous = lease_table_find(&a->model->ended.table, ip);
	return previous != NULL && !internal_lease_is_of(a->model, previous, asker->client) &&
	       model_is_free(a->model, ip) && model_withholds_unused(a->model, asker->subnet);
}

Pxe__Verdict apply_lease_offer(struct apply *a, const Pxe__Offer *offer)
{
	struct lease_asker asker;
	Pxe__Verdict verdict = lease_begin(a, offer->who, offer->subnet, &asker);
	if (verdict != OK)
		return verdict;
	/* A wanted address is a hint: one that the link does not have is ignored. */
	if (offer->wanted_ip.len != 0 && offer->wanted_ip.len != 4 && !ip_is6(asker.first))
		return internal_refuse(a, INVALID, "wanted address has %zu bytes: give 4 or none",
			offer->wanted_ip.len);
	asker.recalls = offer->recalls;
	ipaddr ip = apply_choose(a, &asker, msg_ip_get(offer->wanted_ip));
	if (ip == 0)
		return apply_choose_none(a, &asker);
	const Pxe__Block *block = asker.recalls ? model_block_of(a->model, ip) : NULL;
	if (block != NULL && !a->is_preview) {
		apply_reserve_recall(a, block, ip);
		return lease_kept_for_now(a, ip);
	}
	if (asker.recalls && !a->is_preview && lease_would_displace(a, &asker, ip))
		return internal_refuse(a, PXE__VERDICT__VERDICT_RESERVE,
			"the unused addresses of subnet %s are being returned from fallback pools",
			asker.subnet->name);
	if (lease_table_find(&a->model->leases, ip) == NULL &&
		lease_make_room_for(a, &asker, ip) != OK)
		return PXE__VERDICT__VERDICT_LIMIT;
	if (a->is_preview) {
		a->result->lease.ip = ip;
		return OK;
	}
	const struct lease_record *held = lease_hold(a, &asker, ip);
	internal_lease_copy(held, &a->result->lease);
	lease_withdraw_others(a, &asker, ip);
	return OK;
}

/* ---- Bind ---- */

/* Whether a client may bind an address; not whether another holds it. *ret_renew: for a whole lease
 * time. */
static Pxe__Verdict lease_judge(struct apply *a, const struct lease_asker *asker, ipaddr ip,
	const struct lease_record *own, bool create, bool *ret_renew)
{
	char text[TEXT_IP_BYTES];
	text_ip_format(ip, text);
	*ret_renew = true;
	if (own != NULL && lease_is_live(a, own, OFFERED))
		return OK;
	enum lease_right right = lease_asker_right_to(a, asker, ip);
	if (right == LEASE_RIGHT_RESERVED)
		return OK;
	ipaddr reserved = apply_choose_reserved(a, asker);
	if (right == LEASE_RIGHT_POOL && reserved == 0 && (own != NULL || create))
		return OK;
	if (right == LEASE_RIGHT_POOL && reserved == 0)
		return internal_refuse(
			a, NOT_FOUND, "no lease of %s is known for this client", text);
	*ret_renew = false;
	Pxe__Verdict verdict = PXE__VERDICT__VERDICT_NOT_AVAILABLE;
	if (own != NULL && lease_is_live(a, own, BOUND))
		verdict = OK;
	const char *not_renewed = verdict == OK ? " (not renewed; the lease will expire)" : "";
	if (right == LEASE_RIGHT_OTHERS)
		return internal_refuse_as(a, verdict, CODE_ONLY(address_reserved),
			"address %s is reserved for host %s%s", text,
			model_host_of_ip(a->model, ip)->name, not_renewed);
	if (right == LEASE_RIGHT_NONE)
		return internal_refuse(a, verdict, "address %s is in no pool of subnet %s%s", text,
			asker->subnet->name, not_renewed);
	return internal_refuse(a, verdict, "host %s has the reserved address %s, not %s%s",
		asker->client.host->name, TEXT_IP(reserved), text, not_renewed);
}

/* Times are told in whole seconds, rounded: the client may think for a moment longer that it has
 * the lease. */
static bool lease_is_just_over(const struct apply *a, const struct lease_record *own)
{
	return own != NULL && own->state == BOUND && own->released_ms == 0 &&
	       a->now_ms < internal_after(own->expires_ms, MODEL_ROUND_MS);
}

static Pxe__Verdict lease_taken_by_other(
	struct apply *a, const struct lease_record *record, ipaddr ip)
{
	char text[TEXT_IP_BYTES], left[TEXT_DURATION_BYTES], mac[TEXT_HWADDR_BYTES];
	text_ip_format(ip, text);
	text_duration_short(internal_lease_left_ms(record, a->now_ms), left);
	if (record->state == PXE__LEASE_STATE__LEASE_DECLINED)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_NOT_AVAILABLE,
			CODE(address_conflict),
			"address %s is in quarantine for another %s: "
			"a device without a lease was using it",
			text, left);
	text_hwaddr_format(lease_record_mac(record), record->mac_bytes, mac);
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_IN_USE, CODE_ONLY(address_leased),
		"address %s is kept for client %s for another %s", text,
		record->mac_bytes > 0 ? mac : "without a MAC address", left);
}

static struct lease_record *lease_grant(
	struct apply *a, const struct lease_asker *asker, ipaddr ip, const Pxe__Bind *bind)
{
	uint64_t mclt_ms = model_mclt_ms(a->model);
	uint64_t lease_s =
		model_lease_time_s(a->model, asker->subnet, asker->client, ip, bind->lease_s);
	struct lease_record *record = internal_lease_at(a->model, ip);
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_draft(a, asker, record, ip, ip_bytes);
	lease.state = BOUND;
	lease.expires_ms = internal_after(a->now_ms, bind->bootp ? MODEL_BOOTP_MS : lease_s * 1000);
	lease.promised_ms =
		internal_max(lease.promised_ms, internal_after(lease.expires_ms, mclt_ms));
	lease.started_ms = a->now_ms;
	lease.released_ms = 0;
	if (lease.since_ms == 0)
		lease.since_ms = internal_max(a->now_ms, 1);
	return lease_write(a, &lease);
}

/* The lease, or the quarantine, is over; what was promised stands until every member knows [P1]. */
static struct lease_record *lease_end(struct apply *a, struct lease_record *record)
{
	if (lease_is_firm_offer(record))
		return lease_withdraw(a, record);
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	if (lease.state == OFFERED)
		lease.state = BOUND;
	if (lease.state == BOUND && lease.released_ms == 0 && lease.promised_ms > a->now_ms)
		lease.released_ms = a->now_ms;
	/* An operator ends the quarantine, and what was promised to who declined the address. */
	if (lease.state == PXE__LEASE_STATE__LEASE_DECLINED && lease.released_ms == 0 &&
		lease.promised_ms > a->now_ms)
		lease.released_ms = a->now_ms;
	lease.expires_ms = internal_min(lease.expires_ms, a->now_ms);
	return lease_write(a, &lease);
}

/* Who answered an OFFER of the address that is reserved for it has let go of the one that it had:
 * that is as if it had released it. Who asks by BOOTP was offered nothing. Another port of the same
 * machine may still use its own; and what BOOTP gave for good may be in use by what never asks
 * again [P1]. */
static void lease_give_back_others(struct apply *a, const struct lease_asker *asker, ipaddr but_ip)
{
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	size_t count = model_link_subnets(a->model, asker->client.link, subnets);
	ProtobufCBinaryData client = asker->client.who->client;
	for (size_t i = 0; i < count; i++) {
		struct lease_record *record;
		size_t cursor = 0;
		while ((record = lease_table_next_of_client(&a->model->leases, subnets[i]->name,
				client.data, client.len, &cursor)) != NULL) {
			const Pxe__Host *reserved = model_host_of_ip(a->model, record->ip);
			if (record->ip == but_ip || !lease_is_live(a, record, BOUND) ||
				record->promised_ms > a->now_ms + MODEL_BOOTP_MS / 2 ||
				(reserved != NULL && reserved == asker->client.host))
				continue;
			lease_end(a, record);
			cursor = 0; /* the table has changed */
		}
	}
}

/* In quarantine, but its client may have been told by a node that was alone, or did not know yet,
 * that it goes on: nobody is told to let go before that is over [P4]. Until every node knows, one
 * that is alone gives a reserved address to its machine again and again. */
static bool lease_is_declined_unheard(const struct apply *a, const struct lease_record *record)
{
	bool is_reserved = model_host_of_ip(a->model, record->ip) != NULL ||
			   reserve_map_has_hold(&a->model->reserves, record->ip);
	return record->state == PXE__LEASE_STATE__LEASE_DECLINED &&
	       (record->released_ms != 0 || record->promised_ms > a->now_ms ||
		       (is_reserved && record->started_ms >= a->model->settled_ms));
}

/* A node asks in the name of its client, which it told that it has the address: perhaps after the
 * client declined it, by a state that did not have that yet [R9]. The quarantine stands, and what
 * was promised to the client, too, in full. */
static void lease_keep_promise(struct apply *a, struct lease_record *record)
{
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	lease.released_ms = 0;
	lease_write(a, &lease);
}

/* *ret_renewed is set with the verdict OK: false if the lease only runs out. */
static Pxe__Verdict lease_bind(struct apply *a, struct lease_asker asker, const Pxe__Bind *bind,
	ipaddr ip, bool *ret_renewed)
{
	const Pxe__Subnet *subnet = model_subnet_on_link(a->model, asker.client.link, ip);
	if (subnet != NULL)
		lease_asker_look_at(&asker, subnet);
	if (bind->bootp && model_reserved_ip(a->model, asker.subnet, asker.client) != ip)
		return internal_refuse(a, NOT_FOUND,
			"BOOTP clients keep their address permanently, "
			"so they get only reserved addresses");
	if (model_is_relay_address(asker.client.who, ip))
		return internal_refuse(a, PXE__VERDICT__VERDICT_IN_USE,
			"address %s is in use by a relay: exclude it from its pool", TEXT_IP(ip));
	struct lease_record *record = internal_lease_at(a->model, ip);
	/* After a recovery an old offer says nothing: those who are gone may have passed it on. */
	if (lease_asker_is_taken(a, &asker, record) && lease_is_passed_on(a, record))
		return lease_kept_for_now(a, ip);
	if (lease_asker_is_taken(a, &asker, record)) {
		Pxe__Verdict taken = lease_taken_by_other(a, record, ip);
		if (!lease_is_declined_unheard(a, record))
			return taken;
		if (!bind->create)
			lease_keep_promise(a, record);
		return PXE__VERDICT__VERDICT_RESERVE;
	}
	if (ip >= asker.first && ip <= asker.last && lease_asker_is_kept(a, &asker, ip)) {
		/* The client has chosen a node's own offer, and so declined ours (RFC 2131 §3.1). */
		if (bind->create && model_block_of(a->model, ip) != NULL)
			lease_withdraw_others(a, &asker, ip);
		return lease_kept_for_now(a, ip);
	}
	struct lease_record *own = NULL;
	if (record != NULL && internal_lease_is_of(a->model, record, asker.client) &&
		!lease_is_passed_on(a, record))
		own = record;
	Pxe__Verdict verdict = lease_judge(a, &asker, ip, own, bind->create, ret_renewed);
	/* Who had it reserved until lately may have leased it of a node that we do not hear of: it
	 * is not told to let go [P4]. */
	if (verdict == PXE__VERDICT__VERDICT_NOT_AVAILABLE &&
		(lease_is_unknown_time(a) || reserve_map_has_hold(&a->model->reserves, ip)))
		return lease_kept_for_now(a, ip);
	if (verdict == PXE__VERDICT__VERDICT_NOT_AVAILABLE && lease_is_just_over(a, own))
		return PXE__VERDICT__VERDICT_RESERVE; /* the detail says what will come */
	if (verdict != OK)
		return verdict;
	if ((record == NULL || ended_is_record(record)) && lease_make_room_for(a, &asker, ip) != OK)
		return PXE__VERDICT__VERDICT_LIMIT;
	if (*ret_renewed)
		own = lease_grant(a, &asker, ip, bind);
	/* An IPv6 client may go on using its old address beside the new one. */
	if (bind->create && !bind->bootp && !ip_is6(ip) &&
		lease_asker_right_to(a, &asker, ip) == LEASE_RIGHT_RESERVED) {
		lease_give_back_others(a, &asker, ip);
		own = lease_table_find(&a->model->leases, ip);
	}
	internal_lease_copy(own, &a->result->lease);
	lease_withdraw_others(a, &asker, ip);
	return OK;
}

/* Bind.choose: see lookup_ip6.h. */
static Pxe__Verdict lease_bind_chosen(
	struct apply *a, struct lease_asker *asker, const Pxe__Bind *bind)
{
	ipaddr hint = msg_ip_get(bind->ip);
	bool is_renewed = false;
	const Pxe__Subnet *subnet = model_subnet_on_link(a->model, asker->client.link, hint);
	Pxe__Bind chosen = *bind;
	if (!bind->create && subnet != NULL) {
		/* An isolated node may have leased any of the client's derived addresses [P6]. */
		chosen.create = model_is_derived_for(a->model, subnet, asker->client.who, hint);
		Pxe__Verdict verdict = lease_bind(a, *asker, &chosen, hint, &is_renewed);
		if (verdict == PXE__VERDICT__VERDICT_RESERVE || (verdict == OK && is_renewed))
			return verdict;
		a->result->detail[0] = '\0';
	}
	ipaddr ip = apply_choose(a, asker, hint);
	if (ip == 0)
		return apply_choose_none(a, asker);
	chosen.create = true;
	return lease_bind(a, *asker, &chosen, ip, &is_renewed);
}

static Pxe__Verdict lease_bind_any(struct apply *a, const Pxe__Bind *bind)
{
	struct lease_asker asker;
	bool is_renewed;
	Pxe__Verdict verdict = lease_begin(a, bind->who, bind->subnet, &asker);
	if (verdict != OK)
		return verdict;
	bool is6 = ip_is6(asker.first);
	if (is6 && bind->bootp)
		return internal_refuse(a, INVALID, "BOOTP cannot assign an IPv6 address");
	if (is6 && bind->choose)
		return lease_bind_chosen(a, &asker, bind);
	if (!lease_check_ip(a, bind->ip, is6))
		return INVALID;
	return lease_bind(a, asker, bind, msg_ip_get(bind->ip), &is_renewed);
}

/* A node repeats its request for a released lease that it has acknowledged, and lets nothing settle,
 * until the release is undone [R9]. If the client cannot have the address again, the promise stands. */
Pxe__Verdict apply_lease_bind(struct apply *a, const Pxe__Bind *bind)
{
	Pxe__Verdict verdict = lease_bind_any(a, bind);
	if (verdict == OK || verdict == INVALID || bind->create || bind->who == NULL)
		return verdict;
	struct lease_record *record = lease_table_find(&a->model->leases, msg_ip_get(bind->ip));
	if (record != NULL && record->state == BOUND && record->released_ms != 0 &&
		lease_is_client(record, bind->who->client))
		lease_keep_promise(a, record);
	return verdict;
}

/* ---- Release, Decline, Sweep ---- */

/* A RELEASE or DECLINE that was held up must not end the lease that the client has been given
 * since, or been told of since by a node that did not need the log for it. Times of 0 say nothing.
 */
static Pxe__Verdict lease_is_meant(struct apply *a, const struct lease_record *record,
	uint64_t as_of_ms, uint64_t arrived_ms, const char *message)
{
	char text[TEXT_IP_BYTES];
	text_ip_format(record->ip, text);
	if (arrived_ms != 0 && a->now_ms > internal_after(arrived_ms, MODEL_RELEASE_MS))
		return internal_refuse(a, CONFLICT,
			"the %s of %s was delayed: the client may have requested the address again "
			"since",
			message, text);
	if ((as_of_ms != 0 && record->started_ms > as_of_ms) ||
		(arrived_ms != 0 && record->started_ms >= arrived_ms))
		return internal_refuse(a, CONFLICT, "address %s was leased again since", text);
	return OK;
}

Pxe__Verdict apply_lease_release(struct apply *a, const Pxe__Release *release)
{
	ipaddr ip = msg_ip_get(release->ip);
	struct lease_record *record = lease_table_find(&a->model->leases, ip);
	if (!lease_check_ip(a, release->ip, ip_is6(ip)))
		return INVALID;
	if (record == NULL)
		return internal_refuse_as(a, NOT_FOUND, CODE_ONLY(object_not_found),
			"address %s has no lease: see pxectl lease list", TEXT_IP(ip));
	bool is_declined = record->state == PXE__LEASE_STATE__LEASE_DECLINED;
	if (!release->by_operator && (is_declined || !lease_is_client(record, release->client)))
		return internal_refuse(a, PXE__VERDICT__VERDICT_IN_USE,
			"address %s is not leased to this client", TEXT_IP(ip));
	Pxe__Verdict verdict = lease_is_meant(a, record, release->as_of_ms,
		release->by_operator ? 0 : release->arrived_ms, "release");
	if (verdict != OK)
		return verdict;
	internal_lease_copy(record, &a->result->lease);
	if (lease_ends_at_once(record))
		apply_ended_retire(a, record);
	else
		internal_lease_copy(lease_end(a, record), &a->result->lease);
	return OK;
}

static Pxe__Verdict lease_may_decline(struct apply *a, const Pxe__Decline *decline, ipaddr ip)
{
	char text[TEXT_IP_BYTES];
	text_ip_format(ip, text);
	const Pxe__Subnet *subnet = model_subnet_of(a->model, ip);
	if (subnet == NULL)
		return internal_refuse_as(a, PXE__VERDICT__VERDICT_NO_SUBNET,
			CODE_ONLY(subnet_missing),
			"address %s is in no subnet: see pxectl subnet list", text);
	const char *whose = internal_ip_of_cluster(a->model, subnet, ip);
	if (whose != NULL)
		return internal_refuse(
			a, PXE__VERDICT__VERDICT_NOT_AVAILABLE, "address %s is %s", text, whose);
	const struct lease_record *record = lease_table_find(&a->model->leases, ip);
	bool is_declined = record != NULL && record->state == PXE__LEASE_STATE__LEASE_DECLINED;
	if (model_block_of(a->model, ip) != NULL)
		return lease_kept_for_now(a, ip);
	if (decline->by_probe) {
		/* Who answers is its holder. */
		if (record != NULL && !is_declined && record->since_ms != 0 &&
			!internal_lease_has_ended(a->model, record, a->now_ms))
			return lease_taken_by_other(a, record, ip);
		return OK;
	}
	if (record == NULL || is_declined)
		return internal_refuse_as(
			a, NOT_FOUND, CODE_ONLY(object_not_found), "address %s has no lease", text);
	if (!lease_is_client(record, decline->client))
		return internal_refuse(a, PXE__VERDICT__VERDICT_IN_USE,
			"address %s is not leased to this client", text);
	return lease_is_meant(a, record, decline->as_of_ms, decline->arrived_ms, "decline");
}

struct lease_record *apply_lease_quarantine(
	struct apply *a, ipaddr ip, const char *subnet, const struct lease_record *old)
{
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = PXE__LEASE__INIT;
	lease.ip = msg_ip_field(ip, ip_bytes);
	lease.state = PXE__LEASE_STATE__LEASE_DECLINED;
	lease.started_ms = a->now_ms;
	lease.expires_ms = internal_after(a->now_ms, model_quarantine_ms(a->model));
	if (old != NULL && internal_lease_binds(old) &&
		!internal_lease_has_ended(a->model, old, a->now_ms)) {
		/* Whoever does not know of this may still extend the lease, or acknowledge it. */
		lease.promised_ms = old->promised_ms;
		lease.tenure_ms = internal_lease_tenure_ms(a->model, old, a->now_ms);
		lease.released_ms = old->released_ms;
		if (lease.released_ms == 0)
			lease.released_ms = a->now_ms;
		if (lease_is_firm_offer(old))
			lease.released_ms = internal_min(lease.released_ms, a->now_ms);
	}
	if (model_host_of_ip(a->model, ip) != NULL) {
		/* A node that does not know of this gives its machine the reserved address. */
		lease.promised_ms = internal_max(lease.promised_ms,
			internal_after(a->now_ms, model_mclt_bound_ms(a->model)));
		if (lease.released_ms == 0)
			lease.released_ms = a->now_ms;
	}
	lease.subnet = (char *)(uintptr_t)subnet;
	return lease_write(a, &lease);
}

Pxe__Verdict apply_lease_decline(struct apply *a, const Pxe__Decline *decline)
{
	ipaddr ip = msg_ip_get(decline->ip);
	if (!lease_check_ip(a, decline->ip, ip_is6(ip)))
		return INVALID;
	Pxe__Verdict verdict = lease_may_decline(a, decline, ip);
	if (verdict != OK)
		return verdict;
	if (lease_table_find(&a->model->leases, ip) == NULL && lease_make_room(a) != OK)
		return PXE__VERDICT__VERDICT_LIMIT;
	internal_lease_copy(apply_lease_quarantine(a, ip, model_subnet_of(a->model, ip)->name,
				    internal_lease_at(a->model, ip)),
		&a->result->lease);
	return OK;
}

/* The token that ran out first of all, if it is due; NULL: none. */
static const Pxe__Token *lease_due_token(const struct model *model, uint64_t now_ms)
{
	const Pxe__Token *token;
	for (size_t i = 0; (token = internal_at(model, RECORD_TOKEN, i)) != NULL; i++)
		if (internal_after(token->expires_ms, LEASE_TOKEN_KEPT_MS) <= now_ms)
			return token;
	return NULL;
}

bool model_sweep_due(const struct model *model, uint64_t now_ms)
{
	return apply_ended_next(model, now_ms) != NULL || apply_ended_excess(model) != NULL ||
	       apply_reserve_sweep_due(model, now_ms) || apply_image_sweep_due(model, now_ms) ||
	       lease_due_token(model, now_ms) != NULL;
}

Pxe__Verdict apply_lease_sweep(struct apply *a, const Pxe__Sweep *sweep)
{
	uint32_t left = sweep->max == 0 ? LEASE_SWEEP_DEFAULT : sweep->max;
	if (left > LEASE_SWEEP_MAX)
		left = LEASE_SWEEP_MAX;
	struct lease_record *record;
	for (; left > 0 && (record = apply_ended_excess(a->model)) != NULL; left--)
		mutate_remove_lease(a, record);
	for (; left > 0 && (record = apply_ended_next(a->model, a->now_ms)) != NULL; left--)
		apply_ended_retire(a, record);
	left -= apply_reserve_sweep(a, left);
	left -= apply_image_sweep(a, left);
	const Pxe__Token *token;
	while (left > 0 && (token = lease_due_token(a->model, a->now_ms)) != NULL) {
		mutate_remove_same(a, RECORD_TOKEN, &token->base);
		left--;
	}
	return OK;
}
