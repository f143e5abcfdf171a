#include "ctl/image/root/root_path.h"

#include "ctl/image/root/root_added.h"
#include "proto/base/array.h"

#include <assert.h>
#include <fnmatch.h>
#include <string.h>

/* What a kernel and the first programs mount or make, and the kernel's own files, which the image
 * holds beside the tree. */
static const char *const voids[] = {"dev", "proc", "sys", "run", "tmp"};

static const char *const caches[] = {"var/cache/apt/*", "var/cache/dnf/*", "var/cache/yum/*",
	"var/cache/zypp/*", "var/lib/apt/lists/*"};

static const struct {
	const char *pattern;
	enum root_fate fate;
} files[] = {
	{"boot/*", ROOT_LEFT_OUT},
	{"etc/hostname", ROOT_LEFT_OUT},
	{"etc/machine-id", ROOT_LEFT_OUT},
	{"var/lib/dbus/machine-id", ROOT_LEFT_OUT},
	{"var/lib/systemd/random-seed", ROOT_LEFT_OUT},
	{".dockerenv", ROOT_LEFT_OUT}, /* systemd would think that it is in a container */
	{"etc/ssh/ssh_host_*key", ROOT_SECRET},
	{"etc/ssh/ssh_host_*key.pub", ROOT_LEFT_OUT},
};

static bool is_below(const char *path, const char *folder)
{
	size_t bytes = strlen(folder);

	return strncmp(path, folder, bytes) == 0 && path[bytes] == '/';
}

bool root_path_is_void(const char *folder)
{
	return ARRAY_HAS_TEXT(voids, ARRAY_COUNT(voids), folder);
}

enum root_fate root_path_fate(const char *path, bool is_folder)
{
	assert(path != NULL);
	for (size_t i = 0; i < ARRAY_COUNT(voids); i++)
		if (is_below(path, voids[i]))
			return ROOT_LEFT_OUT;
	for (size_t i = 0; i < ARRAY_COUNT(caches); i++) {
		/* Their folders stay: who fills them may not make them. */
		if (!is_folder && fnmatch(caches[i], path, 0) == 0)
			return ROOT_LEFT_OUT;
	}
	for (size_t i = 0; i < ARRAY_COUNT(files); i++)
		if (fnmatch(files[i].pattern, path, 0) == 0)
			return files[i].fate;
	/* A tree that was unpacked from an image has these already; the current ones are added. */
	for (size_t i = 0; root_added_file(i) != NULL; i++)
		if (strcmp(root_added_file(i)->path, path) == 0)
			return ROOT_LEFT_OUT;
	return ROOT_KEPT;
}

/* ---- kernels */

static const struct {
	const char *before, *after;
	enum root_part part;
} parts[] = {
	{"boot/vmlinuz-", "", ROOT_KERNEL},
	{"boot/initrd.img-", "", ROOT_INITRD},
	{"boot/initramfs-", ".img", ROOT_INITRD},
	{"boot/initrd-", "", ROOT_INITRD},
	{"boot/config-", "", ROOT_CONFIG},
	{"usr/lib/modules/", "/vmlinuz", ROOT_KERNEL},
	{"usr/lib/modules/", "/initramfs.img", ROOT_INITRD},
	{"usr/lib/modules/", "/initrd", ROOT_INITRD},
	{"usr/lib/modules/", "/config", ROOT_CONFIG},
	{"lib/modules/", "/vmlinuz", ROOT_KERNEL},
	{"lib/modules/", "/initramfs.img", ROOT_INITRD},
	{"lib/modules/", "/config", ROOT_CONFIG},
};

bool root_path_part(
	const char *path, enum root_part *ret_part, char ret_version[ROOT_VERSION_BYTES])
{
	size_t bytes = strlen(path);

	for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
		size_t before = strlen(parts[i].before), after = strlen(parts[i].after);
		size_t version = bytes > before + after ? bytes - before - after : 0;
		if (version == 0 || version >= ROOT_VERSION_BYTES ||
			strncmp(path, parts[i].before, before) != 0 ||
			strcmp(path + bytes - after, parts[i].after) != 0 ||
			memchr(path + before, '/', version) != NULL)
			continue;
		*ret_part = parts[i].part;
		memcpy(ret_version, path + before, version);
		ret_version[version] = '\0';
		return true;
	}
	return false;
}

/* ---- names */

bool root_path_plain(const char *name, char *ret_path, size_t path_bytes)
{
	size_t used = 0;

	assert(name != NULL && ret_path != NULL && path_bytes > 0);
	for (const char *part = name; *part != '\0';) {
		size_t bytes = strcspn(part, "/");
		if (bytes == 2 && memcmp(part, "..", 2) == 0)
			return false;
		if (bytes > 0 && !(bytes == 1 && part[0] == '.')) {
			if (used + (used > 0) + bytes + 1 > path_bytes)
				return false;
			if (used > 0)
				ret_path[used++] = '/';
			memcpy(ret_path + used, part, bytes);
			used += bytes;
		}
		part += bytes;
		part += *part == '/';
	}
	ret_path[used] = '\0';
	return true;
}
