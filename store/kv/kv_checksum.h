/* store/kv/kv_checksum.h: the checksum at the end of every stored value, from KV_FORMAT_3 on. Pure.
 *
 * It is the XXH3 of the table, the key and the value, in little-endian order. It cannot reveal a record
 * that is missing or outdated, so each transaction also stores the sum of each table's checksums.
 */
#ifndef STORE_KV_KV_CHECKSUM_H
#define STORE_KV_KV_CHECKSUM_H

#include "store/kv/kv_records.h"

#define KV_CHECKSUM_BYTES 8

/* The numbers are part of the checksums. KV_NO_TABLE is for the values outside the four tables. */
enum kv_table { KV_LOG, KV_STATE, KV_META, KV_JOURNAL, KV_NO_TABLE };
#define KV_TABLES KV_NO_TABLE

/* The sums of the checksums in each table, modulo 2^64. */
struct kv_sums {
	uint64_t of[KV_TABLES];
};

const char *kv_table_name(enum kv_table table);

/* Writes the checksum behind `value`, which must have room for it, and returns it. */
uint64_t kv_checksum_append(
	enum kv_table table, const void *key, size_t key_bytes, uint8_t *value, size_t value_bytes);
/* Returns the checksum at the end of a stored value without verifying it; 0 if the value is too short. */
uint64_t kv_checksum_stored(const uint8_t *value, size_t value_bytes);
/* Returns true if the stored record is intact, and then removes the checksum from its length. */
bool kv_checksum_verify(enum kv_table table, struct kv_record *record)
	__attribute__((warn_unused_result));
/* Returns the first table whose sums differ, or KV_NO_TABLE. */
enum kv_table kv_sums_compare(const struct kv_sums *a, const struct kv_sums *b);

#endif
