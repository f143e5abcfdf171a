/* store/replica/replica_install.c: follower: a state that arrives in chunks replaces ours.
 *
 *   chunk 0 .. last collected -> loaded into a second model, some in each turn
 *   -> raft_install_begin()
 *   -> one disk unit: state and log cleared, records, facts
 *   -> durable -> models swapped -> raft_installed() -> last chunk acknowledged
 *   -> the old model freed, some in each turn
 *
 * Nothing is changed before the last chunk is here and every record in it was accepted; a crash
 * leaves the old state or the new. Until the swap this node goes on with what it has.
 *
 * A repair (replica_repair.c) replaces the state alone: the core hears nothing of it.
 */
#include "proto/diag/codes/cluster.h"
#include "store/model/lookup/usage.h"
#include "store/model/state/record.h"
#include "store/model/state_level.h"
#include "store/replica/replica_impl.h"

#include <stdlib.h>
#include <string.h>

static void install_ack(
	struct replica *r, uint64_t to, uint64_t stream, uint32_t number, bool refused)
{
	Pxe__SnapshotAck ack = PXE__SNAPSHOT_ACK__INIT;
	ack.stream = stream;
	ack.number = number;
	ack.refused = refused;
	replica_send_body(r, to, &ack.base);
}

static bool install_is_loading(const struct replica_install *install)
{
	return install->model != NULL && !install->complete;
}

static void install_drop(struct replica *r)
{
	kv_records_fini(&r->install.records);
	if (r->install.model != NULL) {
		model_free(r->spent);
		r->spent = r->install.model;
	}
	r->install = (struct replica_install){0};
}

void replica_install_fini(struct replica *r)
{
	install_drop(r);
	model_free(r->spent);
}

static void install_refuse(struct replica *r)
{
	install_ack(r, r->install.from, r->install.stream, 0, true);
	install_drop(r);
}

static void install_take_facts(struct replica *r)
{
	r->applied.index = r->install.index;
	r->applied.term = r->install.index_term;
	r->applied.stamp_ms = model_stamp_ms(r->install.model);
	if (r->install.repair)
		return; /* the log is still there, and its configurations are known */
	r->applied.conf[0] = r->install.conf;
	r->applied.conf_count = 1;
}

/* One unit: the state, what it covers, and unless the log stays, a log that begins there. */
static void install_write(struct replica *r)
{
	struct replica_install *install = &r->install;
	const bool is_conversion =
		migrate_is_needed(r->model) && !migrate_is_needed(install->model);
	if (is_conversion && r->config.on_level != NULL)
		r->config.on_level(r->config.ctx, REPLICA_CONVERT_LEVEL);
	replica_write_behind_drop(r);
	replica_disk_flush(r); /* what was queued before is a unit of its own */
	kv_state_replace(r->kv, &install->records);
	if (!install->repair)
		kv_log_clear(r->kv);
	/* What the disk is to hold; what we go by changes with the model, when this is durable. */
	const struct replica_conf_at conf = r->applied.conf[0];
	uint64_t index = r->applied.index, term = r->applied.term, stamp_ms = r->applied.stamp_ms;
	unsigned conf_count = r->applied.conf_count;
	install_take_facts(r);
	uint8_t digest[DIGEST_BYTES];
	model_digest(install->model, digest);
	replica_disk_applied(r, model_state_level(install->model), digest);
	replica_repair_note(r, install->repair && !is_conversion);
	if (!install->repair)
		replica_disk_base(r, install->index, install->index_term, &install->conf);
	install->ticket = replica_disk_submit(r, true);
	r->applied.index = index;
	r->applied.term = term;
	r->applied.stamp_ms = stamp_ms;
	r->applied.conf[0] = conf;
	r->applied.conf_count = conf_count;
}

/* The state of a node whose log is whole: never older than ours, and of an entry that we hold. */
static void install_try_repair(struct replica *r)
{
	const struct replica_install *install = &r->install;
	bool is_here = install->index <= raft_applicable(&r->raft);
	if (!replica_repair_waits(r) || install->index < r->applied.index ||
		(is_here && raft_term_at(&r->raft, install->index) != install->index_term) ||
		(!is_here && r->now_ms - install->heard_ms > REPLICA_FRESH_MS)) {
		install_refuse(r);
		return;
	}
	if (!is_here)
		return; /* the log will be, in a moment */
	replica_apply_skip(r, install->index);
	install_write(r);
}

static void install_put_record(void *records, const uint8_t *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	if (kv_records_put(records, &(struct kv_record){key, value, key_bytes, value_bytes}) != 0)
		abort(); /* as mem_alloc() does */
}

void replica_install_own(struct replica *r, struct model *model, uint64_t index)
{
	r->install = (struct replica_install){.active = true,
		.complete = true,
		.repair = true,
		.from = r->config.self,
		.index = index,
		.index_term = raft_term_at(&r->raft, index),
		.model = model};
	model_each_record(
		model, &(struct model_sink){.ctx = &r->install.records, .put = install_put_record});
	replica_apply_skip(r, index);
	install_write(r);
}

/* All chunks are here: give the state to the disk if the core agrees. It may not for a moment,
 * while writes are in flight. */
static void install_try(struct replica *r)
{
	struct replica_install *install = &r->install;
	struct raft_message message = {
		.kind = RAFT_SNAPSHOT,
		.from = install->from,
		.to = r->config.self,
		.term = install->term,
		.index = install->index,
		.log_term = install->index_term,
	};
	if (install->repair) {
		install_try_repair(r);
		return;
	}
	bool begin = raft_install_begin(&r->raft, r->now_ms, &message);
	replica_raft_drain(r);
	if (begin) {
		install_write(r);
		return;
	}
	if (r->raft.term > install->term || install->index <= r->raft.commit ||
		r->now_ms - install->heard_ms > REPLICA_FRESH_MS)
		install_refuse(r);
}

void replica_install_tick(struct replica *r)
{
	if (r->install.complete && r->install.ticket == 0)
		install_try(r);
	else if (r->install.active && r->install.model == NULL &&
		 r->now_ms - r->install.heard_ms > REPLICA_STREAM_DEAD_MS)
		install_drop(r);
}

void replica_install_on_durable(struct replica *r)
{
	struct replica_install *install = &r->install;
	if (install->ticket == 0 || install->ticket > r->tickets.durable)
		return;
	if (!install->repair)
		replica_log_truncate(&r->log, 0);
	install_take_facts(r);
	model_swap(r->model, install->model); /* the same object: others hold a pointer to it */
	r->applied.digest_count = 0;
	r->applied.record_bytes = 0;
	r->applied.everything = true;
	r->applied.members_changed = true;
	cluster_time_raise(&r->time, model_stamp_ms(r->model));
	replica_pending_abandon(r, false);
	if (!install->repair)
		raft_installed(&r->raft, install->index, install->index_term, install->conf.index,
			&install->conf.conf);
	replica_repair_done(r);
	install_ack(r, install->from, install->stream, install->next - 1, false);
	install_drop(r);
	replica_raft_drain(r);
	replica_fresh_applied(r);
}

/* ---- some records in each turn */

/* How many leases it takes as long to load. A pool looks up each of its addresses. */
static size_t install_weight(const struct kv_record *record)
{
	if (record->key[0] == RECORD_POOL || record->key[0] == RECORD_SUBNET)
		return 64;
	return (record->key[0] == RECORD_HOST ? 2 : 1) + record->value_bytes / 128;
}

/* False: the next bytes are no record that a model accepts. */
static bool install_load_some(struct replica_install *install, unsigned max)
{
	struct kv_record record;
	size_t weight = 0;
	for (unsigned i = 0; i < max && weight < REPLICA_LOAD_RECORDS &&
			     install->loaded_bytes < install->records.used_bytes;
		i++) {
		if (!kv_records_next(&install->records, &install->loaded_bytes, &record) ||
			model_load(install->model, record.key, record.key_bytes, record.value,
				record.value_bytes) != 0)
			return false;
		weight += install_weight(&record);
	}
	return true;
}

/* Returns false if all records are loaded, and are not those that the sender has checked [P12]. */
static bool install_may_match(const struct replica_install *install)
{
	uint8_t digest[DIGEST_BYTES];
	if (install->loaded_bytes < install->records.used_bytes)
		return true;
	model_digest(install->model, digest);
	return memcmp(digest, install->digest, sizeof digest) == 0;
}

static void install_load(struct replica *r)
{
	struct replica_install *install = &r->install;
	if (!install_load_some(install, r->config.load_records) || !install_may_match(install)) {
		replica_alarm(r, CODE_NAME(state_unreadable),
			"node %llu sent a snapshot that cannot be read",
			(unsigned long long)install->from);
		r->dropped++;
		install_refuse(r);
		return;
	}
	if (install->loaded_bytes < install->records.used_bytes)
		return;
	install->complete = true;
	install->heard_ms = r->now_ms; /* it was we who took the time */
	install_try(r);
}

bool replica_install_turn_end(struct replica *r)
{
	if (r->spent != NULL && model_free_some(r->spent, REPLICA_FREE_LEASES))
		r->spent = NULL;
	if (install_is_loading(&r->install))
		install_load(r);
	return r->spent != NULL || install_is_loading(&r->install);
}

/* ---- chunks */

static bool install_open(struct replica *r, uint64_t from, const Pxe__SnapshotChunk *chunk)
{
	struct raft_conf conf;
	if (chunk->number != 0 || !replica_conf_unpack(chunk->conf, &conf) || chunk->index == 0 ||
		chunk->index_term == 0 || chunk->conf_index > chunk->index ||
		chunk->index_term > chunk->term)
		return false;
	install_drop(r);
	r->install.active = true;
	r->install.from = from;
	r->install.stream = chunk->stream;
	r->install.term = chunk->term;
	r->install.index = chunk->index;
	r->install.index_term = chunk->index_term;
	r->install.repair = chunk->repair;
	if (chunk->digest.len == DIGEST_BYTES)
		memcpy(r->install.digest, chunk->digest.data, DIGEST_BYTES);
	r->install.conf = (struct replica_conf_at){.index = chunk->conf_index, .conf = conf};
	return true;
}

_Static_assert(REPLICA_SNAPSHOT_BYTES_MAX > USAGE_RECORD_BYTES_MAX / 100 * 105,
	"a state within its limit fits in a snapshot");

static bool install_append(struct replica_install *install, const ProtobufCBinaryData *records)
{
	if (install->records.used_bytes + records->len > REPLICA_SNAPSHOT_BYTES_MAX ||
		kv_records_append(&install->records, records->data, records->len) != 0)
		return false;
	install->next++;
	return true;
}

void replica_install_on_chunk(struct replica *r, uint64_t from, const Pxe__SnapshotChunk *chunk)
{
	struct replica_install *install = &r->install;
	if (install->ticket != 0)
		return; /* being made durable: what follows is answered then */
	if (chunk->term < r->raft.term) {
		install_ack(r, from, chunk->stream, 0, true);
		return;
	}
	if (chunk->level > r->config.level_max) {
		r->unfit_level = chunk->level;
		return;
	}
	raft_heard_leader(&r->raft, r->now_ms, from, chunk->term);
	replica_raft_drain(r);
	/* A leader that waits for long begins anew. If we did, too, a slow node would never end. */
	if (install_is_loading(install) && install->from == from && install->term == chunk->term)
		return;
	bool same = install->active && install->from == from && install->stream == chunk->stream &&
		    install->term == chunk->term && install->index == chunk->index;
	if (!same && !install_open(r, from, chunk)) {
		if (chunk->number == 0)
			r->dropped++;
		return;
	}
	install->heard_ms = r->now_ms;
	if (install->complete || chunk->number > install->next)
		return; /* out of order: sent again */
	if (chunk->number == install->next && !install_append(install, &chunk->records)) {
		install_refuse(r);
		return;
	}
	if (chunk->last && chunk->number + 1 == install->next)
		install->model = model_new();
	else
		install_ack(r, from, chunk->stream, install->next - 1, false);
}
