/* node/agent/install.h: writing the job's disk image.
 *
 * All that can be checked is checked before the permit is requested, which precedes the first write.
 * The partition table is erased first and written last, so an interrupted installation leaves no disk
 * that firmware would boot. */
#ifndef NODE_AGENT_INSTALL_H
#define NODE_AGENT_INSTALL_H

#include "node/agent/job.h"
#include "proto/msg/records.pb-c.h"

/* The disk that the job's rule selects; the caller frees it. It writes nothing. */
Pxe__Disk *install_choose_disk(struct job *job);
/* To the disk that the job's rule selects; makes it bootable, and reports. */
void install_machine(struct job *job);
/* To a device or file, without regard to this machine's firmware and other disks; and reports. */
void install_to(struct job *job, const char *path);

#endif
