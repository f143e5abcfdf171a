/* node/files/nfs/nfs_trees.h: the trees of the versions that clients use, made once and shared.
 *
 * Any thread. Whether a version may be seen is asked of the state at each call; a tree is kept
 * until others need its room. Clients of another node come with handles of versions that this one
 * was never asked for: they are found by their digest.
 */
#ifndef NODE_FILES_NFS_NFS_TREES_H
#define NODE_FILES_NFS_NFS_TREES_H

#include "node/files/content/content.h"
#include "node/files/nfs/nfs_answer.h"

#define NFS_TREES_MAX       64
#define NFS_TREES_TELL_S    3600u
#define NFS_TREES_NODES_MAX 2000000u /* some 200 MB; more only while clients read more at once */

struct nfs_trees;

struct nfs_trees *nfs_trees_new(struct content_source *content);
/* All trees must have been released. */
void nfs_trees_free(struct nfs_trees *trees);
/* Digests of the versions that were used since they were told of, NFS_TREES_TELL_S ago or never;
 * returns how many. None while a tree is being made: this never waits. */
size_t nfs_trees_get_read(
	struct nfs_trees *trees, uint64_t now_s, uint8_t ret_digest[NFS_TREES_MAX][32]);
void nfs_trees_read_told(
	struct nfs_trees *trees, uint64_t now_s, uint8_t digest[][32], size_t count);
/* For nfs_answer(). */
void nfs_trees_source(struct nfs_trees *trees, struct nfs_source *ret_source);

#endif
