#include "node/boot/boot_secure.h"

#include "node/boot/boot_inspector.h"
#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/secure_boot.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <stdio.h>
#include <string.h>

/* Distributions' signed builds keep the firmware's network after HTTP Boot from this version on. */
#define SECURE_HTTP_MAJOR 2u
#define SECURE_HTTP_MINOR 12u

static const struct secure_arch {
	const char *name;
	const char *grub; /* the file that a distribution's shim loads from its own directory */
	struct boot_secure_ipxe ipxe; /* as `pxectl image add-loaders ipxe --from` names them */
} secure_archs[] = {
	{"uefi-x64", "grubx64.efi", {"ipxe/snponly-shim.efi", "ipxe/snponly.efi"}},
	{"uefi-arm64", "grubaa64.efi", {"ipxe/snponly-arm64-shim.efi", "ipxe/snponly-arm64.efi"}},
	{"uefi-x86", "grubia32.efi", {NULL, NULL}},
};

static const struct secure_arch *secure_arch_of(uint16_t arch)
{
	char buffer[32];

	return ARRAY_FIND(
		secure_archs, ARRAY_COUNT(secure_archs), name, boot_arch_name(arch, buffer));
}

const struct boot_secure_ipxe *boot_secure_ipxe(const struct boot_source *source, uint16_t arch)
{
	const struct secure_arch *row = secure_arch_of(arch);
	struct boot_image image;
	struct diag problem;

	if (row == NULL || row->ipxe.shim == NULL ||
		!boot_image_find(source, "ipxe", &image, &problem))
		return NULL;
	return boot_image_look(&image, basename(row->ipxe.shim)) == 1 &&
			       boot_image_look(&image, basename(row->ipxe.ipxe)) == 1
		       ? &row->ipxe
		       : NULL;
}

/* As boot_inspector.read_grub, for the file `name` in the directory of the image's file `shim`. */
static int read_beside(const struct boot_image *image, const char *shim, const char *name,
	struct boot_grub_info *ret_info)
{
	const struct boot_inspector *reader = image->lists.inspector;
	char path[BOOT_FILE_MAX];

	snprintf(path, sizeof path, "%.*s%s", (int)(basename(shim) - shim), shim, name);
	if (reader != NULL && image->version != NULL)
		return reader->read_grub(reader->ctx, image->version, path, ret_info);
	return boot_image_has(image, path) ? -1 : 0;
}

/* The same for the GRUB that the shim loads. SUSE's shims load "grub.efi". */
static int read_grub(const struct boot_source *source, const char *reference, const char *shim,
	uint16_t arch, struct boot_grub_info *ret_info)
{
	const struct secure_arch *row = secure_arch_of(arch);
	struct boot_image image;
	struct diag problem;
	int found;

	if (row == NULL || !boot_image_open(source, reference, &image, &problem))
		return 0;
	found = read_beside(&image, shim, row->grub, ret_info);
	return found != 0 ? found : read_beside(&image, shim, "grub.efi", ret_info);
}

bool boot_secure_shim_has_grub(const struct boot_source *source, const struct boot_choice *choice,
	uint16_t arch, struct diag *ret_why)
{
	struct boot_grub_info grub;
	int found = read_grub(source, choice->image, choice->profile->shim, arch, &grub);

	if (found == 0)
		return diag_fail(false, ret_why, CODE(shim_without_grub),
			"there is no GRUB for this architecture in its directory");
	if (found == 1 && !grub.has_tftp)
		return diag_fail(false, ret_why, CODE(shim_without_grub),
			"the GRUB in its directory was built without TFTP");
	return true;
}

bool boot_secure_grub_has_http(const struct boot_source *source, const struct boot_choice *choice,
	const char *shim, uint16_t arch, struct diag *ret_problem)
{
	size_t reference_bytes = strcspn(shim, "/");
	char reference[BOOT_REFERENCE_BYTES], which[64] = "its version is unknown on this node";
	struct boot_grub_info grub = {0};

	snprintf(reference, sizeof reference, "%.*s", (int)reference_bytes, shim);
	(void)read_grub(source, reference, shim + reference_bytes + 1, arch, &grub);
	if (grub.major > SECURE_HTTP_MAJOR ||
		(grub.major == SECURE_HTTP_MAJOR && grub.minor >= SECURE_HTTP_MINOR))
		return true;
	if (grub.major != 0)
		snprintf(which, sizeof which, "this one is %u.%02u", grub.major, grub.minor);
	return diag_fail(false, ret_problem, CODE(shim_grub_no_http, choice->profile_name),
		"shim's GRUB has no network after UEFI HTTP Boot before version %u.%u, and %s: boot "
		"by PXE",
		SECURE_HTTP_MAJOR, SECURE_HTTP_MINOR, which);
}
