#include "ctl/import/common/import_boot.h"

#include "proto/base/array.h"
#include "proto/wire/dhcp/dhcp4_names.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

bool import_boot_is_ipxe(const char *path)
{
	static const char *const words[] = {"ipxe", "undionly", "snponly"};
	const char *name = basename(path), *dot = strrchr(name, '.');

	if (dot != NULL && strcasecmp(dot, ".ipxe") == 0)
		return false; /* a script */
	for (size_t i = 0; i < ARRAY_COUNT(words); i++)
		if (strcasestr(name, words[i]) != NULL)
			return true;
	return strcasecmp(name, "snp.efi") == 0;
}

bool import_boot_is_url(const char *path)
{
	return strstr(path, "://") != NULL;
}

bool import_boot_is_tftp(const char *path)
{
	return !import_boot_is_url(path) || strncasecmp(path, "tftp://", 7) == 0;
}

const char *import_boot_arch(struct import *im, unsigned number)
{
	const char *name = dhcp4_arch_name((uint16_t)number);

	return name != NULL ? name : import_text(im, "%u", number);
}

const char *import_boot_path(const char *root, const char *path)
{
	size_t length = root == NULL ? 0 : strlen(root);

	if (length > 0 && strncmp(path, root, length) == 0 && path[0] == '/' &&
		(root[length - 1] == '/' || path[length] == '/'))
		path += length;
	return path + strspn(path, "/");
}

void import_boot_set_directory(struct import *im, const char *directory)
{
	import_remember(im, "old tftp root", "", import_text(im, "%s", directory));
}

const char *import_boot_directory(const struct import *im, const char *root)
{
	const char *given = import_recall(im, "old tftp root", "");

	return given != NULL ? given : root;
}

bool import_boot_has_directory(const struct import *im, const char *root)
{
	struct stat status;

	if (import_boot_directory(im, NULL) != NULL)
		return true;
	return root != NULL &&
	       (!import_has_files(im) || stat(root, &status) == 0 || errno != ENOENT);
}

bool import_boot_has_image(const struct import *im)
{
	return import_recall(im, "images", IMPORT_BOOT_IMAGE) != NULL;
}

void import_boot_need_image(struct import *im, struct import_at at, const char *root)
{
	if (import_boot_has_image(im))
		return;
	struct yaml_node *image = import_named(im, "images", IMPORT_BOOT_IMAGE);

	root = import_boot_directory(im, root);
	yaml_set(import_tree(im), image, "from", root != NULL ? root : "/srv/tftp");
	if (root == NULL) {
		import_remark(im, IMPORT_TODO, at, image,
			"copy the old TFTP server's files to this host and set from: to their "
			"directory; they become the image '%s'",
			IMPORT_BOOT_IMAGE);
	}
}

const char *import_boot_take_file(
	struct import *im, struct import_at at, const char *root, const char *file)
{
	const char *path = import_boot_path(root, file);

	import_boot_need_image(im, at, root);
	if (path != file && import_is_first(im, at, "relative boot file"))
		import_remark(im, IMPORT_NOTE, at, NULL,
			"%.150s is sent as %.150s, because the cluster's file names are relative to "
			"the TFTP root",
			file, path);
	return path;
}

const char *import_boot_name(struct import *im, const char *path)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL && slash[1] != '\0' ? slash + 1 : path;
	size_t length = strcspn(name, "?#");

	return import_clean_name(im, import_text(im, "boot-%.*s", (int)length, name));
}
