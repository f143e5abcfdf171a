/* image push. */
#include "ctl/image/image_set.h"
#include "ctl/image/root_image.h"
#include "ctl/object/edit.h"
#include "ctl/talk/cmd.h"

int cmd_push_check(const struct ctl *ctl, const struct invocation *in)
{
	if (command_flag(in, "keep-iso") && command_flag(in, "as-file")) {
		return ctl_fail(ctl, CTL_USAGE,
			"--keep-iso stores the ISO with its unpacked files, --as-file stores it "
			"alone: use one of them");
	}
	return edit_check_name(ctl, "image", in->args[0]);
}

int cmd_push_paths(
	struct ctl *ctl, const struct invocation *in, const char *const *paths, bool by_content)
{
	enum image_unpack unpack = by_content ? IMAGE_UNPACK_BY_CONTENT : IMAGE_UNPACK_BY_NAME;
	const char *patterns[COMMAND_GIVEN_MAX], *pattern;
	size_t pattern_count = 0, iterator = 0;
	struct image_set set = {0};
	int result = CTL_OK;

	if (command_flag(in, "as-file"))
		unpack = IMAGE_UNPACK_NEVER;
	while ((pattern = command_next(in, "only", &iterator)) != NULL)
		patterns[pattern_count++] = pattern;
	for (size_t i = 0; i + 1 < in->arg_count && result == CTL_OK; i++)
		result = image_set_add(ctl, &set, paths[i], unpack, patterns, pattern_count);
	if (result == CTL_OK && command_flag(in, "keep-iso"))
		result = image_set_keep_iso(ctl, &set);
	if (result == CTL_OK)
		result = image_push_list(ctl, in->args[0], set.files, set.file_count);
	image_set_fini(&set);
	return result;
}

/* A root file system of diskless machines. */
static int push_root(struct ctl *ctl, const struct invocation *in)
{
	const struct root_wanted wanted = {
		.kernel = command_text(in, "kernel"), .initrd = command_text(in, "initrd")};
	struct root_image image;
	int result;

	if (command_text(in, "only") != NULL || command_flag(in, "as-file")) {
		return ctl_fail(ctl, CTL_USAGE,
			"--root takes the whole tree: leave --only and --as-file away");
	}
	if (in->arg_count > 2 || command_flag(in, "keep-iso")) {
		return ctl_fail(ctl, CTL_USAGE,
			"--root takes one directory, tar archive or squashfs file, and no --keep-iso");
	}
	result = root_image_make(ctl, in->args[1], &wanted, &image);
	if (result == CTL_OK)
		result = image_push_list(ctl, in->args[0], image.files, image.file_count);
	root_image_fini(&image);
	return result;
}

int cmd_image_push(struct ctl *ctl, const struct invocation *in)
{
	int result = cmd_push_check(ctl, in);

	if (result == CTL_OK && command_flag(in, "root"))
		return push_root(ctl, in);
	if (result == CTL_OK &&
		(command_text(in, "kernel") != NULL || command_text(in, "initrd") != NULL))
		result = ctl_fail(ctl, CTL_USAGE, "--kernel and --initrd belong to --root");
	if (result == CTL_OK)
		result = cmd_push_paths(ctl, in, in->args + 1, command_flag(in, "keep-iso"));
	return result;
}
