/* store/replica/replica_apply.c: committed entries become state, in log order.
 *
 * The model decides in memory, on the loop; what it changes goes to the disk behind the log, together
 * with the index up to which the state is now valid (replica_write_behind.c).
 */
#include "store/replica/replica_impl.h"

#include "proto/base/arena.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/cluster.h"
#include <stdlib.h>
#include <string.h>

/* ---- what changed */

static void apply_on_put(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	struct replica *r = ctx;
	replica_write_behind_put(r, key, key_bytes, value, value_bytes);
	replica_tell_record(r, key, key_bytes);
}

static void apply_on_remove(void *ctx, const uint8_t *key, size_t key_bytes)
{
	struct replica *r = ctx;
	replica_write_behind_remove(r, key, key_bytes);
	replica_tell_record(r, key, key_bytes);
}

void replica_apply_init(struct replica *r)
{
	r->applied.sink =
		(struct model_sink){.ctx = r, .put = apply_on_put, .remove = apply_on_remove};
}

void replica_apply_fini(struct replica *r)
{
	free(r->applied.records);
	free(r->applied.done);
}

/* ---- entries */

void replica_apply_conf(struct replica *r, uint64_t index, const struct raft_conf *conf)
{
	struct replica_applied *applied = &r->applied;
	if (applied->conf_count == REPLICA_CONFS_MAX) {
		/* Dozens of changes before one state became durable: forget the second oldest. */
		applied->conf_count--;
		memmove(applied->conf + 1, applied->conf + 2,
			(applied->conf_count - 1) * sizeof applied->conf[0]);
	}
	applied->conf[applied->conf_count++] =
		(struct replica_conf_at){.index = index, .conf = *conf};
	r->members_due = true;
}

/* [R6] A promise was broken: an operator must hear of it, and which machines to look at. */
static void apply_tell_conflicts(
	struct replica *r, const Pxe__Command *command, const struct model_result *result)
{
	const Pxe__Member *member = model_member(r->model, command->origin);
	replica_alarm(r, CODE_NAME(leased_twice),
		"while isolated, node %s leased %u address%s already leased to another client: "
		"two machines may use one address; find them in its log, restart them, "
		"and report this as a bug",
		member == NULL ? "?" : member->name, result->conflicts,
		result->conflicts == 1 ? "" : "es");
}

/* How many ordinary commands it takes as long as. */
static size_t apply_weight(const Pxe__Command *command)
{
	if (command->op_case == PXE__COMMAND__OP_LEASE_IMPORT && command->lease_import != NULL)
		return 1 + command->lease_import->n_leases;
	if (command->op_case == PXE__COMMAND__OP_CHANGE_SET && command->change_set != NULL)
		return 1 + 8 * command->change_set->n_parts;
	if (command->op_case == PXE__COMMAND__OP_SEEN && command->seen != NULL)
		return 1 + 2 * (command->seen->n_machines + command->seen->n_waiting +
				       command->seen->n_boots);
	if (command->op_case == PXE__COMMAND__OP_RESERVE_GIVE && command->reserve_give != NULL)
		return 1 + command->reserve_give->count / 8;
	return 1;
}

/* False: this program cannot. */
static bool apply_batch(struct replica *r, const struct kv_entry *entry, struct arena *arena)
{
	ProtobufCAllocator allocator = arena_allocator(arena);
	Pxe__Batch *batch = pxe__batch__unpack(&allocator, entry->payload_bytes, entry->payload);
	if (batch == NULL) {
		/* The same bytes are in every log, so every node leaves them out. */
		replica_alarm(r, CODE_NAME(state_unreadable),
			"Raft log entry %llu cannot be read and is skipped",
			(unsigned long long)entry->index);
		return true;
	}
	if (!replica_level_admits(r, batch))
		return false;
	struct model_result *result = arena_alloc(arena, sizeof *result);
	model_begin(r->model, batch->stamp_ms, &r->applied.sink);
	cluster_time_raise(&r->time, batch->stamp_ms);
	for (size_t i = 0; i < batch->n_commands; i++) {
		*result = (struct model_result){0};
		model_apply(r->model, batch->commands[i], &r->applied.sink, result);
		if (result->conflicts > 0)
			apply_tell_conflicts(r, batch->commands[i], result);
		replica_pending_applied(r, batch->commands[i], result);
		r->applied.turn_commands += apply_weight(batch->commands[i]);
	}
	return true;
}

static void apply_take_conf(struct replica *r, const struct kv_entry *entry)
{
	struct raft_conf conf;
	if (replica_conf_read(entry->payload, entry->payload_bytes, &conf))
		replica_apply_conf(r, entry->index, &conf);
	else
		replica_alarm(r, CODE_NAME(state_unreadable),
			"configuration entry %llu cannot be read",
			(unsigned long long)entry->index);
}

void replica_apply_skip(struct replica *r, uint64_t to)
{
	for (uint64_t index = r->applied.index + 1; index <= to; index++) {
		struct kv_entry entry;
		bool copied;
		if (!replica_disk_entry(r, index, &entry, &copied))
			continue;
		if (entry.type == RAFT_CONF)
			apply_take_conf(r, &entry);
		if (copied)
			kv_entry_fini(&entry);
	}
}

static void apply_digest(struct replica *r)
{
	struct replica_applied *applied = &r->applied;
	struct replica_digest *digest = &applied->digest[applied->digest_count++ % REPLICA_DIGESTS];
	digest->index = applied->index;
	model_digest(r->model, digest->digest);
}

/* These are the same entries on every node. */
static bool apply_begins_period(const struct replica *r)
{
	return model_stamp_ms(r->model) / REPLICA_DIGEST_MS !=
	       r->applied.stamp_ms / REPLICA_DIGEST_MS;
}

bool replica_apply_next(struct replica *r)
{
	struct kv_entry entry;
	bool copied;
	uint64_t index = r->applied.index + 1;
	if (!replica_disk_entry(r, index, &entry, &copied)) {
		/* Durable, committed, and not there: the disk lost it. The core would wait for
		 * ever; say so. */
		replica_alarm(r, CODE_NAME(state_unreadable),
			"Raft log entry %llu is missing on disk: this node cannot continue",
			(unsigned long long)index);
		return false;
	}
	struct arena arena = {0};
	bool fit = entry.type != RAFT_DATA || apply_batch(r, &entry, &arena);
	arena_fini(&arena);
	if (entry.type == RAFT_CONF)
		apply_take_conf(r, &entry);
	if (copied)
		kv_entry_fini(&entry); /* frees only the payload */
	if (!fit)
		return false;
	bool is_due = index % REPLICA_DIGEST_EVERY == 0 || entry.type == RAFT_CONF ||
		      apply_begins_period(r);
	r->applied.index = index;
	r->applied.term = entry.term;
	r->applied.stamp_ms = model_stamp_ms(r->model);
	if (is_due)
		apply_digest(r);
	return true;
}

/* A cluster at rest compares its state too, not only at every REPLICA_DIGEST_EVERY entries: nodes
 * that apply nothing for one status period are all at the same index. */
void replica_apply_rest(struct replica *r)
{
	const struct replica_digest *newest = replica_newest_digest(r);
	bool resting = r->applied.index == r->applied.status_index;
	r->applied.status_index = r->applied.index;
	if (resting && r->applied.index > 0 &&
		(newest == NULL || newest->index != r->applied.index))
		apply_digest(r);
}

bool replica_apply(struct replica *r)
{
	uint64_t before = r->applied.index, end = raft_applicable(&r->raft);
	if (r->raft.installing || r->install.ticket != 0 || r->unfit_level != 0 ||
		migrate_is_needed(r->model) || replica_repair_waits(r) || end <= before)
		return false;
	uint64_t stop = end - before > REPLICA_APPLY_MAX ? before + REPLICA_APPLY_MAX : end;
	r->applied.turn_commands = 0;
	while (r->applied.index < stop && r->applied.turn_commands < REPLICA_APPLY_COMMANDS &&
		replica_apply_next(r))
		;
	if (r->applied.index == before)
		return false;
	replica_write_behind_applied(r);
	replica_fresh_applied(r);
	return r->applied.index < end;
}
