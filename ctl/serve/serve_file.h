/* ctl/serve/serve_file.h: what a file is, by its first bytes, and a name for it. Blocks on the disk.
 * A file that cannot be read is none of these. */
#ifndef CTL_SERVE_SERVE_FILE_H
#define CTL_SERVE_SERVE_FILE_H

#include <stdbool.h>

#define SERVE_FILE_STEM_BYTES 48 /* leaves room for suffixes in an object's name */

/* Linux for x86 or ARM64, or a UEFI program. */
bool serve_file_is_kernel(const char *path);
/* An x86 kernel that is shorter than its header says. */
bool serve_file_is_truncated_kernel(const char *path);
/* A cpio archive, or data in a compression format that Linux unpacks. */
bool serve_file_is_initrd(const char *path);
/* A valid object name: "/srv/My Tools.ISO" gives "my-tools". Pure. */
void serve_file_stem(const char *path, char ret_stem[SERVE_FILE_STEM_BYTES]);

#endif
