#include "node/agent/preview.h"

#include "node/agent/stream.h"
#include "proto/base/little_endian.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define MBR_BYTES       512
#define MBR_ENTRIES_AT  446
#define MBR_ENTRIES     4
#define MBR_ENTRY_BYTES 16
#define LOGICALS_MAX    256

struct preview {
	struct job *job;
	const struct disk_map *map;
	int fd;
	bool *is_loaded; /* for each chunk */
};

static void load(void *ctx, uint64_t offset, uint64_t bytes)
{
	struct preview *preview = ctx;

	for (size_t i = offset / DISK_MAP_CHUNK_BYTES; i * DISK_MAP_CHUNK_BYTES < offset + bytes;
		i++) {
		if (preview->is_loaded[i] || preview->map->chunks[i].hash == DISK_MAP_HOLE)
			continue;
		uint8_t *chunk = stream_fetch(preview->job, preview->map, i);
		size_t chunk_bytes = disk_map_chunk_bytes(preview->map, i);
		if (pwrite(preview->fd, chunk, chunk_bytes, (off_t)(i * DISK_MAP_CHUNK_BYTES)) !=
			(ssize_t)chunk_bytes)
			job_fail(preview->job, "not enough memory to examine the image");
		preview->is_loaded[i] = true;
		free(chunk);
	}
}

/* The start of the extended partition that the table in this sector lists; 0: it lists none. */
static uint64_t find_extended(const struct volume *image, uint64_t sector)
{
	uint8_t table[MBR_BYTES];

	if (!volume_read(image, sector * image->sector_bytes, table, sizeof table))
		return 0;
	for (size_t i = 0; i < MBR_ENTRIES; i++) {
		const uint8_t *entry = table + MBR_ENTRIES_AT + i * MBR_ENTRY_BYTES;

		if (entry[4] == 0x05 || entry[4] == 0x0f || entry[4] == 0x85)
			return little_endian_32(entry + 8);
	}
	return 0;
}

/* Each logical partition has a table of its own, which libblkid must find in the file. */
static void load_logical_tables(const struct volume *image)
{
	uint64_t first = find_extended(image, 0), link = 0;

	for (size_t i = 0; first != 0 && i < LOGICALS_MAX; i++) {
		link = find_extended(image, first + link);
		if (link == 0)
			break;
	}
}

struct volume preview_open(const struct target *target, const struct disk_map *map)
{
	struct preview *preview = mem_alloc(sizeof *preview);

	*preview = (struct preview){target->job, map, memfd_create("image", MFD_CLOEXEC),
		mem_calloc(map->count, sizeof(bool))};
	if (preview->fd < 0 || ftruncate(preview->fd, (off_t)map->bytes) != 0)
		job_fail(target->job, "not enough memory to examine the image");
	struct volume image = {preview->fd, 0, map->bytes, target->sector_bytes, load, preview};
	load_logical_tables(&image);
	return image;
}

void preview_close(struct volume *image)
{
	struct preview *preview = image->ctx;

	close(preview->fd);
	free(preview->is_loaded);
	free(preview);
}
