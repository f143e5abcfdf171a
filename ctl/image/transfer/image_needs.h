/* ctl/image/transfer/image_needs.h: files that the configuration needs and the current version of an image
 * lacks. Queries the cluster; what cannot be fetched is not checked.
 *
 * Kernels, initrds, ISOs and boot loaders are named in fields and must exist. A path in kernel
 * arguments, a script or a template may be optional or a directory, so it counts only if it was a
 * file in the previous version. Profiles that name a fixed version are not affected. */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_NEEDS_H
#define CTL_IMAGE_TRANSFER_IMAGE_NEEDS_H

#include "ctl/cli/ctl.h"

/* `user`: "profile debian12" or "the cluster". `text` names the image and the file. */
/* `profile` is the name of `user` if that is a profile, and otherwise NULL. */
typedef void image_needs_report(void *ctx, const char *user, const char *profile, const char *text);

/* Checks all images. */
void image_needs_check(struct ctl *ctl, image_needs_report *report, void *ctx);
/* After the name `image` was moved to other content: prints a warning for each missing file, also
 * with --quiet. */
void image_needs_warn(struct ctl *ctl, const char *image);

#endif
