/* ctl/import/common/import_boot.h: boot programs of other servers' configurations as profiles.
 *
 * The files of their TFTP servers become one image, "tftp", which a person pushes.
 */
#ifndef CTL_IMPORT_COMMON_IMPORT_BOOT_H
#define CTL_IMPORT_COMMON_IMPORT_BOOT_H

#include "ctl/import/common/import.h"

#define IMPORT_BOOT_IMAGE "tftp" /* the files of the old TFTP server */

bool import_boot_is_ipxe(const char *path);
bool import_boot_is_url(const char *path);
/* Is it a plain name or a tftp:// URL? */
bool import_boot_is_tftp(const char *path);
/* "bios" or the usual name of one of IANA's numbers; the number itself if it has none. */
const char *import_boot_arch(struct import *im, unsigned number);
/* Before an import: the directory on this host that has the old TFTP server's files. */
void import_boot_set_directory(struct import *im, const char *directory);
/* That directory if it was set, and otherwise `root`, which may be NULL. */
const char *import_boot_directory(const struct import *im, const char *root);
/* Was the directory set, or does `root` exist on this host? Only this function reads the disk. */
bool import_boot_has_directory(const struct import *im, const char *root);
bool import_boot_has_image(const struct import *im);
/* The image of the TFTP server's files; root NULL: nobody knows where they are, which is a remark.
 */
void import_boot_need_image(struct import *im, struct import_at at, const char *root);
/* Path in the image. */
const char *import_boot_path(const char *root, const char *path);
/* The same for a boot file. Adds the image, and reports it if the file's name changes. */
const char *import_boot_take_file(
	struct import *im, struct import_at at, const char *root, const char *file);
const char *import_boot_name(struct import *im, const char *path);

#endif
