#include "ctl/image/transfer/loaders.h"

#include "ctl/cli/directory.h"
#include "proto/base/array.h"

#include <string.h>
#include <unistd.h>

static const struct loader_file ipxe_files[] = {
	{"/usr/lib/ipxe/undionly.kpxe", "undionly.kpxe", "ipxe", false},
	{"/usr/lib/ipxe/snponly.efi", "snponly.efi", "ipxe", false},
	{"/usr/lib/ipxe/ipxe.efi", "ipxe.efi", "ipxe", false},
	{"/usr/lib/ipxe/ipxe.pxe", "ipxe.pxe", "ipxe", true},
	{"/usr/lib/ipxe/undionly.kkpxe", "undionly.kkpxe", "ipxe", true},
	{"/usr/lib/ipxe/snponly-arm64.efi", "snponly-arm64.efi", "ipxe", true},
	{"/usr/lib/ipxe/snponly-riscv64.efi", "snponly-riscv64.efi", "ipxe", true},
	/* Debian 13 has those with drivers of their own only, which use the firmware's, too. */
	{"/usr/lib/ipxe/ipxe-arm64.efi", "snponly-arm64.efi", "ipxe", true},
	{"/usr/lib/ipxe/ipxe-riscv64.efi", "snponly-riscv64.efi", "ipxe", true},
	{NULL, "snponly-shim.efi", NULL, true},
	{NULL, "snponly-arm64-shim.efi", NULL, true},
};

static const struct loader_file wimboot_files[] = {
	{NULL, "wimboot", NULL, false},
};

static const struct loader_file grub_files[] = {
	{"/usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed", "grubx64.efi",
		"grub-efi-amd64-signed", false},
	{"/usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed", "grubnetx64.efi",
		"grub-efi-amd64-signed", false},
	{"/usr/lib/grub/arm64-efi-signed/grubnetaa64.efi.signed", "grubaa64.efi",
		"grub-efi-arm64-signed", true},
	{"/usr/lib/grub/i386-efi-signed/grubnetia32.efi.signed", "grubia32.efi",
		"grub-efi-ia32-signed", true},
};

static const struct loader_file shim_files[] = {
	{"/usr/lib/shim/shimx64.efi.signed", "shimx64.efi", "shim-signed", false},
	{"/usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed", "grubx64.efi",
		"grub-efi-amd64-signed", false},
	{"/usr/lib/shim/mmx64.efi.signed", "mmx64.efi", "shim-helpers-amd64-signed", true},
	{"/usr/lib/shim/mmx64.efi", "mmx64.efi", "shim-unsigned", true},
	{"/usr/lib/shim/shimaa64.efi.signed", "shimaa64.efi", "shim-signed", true},
	{"/usr/lib/grub/arm64-efi-signed/grubnetaa64.efi.signed", "grubaa64.efi",
		"grub-efi-arm64-signed", true},
	{"/usr/lib/shim/mmaa64.efi.signed", "mmaa64.efi", "shim-helpers-arm64-signed", true},
};

static const struct loader_file pxelinux_files[] = {
	{"/usr/lib/PXELINUX/pxelinux.0", "pxelinux.0", "pxelinux", false},
	{"/usr/lib/PXELINUX/lpxelinux.0", "lpxelinux.0", "pxelinux", false},
	{"/usr/lib/syslinux/modules/bios/ldlinux.c32", "ldlinux.c32", "syslinux-common", false},
	{"/usr/lib/syslinux/modules/bios/*.c32", "", "syslinux-common", true},
	{"/usr/lib/syslinux/memdisk", "memdisk", "syslinux-common", true},
};

static const struct loader_file memtest_files[] = {
	{"/boot/memtest86+x64.bin", "memtest.bin", "memtest86+", false},
	{"/boot/memtest86+x64.efi", "memtest.efi", "memtest86+", false},
	{"/boot/memtest86+ia32.bin", "memtest-ia32.bin", "memtest86+", true},
	{"/boot/memtest86+ia32.efi", "memtest-ia32.efi", "memtest86+", true},
};

static const struct loader_image images[] = {
	{"ipxe", "iPXE, the default boot loader of profiles", ipxe_files, ARRAY_COUNT(ipxe_files)},
	{"grub", "GRUB for UEFI, signed by Debian", grub_files, ARRAY_COUNT(grub_files)},
	{"shim", "shim and GRUB, for UEFI with Secure Boot", shim_files, ARRAY_COUNT(shim_files)},
	{"pxelinux", "PXELINUX for BIOS, with its modules", pxelinux_files,
		ARRAY_COUNT(pxelinux_files)},
	{"memtest", "Memtest86+", memtest_files, ARRAY_COUNT(memtest_files)},
	{"wimboot", "wimboot, which starts Windows PE", wimboot_files, ARRAY_COUNT(wimboot_files)},
};

const struct loader_image *loader_image_at(size_t index)
{
	return index < ARRAY_COUNT(images) ? &images[index] : NULL;
}

const struct loader_image *loader_image_find(const char *name)
{
	return ARRAY_FIND(images, ARRAY_COUNT(images), name, name);
}

/* The first row that matches the beginning of a source applies. */
static const struct {
	const char *debian, *rhel;
} rhel_paths[] = {
	{"/usr/lib/ipxe/snponly.efi", "/usr/share/ipxe/ipxe-snponly-x86_64.efi"},
	{"/usr/lib/ipxe/ipxe.efi", "/usr/share/ipxe/ipxe-x86_64.efi"},
	{"/usr/lib/ipxe/snponly-arm64.efi", "/usr/share/ipxe/arm64-efi/snponly.efi"},
	{"/usr/lib/ipxe/", "/usr/share/ipxe/"},
	{"/usr/lib/PXELINUX/", "/usr/share/syslinux/"},
	{"/usr/lib/syslinux/modules/bios/", "/usr/share/syslinux/"},
	{"/usr/lib/syslinux/", "/usr/share/syslinux/"},
};

static bool locate_source(const char *source, char ret_path[PATH_MAX])
{
	directory_find_shipped(source + (strncmp(source, "/usr/", 5) == 0 ? 5 : 1), ret_path);
	if (access(ret_path, R_OK) == 0)
		return true;
	snprintf(ret_path, PATH_MAX, "%s", source);
	if (access(ret_path, R_OK) == 0)
		return true;
	for (size_t i = 0; i < ARRAY_COUNT(rhel_paths); i++) {
		const size_t length = strlen(rhel_paths[i].debian);

		if (strncmp(source, rhel_paths[i].debian, length) == 0) {
			snprintf(ret_path, PATH_MAX, "%s%s", rhel_paths[i].rhel, source + length);
			return access(ret_path, R_OK) == 0;
		}
	}
	return false;
}

bool loader_file_locate(const struct loader_file *file, char ret_path[PATH_MAX])
{
	const char *pattern = strchrnul(file->source, '*');
	char fixed[NAME_MAX], found[PATH_MAX];

	snprintf(fixed, sizeof fixed, "%.*s", (int)(pattern - file->source), file->source);
	return locate_source(fixed, found) &&
	       snprintf(ret_path, PATH_MAX, "%s%s", found, pattern) < PATH_MAX;
}
