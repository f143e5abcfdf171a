/* node/agent/target.h: the disk that is written. I/O bypasses the page cache, so buffers come from
 * target_buffer(), and offsets and sizes are whole sectors. Any thread. */
#ifndef NODE_AGENT_TARGET_H
#define NODE_AGENT_TARGET_H

#include "node/agent/job.h"

struct target {
	struct job *job;
	const char *path;
	int fd;
	uint64_t bytes;
	unsigned sector_bytes;
};

/* Exclusively: a disk that is in use is refused. A regular file works too, through the cache. */
void target_open(struct job *job, const char *path, struct target *ret_target);
/* Not initialised; release it with free(). */
uint8_t *target_buffer(size_t bytes);
void target_write(const struct target *target, uint64_t offset, const uint8_t *data, size_t bytes);
/* `scratch` has `bytes`, here and below. */
void target_zero(const struct target *target, uint64_t offset, uint8_t *scratch, size_t bytes);
/* Reads the range, and compares it with a disk_map_hash(). */
void target_verify(const struct target *target, uint64_t offset, uint8_t *scratch, size_t bytes,
	uint64_t hash);
void target_flush(const struct target *target);

#endif
