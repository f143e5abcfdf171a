#include "node/boot/check/boot_nfs.h"

#include "proto/base/remedy.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/profile/memory_need.h"

#include <stdio.h>
#include <string.h>

/* The two forms that `profile add --root` writes. */
static bool mounts_root(const Pxe__Profile *profile)
{
	return strstr(profile->args, "nfsroot={{root_server}}:") != NULL ||
	       strstr(profile->args, "nfs://{{root_server}}/") != NULL;
}

bool boot_nfs_is_needed(const Pxe__Profile *profile)
{
	return mounts_root(profile) || memory_need_relies_on_nfs(profile);
}

bool boot_nfs_check(const Pxe__Settings *settings, const Pxe__Profile *profile, char *ret_error,
	size_t error_bytes)
{
	if (settings == NULL || toggle_is_on(settings->nfs, DEFAULT_NFS))
		return true;
	if (memory_need_relies_on_nfs(profile)) {
		snprintf(ret_error, error_bytes,
			"it copies its system by NFS, which is off. " REMEDY
			"Run pxectl cluster set nfs=yes, or "
			"pxectl profile add-os %.63s --replace --by http",
			profile->name);
		return false;
	}
	if (mounts_root(profile)) {
		snprintf(ret_error, error_bytes,
			"it mounts its root by NFS, which is off. " REMEDY
			"Run pxectl cluster set nfs=yes, or "
			"pxectl profile set %.63s --root %.80s --by http",
			profile->name, profile->image);
		return false;
	}
	return true;
}
