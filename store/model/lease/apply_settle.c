/* store/model/lease/apply_settle.c: what waits until every member knows it. Pure.
 *
 * A node without the quorum acts on the state that it has. Two changes may not show before all
 * members have them: a lease that was given up (such a node may still extend it, up to its
 * promise), and an address that is no more fixed to a machine (such a node may still lease it to
 * that machine) [R5]. Both are marked with their stamp. Settle says up to which stamp everybody
 * knows, and has nothing in its journal that was decided on less; what is older is then as if it
 * had always been so.
 */
#include "proto/base/mem.h"
#include "store/model/lease/lease_asker.h"
#include "store/model/update/mutate.h"

#define SETTLE_MAX 4096 /* records of one command; the rest waits for the next */

/* ---- holds ---- */

static size_t settle_common(
	ProtobufCBinaryData *list, size_t count, const ProtobufCBinaryData *with, size_t with_count)
{
	size_t kept = 0;
	for (size_t i = 0; i < count; i++)
		if (internal_has_bytes(with, with_count, list[i]))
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

/* Together with one of that address and time, if there is one. */
static void settle_keep(struct apply *a, const Pxe__Hold *from)
{
	Pxe__Hold hold = *from;
	ProtobufCBinaryData *macs = mem_dup(from->mac, from->n_mac * sizeof(*macs));
	ProtobufCBinaryData *client_ids =
		mem_dup(from->client_id, from->n_client_id * sizeof(*client_ids));
	hold.mac = macs;
	hold.client_id = client_ids;
	const Pxe__Hold *old = internal_find_same(a->model, RECORD_HOLD, &hold.base);
	if (old != NULL)
		settle_intersect(&hold, old);
	mutate_put(a, RECORD_HOLD, msg_copy(&hold.base));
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

/* What is held for leases that are not known is held from now on as any other. */
static void apply_settle_known(struct apply *a)
{
	const struct shelf *holds = &a->model->shelf[RECORD_HOLD];
	for (size_t i = 0; i < holds->count;) {
		const Pxe__Hold *old = (const Pxe__Hold *)holds->records[i]->message;
		if (old->since_ms <= a->now_ms) {
			i++;
			continue;
		}
		/* It moves to a place at or before this one, which is looked at again. */
		Pxe__Hold *hold = msg_copy(&old->base);
		mutate_remove_same(a, RECORD_HOLD, &old->base);
		hold->since_ms = a->now_ms;
		settle_keep(a, hold);
		pxe__hold__free_unpacked(hold, NULL);
	}
}

/* ---- settle ---- */

/* Nobody extends the lease any more: its promise ends when it was given up. It keeps its promise if
 * a member may have extended it before that was removed by force, or if a member's process began so
 * late that one before it may have acknowledged the lease once more [R9]. A firm offer is
 * acknowledged only through a journal, for at most the MCLT, so neither applies to it [R10]. */
static void settle_lease(struct apply *a, struct lease_record *record, uint64_t lives_ms)
{
	uint8_t ip_bytes[IP_BYTES_MAX];
	Pxe__Lease lease = lease_record_view(record, ip_bytes);
	if (lease_is_firm_offer(record) ||
		(lease.released_ms > a->model->kept_ms &&
			lease.released_ms >= internal_after(lives_ms, MODEL_LIFE_MS))) {
		lease.promised_ms = internal_min(lease.promised_ms, lease.released_ms);
		if (lease.state != PXE__LEASE_STATE__LEASE_DECLINED &&
			lease.promised_ms < lease.expires_ms)
			lease.promised_ms = lease.expires_ms;
	}
	lease.released_ms = 0;
	mutate_put_lease(a, &lease);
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
	mutate_remove_same(a, RECORD_HOLD, &hold->base);
	return true;
}

Pxe__Verdict apply_settle(struct apply *a, const Pxe__Settle *settle)
{
	struct model *model = a->model;
	if (settle->settled_ms == 0 || settle->settled_ms > a->now_ms)
		return internal_refuse(a, INVALID,
			"cannot settle up to %llu: that time is in the future",
			(unsigned long long)settle->settled_ms);
	if (settle->settled_ms < model->settled_ms)
		return internal_refuse(a, PXE__VERDICT__VERDICT_STALE, "settled up to %llu already",
			(unsigned long long)model->settled_ms);
	if (a->now_ms < model->settle_after_ms)
		return internal_refuse(a, CONFLICT,
			"a node that was removed by force may still have active leases");
	model->settled_ms = settle->settled_ms;
	if (model->mclt_was_ms != 0 && model->mclt_was_ms < model->settled_ms) {
		model->mclt_was_ms = 0;
		model->mclt_was_s = 0;
	}
	for (unsigned i = 0; i < SETTLE_MAX && settle_next(a, settle->lives_ms); i++)
		;
	mutate_put_clock(a);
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

/* ---- The end of the time, after a recovery, in which leases may run that
 * the state does not know.
 *
 * It ends by itself. Earlier by the word of an operator, who knows that the machines are off: what
 * waited for that time alone waits no more, and what members that are gone leased is over too [R7].
 */

Pxe__Verdict apply_known(struct apply *a, const Pxe__LeasesKnown *known)
{
	struct model *model = a->model;
	if (a->now_ms >= model->unknown_until_ms)
		return internal_refuse(
			a, CONFLICT, "there is nothing to wait for: all leases are known");
	if (known->until_ms != model->unknown_until_ms)
		return internal_refuse(a, CONFLICT,
			"the cluster has been recovered again in the meantime: see pxectl status");
	apply_settle_known(a);
	apply_reserve_known(a);
	model->unknown_until_ms = a->now_ms;
	model->restored_ms = 0;
	model->settle_after_ms = internal_min(model->settle_after_ms, a->now_ms);
	mutate_next_revision(a);
	return OK;
}
