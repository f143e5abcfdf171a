#include "store/kv/kv_checksum.h"

#include "proto/base/little_endian.h"

#include <assert.h>
#include <endian.h>
#include <string.h>
#include <xxhash.h>

const char *kv_table_name(enum kv_table table)
{
	static const char *const names[KV_TABLES] = {"log", "state", "meta", "journal"};

	assert(table < KV_TABLES);
	return names[table];
}

static uint64_t checksum_of(enum kv_table table, const void *key, size_t key_bytes,
	const uint8_t *value, size_t value_bytes)
{
	return XXH3_64bits_withSeed(
		value, value_bytes, XXH3_64bits_withSeed(key, key_bytes, table));
}

uint64_t kv_checksum_append(
	enum kv_table table, const void *key, size_t key_bytes, uint8_t *value, size_t value_bytes)
{
	const uint64_t checksum = checksum_of(table, key, key_bytes, value, value_bytes);
	const uint64_t stored = htole64(checksum);

	memcpy(value + value_bytes, &stored, sizeof stored);
	return checksum;
}

uint64_t kv_checksum_stored(const uint8_t *value, size_t value_bytes)
{
	return value_bytes < KV_CHECKSUM_BYTES
		       ? 0
		       : little_endian_64(value + value_bytes - KV_CHECKSUM_BYTES);
}

bool kv_checksum_verify(enum kv_table table, struct kv_record *record)
{
	if (record->value_bytes < KV_CHECKSUM_BYTES)
		return false;
	const size_t bytes = record->value_bytes - KV_CHECKSUM_BYTES;

	if (checksum_of(table, record->key, record->key_bytes, record->value, bytes) !=
		little_endian_64(record->value + bytes))
		return false;
	record->value_bytes = bytes;
	return true;
}

enum kv_table kv_sums_compare(const struct kv_sums *a, const struct kv_sums *b)
{
	for (enum kv_table table = KV_LOG; table < KV_TABLES; table++)
		if (a->of[table] != b->of[table])
			return table;
	return KV_NO_TABLE;
}
