/* ctl/image/profile/profile_agent.h: profiles that start the agent, to inspect a machine or to write a disk image. */
#ifndef CTL_IMAGE_PROFILE_PROFILE_AGENT_H
#define CTL_IMAGE_PROFILE_PROFILE_AGENT_H

#include "ctl/cli/command.h"

/* An internal option: the name of the file that the command has pushed as its disk image. */
#define PROFILE_AGENT_DISK_FILE "disk-file"

#define PROFILE_AGENT_IMAGE "agent"

/* Adds the kernel, initrd and seed that such a profile lacks; other profiles stay as they are. Asks the
 * cluster for the images. Returns an exit code, and prints the error. */
int profile_agent_edit(struct ctl *ctl, const struct invocation *in, Pxe__Profile *profile);

#endif
