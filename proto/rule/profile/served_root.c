#include "proto/rule/profile/served_root.h"

#include "proto/base/array.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A kernel argument that says where the root is. */
struct locator {
	const char *key;
	const char *name; /* of the file below that place; NULL: the value names the file */
	const char
		*copies; /* with this argument, a root on NFS is copied into memory; may be NULL */
};

/* The first one that the arguments have applies. */
static const struct locator locators[] = {
	/* archiso */
	{"archiso_http_srv=", "airootfs.sfs", NULL},
	{"archiso_nfs_srv=", "airootfs.sfs", "archiso_nfs_srv="},
	/* live-boot */
	{"fetch=", NULL, NULL},
	{"nfsroot=", "filesystem.squashfs", "toram"},
	/* dracut, and the systems that use it */
	{"root=live:", NULL, "rd.live.ram=1"},
	{"coreos.live.rootfs_url=", NULL, NULL},
	{"inst.stage2=", "install.img", NULL},
	{"inst.repo=", "install.img", NULL},
	/* linuxrc, and casper */
	{"install=", "root", NULL},
	{"iso-url=", NULL, NULL},
	{"url=", NULL, NULL},
};

/* What follows the last argument that begins with `key`, or NULL. */
static const char *find_value(const char *args, const char *key)
{
	const char *value = NULL;

	for (const char *at = strstr(args, key); at != NULL; at = strstr(at + 1, key))
		if (at == args || at[-1] == ' ')
			value = at + strlen(key);
	return value;
}

static bool word_has(const char *word, const char *part)
{
	return memmem(word, strcspn(word, " "), part, strlen(part)) != NULL;
}

/* Another program on a node may serve other paths at {{server}}. */
static bool is_on_cluster(const char *value)
{
	return word_has(value, "{{image_url}}") || word_has(value, "{{iso_url}}") ||
	       word_has(value, "{{base_url}}") || word_has(value, "{{root_server}}") ||
	       (word_has(value, "{{server}}") && word_has(value, "/{{image}}"));
}

/* A name that depends on the machine, or that is encoded, matches any file. */
static void name_file(const Pxe__Profile *profile, const char *value, struct served_root *root)
{
	const char *path = word_has(value, "{{iso_url}}") ? profile->iso : value;
	const char *end = path + strcspn(path, path == value ? " ?" : "");
	const char *slash = memrchr(path, '/', (size_t)(end - path));
	const char *name = slash != NULL ? slash + 1 : path;

	snprintf(root->name, sizeof root->name, "%.*s", (int)(end - name), name);
	if (strlen(root->name) < (size_t)(end - name) || strpbrk(root->name, "{%[\\") != NULL)
		strcpy(root->name, "*");
}

static void locate(const Pxe__Profile *profile, const char *args, struct served_root *root)
{
	const struct locator *locator = locators;
	const char *value;

	while ((value = find_value(args, locator->key)) == NULL)
		if (++locator == locators + ARRAY_COUNT(locators))
			return;
	if (!is_on_cluster(value))
		return;
	if (locator->name != NULL)
		snprintf(root->name, sizeof root->name, "%s", locator->name);
	else
		name_file(profile, value, root);
	if (strstr(locator->key, "nfs") != NULL || strncmp(value, "nfs:", strlen("nfs:")) == 0) {
		const bool is_copied =
			locator->copies != NULL && find_value(args, locator->copies) != NULL &&
			(locator->name != NULL ||
				served_root_is_packed(root->name, strlen(root->name)));

		root->way = is_copied ? SERVED_ROOT_COPIED : SERVED_ROOT_MOUNTED;
	} else if (strcmp(locator->key, "url=") != 0 || word_has(value, "iso")) {
		/* For Debian's installer, url= names the answers. */
		root->way = SERVED_ROOT_DOWNLOADED;
	}
}

void served_root_of(const Pxe__Profile *profile, const struct template_values *variables,
	struct served_root *ret_root)
{
	const char *args = profile->args;

	ret_root->way = SERVED_ROOT_NONE;
	ret_root->reports = false;
	/* An installation ends with its report. What a script of the profile starts is not known. */
	if (profile->ends == PXE__ENDS__ENDS_REPORT || profile->script[0] != '\0' ||
		profile->grub_script[0] != '\0' || profile->pxelinux_script[0] != '\0' ||
		(strstr(args, "_url}}") == NULL && strstr(args, "server}}") == NULL))
		return;
	char *outline = strstr(args, "{{#vars.") != NULL || strstr(args, "{{^vars.") != NULL
				? template_outline(args, variables, false)
				: NULL;

	locate(profile, outline != NULL ? outline : args, ret_root);
	free(outline);
}

bool served_root_is_file(const struct served_root *root, const char *path, size_t bytes)
{
	const char *slash = memrchr(path, '/', bytes);
	const char *start = slash != NULL ? slash + 1 : path;
	char name[256];

	if (root->way != SERVED_ROOT_DOWNLOADED)
		return false;
	snprintf(name, sizeof name, "%.*s", (int)(path + bytes - start), start);
	/* Media differ in the name below a directory, as with squashfs.img and airootfs.erofs. */
	return fnmatch(root->name, name, 0) == 0 || served_root_is_packed(name, strlen(name));
}

bool served_root_is_packed(const char *name, size_t bytes)
{
	static const char *const ends[] = {".squashfs", "squashfs.img", ".sfs", ".erofs"};

	for (size_t i = 0; i < ARRAY_COUNT(ends); i++) {
		const size_t end_bytes = strlen(ends[i]);

		if (bytes >= end_bytes && memcmp(name + bytes - end_bytes, ends[i], end_bytes) == 0)
			return true;
	}
	return false;
}
