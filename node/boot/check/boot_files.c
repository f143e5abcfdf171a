#include "node/boot/check/boot_files.h"

#include "proto/base/array.h"
#include "proto/rule/profile/initrd.h"
#include "proto/rule/profile/nbp.h"
#include "proto/template/template.h"
#include "proto/wire/disk/disk_map.h"

#include <stdio.h>
#include <string.h>

#define PATH_ENDS " \t\r\n\"'`;,?&|<>()\\" /* what ends a path in arguments or a script */

static void visit(const struct boot_files *files, const char *path, enum boot_file_use use)
{
	if (path[0] != '\0')
		files->visit(files->ctx, path, use);
}

/* `is_own`: the image is that of the text's profile. */
static void visit_text(
	const struct boot_files *files, bool is_own, const char *text, enum boot_file_use use)
{
	char by_name[96], path[512];
	const char *const prefixes[] = {by_name, "{{image_url}}/", "{{image}}/"};

	snprintf(by_name, sizeof by_name, "{{base_url}}/%.63s/", files->image);
	for (size_t i = 0; i < (is_own ? ARRAY_COUNT(prefixes) : 1); i++) {
		for (const char *at = text; (at = strstr(at, prefixes[i])) != NULL;) {
			at += strlen(prefixes[i]);
			snprintf(path, sizeof path, "%.*s", (int)strcspn(at, PATH_ENDS), at);
			visit(files, path, use);
		}
	}
}

void boot_files_of_profile(const struct boot_files *files, const Pxe__Profile *profile)
{
	const char *const texts[] = {
		profile->args, profile->script, profile->grub_script, profile->pxelinux_script};
	const bool is_own = strcmp(profile->image, files->image) == 0;
	struct initrd_entry entry;

	if (is_own) {
		visit(files, profile->kernel, BOOT_FILE_KERNEL);
		for (size_t i = 0; i < profile->n_initrd; i++)
			if (!initrd_split(profile->initrd[i], &entry) ||
				files->has(files->ctx, profile->initrd[i]))
				visit(files, profile->initrd[i], BOOT_FILE_LOADED);
			else
				visit(files, entry.path,
					initrd_template(profile, entry.path) == NULL
						? BOOT_FILE_LOADED
						: BOOT_FILE_IN_LOADER_TEXT);
		visit(files, profile->iso, BOOT_FILE_LOADED);
		visit(files, profile->shim, BOOT_FILE_LOADED);
		for (size_t i = 0; i < profile->n_loaders; i++)
			if (!nbp_is_remote(profile, profile->loaders[i]->path))
				visit(files, profile->loaders[i]->path, BOOT_FILE_LOADED);
	}
	if (strcmp(profile->disk_image, files->image) == 0)
		visit(files, DISK_MAP_FILE, BOOT_FILE_LOADED);
	for (size_t i = 0; i < ARRAY_COUNT(texts); i++)
		visit_text(files, is_own, texts[i], BOOT_FILE_IN_LOADER_TEXT);
	for (size_t i = 0; i < profile->n_templates; i++) {
		const Pxe__Template *file = profile->templates[i];

		visit_text(files, is_own, file->text,
			template_use_of_file(file->name, file->text) == TEMPLATE_LOADER_FILE
				? BOOT_FILE_IN_LOADER_TEXT
				: BOOT_FILE_IN_TEXT);
	}
}

void boot_files_of_settings(const struct boot_files *files, const Pxe__Settings *settings)
{
	const size_t bytes = strlen(files->image);

	for (size_t i = 0; settings != NULL && i < settings->n_loaders; i++) {
		const char *path = settings->loaders[i]->path;

		if (strncmp(path, files->image, bytes) == 0 && path[bytes] == '/')
			visit(files, path + bytes + 1, BOOT_FILE_LOADED);
	}
}
