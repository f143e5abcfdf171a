/* `profile add` and `profile set`, which also need images. */
#include "ctl/client/client.h"
#include "ctl/image/named/named.h"
#include "ctl/image/profile/profile_agent.h"
#include "ctl/image/profile/profile_efi.h"
#include "ctl/image/profile/profile_root.h"
#include "ctl/image/transfer/disk_image.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"
#include "proto/diag/codes/object.h"

#include <string.h>
#include <unistd.h>

static int edit_profile(struct ctl *ctl, const struct invocation *in, const char *args_before,
	Pxe__Profile *profile)
{
	int result = profile_root_edit(ctl, in, args_before, profile);

	return result == CTL_OK ? profile_agent_edit(ctl, in, profile) : result;
}

/* The push is a step of this command, so its result is not the command's output. */
static int push_disk(struct ctl *ctl, const char *image, const char *path)
{
	FILE *out = ctl->out;

	ctl->out = ctl->err;
	int result = disk_image_push(ctl, image, path, NULL);
	ctl->out = out;
	return result;
}

/* A new profile must not replace an image that others use. */
static int check_unused(struct ctl *ctl, const char *name, const char *image)
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &list);

	for (size_t i = 0; result == CTL_OK && i < list->n_profiles; i++) {
		const Pxe__Profile *profile = list->profiles[i];

		if (strcmp(profile->name, name) == 0)
			result = ctl_fail_as(ctl, CTL_CONFLICT,
				CODE(object_exists__disk_image, image), "profile %s already exists",
				name);
		else if (strcmp(profile->disk_image, image) == 0 ||
			 strcmp(profile->image, image) == 0)
			result = ctl_fail(ctl, CTL_CONFLICT,
				"profile %s uses the image %s: choose another name", profile->name,
				image);
	}
	return result;
}

/* ---- a system's name in --disk-image */

static void set_option(struct invocation *in, const char *option, const char *value)
{
	if (in->given_count < COMMAND_GIVEN_MAX && command_text(in, option) == NULL)
		in->given[in->given_count++].option = option;
	for (size_t i = 0; i < in->given_count; i++)
		if (strcmp(in->given[i].option, option) == 0)
			in->given[i].value = value;
}

/* A command that must fail is refused before the download. */
static int check_existence(struct ctl *ctl, const char *name, const char *system, bool is_new)
{
	const Pxe__ObjectList *list;
	bool exists = false;
	int result = edit_check_name(ctl, "profile", name);

	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &list);
	for (size_t i = 0; result == CTL_OK && i < list->n_profiles; i++)
		exists = exists || strcmp(list->profiles[i]->name, name) == 0;
	if (result != CTL_OK || exists != is_new)
		return result;
	return is_new ? ctl_fail_as(ctl, CTL_CONFLICT, CODE(object_exists__system, name, system),
				"profile %s already exists", name)
		      : ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
				"there is no profile '%s'", name);
}

static int run_with_system(struct ctl *ctl, const struct invocation *in, bool is_new)
{
	struct invocation resolved = *in;
	struct named named;
	int result = named_open(ctl, in, command_text(in, "disk-image"), CATALOG_DISK, &named);

	ctl->reads_newest = true;
	if (result == CTL_OK)
		result = check_existence(ctl, in->args[0], named.download->name, is_new);
	if (result == CTL_OK)
		result = named_provide(&named, named.download->image, !is_new);
	if (result == CTL_OK) {
		set_option(&resolved, "disk-image", named.download->image);
		/* The usual agent cannot run on the machines that this image is for. */
		if (is_new && strcmp(named.download->arch, "arm64") == 0 &&
			command_text(in, "image") == NULL) {
			set_option(&resolved, "image", PROFILE_AGENT_IMAGE "-arm64");
			if (command_text(in, "chain") == NULL)
				set_option(&resolved, "chain", "shim");
		}
		result = (is_new ? objects_add : objects_set)(ctl, &resolved);
	}
	named_close(&named, result);
	return result;
}

/* ---- the commands */

static int cmd_profile_set(struct ctl *ctl, const struct invocation *in)
{
	if (catalog_is_name(command_text(in, "disk-image")))
		return run_with_system(ctl, in, false);
	return named_refuse_mirror(ctl, in) == CTL_OK ? objects_set(ctl, in) : CTL_USAGE;
}

/* A file that --disk-image names is first pushed as the image NAME-disk. */
static int cmd_profile_add(struct ctl *ctl, const struct invocation *in)
{
	const char *path = command_text(in, "disk-image");
	struct invocation pushed = *in;
	char image[128];

	if (catalog_is_name(path))
		return run_with_system(ctl, in, true);
	if (named_refuse_mirror(ctl, in) != CTL_OK)
		return CTL_USAGE;
	if (path == NULL || (strchr(path, '/') == NULL &&
				    (strpbrk(path, ".:") == NULL || access(path, F_OK) != 0)))
		return objects_add(ctl, in);
	if (strstr(path, "://") != NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"--disk-image takes no URL: first run pxectl image add NAME URL --disk");
	snprintf(image, sizeof image, "%s-disk", in->args[0]);
	int result = edit_check_name(ctl, "image", image);
	if (result == CTL_OK)
		result = check_unused(ctl, in->args[0], image);
	if (result == CTL_OK)
		result = push_disk(ctl, image, path);
	set_option(&pushed, "disk-image", image);
	set_option(&pushed, PROFILE_AGENT_DISK_FILE, basename(path));
	return result == CTL_OK ? objects_add(ctl, &pushed) : result;
}

/* The options that are not fields of a profile. */
static const struct command_option profile_options[] = {
	{"root", "IMAGE", false,
		"root file system for diskless machines: an image pushed with --root, which "
		"provides the kernel, initrd and arguments; --args adds more"},
	{"in-memory", NULL, false,
		"with --root: copy the file system into memory at each boot; the machine then "
		"runs without the nodes"},
	{"by", "nfs|http", false,
		"with --root: nfs (default) reads files on demand; http downloads the whole file "
		"system into memory"},
	{"local", NULL, false, "boot from the local disk"},
	{"menu", "none", false, "remove the menu"},
	NAMED_MIRROR_OPTION,
};
static const struct command_profile profile_of_images = {
	edit_profile, image_list_try, profile_efi_inspect};
#define PROFILE_OPTIONS                                                                            \
	profile_options, ARRAY_COUNT(profile_options), OF(PROFILE) | OF_MENU, &profile_of_images

const struct command profile_commands[] = {
	{"profile", "add", "NAME", 1, 1, "add a profile, which defines what machines boot", NULL,
		"  pxectl profile add debian12 --image debian12 --kernel vmlinuz \\\n"
		"      --initrd initrd.img \\\n"
		"      --args 'console=ttyS0 url={{base_url}}/t/{{mac}}/preseed.cfg'",
		PROFILE_OPTIONS, cmd_profile_add},
	{"profile", "set", "NAME", 1, 1, "change the given settings, keep all others",
		"A profile created with --root keeps its root file system: --args replaces only "
		"the additional arguments, unless the new arguments specify a root, or --image and --kernel another system. A new --root "
		"keeps the additional arguments and initrds, --by and --in-memory. --by nfs turns off "
		"--in-memory.",
		"  pxectl profile set diskless --root node13", PROFILE_OPTIONS, cmd_profile_set},
	{0},
};
