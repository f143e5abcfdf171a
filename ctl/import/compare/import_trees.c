#include "ctl/import/compare/import_trees.h"

#include "ctl/image/transfer/image_diff.h"
#include "ctl/image/transfer/image_fetch.h"
#include "ctl/import/common/import_boot.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/site.h"

#include <ctype.h>
#include <string.h>

#define NAMED_MAX  3     /* differing files that are named */
#define TEXT_BYTES 65536 /* of a configuration that are searched */

/* The directory is often only on the old server, so a failure is not an error of the command. */
static void read_root(struct import_trees *trees)
{
	struct ctl silent = *trees->ctl;

	silent.quiet = true;
	silent.err = fopen("/dev/null", "we");
	if (silent.err == NULL)
		return;
	(void)image_files_read(&silent, IMPORT_BOOT_IMAGE, trees->directory, &trees->root);
	fclose(silent.err);
}

void import_trees_open(struct ctl *ctl, struct old *old, struct import_trees *ret_trees)
{
	struct import_trees *trees = ret_trees;
	bool is_given = import_boot_directory(old->im, NULL) != NULL;

	*trees = (struct import_trees){.ctl = ctl,
		.old = old,
		.directory = import_boot_directory(old->im, old->tftp_root)};
	/* The cluster may have the site's own iPXE from an earlier import. */
	if (old->replaces_ipxe)
		trees->result = image_lists_load(ctl, &trees->lists);
	if (!import_boot_has_image(old->im))
		return;
	if (is_given)
		trees->result =
			image_files_read(ctl, IMPORT_BOOT_IMAGE, trees->directory, &trees->root);
	else if (trees->directory != NULL)
		read_root(trees);
	if (!is_given && trees->root.version == NULL)
		ctl_note(ctl,
			"the old TFTP server's files cannot be read here, and are not compared. "
			"Name a copy of them with --tftp-root DIR");
	if (trees->result == CTL_OK)
		trees->result = image_lists_load(ctl, &trees->lists);
}

void import_trees_close(struct import_trees *trees)
{
	image_files_fini(&trees->root);
}

static const char *find_difference(const struct import_trees *trees, Pxe__ImageVersion *version)
{
	struct import *im = trees->old->im;
	const char *text = NULL;
	size_t count, found = 0;
	struct image_diff_line *lines = image_diff(trees->root.version, version, &count);

	for (size_t i = 0; i < count; i++) {
		if (lines[i].before == NULL || found++ >= NAMED_MAX)
			continue;
		text = import_text(im, "%s%s %s %s", text != NULL ? text : "image ",
			text != NULL ? "," : version->image,
			lines[i].after == NULL ? "lacks" : "has other bytes in",
			lines[i].before->path);
	}
	free(lines);
	return found > NAMED_MAX
		       ? import_text(im, "%s, and differs in %zu more", text, found - NAMED_MAX)
		       : text;
}

const struct import_tree *import_trees_image(struct import_trees *trees, const char *reference)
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
	if (trees->result == CTL_OK && trees->root.version != NULL)
		tree->difference = find_difference(trees, tree->version);
	return tree;
}

static int by_path(const void *path, const void *file)
{
	return strcmp(path, (*(Pxe__ImageFile *const *)file)->path);
}

const Pxe__ImageFile *import_trees_file(const Pxe__ImageVersion *version, const char *path)
{
	if (version == NULL || version->n_files == 0)
		return NULL;
	Pxe__ImageFile *const *found =
		bsearch(path, version->files, version->n_files, sizeof(Pxe__ImageFile *), by_path);
	return found != NULL ? *found : NULL;
}

static bool has_word(const char *text, const char *word)
{
	for (const char *at = text; word[0] != '\0' && (at = strstr(at, word)) != NULL; at++)
		if ((at == text || !isalnum((unsigned char)at[-1])) &&
			!isalnum((unsigned char)at[strlen(word)]))
			return true;
	return false;
}

static void check_words(const struct import_trees *trees, const char *path, const char *text)
{
	const char *root = trees->old->tftp_root;

	for (const struct old_names *at = trees->old->replaced; at != NULL; at = at->next)
		if (strcmp(at->name, "none") != 0 && has_word(text, at->name))
			ctl_caution(trees->ctl, CODE(import_old_reference),
				"%s contains the old server's address %s. Machines still depend on "
				"that server for whatever they load from there",
				path, at->name);
	if (root != NULL && strlen(root) > 1 && strstr(text, root) != NULL)
		ctl_caution(trees->ctl, CODE(import_old_reference),
			"%s contains the path of the old TFTP root. The cluster serves files only "
			"under names that are relative to it",
			path);
}

void import_trees_check_text(struct import_trees *trees, const Pxe__ImageFile *file)
{
	size_t bytes = file->bytes < TEXT_BYTES ? (size_t)file->bytes : TEXT_BYTES;
	bool *is_checked =
		import_get(trees->old->im, "checked text", file->path, sizeof *is_checked);
	char error[IMAGE_FETCH_PEEK_ERROR_BYTES];

	if (*is_checked || bytes == 0 || trees->is_unreachable)
		return;
	*is_checked = true;
	char *text = mem_calloc(bytes + 1, 1);
	trees->is_unreachable =
		!image_fetch_peek(trees->ctl, trees->lists.members, file, text, bytes, error);
	if (trees->is_unreachable)
		ctl_note(trees->ctl,
			"configurations are not searched for the old server's address: %s", error);
	else
		check_words(trees, file->path, text);
	free(text);
}
