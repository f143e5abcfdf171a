#include "ctl/image/profile/profile_efi.h"

#include "ctl/client/client.h"
#include "ctl/image/efi/efi_report.h"
#include "ctl/image/transfer/image_fetch.h"
#include "proto/diag/codes/secure_boot.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/warning/warning.h"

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

int profile_efi_inspect(struct ctl *ctl, const struct invocation *in, Pxe__Profile *profile)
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
