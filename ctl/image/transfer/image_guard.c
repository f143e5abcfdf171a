#include "ctl/image/transfer/image_guard.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/image/media/sniff.h"
#include "ctl/image/transfer/image_fetch.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/image/transfer/loaders.h"
#include "node/boot/check/boot_files.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/image.h"
#include "proto/rule/profile/root_args.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define GUARD_TEXT_BYTES 1000
#define SYSTEM_FILES_MIN 100 /* so many files were not downloaded one by one */
/* A file that cannot be read is taken for binary if it has this size, and shrinks by this factor. */
#define BINARY_BYTES_MIN (16u << 10)
#define BINARY_SHRINK    16
#define KERNEL_NAMES     "@(*vmlinu[xz]*|linux|linux[-0-9]*|kernel|kernel-*|*-kernel*|bzImage*|Image)"
/* Files with these names are useless as text. */
#define BINARY_NAMES "@(initrd*|initramfs*|*.@(img|iso|squashfs|wim|efi|?(k)pxe|cpio|gz|xz|zst))"

struct guard {
	struct ctl *ctl;
	const Pxe__ImageVersion *next, *current;
	enum sniff *sniffs; /* parallel to next->files */
	size_t suspect_count;
	const char *const *sources; /* parallel to next->files */
	bool is_unreadable;         /* no node has served a file of the current version */
	struct image_lists lists;
	const bool *is_download; /* parallel to next->files */
	const Pxe__ObjectList *profiles, *settings;
	struct image_planned planned;
	char text[GUARD_TEXT_BYTES]; /* describes a replacement; empty if there is none */
};

/* What a file of the current version holds. */
enum content { CONTENT_NONE, CONTENT_TEXT, CONTENT_BINARY, CONTENT_UNKNOWN };

static bool has_page_name(const Pxe__ImageFile *file)
{
	return fnmatch("*.?(x)htm?(l)", file->path, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

/* Of the current version. */
static enum content content_of(struct guard *guard, const Pxe__ImageFile *file)
{
	char head[SNIFF_BYTES], error[IMAGE_FETCH_PEEK_ERROR_BYTES];
	size_t bytes = file->bytes < sizeof head ? (size_t)file->bytes : sizeof head;

	if (bytes == 0 || has_page_name(file))
		return CONTENT_NONE;
	guard->is_unreadable =
		guard->is_unreadable ||
		!image_fetch_peek(guard->ctl, guard->lists.members, file, head, bytes, error);
	if (guard->is_unreadable)
		return CONTENT_UNKNOWN;
	if (sniff_head(head, bytes) != SNIFF_CONTENT)
		return CONTENT_NONE;
	return sniff_head_is_text(head, bytes) ? CONTENT_TEXT : CONTENT_BINARY;
}

/* For the content of `old` if it cannot be read. Scripts must still be able to update their texts. */
static enum content guess_content(
	const struct guard *guard, size_t index, const Pxe__ImageFile *old)
{
	const bool has_shrunk = old->bytes >= BINARY_BYTES_MIN &&
				guard->next->files[index]->bytes <= old->bytes / BINARY_SHRINK;

	return guard->sniffs[index] != SNIFF_CONTENT || has_shrunk ? CONTENT_BINARY : CONTENT_TEXT;
}

/* How the configuration uses one file of the current version. The nodes ignore its letter case. */
struct usage {
	const struct guard *guard;
	const char *path;
	bool is_booted, is_kernel;
	bool has_system; /* a profile boots the image, and its system may load the file unnamed */
};

static void on_file(void *ctx, const char *path, enum boot_file_use use)
{
	struct usage *usage = ctx;

	usage->is_booted |= use != BOOT_FILE_IN_TEXT && strcasecmp(path, usage->path) == 0;
	usage->is_kernel |= use == BOOT_FILE_KERNEL && strcasecmp(path, usage->path) == 0;
}

static bool has_file(void *ctx, const char *path)
{
	return image_files_look_up(((const struct usage *)ctx)->guard->current, path) != NULL;
}

static struct usage usage_of_file(const struct guard *guard, const char *path)
{
	const char *image = guard->next->image;
	const struct loader_image *builtin = loader_image_find(image);
	const size_t stored = guard->profiles->n_profiles;
	struct usage usage = {.guard = guard, .path = path};
	const struct boot_files files = {image, on_file, has_file, &usage};

	for (size_t i = 0; builtin != NULL && i < builtin->file_count; i++)
		on_file(&usage, builtin->files[i].path, BOOT_FILE_LOADED);
	boot_files_of_settings(&files, guard->settings->settings);
	for (size_t i = 0; i < stored + guard->planned.count; i++) {
		const Pxe__Profile *profile = i < stored ? guard->profiles->profiles[i]
							 : guard->planned.profiles[i - stored];

		boot_files_of_profile(&files, profile);
		usage.is_booted |= strcmp(profile->disk_image, image) == 0;
		usage.has_system |= strcmp(profile->image, image) == 0;
	}
	return usage;
}

static bool has_name(const char *path, const char *pattern)
{
	return fnmatch(pattern, basename(path), FNM_EXTMATCH) == 0;
}

/* Scripts name their kernels too, and a download may precede its profile, so the name also counts. */
static bool is_kernel(const struct guard *guard, const char *path)
{
	return usage_of_file(guard, path).is_kernel || has_name(path, KERNEL_NAMES);
}

/* An iPXE script may replace any file, even a kernel. Another text, such as a configuration file, may
 * replace a binary file if it could work in that place. */
static bool may_be_intended(const struct guard *guard, size_t index, const Pxe__ImageFile *old)
{
	return guard->sniffs[index] == SNIFF_CONTENT &&
	       (sniff_path_is_ipxe_script(guard->sources[index]) ||
		       !(is_kernel(guard, old->path) ||
			       has_name(guard->next->files[index]->path, BINARY_NAMES)));
}

static void describe(struct guard *guard, size_t index, const char *old, uint64_t bytes, bool asks)
{
	char size[SHOW_BYTES];

	snprintf(guard->text, sizeof guard->text,
		"%.255s is %s, and %s %.255s (%s) of image %.63s%s",
		guard->next->files[index]->path,
		guard->sniffs[index] != SNIFF_CONTENT ? sniff_name(guard->sniffs[index])
						      : "plain text",
		asks ? "would replace" : "replaces", old, show_size(bytes, size),
		guard->next->image,
		asks ? ". Machines that need it may no longer boot; check where the file came from."
		     : "");
}

/* The suspect file `index` takes the place of `old`. Describes that if `old` has at least the content
 * `least`, and returns true if it also needs a confirmation. */
static bool judge(struct guard *guard, size_t index, const Pxe__ImageFile *old, enum content least)
{
	const struct usage usage = usage_of_file(guard, old->path);
	const bool is_guarded = guard->is_download[index] || usage.is_booted;
	const bool may_ask =
		(is_guarded || usage.has_system) && !may_be_intended(guard, index, old);

	/* One warning is enough, and reading a file costs a request. */
	if (!may_ask && guard->text[0] != '\0')
		return false;
	enum content content = content_of(guard, old);
	if (content == CONTENT_UNKNOWN)
		content = guess_content(guard, index, old);
	const bool asks = may_ask && (is_guarded || content == CONTENT_BINARY);

	if (content < least)
		return false;
	if (asks || guard->text[0] == '\0')
		describe(guard, index, old->path, old->bytes, asks);
	return asks;
}

/* Whether the file `index` is a text for which `old` is worth a request. A tree may have thousands of
 * edited texts, so a file that nothing names must also have lost half of its size. */
static bool is_suspect_text(const struct guard *guard, size_t index, const Pxe__ImageFile *old)
{
	return (guard->is_download[index] || guard->next->files[index]->bytes <= old->bytes / 2 ||
		       usage_of_file(guard, old->path).is_booted) &&
	       sniff_path_is_text(guard->sources[index]);
}

/* Returns as judge(). */
static bool judge_overwritten(struct guard *guard)
{
	for (size_t i = 0; i < guard->next->n_files; i++) {
		const Pxe__ImageFile *file = guard->next->files[i];
		const Pxe__ImageFile *old = image_files_look_up(guard->current, file->path);
		const enum sniff sniff = guard->sniffs[i];
		/* The next version of a system often has emptied logs, package lists or a machine-id. */
		bool counts_text =
			sniff == SNIFF_WEB_PAGE ||
			(sniff == SNIFF_EMPTY && guard->next->n_files < SYSTEM_FILES_MIN);

		if (old != NULL &&
			memcmp(old->sha256.data, file->sha256.data, file->sha256.len) != 0 &&
			(sniff != SNIFF_CONTENT || is_suspect_text(guard, i, old)) &&
			judge(guard, i, old, counts_text ? CONTENT_TEXT : CONTENT_BINARY))
			return true;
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
		if (image_files_look_up(guard->current, path) != NULL)
			continue;
		if (guard->sniffs[i] != SNIFF_CONTENT ||
			(found == SIZE_MAX && guard->is_download[i] &&
				sniff_path_is_text(guard->sources[i])))
			found = i;
	}
	return found;
}

/* Returns as judge(). */
static bool judge_displaced(struct guard *guard)
{
	const Pxe__ImageVersion *current = guard->current;
	size_t index = find_substitute(guard);

	if (index == SIZE_MAX)
		return false;
	if (current->list_files != 0) { /* its list could not be downloaded */
		describe(guard, index, "the files", current->bytes, true);
		return true;
	}
	for (size_t i = 0; i < current->n_files; i++) {
		const Pxe__ImageFile *old = current->files[i];

		if (image_files_look_up(guard->next, old->path) == NULL &&
			judge(guard, index, old,
				guard->sniffs[index] != SNIFF_CONTENT ? CONTENT_TEXT
								      : CONTENT_BINARY))
			return true;
	}
	return false;
}

static int load_current(struct guard *guard, const char *name)
{
	int result = image_lists_load_one(guard->ctl, name, &guard->lists);

	if (result != CTL_OK)
		return result;
	guard->current = image_lists_version(&guard->lists, name);
	if (guard->current == NULL)
		return CTL_OK;
	result = client_objects(
		guard->ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, NULL, &guard->lists.members);
	if (result == CTL_OK)
		image_list_try(guard->ctl, &guard->lists, guard->current);
	return result;
}

static int load_configuration(struct guard *guard)
{
	int result =
		client_objects(guard->ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &guard->profiles);

	return result != CTL_OK ? result
				: client_objects(guard->ctl, PXE__OBJECT_KIND__OBJECT_SETTINGS, "",
					  &guard->settings);
}

static int check(struct ctl *ctl, const struct image_files *files, struct image_planned planned,
	bool asks, bool *ret_needs_yes)
{
	const Pxe__ImageVersion *next = files->version;
	struct guard guard = {.ctl = ctl,
		.next = next,
		.sniffs = mem_calloc(next->n_files, sizeof(enum sniff)),
		.sources = (const char *const *)files->sources,
		.is_download = files->is_download,
		.planned = planned};
	bool has_text = false;

	for (size_t i = 0; i < next->n_files; i++) {
		guard.sniffs[i] = sniff_path(files->sources[i]);
		guard.suspect_count += guard.sniffs[i] != SNIFF_CONTENT;
		has_text = has_text || sniff_path_is_text(files->sources[i]);
	}
	int result =
		guard.suspect_count > 0 || has_text ? load_current(&guard, next->image) : CTL_OK;
	if (result == CTL_OK && guard.current != NULL)
		result = load_configuration(&guard);
	*ret_needs_yes = result == CTL_OK && guard.current != NULL &&
			 (judge_overwritten(&guard) || judge_displaced(&guard));
	if (*ret_needs_yes && asks && !ctl->yes && !ctl->trusts_content)
		result = (int)ctl_confirm_as(ctl, CODE(image_suspect), "%s", guard.text);
	else if (*ret_needs_yes || (asks && guard.text[0] != '\0'))
		ctl_warn(ctl, NULL, CODE(image_suspect), "%s", guard.text);
	else if (result == CTL_OK && asks && guard.suspect_count > 0 &&
		 guard.suspect_count == next->n_files)
		ctl_caution(ctl, CODE(image_suspect), "%s is %s", next->files[0]->path,
			sniff_name(guard.sniffs[0]));
	free(guard.sniffs);
	return result;
}

/* ---- boot loaders */

/* Returns the first loader that the current version has and the next one lacks, or NULL. */
static const char *find_lost_loader(const struct guard *guard, const struct loader_image *image)
{
	for (size_t i = 0; guard->current != NULL && i < image->file_count; i++) {
		const char *path = image->files[i].path;

		if (!image->files[i].optional &&
			image_files_look_up(guard->current, path) != NULL &&
			(guard->next == NULL || image_files_look_up(guard->next, path) == NULL))
			return path;
	}
	return NULL;
}

int image_guard_loaders(struct ctl *ctl, const char *name, const Pxe__ImageVersion *next)
{
	const struct loader_image *image = loader_image_find(name);
	struct guard guard = {.ctl = ctl, .next = next};

	/* Memtest86+ is a system: only the profiles that name it need it. */
	if (image == NULL || strcmp(name, "memtest") == 0)
		return CTL_OK;
	int result = load_current(&guard, name);
	const char *lost = result == CTL_OK ? find_lost_loader(&guard, image) : NULL;
	if (lost == NULL)
		return result;
	return (int)ctl_confirm_as(ctl, CODE(loader_removed, name),
		"image %s holds boot loaders (%s). Without its file %s, machines that need it "
		"cannot boot",
		name, image->help, lost);
}

int image_guard_current(struct ctl *ctl, const char *name, const Pxe__ImageVersion **ret_version)
{
	struct guard guard = {.ctl = ctl};
	const int result = load_current(&guard, name);

	*ret_version = guard.current;
	return result;
}

static bool is_root(const Pxe__ImageVersion *version)
{
	return image_files_look_up(version, ROOT_IMAGE_FACTS) != NULL &&
	       image_files_look_up(version, ROOT_IMAGE_TREE) != NULL;
}

static int check_root(struct ctl *ctl, const Pxe__ImageVersion *next)
{
	const Pxe__ImageVersion *current = NULL;
	const int result = is_root(next) ? CTL_OK : image_guard_current(ctl, next->image, &current);

	if (result != CTL_OK || !is_root(current))
		return result;
	return ctl_fail_as(ctl, CTL_REFUSED, CODE(image_is_root, next->image),
		"image %s is a root file system, which these files would replace", next->image);
}

int image_guard_confirm(struct ctl *ctl, const struct image_files *files)
{
	bool has_asked = false;
	int result = check_root(ctl, files->version);

	if (result == CTL_OK)
		result = check(ctl, files, (struct image_planned){0}, true, &has_asked);
	if (result != CTL_OK || (has_asked && !ctl->trusts_content))
		return result;
	return image_guard_loaders(ctl, files->version->image, files->version);
}

int image_guard_warn(struct ctl *ctl, const struct image_files *files, struct image_planned planned,
	bool *ret_has_warned)
{
	return check(ctl, files, planned, false, ret_has_warned);
}
