/* ctl/image/transfer/loaders.h: the boot programs that Debian's packages bring, and the images that are made of
 * them; the paths are those that the nodes' built-in tables of loaders name. */
#ifndef CTL_IMAGE_TRANSFER_LOADERS_H
#define CTL_IMAGE_TRANSFER_LOADERS_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

struct loader_file {
	/* A file; with '*' at the end of the last part: all that match; NULL: it comes from --from. */
	const char *source;
	const char *path; /* in the image; "" for a pattern: their own names */
	const char *package;
	bool optional; /* other packages' builds of it, or of other versions */
};

struct loader_image {
	const char *name;
	const char *help;
	const struct loader_file *files;
	size_t file_count;
};

/* By number; NULL past the last. */
const struct loader_image *loader_image_at(size_t index);
const struct loader_image *loader_image_find(const char *name);

/* Looks for a file that has a source: first in this installation, then where Debian and Ubuntu have it,
 * then where RHEL has it. The result for a pattern is a pattern. Blocks on the disk. */
bool loader_file_locate(const struct loader_file *file, char ret_path[PATH_MAX]);

#endif
