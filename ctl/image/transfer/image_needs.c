#include "ctl/image/transfer/image_needs.h"

#include "ctl/client/client.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/image/transfer/loaders.h"
#include "node/boot/check/boot_files.h"
#include "proto/diag/codes/image.h"
#include "proto/rule/warning/warning.h"
#include "proto/wording/event_text.h"

#include <string.h>

struct needs {
	struct ctl *ctl;
	image_needs_report *report;
	void *ctx;
	const Pxe__ObjectList *profiles, *settings;
	struct image_lists lists;
	/* The image that is being checked. Either version may be NULL. */
	const char *image;
	const Pxe__ImageVersion *current, *previous;
	char user[80];
	const char *profile;      /* NULL if the user is not a profile */
	char last[WARNING_BYTES]; /* the last text reported for this user */
	size_t count;
};

static void on_missing(void *ctx, const struct warning *warning)
{
	struct needs *needs = ctx;
	const char *text = warning->message;

	if (strcmp(needs->last, text) == 0)
		return;
	snprintf(needs->last, sizeof needs->last, "%s", text);
	needs->report(needs->ctx, needs->user, needs->profile, text);
	needs->count++;
}

static void begin_user(struct needs *needs, const char *kind, const char *name)
{
	snprintf(needs->user, sizeof needs->user, "%s %.63s", kind, name);
	needs->profile = NULL;
	needs->last[0] = '\0';
}

/* The list of a large image is a download, so it is fetched only when needed, and tried once. */
static bool has_files(struct needs *needs, const Pxe__ImageVersion **version)
{
	if (*version != NULL && (*version)->list_files != 0)
		image_list_try(needs->ctl, &needs->lists, *version);
	if (*version != NULL && (*version)->list_files != 0)
		*version = NULL;
	return *version != NULL;
}

static void check_path(struct needs *needs, const char *path)
{
	if (has_files(needs, &needs->current))
		warning_check_file(&(struct warning_check){.report = on_missing, .ctx = needs},
			needs->current, path, "", 0);
}

static void check_if_removed(struct needs *needs, const char *path)
{
	if (has_files(needs, &needs->current) && warning_find_file(needs->current, path) == NULL &&
		has_files(needs, &needs->previous) &&
		warning_find_file(needs->previous, path) != NULL)
		check_path(needs, path);
}

static void on_file(void *needs, const char *path, enum boot_file_use use)
{
	(use >= BOOT_FILE_LOADED ? check_path : check_if_removed)(needs, path);
}

static bool has_file(void *ctx, const char *path)
{
	struct needs *needs = ctx;

	return has_files(needs, &needs->current) && warning_find_file(needs->current, path) != NULL;
}

/* The nodes look for these by the image's name, without any setting. */
static void check_builtin_loaders(struct needs *needs)
{
	const struct loader_image *image = loader_image_find(needs->image);

	begin_user(needs, "boot", "loaders");
	for (size_t i = 0; image != NULL && i < image->file_count; i++)
		check_if_removed(needs, image->files[i].path);
}

static void check_image(struct needs *needs, const char *image)
{
	const struct boot_files files = {image, on_file, has_file, needs};
	struct image_ref ref = {.previous = true};
	char error[256];

	snprintf(ref.name, sizeof ref.name, "%s", image);
	needs->image = image;
	needs->current = image_lists_version(&needs->lists, image);
	needs->previous = image_lists_find(&needs->lists, &ref, error, sizeof error);
	for (size_t i = 0; i < needs->profiles->n_profiles; i++) {
		begin_user(needs, "profile", needs->profiles->profiles[i]->name);
		needs->profile = needs->profiles->profiles[i]->name;
		boot_files_of_profile(&files, needs->profiles->profiles[i]);
	}
	begin_user(needs, "the", "cluster");
	boot_files_of_settings(&files, needs->settings->settings);
}

/* Of the images whose names begin with `prefix`. */
static bool needs_load(struct needs *needs, const char *prefix)
{
	return client_objects(needs->ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &needs->profiles) ==
		       CTL_OK &&
	       client_objects(needs->ctl, PXE__OBJECT_KIND__OBJECT_SETTINGS, "",
		       &needs->settings) == CTL_OK &&
	       image_lists_load_one(needs->ctl, prefix, &needs->lists) == CTL_OK;
}

void image_needs_check(struct ctl *ctl, image_needs_report *report, void *ctx)
{
	struct needs needs = {.ctl = ctl, .report = report, .ctx = ctx};

	if (needs_load(&needs, ""))
		for (size_t i = 0; i < needs.lists.images->n_images; i++)
			check_image(&needs, needs.lists.images->images[i]->name);
}

static void print_warning(void *ctx, const char *user, const char *profile, const char *text)
{
	const struct ctl *ctl = ctx;
	char clean[WARNING_BYTES];

	(void)profile;
	ctl_warn(ctl, NULL, CODE_ONLY(file_missing), "%s: %s", user,
		event_text_clean(text, clean, sizeof clean));
}

void image_needs_warn(struct ctl *ctl, const char *image)
{
	struct needs needs = {.ctl = ctl, .report = print_warning, .ctx = ctl};

	fflush(ctl->out);
	if (needs_load(&needs, image)) {
		check_image(&needs, image);
		check_builtin_loaders(&needs);
	}
	if (needs.count > 0 && needs.previous != NULL)
		ctl_print_remark(ctl, CTL_PLAIN, NULL, CODE(file_missing__previous, image),
			"  Machines that need these files cannot boot");
}
