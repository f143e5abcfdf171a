/* node/agent/permit.h: describes the machine and its disk in the request for a permit [P10]. */
#ifndef NODE_AGENT_PERMIT_H
#define NODE_AGENT_PERMIT_H

#include "node/agent/target.h"
#include "proto/msg/records.pb-c.h"

/* Returns only if the target may be erased. `disk` is the target among the disks of `hardware`, or NULL if
 * the caller has named a device or file, which may be meant for another machine. */
void permit_get(const struct target *target, const Pxe__Disk *disk, const Pxe__Hardware *hardware);

#endif
