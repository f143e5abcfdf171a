/* The files of an image as folders with numbers, which are the same at every node and for ever. */
#include "tests/unit/node/files/nfs/nfs_kit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

static const char *const paths[] = {"boot-x", "boot.cfg", "boot/grub/grub.cfg", "boot/initrd",
	"boot0", "live/filesystem.squashfs"};

static bool is_named(const struct nfs_node *node, const char *name)
{
	return node->name_bytes == strlen(name) && memcmp(node->name, name, node->name_bytes) == 0;
}

static struct nfs_tree *make(const char *const *files, size_t count)
{
	Pxe__ImageVersion *version = nfs_kit_version(7, files, count);
	struct nfs_tree *tree = nfs_tree_new(version);
	nfs_kit_version_free(version);
	return tree;
}

/* Clients hold these numbers while nodes are upgraded: this table must never change. */
static void numbers_are_by_folder_and_then_by_name(void **state)
{
	static const struct {
		const char *name;
		uint32_t parent;
		uint64_t bytes;
	} expected[] = {{"", 0, 0}, {"boot", 0, 0}, {"boot-x", 0, 1000}, {"boot.cfg", 0, 1001},
		{"boot0", 0, 1004}, {"live", 0, 0}, {"grub", 1, 0}, {"initrd", 1, 1003},
		{"filesystem.squashfs", 5, 1005}, {"grub.cfg", 6, 1002}};
	struct nfs_tree *tree = make(paths, 6);
	(void)state;
	assert_int_equal(tree->count, sizeof expected / sizeof expected[0]);
	for (uint32_t i = 0; i < tree->count; i++) {
		assert_true(is_named(&tree->nodes[i], expected[i].name));
		assert_int_equal(tree->nodes[i].parent, expected[i].parent);
		assert_int_equal(tree->nodes[i].bytes, expected[i].bytes);
		assert_int_equal(tree->nodes[i].is_folder, expected[i].bytes == 0);
		if (i > 0)
			assert_int_equal(nfs_tree_child(tree, expected[i].parent, expected[i].name,
						 strlen(expected[i].name)),
				i);
	}
	assert_int_equal(tree->nodes[0].folder_count, 2);
	assert_int_equal(tree->nodes[9].sha256[31], 3);
	nfs_tree_free(tree);
}

static void names_that_are_not_there_are_not_found(void **state)
{
	struct nfs_tree *tree = make(paths, 6);
	(void)state;
	assert_int_equal(nfs_tree_child(tree, 0, "boo", 3), NFS_TREE_NONE);
	assert_int_equal(nfs_tree_child(tree, 0, "boot1", 5), NFS_TREE_NONE);
	assert_int_equal(nfs_tree_child(tree, 0, "initrd", 6), NFS_TREE_NONE);
	assert_int_equal(nfs_tree_child(tree, 2, "x", 1), NFS_TREE_NONE);
	assert_int_equal(nfs_tree_find(tree, ""), 0);
	assert_int_equal(nfs_tree_find(tree, "boot/grub"), 6);
	assert_int_equal(nfs_tree_find(tree, "boot/grub/no"), NFS_TREE_NONE);
	nfs_tree_free(tree);
}

static void an_image_without_files_is_an_empty_folder(void **state)
{
	struct nfs_tree *tree = make(NULL, 0);
	(void)state;
	assert_int_equal(tree->count, 1);
	assert_int_equal(tree->nodes[0].child_count, 0);
	assert_int_equal(nfs_tree_child(tree, 0, "a", 1), NFS_TREE_NONE);
	nfs_tree_free(tree);
}

/* A system's tree that was pushed as files. */
static void hundred_thousands_of_files_are_found(void **state)
{
	enum { FILES = 300000 };
	char **many = calloc(FILES, sizeof *many);
	(void)state;
	for (int i = 0; i < FILES; i++) {
		many[i] = malloc(48);
		snprintf(many[i], 48, "usr/%03d/share/%06d", i / 1000, i);
	}
	struct nfs_tree *tree = make((const char *const *)many, FILES);
	assert_int_equal(tree->count, 1 + 1 + 300 + 300 + FILES);
	for (int i = 0; i < FILES; i += 997) {
		uint32_t node = nfs_tree_find(tree, many[i]);
		assert_int_not_equal(node, NFS_TREE_NONE);
		assert_int_equal(tree->nodes[node].bytes, 1000 + i);
	}
	nfs_tree_free(tree);
	for (int i = 0; i < FILES; i++)
		free(many[i]);
	free(many);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(numbers_are_by_folder_and_then_by_name),
		cmocka_unit_test(names_that_are_not_there_are_not_found),
		cmocka_unit_test(an_image_without_files_is_an_empty_folder),
		cmocka_unit_test(hundred_thousands_of_files_are_found),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
