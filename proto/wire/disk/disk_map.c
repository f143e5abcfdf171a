#include "proto/wire/disk/disk_map.h"

#include "proto/base/array.h"
#include "proto/base/little_endian.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <inttypes.h>
#include <string.h>
#include <xxhash.h>

#define MAGIC          "pxecluster-disk-1"
#define MBR_PROTECTIVE 0xee /* the type of the entry that stands for a GPT */

uint64_t disk_map_hash(const uint8_t *data, size_t bytes)
{
	if (bytes == 0 || (data[0] == 0 && memcmp(data, data + 1, bytes - 1) == 0))
		return DISK_MAP_HOLE;
	uint64_t hash = XXH3_64bits(data, bytes);
	return hash != DISK_MAP_HOLE ? hash : 1;
}

size_t disk_map_chunk_bytes(const struct disk_map *map, size_t index)
{
	return index + 1 < map->count ? DISK_MAP_CHUNK_BYTES
				      : map->bytes - index * DISK_MAP_CHUNK_BYTES;
}

char *disk_map_encode(const struct disk_map *map)
{
	struct strbuf text = {0};

	strbuf_printf(&text, MAGIC " %" PRIu64 "\n", map->bytes);
	for (size_t i = 0; i < map->count; i++)
		strbuf_printf(&text, "%" PRIu64 " %" PRIu64 "\n", map->chunks[i].frame_bytes,
			map->chunks[i].hash);
	return strbuf_take(&text);
}

static bool take_number(char **text, const char *end, uint64_t max, uint64_t *ret_number)
{
	const char *word = strsep(text, end);

	return *text != NULL && text_u64_parse(word, max, ret_number) == 0;
}

bool disk_map_decode(char *text, struct disk_map *ret_map)
{
	*ret_map = (struct disk_map){0};
	if (strcmp(strsep(&text, " "), MAGIC) != 0 ||
		!take_number(&text, "\n", DISK_MAP_BYTES_MAX, &ret_map->bytes) ||
		ret_map->bytes < DISK_MAP_CHUNK_BYTES || ret_map->bytes % 512 != 0)
		return false;
	while (ret_map->count * DISK_MAP_CHUNK_BYTES < ret_map->bytes) {
		struct disk_chunk *chunk = ARRAY_APPEND(ret_map->chunks, ret_map->count);

		if (!take_number(&text, " ", DISK_MAP_FRAME_MAX, &chunk->frame_bytes) ||
			chunk->frame_bytes == 0 ||
			!take_number(&text, "\n", UINT64_MAX, &chunk->hash))
			return false;
	}
	return text[0] == '\0';
}

/* The boot sector of a file system also ends in 55 AA. It has code or text in place of the entries, or,
 * from mformat and mkfs.fat, one entry for the file system itself. As in Linux, a table is valid only
 * if each status is 0 or 0x80. Returns the end of the last partition, or 0. */
static uint64_t mbr_bytes(const uint8_t *head)
{
	bool is_fat = memcmp(head + 54, "FAT", 3) == 0 || memcmp(head + 82, "FAT", 3) == 0;
	uint64_t bytes = 0;

	for (const uint8_t *entry = head + 446; entry < head + 510; entry += 16) {
		uint64_t start = little_endian_32(entry + 8), size = little_endian_32(entry + 12);

		if ((entry[0] != 0 && entry[0] != 0x80) || entry[4] == MBR_PROTECTIVE)
			return 0;
		if (entry[4] != 0 && size > 0 && (start > 0 || !is_fat) &&
			(start + size) * 512 > bytes)
			bytes = (start + size) * 512;
	}
	return bytes;
}

/* UEFI 2.10, sections 5.2.1 and 5.3.2. */
unsigned disk_map_geometry(const uint8_t *head, uint64_t *ret_bytes)
{
	*ret_bytes = 0;
	if (head[510] != 0x55 || head[511] != 0xaa)
		return 0;
	for (unsigned sector = 512; sector <= 4096; sector *= 8) {
		if (memcmp(head + sector, "EFI PART", 8) == 0) {
			*ret_bytes = ((little_endian_64(head + sector + 32) & 0xffffffffffff) + 1) *
				     sector;
			return sector;
		}
	}
	*ret_bytes = mbr_bytes(head);
	return *ret_bytes > 0 ? 512 : 0;
}
