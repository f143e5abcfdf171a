/* node/files/nfs/nfs_tree.h: the files of an image's version as folders, each node with a number.
 *
 * Pure but for the heap. A version never changes and all nodes of the cluster have the same list of
 * its files, so the numbers, which clients hold for as long as they run, are the same on all of
 * them and in all times: **the order below must never change**. 0 is the top; then come the
 * children of 0, of 1, ..., those of one folder together, by the bytes of their names.
 */
#ifndef NODE_FILES_NFS_NFS_TREE_H
#define NODE_FILES_NFS_NFS_TREE_H

#include "proto/msg/records.pb-c.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NFS_ID_BYTES  16u
#define NFS_TREE_TOP  0u
#define NFS_TREE_NONE UINT32_MAX

struct nfs_node {
	const char *name; /* not ended by a NUL */
	uint16_t name_bytes;
	bool is_folder;
	uint32_t parent;             /* of the top: itself */
	uint32_t child, child_count; /* of a folder: the first one, and how many */
	uint32_t folder_count;       /* among them */
	uint64_t bytes;              /* of a file, as the next */
	uint8_t sha256[32];
};

struct nfs_tree {
	uint8_t id[NFS_ID_BYTES]; /* the version's digest begins with it */
	uint64_t created_ms, bytes;
	struct nfs_node *nodes;
	uint32_t count;
	char *names;
};

/* The version needs to live no longer than the call. Never NULL. */
struct nfs_tree *nfs_tree_new(const Pxe__ImageVersion *version);
void nfs_tree_free(struct nfs_tree *tree);
/* NFS_TREE_NONE: there is none. `folder` may be a file, which has no children. */
uint32_t nfs_tree_child(
	const struct nfs_tree *tree, uint32_t folder, const char *name, size_t name_bytes);
/* "FOLDER/FOLDER", from the top; "": the top. */
uint32_t nfs_tree_find(const struct nfs_tree *tree, const char *path);

#endif
