/* ctl/serve/serve_isos.h: the ISOs in a directory and its subdirectories, by their names. Blocks on the
 * disk. */
#ifndef CTL_SERVE_SERVE_ISOS_H
#define CTL_SERVE_SERVE_ISOS_H

#include "ctl/cli/ctl.h"

struct serve_isos {
	/* Heap. Each begins with the directory's path and a slash. Within a directory they are sorted
	 * by name, with its own files before those of its subdirectories. */
	char **paths;
	size_t count;
	bool has_plain_at_top; /* a file of the directory itself is named *.iso */
};

/* Is the file named like a compressed ISO, such as tool.iso.xz or tool.iso.7z? Pure. */
bool serve_isos_is_compressed_name(const char *path);

/* Follows symbolic links, skips hidden names, and warns of a subdirectory that cannot be read. CTL_OK,
 * or an exit code after printing the error. Call serve_isos_fini() in every case. */
int serve_isos_find(const struct ctl *ctl, const char *directory, struct serve_isos *ret_isos);
void serve_isos_fini(struct serve_isos *isos);

#endif
