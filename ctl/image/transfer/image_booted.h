/* ctl/image/transfer/image_booted.h: which files of an image the configuration boots. Pure.
 *
 * Profiles that name a fixed version do not count, because a push does not change what they boot. */
#ifndef CTL_IMAGE_TRANSFER_IMAGE_BOOTED_H
#define CTL_IMAGE_TRANSFER_IMAGE_BOOTED_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

#define IMAGE_PATH_ENDS " \t\r\n\"'`;,?&|<>()\\" /* what ends a path in arguments or a script */

/* In ascending order. */
enum image_booted {
	IMAGE_NOT_BOOTED,
	IMAGE_BOOTED,      /* the image is booted, and its system may load the file unnamed */
	IMAGE_FILE_BOOTED, /* a kernel, initrd, ISO or loader, or a path in text for a loader */
};

enum image_booted image_booted_by_profile(
	const Pxe__Profile *profile, const char *image, const char *path);
bool image_booted_as_kernel(const Pxe__Profile *profile, const char *image, const char *path);
/* By the loaders that the settings name, and by the built-in ones. `settings` may be NULL. */
enum image_booted image_booted_by_cluster(
	const Pxe__Settings *settings, const char *image, const char *path);

#endif
