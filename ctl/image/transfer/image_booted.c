#include "ctl/image/transfer/image_booted.h"

#include "ctl/image/transfer/loaders.h"
#include "proto/rule/profile/initrd.h"
#include "proto/rule/profile/nbp.h"
#include "proto/template/template.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* The nodes find a file whatever its letter case is. */
static bool is_path(const char *text, const char *path)
{
	return strcasecmp(text, path) == 0;
}

static bool text_names(const char *text, const char *prefix, const char *path)
{
	for (const char *at = strstr(text, prefix); at != NULL; at = strstr(at, prefix)) {
		at += strlen(prefix);
		if (strcspn(at, IMAGE_PATH_ENDS) == strlen(path) &&
			strncasecmp(at, path, strlen(path)) == 0)
			return true;
	}
	return false;
}

static bool loader_texts_name(const Pxe__Profile *profile, const char *prefix, const char *path)
{
	for (size_t i = 0; i < profile->n_templates; i++) {
		const Pxe__Template *file = profile->templates[i];

		if (template_use_of_file(file->name, file->text) == TEMPLATE_LOADER_FILE &&
			text_names(file->text, prefix, path))
			return true;
	}
	return text_names(profile->args, prefix, path) ||
	       text_names(profile->script, prefix, path) ||
	       text_names(profile->grub_script, prefix, path) ||
	       text_names(profile->pxelinux_script, prefix, path);
}

static bool fields_name(const Pxe__Profile *profile, const char *path)
{
	struct initrd_entry entry;

	for (size_t i = 0; i < profile->n_initrd; i++)
		if (is_path(profile->initrd[i], path) ||
			(initrd_split(profile->initrd[i], &entry) && is_path(entry.path, path)))
			return true;
	for (size_t i = 0; i < profile->n_loaders; i++) {
		const char *loader = profile->loaders[i]->path;

		if (!nbp_is_remote(profile, loader) && is_path(loader, path))
			return true;
	}
	return is_path(profile->kernel, path) || is_path(profile->iso, path) ||
	       is_path(profile->shim, path);
}

enum image_booted image_booted_by_profile(
	const Pxe__Profile *profile, const char *image, const char *path)
{
	char by_name[96];

	snprintf(by_name, sizeof by_name, "{{base_url}}/%.63s/", image);
	if (strcmp(profile->disk_image, image) == 0 || loader_texts_name(profile, by_name, path))
		return IMAGE_FILE_BOOTED;
	if (strcmp(profile->image, image) != 0)
		return IMAGE_NOT_BOOTED;
	return fields_name(profile, path) || loader_texts_name(profile, "{{image_url}}/", path) ||
			       loader_texts_name(profile, "{{image}}/", path)
		       ? IMAGE_FILE_BOOTED
		       : IMAGE_BOOTED;
}

bool image_booted_as_kernel(const Pxe__Profile *profile, const char *image, const char *path)
{
	return strcmp(profile->image, image) == 0 && is_path(profile->kernel, path);
}

enum image_booted image_booted_by_cluster(
	const Pxe__Settings *settings, const char *image, const char *path)
{
	const struct loader_image *builtin = loader_image_find(image);
	const size_t bytes = strlen(image);

	for (size_t i = 0; builtin != NULL && i < builtin->file_count; i++)
		if (is_path(builtin->files[i].path, path))
			return IMAGE_FILE_BOOTED;
	for (size_t i = 0; settings != NULL && i < settings->n_loaders; i++) {
		const char *loader = settings->loaders[i]->path;

		if (strncmp(loader, image, bytes) == 0 && loader[bytes] == '/' &&
			is_path(loader + bytes + 1, path))
			return IMAGE_FILE_BOOTED;
	}
	return IMAGE_NOT_BOOTED;
}
