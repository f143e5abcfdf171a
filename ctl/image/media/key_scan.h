/* ctl/image/media/key_scan.h: finds private keys and password hashes among the files that a push is about
 * to publish. Start with a zeroed scan, and end with key_scan_fini().
 *
 * Programs and manuals mention the headers of keys, so a header counts only in a text file, and only
 * if key material follows it.
 */
#ifndef CTL_IMAGE_MEDIA_KEY_SCAN_H
#define CTL_IMAGE_MEDIA_KEY_SCAN_H

#include "ctl/cli/ctl.h"

#define KEY_SCAN_FILE_BYTES (256 * 1024) /* a larger file is recognised only by its path */

struct key_scan {
	struct key_found {
		char path[256]; /* printable */
		const char *kind;
	} * found, of_package; /* the latter is the first key that a package has brought */
	size_t count, package_count;
	bool is_incomplete; /* some files could not be read */
};

/* Checks a file that is not empty. `bytes` is 0 if its content was not read. Pure. */
void key_scan_add(struct key_scan *scan, const char *path, const char *data, size_t bytes);
/* The same for the file `source` of this host, which has that size. Blocks on the disk. */
void key_scan_add_file(struct key_scan *scan, const char *path, const char *source, uint64_t bytes);
/* Warns of the files that are not in `found`: those of packages, and unreadable ones. */
void key_scan_warn(const struct ctl *ctl, const struct key_scan *scan);
void key_scan_fini(struct key_scan *scan);

#endif
