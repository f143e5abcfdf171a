#include "node/boot/boot_choice.h"
#include "node/boot/boot_iso.h"
#include "node/boot/boot_secure.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/boot.h"
#include "proto/diag/codes/image.h"
#include "proto/rule/profile/nbp.h"
#include "proto/rule/profile/root_args.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* What Debian's package ipxe brings (bios, uefi-x64), and names like these for its other builds;
 * the firmware of a Raspberry Pi is an image of its own. An architecture stands for all that have
 * its name. */
static const struct {
	uint16_t arch;
	const char *path;
} loader_builtin[] = {
	{DHCP4_ARCH_BIOS, "ipxe/undionly.kpxe"},
	{DHCP4_ARCH_UEFI_X64, "ipxe/snponly.efi"},
	{DHCP4_ARCH_UEFI_ARM64, "ipxe/snponly-arm64.efi"},
	{DHCP4_ARCH_RISCV64, "ipxe/snponly-riscv64.efi"},
	{DHCP4_ARCH_UBOOT_ARM64, "ipxe/snponly-arm64.efi"}, /* U-Boot starts EFI programs */
	{DHCP4_ARCH_RPI, "rpi/bootcode.bin"},
};

/* What starts a profile's kernel without iPXE: programs that fetch their configuration by name from
 * where they came from, and are given one that is made for the machine. Paths as `pxectl image
 * add-loaders` makes them. A path that an image lacks gives way to the next one of the same chain
 * and architecture. What is not here has iPXE. */
static const struct {
	Pxe__Chain chain;
	uint16_t arch;
	const char *path;
} loader_chain[] = {
	{PXE__CHAIN__CHAIN_GRUB, DHCP4_ARCH_UEFI_X64, "grub/grubx64.efi"},
	{PXE__CHAIN__CHAIN_GRUB, DHCP4_ARCH_UEFI_X86, "grub/grubia32.efi"},
	{PXE__CHAIN__CHAIN_GRUB, DHCP4_ARCH_UEFI_ARM64, "grub/grubaa64.efi"},
	{PXE__CHAIN__CHAIN_SHIM, DHCP4_ARCH_UEFI_X64, "shim/shimx64.efi"},
	{PXE__CHAIN__CHAIN_SHIM, DHCP4_ARCH_UEFI_X86, "shim/shimia32.efi"},
	{PXE__CHAIN__CHAIN_SHIM, DHCP4_ARCH_UEFI_ARM64, "shim/shimaa64.efi"},
	{PXE__CHAIN__CHAIN_PXELINUX, DHCP4_ARCH_BIOS, "pxelinux/pxelinux.0"},
	{PXE__CHAIN__CHAIN_PXELINUX, DHCP4_ARCH_BIOS, "pxelinux/lpxelinux.0"},
	{PXE__CHAIN__CHAIN_PXELINUX, DHCP4_ARCH_UEFI_X64, "grub/grubx64.efi"},
	{PXE__CHAIN__CHAIN_PXELINUX, DHCP4_ARCH_UEFI_X86, "grub/grubia32.efi"},
	{PXE__CHAIN__CHAIN_PXELINUX, DHCP4_ARCH_UEFI_ARM64, "grub/grubaa64.efi"},
};

/* What a Raspberry Pi looks for beside its kernel, by model. A Pi 5 has its firmware in an EEPROM,
 * and begins with config.txt. boot.img is a disk image that holds all the files. */
static const char *const loader_rpi[] = {
	"bootcode.bin", "start4.elf", "start.elf", "config.txt", "boot.img"};

bool boot_is_ipxe_file(const char *path)
{
	const char *name = basename(path);

	return strcasestr(name, "ipxe") != NULL || strncasecmp(name, "undionly", 8) == 0 ||
	       strncasecmp(name, "snponly", 7) == 0;
}

/* Entries name architectures as people do: "uefi-x64", "uefi-x64-http" for HTTP Boot alone, or a
 * number. */
static const char *loader_of(Pxe__Loader *const *loaders, size_t count, uint16_t arch)
{
	char buffer[32];
	const char *base = boot_arch_name(arch, buffer);
	const char *exact = dhcp4_arch_name(arch);

	for (size_t i = 0; exact != NULL && i < count; i++)
		if (strcmp(loaders[i]->arch, exact) == 0)
			return loaders[i]->path;
	for (size_t i = 0; i < count; i++) {
		int32_t number = dhcp4_arch_parse(loaders[i]->arch);
		if (strcmp(loaders[i]->arch, base) == 0 || (number >= 0 && number == arch))
			return loaders[i]->path;
	}
	return NULL;
}

/* The image that a path IMAGE/PATH names must have it. */
static bool loader_check(
	const struct boot_source *source, const char *path, struct diag *ret_problem)
{
	const char *slash = strchr(path, '/');
	struct boot_image image;
	char reference[BOOT_FILE_MAX];

	if (slash == NULL || slash[1] == '\0' || (size_t)(slash - path) >= sizeof reference)
		return diag_fail(false, ret_problem, CODE(image_reference_invalid),
			"boot loader '%.100s' is not of the form IMAGE/PATH", path);
	memcpy(reference, path, (size_t)(slash - path));
	reference[slash - path] = '\0';
	if (!boot_image_find(source, reference, &image, ret_problem))
		return false;
	if (!boot_image_has(&image, slash + 1))
		return diag_fail(false, ret_problem, CODE_ONLY(file_missing),
			"image %s has no file %.120s: push it again with that file", image.name,
			slash + 1);
	return true;
}

/* To the version that its image has now: what the program asks for beside itself is of the same
 * one, also when the next version is published meanwhile [P7]. Not for UEFI HTTP Boot, whose URLs
 * are best kept plain. */
static void loader_pin(const struct boot_source *source, uint16_t arch, struct boot_loader *loader)
{
	char pinned[BOOT_FILE_MAX];
	struct diag problem;
	const char *slash = strchr(loader->path, '/');
	struct boot_image image;
	int bytes;

	if (!loader->own || loader->remote || slash == NULL || dhcp4_arch_is_http(arch))
		return;
	snprintf(pinned, sizeof pinned, "%.*s", (int)(slash - loader->path), loader->path);
	if (!boot_image_find(source, pinned, &image, &problem))
		return;
	bytes = snprintf(pinned, sizeof pinned, "%s%s", image.reference, slash);
	if (bytes > 0 && (size_t)bytes < sizeof pinned)
		memcpy(loader->path, pinned, (size_t)bytes + 1);
}

const char *boot_profile_loader(const Pxe__Profile *profile, uint16_t arch)
{
	const char *file = profile != NULL && arch != UINT16_MAX
				   ? loader_of(profile->loaders, profile->n_loaders, arch)
				   : NULL;

	return file != NULL ? file : nbp_find(profile, NBP_ANY);
}

static bool loader_fill(
	const struct boot_choice *choice, const char *file, bool remote, struct boot_loader *loader)
{
	int bytes = remote ? snprintf(loader->path, sizeof loader->path, "%s", file)
			   : snprintf(loader->path, sizeof loader->path, "%s/%s",
				     choice->image != NULL ? choice->image : "", file);

	snprintf(loader->from, sizeof loader->from, "profile %.63s", choice->profile->name);
	loader->own = true;
	loader->remote = remote;
	return bytes > 0 && (size_t)bytes < sizeof loader->path;
}

bool boot_loader_of_file(const struct boot_source *source, const struct boot_choice *choice,
	const char *file, struct boot_loader *ret_loader, struct diag *ret_problem)
{
	memset(ret_loader, 0, sizeof *ret_loader);
	loader_fill(choice, file, nbp_is_remote(choice->profile, file), ret_loader);
	return ret_loader->remote || loader_check(source, ret_loader->path, ret_problem);
}

bool boot_choice_wraps_ipxe_file(const struct boot_choice *choice)
{
	return choice->is_once && nbp_allows_once_by_script(choice->profile);
}

static bool loader_own(const struct boot_choice *choice, uint16_t arch, struct boot_loader *loader)
{
	const Pxe__Profile *profile = choice->profile;
	const char *file = boot_profile_loader(profile, arch);

	if (file != NULL && !(boot_choice_wraps_ipxe_file(choice) && boot_is_ipxe_file(file)))
		return loader_fill(choice, file, nbp_is_remote(profile, file), loader);
	/* UEFI HTTP Boot loads an ISO into a RAM disk and boots that (UEFI 2.10 §24.7.3.1). */
	return boot_profile_boots_iso(profile) && dhcp4_arch_is_http(arch) &&
	       loader_fill(choice, profile->iso, false, loader);
}

/* Is it there to start kernels, by its name? */
static bool starts_kernels(const char *path)
{
	const char *name = basename(path);

	return boot_is_ipxe_file(path) || strcasestr(name, "grub") != NULL ||
	       strncasecmp(name, "shim", 4) == 0 || strncasecmp(name, "boot", 4) == 0;
}

const char *boot_choice_kernel(const struct boot_choice *choice, uint16_t arch)
{
	const Pxe__Profile *profile = choice->profile;
	const char *program = NULL;

	if (profile->n_initrd == 0 && dhcp4_arch_is_uefi(arch))
		program = loader_of(profile->loaders, profile->n_loaders, arch);
	return program != NULL && !starts_kernels(program) && !nbp_is_remote(profile, program)
		       ? program
		       : profile->kernel;
}

/* Starts at *index; NULL: no (more) path. GRUB and PXELINUX cannot start a plain ISO. */
static const char *chain_next(const Pxe__Profile *profile, const char *arch, size_t *index)
{
	if (boot_profile_boots_iso(profile))
		return NULL;
	for (; *index < ARRAY_COUNT(loader_chain); (*index)++)
		if (loader_chain[*index].chain == profile->chain &&
			strcmp(dhcp4_arch_name(loader_chain[*index].arch), arch) == 0)
			return loader_chain[(*index)++].path;
	return NULL;
}

bool boot_choice_has_script(const struct boot_choice *choice, uint16_t arch)
{
	const Pxe__Profile *profile = choice->profile;
	char buffer[32];
	size_t index = 0;

	if (profile == NULL)
		return choice->builtin == BOOT_BUILTIN_MENU || choice->builtin == BOOT_BUILTIN_WAIT;
	if (boot_choice_wraps_ipxe_file(choice))
		return true;
	return boot_profile_has_script(profile) &&
	       (boot_profile_has_menu(profile) ||
		       chain_next(profile, boot_arch_name(arch, buffer), &index) == NULL);
}

/* false: the profile has no chain for the architecture. */
static bool loader_of_chain(const struct boot_source *source, const struct boot_choice *choice,
	uint16_t number, struct boot_loader *loader)
{
	const Pxe__Profile *profile = choice->profile;
	char buffer[32];
	struct diag problem;
	const char *arch = boot_arch_name(number, buffer);
	size_t index = 0;
	const char *path;

	if (profile == NULL || choice->local || boot_profile_has_menu(profile))
		return false;
	path = chain_next(profile, arch, &index);
	if (path == NULL)
		return false;
	loader->chain = true;
	if (profile->chain == PXE__CHAIN__CHAIN_SHIM && boot_is_set(profile->shim) &&
		boot_secure_shim_has_grub(source, choice, number, &problem))
		return loader_fill(choice, profile->shim, false, loader);
	snprintf(loader->from, sizeof loader->from, "chain of profile %.63s", profile->name);
	snprintf(loader->path, sizeof loader->path, "%s", path);
	while (!loader_check(source, loader->path, &problem)) {
		path = chain_next(profile, arch, &index);
		if (path == NULL)
			return true; /* the first one, whose lack is told */
		if (loader_check(source, path, &problem))
			snprintf(loader->path, sizeof loader->path, "%s", path);
	}
	return true;
}

/* Firmware that has come by HTTP, where the chain has GRUB. Older signed builds find no network
 * after UEFI HTTP Boot, and stop at their prompt. */
static bool is_grub_by_http(const struct boot_choice *choice, uint16_t arch, const char *name)
{
	size_t index = 0;

	return dhcp4_arch_is_http(arch) && choice->profile != NULL && !choice->local &&
	       !boot_profile_has_menu(choice->profile) &&
	       chain_next(choice->profile, name, &index) != NULL;
}

/* Looks in the directory that the first `bytes` of `path` name. */
static bool find_rpi_file(
	const struct boot_image *image, const char *path, int bytes, char ret_file[BOOT_FILE_MAX])
{
	for (size_t i = 0; i < ARRAY_COUNT(loader_rpi); i++) {
		snprintf(ret_file, BOOT_FILE_MAX, "%.*s%s", bytes, path, loader_rpi[i]);
		if (boot_image_look(image, ret_file) == 1)
			return true;
	}
	return false;
}

/* The profile's image may be all that a Raspberry Pi needs. If each Pi has a directory of its own,
 * the top of the image may be empty. */
static bool loader_of_rpi(const struct boot_source *source, const struct boot_choice *choice,
	uint16_t arch, struct boot_loader *loader)
{
	struct boot_image image;
	char file[BOOT_FILE_MAX];
	struct diag problem;

	if (arch != DHCP4_ARCH_RPI || choice->profile == NULL || choice->local ||
		!boot_image_open(source, choice->image, &image, &problem))
		return false;
	const char *kernel = choice->profile->kernel;

	if (!find_rpi_file(&image, "", 0, file) &&
		!find_rpi_file(&image, kernel, (int)(basename(kernel) - kernel), file))
		return false;
	loader_fill(choice, file, false, loader);
	snprintf(
		loader->from, sizeof loader->from, "image of profile %.63s", choice->profile->name);
	return true;
}

static const char *loader_of_cluster(const struct boot_source *source,
	const struct boot_choice *choice, uint16_t arch, const char *name,
	struct boot_loader *loader)
{
	const struct boot_secure_ipxe *signed_ipxe;
	const char *path = NULL;

	if (choice->settings != NULL) {
		path = loader_of(choice->settings->loaders, choice->settings->n_loaders, arch);
		snprintf(loader->from, sizeof loader->from, "cluster");
	}
	for (size_t i = 0; path == NULL && i < ARRAY_COUNT(loader_builtin); i++) {
		if (strcmp(dhcp4_arch_name(loader_builtin[i].arch), name) == 0) {
			signed_ipxe = boot_secure_ipxe(source, arch);
			path = signed_ipxe != NULL ? signed_ipxe->shim : loader_builtin[i].path;
			snprintf(loader->from, sizeof loader->from, "built in");
			loader->is_built_in = true;
		}
	}
	return path;
}

static bool is_root_image(const struct boot_source *source, const struct boot_choice *choice)
{
	struct boot_image image;
	struct diag problem;

	return choice->profile != NULL && !choice->local &&
	       boot_image_open(source, choice->image, &image, &problem) &&
	       boot_image_look(&image, ROOT_IMAGE_FACTS) == 1;
}

bool boot_choice_fits_arch(const struct boot_source *source, const struct boot_choice *choice,
	uint16_t arch, struct diag *ret_problem)
{
	char buffer[32];
	const char *name = boot_arch_name(arch, buffer);

	if (!boot_iso_fits_arch(source, choice, arch, ret_problem))
		return false;
	return !boot_wimboot_is_used(choice->profile) || strcmp(name, "uefi-x64") == 0 ||
	       diag_fail(false, ret_problem, CODE(firmware_unsupported),
		       "profile %.63s cannot boot on %s: " BOOT_WIMBOOT_FIRMWARE,
		       choice->profile_name, name);
}

bool boot_is_unfit(const char *code)
{
	return code != NULL && (strcmp(code, CODE_NAME(firmware_unsupported)) == 0 ||
				       strcmp(code, CODE_NAME(iso_unbootable)) == 0);
}

bool boot_loader_find(const struct boot_source *source, const struct boot_choice *choice,
	uint16_t arch, struct boot_loader *ret_loader, struct diag *ret_problem)
{
	uint16_t known = arch == UINT16_MAX ? DHCP4_ARCH_BIOS : arch;
	char buffer[32];
	const char *name = boot_arch_name(known, buffer), *path;
	bool by_http = is_grub_by_http(choice, known, name);
	bool by_ipxe = by_http && choice->profile->chain != PXE__CHAIN__CHAIN_SHIM;

	memset(ret_loader, 0, sizeof *ret_loader);
	if (!boot_choice_fits_arch(source, choice, arch, ret_problem))
		return false;
	if (loader_own(choice, known, ret_loader) ||
		loader_of_rpi(source, choice, known, ret_loader) ||
		(!by_ipxe && loader_of_chain(source, choice, known, ret_loader))) {
		if (!ret_loader->remote && !loader_check(source, ret_loader->path, ret_problem))
			return false;
		if (by_http && ret_loader->chain &&
			!boot_secure_grub_has_http(
				source, choice, ret_loader->path, known, ret_problem)) {
			memset(ret_loader, 0, sizeof *ret_loader);
			return false;
		}
		loader_pin(source, known, ret_loader);
		return true;
	}
	/* Without kernel and script the iPXE chain leads nowhere. */
	if (choice->profile != NULL && !choice->local && !by_ipxe &&
		!boot_choice_has_script(choice, known))
		return diag_fail(false, ret_problem,
			CODE(loader_missing, choice->profile_name, name),
			"profile %.63s has no boot loader for %s", choice->profile_name, name);
	path = loader_of_cluster(source, choice, known, name, ret_loader);
	if (known == DHCP4_ARCH_RPI && ret_loader->is_built_in && is_root_image(source, choice))
		return diag_fail(false, ret_problem, CODE(root_no_pi_firmware),
			"root image %.63s has no Raspberry Pi firmware", choice->image);
	if (path == NULL || strlen(path) >= sizeof ret_loader->path)
		return diag_fail(false, ret_problem, CODE(loader_missing__built_in, name),
			"there is no built-in boot loader for %s", name);
	if (by_ipxe) { /* which asks by DHCP, and is told the chain's program */
		snprintf(ret_loader->from, sizeof ret_loader->from,
			"UEFI HTTP Boot; iPXE then loads GRUB by TFTP");
	}
	snprintf(ret_loader->path, sizeof ret_loader->path, "%s", path);
	return loader_check(source, ret_loader->path, ret_problem);
}
