/* node/agent/volume.h: a range of a disk or of a disk image, for reading only. */
#ifndef NODE_AGENT_VOLUME_H
#define NODE_AGENT_VOLUME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct volume {
	int fd;
	uint64_t offset, bytes;
	unsigned sector_bytes; /* 0: as the device reports it */
	/* For a file that is filled on demand: makes this range of it valid. May be NULL. */
	void (*load)(void *ctx, uint64_t offset, uint64_t bytes);
	void *ctx;
};

/* Offsets are relative to the volume, and may be any numbers that a disk contains. */

/* As much of the range as lies within the volume. */
struct volume volume_part(const struct volume *volume, uint64_t offset, uint64_t bytes);
/* Prepares a range for being read through `fd`. */
void volume_load(const struct volume *volume, uint64_t offset, uint64_t bytes);
/* False unless all of the range lies within the volume and can be read. */
bool volume_read(const struct volume *volume, uint64_t offset, void *ret_data, size_t bytes);

#endif
