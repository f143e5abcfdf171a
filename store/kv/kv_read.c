/* store/kv/kv_read.c: short read transactions, on any thread.
 *
 * MDB_NOTLS: a read transaction belongs to whoever holds it, not to a thread. Those not in use are
 * kept, reset, in a small pool: to renew one costs neither a lock of LMDB's nor a slot in its
 * reader table.
 *
 * A damaged key misleads the search for other keys too. A key therefore counts as absent only if the
 * keys on both sides of the gap are intact. One checksum covers a key and its value, which may be an
 * image's whole list of files. A large record that was found intact leaves a fingerprint of its key and
 * checksum, and that proves the key from then on. A value is verified whenever it is handed out.
 */
#include "proto/base/hash.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"
#include "store/kv/kv_internal.h"
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define LARGE_BYTES 2048 /* a smaller value costs about as much to verify as a fingerprint */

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

/* ---- a cursor that verifies each key that it passes */

struct reader {
	struct kv *kv;
	MDB_txn *txn;
	enum kv_table table;
	MDB_cursor *cursor;
	MDB_val key, value; /* at the cursor */
	struct kv_record
		record; /* the same, once the value is verified; until then its key is NULL */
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

static const struct kv_record *reader_record(struct reader *reader)
{
	if (reader->record.key == NULL)
		reader_require(reader, kv_verify_record(reader->kv, reader->txn, reader->table,
					       &reader->key, &reader->value, &reader->record));
	return &reader->record;
}

static uint64_t reader_checksum(const struct reader *reader)
{
	return kv_checksum_stored(reader->value.mv_data, reader->value.mv_size);
}

static void reader_prove_key(struct reader *reader)
{
	if (reader->value.mv_size < LARGE_BYTES || !kv_has_checksums(reader->kv, reader->txn)) {
		(void)reader_record(reader);
		return;
	}
	const uint64_t fingerprint = hash_mixed(
		reader->key.mv_data, reader->key.mv_size, reader_checksum(reader) + reader->table);
	_Atomic uint64_t *proof = &reader->kv->proofs[fingerprint % KV_PROOFS];

	if (atomic_load(proof) != fingerprint) {
		(void)reader_record(reader);
		atomic_store(proof, fingerprint);
	}
}

static bool reader_move(struct reader *reader, MDB_cursor_op step)
{
	reader->record.key = NULL;
	if (!read_found(
		    reader->kv, mdb_cursor_get(reader->cursor, &reader->key, &reader->value, step)))
		return false;
	reader_prove_key(reader);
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

static bool reader_has_prefix(const struct reader *reader, MDB_val prefix)
{
	return prefix.mv_size == 0 ||
	       (reader->key.mv_size >= prefix.mv_size &&
		       memcmp(reader->key.mv_data, prefix.mv_data, prefix.mv_size) == 0);
}

/* These two move through the records whose keys begin with the prefix. */
static bool reader_first(struct reader *reader, MDB_val prefix)
{
	const bool found = prefix.mv_size > 0 ? reader_seek(reader, &prefix)
					      : reader_move_to_end(reader, MDB_FIRST);

	return found && reader_has_prefix(reader, prefix);
}

static bool reader_next(struct reader *reader, MDB_val prefix)
{
	const MDB_val previous = reader->key;

	if (!reader_move(reader, MDB_NEXT))
		return false;
	reader_require(reader, reader_compare(reader, &previous) > 0);
	return reader_has_prefix(reader, prefix);
}

static MDB_val key_of(const uint8_t *key, size_t key_bytes)
{
	assert(key_bytes <= KV_KEY_MAX_BYTES);
	return (MDB_val){key_bytes, (void *)(uintptr_t)key};
}

static void reader_visit(struct reader *reader, MDB_val prefix, kv_visit_cb *visit, void *ctx)
{
	for (bool found = reader_first(reader, prefix); found;
		found = reader_next(reader, prefix)) {
		const struct kv_record *record = reader_record(reader);

		if (!visit(ctx, record->key, record->key_bytes, record->value, record->value_bytes))
			return;
	}
}

/* ---- the tables */

int kv_log_get(struct kv *kv, uint64_t index, struct kv_entry *ret_entry)
{
	struct reader reader = reader_open(kv, KV_LOG);
	const bool found = reader_find(&reader, (MDB_val){sizeof index, &index});

	if (found) {
		const uint8_t *value = reader_record(&reader)->value;

		reader_require(&reader, reader.record.value_bytes >= KV_HEAD_BYTES);
		*ret_entry = (struct kv_entry){.index = index,
			.term = little_endian_64(value),
			.type = little_endian_32(value + 8),
			.payload_bytes = reader.record.value_bytes - KV_HEAD_BYTES};
		ret_entry->payload = mem_dup(value + KV_HEAD_BYTES, ret_entry->payload_bytes);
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
		memcpy(&index, reader->key.mv_data, sizeof index);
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

	if (!error && reader_record(&reader)->value_bytes > max)
		error = -EMSGSIZE;
	if (!error) {
		if (reader.record.value_bytes)
			memcpy(ret_value, reader.record.value, reader.record.value_bytes);
		*ret_bytes = reader.record.value_bytes;
	}
	reader_close(&reader);
	return error;
}

bool kv_stamp_is_current(const struct kv *kv, const struct kv_stamp *stamp)
{
	return stamp->transaction != 0 &&
	       stamp->transaction == atomic_load(&kv->newest_transaction);
}

int kv_state_get_changed(struct kv *kv, const uint8_t *key, size_t key_bytes,
	struct kv_stamp *stamp, uint8_t **ret_value, size_t *ret_bytes)
{
	assert(key_bytes > 0);
	struct reader reader = reader_open(kv, KV_STATE);
	struct kv_stamp now = {.transaction = mdb_txn_id(reader.txn)};
	int error = reader_find(&reader, key_of(key, key_bytes)) ? 0 : -ENOENT;

	/* Without checksums, each transaction counts as a change. The lowest bit says "present". */
	if (error == 0)
		now.value = 1 | (kv_has_checksums(kv, reader.txn) ? reader_checksum(&reader)
								  : now.transaction << 1);
	if (stamp->transaction != 0 && stamp->value == now.value)
		error = -EALREADY;
	if (error == 0) {
		const struct kv_record *record = reader_record(&reader);

		*ret_value = mem_dup(record->value, record->value_bytes);
		*ret_bytes = record->value_bytes;
	}
	*stamp = now;
	reader_close(&reader);
	return error;
}

int kv_state_get(
	struct kv *kv, const uint8_t *key, size_t key_bytes, uint8_t **ret_value, size_t *ret_bytes)
{
	return kv_state_get_changed(
		kv, key, key_bytes, &(struct kv_stamp){0}, ret_value, ret_bytes);
}

void kv_state_each_key(struct kv *kv, const uint8_t *prefix, size_t prefix_bytes,
	bool (*visit)(void *ctx, const uint8_t *key, size_t key_bytes), void *ctx)
{
	const MDB_val wanted = key_of(prefix, prefix_bytes);
	struct reader reader = reader_open(kv, KV_STATE);
	bool found = reader_first(&reader, wanted);

	while (found && visit(ctx, reader.key.mv_data, reader.key.mv_size))
		found = reader_next(&reader, wanted);
	reader_close(&reader);
}

void kv_state_each_prefix(
	struct kv *kv, const uint8_t *prefix, size_t prefix_bytes, kv_visit_cb *visit, void *ctx)
{
	struct reader reader = reader_open(kv, KV_STATE);

	reader_visit(&reader, key_of(prefix, prefix_bytes), visit, ctx);
	reader_close(&reader);
}

void kv_state_each_kind(
	struct kv *kv, const uint8_t *kinds, size_t count, kv_visit_cb *visit, void *ctx)
{
	struct reader reader = reader_open(kv, KV_STATE);

	for (size_t i = 0; i < count; i++)
		reader_visit(&reader, key_of(&kinds[i], 1), visit, ctx);
	reader_close(&reader);
}

void kv_state_each(struct kv *kv, kv_visit_cb *visit, void *ctx)
{
	kv_state_each_prefix(kv, NULL, 0, visit, ctx);
}

void kv_journal_each(struct kv *kv, kv_visit_cb *visit, void *ctx)
{
	struct reader reader = reader_open(kv, KV_JOURNAL);

	reader_visit(&reader, key_of(NULL, 0), visit, ctx);
	reader_close(&reader);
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
