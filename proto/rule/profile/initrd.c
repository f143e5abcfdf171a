#include "proto/rule/profile/initrd.h"
#include "proto/base/array.h"

#include <stdio.h>
#include <string.h>

/* These characters need no quoting in any boot loader's configuration. */
bool initrd_is_name(const char *name)
{
	if (strlen(name) >= INITRD_PATH_BYTES)
		return false;
	for (;; name++) {
		size_t bytes = strspn(
			name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._+-");
		if (strspn(name, ".") == bytes)
			return false;
		name += bytes;
		if (*name != '/')
			return *name == '\0';
	}
}

bool initrd_split(const char *text, struct initrd_entry *ret_entry)
{
	const char *sign = strrchr(text, '='), *name;

	if (sign == NULL || sign == text || strlen(text) >= INITRD_PATH_BYTES)
		return false;
	name = sign + (sign[1] == '/' ? 2 : 1);
	if (!initrd_is_name(name))
		return false;
	snprintf(ret_entry->path, sizeof ret_entry->path, "%.*s", (int)(sign - text), text);
	snprintf(ret_entry->name, sizeof ret_entry->name, "%s", name);
	return true;
}

const Pxe__Template *initrd_template(const Pxe__Profile *profile, const char *path)
{
	return ARRAY_FIND_POINTER(profile->templates, profile->n_templates, name, path);
}
