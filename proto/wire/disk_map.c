#include "proto/wire/disk_map.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <inttypes.h>
#include <string.h>
#include <xxhash.h>

#define MAGIC "pxecluster-disk-1"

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

static uint64_t little_endian(const uint8_t *data, size_t bytes)
{
	uint64_t number = 0;

	while (bytes > 0)
		number = number << 8 | data[--bytes];
	return number;
}

/* UEFI 2.10, sections 5.2.1 and 5.3.2. */
unsigned disk_map_geometry(const uint8_t *head, uint64_t *ret_bytes)
{
	*ret_bytes = 0;
	if (head[510] != 0x55 || head[511] != 0xaa)
		return 0;
	for (unsigned sector = 512; sector <= 4096; sector *= 8) {
		if (memcmp(head + sector, "EFI PART", 8) == 0) {
			*ret_bytes = (little_endian(head + sector + 32, 6) + 1) * sector;
			return sector;
		}
	}
	for (const uint8_t *entry = head + 446; entry < head + 510; entry += 16) {
		uint64_t end = (little_endian(entry + 8, 4) + little_endian(entry + 12, 4)) * 512;

		if (entry[4] != 0 && end > *ret_bytes)
			*ret_bytes = end;
	}
	return *ret_bytes > 0 ? 512 : 0;
}
