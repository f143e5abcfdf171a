#include "ctl/image/media/disc_udf_input.h"

#include "proto/base/array.h"
#include "proto/base/little_endian.h"

#include <string.h>
#include <unistd.h>

#define UDF_AFTER_BYTES_MAX  (32u << 20) /* holds a directory of UNPACK_ENTRIES_MAX long names */
#define UDF_TAG_BYTES        16u
#define UDF_IDENTIFIER_BYTES 38u /* without its variable fields */

/* Tag identifiers (3/7.2.1, 4/7.2.1), file types (4/14.6.6), file characteristics (4/14.4.3). */
enum {
	TAG_PARTITION = 5,
	TAG_VOLUME_LAST = 9,
	TAG_FILE_SET = 256,
	TAG_IDENTIFIER = 257,
	TAG_ALLOCATION = 258,
	TAG_ENTRY = 261,
	TAG_EXTENDED_ENTRY = 266,
};
enum { TYPE_DIRECTORY = 4, TYPE_FILE = 5, TYPE_LINK = 12, TYPE_REAL_TIME_FILE = 249 };
enum { FILE_DELETED = 4, FILE_PARENT = 8 };

/* The identifier of a descriptor tag whose checksum is right, else 0 (3/7.2). */
static unsigned tag_of(const uint8_t *tag)
{
	unsigned sum = 0;

	for (unsigned i = 0; i < UDF_TAG_BYTES; i++)
		sum += i == 4 ? 0 : tag[i];
	return (uint8_t)sum == tag[4] ? little_endian_16(tag) : 0;
}

/* CRC-ITU-T of what follows the tag (3/7.2.6). */
static bool has_valid_crc(const uint8_t *tag, size_t room_bytes)
{
	size_t end = UDF_TAG_BYTES + little_endian_16(tag + 10);
	unsigned crc = 0;

	if (end > room_bytes)
		return false;
	for (size_t i = UDF_TAG_BYTES; i < end; i++) {
		crc ^= (unsigned)tag[i] << 8;
		for (int bit = 0; bit < 8; bit++)
			crc = (crc << 1 ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
	}
	return crc == little_endian_16(tag + 8);
}

static bool take_metadata(struct disc_udf_input *input, uint32_t block, const uint8_t *data)
{
	unsigned tag = tag_of(data);
	bool is_entry = tag == TAG_ENTRY || tag == TAG_EXTENDED_ENTRY;

	input->metadata_bytes += DISC_BLOCK_BYTES;
	if (input->metadata_bytes > DISC_METADATA_BYTES_MAX ||
		input->after_bytes == UDF_AFTER_BYTES_MAX)
		return false;
	if ((is_entry || tag == TAG_FILE_SET || tag == TAG_ALLOCATION ||
		    (tag > 0 && tag <= TAG_VOLUME_LAST && input->entry_block == 0)) &&
		!has_valid_crc(data, DISC_BLOCK_BYTES))
		return false;
	if (tag == TAG_PARTITION && input->volume_bytes == 0) {
		input->volume_bytes =
			((uint64_t)little_endian_32(data + 188) + little_endian_32(data + 192)) *
			DISC_BLOCK_BYTES;
	}
	if (is_entry) {
		memcpy(input->entry, data, DISC_BLOCK_BYTES);
		input->entry_block = block;
		input->after_bytes = 0;
	} else {
		input->after =
			array_reserve(input->after, input->after_bytes + DISC_BLOCK_BYTES, 1);
		memcpy(input->after + input->after_bytes, data, DISC_BLOCK_BYTES);
		input->after_bytes += DISC_BLOCK_BYTES;
	}
	return true;
}

static int on_read(udfread_block_input *base, uint32_t block, void *data, uint32_t count, int flags)
{
	struct disc_udf_input *input = (struct disc_udf_input *)(void *)base;
	size_t bytes = (size_t)count * DISC_BLOCK_BYTES;

	(void)flags;
	if (pread(input->unpack->source_fd, data, bytes, (off_t)block * DISC_BLOCK_BYTES) !=
		(ssize_t)bytes)
		return -1;
	input->last_block = block;
	for (uint32_t i = 0; !input->is_content && i < count; i++)
		if (!take_metadata(
			    input, block + i, (uint8_t *)data + (size_t)i * DISC_BLOCK_BYTES))
			return -1;
	return (int)count;
}

static uint32_t on_size(udfread_block_input *base)
{
	const struct disc_udf_input *input = (struct disc_udf_input *)(void *)base;

	return (uint32_t)(input->unpack->source_bytes / DISC_BLOCK_BYTES);
}

void disc_udf_input_init(struct disc_udf_input *input, const struct unpack *unpack)
{
	*input = (struct disc_udf_input){
		.base = {.read = on_read, .size = on_size}, .unpack = unpack};
}

void disc_udf_input_reset(struct disc_udf_input *input)
{
	input->is_content = false;
	input->entry_block = 0;
	input->after_bytes = 0;
}

/* 4/14.9 and 4/14.17 */
bool disc_udf_input_entry(const struct disc_udf_input *input, struct disc_udf_entry *ret_entry)
{
	const uint8_t *entry = input->entry;
	size_t fixed_bytes = little_endian_16(entry) == TAG_ENTRY ? 176 : 216;
	uint64_t start = fixed_bytes + (uint64_t)little_endian_32(entry + fixed_bytes - 8);
	uint32_t embedded_bytes = little_endian_32(entry + fixed_bytes - 4);
	bool is_embedded = (entry[34] & 7) == 3;

	if (input->entry_block == 0 || start + embedded_bytes > DISC_BLOCK_BYTES)
		return false;
	uint8_t type = entry[27];
	ret_entry->kind = type == TYPE_FILE || type == TYPE_REAL_TIME_FILE ? DISC_FILE
			  : type == TYPE_DIRECTORY                         ? DISC_DIRECTORY
			  : type == TYPE_LINK                              ? DISC_LINK
									   : DISC_OTHER;
	ret_entry->bytes = little_endian_64(entry + 56);
	ret_entry->embedded = is_embedded ? entry + start : NULL;
	return !is_embedded || ret_entry->bytes <= embedded_bytes;
}

/* A directory is a sequence of file identifier descriptors (4/14.4). */
bool disc_udf_input_count(const struct disc_udf_input *input, size_t *ret_count)
{
	struct disc_udf_entry entry;
	const uint8_t *data;

	if (!disc_udf_input_entry(input, &entry) || entry.kind != DISC_DIRECTORY ||
		(entry.embedded == NULL && entry.bytes > input->after_bytes))
		return false;
	data = entry.embedded != NULL ? entry.embedded : input->after;
	*ret_count = 0;
	for (size_t at = 0; at < entry.bytes;) {
		const uint8_t *identifier = data + at;
		size_t left = (size_t)entry.bytes - at;
		if (left < UDF_IDENTIFIER_BYTES || tag_of(identifier) != TAG_IDENTIFIER ||
			!has_valid_crc(identifier, left))
			return false;
		*ret_count += (identifier[18] & (FILE_DELETED | FILE_PARENT)) == 0;
		at += (UDF_IDENTIFIER_BYTES + identifier[19] + little_endian_16(identifier + 36) +
			      3) &
		      ~3u;
	}
	return true;
}
