/* node/agent/preview.h: looking into the job's disk image before it is written. Only the chunks that
 * are looked at are downloaded, into a sparse file in memory. */
#ifndef NODE_AGENT_PREVIEW_H
#define NODE_AGENT_PREVIEW_H

#include "node/agent/names.h"
#include "node/agent/target.h"
#include "proto/wire/disk_map.h"

/* Adds the image's labels and UUIDs to `names`. The image must have the target's sector size. */
void preview_names(const struct target *target, const struct disk_map *map, struct names *names);

#endif
