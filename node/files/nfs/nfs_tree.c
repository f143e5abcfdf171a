#include "node/files/nfs/nfs_tree.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* A node that is to be taken apart yet: the files below it, which stand together in the list. */
struct part {
	size_t first, end;
	size_t at; /* where names begin in their paths */
};

struct building {
	struct nfs_tree *tree;
	const Pxe__ImageVersion *version; /* its files are sorted by path */
	const char **paths;               /* in tree->names */
	struct part *parts;               /* of each node */
	size_t part_count;
};

static int compare_names(const char *a, size_t a_bytes, const char *b, size_t b_bytes)
{
	int order = memcmp(a, b, a_bytes < b_bytes ? a_bytes : b_bytes);
	return order != 0 ? order : (a_bytes > b_bytes) - (a_bytes < b_bytes);
}

static struct nfs_node *add(struct building *building, struct part part)
{
	ARRAY_PUSH(building->parts, building->part_count, part);
	return ARRAY_APPEND(building->tree->nodes, building->tree->count);
}

/* The child that begins with the file `first`; returns the first file behind it. */
static size_t add_child(struct building *building, uint32_t folder, size_t first)
{
	const struct part *outer = &building->parts[folder];
	const char *name = building->paths[first] + outer->at;
	size_t bytes = strcspn(name, "/"), end = first + 1, last = outer->end;
	struct part part = {.first = first, .at = outer->at + bytes + 1};
	bool is_folder = name[bytes] == '/';
	while (is_folder && end < last &&
		strncmp(building->paths[end] + outer->at, name, bytes + 1) == 0)
		end++;
	part.end = end;
	struct nfs_node *node = add(building, part);
	node->name = name;
	node->name_bytes = (uint16_t)bytes;
	node->is_folder = is_folder;
	node->parent = folder;
	if (!is_folder) {
		const Pxe__ImageFile *file = building->version->files[first];
		node->bytes = file->bytes;
		if (file->sha256.len == sizeof node->sha256)
			memcpy(node->sha256, file->sha256.data, sizeof node->sha256);
	}
	return end;
}

struct child {
	struct nfs_node node;
	struct part part;
};

static int compare_children(const void *a, const void *b)
{
	const struct nfs_node *left = &((const struct child *)a)->node;
	const struct nfs_node *right = &((const struct child *)b)->node;
	return compare_names(left->name, left->name_bytes, right->name, right->name_bytes);
}

/* Paths are in the order of their bytes, where "a-b" comes before "a/b": names are not. */
static void sort_children(struct building *building, const struct nfs_node *folder)
{
	struct nfs_node *nodes = &building->tree->nodes[folder->child];
	struct part *parts = &building->parts[folder->child];
	size_t count = folder->child_count;
	bool sorted = true;
	for (size_t i = 1; i < count && sorted; i++)
		sorted = compare_names(nodes[i - 1].name, nodes[i - 1].name_bytes, nodes[i].name,
				 nodes[i].name_bytes) < 0;
	if (sorted)
		return;
	struct child *children = mem_calloc(count, sizeof *children);
	for (size_t i = 0; i < count; i++)
		children[i] = (struct child){nodes[i], parts[i]};
	qsort(children, count, sizeof *children, compare_children);
	for (size_t i = 0; i < count; i++) {
		nodes[i] = children[i].node;
		parts[i] = children[i].part;
	}
	free(children);
}

static void take_apart(struct building *building, uint32_t number)
{
	struct nfs_tree *tree = building->tree;
	const struct part part = building->parts[number];
	uint32_t first = tree->count, folders = 0;
	for (size_t file = part.first; file < part.end;) {
		file = add_child(building, number, file);
		folders += tree->nodes[tree->count - 1].is_folder;
	}
	struct nfs_node *folder = &tree->nodes[number];
	folder->child = first;
	folder->child_count = tree->count - first;
	folder->folder_count = folders;
	sort_children(building, folder);
}

static void copy_paths(struct building *building)
{
	const Pxe__ImageVersion *version = building->version;
	size_t bytes = 1;
	for (size_t i = 0; i < version->n_files; i++)
		bytes += strlen(version->files[i]->path) + 1;
	char *at = building->tree->names = mem_alloc(bytes);
	building->paths = mem_calloc(version->n_files + 1, sizeof *building->paths);
	for (size_t i = 0; i < version->n_files; i++) {
		building->paths[i] = at;
		at = stpcpy(at, version->files[i]->path) + 1;
	}
}

struct nfs_tree *nfs_tree_new(const Pxe__ImageVersion *version)
{
	struct nfs_tree *tree = mem_calloc(1, sizeof *tree);
	struct building building = {.tree = tree, .version = version};
	assert(version->digest.len >= NFS_ID_BYTES);
	memcpy(tree->id, version->digest.data, NFS_ID_BYTES);
	tree->created_ms = version->created_ms;
	tree->bytes = version->bytes;
	copy_paths(&building);
	struct nfs_node *top = add(&building, (struct part){.end = version->n_files});
	top->name = "";
	top->is_folder = true;
	for (uint32_t i = 0; i < tree->count; i++)
		if (tree->nodes[i].is_folder)
			take_apart(&building, i);
	free(building.parts);
	free(building.paths);
	return tree;
}

void nfs_tree_free(struct nfs_tree *tree)
{
	if (tree == NULL)
		return;
	free(tree->nodes);
	free(tree->names);
	free(tree);
}

uint32_t nfs_tree_child(
	const struct nfs_tree *tree, uint32_t folder, const char *name, size_t name_bytes)
{
	assert(folder < tree->count);
	uint32_t low = tree->nodes[folder].child, high = low + tree->nodes[folder].child_count;
	while (low < high) {
		uint32_t middle = low + (high - low) / 2;
		const struct nfs_node *node = &tree->nodes[middle];
		int order = compare_names(name, name_bytes, node->name, node->name_bytes);
		if (order == 0)
			return middle;
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return NFS_TREE_NONE;
}

uint32_t nfs_tree_find(const struct nfs_tree *tree, const char *path)
{
	uint32_t number = NFS_TREE_TOP;
	while (*path != '\0' && number != NFS_TREE_NONE) {
		size_t bytes = strcspn(path, "/");
		number = nfs_tree_child(tree, number, path, bytes);
		path += bytes;
		path += *path == '/';
	}
	return number;
}
