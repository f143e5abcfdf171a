/* ctl/image/windows/winpe_image.h: the image that add-os generates for an unattended Windows installation.
 *
 * A profile has one image, and Windows PE needs more than the medium has (winpe_image.c). The image
 * PROFILE-winpe therefore holds boot.wim, install.wim and those files. The nodes store equal files
 * once, so the WIMs take no further space.
 *
 * Blocks on the disk and the network. Functions return CTL_OK, or an exit code after printing the
 * error. Start with a zeroed struct, and call winpe_image_fini() in every case.
 */
#ifndef CTL_IMAGE_WINDOWS_WINPE_IMAGE_H
#define CTL_IMAGE_WINDOWS_WINPE_IMAGE_H

#include "ctl/image/media/temp_tree.h"
#include "ctl/image/transfer/medium_image.h"
#include "ctl/system/recipe_profile.h"

struct winpe_image {
	struct temp_tree tree;
	struct image_file_at *files; /* none unless an image was generated */
	size_t file_count;
	struct medium medium; /* of those files */
};

/* Before recipe_profile_make(). If the job installs Windows, this generates the image on the local
 * disk and makes it the job's medium and the profile's image. An image that was generated earlier
 * is used as it is, unless there are `drivers`: the name of an image, or NULL. */
int winpe_image_prepare(struct ctl *ctl, struct winpe_image *image,
	const struct medium_image *source, const char *drivers, struct recipe_job *job,
	Pxe__Profile *profile);
/* When the profile has its variables: checks the edition, adds the initrds, and pushes the image.
 * A push updates *revision, at which the stored profile is known to be the job's `replaced`. */
int winpe_image_finish(struct ctl *ctl, struct winpe_image *image, const struct recipe_job *job,
	Pxe__Profile *profile, uint64_t *revision);
void winpe_image_fini(struct winpe_image *image);

#endif
