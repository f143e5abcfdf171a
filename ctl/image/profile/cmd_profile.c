/* `profile add` and `profile set`, which also need images. */
#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "ctl/image/efi/efi_report.h"
#include "ctl/image/named/named.h"
#include "ctl/image/profile/profile_agent.h"
#include "ctl/image/profile/profile_root.h"
#include "ctl/image/transfer/disk_image.h"
#include "ctl/image/transfer/image_fetch.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/object/edit.h"
#include "ctl/object/objects.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/secure_boot.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/kind.h"
#include "proto/rule/warning/warning.h"

#include <string.h>
#include <unistd.h>

/* ---- what `profile add` and `profile set` learn from the content of a profile's
 * kernel and shim. Downloads them from a node. */

#define UKI_MIN_BYTES 65536 /* the stub alone is larger */

/* The option that a unified kernel image cannot have, or NULL. */
static const char *option_against_uki(const Pxe__Profile *profile)
{
	return profile->args[0] != '\0' ? "args"
	       : profile->n_initrd > 0  ? "initrd"
	       : profile->n_seed > 0    ? "seed"
					: NULL;
}

/* A profile that passes arguments to a unified kernel image on purpose (--uki no) keeps doing so when
 * only its image changes. */
static bool needs_detection(const struct invocation *in, const Pxe__Profile *profile)
{
	return command_text(in, "uki") == NULL && profile->kernel[0] != '\0' &&
	       profile->chain != PXE__CHAIN__CHAIN_WIMBOOT &&
	       (command_text(in, "kernel") != NULL ||
		       (command_text(in, "image") != NULL &&
			       (profile->uki || option_against_uki(profile) == NULL)));
}

/* A unified kernel image accepts arguments and initrds unless Secure Boot is on. Giving them
 * therefore means --uki no, unless the command says otherwise. */
static void allow_given_arguments(
	const struct ctl *ctl, const struct invocation *in, Pxe__Profile *profile)
{
	const bool are_given = (command_text(in, "args") != NULL && profile->args[0] != '\0') ||
			       (command_text(in, "initrd") != NULL && profile->n_initrd > 0);

	if (!profile->uki || !are_given || command_text(in, "uki") != NULL)
		return;
	profile->uki = false;
	ctl_warn(ctl, NULL, CODE(uki_overridden),
		"%s is a unified kernel image, which contains its own arguments and initrd. Yours "
		"may replace them, or be ignored under Secure Boot",
		profile->kernel);
}

static int detect_uki(
	const struct efi_image *image, const struct invocation *in, Pxe__Profile *profile)
{
	const Pxe__ImageFile *file = warning_find_file(image->version, profile->kernel);
	const char *option = option_against_uki(profile);
	char error[IMAGE_FETCH_PEEK_ERROR_BYTES];
	uint8_t head[PE_HEAD_BYTES];

	if (file == NULL)
		return CTL_OK;
	if (file->bytes < UKI_MIN_BYTES) {
		profile->uki = false;
	} else if (image_fetch_peek(image->ctl, image->members, file, head, sizeof head, error)) {
		profile->uki = pe_info_is_uki(head, sizeof head);
	} else {
		if (option == NULL)
			ctl_advise(image->ctl, CTL_HINT, CODE(uki_unknown), "%s", error);
		return CTL_OK;
	}
	allow_given_arguments(image->ctl, in, profile);
	if (profile->uki && option != NULL) {
		return ctl_fail_as(image->ctl, CTL_USAGE, CODE(uki_overridden__option, option),
			"%s is a unified kernel image, which contains its own arguments and initrd",
			profile->kernel);
	}
	if (profile->uki)
		ctl_hint(image->ctl, "%s is a unified kernel image", profile->kernel);
	return CTL_OK;
}

static void on_missing_shim(void *ctx, const struct warning *warning)
{
	const struct efi_image *image = ctx;

	ctl_fail_as(image->ctl, CTL_NOT_FOUND, warning->advice, "--%s: %s", warning->field,
		warning->text);
}

static void report(const struct efi_image *image, struct efi_set *set,
	const struct efi_program *shim, const Pxe__Profile *profile)
{
	const struct efi_program *kernel = efi_set_fetch(set, image, profile->kernel, true);
	struct findings list = {0};

	efi_report_program(set, shim, NULL, &list);
	if (kernel != NULL)
		efi_report_program(set, kernel, shim, &list);
	efi_report_print(image->ctl, &list);
	finding_clear(&list);
}

static int check_shim(struct efi_image *image, const Pxe__Profile *profile)
{
	const struct efi_program *shim;
	struct efi_set set = {0};
	int result = CTL_OK;

	if (image->version->list_files != 0) {
		ctl_hint(image->ctl, "the shim was not checked: no node sent the list of files");
		return CTL_OK;
	}
	if (warning_find_file(image->version, profile->shim) == NULL) {
		warning_check_file(&(struct warning_check){.report = on_missing_shim, .ctx = image},
			image->version, profile->shim, "shim", 0);
		return CTL_NOT_FOUND;
	}
	shim = efi_set_fetch(&set, image, profile->shim, false);
	if (shim != NULL && shim->info.kind == PE_SHIM) {
		report(image, &set, shim, profile);
	} else if (shim != NULL && shim->info.kind == PE_DAMAGED) {
		result = ctl_fail(image->ctl, CTL_USAGE, "--shim: %s is damaged: %s. Push it again",
			shim->path, shim->info.damage);
	} else if (shim != NULL) {
		result = ctl_fail(image->ctl, CTL_USAGE,
			"--shim: %s is not a shim. On installation media, the shim is usually "
			"EFI/BOOT/BOOTX64.EFI or bootnetx64.efi",
			shim->path);
	}
	if (set.error[0] != '\0')
		ctl_hint(image->ctl, "signers were not checked: %s", set.error);
	efi_set_fini(&set);
	return result;
}

/* If the command changes the image, kernel or shim: set `uki` unless --uki is given, check that the
 * shim is one, and warn if it would refuse the kernel. A file that cannot be downloaded is not checked.
 * CTL_OK, or an exit code after printing the error. */
static int profile_efi_inspect(struct ctl *ctl, const struct invocation *in, Pxe__Profile *profile)
{
	bool has_new_kernel =
		command_text(in, "kernel") != NULL || command_text(in, "root") != NULL;
	bool checks_shim =
		profile->shim[0] != '\0' && (has_new_kernel || command_text(in, "shim") != NULL ||
						    command_text(in, "image") != NULL);
	bool detects = needs_detection(in, profile);
	struct image_lists lists;
	struct efi_image image;
	struct image_ref ref;
	char error[400];
	int result;

	if (has_new_kernel && command_text(in, "uki") == NULL)
		profile->uki = false;
	if (!detects)
		allow_given_arguments(ctl, in, profile);
	if ((!detects && !checks_shim) ||
		image_ref_parse(profile->image, &ref, error, sizeof error) != 0)
		return CTL_OK;
	result = image_lists_load_one(ctl, ref.name, &lists);
	if (result != CTL_OK)
		return result;
	result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, "", &lists.members);
	if (result != CTL_OK)
		return result;
	if (!efi_image_find(ctl, &lists, profile->image, &image)) {
		if (checks_shim)
			ctl_hint(ctl, "the shim was not checked: push image %s", profile->image);
		return CTL_OK;
	}
	if (detects)
		result = detect_uki(&image, in, profile);
	return result == CTL_OK && checks_shim ? check_shim(&image, profile) : result;
}

/* ---- images */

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
	int result = edit_check_name(ctl, "profile", name);

	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, "", &list);
	if (result != CTL_OK || (kind_find(list, KIND(PROFILE), name) != NULL) != is_new)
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
