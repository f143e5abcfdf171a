/* store/model/lease/apply_merge.c: what a node leased while it had no quorum becomes known [R6]. Pure.
 *
 * Whatever the node's clock did, its client was told at most MCLT from some moment before now, or
 * at most the promise that the cluster made itself: so a promise of now + MCLT, and never less than
 * before, covers it. When the lease expires is only told to people and to the client.
 *
 * A conflict is an address that two clients may use now: one was told so by the node, the other by
 * the cluster. An entry whose lease is over, or whose end nobody knows (from an earlier life of the
 * node, long ago perhaps), is no conflict when the cluster has passed the address on since.
 */
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/state/host_of.h"
#include "store/model/state_level.h"
#include "store/model/update/mutate.h"

#define MERGE_MAX 1024 /* entries of one command */

enum merge_outcome { MERGE_DONE, MERGE_STALE, MERGE_CONFLICT };

struct merge_entry {
	const Pxe__IsolatedLease *told;
	ipaddr ip;
	struct lease_record *record; /* NULL: none, or one that ended long ago */
	const Pxe__Block *block;     /* that holds the address; NULL: none */
	uint64_t promised_ms;        /* what is certainly enough: now + MCLT */
	uint64_t kept_ms; /* the promise that a quarantine kept, which this lease ends; 0: none */
};

static bool merge_is_sound(const Pxe__IsolatedLease *told)
{
	const Pxe__ClientInfo *who = told->who;
	return msg_ip_get(told->ip) != 0 && who != NULL && who->client.len > 0 &&
	       who->client.len <= MODEL_CLIENT_MAX && who->mac.len <= 16;
}

static const char *merge_subnet(const struct apply *a, const struct merge_entry *entry)
{
	const Pxe__Subnet *subnet = model_subnet_of(a->model, entry->ip);
	if (subnet != NULL)
		return subnet->name;
	return rule_is_name(entry->told->subnet) ? entry->told->subnet : "";
}

/* A node leases such an address like a reserved one: for MCLT, whatever the cluster has promised. */
static bool merge_is_derived(const struct merge_entry *entry)
{
	ProtobufCBinaryData client = entry->told->who->client;
	return derived_ip_is_of(entry->ip, client.data, client.len);
}

/* The node may continue to extend the lease without learning of this merge, so it shares the lease even
 * if it is still absent [R11]. */
static uint64_t merge_tenure_ms(const struct apply *a, const struct merge_entry *entry)
{
	const struct agreement_member *node =
		agreement_find(&a->model->agreement, a->command->origin);
	const uint64_t tenure_ms = internal_lease_tenure_ms(
		a->model, internal_lease_at(a->model, entry->ip), a->now_ms);
	return node != NULL && node->absent_ms != 0 ? internal_min(tenure_ms, node->absent_ms)
						    : tenure_ms;
}

/* ---- what becomes of an entry ---- */

/* The lease of a client to whom the cluster has not leased the address. */
static void merge_new_lease(struct apply *a, const struct merge_entry *entry)
{
	const Pxe__ClientInfo *who = entry->told->who;
	uint64_t mclt_ms = entry->promised_ms - a->now_ms;
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = PXE__LEASE__INIT;
	lease.ip = msg_ip_field(entry->ip, ip_bytes);
	lease.state = BOUND;
	lease.client = who->client;
	lease.mac = who->mac;
	if (rule_is_name(who->hostname))
		lease.hostname = who->hostname;
	if (who->client_id.len <= UINT8_MAX)
		lease.client_id = who->client_id;
	if (who->uuid.len == 16)
		lease.uuid = who->uuid;
	lease.subnet = (char *)(uintptr_t)merge_subnet(a, entry);
	lease.promised_ms = internal_max(entry->promised_ms, entry->kept_ms);
	lease.expires_ms = lease.promised_ms;
	if (entry->told->expires_ms != 0)
		lease.expires_ms = internal_min(entry->told->expires_ms, lease.promised_ms);
	/* It ran for MCLT, or for less; or nobody knows since when, and a renewal shall be a whole
	 * lease. */
	uint64_t latest_ms = entry->told->expires_ms != 0 ? lease.expires_ms : a->now_ms;
	lease.started_ms = latest_ms > mclt_ms ? latest_ms - mclt_ms : 1;
	lease.since_ms = lease.started_ms;
	lease.tenure_ms = merge_tenure_ms(a, entry);
	const struct lease_record *previous = lease_table_find(&a->model->ended.table, entry->ip);
	lease.resident =
		state_level_is(a->model, STATE_LEVEL_RESIDENTS) && previous != NULL &&
		internal_lease_is_of(a->model, previous, model_client_of(a->model, NULL, who));
	lease.node = (uint32_t)a->command->origin;
	apply_lease_make_room(a);
	mutate_put_lease(a, &lease);
}

/* When the client was told so, at the earliest: a RELEASE from before, which is not applied yet, is
 * not to end what it has since. 0: nobody knows. */
static uint64_t merge_told_at(const struct apply *a, const struct merge_entry *entry)
{
	uint64_t mclt_ms = entry->promised_ms - a->now_ms, expires_ms = entry->told->expires_ms;
	return expires_ms > mclt_ms ? internal_min(expires_ms - mclt_ms, a->now_ms) : 0;
}

/* The lease is this machine's in the cluster's eyes too: it runs on, at least as long as the client
 * was told. */
static void merge_extended(struct apply *a, const struct merge_entry *entry)
{
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_record_view(entry->record, ip_bytes);
	uint64_t told_ms = entry->told->expires_ms != 0 ? entry->told->expires_ms : UINT64_MAX;
	uint64_t most_ms = lease.promised_ms;
	uint64_t running_ms = lease.state == BOUND ? lease.expires_ms : 0;
	if (model_host_of_ip(a->model, entry->ip) != NULL || merge_is_derived(entry) ||
		lease.since_ms == 0 || a->model->agreement.count > 0)
		most_ms = internal_max(most_ms, entry->promised_ms);
	if (entry->told->expires_ms == 0)
		told_ms = entry->promised_ms;
	if (running_ms <= a->now_ms) {
		lease.client = entry->told->who->client;
		lease.mac = entry->told->who->mac;
	}
	lease.state = BOUND;
	lease.expires_ms = internal_max(running_ms, internal_min(told_ms, most_ms));
	lease.promised_ms =
		internal_max(internal_max(lease.promised_ms, entry->promised_ms), lease.expires_ms);
	lease.released_ms = 0;
	lease.tenure_ms = merge_tenure_ms(a, entry);
	lease.returning = false;
	if (lease.since_ms == 0)
		lease.since_ms = internal_max(lease.started_ms, 1);
	lease.started_ms = internal_max(lease.started_ms, merge_told_at(a, entry));
	lease.node = (uint32_t)a->command->origin;
	mutate_put_lease(a, &lease);
}

/* In quarantine, and the client that had the address goes on with it. */
static void merge_into_quarantine(struct apply *a, const struct merge_entry *entry)
{
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_record_view(entry->record, ip_bytes);
	lease.promised_ms = internal_max(lease.promised_ms, entry->promised_ms);
	lease.released_ms = 0;
	mutate_put_lease(a, &lease);
}

/* The client was told that it has the address: before it declined it, or since, and nobody can
 * tell. A quarantine is no promise; a lease is one, also if its end is not known [P2]. */
static void merge_over_quarantine(struct apply *a, struct merge_entry *entry)
{
	bool is_over = entry->told->expires_ms != 0 && entry->told->expires_ms <= a->now_ms;
	if (is_over) {
		merge_into_quarantine(a, entry);
		return;
	}
	entry->kept_ms = entry->record->promised_ms;
	merge_new_lease(a, entry);
}

static void merge_declined(struct apply *a, const struct merge_entry *entry)
{
	if (entry->record == NULL || ended_is_record(entry->record))
		apply_lease_make_room(a);
	apply_lease_quarantine(a, entry->ip, merge_subnet(a, entry), entry->record);
}

/* The cluster's lease or offer may be newer than the DECLINE, and it is a promise [P4]. If the
 * address is still in use, the client declines it again. */
static void merge_declined_known(struct apply *a, const struct merge_entry *entry)
{
	const struct lease_record *record = entry->record;
	if (record != NULL && a->now_ms < record->expires_ms &&
		(record->state == BOUND || record->state == OFFERED))
		return;
	merge_declined(a, entry);
}

/* ---- judgement ---- */

static enum merge_outcome merge_conflict(struct apply *a, const struct merge_entry *entry)
{
	/* The end that the node told, by its clock: a lease that is over harms nobody. */
	if (entry->told->declined || entry->told->expires_ms <= a->now_ms)
		return MERGE_STALE;
	internal_refuse_as(a, OK, CODE(leased_twice),
		"address %s is leased to another client: two clients may have used it at the same "
		"time",
		TEXT_IP(entry->ip));
	return MERGE_CONFLICT;
}

/* An address of the node's own block: nobody else has leased it since it was given. */
static enum merge_outcome merge_reserve(struct apply *a, struct merge_entry *entry)
{
	if (entry->block == NULL || entry->block->serial != entry->told->serial ||
		entry->block->owner != a->command->origin)
		return MERGE_STALE;
	apply_reserve_clear(a, entry->block, UINT64_C(1) << (entry->ip % MODEL_BLOCK_IPS));
	if (entry->told->declined)
		merge_declined(a, entry);
	else
		merge_new_lease(a, entry);
	return MERGE_DONE;
}

/* The cluster knows no lease of the address (any more). A binding that was extended is over then:
 * its promise was waited for. A reservation that the node knew is there still, or its hold is, for
 * what was decided on that state is not settled before it is merged. */
static bool merge_may_run(const struct apply *a, const struct merge_entry *entry)
{
	ProtobufCBinaryData mac = entry->told->who->mac;
	const Pxe__Host *host = model_host_of_ip(a->model, entry->ip);
	if (entry->told->expires_ms > a->now_ms || merge_is_derived(entry) ||
		(host != NULL && internal_has_bytes(host->mac, host->n_mac, mac)))
		return true;
	/* After a restore or a recovery, a node also extends leases that the state lacks. If it has
	 * restarted since, it cannot say when they end. */
	if (entry->told->expires_ms == 0 && a->now_ms < internal_after(a->model->unknown_until_ms,
								model_mclt_bound_ms(a->model)))
		return true;
	size_t cursor = 0;
	const Pxe__Hold *hold;
	while ((hold = reserve_map_next_hold(&a->model->reserves, entry->ip, &cursor)) != NULL)
		if (hold->n_mac == 0 || internal_has_bytes(hold->mac, hold->n_mac, mac))
			return true;
	return false;
}

static bool merge_is_removed_port(
	const struct apply *a, const Pxe__Hold *hold, const Pxe__ClientInfo *who)
{
	return model_client_of(a->model, NULL, who).machine == NULL &&
	       (internal_has_bytes(hold->mac, hold->n_mac, who->mac) ||
		       internal_has_bytes(hold->client_id, hold->n_client_id, who->client_id));
}

/* The ports of a host share its reservation. If the host was removed before the merge, only the hold on
 * that address still shows that they are one machine. */
static bool merge_is_same_machine(const struct apply *a, const struct merge_entry *entry)
{
	if (internal_lease_is_of(
		    a->model, entry->record, model_client_of(a->model, NULL, entry->told->who)))
		return true;
	if (ip_is6(entry->ip))
		return false;
	const Pxe__ClientInfo lessee = internal_client_of_lease(entry->record);
	const Pxe__Hold *hold;
	size_t cursor = 0;

	while ((hold = reserve_map_next_hold(&a->model->reserves, entry->ip, &cursor)) != NULL)
		if (merge_is_removed_port(a, hold, entry->told->who) &&
			merge_is_removed_port(a, hold, &lessee))
			return true;
	return false;
}

/* A binding that was extended [R3], an address that was fixed to the machine [R5], or a derived one. */
static enum merge_outcome merge_known(struct apply *a, struct merge_entry *entry)
{
	if (entry->block != NULL)
		return merge_conflict(a, entry);
	/* A retained quarantine has no client either. */
	if (entry->record != NULL &&
		(entry->record->state == PXE__LEASE_STATE__LEASE_DECLINED ||
			(ended_is_record(entry->record) && entry->record->client_bytes == 0))) {
		if (!entry->told->declined)
			merge_over_quarantine(a, entry);
		return MERGE_DONE;
	}
	if (entry->record != NULL && !merge_is_same_machine(a, entry))
		return merge_conflict(a, entry);
	if (entry->record == NULL && !merge_may_run(a, entry))
		return MERGE_STALE;
	/* No other client can get a derived address, so it is safe without a record. */
	if (entry->record == NULL && merge_is_derived(entry) &&
		model_host_of_ip(a->model, entry->ip) == NULL && !apply_lease_make_room_derived(a))
		return MERGE_STALE;
	if (entry->told->declined)
		merge_declined_known(a, entry);
	else if (entry->record != NULL && !ended_is_record(entry->record))
		merge_extended(a, entry);
	else
		merge_new_lease(a, entry);
	return MERGE_DONE;
}

static enum merge_outcome merge_judge(struct apply *a, const Pxe__IsolatedLease *told)
{
	if (!merge_is_sound(told))
		return MERGE_STALE;
	struct merge_entry entry = {.told = told,
		.ip = msg_ip_get(told->ip),
		.promised_ms = internal_after(a->now_ms, model_mclt_bound_ms(a->model))};
	entry.block = model_block_of(a->model, entry.ip);
	entry.record = internal_lease_at(a->model, entry.ip);
	if (entry.record != NULL && internal_lease_has_ended(a->model, entry.record, a->now_ms))
		entry.record = NULL;
	return told->serial != 0 ? merge_reserve(a, &entry) : merge_known(a, &entry);
}

Pxe__Verdict apply_merge(struct apply *a, const Pxe__Merge *merge)
{
	if (merge->n_lease == 0 || merge->n_lease > MERGE_MAX)
		return internal_refuse(
			a, INVALID, "%zu leases to merge: give 1 to %d", merge->n_lease, MERGE_MAX);
	unsigned done = 0;
	for (size_t i = 0; i < merge->n_lease; i++) {
		enum merge_outcome outcome = merge_judge(a, merge->lease[i]);
		done += outcome == MERGE_DONE ? 1 : 0;
		a->result->conflicts += outcome == MERGE_CONFLICT ? 1 : 0;
	}
	if (a->result->conflicts > 0) {
		a->model->merge_conflicts += a->result->conflicts;
		mutate_put_clock(a);
		return OK;
	}
	if (done == 0)
		return internal_refuse(a, PXE__VERDICT__VERDICT_STALE,
			"nothing to merge: the addresses were already merged, "
			"returned or reassigned");
	return OK;
}
