/* node/agent/stream.h: copying a disk image from the cluster to a disk, in a fixed amount of memory.
 *
 * One download feeds a ring of slots. Each slot has a thread that decompresses and writes its chunk. */
#ifndef NODE_AGENT_STREAM_H
#define NODE_AGENT_STREAM_H

#include "node/agent/target.h"
#include "proto/wire/disk/disk_map.h"

/* Returns one verified chunk in a target_buffer(). */
uint8_t *stream_fetch(struct job *job, const struct disk_map *map, size_t index);
/* Fetches the map, and returns the first chunk as stream_fetch() does. */
uint8_t *stream_open(struct job *job, struct disk_map *ret_map);
/* Writes all other chunks, flushes the disk's cache, and reads them back. */
void stream_copy(const struct target *target, const struct disk_map *map);

#endif
