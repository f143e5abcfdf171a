#include "node/files/nfs/nfs_trees.h"

#include "node/files/content/content_version.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(NFS_PATH_MAX == CONTENT_PATH_MAX, "a path of a MOUNT is one of the content's");

struct slot {
	struct nfs_tree *tree; /* NULL: free */
	struct content_version version;
	unsigned users;
	uint64_t used;   /* tick of the last use */
	bool was_read;   /* since the cluster was told so, */
	uint64_t told_s; /* then; 0: never */
};

struct nfs_trees {
	struct content_source *content;
	pthread_mutex_t
		lock; /* of all that follows; held while a tree is made, so that it is made once */
	struct slot slot[NFS_TREES_MAX];
	uint64_t tick;
	uint64_t nodes; /* of all trees */
};

struct nfs_trees *nfs_trees_new(struct content_source *content)
{
	struct nfs_trees *trees = mem_calloc(1, sizeof *trees);
	assert(content != NULL);
	pthread_mutex_init(&trees->lock, NULL);
	trees->content = content;
	return trees;
}

void nfs_trees_free(struct nfs_trees *trees)
{
	if (trees == NULL)
		return;
	for (size_t i = 0; i < NFS_TREES_MAX; i++) {
		assert(trees->slot[i].users == 0);
		nfs_tree_free(trees->slot[i].tree);
	}
	pthread_mutex_destroy(&trees->lock);
	free(trees);
}

static struct slot *find(struct nfs_trees *trees, const uint8_t id[NFS_ID_BYTES])
{
	for (size_t i = 0; i < NFS_TREES_MAX; i++)
		if (trees->slot[i].tree != NULL &&
			memcmp(trees->slot[i].tree->id, id, NFS_ID_BYTES) == 0)
			return &trees->slot[i];
	return NULL;
}

/* Not of a version that is gone. */
static bool is_to_tell(const struct slot *slot, uint64_t now_s)
{
	return slot->tree != NULL && slot->was_read && slot->version.image[0] != '\0' &&
	       (slot->told_s == 0 || now_s >= slot->told_s + NFS_TREES_TELL_S);
}

size_t nfs_trees_get_read(
	struct nfs_trees *trees, uint64_t now_s, uint8_t ret_digest[NFS_TREES_MAX][32])
{
	size_t count = 0;
	if (pthread_mutex_trylock(&trees->lock) != 0)
		return 0;
	for (size_t i = 0; i < NFS_TREES_MAX; i++)
		if (is_to_tell(&trees->slot[i], now_s))
			memcpy(ret_digest[count++], trees->slot[i].version.digest, 32);
	pthread_mutex_unlock(&trees->lock);
	return count;
}

void nfs_trees_read_told(
	struct nfs_trees *trees, uint64_t now_s, uint8_t digest[][32], size_t count)
{
	if (pthread_mutex_trylock(&trees->lock) != 0)
		return; /* then it is told once more */
	for (size_t i = 0; i < count; i++) {
		struct slot *slot = find(trees, digest[i]);
		if (slot == NULL)
			continue;
		slot->was_read = false;
		slot->told_s = now_s;
	}
	pthread_mutex_unlock(&trees->lock);
}

/* ---- under the lock */

static void drop(struct nfs_trees *trees, struct slot *slot)
{
	trees->nodes -= slot->tree->count;
	nfs_tree_free(slot->tree);
	*slot = (struct slot){0};
}

/* The one that was not used for longest; NULL: clients use them all. */
static struct slot *oldest(struct nfs_trees *trees)
{
	struct slot *found = NULL;
	for (size_t i = 0; i < NFS_TREES_MAX; i++) {
		struct slot *slot = &trees->slot[i];
		if (slot->tree != NULL && slot->users == 0 &&
			(found == NULL || slot->used < found->used))
			found = slot;
	}
	return found;
}

static struct slot *find_free(struct nfs_trees *trees)
{
	for (size_t i = 0; i < NFS_TREES_MAX; i++)
		if (trees->slot[i].tree == NULL)
			return &trees->slot[i];
	struct slot *slot = oldest(trees);
	if (slot != NULL)
		drop(trees, slot);
	return slot;
}

static struct slot *make(struct nfs_trees *trees, const struct content_version *version)
{
	Pxe__ImageVersion *record = content_version_load(trees->content, version);
	struct slot *slot = record == NULL ? NULL : find_free(trees), *other;
	if (slot != NULL) {
		slot->tree = nfs_tree_new(record);
		slot->version = *version;
		slot->users = 1; /* it is not the one to go */
		trees->nodes += slot->tree->count;
		while (trees->nodes > NFS_TREES_NODES_MAX && (other = oldest(trees)) != NULL)
			drop(trees, other);
		slot->users = 0;
	}
	pxe__image_version__free_unpacked(record, NULL);
	return slot;
}

static const struct nfs_tree *take(struct nfs_trees *trees, struct slot *slot)
{
	if (slot == NULL)
		return NULL;
	slot->users++;
	slot->used = ++trees->tick;
	slot->was_read = true;
	return slot->tree;
}

/* ---- struct nfs_source */

static const struct nfs_tree *of_id(void *ctx, const uint8_t id[NFS_ID_BYTES], bool *ret_is_coming)
{
	struct nfs_trees *trees = ctx;
	struct content_version version;
	bool exists = false;
	pthread_mutex_lock(&trees->lock);
	struct slot *slot = find(trees, id);
	if (slot != NULL && !content_version_exists(trees->content, &slot->version)) {
		slot->version = (struct content_version){0};
		slot = NULL; /* there may be the same files by another name */
	}
	if (slot == NULL)
		exists = content_version_of_digest(trees->content, id, NFS_ID_BYTES, &version) == 0;
	if (exists) {
		slot = find(trees, id);
		if (slot != NULL)
			slot->version = version;
		else
			slot = make(trees, &version);
	}
	const struct nfs_tree *tree = take(trees, slot);
	pthread_mutex_unlock(&trees->lock);
	*ret_is_coming = exists && tree == NULL;
	return tree;
}

static const struct nfs_tree *of_path(
	void *ctx, const char *path, char ret_folder[NFS_PATH_MAX], bool *ret_is_coming)
{
	struct nfs_trees *trees = ctx;
	struct content_version version;
	if (content_version_find(trees->content, path, &version, ret_folder) != 0)
		return NULL;
	return of_id(trees, version.digest, ret_is_coming);
}

static void release(void *ctx, const struct nfs_tree *tree)
{
	struct nfs_trees *trees = ctx;
	pthread_mutex_lock(&trees->lock);
	struct slot *slot = find(trees, tree->id);
	assert(slot != NULL && slot->tree == tree && slot->users > 0);
	slot->users--;
	pthread_mutex_unlock(&trees->lock);
}

static void each_image(void *ctx, bool (*visit)(void *visit_ctx, const char *name), void *visit_ctx)
{
	content_version_each_image(((struct nfs_trees *)ctx)->content, visit, visit_ctx);
}

void nfs_trees_source(struct nfs_trees *trees, struct nfs_source *ret_source)
{
	*ret_source = (struct nfs_source){.ctx = trees,
		.of_id = of_id,
		.of_path = of_path,
		.release = release,
		.each_image = each_image};
}
