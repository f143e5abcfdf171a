/* ctl/image/root/root_source.h: a root file system as a row of entries, whatever it is kept in: a directory,
 * or a tar, packed or not. Blocks on the disk.
 *
 * Those of a directory come in the order of their names, so that equal trees are equal images.
 */
#ifndef CTL_IMAGE_ROOT_ROOT_SOURCE_H
#define CTL_IMAGE_ROOT_ROOT_SOURCE_H

#include "ctl/cli/ctl.h"

#include <archive_entry.h>
#include <sys/types.h>

struct root_source;

/* `path` and `name`, which is what messages call it, must outlive the source. CTL_OK, or an exit
 * code after telling; then there is none. */
int root_source_open(
	const struct ctl *ctl, const char *path, const char *name, struct root_source **ret_source);
/* NULL is fine. */
void root_source_close(struct root_source *source);

/* The next entry, with a plain name (root_path_plain()), never the top; it is the source's, and
 * good until the next call. NULL: that was all. CTL_OK, or an exit code after telling. */
int root_source_next(struct root_source *source, struct archive_entry **ret_entry);
/* Bytes of the entry's file; 0 at its end, -1 after telling. */
ssize_t root_source_read(struct root_source *source, void *data, size_t data_bytes);

#endif
