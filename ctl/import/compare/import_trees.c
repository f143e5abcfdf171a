#include "ctl/import/compare/import_trees.h"

#include "ctl/image/transfer/image_fetch.h"
#include "ctl/import/common/import_boot.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/codec/content_ref.h"
#include "proto/codec/file_choice.h"
#include "proto/codec/manifest.h"
#include "proto/diag/codes/site.h"
#include "proto/wording/event_text.h"

#include <errno.h>
#include <string.h>

#define NAMED_MAX   20         /* differing files that are named */
#define ASKED_BYTES (1u << 20) /* a larger file is not a configuration */

void import_trees_open(struct ctl *ctl, struct old *old, struct import_trees *ret_trees)
{
	struct import_trees *trees = ret_trees;
	bool is_given = import_boot_directory(old->im, NULL) != NULL;

	*trees = (struct import_trees){.ctl = ctl,
		.old = old,
		.directory = import_boot_directory(old->im, old->tftp_root)};
	trees->result = image_lists_load(ctl, &trees->lists);
	if (trees->result != CTL_OK || !import_boot_has_image(old->im))
		return;
	if (trees->directory != NULL)
		trees->root = import_root_open(old, trees->directory);
	/* The directory is often only on the old server, which is an error only if it was named. */
	if (trees->root == NULL && is_given)
		trees->result = image_refuse_read(ctl, trees->directory, errno);
	else if (trees->root == NULL)
		ctl_note(ctl,
			"the old TFTP server's files cannot be read here, and are not compared. "
			"Name a copy of them with --tftp-root DIR");
}

struct tree_check {
	struct import_trees *trees;
	const struct import_tree *tree;
	struct strbuf text;
	size_t count;
};

static void add_difference(
	struct tree_check *check, const char *verb, const char *name, const char *detail)
{
	struct import *im = check->trees->old->im;
	char clean[2 * MANIFEST_PATH_MAX];
	const char *key = import_text(im, "%p %s", (const void *)check->tree, name);

	if (import_is_new(im, "differing name", key) && check->count++ < NAMED_MAX)
		strbuf_item(&check->text, ", ", "%s %s", verb,
			event_text_clean(
				detail != NULL ? import_text(im, "%s (%s)", name, detail) : name,
				clean, sizeof clean));
}

/* Whether a configuration in another letter case is served depends on its text, so a node is asked. */
static bool is_sent_for(
	const struct tree_check *check, const Pxe__ImageFile *file, const char *name)
{
	char path[MANIFEST_PATH_MAX + 1], error[IMAGE_FETCH_ERROR_BYTES];
	Pxe__ImageFile requested = *file;

	if (manifest_path_normalise(name, true, path, sizeof path) != 0 ||
		strcasecmp(file->path, path) != 0 || !manifest_path_is_miscased(file->path, path) ||
		file->bytes > ASKED_BYTES)
		return true;
	requested.path = path;
	char *data = mem_alloc(file->bytes + 1);
	const int result = image_fetch_read(check->trees->ctl, check->trees->lists.members,
		check->tree->version, &requested, data, error);

	free(data);
	return result == CTL_OK;
}

static void check_name(void *ctx, const char *name, const char *config)
{
	struct tree_check *check = ctx;
	const Pxe__ImageFile *file = import_trees_file(check->trees, check->tree, name);
	const uint8_t *old = import_root_find(check->trees->root, name);
	const int error = old == NULL ? errno : 0;
	const char *verb = NULL, *detail = NULL;

	if (error == EIO) {
		verb = "may differ in";
		detail = "it cannot be read here";
	} else if (old != NULL && file == NULL) {
		verb = "lacks";
	} else if (old != NULL && import_trees_differs(file, old)) {
		verb = "has other bytes in";
	} else if (old != NULL && !is_sent_for(check, file, name)) {
		verb = "may lack";
		detail = "no node sent the file in this letter case";
	} else if (old == NULL && file != NULL && strstr(name, "../") == NULL) {
		/* A loader may resolve ".." itself, so the old server need not have seen it. */
		verb = "also serves";
		detail = error == EACCES ? "its mode or owner hides it from the old server" : NULL;
		if (detail == NULL && config == NULL && strcmp(name, file->path) != 0)
			detail = import_text(check->trees->old->im, "stored as %s", file->path);
	}
	if (verb != NULL && detail == NULL && config != NULL)
		detail = import_text(check->trees->old->im, "named in %s", config);
	if (verb != NULL)
		add_difference(check, verb, name, detail);
}

static void check_gap(void *ctx, const char *path, const char *why)
{
	struct tree_check *check = ctx;

	add_difference(check, "may lack names below", path,
		import_text(check->trees->old->im, "it %s", why));
}

static const char *find_difference(struct import_trees *trees, const struct import_tree *tree)
{
	struct tree_check check = {.trees = trees, .tree = tree};

	for (size_t i = 0; i < tree->version->n_files; i++)
		check_name(&check, tree->version->files[i]->path, NULL);
	import_root_walk(trees->root, &(struct import_root_visitor){check_name, check_gap, &check});
	if (check.count == 0)
		return NULL;
	if (check.count > NAMED_MAX)
		strbuf_printf(&check.text, ", and differs in %zu more", check.count - NAMED_MAX);
	char *list = strbuf_take(&check.text);
	const char *text = import_text(trees->old->im, "image %s %s", tree->version->image, list);

	free(list);
	return text;
}

struct import_tree *import_trees_load(struct import_trees *trees, const char *reference)
{
	struct import *im = trees->old->im;
	struct import_tree *tree = import_get(im, "compared tree", reference, sizeof *tree);
	struct image_ref ref;
	char error[400];

	if (tree->version != NULL || tree->difference != NULL || trees->result != CTL_OK)
		return tree;
	if (trees->lists.images != NULL &&
		image_ref_parse(reference, &ref, error, sizeof error) == 0)
		tree->version = (Pxe__ImageVersion *)(uintptr_t)image_lists_find(
			&trees->lists, &ref, error, sizeof error);
	if (tree->version == NULL) {
		tree->difference = import_text(im, "there is no image %s", reference);
		return tree;
	}
	trees->result = image_list_fill(trees->ctl, trees->lists.members, tree->version);
	return tree;
}

const struct import_tree *import_trees_image(struct import_trees *trees, const char *reference)
{
	struct import_tree *tree = import_trees_load(trees, reference);

	if (tree->is_compared || tree->version == NULL || trees->result != CTL_OK)
		return tree;
	if (trees->root != NULL)
		tree->difference = find_difference(trees, tree);
	tree->is_compared = true;
	tree->next = trees->compared;
	trees->compared = tree;
	return tree;
}

const Pxe__ImageFile *import_trees_file(
	struct import_trees *trees, const struct import_tree *tree, const char *name)
{
	char path[CONTENT_PATH_MAX];
	struct content_ref ref;

	if (content_ref_normalise(name, true, path) != 0)
		return NULL;
	const Pxe__ImageFile *file =
		tree->version != NULL ? file_choice_find(tree->version, path) : NULL;

	/* A node takes a name that the tree lacks as IMAGE/PATH. */
	if (file != NULL || !content_ref_parse(path, &ref) ||
		image_lists_image(&trees->lists, ref.image) == NULL)
		return file;
	path[strcspn(path, "/")] = '\0';
	tree = import_trees_load(trees, path);
	if (tree->version == NULL)
		return NULL;
	return file_choice_find(tree->version, ref.file);
}

bool import_trees_differs(const Pxe__ImageFile *file, const uint8_t sha256[32])
{
	return file->sha256.len != 32 || memcmp(file->sha256.data, sha256, 32) != 0;
}

static bool has_files_below(const struct import_tree *tree, const char *path)
{
	const size_t bytes = strlen(path);

	for (size_t i = 0; tree->version != NULL && i < tree->version->n_files; i++)
		if (bytes == 0 || (strncasecmp(tree->version->files[i]->path, path, bytes) == 0 &&
					  tree->version->files[i]->path[bytes] == '/'))
			return true;
	return false;
}

bool import_trees_has_directory(struct import_trees *trees, const char *name)
{
	char path[CONTENT_PATH_MAX];
	struct content_ref ref;

	if (content_ref_normalise(name, true, path) != 0)
		return false;
	if (has_files_below(import_trees_load(trees, IMPORT_BOOT_IMAGE), path))
		return true;
	if (content_ref_parse_folder(path, &ref) != 0)
		return false;
	path[strcspn(path, "/")] = '\0';
	return has_files_below(import_trees_load(trees, path), ref.file);
}

/* Reading the old root spares a request for each file. */
static char *read_from_root(const struct import_trees *trees, const Pxe__ImageFile *file)
{
	const uint8_t *sha256 =
		trees->root != NULL ? import_root_find(trees->root, file->path) : NULL;
	char *text;
	size_t bytes;

	if (sha256 == NULL || import_trees_differs(file, sha256) ||
		file_read(import_text(trees->old->im, "%s/%s", trees->directory, file->path),
			ASKED_BYTES, &text, &bytes) != 0)
		return NULL;
	return text;
}

char *import_trees_read_text(struct import_trees *trees, const Pxe__ImageFile *file)
{
	char error[IMAGE_FETCH_PEEK_ERROR_BYTES];

	if (file->bytes == 0 || file->bytes > ASKED_BYTES)
		return NULL;
	char *text = read_from_root(trees, file);

	if (text == NULL && !trees->is_unreachable) {
		text = mem_calloc(file->bytes + 1, 1);
		trees->is_unreachable = !image_fetch_peek(
			trees->ctl, trees->lists.members, file, text, file->bytes, error);
		if (trees->is_unreachable)
			ctl_note(trees->ctl,
				"some files are not searched for the old server's address: %s",
				error);
	}
	if (text != NULL && strlen(text) == file->bytes)
		return text;
	free(text);
	return NULL;
}
