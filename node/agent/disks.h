/* node/agent/disks.h: the machine's disks, as udev and lsblk describe them. */
#ifndef NODE_AGENT_DISKS_H
#define NODE_AGENT_DISKS_H

#include "node/agent/job.h"
#include "node/agent/names.h"
#include "proto/msg/records.pb-c.h"

/* Appends the writable disks, once no new one has appeared for some seconds. */
void disks_list(struct job *job, Pxe__Hardware *hardware);
/* Fails if a storage controller has no driver, because the list may then be incomplete. */
void disks_check_drivers(struct job *job);
/* Fails if the disk is a volume of NVMe over Fabrics, SRP or Ceph. Such a volume is not `removable`,
 * so it takes part in the choice: skipping it would redirect `smallest` to another disk. */
void disks_check_local(struct job *job, const char *name);
/* Fails if a disk other than `path` has one of these names. The installed system could use that disk
 * instead of its own. A second path to the same disk does not count. */
void disks_check_unique(struct job *job, const char *path, const struct names *names);

#endif
