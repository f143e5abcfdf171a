/* store/kv/kv_verify.c: the record of sums, and the comparison of all tables with it.
 *
 * That record lies in LMDB's main database, whose only page every transaction rewrites anyway. It holds
 * the format and the four sums, 8 bytes each in little-endian order, and ends with a checksum. The format
 * in "meta" has no checksum, because earlier releases must be able to read it; this copy protects it.
 */
#include "proto/base/little_endian.h"
#include "proto/base/strbuf.h"
#include "store/kv/kv_internal.h"

#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define SUMS_NAME  "sums"
#define SUMS_BYTES (sizeof(uint64_t) * (1 + KV_TABLES))

int kv_sums_put(const struct kv *kv, MDB_txn *txn)
{
	uint64_t words[KV_TABLES + 2] = {htole64(KV_FORMAT_3)};
	MDB_val key = kv_name(SUMS_NAME), value = {sizeof words, words};

	for (unsigned i = 0; i < KV_TABLES; i++)
		words[1 + i] = htole64(kv->sums.of[i]);
	(void)kv_checksum_append(KV_NO_TABLE, NULL, 0, (uint8_t *)words, SUMS_BYTES);
	return mdb_put(txn, kv->main, &key, &value, 0);
}

int kv_sums_get(const struct kv *kv, MDB_txn *txn, uint32_t *ret_format, struct kv_sums *ret_sums)
{
	MDB_val key = kv_name(SUMS_NAME), value;
	const int error = mdb_get(txn, kv->main, &key, &value);

	if (error != 0)
		return error;
	struct kv_record record = {.value = value.mv_data, .value_bytes = value.mv_size};

	if (!kv_checksum_verify(KV_NO_TABLE, &record) || record.value_bytes < SUMS_BYTES)
		return MDB_CORRUPTED;
	*ret_format = little_endian_32(record.value);
	for (size_t i = 0; i < KV_TABLES; i++)
		ret_sums->of[i] = little_endian_64(record.value + sizeof(uint64_t) * (1 + i));
	return 0;
}

bool kv_is_format(enum kv_table table, const MDB_val *key)
{
	return table == KV_META && key->mv_size == strlen(KV_FORMAT_NAME) &&
	       memcmp(key->mv_data, KV_FORMAT_NAME, key->mv_size) == 0;
}

bool kv_has_checksums(const struct kv *kv, MDB_txn *txn)
{
	return mdb_txn_id(txn) >= atomic_load(&kv->checksums_from);
}

bool kv_verify_record(const struct kv *kv, MDB_txn *txn, enum kv_table table, const MDB_val *key,
	const MDB_val *value, struct kv_record *ret_record)
{
	*ret_record = (struct kv_record){.key = key->mv_data,
		.value = value->mv_data,
		.key_bytes = key->mv_size,
		.value_bytes = value->mv_size};
	if (!kv_has_checksums(kv, txn))
		return true;
	if (kv_is_format(table, key))
		return value->mv_size == 4 && little_endian_32(value->mv_data) == KV_FORMAT_3;
	return kv_checksum_verify(table, ret_record);
}

static bool verify_table(const struct kv *kv, MDB_txn *txn, enum kv_table table,
	const struct kv_visitor *visitor, uint64_t *sum)
{
	struct kv_record record;
	MDB_cursor *cursor;
	MDB_val key, value;
	int error = mdb_cursor_open(txn, kv->table[table], &cursor);

	if (error == ENOMEM)
		abort(); /* as mem_alloc() does; it must not count as damage */
	if (error != 0)
		return false;
	while ((error = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0 &&
		kv_verify_record(kv, txn, table, &key, &value, &record)) {
		if (kv_is_format(table, &key))
			continue;
		*sum += kv_checksum_stored(value.mv_data, value.mv_size);
		if (visitor != NULL)
			visitor->visit(visitor->ctx, table, &record);
	}
	mdb_cursor_close(cursor);
	return error == MDB_NOTFOUND;
}

int kv_verify_tables(const struct kv *kv, MDB_txn *txn, const struct kv_visitor *visitor,
	char ret_why[KV_WHY_BYTES])
{
	struct kv_sums found = {{0}}, stored;
	uint32_t format;

	for (enum kv_table table = KV_LOG; table < KV_TABLES; table++)
		if (!verify_table(kv, txn, table, visitor, &found.of[table]))
			return error_set(-EBADMSG, ret_why, KV_WHY_BYTES, KV_WHY_RECORD,
				kv_table_name(table));
	if (!kv_has_checksums(kv, txn))
		return 0;
	if (kv_sums_get(kv, txn, &format, &stored) != 0)
		return error_set(-EBADMSG, ret_why, KV_WHY_BYTES, "its record of sums is invalid");
	const enum kv_table wrong = kv_sums_compare(&found, &stored);

	if (wrong == KV_NO_TABLE)
		return 0;
	return error_set(-EBADMSG, ret_why, KV_WHY_BYTES,
		"a record of the table '%s' is missing or outdated", kv_table_name(wrong));
}
