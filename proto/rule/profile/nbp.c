#include "proto/rule/profile/nbp.h"

#include "proto/wire/dhcp/dhcp4_names.h"

#include <string.h>

bool nbp_is_client_kind(const char *name)
{
	return strcmp(name, NBP_ANY) == 0 || strcmp(name, NBP_IPXE) == 0;
}

const char *nbp_find(const Pxe__Profile *profile, const char *name)
{
	for (size_t i = 0; profile != NULL && i < profile->n_loaders; i++)
		if (strcmp(profile->loaders[i]->arch, name) == 0)
			return profile->loaders[i]->path;
	return NULL;
}

bool nbp_is_url(const char *file)
{
	size_t bytes =
		strspn(file, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-.");

	return bytes > 0 && strncmp(file + bytes, "://", 3) == 0 && file[bytes + 3] != '\0';
}

bool nbp_is_remote(const Pxe__Profile *profile, const char *file)
{
	return profile->next_server_ip.len > 0 || nbp_is_url(file);
}

const char *nbp_other_firmware(const char *file, uint16_t arch)
{
	const bool is_efi = strcasestr(basename(file), ".efi") != NULL;

	if (arch == DHCP4_ARCH_BIOS)
		return is_efi ? "UEFI" : NULL;
	/* HTTP Boot also starts disk images, and goes by the media type. */
	return dhcp4_arch_is_uefi(arch) && !dhcp4_arch_is_http(arch) && !is_efi ? "a BIOS" : NULL;
}

static size_t count_remote(const Pxe__Profile *profile)
{
	size_t count = 0;

	for (size_t i = 0; i < profile->n_loaders; i++)
		count += nbp_is_remote(profile, profile->loaders[i]->path);
	return count;
}

bool nbp_has_remote(const Pxe__Profile *profile)
{
	return count_remote(profile) > 0;
}

bool nbp_has_local(const Pxe__Profile *profile)
{
	return count_remote(profile) < profile->n_loaders;
}

bool nbp_names_server(const Pxe__Profile *profile)
{
	return profile->next_server_ip.len > 0 || profile->server_name[0] != '\0';
}

static bool is_server_only(const Pxe__Profile *profile)
{
	return nbp_names_server(profile) && profile->n_loaders == 0 && profile->kernel[0] == '\0' &&
	       profile->iso[0] == '\0' && profile->script[0] == '\0' &&
	       profile->grub_script[0] == '\0' && profile->pxelinux_script[0] == '\0' &&
	       profile->menu == NULL && !profile->local;
}

bool nbp_allows_once_by_script(const Pxe__Profile *profile)
{
	const char *file = nbp_find(profile, NBP_IPXE);

	return file != NULL && count_remote(profile) == (size_t)nbp_is_remote(profile, file);
}

bool nbp_allows_once(const Pxe__Profile *profile)
{
	return !nbp_has_remote(profile) && nbp_find(profile, NBP_IPXE) == NULL &&
	       !is_server_only(profile);
}
