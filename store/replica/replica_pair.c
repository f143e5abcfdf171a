/* store/replica/replica_pair.c: the survivor of a pair declares its partner dead, and continues alone.
 *
 * Nothing is committed in a pair without both nodes, so the survivor's log has every committed entry.
 * It therefore needs no recovery. It leads a new term in which it is the only voter, and the first
 * command of that term removes the partner by force and begins a new epoch.
 *
 * The survivor cannot tell whether its disk was rolled back. Most rollbacks involve a reboot, so
 * one-time boots that have not begun are stopped if it has rebooted since its last quorum [P10].
 */
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>

static bool pair_changes_members(const struct kv_entry *entry)
{
	if (entry->type != RAFT_DATA)
		return false;
	Pxe__Batch *batch = pxe__batch__unpack(NULL, entry->payload_bytes, entry->payload);
	bool changes = batch == NULL;
	for (size_t i = 0; !changes && i < batch->n_commands; i++)
		changes = batch->commands[i]->op_case == PXE__COMMAND__OP_MEMBER_REMOVE ||
			  batch->commands[i]->op_case == PXE__COMMAND__OP_MEMBER_SET ||
			  batch->commands[i]->op_case == PXE__COMMAND__OP_MEMBER_JOIN;
	pxe__batch__free_unpacked(batch, NULL);
	return changes;
}

/* A partner that has applied this node's removal or demotion commits the next configuration alone, and
 * everything after it. That command would be in this node's log, but possibly not in its state. */
static bool pair_may_have_ended(struct replica *r, const Pxe__Member *self)
{
	bool may = self->removing || !model_member_votes(r->model, self);
	for (uint64_t index = r->applied.index + 1; !may && index <= r->raft.last; index++) {
		struct kv_entry entry;
		bool copied;
		if (!replica_disk_entry(r, index, &entry, &copied))
			return true;
		may = pair_changes_members(&entry);
		if (copied)
			kv_entry_fini(&entry);
	}
	return may;
}

const Pxe__Member *replica_partner(struct replica *r)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	assert(r != NULL);
	if (model_members(r->model, member, MODEL_MEMBERS_MAX) != 2 ||
		migrate_is_needed(r->model) || !raft_is_sound_pair(&r->raft) ||
		replica_former_is_left(r) || replica_rollback_is_silent(r) ||
		replica_repair_is_silent(r))
		return NULL;
	const Pxe__Member *self = model_member(r->model, r->config.self);
	if (self == NULL || self->role != PXE__MEMBER_ROLE__MEMBER_FULL ||
		pair_may_have_ended(r, self))
		return NULL;
	return member[member[0] == self];
}

/* The entry is stored once and never forwarded, so its command needs no origin. */
static ProtobufCBinaryData pair_pack_take_over(
	const struct replica *r, uint64_t partner, uint64_t stamp_ms)
{
	Pxe__TakeOver take_over = PXE__TAKE_OVER__INIT;
	take_over.partner = partner;
	take_over.epoch = replica_epoch(r) + 1;
	take_over.may_be_old = replica_has_rebooted(r->kv, r->config.env);
	return replica_batch_pack(&take_over.base, stamp_ms);
}

bool replica_take_over(struct replica *r)
{
	uint64_t index;
	replica_see_time(r);
	const Pxe__Member *partner = replica_partner(r);
	/* After a sleep, the next tick must first correct the time that the command is stamped with. */
	if (partner == NULL || replica_is_live(r, partner->id) || replica_fresh_slept(r) ||
		raft_take_over(&r->raft, &index) != RAFT_OK)
		return false;
	replica_raft_drain(r);
	assert(r->time_ready); /* a sole voter needs no other clock */
	const uint64_t stamp_ms = cluster_time_now(&r->time, r->now_ms);
	const ProtobufCBinaryData conf = replica_conf_pack(raft_conf_in_force(&r->raft, NULL));
	const ProtobufCBinaryData batch = pair_pack_take_over(r, partner->id, stamp_ms);
	replica_disk_log(r, index, r->raft.term, RAFT_CONF, conf.data, conf.len);
	replica_disk_log(r, index + 1, r->raft.term, RAFT_DATA, batch.data, batch.len);
	cluster_time_raise(&r->time, stamp_ms);
	replica_former_add(r, partner);
	replica_wake(r);
	return true;
}
