#include "store/kv/kv_records.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define VARINT_BYTES_MAX 10
/* No block is between these two. The C library maps one that is as large as the second (pxed.c sees
 * to that), and lets it grow without copying it; what is not touched of it costs nothing. */
#define SMALL_BYTES ((size_t)512 << 10)
#define LARGE_BYTES ((size_t)16 << 20)

int kv_records_append(struct kv_records *records, const uint8_t *part, size_t part_bytes)
{
	if (part_bytes > records->size_bytes - records->used_bytes) {
		size_t size_bytes = records->size_bytes * 2 + part_bytes;
		if (size_bytes > SMALL_BYTES && size_bytes < LARGE_BYTES)
			size_bytes = LARGE_BYTES;
		uint8_t *block = realloc(records->block, size_bytes);
		if (block == NULL)
			return -ENOMEM;
		records->block = block;
		records->size_bytes = size_bytes;
	}
	if (part_bytes > 0)
		memcpy(records->block + records->used_bytes, part, part_bytes);
	records->used_bytes += part_bytes;
	return 0;
}

static int put_bytes(struct kv_records *records, const uint8_t *data, size_t bytes)
{
	uint8_t varint[VARINT_BYTES_MAX];
	size_t count = 0, left = bytes;

	for (; left >= 0x80; left >>= 7)
		varint[count++] = (uint8_t)(left | 0x80);
	varint[count++] = (uint8_t)left;
	int error = kv_records_append(records, varint, count);
	return error != 0 ? error : kv_records_append(records, data, bytes);
}

int kv_records_put(struct kv_records *records, const struct kv_record *record)
{
	int error = put_bytes(records, record->key, record->key_bytes);

	return error != 0 ? error : put_bytes(records, record->value, record->value_bytes);
}

static bool get_bytes(
	const struct kv_records *records, size_t *at, const uint8_t **ret_data, size_t *ret_bytes)
{
	uint64_t length = 0;
	unsigned shift = 0;

	do {
		if (*at == records->used_bytes || shift > 28)
			return false;
		length |= (uint64_t)(records->block[*at] & 0x7f) << shift;
		shift += 7;
	} while ((records->block[(*at)++] & 0x80) != 0);
	if (length > records->used_bytes - *at)
		return false;
	*ret_data = records->block + *at;
	*ret_bytes = (size_t)length;
	*at += (size_t)length;
	return true;
}

bool kv_records_next(const struct kv_records *records, size_t *cursor, struct kv_record *ret_record)
{
	struct kv_record record;
	size_t at = *cursor;

	if (!get_bytes(records, &at, &record.key, &record.key_bytes) || record.key_bytes == 0 ||
		!get_bytes(records, &at, &record.value, &record.value_bytes))
		return false;
	*cursor = at;
	*ret_record = record;
	return true;
}

void kv_records_fini(struct kv_records *records)
{
	free(records->block);
	*records = (struct kv_records){0};
}
