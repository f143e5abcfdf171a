/* store/model/apply_settle.c: what waits until every member knows it. Pure.
 *
 * A node without the quorum acts on the state that it has. Two changes may not show before all
 * members have them: a lease that was given up (such a node may still extend it, up to its
 * promise), and an address that is no more fixed to a machine (such a node may still lease it to
 * that machine) [R5]. Both are marked with their stamp. Settle says up to which stamp everybody
 * knows, and has nothing in its journal that was decided on less; what is older is then as if it
 * had always been so.
 */
#include "proto/base/mem.h"
#include "store/model/keep.h"

#define OK PXE__VERDICT__VERDICT_OK

#define SETTLE_MAX 4096 /* records of one command; the rest waits for the next */

/* ---- holds ---- */

static bool settle_has(const ProtobufCBinaryData *list, size_t count, ProtobufCBinaryData identity)
{
	for (size_t i = 0; i < count; i++)
		if (internal_same_bytes(list[i], identity))
			return true;
	return false;
}

/* A circuit is a port: who is at it may be another machine by now. */
static bool settle_lists(const Pxe__Hold *hold, const Pxe__ClientInfo *who)
{
	return settle_has(hold->mac, hold->n_mac, who->mac) ||
	       (who->client_id.len > 0 &&
		       settle_has(hold->client_id, hold->n_client_id, who->client_id)) ||
	       (who->uuid.len == 16 && internal_same_bytes(hold->uuid, who->uuid));
}

bool internal_hold_admits(const struct model *model, uint32_t ip, const Pxe__ClientInfo *who)
{
	size_t cursor = 0;
	const Pxe__Hold *hold;
	while ((hold = reserve_map_next_hold(&model->reserves, ip, &cursor)) != NULL)
		if (!settle_lists(hold, who))
			return false;
	return true;
}

static size_t settle_common(
	ProtobufCBinaryData *list, size_t count, const ProtobufCBinaryData *with, size_t with_count)
{
	size_t kept = 0;
	for (size_t i = 0; i < count; i++)
		if (settle_has(with, with_count, list[i]))
			list[kept++] = list[i];
	return kept;
}

/* Of several changes in one stamp, a node may know any: who is in all of them remains. */
static void settle_intersect(Pxe__Hold *hold, const Pxe__Hold *with)
{
	hold->n_mac = settle_common(hold->mac, hold->n_mac, with->mac, with->n_mac);
	hold->n_client_id = settle_common(
		hold->client_id, hold->n_client_id, with->client_id, with->n_client_id);
	if (!internal_same_bytes(hold->uuid, with->uuid))
		hold->uuid = (ProtobufCBinaryData){0, NULL};
}

/* Pointers to the host's own bytes; heap. */
static ProtobufCBinaryData *settle_list(const ProtobufCBinaryData *from, size_t count)
{
	ProtobufCBinaryData *list = mem_calloc(count + 1, sizeof(*list));
	for (size_t i = 0; i < count; i++)
		list[i] = from[i];
	return list;
}

/* Together with one of that address and time, if there is one. */
static void settle_keep(struct apply *a, const Pxe__Hold *from)
{
	Pxe__Hold hold = *from;
	uint8_t key[RECORD_KEY_MAX];
	ProtobufCBinaryData *macs = settle_list(from->mac, from->n_mac);
	ProtobufCBinaryData *client_ids = settle_list(from->client_id, from->n_client_id);
	hold.mac = macs;
	hold.client_id = client_ids;
	size_t bytes = record_key_hold(msg_ip4_get(hold.ip), hold.since_ms, key);
	const Pxe__Hold *old =
		(const Pxe__Hold *)keep_find(a->model, RECORD_HOLD, key + 1, bytes - 1);
	if (old != NULL)
		settle_intersect(&hold, old);
	keep_message(a->model, a->sink, RECORD_HOLD, keep_copy(&hold.base));
	free(macs);
	free(client_ids);
}

void apply_settle_hold(struct apply *a, ProtobufCBinaryData ip, const Pxe__Host *host)
{
	Pxe__Hold hold = PXE__HOLD__INIT;
	hold.ip = ip;
	if (host != NULL) {
		hold.mac = host->mac;
		hold.n_mac = host->n_mac;
		hold.client_id = host->client_id;
		hold.n_client_id = host->n_client_id;
		hold.uuid = host->uuid;
	}
	/* After a recovery a lease that is not known may run on any address. */
	hold.since_ms = internal_max(a->now_ms, a->model->unknown_until_ms);
	settle_keep(a, &hold);
}

void apply_settle_known(struct apply *a)
{
	const struct shelf *holds = &a->model->shelf[RECORD_HOLD];
	uint8_t key[RECORD_KEY_MAX];
	for (size_t i = 0; i < holds->count;) {
		const Pxe__Hold *old = (const Pxe__Hold *)holds->records[i]->message;
		if (old->since_ms <= a->now_ms) {
			i++;
			continue;
		}
		/* It moves to a place at or before this one, which is looked at again. */
		Pxe__Hold *hold = (Pxe__Hold *)keep_copy(&old->base);
		size_t bytes = record_key_hold(msg_ip4_get(hold->ip), hold->since_ms, key);
		keep_remove(a->model, a->sink, RECORD_HOLD, key + 1, bytes - 1);
		hold->since_ms = a->now_ms;
		settle_keep(a, hold);
		pxe__hold__free_unpacked(hold, NULL);
	}
}

/* ---- settle ---- */

/* Nobody extends the lease any more: its promise ends when it was given up. It keeps its promise if
 * a member may have extended it before that was removed by force, or if a member's process began so
 * late that one before it may have acknowledged the lease once more [R9]. */
static void settle_lease(struct apply *a, struct lease_record *record, uint64_t lives_ms)
{
	uint8_t ip_bytes[4];
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	if (lease.released_ms > a->model->kept_ms &&
		lease.released_ms >= internal_after(lives_ms, MODEL_LIFE_MS)) {
		lease.promised_ms = internal_min(lease.promised_ms, lease.released_ms);
		if (lease.state != PXE__LEASE_STATE__LEASE_DECLINED &&
			lease.promised_ms < lease.expires_ms)
			lease.promised_ms = lease.expires_ms;
	}
	lease.released_ms = 0;
	keep_lease(a->model, a->sink, &lease);
}

static bool settle_next(struct apply *a, uint64_t lives_ms)
{
	struct lease_record *record = lease_table_first_released(&a->model->leases);
	if (record != NULL && record->released_ms < a->model->settled_ms) {
		settle_lease(a, record, lives_ms);
		return true;
	}
	const Pxe__Hold *hold = reserve_map_oldest_hold(&a->model->reserves);
	if (hold == NULL || hold->since_ms >= a->model->settled_ms)
		return false;
	uint8_t key[RECORD_KEY_MAX];
	size_t bytes = record_key_hold(msg_ip4_get(hold->ip), hold->since_ms, key);
	keep_remove(a->model, a->sink, RECORD_HOLD, key + 1, bytes - 1);
	return true;
}

Pxe__Verdict apply_settle(struct apply *a, const Pxe__Settle *settle)
{
	struct model *model = a->model;
	if (settle->settled_ms == 0 || settle->settled_ms > a->now_ms)
		return internal_refuse(a, PXE__VERDICT__VERDICT_INVALID,
			"cannot settle up to %llu: that time is in the future",
			(unsigned long long)settle->settled_ms);
	if (settle->settled_ms < model->settled_ms)
		return internal_refuse(a, PXE__VERDICT__VERDICT_STALE, "settled up to %llu already",
			(unsigned long long)model->settled_ms);
	if (a->now_ms < model->settle_after_ms)
		return internal_refuse(a, PXE__VERDICT__VERDICT_CONFLICT,
			"a node that was removed by force may still have active leases");
	model->settled_ms = settle->settled_ms;
	if (model->mclt_was_ms != 0 && model->mclt_was_ms < model->settled_ms) {
		model->mclt_was_ms = 0;
		model->mclt_was_s = 0;
	}
	for (unsigned i = 0; i < SETTLE_MAX && settle_next(a, settle->lives_ms); i++)
		;
	keep_clock(model, a->sink);
	return OK;
}

uint64_t model_unsettled_ms(const struct model *model)
{
	uint64_t oldest = UINT64_MAX;
	const struct lease_record *record = lease_table_first_released(&model->leases);
	const Pxe__Hold *hold = reserve_map_oldest_hold(&model->reserves);
	if (record != NULL)
		oldest = internal_min(oldest, record->released_ms);
	/* One from a recovery lies ahead: nothing waits for it yet. */
	if (hold != NULL && hold->since_ms <= model->stamp_ms)
		oldest = internal_min(oldest, hold->since_ms);
	if (model->mclt_was_ms != 0)
		oldest = internal_min(oldest, model->mclt_was_ms);
	return oldest == UINT64_MAX ? 0 : oldest;
}
