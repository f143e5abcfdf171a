/* ctl/image/profile/profile_root.h: profiles of diskless machines: kernel, initrd and arguments are written for
 * the system that is in the image (root_image.h). Asks the cluster for the image.
 */
#ifndef CTL_IMAGE_PROFILE_PROFILE_ROOT_H
#define CTL_IMAGE_PROFILE_PROFILE_ROOT_H

#include "ctl/cli/command.h"
#include "ctl/image/root/root_initrd.h"

/* By --root, --in-memory and --by, which add to what is written before: `args_before` are the
 * profile's arguments without this command's --args. These come behind what mounts the root.
 * CTL_OK, or an exit code after telling. */
int profile_root_edit(struct ctl *ctl, const struct invocation *in, const char *args_before,
	Pxe__Profile *profile);
/* The part that asks no cluster: writes the profile for a system that was found in --root. */
int profile_root_write(const struct ctl *ctl, const struct invocation *in, enum root_system system,
	const char *args_before, Pxe__Profile *profile);
/* Did --root write it, for machines that read their root by NFS as long as they run? */
bool profile_root_needs_nfs(const Pxe__Profile *profile);

#endif
