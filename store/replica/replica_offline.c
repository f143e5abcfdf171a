/* store/replica/replica_offline.c: see replica_offline.h.
 *
 * The whole change is made in memory first, on a model without a disk; only what came out well is
 * written, as one unit: all records, the log's two new entries, and the facts beside them. A crash
 * leaves the old state or the new.
 *
 *   recover: ... last | CONF {self} | DATA {Recover}, in a term of its own; all of it applied, and
 *            what may never have been committed taken back as far as it gives addresses
 *   restore: the state at index 1, which is in no log: as a new cluster begins
 */
#include "store/replica/replica_offline.h"
#include "proto/base/clock.h"
#include "proto/base/strbuf.h"
#include "proto/base/version.h"
#include "store/model/once/once.h"
#include "store/model/state/record.h"
#include "store/replica/replica_impl.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- a replica that never runs */

static uint64_t offline_zero(void *ctx)
{
	(void)ctx;
	return 0;
}

static bool offline_false(void *ctx)
{
	(void)ctx;
	return false;
}

static const struct replica_env offline_env = {.now_boot_ms = offline_zero,
	.now_wall_ms = offline_zero,
	.wall_synchronised = offline_false,
	.random = offline_zero};

static const struct model_sink offline_sink = {.ctx = NULL}; /* discards all changes */

static int offline_load(
	struct kv *kv, struct replica **ret_replica, char *ret_error, size_t error_bytes)
{
	struct replica_config config = {
		.env = &offline_env, .kv = kv, .self = replica_disk_get_u64(kv, "self")};
	if (config.self == 0)
		return error_set(-ENOENT, ret_error, error_bytes,
			"the data directory contains no state: create a cluster or join one first");
	struct replica *r = replica_make(&config);
	int status = replica_boot_load(r, ret_error, error_bytes);
	replica_heal_boot(r);
	if (status == 0 && r->applied.index == 0 && r->heal.stage != REPLICA_HEAL_SOUND)
		status = error_set(-ENOENT, ret_error, error_bytes,
			"this node's database was damaged, and it has not received the cluster state "
			"yet: use another node, or restore a backup");
	if (status == 0 && r->applied.index == 0)
		status = error_set(-ENOENT, ret_error, error_bytes,
			"this node has joined but has not received the cluster state yet: "
			"join it again");
	if (status != 0) {
		replica_unmake(r);
		return status;
	}
	r->applied.sink = offline_sink;
	replica_repair_boot(r);
	replica_former_boot(r);
	replica_rollback_boot(r);
	*ret_replica = r;
	return 0;
}

static unsigned offline_other_voters(const struct replica *r)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	unsigned others = 0;
	for (unsigned i = 0; i < conf->count; i++)
		others += conf->member[i].voter && conf->member[i].id != r->config.self;
	return others;
}

int replica_offline_info(
	struct kv *kv, struct replica_offline_info *ret_info, char *ret_error, size_t error_bytes)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	struct replica *r;
	assert(kv != NULL && ret_info != NULL && ret_error != NULL);
	int status = offline_load(kv, &r, ret_error, error_bytes);
	if (status != 0)
		return status;
	const Pxe__Settings *settings = model_settings(r->model);
	const Pxe__Member *self = model_member(r->model, r->config.self);
	struct replica_offline_info info = {
		.self = r->config.self,
		.epoch = model_epoch(r->model),
		.term = r->raft.term,
		.last = r->raft.last,
		.applied = r->applied.index,
		.stamp_ms = real_time_of(model_real_time(r->model), cluster_time_now(&r->time, 0)),
		.lease_count = model_lease_count(r->model),
		.alone = offline_other_voters(r) == 0,
		.lossless = replica_partner(r) != NULL,
		.rolled_back = replica_rollback_owed(r) != 0,
	};
	snprintf(
		info.cluster, sizeof info.cluster, "%s", settings == NULL ? "" : settings->cluster);
	snprintf(info.name, sizeof info.name, "%s", self == NULL ? "" : self->name);
	size_t count = model_members(r->model, member, MODEL_MEMBERS_MAX);
	for (size_t i = 0; i < count; i++) {
		struct replica_offline_member *at = &info.member[info.member_count++];
		at->id = member[i]->id;
		snprintf(at->name, sizeof at->name, "%s", member[i]->name);
		at->witness = member[i]->role == PXE__MEMBER_ROLE__MEMBER_WITNESS;
		at->voter = raft_conf_is_voter(raft_conf_in_force(&r->raft, NULL), at->id);
	}
	replica_unmake(r);
	*ret_info = info;
	return 0;
}

/* ---- the command */

struct offline_recovery {
	Pxe__Batch batch;
	Pxe__Command command, second, *commands[2];
	Pxe__Recover recover;
	Pxe__TakeOver take_over;
	Pxe__MemberGone gone;
};

/* Applies the recovery's first `count` commands to the model, as a batch. 0 or -EINVAL. */
static int offline_apply_batch(struct model *model, struct offline_recovery *recovery, size_t count,
	uint64_t wall_ms, char *ret_error, size_t error_bytes)
{
	const uint64_t stamp_ms = model_stamp_ms(model);
	struct model_result *result = mem_calloc(1, sizeof *result);
	int status = 0;
	pxe__batch__init(&recovery->batch);
	recovery->commands[0] = &recovery->command;
	recovery->commands[1] = &recovery->second;
	recovery->batch.stamp_ms = wall_ms > stamp_ms ? wall_ms : stamp_ms;
	recovery->batch.commands = recovery->commands;
	recovery->batch.n_commands = count;
	model_begin(model, recovery->batch.stamp_ms, &offline_sink);
	for (size_t i = 0; status == 0 && i < count; i++) {
		model_apply(model, recovery->commands[i], &offline_sink, result);
		if (result->verdict != PXE__VERDICT__VERDICT_OK)
			status = error_set(-EINVAL, ret_error, error_bytes,
				"the recovery was refused (verdict %d): %s", (int)result->verdict,
				result->detail);
	}
	free(result);
	return status;
}

/* What a running node commits for replica_take_over(), and its leader's duty afterwards. */
static int offline_take_over(struct model *model, struct offline_recovery *recovery,
	uint64_t partner, bool may_be_old, uint64_t wall_ms, char *ret_error, size_t error_bytes)
{
	const uint64_t incarnation = recovery->command.incarnation;
	pxe__take_over__init(&recovery->take_over);
	recovery->take_over.partner = partner;
	recovery->take_over.epoch = model_epoch(model) + 1;
	recovery->take_over.may_be_old = may_be_old;
	recovery->command = msg_command(&recovery->take_over.base);
	recovery->command.incarnation = incarnation;
	pxe__member_gone__init(&recovery->gone);
	recovery->gone.id = partner;
	recovery->second = msg_command(&recovery->gone.base);
	return offline_apply_batch(model, recovery, 2, wall_ms, ret_error, error_bytes);
}

/* Apply Recover to the model, in an epoch above its own and recover.epoch, the highest that was
 * heard of. The batch is what a log may hold. 0 or -EINVAL. */
static int offline_apply(struct model *model, struct offline_recovery *recovery, uint64_t self,
	uint64_t wall_ms, uint32_t unknown_s, bool drop_blocks, char *ret_error, size_t error_bytes)
{
	uint64_t incarnation = recovery->command.incarnation;
	uint64_t epoch = model_epoch(model), heard = recovery->recover.epoch;
	pxe__recover__init(&recovery->recover);
	recovery->command = msg_command(&recovery->recover.base);
	recovery->command.incarnation = incarnation;
	recovery->recover.survivor = self;
	recovery->recover.epoch = (heard > epoch ? heard : epoch) + 1;
	recovery->recover.drop_blocks = drop_blocks;
	recovery->recover.unknown_s = unknown_s;
	recovery->command.origin = self;
	recovery->command.seq = 1;
	return offline_apply_batch(model, recovery, 1, wall_ms, ret_error, error_bytes);
}

/* ---- writing */

static void offline_write_record(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	kv_state_put(ctx, key, key_bytes, value, value_bytes);
}

static void offline_write_state(struct kv *kv, const struct model *model)
{
	const struct model_sink visitor = {.ctx = kv, .put = offline_write_record};
	kv_state_clear(kv);
	model_each_record(model, &visitor);
}

/* Seal it, and wait until it is on stable storage; the disk's writer needs no loop for that. */
static void offline_sync(struct kv *kv)
{
	(void)kv_submit(kv, true);
	while (kv_backlog_bytes(kv) > 0)
		clock_sleep_ms(1);
}

/* Cluster time may have lagged the clocks, or the clock have been set since: the lower of the two,
 * so that no lease ends early. The recovery still follows every entry of the log. */
static uint64_t offline_time_ms(struct replica *r, uint64_t wall_ms)
{
	const uint64_t least_ms = model_stamp_ms(r->model) + 1;

	replica_clock_boot(r);
	const uint64_t time_ms = replica_clock_recover_ms(r, wall_ms);

	return time_ms > least_ms ? time_ms : least_ms;
}

struct offline_results {
	struct replica *r;
	uint64_t recovery_ms;
};

/* Keeps a boot's result in the journal valid across the recovery [P10]. Cluster time may resume before
 * its arrival, and it would then seem to come from a later try that the cluster has lost. */
static bool offline_keep_result(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	const struct offline_results *results = ctx;
	const struct replica *r = results->r;
	Pxe__BootEnd *end = key_bytes == REPLICA_RESULT_KEY_BYTES
				    ? pxe__boot_end__unpack(NULL, value_bytes, value)
				    : NULL;

	if (end == NULL)
		return true;
	if (end->arrived_ms >= results->recovery_ms)
		end->arrived_ms = results->recovery_ms - 1;
	/* The survivor of a pair has every claim in its log, although it may only now have applied it. */
	if (offline_other_voters(r) == 1 &&
		once_expects_report(model_once(r->model, end->host), end->arrived_ms))
		end->is_assumed = false;
	ProtobufCBinaryData packed = msg_pack(&end->base);

	kv_journal_put(r->kv, key, key_bytes, packed.data, packed.len);
	free(packed.data);
	pxe__boot_end__free_unpacked(end, NULL);
	return true;
}

static void offline_write_recovery(
	struct replica *r, struct kv *kv, const struct offline_recovery *recovery, uint64_t wall_ms)
{
	struct replica_conf_at conf = {.index = r->raft.last + 1,
		.conf = {.count = 1, .member = {{.id = r->config.self, .voter = true}}}};
	uint64_t term = r->raft.term + 1, index = conf.index + 1;
	uint8_t digest[DIGEST_BYTES];
	ProtobufCBinaryData members = replica_conf_pack(&conf.conf);
	ProtobufCBinaryData batch = msg_pack(&recovery->batch.base);
	kv_log_append(kv, conf.index, term, RAFT_CONF, members.data, members.len);
	kv_log_append(kv, index, term, RAFT_DATA, batch.data, batch.len);
	free(members.data);
	free(batch.data);
	offline_write_state(kv, r->model);
	model_digest(r->model, digest);
	/* Its vote in this term is its own: nobody else ever led in it. */
	replica_disk_put_vote(kv, term, r->config.self);
	replica_disk_put_u64(kv, "incarnation", recovery->command.incarnation);
	replica_disk_put_u64(kv, "odd", 0); /* its state is the only one now */
	replica_rollback_forget(kv);
	kv_set_rescue(kv, &(struct kv_records){0}, false); /* no other node can heal it now */
	replica_former_put(kv, r->config.self);
	replica_disk_put_facts(kv, index, term, &conf, model_state_level(r->model), digest);
	replica_clock_begin(kv, recovery->batch.stamp_ms, wall_ms);
	offline_sync(kv);
}

/* All that is left of the log: a client may have been told of it. */
static int offline_apply_log(struct replica *r, char *ret_error, size_t error_bytes)
{
	if (migrate_is_needed(r->model)) {
		struct model *converted = replica_convert_model(r, r->raft.last);

		model_free(r->model);
		r->model = converted;
		r->applied.index = r->convert.index;
	}
	while (r->applied.index < r->raft.last) {
		if (replica_apply_next(r))
			continue;
		if (r->unfit_level == 0)
			return error_set(-EBADMSG, ret_error, error_bytes,
				"Raft log entry %llu is missing",
				(unsigned long long)r->applied.index + 1);
		replica_level_refusal(r, r->unfit_level, ret_error, error_bytes);
		return -EPROTONOSUPPORT;
	}
	return 0;
}

int replica_offline_recover(struct kv *kv, const struct replica_env *env, uint64_t wall_ms,
	uint32_t unknown_s, char *ret_error, size_t error_bytes)
{
	struct offline_recovery recovery = {0};
	struct replica *r;
	assert(kv != NULL && ret_error != NULL);
	int status = offline_load(kv, &r, ret_error, error_bytes);
	if (status != 0)
		return status;
	if (offline_other_voters(r) == 0 && replica_rollback_owed(r) == 0)
		status = error_set(-EALREADY, ret_error, error_bytes,
			"no recovery is needed: this node is the only voter; start it");
	/* The stored state is of committed entries alone; of those after it nobody can tell. */
	struct model *known = replica_model_copy(r->model);
	if (migrate_is_needed(known))
		(void)migrate_state(known, REPLICA_CONVERT_LEVEL, NULL);
	const Pxe__Member *member = replica_partner(r);
	const uint64_t partner = member != NULL ? member->id : 0;
	if (status == 0)
		status = offline_apply_log(r, ret_error, error_bytes);
	if (status == 0 && model_member(r->model, r->config.self) == NULL)
		status = error_set(-EINVAL, ret_error, error_bytes,
			"this node was removed from the cluster: recover another one, or restore a "
			"backup");
	recovery.command.incarnation = replica_disk_get_u64(kv, "incarnation") + 1;
	/* It may have been left behind by another recovery: that one's epoch is taken. */
	recovery.recover.epoch = replica_disk_get_u64(kv, "left");
	struct offline_results results = {r, offline_time_ms(r, wall_ms)};
	if (status == 0)
		kv_journal_each(kv, offline_keep_result, &results);
	if (status == 0 && partner != 0)
		status = offline_take_over(r->model, &recovery, partner,
			replica_has_rebooted(kv, env), results.recovery_ms, ret_error, error_bytes);
	else if (status == 0)
		status = offline_apply(r->model, &recovery, r->config.self, results.recovery_ms,
			unknown_s, false, ret_error, error_bytes);
	if (status == 0 && partner == 0)
		model_doubt(r->model, known, &offline_sink);
	if (status == 0)
		offline_write_recovery(r, kv, &recovery, wall_ms);
	model_free(known);
	replica_unmake(r);
	return status;
}

/* ---- restore */

static bool offline_is_empty(struct kv *kv)
{
	uint64_t first, last;
	kv_log_range(kv, &first, &last);
	return last == 0 && replica_disk_get_u64(kv, "self") == 0;
}

/* Of the settings as saved: with a next id above self's. NULL: there are none, or unreadable. */
static Pxe__Settings *offline_find_settings(
	const struct replica_offline_record *record, size_t record_count)
{
	for (size_t i = 0; i < record_count; i++)
		if (record[i].key_bytes == 1 && record[i].key[0] == RECORD_SETTINGS)
			return pxe__settings__unpack(NULL, record[i].value_bytes, record[i].value);
	return NULL;
}

static int offline_load_one(
	struct model *model, enum record_kind kind, uint64_t id, const ProtobufCMessage *message)
{
	uint8_t key[RECORD_KEY_MAX];
	size_t key_bytes = id == 0 ? record_key(kind, NULL, 0, key) : record_key_u64(kind, id, key);
	ProtobufCBinaryData value = msg_pack(message);
	int status = model_load(model, key, key_bytes, value.data, value.len);
	free(value.data);
	return status;
}

/* What the old members held is not here: a version that this node has says so again by itself. */
static int offline_load_version(struct model *model, const struct replica_offline_record *record)
{
	Pxe__ImageVersion *version =
		pxe__image_version__unpack(NULL, record->value_bytes, record->value);
	if (version == NULL)
		return -EBADMSG;
	version->n_holders = 0;
	version->n_no_room = 0;
	ProtobufCBinaryData value = msg_pack(&version->base);
	int status = model_load(model, record->key, record->key_bytes, value.data, value.len);
	free(value.data);
	pxe__image_version__free_unpacked(version, NULL);
	return status;
}

/* All but the members and what only they could refer to; then the settings and self. */
static int offline_load_backup(struct model *model, const struct replica_offline_record *record,
	size_t record_count, Pxe__Settings *settings, const Pxe__Member *self)
{
	for (size_t i = 0; i < record_count; i++) {
		if (record[i].key_bytes == 0)
			return -EBADMSG;
		uint8_t kind = record[i].key[0];
		if (kind == RECORD_MEMBER || kind == RECORD_WINDOW || kind == RECORD_SETTINGS)
			continue;
		int status = kind == RECORD_IMAGE_VERSION
				     ? offline_load_version(model, &record[i])
				     : model_load(model, record[i].key, record[i].key_bytes,
					       record[i].value, record[i].value_bytes);
		if (status != 0)
			return -EBADMSG;
	}
	if (settings->next_member_id <= self->id)
		settings->next_member_id = self->id + 1;
	if (offline_load_one(model, RECORD_SETTINGS, 0, &settings->base) != 0)
		return -EBADMSG;
	return offline_load_one(model, RECORD_MEMBER, self->id, &self->base) != 0 ? -EINVAL : 0;
}

static void offline_write_restored(
	struct kv *kv, const struct model *model, uint64_t self, uint64_t wall_ms)
{
	struct replica_conf_at conf = {
		.index = 1, .conf = {.count = 1, .member = {{.id = self, .voter = true}}}};
	uint8_t digest[DIGEST_BYTES];
	model_digest(model, digest);
	offline_write_state(kv, model);
	replica_disk_put_facts(kv, 1, 1, &conf, model_state_level(model), digest);
	replica_disk_put_base(kv, 1, 1, &conf);
	replica_disk_put_u64(kv, "self", self);
	replica_disk_put_u64(kv, "incarnation", 1);
	replica_clock_begin(kv, model_stamp_ms(model), wall_ms);
	offline_sync(kv);
}

int replica_offline_restore(struct kv *kv, const struct replica_offline_record *record,
	size_t record_count, const Pxe__Member *self, uint64_t wall_ms, uint32_t unknown_s,
	uint64_t *ret_self, char *ret_error, size_t error_bytes)
{
	struct offline_recovery recovery = {.command.incarnation = 1};
	assert(kv != NULL && (record != NULL || record_count == 0) && self != NULL &&
		ret_self != NULL && ret_error != NULL);
	if (!offline_is_empty(kv))
		return error_set(-EEXIST, ret_error, error_bytes,
			"the data directory already contains a state: restore into an empty one");
	Pxe__Settings *settings = offline_find_settings(record, record_count);
	if (settings == NULL)
		return error_set(-EBADMSG, ret_error, error_bytes,
			"the backup is corrupt: it contains no readable settings");
	struct model *model = model_new();
	Pxe__Member own = *self;
	uint64_t next_id = settings->next_member_id == 0 ? 1 : settings->next_member_id;
	own.id = self->id == 0 ? next_id : self->id;
	int status = 0;
	if (own.id < next_id)
		status = error_set(-EINVAL, ret_error, error_bytes,
			"node id %llu was used before: the next one is %llu",
			(unsigned long long)own.id, (unsigned long long)next_id);
	if (status == 0)
		status = offline_load_backup(model, record, record_count, settings, &own);
	if (status == 0 && model_state_level(model) > state_level_max())
		status = error_set(-EPROTONOSUPPORT, ret_error, error_bytes,
			"the backup is at feature level %u, but this program (%s) supports levels "
			"up to %u: install %s",
			model_state_level(model), PXE_VERSION, state_level_max(),
			state_level_release(model_state_level(model)));
	if (status == -EBADMSG)
		(void)error_set(status, ret_error, error_bytes,
			"a record of the backup cannot be read: it is corrupt, "
			"or was written by a newer version");
	else if (status == -EINVAL && own.id >= next_id)
		(void)error_set(status, ret_error, error_bytes, "this node's record is invalid");
	if (status == 0 && migrate_is_needed(model))
		(void)migrate_state(model, REPLICA_CONVERT_LEVEL, NULL);
	if (status == 0)
		status = offline_apply(model, &recovery, own.id,
			real_time_to_cluster(model_real_time(model), wall_ms), unknown_s, true,
			ret_error, error_bytes);
	if (status == 0) {
		offline_write_restored(kv, model, own.id, wall_ms);
		*ret_self = own.id;
	}
	pxe__settings__free_unpacked(settings, NULL);
	model_free(model);
	return status;
}
