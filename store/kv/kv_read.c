/* store/kv/kv_read.c: short read transactions, on any thread.
 *
 * MDB_NOTLS: a read transaction belongs to whoever holds it, not to a thread. Those not in use are
 * kept, reset, in a small pool: to renew one costs neither a lock of LMDB's nor a slot in its
 * reader table.
 *
 * A damaged key misleads the search for other keys too. A key therefore counts as absent only if the
 * records on both sides of the gap are intact.
 */
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"
#include "store/kv/kv_internal.h"
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

typedef bool kv_visit_cb(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes);

/* Returns false for MDB_NOTFOUND. Any other error ends the process. */
static bool read_found(struct kv *kv, int mdb_error)
{
	if (mdb_error != 0 && mdb_error != MDB_NOTFOUND)
		kv_fatal(kv, "cannot read", mdb_error);
	return mdb_error == 0;
}

static MDB_txn *read_begin(struct kv *kv)
{
	MDB_txn *txn = NULL;

	uv_mutex_lock(&kv->readers_lock);
	if (kv->reader_count)
		txn = kv->reader[--kv->reader_count];
	uv_mutex_unlock(&kv->readers_lock);
	(void)read_found(
		kv, txn ? mdb_txn_renew(txn) : mdb_txn_begin(kv->env, NULL, MDB_RDONLY, &txn));
	return txn;
}

static void read_end(struct kv *kv, MDB_txn *txn)
{
	mdb_txn_reset(txn);
	uv_mutex_lock(&kv->readers_lock);
	if (kv->reader_count < KV_READERS_KEPT) {
		kv->reader[kv->reader_count++] = txn;
		txn = NULL;
	}
	uv_mutex_unlock(&kv->readers_lock);
	if (txn)
		mdb_txn_abort(txn);
}

void kv_read_close_all(struct kv *kv)
{
	uv_mutex_lock(&kv->readers_lock);
	while (kv->reader_count)
		mdb_txn_abort(kv->reader[--kv->reader_count]);
	uv_mutex_unlock(&kv->readers_lock);
}

/* ---- a cursor that verifies each record that it passes */

struct reader {
	struct kv *kv;
	MDB_txn *txn;
	enum kv_table table;
	MDB_cursor *cursor;
	MDB_val key;
	struct kv_record record; /* at the cursor */
};

static struct reader reader_open(struct kv *kv, enum kv_table table)
{
	struct reader reader = {.kv = kv, .txn = read_begin(kv), .table = table};

	(void)read_found(kv, mdb_cursor_open(reader.txn, kv->table[table], &reader.cursor));
	return reader;
}

static void reader_close(struct reader *reader)
{
	mdb_cursor_close(reader->cursor);
	read_end(reader->kv, reader->txn);
}

static void reader_require(const struct reader *reader, bool is_intact)
{
	char why[KV_WHY_BYTES];

	if (is_intact)
		return;
	snprintf(why, sizeof why, KV_WHY_RECORD, kv_table_name(reader->table));
	kv_report_damage(reader->kv, why);
}

static bool reader_move(struct reader *reader, MDB_cursor_op step)
{
	MDB_val value;

	if (!read_found(reader->kv, mdb_cursor_get(reader->cursor, &reader->key, &value, step)))
		return false;
	reader_require(reader, kv_verify_record(reader->kv, reader->txn, reader->table,
				       &reader->key, &value, &reader->record));
	return true;
}

static int reader_compare(const struct reader *reader, const MDB_val *key)
{
	return mdb_cmp(reader->txn, reader->kv->table[reader->table], &reader->key, key);
}

/* Moves to MDB_FIRST or MDB_LAST. LMDB reports a table whose name is damaged as empty. */
static bool reader_move_to_end(struct reader *reader, MDB_cursor_op end)
{
	struct kv_sums sums;
	uint32_t format;

	if (reader_move(reader, end))
		return true;
	reader_require(reader, !kv_has_checksums(reader->kv, reader->txn) ||
				       (kv_sums_get(reader->kv, reader->txn, &format, &sums) == 0 &&
					       sums.of[reader->table] == 0));
	return false;
}

/* Moves to the first record that is not below the key. Returns false if there is none. */
static bool reader_seek(struct reader *reader, const MDB_val *key)
{
	reader->key = *key;
	if (!reader_move(reader, MDB_SET_RANGE)) {
		reader_require(reader,
			!reader_move_to_end(reader, MDB_LAST) || reader_compare(reader, key) < 0);
		return false;
	}
	const int order = reader_compare(reader, key);

	if (order == 0)
		return true;
	const bool has_previous = reader_move(reader, MDB_PREV);

	reader_require(reader, order > 0 && (!has_previous || reader_compare(reader, key) < 0));
	return reader_move(reader, has_previous ? MDB_NEXT : MDB_FIRST);
}

static bool reader_find(struct reader *reader, MDB_val key)
{
	return reader_seek(reader, &key) && reader_compare(reader, &key) == 0;
}

static void reader_visit(struct reader *reader, const uint8_t *prefix, size_t prefix_bytes,
	kv_visit_cb *visit, void *ctx)
{
	const struct kv_record *record = &reader->record;
	MDB_val key = {prefix_bytes, (void *)(uintptr_t)prefix};
	bool found =
		prefix_bytes ? reader_seek(reader, &key) : reader_move_to_end(reader, MDB_FIRST);

	while (found && record->key_bytes >= prefix_bytes &&
		(!prefix_bytes || memcmp(record->key, prefix, prefix_bytes) == 0) &&
		visit(ctx, record->key, record->key_bytes, record->value, record->value_bytes)) {
		key = reader->key;
		found = reader_move(reader, MDB_NEXT);
		reader_require(reader, !found || reader_compare(reader, &key) > 0);
	}
}

/* The copy is never of size 0. */
static uint8_t *copy_value(const uint8_t *value, size_t bytes)
{
	return memcpy(mem_alloc(bytes + 1), value, bytes);
}

/* ---- the tables */

int kv_log_get(struct kv *kv, uint64_t index, struct kv_entry *ret_entry)
{
	struct reader reader = reader_open(kv, KV_LOG);
	const bool found = reader_find(&reader, (MDB_val){sizeof index, &index});

	if (found) {
		const uint8_t *value = reader.record.value;

		reader_require(&reader, reader.record.value_bytes >= KV_HEAD_BYTES);
		*ret_entry = (struct kv_entry){.index = index,
			.term = little_endian_64(value),
			.type = little_endian_32(value + 8),
			.payload_bytes = reader.record.value_bytes - KV_HEAD_BYTES};
		ret_entry->payload = copy_value(value + KV_HEAD_BYTES, ret_entry->payload_bytes);
	}
	reader_close(&reader);
	return found ? 0 : -ENOENT;
}

void kv_entry_fini(struct kv_entry *entry)
{
	free(entry->payload);
	entry->payload = NULL;
	entry->payload_bytes = 0;
}

static uint64_t log_end(struct reader *reader, MDB_cursor_op end)
{
	uint64_t index = 0;

	if (reader_move_to_end(reader, end))
		memcpy(&index, reader->record.key, sizeof index);
	return index;
}

void kv_log_range(struct kv *kv, uint64_t *ret_first, uint64_t *ret_last)
{
	struct reader reader = reader_open(kv, KV_LOG);

	*ret_first = log_end(&reader, MDB_FIRST);
	*ret_last = log_end(&reader, MDB_LAST);
	reader_close(&reader);
}

int kv_meta_get(struct kv *kv, const char *name, uint8_t *ret_value, size_t max, size_t *ret_bytes)
{
	assert(*name);
	struct reader reader = reader_open(kv, KV_META);
	int error = reader_find(&reader, kv_name(name)) ? 0 : -ENOENT;

	if (!error && reader.record.value_bytes > max)
		error = -EMSGSIZE;
	if (!error) {
		if (reader.record.value_bytes)
			memcpy(ret_value, reader.record.value, reader.record.value_bytes);
		*ret_bytes = reader.record.value_bytes;
	}
	reader_close(&reader);
	return error;
}

int kv_state_get(
	struct kv *kv, const uint8_t *key, size_t key_bytes, uint8_t **ret_value, size_t *ret_bytes)
{
	assert(key_bytes && key_bytes <= KV_KEY_MAX_BYTES);
	struct reader reader = reader_open(kv, KV_STATE);
	const bool found = reader_find(&reader, (MDB_val){key_bytes, (void *)(uintptr_t)key});

	if (found) {
		*ret_value = copy_value(reader.record.value, reader.record.value_bytes);
		*ret_bytes = reader.record.value_bytes;
	}
	reader_close(&reader);
	return found ? 0 : -ENOENT;
}

int kv_state_each_prefix(
	struct kv *kv, const uint8_t *prefix, size_t prefix_bytes, kv_visit_cb *visit, void *ctx)
{
	assert(prefix_bytes <= KV_KEY_MAX_BYTES);
	struct reader reader = reader_open(kv, KV_STATE);

	reader_visit(&reader, prefix, prefix_bytes, visit, ctx);
	reader_close(&reader);
	return 0;
}

int kv_state_each_kind(
	struct kv *kv, const uint8_t *kinds, size_t count, kv_visit_cb *visit, void *ctx)
{
	struct reader reader = reader_open(kv, KV_STATE);

	for (size_t i = 0; i < count; i++)
		reader_visit(&reader, &kinds[i], 1, visit, ctx);
	reader_close(&reader);
	return 0;
}

int kv_state_each(struct kv *kv, kv_visit_cb *visit, void *ctx)
{
	return kv_state_each_prefix(kv, NULL, 0, visit, ctx);
}

int kv_journal_each(struct kv *kv, kv_visit_cb *visit, void *ctx)
{
	struct reader reader = reader_open(kv, KV_JOURNAL);

	reader_visit(&reader, NULL, 0, visit, ctx);
	reader_close(&reader);
	return 0;
}

/* Writes to a deleted file succeed, and are lost when the process ends. */
static bool scan_is_unlinked(const struct kv *kv, int fd)
{
	struct stat named, opened;

	if (stat(kv->file, &named) != 0)
		return errno == ENOENT;
	return fstat(fd, &opened) == 0 && opened.st_ino != named.st_ino;
}

void kv_scan(struct kv *kv, const struct kv_visitor *visitor)
{
	char why[KV_WHY_BYTES];
	struct kv_heads heads;
	int fd = -1;

	(void)mdb_env_get_fd(kv->env, &fd);
	kv_rescue_check(kv);
	if (scan_is_unlinked(kv, fd))
		kv_report_damage(kv, "it was deleted or replaced");
	uv_mutex_lock(&kv->commit_lock);
	const char *wrong = kv_check_heads(fd, &heads);
	MDB_txn *txn = wrong == NULL ? read_begin(kv) : NULL;

	uv_mutex_unlock(&kv->commit_lock);
	if (wrong == NULL)
		wrong = kv_check_pages(fd, &heads);
	if (wrong == NULL && kv_verify_tables(kv, txn, visitor, why) != 0)
		wrong = why;
	if (wrong != NULL)
		kv_report_damage(kv, wrong);
	read_end(kv, txn);
}
