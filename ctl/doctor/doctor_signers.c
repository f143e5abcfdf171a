/* Reports the signers of boot loaders and kernels, and which machines will refuse them. A site
 * without Secure Boot needs no signatures, so an unsigned loader is no warning. */
#include "ctl/doctor/doctor.h"
#include "ctl/image/efi/efi_report.h"
#include "ctl/image/transfer/loaders.h"
#include "proto/base/array.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/secure_boot.h"
#include "proto/rule/profile/nbp.h"

#include <string.h>

struct signers {
	struct doctor *doctor;
	struct efi_set set;
	struct findings list;
};

static bool find_image(struct signers *signers, const char *name, struct efi_image *ret_image)
{
	return efi_image_find(signers->doctor->ctl, &signers->doctor->lists, name, ret_image);
}

static void fetch_cluster_loaders(struct signers *signers)
{
	const Pxe__Settings *settings = signers->doctor->settings;
	const struct loader_image *builtin;
	struct efi_image image;
	char name[EFI_PATH_BYTES];

	for (size_t i = 0; (builtin = loader_image_at(i)) != NULL; i++)
		if (find_image(signers, builtin->name, &image))
			efi_set_fetch_all(&signers->set, &image);
	for (size_t i = 0; settings != NULL && i < settings->n_loaders; i++) {
		const char *path = settings->loaders[i]->path, *slash = strchr(path, '/');
		if (slash == NULL || !efi_is_loader_name(path))
			continue;
		snprintf(name, sizeof name, "%.*s", (int)(slash - path), path);
		if (find_image(signers, name, &image))
			efi_set_fetch_loader(&signers->set, &image, slash + 1);
	}
}

static bool is_own_loader(const Pxe__Profile *profile, const Pxe__Loader *loader)
{
	return efi_is_loader_name(loader->path) && !nbp_is_remote(profile, loader->path);
}

static void fetch_profile_loaders(struct signers *signers, const Pxe__Profile *profile)
{
	struct efi_image image;

	if ((profile->n_loaders == 0 && profile->shim[0] == '\0') ||
		!find_image(signers, profile->image, &image))
		return;
	for (size_t i = 0; i < profile->n_loaders; i++)
		if (is_own_loader(profile, profile->loaders[i]))
			efi_set_fetch_loader(&signers->set, &image, profile->loaders[i]->path);
	if (profile->shim[0] != '\0' && profile->chain == PXE__CHAIN__CHAIN_SHIM)
		efi_set_fetch_loader(&signers->set, &image, profile->shim);
	else if (profile->shim[0] != '\0')
		efi_set_fetch(&signers->set, &image, profile->shim, false);
}

/* NULL unless the file is a shim. */
static const struct efi_program *find_shim(
	const struct signers *signers, const char *image, const char *path)
{
	const struct efi_program *program;
	char whole[EFI_PATH_BYTES];

	snprintf(whole, sizeof whole, "%.140s/%.255s", image, path);
	program = efi_set_find(&signers->set, whole);
	return program != NULL && program->info.kind == PE_SHIM ? program : NULL;
}

static bool has_network_grub(const struct signers *signers, const struct efi_program *shim)
{
	const struct efi_program *grub = NULL;
	char path[EFI_PATH_BYTES];

	if (efi_second_stage(shim, path))
		grub = efi_set_find(&signers->set, path);
	return grub != NULL && grub->info.has_tftp;
}

/* The shim that verifies the profile's kernel, or NULL. With chain shim, that is the boot loader, which
 * the nodes choose in this order. */
static const struct efi_program *shim_of_kernel(
	const struct signers *signers, const Pxe__Profile *profile, uint16_t machine)
{
	const struct efi_program *own = find_shim(signers, profile->image, profile->shim), *shim;

	if (profile->chain != PXE__CHAIN__CHAIN_SHIM)
		return own;
	for (size_t i = 0; i < profile->n_loaders; i++) {
		shim = find_shim(signers, profile->image, profile->loaders[i]->path);
		if (shim != NULL && shim->info.machine == machine)
			return shim;
	}
	if (own != NULL && has_network_grub(signers, own))
		return own;
	return find_shim(
		signers, "shim", machine == PE_MACHINE_ARM64 ? "shimaa64.efi" : "shimx64.efi");
}

/* Site files and the API do not examine the kernel. Only likely files are worth a download. */
static void check_undeclared_uki(struct signers *signers, const Pxe__Profile *profile)
{
	const struct efi_program *kernel;
	struct efi_image image;

	if (profile->uki || !efi_is_loader_name(profile->kernel) ||
		!find_image(signers, profile->image, &image))
		return;
	kernel = efi_set_fetch(&signers->set, &image, profile->kernel, true);
	if (kernel != NULL && kernel->info.kind == PE_UKI && profile->args[0] == '\0')
		finding_add(&signers->list, FINDING_WARN, EFI_REPORT_WHAT,
			CODE_ONLY(uki_overridden),
			"%s is a unified kernel image, and may lose its built-in arguments: pxectl "
			"profile set %s --uki yes",
			kernel->path, profile->name);
}

static void check_kernel(struct signers *signers, const Pxe__Profile *profile)
{
	const struct efi_program *kernel;
	struct efi_image image;

	if ((!profile->uki && profile->shim[0] == '\0' &&
		    profile->chain != PXE__CHAIN__CHAIN_SHIM) ||
		!find_image(signers, profile->image, &image))
		return;
	if (profile->shim[0] != '\0' && find_shim(signers, profile->image, profile->shim) == NULL &&
		efi_set_fetch(&signers->set, &image, profile->shim, false) != NULL) {
		finding_add(&signers->list, FINDING_WARN, EFI_REPORT_WHAT, CODE(shim_invalid),
			"%s/%s is not a shim; name the right file: pxectl profile set %s --shim PATH",
			profile->image, profile->shim, profile->name);
	}
	kernel = efi_set_fetch(&signers->set, &image, profile->kernel, true);
	if (kernel == NULL)
		return;
	efi_report_program(&signers->set, kernel,
		shim_of_kernel(signers, profile, kernel->info.machine), &signers->list);
	if (profile->uki && kernel->info.kind != PE_UKI && kernel->info.kind != PE_DAMAGED) {
		finding_add(&signers->list, FINDING_WARN, EFI_REPORT_WHAT, CODE(uki_invalid),
			"%s is not a unified kernel image; give it an initrd and arguments: pxectl "
			"profile set %s --uki no --initrd PATH --args TEXT",
			kernel->path, profile->name);
	}
}

/* Profiles that share a kernel and a shim produce the same findings. */
static void add_distinct(const struct findings *from, struct findings *list)
{
	for (size_t i = 0; i < from->count; i++) {
		const struct finding *finding = &from->item[i];

		if (ARRAY_FIND(from->item, i, diag.text, finding->diag.text) == NULL)
			finding_add(list, finding->level, finding->what, DIAG_AS(&finding->diag));
	}
}

void doctor_signers(struct doctor *doctor)
{
	struct signers signers = {.doctor = doctor};
	const Pxe__ObjectList *list = doctor->profiles;

	if (list == NULL || doctor->lists.members == NULL)
		return;
	fetch_cluster_loaders(&signers);
	for (size_t i = 0; i < list->n_profiles; i++)
		fetch_profile_loaders(&signers, list->profiles[i]);
	efi_report_loaders(&signers.set, &signers.list);
	for (size_t i = 0; i < list->n_profiles; i++) {
		check_kernel(&signers, list->profiles[i]);
		check_undeclared_uki(&signers, list->profiles[i]);
	}
	if (signers.list.count > 0)
		finding_add(
			&doctor->list, FINDING_OK, EFI_REPORT_WHAT, CODE(ok), EFI_REPORT_CAVEAT);
	add_distinct(&signers.list, &doctor->list);
	if (signers.set.error[0] != '\0') {
		finding_add(&doctor->list, FINDING_NOTE, EFI_REPORT_WHAT, CODE(not_checked),
			"not checked from this host: %s", signers.set.error);
	}
	finding_clear(&signers.list);
	efi_set_fini(&signers.set);
}
