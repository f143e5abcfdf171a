/* image push. */
#include "ctl/cli/cmd.h"
#include "ctl/image/image_system.h"
#include "ctl/image/root_image.h"
#include "ctl/object/edit.h"

int cmd_push_check(const struct ctl *ctl, const struct invocation *in)
{
	if (command_flag(in, "keep-iso") && command_flag(in, "as-file")) {
		return ctl_fail(ctl, CTL_USAGE,
			"--keep-iso stores the ISO with its unpacked files, --as-file stores it "
			"alone: use one of them");
	}
	return edit_check_name(ctl, "image", in->args[0]);
}

/* With --only the operator has chosen the files, so the ISO is not added unasked. */
static int push_set(struct ctl *ctl, const struct invocation *in, struct image_set *set)
{
	bool keeps_iso = command_flag(in, "keep-iso");
	struct image_system system = image_system_of(ctl, in->args[0], set, keeps_iso);
	int result = CTL_OK;

	if (!keeps_iso && system.needs_iso && image_set_iso(set) != NULL &&
		command_text(in, "only") == NULL) {
		ctl_note(
			ctl, "this installer loads its whole ISO, so it is kept as " IMAGE_SET_ISO);
		keeps_iso = true;
	}
	if (keeps_iso)
		result = image_set_keep_iso(ctl, set);
	if (result == CTL_OK)
		result =
			image_push_list(ctl, in->args[0], set->files, set->file_count, system.json);
	if (result == CTL_OK && !ctl->quiet) {
		fflush(ctl->out);
		fputs(system.notes, ctl->err);
	}
	image_system_fini(&system);
	return result;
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
	if (result == CTL_OK)
		result = push_set(ctl, in, &set);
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
		result = image_push_list(ctl, in->args[0], image.files, image.file_count, NULL);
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
