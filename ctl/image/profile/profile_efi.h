/* ctl/image/profile/profile_efi.h: what `profile add` and `profile set` learn from the content of a profile's
 * kernel and shim. Downloads them from a node. */
#ifndef CTL_IMAGE_PROFILE_PROFILE_EFI_H
#define CTL_IMAGE_PROFILE_PROFILE_EFI_H

#include "ctl/cli/command.h"

/* If the command changes the image, kernel or shim: set `uki` unless --uki is given, check that the
 * shim is one, and warn if it would refuse the kernel. A file that cannot be downloaded is not checked.
 * CTL_OK, or an exit code after printing the error. */
int profile_efi_inspect(struct ctl *ctl, const struct invocation *in, Pxe__Profile *profile);

#endif
