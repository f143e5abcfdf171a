/* node/agent/preview.h: looking into the job's disk image before it is written. Only the chunks that
 * are looked at are downloaded, into a sparse file in memory. */
#ifndef NODE_AGENT_PREVIEW_H
#define NODE_AGENT_PREVIEW_H

#include "node/agent/target.h"
#include "node/agent/volume.h"
#include "proto/wire/disk/disk_map.h"

/* The image must have the target's sector size. `map` must stay valid until preview_close(). */
struct volume preview_open(const struct target *target, const struct disk_map *map);
void preview_close(struct volume *image);

#endif
