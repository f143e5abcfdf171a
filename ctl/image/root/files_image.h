/* ctl/image/root/files_image.h: a directory or a tar archive as an image of files for diskless machines. Blocks on
 * the disk.
 *
 * The image has the regular files under their own paths, and the list of proto/codec/file_modes.h.
 */
#ifndef CTL_IMAGE_ROOT_FILES_IMAGE_H
#define CTL_IMAGE_ROOT_FILES_IMAGE_H

#include "ctl/image/root/root_image.h"

/* Sets *is_files if the image is one of files already, or if the source has that list. Each function returns an exit
 * code, and prints any error. */
int files_image_is_implied(struct ctl *ctl, const char *image, const char *source, bool *is_files);
/* Call root_image_fini() in any case. */
int files_image_make(const struct ctl *ctl, const char *source, struct root_image *ret_image);

#endif
