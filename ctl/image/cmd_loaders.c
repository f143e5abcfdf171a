/* image add-loaders: the boot programs of this machine's packages as images. */
#include "ctl/cli/command.h"
#include "ctl/image/image_push.h"
#include "ctl/image/loaders.h"
#include "proto/base/strbuf.h"

#include <glob.h>
#include <string.h>
#include <sys/stat.h>

#define LOADERS_PACKAGES_MAX 512

struct gathering {
	struct image_file_at *files;
	size_t count;
	char packages[LOADERS_PACKAGES_MAX]; /* that are missing, " a b" */
};

static bool has_path(const struct gathering *gathering, const char *path)
{
	for (size_t i = 0; i < gathering->count; i++)
		if (strcmp(gathering->files[i].path, path) == 0)
			return true;
	return false;
}

static bool add(struct gathering *gathering, const char *path, const char *source)
{
	struct stat st;

	if (stat(source, &st) != 0 || !S_ISREG(st.st_mode))
		return false;
	if (!has_path(gathering, path))
		image_files_add(
			&gathering->files, &gathering->count, path, source, (uint64_t)st.st_size);
	return true;
}

static void add_pattern(struct gathering *gathering, const char *pattern)
{
	glob_t found;

	if (glob(pattern, 0, NULL, &found) == 0) {
		for (size_t i = 0; i < found.gl_pathc; i++)
			add(gathering, basename(found.gl_pathv[i]), found.gl_pathv[i]);
		globfree(&found);
	}
}

static void gather(const struct loader_image *image, struct gathering *ret_gathering)
{
	memset(ret_gathering, 0, sizeof *ret_gathering);
	struct strbuf packages = strbuf_over(ret_gathering->packages, LOADERS_PACKAGES_MAX);
	for (size_t i = 0; i < image->file_count; i++) {
		const struct loader_file *file = &image->files[i];
		if (strchr(file->source, '*') != NULL)
			add_pattern(ret_gathering, file->source);
		else if (!has_path(ret_gathering, file->path) &&
			 !add(ret_gathering, file->path, file->source) && !file->optional &&
			 strstr(packages.text, file->package) == NULL)
			strbuf_printf(&packages, " %s", file->package);
	}
}

/* asked: by its name, so that it must be possible. */
static int add_image(struct ctl *ctl, const struct loader_image *image, bool asked, size_t *made)
{
	struct gathering gathering;
	int result = CTL_OK;

	gather(image, &gathering);
	if (gathering.packages[0] != '\0' && asked) {
		result = ctl_fail(ctl, CTL_NOT_FOUND,
			"image %s needs files that are not installed on this host; run: apt "
			"install%s",
			image->name, gathering.packages);
	} else if (gathering.packages[0] != '\0') {
		ctl_note(ctl, "left out: %s (%s); to add it, first run: apt install%s", image->name,
			image->help, gathering.packages);
	} else {
		result = image_push_list(ctl, image->name, gathering.files, gathering.count, NULL);
		*made += result == CTL_OK;
	}
	image_files_free_list(gathering.files, gathering.count);
	return result;
}

static int cmd_image_add_loaders(struct ctl *ctl, const struct invocation *in)
{
	const struct loader_image *image;
	size_t made = 0;
	int result = CTL_OK;

	for (size_t i = 0; i < in->arg_count; i++) {
		if (loader_image_find(in->args[i]) == NULL) {
			return ctl_fail(ctl, CTL_USAGE,
				"unknown boot loader '%s'; use one of: ipxe, grub, shim, "
				"pxelinux, memtest",
				in->args[i]);
		}
	}
	for (size_t i = 0; i < in->arg_count && result == CTL_OK; i++)
		result = add_image(ctl, loader_image_find(in->args[i]), true, &made);
	for (size_t i = 0;
		in->arg_count == 0 && result == CTL_OK && (image = loader_image_at(i)) != NULL; i++)
		result = add_image(ctl, image, false, &made);
	if (result == CTL_OK && made == 0) {
		result = ctl_fail(ctl, CTL_NOT_FOUND,
			"none of these packages is installed on this host; nothing was pushed");
	}
	return result;
}

const struct command loaders_commands[] = {
	{"image", "add-loaders", "[ipxe|grub|shim|pxelinux|memtest ...]", 0, COMMAND_ARGS_MAX,
		"create images from the boot loaders installed on this host",
		"From Debian's ipxe, grub-efi-amd64-signed, shim-signed, pxelinux, "
		"syslinux-common and memtest86+. Without names, all installed boot loaders are "
		"added.",
		"  pxectl image add-loaders ipxe", NO_OPTIONS, cmd_image_add_loaders},
	{0},
};
