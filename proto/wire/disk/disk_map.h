/* proto/wire/disk/disk_map.h: a disk image as the cluster stores it. Pure.
 *
 * DISK_MAP_DATA is the raw disk as an ordinary zstd file, with one frame for each chunk, so that chunks
 * can be decompressed in parallel. DISK_MAP_FILE is text: "pxecluster-disk-1 BYTES", then for each chunk
 * a line "FRAME_BYTES HASH". HASH is the XXH3 of the raw chunk, or 0 if all its bytes are zero. Numbers
 * are decimal. */
#ifndef PROTO_WIRE_DISK_MAP_H
#define PROTO_WIRE_DISK_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DISK_MAP_DATA        "disk.raw.zst"
#define DISK_MAP_FILE        "disk.map"
#define DISK_MAP_CHUNK_BYTES ((size_t)2 << 20) /* the last chunk may be shorter */
#define DISK_MAP_FRAME_MAX   (DISK_MAP_CHUNK_BYTES + DISK_MAP_CHUNK_BYTES / 128)
#define DISK_MAP_BYTES_MAX   (UINT64_C(1) << 40)
#define DISK_MAP_TEXT_MAX    ((size_t)16 << 20)
#define DISK_MAP_HOLE        0

struct disk_map {
	uint64_t bytes; /* a multiple of 512 */
	struct disk_chunk {
		uint64_t frame_bytes, hash;
	} * chunks; /* heap */
	size_t count;
};

uint64_t disk_map_hash(const uint8_t *data, size_t bytes);
size_t disk_map_chunk_bytes(const struct disk_map *map, size_t index);
/* The caller frees the text. */
char *disk_map_encode(const struct disk_map *map);
/* Overwrites `text`. The caller frees the chunks, also after a failure. */
bool disk_map_decode(char *text, struct disk_map *ret_map);

/* By the partition table in a first chunk of at least 8 KiB: the sector size, 0 if there is no table,
 * and the size that the disk must have. */
unsigned disk_map_geometry(const uint8_t *head, uint64_t *ret_bytes);

#endif
