/* proto/codec/file_modes.h: the list of modes, owners and links in an image of files. Pure.
 *
 *   0755 root:root etc/
 *   0400 munge:munge etc/munge/munge.key.tmpl
 *   0777 root:root etc/localtime -> /usr/share/zoneinfo/UTC
 *
 * A stored list has every entry of the image, in the byte order of the paths. In the source of a push, it
 * overrides what the file system says.
 */
#ifndef PROTO_CODEC_FILE_MODES_H
#define PROTO_CODEC_FILE_MODES_H

#include "proto/base/strbuf.h"
#include "proto/codec/manifest.h"

#define FILE_MODES             ".modes" /* a version with this file is an image of files */
#define FILE_MODES_OWNER_BYTES 72

struct file_mode {
	unsigned mode;
	char owner[FILE_MODES_OWNER_BYTES]; /* USER:GROUP, each a name or a number */
	char path[MANIFEST_PATH_MAX + 1];
	bool is_directory;
	char target[MANIFEST_PATH_MAX + 1]; /* "": it is not a link */
};

/* Reads the line at *text, and advances to the next one. Returns NULL, or what is wrong with it. */
const char *file_modes_read(const char **text, struct file_mode *ret_entry);
void file_modes_write(const struct file_mode *entry, struct strbuf *out);
/* The length of the path that the entry has on a machine: that of a template has no suffix. */
size_t file_modes_installed_bytes(const struct file_mode *entry);
bool file_modes_is_template(const struct file_mode *entry);

#endif
