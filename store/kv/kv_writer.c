/* store/kv/kv_writer.c: the only thread that writes: everything that is sealed into one synced
 * transaction.
 *
 * While one commit waits for the disk, the loop queues the next; so the busier the node, the larger
 * the batch.
 */
#include "proto/base/little_endian.h"
#include "store/kv/kv_internal.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define MEASURE_NS ((uint64_t)1000000000)
#define SLOW_NS    ((uint64_t)200000000)
#define SYNC_NS    ((uint64_t)300000000000) /* an idle node syncs at least this often */

/* A write transaction, which frees its cursors when it ends. */
struct write {
	struct kv *kv;
	MDB_txn *txn;
	MDB_cursor *cursor[KV_TABLES];
	size_t checksum_bytes; /* 0 below KV_FORMAT_3 */
};

static int write_cursor(struct write *w, enum kv_table table, MDB_cursor **ret_cursor)
{
	const int error = w->cursor[table] != NULL
				  ? 0
				  : mdb_cursor_open(w->txn, w->kv->table[table], &w->cursor[table]);

	*ret_cursor = w->cursor[table];
	return error;
}

/* Completes a value that was reserved with room for its checksum. */
static void write_seal(
	struct write *w, enum kv_table table, const MDB_val *key, const MDB_val *value)
{
	if (w->checksum_bytes > 0)
		w->kv->sums.of[table] += kv_checksum_append(table, key->mv_data, key->mv_size,
			value->mv_data, value->mv_size - KV_CHECKSUM_BYTES);
}

/* If the value that goes is an outdated one, the sum stays wrong, and the next scan reports it. */
static void write_subtract(struct write *w, enum kv_table table, const MDB_val *value)
{
	if (w->checksum_bytes > 0)
		w->kv->sums.of[table] -= kv_checksum_stored(value->mv_data, value->mv_size);
}

static int write_append(struct write *w, const struct kv_op *op)
{
	size_t index = op->index;
	MDB_val key = {sizeof index, &index};
	MDB_val value = {KV_HEAD_BYTES + op->value_bytes + w->checksum_bytes, NULL};
	uint8_t *at;
	int error = mdb_put(w->txn, w->kv->table[KV_LOG], &key, &value, MDB_APPEND | MDB_RESERVE);

	if (error)
		return error;
	at = value.mv_data;
	little_endian_put(at, op->term, 8);
	little_endian_put(at + 8, op->type, 4);
	if (op->value_bytes)
		memcpy(at + KV_HEAD_BYTES, op->value, op->value_bytes);
	write_seal(w, KV_LOG, &key, &value);
	return 0;
}

/* Delete entries from one end of the log inwards, while they are on the far side of `index`
 * (inclusive). */
static int write_cut(struct write *w, bool tail, uint64_t index)
{
	struct kv_record record;
	MDB_cursor *cursor;
	MDB_val key, value;
	int error = write_cursor(w, KV_LOG, &cursor);

	while (!error &&
		(error = mdb_cursor_get(cursor, &key, &value, tail ? MDB_LAST : MDB_FIRST)) == 0) {
		size_t at;

		memcpy(&at, key.mv_data, sizeof at);
		if (tail ? at < index : at > index)
			break;
		/* A damaged key could make this an entry that has to stay. */
		if (!kv_verify_record(w->kv, w->txn, KV_LOG, &key, &value, &record))
			return MDB_CORRUPTED;
		write_subtract(w, KV_LOG, &value);
		error = mdb_cursor_del(cursor, 0);
	}
	return error == MDB_NOTFOUND ? 0 : error;
}

/* Moves the table's cursor to the key, and takes a value that is there out of the sum. */
static int write_find(struct write *w, enum kv_table table, MDB_val *key, MDB_cursor **ret_cursor)
{
	struct kv_record record;
	MDB_val old;
	int error = write_cursor(w, table, ret_cursor);

	if (!error)
		error = mdb_cursor_get(*ret_cursor, key, &old, MDB_SET);
	if (error)
		return error;
	/* Otherwise a record whose key has turned into this one would vanish without a trace. */
	if (!kv_verify_record(w->kv, w->txn, table, key, &old, &record))
		return MDB_CORRUPTED;
	write_subtract(w, table, &old);
	return 0;
}

static int write_value(struct write *w, enum kv_table table, const struct kv_op *op, unsigned flags)
{
	MDB_val key = {op->key_bytes, (void *)(uintptr_t)op->key};
	MDB_val value = {op->value_bytes + w->checksum_bytes, NULL};
	const int error = mdb_cursor_put(w->cursor[table], &key, &value, flags | MDB_RESERVE);

	if (error)
		return error;
	if (op->value_bytes)
		memcpy(value.mv_data, op->value, op->value_bytes);
	write_seal(w, table, &key, &value);
	return 0;
}

static int write_put(struct write *w, enum kv_table table, const struct kv_op *op)
{
	MDB_val key = {op->key_bytes, (void *)(uintptr_t)op->key};
	MDB_cursor *cursor;
	const int error = write_find(w, table, &key, &cursor);

	if (error && error != MDB_NOTFOUND)
		return error;
	return write_value(w, table, op, error ? 0 : MDB_CURRENT);
}

static int write_remove(struct write *w, enum kv_table table, const struct kv_op *op)
{
	MDB_val key = {op->key_bytes, (void *)(uintptr_t)op->key};
	MDB_cursor *cursor;
	int error = write_find(w, table, &key, &cursor);

	if (!error)
		error = mdb_cursor_del(cursor, 0);
	return error == MDB_NOTFOUND ? 0 : error;
}

static int write_clear(struct write *w, enum kv_table table)
{
	w->kv->sums.of[table] = 0;
	return mdb_drop(w->txn, w->kv->table[table], 0);
}

static int write_records(struct write *w, enum kv_table table, const struct kv_records *records)
{
	struct kv_record record;
	size_t cursor = 0;
	int error = 0;

	while (!error && kv_records_next(records, &cursor, &record)) {
		error = write_put(w, table,
			&(struct kv_op){.key = record.key,
				.key_bytes = record.key_bytes,
				.value = record.value,
				.value_bytes = record.value_bytes});
	}
	assert(error || cursor == records->used_bytes);
	return error;
}

static int write_fill(struct write *w, const struct kv_op *op)
{
	struct kv_records records;

	memcpy(&records, op->value, sizeof records);
	const int error = write_records(w, KV_STATE, &records);

	kv_records_fini(&records);
	return error;
}

/* Writes the table again, with checksums. Growing the values in place would split every page. */
static int write_convert(struct write *w, enum kv_table table)
{
	struct kv_records records = {0};
	MDB_cursor *cursor;
	MDB_val key, value;
	int error = write_cursor(w, table, &cursor);

	for (MDB_cursor_op step = MDB_FIRST;
		!error && (error = mdb_cursor_get(cursor, &key, &value, step)) == 0;
		step = MDB_NEXT)
		if (!kv_is_format(table, &key))
			error = -kv_records_put(
				&records, &(struct kv_record){key.mv_data, value.mv_data,
						  key.mv_size, value.mv_size});
	if (error == MDB_NOTFOUND)
		error = write_clear(w, table);
	if (!error)
		error = write_records(w, table, &records);
	kv_records_fini(&records);
	return error;
}

static int write_format(struct write *w, uint32_t format)
{
	uint8_t bytes[4];
	MDB_val key = kv_name(KV_FORMAT_NAME), value = {sizeof bytes, bytes};
	int error = 0;

	if (format == KV_FORMAT_3) {
		assert(w->checksum_bytes == 0);
		w->checksum_bytes = KV_CHECKSUM_BYTES;
		atomic_store(&w->kv->checksums_from, mdb_txn_id(w->txn));
		for (enum kv_table table = KV_LOG; table < KV_TABLES && !error; table++)
			error = write_convert(w, table);
	}
	little_endian_put(bytes, format, sizeof bytes);
	return error ? error : mdb_put(w->txn, w->kv->table[KV_META], &key, &value, 0);
}

static int write_op(struct write *w, const struct kv_op *op)
{
	switch (op->kind) {
	case KV_OP_LOG_APPEND: return write_append(w, op);
	case KV_OP_LOG_TRUNCATE: return write_cut(w, true, op->index);
	case KV_OP_LOG_COMPACT: return write_cut(w, false, op->index);
	case KV_OP_LOG_CLEAR: return write_clear(w, KV_LOG);
	case KV_OP_STATE_PUT: return write_put(w, KV_STATE, op);
	case KV_OP_STATE_REMOVE: return write_remove(w, KV_STATE, op);
	case KV_OP_STATE_CLEAR: return write_clear(w, KV_STATE);
	case KV_OP_STATE_FILL: return write_fill(w, op);
	case KV_OP_META_PUT: return write_put(w, KV_META, op);
	case KV_OP_JOURNAL_PUT: return write_put(w, KV_JOURNAL, op);
	case KV_OP_JOURNAL_REMOVE: return write_remove(w, KV_JOURNAL, op);
	case KV_OP_FORMAT: return write_format(w, op->type);
	case KV_OP_RESCUE: kv_rescue_take(w->kv, op); return 0;
	}
	abort(); /* a kind of write that enum kv_op_kind does not name */
}

int kv_writer_commit(struct kv *kv, const struct kv_ops *work)
{
	struct write w = {.kv = kv};
	size_t cursor = 0;
	uint64_t clears = 0;
	bool has_rescue = false;
	struct kv_op op;
	int error;

	if (!work->used_bytes)
		return 0;
	error = mdb_txn_begin(kv->env, NULL, 0, &w.txn);
	if (error)
		return error;
	w.checksum_bytes = kv_has_checksums(kv, w.txn) ? KV_CHECKSUM_BYTES : 0;
	while (!error && kv_ops_next(work, &cursor, &op)) {
		error = write_op(&w, &op);
		clears += op.kind == KV_OP_STATE_CLEAR;
		has_rescue = has_rescue || op.kind == KV_OP_RESCUE;
	}
	if (!error && w.checksum_bytes > 0)
		error = kv_sums_put(kv, w.txn);
	if (error) {
		mdb_txn_abort(w.txn);
		return error;
	}
	atomic_store(&kv->newest_transaction, mdb_txn_id(w.txn));
	uv_mutex_lock(&kv->commit_lock);
	error = mdb_txn_commit(w.txn);
	uv_mutex_unlock(&kv->commit_lock);
	if (error)
		return error;
	atomic_fetch_add(&kv->clears, clears);
	if (has_rescue)
		kv_rescue_write(kv);
	return 0;
}

enum take { TAKE_WORK, TAKE_TIMEOUT, TAKE_STOP };

/* Wait for a reason to write until `until_ns`, then take all that is sealed. TAKE_STOP: told to
 * stop, and nothing is left. */
static enum take take_work(
	struct kv *kv, uint64_t until_ns, struct kv_ops *work, uint64_t *ret_ticket)
{
	bool some, stop;

	uv_mutex_lock(&kv->lock);
	while (!kv->urgent && !kv->stop) {
		uint64_t now_ns = uv_hrtime();

		if (kv->sealed_ticket == kv->taken_ticket) {
			if (now_ns >= until_ns)
				break;
			(void)uv_cond_timedwait(&kv->wanted, &kv->lock, until_ns - now_ns);
		} else if (now_ns < kv->linger_until_ns)
			(void)uv_cond_timedwait(
				&kv->wanted, &kv->lock, kv->linger_until_ns - now_ns);
		else
			break;
	}
	some = kv->sealed_ticket != kv->taken_ticket;
	if (some) {
		struct kv_ops empty = *work;

		assert(!empty.used_bytes);
		*work = kv->sealed;
		kv->sealed = empty;
		kv->taken_ticket = kv->sealed_ticket;
		*ret_ticket = kv->sealed_ticket;
	}
	kv->urgent = false;
	stop = kv->stop;
	uv_mutex_unlock(&kv->lock);
	return some ? TAKE_WORK : stop ? TAKE_STOP : TAKE_TIMEOUT;
}

/* After a slow write, the probe syncs too, or it could clear a fault that only syncs have. */
static void write_work(struct kv *kv, const struct kv_ops *work, uint64_t *sync_due_ns)
{
	const uint64_t start_ns = uv_hrtime();
	const bool must_sync = start_ns >= *sync_due_ns;

	if (work->used_bytes == 0)
		kv_disk_probe(kv, must_sync);
	const int error = kv_writer_commit(kv, work);

	if (error)
		kv_fatal(kv, "cannot write", error);
	if (uv_hrtime() - start_ns >= SLOW_NS)
		*sync_due_ns = 0;
	else if (must_sync && work->used_bytes == 0)
		*sync_due_ns = start_ns + SYNC_NS;
}

void kv_writer_run(void *arg)
{
	struct kv *kv = arg;
	struct kv_ops work = {0};
	uint64_t measure_ns = uv_hrtime() + MEASURE_NS, sync_due_ns = 0, ticket = 0;
	enum take take;

	while ((take = take_work(kv, measure_ns, &work, &ticket)) != TAKE_STOP) {
		if (take == TAKE_WORK) {
			write_work(kv, &work, &sync_due_ns);
			atomic_fetch_add(&kv->written_bytes, work.used_bytes);
			atomic_store(&kv->durable_ticket, ticket);
			(void)uv_async_send(&kv->wake);
			kv_ops_reset(&work);
		}
		/* Also when nothing is written: others fill the disk, or make room again. */
		if (uv_hrtime() >= measure_ns) {
			kv_disk_reserve(kv);
			kv_rescue_write(kv);
			measure_ns = uv_hrtime() + MEASURE_NS;
		}
	}
	kv_ops_fini(&work);
}
