#include "ctl/image/transfer/image_guard.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/media/sniff.h"
#include "ctl/image/transfer/image_fetch.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/image/transfer/loaders.h"
#include "proto/base/mem.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define GUARD_TEXT_BYTES 1000
#define SYSTEM_FILES_MIN 100 /* so many files were not downloaded one by one */

struct guard {
	struct ctl *ctl;
	const Pxe__ImageVersion *next, *current;
	enum sniff *sniffs; /* parallel to next->files */
	size_t suspect_count;
	struct image_lists lists;
};

static int compare_path(const void *path, const void *file)
{
	return strcmp(path, (*(const Pxe__ImageFile *const *)file)->path);
}

static const Pxe__ImageFile *find_file(const Pxe__ImageVersion *version, const char *path)
{
	Pxe__ImageFile **found = version->n_files == 0
					 ? NULL
					 : bsearch(path, version->files, version->n_files,
						   sizeof(Pxe__ImageFile *), compare_path);

	return found != NULL ? *found : NULL;
}

static bool has_page_name(const Pxe__ImageFile *file)
{
	return fnmatch("*.?(x)htm?(l)", file->path, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

/* Of the current version. A file that cannot be read counts as content. */
static bool is_content(const struct guard *guard, const Pxe__ImageFile *file, bool counts_text)
{
	char head[SNIFF_BYTES], error[IMAGE_FETCH_PEEK_ERROR_BYTES];
	size_t bytes = file->bytes < sizeof head ? (size_t)file->bytes : sizeof head;

	if (bytes == 0 || has_page_name(file))
		return false;
	if (!image_fetch_peek(guard->ctl, guard->lists.members, file, head, bytes, error))
		return true;
	return sniff_head(head, bytes) == SNIFF_CONTENT &&
	       (counts_text || memchr(head, '\0', bytes) != NULL);
}

static bool describe(
	const struct guard *guard, size_t index, const char *old, uint64_t bytes, char *ret_text)
{
	char size[SHOW_BYTES];

	snprintf(ret_text, GUARD_TEXT_BYTES,
		"%.255s is %s, and would replace %.255s (%s) of image %.63s. Machines that need "
		"it may no longer boot; check where the file came from.",
		guard->next->files[index]->path, sniff_name(guard->sniffs[index]), old,
		show_size(bytes, size), guard->next->image);
	return true;
}

static bool overwrites_content(const struct guard *guard, char *ret_text)
{
	for (size_t i = 0; i < guard->next->n_files; i++) {
		const Pxe__ImageFile *file = guard->next->files[i];
		const Pxe__ImageFile *old = find_file(guard->current, file->path);
		/* The next version of a system often has emptied logs, package lists or a machine-id. */
		bool counts_text =
			guard->sniffs[i] != SNIFF_EMPTY || guard->next->n_files < SYSTEM_FILES_MIN;

		if (guard->sniffs[i] != SNIFF_CONTENT && old != NULL &&
			memcmp(old->sha256.data, file->sha256.data, file->sha256.len) != 0 &&
			is_content(guard, old, counts_text))
			return describe(guard, i, old->path, old->bytes, ret_text);
	}
	return false;
}

/* The index of a suspect file that may stand for a file of another name; SIZE_MAX: none. A tree has
 * pages and empty files of its own, unless it consists of nothing else. */
static size_t find_substitute(const struct guard *guard)
{
	size_t found = SIZE_MAX;

	if (guard->suspect_count == guard->next->n_files)
		return 0;
	for (size_t i = 0; i < guard->next->n_files; i++) {
		const char *path = guard->next->files[i]->path;

		if (strchr(path, '/') != NULL)
			return SIZE_MAX;
		if (guard->sniffs[i] != SNIFF_CONTENT && find_file(guard->current, path) == NULL)
			found = i;
	}
	return found;
}

static bool displaces_content(const struct guard *guard, char *ret_text)
{
	const Pxe__ImageVersion *current = guard->current;
	size_t index = find_substitute(guard);

	if (index == SIZE_MAX)
		return false;
	if (current->list_files != 0) /* its list could not be downloaded */
		return describe(guard, index, "the files", current->bytes, ret_text);
	for (size_t i = 0; i < current->n_files; i++) {
		const Pxe__ImageFile *old = current->files[i];

		if (find_file(guard->next, old->path) == NULL && is_content(guard, old, true))
			return describe(guard, index, old->path, old->bytes, ret_text);
	}
	return false;
}

static int load_current(struct guard *guard, const char *name)
{
	struct image_ref ref = {.previous = false};
	char error[256];
	int result = image_lists_load_one(guard->ctl, name, &guard->lists);

	if (result != CTL_OK)
		return result;
	snprintf(ref.name, sizeof ref.name, "%s", name);
	guard->current = image_lists_find(&guard->lists, &ref, error, sizeof error);
	if (guard->current == NULL)
		return CTL_OK;
	result = client_objects(
		guard->ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, NULL, &guard->lists.members);
	if (result == CTL_OK)
		image_list_try(guard->ctl, &guard->lists, guard->current);
	return result;
}

static int check(struct ctl *ctl, const struct image_files *files, bool asks, bool *ret_replaces)
{
	const Pxe__ImageVersion *next = files->version;
	struct guard guard = {
		.ctl = ctl, .next = next, .sniffs = mem_calloc(next->n_files, sizeof(enum sniff))};
	char text[GUARD_TEXT_BYTES];

	for (size_t i = 0; i < next->n_files; i++) {
		guard.sniffs[i] = sniff_path(files->sources[i]);
		guard.suspect_count += guard.sniffs[i] != SNIFF_CONTENT;
	}
	int result = guard.suspect_count > 0 ? load_current(&guard, next->image) : CTL_OK;
	*ret_replaces = result == CTL_OK && guard.current != NULL &&
			(overwrites_content(&guard, text) || displaces_content(&guard, text));
	if (*ret_replaces) {
		if (asks && !ctl->yes)
			result = (int)ctl_confirm(ctl, text);
		else
			ctl_warn(ctl, NULL, "%s", text);
	} else if (result == CTL_OK && asks && guard.suspect_count > 0 &&
		   guard.suspect_count == next->n_files) {
		ctl_note(ctl, "warning: %s is %s", next->files[0]->path,
			sniff_name(guard.sniffs[0]));
	}
	free(guard.sniffs);
	return result;
}

/* ---- boot loaders */

static bool can_ask(const struct ctl *ctl)
{
	return !ctl->yes && isatty(STDIN_FILENO);
}

/* Returns the first loader that the current version has and the next one lacks, or NULL. */
static const char *find_lost_loader(const struct guard *guard, const struct loader_image *image)
{
	for (size_t i = 0; guard->current != NULL && i < image->file_count; i++) {
		const char *path = image->files[i].path;

		if (!image->files[i].optional && find_file(guard->current, path) != NULL &&
			(guard->next == NULL || find_file(guard->next, path) == NULL))
			return path;
	}
	return NULL;
}

int image_guard_loaders(struct ctl *ctl, const char *name, const Pxe__ImageVersion *next)
{
	const struct loader_image *image = loader_image_find(name);
	struct guard guard = {.ctl = ctl, .next = next};
	char text[GUARD_TEXT_BYTES];

	/* Memtest86+ is a system: only the profiles that name it need it. */
	if (image == NULL || strcmp(name, "memtest") == 0)
		return CTL_OK;
	int result = load_current(&guard, name);
	const char *lost = result == CTL_OK ? find_lost_loader(&guard, image) : NULL;
	if (lost == NULL)
		return result;
	snprintf(text, sizeof text,
		"image %s holds boot loaders (%s). Without its file %s, machines that need it "
		"cannot boot; to restore it: pxectl image add-loaders %s",
		name, image->help, lost, name);
	if (can_ask(ctl))
		return (int)ctl_confirm(ctl, text);
	ctl_note(ctl, "warning: %s", text);
	return CTL_OK;
}

int image_guard_confirm(struct ctl *ctl, const struct image_files *files)
{
	bool has_asked = false;
	int result = check(ctl, files, true, &has_asked);

	/* Without a terminal, image_needs_warn() names the missing loaders after the push. */
	if (result != CTL_OK || has_asked || !can_ask(ctl))
		return result;
	return image_guard_loaders(ctl, files->version->image, files->version);
}

int image_guard_warn(struct ctl *ctl, const struct image_files *files, bool *ret_has_warned)
{
	return check(ctl, files, false, ret_has_warned);
}
