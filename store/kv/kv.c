/* store/kv/kv.c: opening and closing, and the loop thread's side of the queue.
 *
 * The loop thread fills `open` alone and without a lock. kv_submit() hands it over whole, so a
 * transaction always holds whole units: after a crash either all writes of a ticket are there or
 * none.
 */
#include "store/kv/kv.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "store/kv/kv_internal.h"
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAP_BYTES        ((uint64_t)4 << 30)
#define RESERVE_BYTES    ((uint64_t)32 << 20)
#define LINGER_MS        50
#define LMDB_NEXT_FORMAT MDB_VERINT(0, 9, 90) /* the first preview of LMDB 1.0 */

_Static_assert(MDB_VERSION_FULL < LMDB_NEXT_FORMAT,
	MDB_VERSION_STRING " is not supported: build with a release of LMDB 0.9");

static int say(
	const struct kv *kv, const char *what, int mdb_error, char *ret_error, size_t error_bytes)
{
	kv_error_text(kv, what, mdb_error, ret_error, error_bytes);
	return kv_errno(mdb_error);
}

static int say_damaged(const struct kv *kv, const char *why, char *ret_error, size_t error_bytes)
{
	kv_damage_text(kv, "cannot use", why, ret_error, error_bytes);
	return -EBADMSG;
}

/* New environment: write the format. Existing one: it must be a format that we know. */
static int check_format(struct kv *kv, MDB_txn *txn, char *ret_error, size_t error_bytes)
{
	uint8_t first[4] = {KV_FORMAT_1, 0, 0, 0};
	MDB_val key = kv_name(KV_FORMAT_NAME), value = {sizeof first, first};
	uint32_t copy = 0;
	int error = mdb_put(txn, kv->table[KV_META], &key, &value, MDB_NOOVERWRITE);

	if (error && error != MDB_KEYEXIST)
		return say(kv, "cannot write", error, ret_error, error_bytes);
	kv->format = value.mv_size == sizeof first ? little_endian_32(value.mv_data) : 0;
	error = kv_sums_get(kv, txn, &copy, &kv->sums);
	if (kv->format == 0 || (error == 0 && copy != kv->format))
		return say_damaged(kv, "its format is invalid", ret_error, error_bytes);
	if (kv->format > KV_FORMAT_3)
		return error_set(-EPROTONOSUPPORT, ret_error, error_bytes,
			"%s has format %u, but this program supports formats up to %u: "
			"install the version that wrote it, or a newer one",
			kv->file, kv->format, KV_FORMAT_3);
	if (kv->format == KV_FORMAT_3)
		kv->checksums_from = 0;
	return 0;
}

static int check_records(struct kv *kv, MDB_txn *txn, char *ret_error, size_t error_bytes)
{
	char why[KV_WHY_BYTES];

	/* The rescue file is written only once the database has checksums. */
	if (kv->has_rescue && !kv->config.rescues && kv->format != KV_FORMAT_3)
		return say_damaged(kv, "it was emptied or replaced", ret_error, error_bytes);
	return kv_verify_tables(kv, txn, NULL, why) == 0
		       ? 0
		       : say_damaged(kv, why, ret_error, error_bytes);
}

static int open_databases(struct kv *kv, char *ret_error, size_t error_bytes)
{
	MDB_txn *txn;
	int refused, error = mdb_txn_begin(kv->env, NULL, 0, &txn);

	if (error)
		return say(kv, "cannot open", error, ret_error, error_bytes);
	error = mdb_dbi_open(txn, NULL, 0, &kv->main);
	/* A file of an earlier version gets its journal here. */
	for (enum kv_table table = KV_LOG; table < KV_TABLES && !error; table++)
		error = mdb_dbi_open(txn, kv_table_name(table),
			MDB_CREATE | (table == KV_LOG ? MDB_INTEGERKEY : 0), &kv->table[table]);
	refused = error ? say(kv, "cannot open", error, ret_error, error_bytes)
			: check_format(kv, txn, ret_error, error_bytes);
	if (!refused)
		refused = check_records(kv, txn, ret_error, error_bytes);
	if (refused) {
		mdb_txn_abort(txn);
		return refused;
	}
	error = mdb_txn_commit(txn);
	return error ? say(kv, "cannot write", error, ret_error, error_bytes) : 0;
}

static bool is_library_supported(void)
{
	int major, minor, patch;

	(void)mdb_version(&major, &minor, &patch);
	return MDB_VERINT(major, minor, patch) < LMDB_NEXT_FORMAT;
}

/* A library may have another format under a supported version number. Each scan would then find damage. */
static bool has_known_heads(const struct kv *kv)
{
	int fd;

	return mdb_env_get_fd(kv->env, &fd) == 0 && !kv_check_is_foreign(fd);
}

static int open_environment(struct kv *kv, char *ret_error, size_t error_bytes)
{
	uint64_t map_bytes = kv->config.map_bytes ? kv->config.map_bytes : MAP_BYTES;
	int dead, error = mdb_env_create(&kv->env);

	if (error)
		return say(kv, "cannot open", error, ret_error, error_bytes);
	(void)mdb_env_set_userctx(kv->env, kv);
	(void)mdb_env_set_assert(kv->env, kv_on_assert);
	error = mdb_env_set_mapsize(kv->env, map_bytes);
	if (!error)
		error = mdb_env_set_maxdbs(kv->env, KV_TABLES);
	if (!error)
		error = mdb_env_set_maxreaders(kv->env, KV_READERS_MAX);
	if (!error)
		error = kv_map_open(kv);
	if (!error && !has_known_heads(kv))
		error = MDB_VERSION_MISMATCH;
	if (!error)
		error = mdb_reader_check(kv->env, &dead);
	if (error)
		return say(kv, "cannot open", error, ret_error, error_bytes);
	kv_disk_mend_length(kv);
	kv_disk_reserve(kv);
	error = kv_disk_check_room(kv, ret_error, error_bytes);
	if (!error)
		error = open_databases(kv, ret_error, error_bytes);
	return error ? error : kv_disk_sync_directory(kv, ret_error, error_bytes);
}

static int fill_from_rescue(
	struct kv *kv, const struct kv_records *rescue, char *ret_error, size_t error_bytes)
{
	struct kv_ops ops = {0};
	struct kv_record record;
	size_t cursor = 0;

	kv->format = KV_FORMAT_3;
	kv_ops_push(&ops, &(struct kv_op){.kind = KV_OP_FORMAT, .type = kv->format});
	while (kv_records_next(rescue, &cursor, &record))
		kv_ops_push(&ops, &(struct kv_op){.kind = KV_OP_META_PUT,
					  .key = record.key,
					  .key_bytes = record.key_bytes,
					  .value = record.value,
					  .value_bytes = record.value_bytes});
	const int error = kv_writer_commit(kv, &ops);

	kv_ops_fini(&ops);
	return error ? say(kv, "cannot write", error, ret_error, error_bytes) : 0;
}

static int open_file(struct kv *kv, char *ret_error, size_t error_bytes)
{
	struct kv_records rescue = {0};
	int error;

	if (!is_library_supported())
		return say(kv, "cannot open", MDB_VERSION_MISMATCH, ret_error, error_bytes);
	kv->has_rescue = kv_rescue_read(kv, &rescue);
	if (!kv->config.rescues)
		error = kv_check_file(kv, ret_error, error_bytes);
	else if (kv->has_rescue)
		error = kv_rescue_set_aside(kv, ret_error, error_bytes);
	else
		error = error_set(
			-ENOENT, ret_error, error_bytes, "%s has no rescue file", kv->directory);
	if (!error)
		error = open_environment(kv, ret_error, error_bytes);
	if (!error && kv->config.rescues)
		error = fill_from_rescue(kv, &rescue, ret_error, error_bytes);
	kv_records_fini(&rescue);
	return error;
}

/* Everything but the uv handle. */
static void release(struct kv *kv)
{
	if (kv->env) {
		kv_read_close_all(kv);
		mdb_env_close(kv->env);
	}
	kv_disk_release(kv);
	kv_ops_fini(&kv->open);
	kv_ops_fini(&kv->sealed);
	uv_cond_destroy(&kv->wanted);
	uv_mutex_destroy(&kv->lock);
	uv_mutex_destroy(&kv->readers_lock);
	uv_mutex_destroy(&kv->commit_lock);
	free(kv->rescue);
	free(kv->file);
	free(kv->directory);
	kv->env = NULL;
	kv->file = kv->directory = NULL;
}

static void stop_writer(struct kv *kv)
{
	uv_mutex_lock(&kv->lock);
	kv->stop = true;
	uv_cond_signal(&kv->wanted);
	uv_mutex_unlock(&kv->lock);
	uv_thread_join(&kv->writer);
}

static void on_wake(uv_async_t *wake)
{
	struct kv *kv = wake->data;
	uint64_t ticket = atomic_load(&kv->durable_ticket);

	if (kv->closing || ticket <= kv->reported)
		return;
	kv->reported = ticket;
	if (kv->config.on_durable)
		kv->config.on_durable(kv->config.ctx, ticket);
}

static int start_writer(struct kv *kv, char *ret_error, size_t error_bytes)
{
	int error = uv_thread_create(&kv->writer, kv_writer_run, kv);

	if (error)
		return error_set(error, ret_error, error_bytes,
			"cannot start the writer thread: %s", uv_strerror(error));
	error = uv_async_init(kv->config.loop, &kv->wake, on_wake);
	if (error) {
		snprintf(ret_error, error_bytes, "cannot use the event loop: %s",
			uv_strerror(error));
		stop_writer(kv);
		return error;
	}
	kv->wake.data = kv;
	return 0;
}

static struct kv *kv_new(const struct kv_config *config)
{
	struct kv *kv = mem_calloc(1, sizeof *kv);

	kv->config = *config;
	kv->lock_fd = -1;
	kv->checksums_from = UINT64_MAX;
	kv->reserve_bytes = config->reserve_bytes ? config->reserve_bytes : RESERVE_BYTES;
	if (!kv->config.linger_ms)
		kv->config.linger_ms = LINGER_MS;
	kv->config.directory = kv->directory = mem_strdup(config->directory);
	kv->file = mem_printf("%s/data.mdb", kv->directory);
	if (uv_mutex_init(&kv->lock) || uv_mutex_init(&kv->readers_lock) ||
		uv_mutex_init(&kv->commit_lock) || uv_cond_init(&kv->wanted))
		abort(); /* only without memory or by a bug; nothing is open yet */
	return kv;
}

int kv_open(const struct kv_config *config, struct kv **ret_kv, char *ret_error, size_t error_bytes)
{
	struct kv *kv;
	int error;

	assert(config->loop && config->directory && *config->directory && config->on_fatal);
	kv = kv_new(config);
	error = kv_disk_prepare(kv, ret_error, error_bytes);
	if (!error)
		error = open_file(kv, ret_error, error_bytes);
	if (!error) {
		kv_log_range(kv, &kv->log_first, &kv->log_last);
		error = start_writer(kv, ret_error, error_bytes);
	}
	if (error) {
		release(kv);
		free(kv);
		return error;
	}
	*ret_kv = kv;
	return 0;
}

static void on_closed(uv_handle_t *handle)
{
	free(handle->data);
}

void kv_close(struct kv *kv)
{
	assert(!kv->closing);
	if (kv->open.used_bytes)
		(void)kv_submit(kv, true);
	kv->closing = true;
	stop_writer(kv);
	release(kv);
	uv_close((uv_handle_t *)&kv->wake, on_closed);
}

/* ---- queueing */

static void queue(struct kv *kv, const struct kv_op *op)
{
	size_t before = kv->open.used_bytes;

	assert(!kv->closing);
	kv_ops_push(&kv->open, op);
	kv->queued_bytes += kv->open.used_bytes - before;
}

static void queue_record(struct kv *kv, enum kv_op_kind kind, const void *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	assert(key_bytes && key_bytes <= KV_KEY_MAX_BYTES && value_bytes <= UINT32_MAX);
	queue(kv, &(struct kv_op){.kind = kind,
			  .key = key,
			  .key_bytes = key_bytes,
			  .value = value,
			  .value_bytes = value_bytes});
}

void kv_log_append(struct kv *kv, uint64_t index, uint64_t term, uint32_t type,
	const uint8_t *payload, size_t bytes)
{
	struct kv_op op = {.kind = KV_OP_LOG_APPEND,
		.index = index,
		.term = term,
		.type = type,
		.value = payload,
		.value_bytes = bytes};

	assert(index && (!kv->log_last || index == kv->log_last + 1));
	assert(bytes <= UINT32_MAX - KV_HEAD_BYTES);
	queue(kv, &op);
	if (!kv->log_last)
		kv->log_first = index;
	kv->log_last = index;
}

static void log_forget(struct kv *kv)
{
	kv->log_first = kv->log_last = 0;
}

void kv_log_truncate(struct kv *kv, uint64_t from)
{
	struct kv_op op = {.kind = KV_OP_LOG_TRUNCATE, .index = from};

	assert(from);
	if (!kv->log_last || from > kv->log_last)
		return;
	queue(kv, &op);
	if (from <= kv->log_first)
		log_forget(kv);
	else
		kv->log_last = from - 1;
}

void kv_log_compact(struct kv *kv, uint64_t to)
{
	struct kv_op op = {.kind = KV_OP_LOG_COMPACT, .index = to};

	if (!kv->log_last || to < kv->log_first)
		return;
	queue(kv, &op);
	if (to >= kv->log_last)
		log_forget(kv);
	else
		kv->log_first = to + 1;
}

void kv_log_clear(struct kv *kv)
{
	queue(kv, &(struct kv_op){.kind = KV_OP_LOG_CLEAR});
	log_forget(kv);
}

void kv_state_put(struct kv *kv, const uint8_t *key, size_t key_bytes, const uint8_t *value,
	size_t value_bytes)
{
	queue_record(kv, KV_OP_STATE_PUT, key, key_bytes, value, value_bytes);
}

void kv_state_remove(struct kv *kv, const uint8_t *key, size_t key_bytes)
{
	queue_record(kv, KV_OP_STATE_REMOVE, key, key_bytes, NULL, 0);
}

void kv_state_clear(struct kv *kv)
{
	queue(kv, &(struct kv_op){.kind = KV_OP_STATE_CLEAR});
}

void kv_state_replace(struct kv *kv, struct kv_records *records)
{
	struct kv_op op = {
		.kind = KV_OP_STATE_FILL, .value = records, .value_bytes = sizeof *records};

	assert(records->block != NULL || records->used_bytes == 0);
	kv_state_clear(kv);
	queue(kv, &op);
	*records = (struct kv_records){0};
}

void kv_meta_put(struct kv *kv, const char *name, const uint8_t *value, size_t bytes)
{
	assert(strcmp(name, KV_FORMAT_NAME) != 0);
	queue_record(kv, KV_OP_META_PUT, name, strlen(name), value, bytes);
}

void kv_set_format(struct kv *kv, uint32_t format)
{
	assert(format >= KV_FORMAT_1 && format <= KV_FORMAT_3);
	if (format == kv->format || kv->format == KV_FORMAT_3)
		return;
	kv->format = format;
	queue(kv, &(struct kv_op){.kind = KV_OP_FORMAT, .type = format});
}

void kv_set_rescue(struct kv *kv, const struct kv_records *records, bool is_healing)
{
	assert(records->used_bytes == 0 || kv->format == KV_FORMAT_3);
	queue(kv, &(struct kv_op){.kind = KV_OP_RESCUE,
			  .type = is_healing,
			  .value = records->block,
			  .value_bytes = records->used_bytes});
}

void kv_journal_put(struct kv *kv, const uint8_t *key, size_t key_bytes, const uint8_t *value,
	size_t value_bytes)
{
	queue_record(kv, value_bytes ? KV_OP_JOURNAL_PUT : KV_OP_JOURNAL_REMOVE, key, key_bytes,
		value, value_bytes);
}

uint64_t kv_submit(struct kv *kv, bool urgent)
{
	assert(!kv->closing);
	uv_mutex_lock(&kv->lock);
	kv_ops_move(&kv->sealed, &kv->open);
	if (kv->sealed_ticket == kv->taken_ticket) /* the first to wait: its patience counts */
		kv->linger_until_ns = uv_hrtime() + (uint64_t)kv->config.linger_ms * 1000000;
	kv->sealed_ticket = ++kv->ticket;
	kv->urgent = kv->urgent || urgent;
	uv_cond_signal(&kv->wanted);
	uv_mutex_unlock(&kv->lock);
	return kv->ticket;
}

uint64_t kv_durable(const struct kv *kv)
{
	return atomic_load(&kv->durable_ticket);
}

uint64_t kv_state_clears(const struct kv *kv)
{
	return atomic_load(&kv->clears);
}

size_t kv_backlog_bytes(const struct kv *kv)
{
	return (size_t)(kv->queued_bytes - atomic_load(&kv->written_bytes));
}

uint64_t kv_room_bytes(const struct kv *kv)
{
	return atomic_load(&kv->room_bytes);
}

bool kv_is_short(const struct kv *kv)
{
	return atomic_load(&kv->is_short);
}
