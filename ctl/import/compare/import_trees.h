/* ctl/import/compare/import_trees.h: the files of the old TFTP root and of the cluster's images, for
 * `import --compare`. Blocks on the disk and the network, once for each tree and configuration file.
 */
#ifndef CTL_IMPORT_COMPARE_IMPORT_TREES_H
#define CTL_IMPORT_COMPARE_IMPORT_TREES_H

#include "ctl/image/transfer/image_list.h"
#include "ctl/import/compare/import_root.h"

struct import_trees {
	struct ctl *ctl;
	struct old *old;
	const char *directory;    /* of the old root; NULL: unknown */
	struct import_root *root; /* NULL if the directory cannot be read */
	struct image_lists lists;
	const struct import_tree *compared; /* the images that clients have as their trees */
	bool is_unreachable;                /* no node sent the text of a file */
	int result; /* CTL_OK, or the exit code of an error that was printed */
};

struct import_tree {
	Pxe__ImageVersion *version; /* NULL: the cluster has no such image */
	const char *difference;     /* from the old root; NULL: none. */
	bool is_compared;
	const struct import_tree *next; /* of the compared ones */
};

/* Sets ret_trees->result. */
void import_trees_open(struct ctl *ctl, struct old *old, struct import_trees *ret_trees);
/* The image NAME or NAME@DIGITS. The result is never NULL, and belongs to the import. */
struct import_tree *import_trees_load(struct import_trees *trees, const char *reference);
/* The same for an image that stands for the old root, with which it is compared. */
const struct import_tree *import_trees_image(struct import_trees *trees, const char *reference);
/* The file that a node sends to a client of this tree for a requested name, or NULL. */
const Pxe__ImageFile *import_trees_file(
	struct import_trees *trees, const struct import_tree *tree, const char *name);
bool import_trees_differs(const Pxe__ImageFile *file, const uint8_t sha256[32]);
/* Has the TFTP root, or the image that the name begins with, files below this name? */
bool import_trees_has_directory(struct import_trees *trees, const char *name);
/* Returns the text of an image's file, which the caller frees. NULL: it is large, binary or unavailable. */
char *import_trees_read_text(struct import_trees *trees, const Pxe__ImageFile *file);

#endif
