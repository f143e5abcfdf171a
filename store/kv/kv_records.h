/* store/kv/kv_records.h: a whole state in one block, as it goes from one node's disk to another's.
 *
 * Record after record: a key, which is never empty, and a value, each behind its length as a
 * varint. Pure, but for the heap block it owns.
 */
#ifndef STORE_KV_KV_RECORDS_H
#define STORE_KV_KV_RECORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* All zero: none. */
struct kv_records {
	uint8_t *block;
	size_t used_bytes, size_bytes;
};

/* Borrowed from the block. */
struct kv_record {
	const uint8_t *key, *value;
	size_t key_bytes, value_bytes;
};

/* Copy a record in at the end, or any part of another block: 0 or -ENOMEM, after which the block
 * may end within a record. */
int kv_records_put(struct kv_records *records, const struct kv_record *record)
	__attribute__((warn_unused_result));
int kv_records_append(struct kv_records *records, const uint8_t *part, size_t part_bytes)
	__attribute__((warn_unused_result));
/* Take the next record; *cursor starts at 0. False at the end, where *cursor is used_bytes, and at
 * bytes that are no record, where it is less. */
bool kv_records_next(
	const struct kv_records *records, size_t *cursor, struct kv_record *ret_record);
void kv_records_fini(struct kv_records *records);

#endif
