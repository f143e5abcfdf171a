#include "node/manage/task/task_kind.h"

#include "proto/base/array.h"
#include "proto/rule/profile/system_name.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

/* clang-format off */
#define ARGUMENT(name, type, text)     {name, type, NULL, text, true}
#define OPTION(name, type, flag, text) {name, type, flag, text, false}
#define HOSTS     ARGUMENT("hosts", TASK_LIST, "names, ranges (n[01-16]), patterns (n0*) or @GROUP")
#define BATCH     OPTION("batch", TASK_NUMBER, "batch", "machines that start at a time")
#define BOOT_MODE OPTION("boot_mode", TASK_TEXT, "boot-mode", "uefi or bios")
#define PXE       OPTION("pxe", TASK_FLAG, "pxe", "boot from the network")
#define MIRROR    OPTION("mirror", TASK_URL, "mirror", "for the name of a system: a copy of its publisher's files")
#define YES       OPTION("yes", TASK_FLAG, "yes", "accepts the harms and questions for which the task would fail with a confirmation")
#define IMAGE_OPTIONS \
	OPTION("checksum", TASK_TEXT, "checksum", "the SHA-256 or SHA-512 that the file must have, lines of a list, or the http or https URL of a list"), \
	OPTION("sha256", TASK_TEXT, "sha256", "the same as checksum"), \
	OPTION("as_file", TASK_FLAG, "as-file", "do not unpack it"), \
	OPTION("keep_iso", TASK_FLAG, "keep-iso", "also store the whole ISO"), \
	OPTION("files", TASK_FLAG, "files", "a tar archive of files for diskless machines"), \
	OPTION("detect", TASK_FLAG, "detect", "recognise a disk image or a plain ISO by its content"), YES

static const struct task_kind kinds[] = {
	{"image-add", "image add", "download a file, and create an image from it", .uses_disk = true, .members = {
		ARGUMENT("name", TASK_TEXT, "the image"),
		ARGUMENT("url", TASK_SOURCE, "an http or https URL that the node can reach, or the name of a system, such as debian:13"),
		OPTION("disk", TASK_FLAG, "disk", "a disk image; for a system, its disk image in place of its installer"),
		MIRROR,
		IMAGE_OPTIONS}},
	{"image-push", "image add", "create an image from an upload", .uses_disk = true, .members = {
		ARGUMENT("name", TASK_TEXT, "the image"),
		ARGUMENT("upload", TASK_IMAGE, "the id of a complete upload"),
		OPTION("disk", TASK_FLAG, "disk", "a disk image"),
		IMAGE_OPTIONS}},
	{"image-add-loaders", "image add-loaders", "create an image of boot loaders from the node's packages", .uses_disk = true, .members = {
		ARGUMENT("name", TASK_TEXT, "ipxe, grub, shim, pxelinux or memtest"), YES}},
	{"image-add-agent", "image add-agent", "add the agent from the node's package or package sources, and the profile inspect", .uses_disk = true, .members = {
		OPTION("arch", TASK_TEXT, "arch", "that of the node: amd64, which is the default, or arm64"), YES}},
	{"image-tag", "image tag", "make another version of an image the current one", .members = {
		ARGUMENT("name", TASK_TEXT, "IMAGE@DIGEST or IMAGE@prev"), YES}},
	{"recipes", "profile add-os --list --output=json", "list recipes and their variables, as JSON", .members = {
		OPTION("image", TASK_TEXT, "image", "only the recipe that recognises this image")}},
	{"systems", "system list --output=json", "list the systems that can be named, as JSON", .members = {{0}}},
	{"system-add", "system add", "add an image and a profile for each system; installers are interactive", .uses_disk = true, .members = {
		OPTION("sources", TASK_SOURCES, NULL, "http or https URLs, or names of systems, such as debian:13"),
		OPTION("upload", TASK_FILE, NULL, "the id of a complete upload of an ISO, an archive or a kernel"),
		OPTION("name", TASK_TEXT, "name", "of the image and the profile"),
		OPTION("replace", TASK_FLAG, "replace", "replace an image and a profile of that name"),
		OPTION("args", TASK_TEXT, "args", "additional kernel arguments"),
		OPTION("vars", TASK_MAP, "var", "variables for kernel arguments"),
		MIRROR, YES}},
	{"profile-vars", "profile vars --output=json", "list the variables and secrets of a profile, as JSON", .members = {
		ARGUMENT("name", TASK_TEXT, "the profile")}},
	{"profile-add-os", "profile add-os", "add a profile for the system in an image", .uses_disk = true, .members = {
		ARGUMENT("name", TASK_TEXT, "the profile"),
		OPTION("image", TASK_TEXT, "image", "the image, or the name of a system to download, such as debian:13"),
		MIRROR,
		OPTION("ask", TASK_FLAG, "ask", "the installer is interactive; otherwise it erases a disk"),
		OPTION("vars", TASK_MAP, "var", "variables of the answer file"),
		OPTION("secrets", TASK_LIST, "secret", "variables to take from the secrets of the same names"),
		OPTION("args", TASK_TEXT, "args", "additional kernel arguments"),
		OPTION("every_boot", TASK_TEXT, "every-boot", "yes: the installer may be a usual profile, which erases at every boot"),
		OPTION("replace", TASK_FLAG, "replace", "replace the profile if it exists"), YES}},
	{"profile-add-disk", "profile add", "add a profile that writes a disk image", .uses_disk = true, .members = {
		ARGUMENT("name", TASK_TEXT, "the profile"),
		{"disk_image", TASK_NAME, "disk-image", "the image, or the name of a system to download, such as debian:13", true},
		MIRROR,
		OPTION("image", TASK_TEXT, "image", "the image of the agent"),
		OPTION("chain", TASK_TEXT, "chain", "the boot loader; shim for Secure Boot"),
		OPTION("vars", TASK_MAP, "var", "variables, such as ssh_key and disk"),
		OPTION("args", TASK_TEXT, "args", "kernel arguments of the agent"), YES}},
	{"service-set", "cluster set", "set the service addresses, and probe whether the new ones are unused", .needs_admin = true, .members = {
		ARGUMENT("service", TASK_SETTING, "the addresses, separated by commas; or none"), YES}},
	{"host-import", "apply", "add and change hosts from a table", .members = {
		ARGUMENT("upload", TASK_TABLE, "the id of a complete upload of a .csv or .tsv file"),
		OPTION("preview", TASK_FLAG, "dry-run", "only list the changes"),
		OPTION("if_revision", TASK_NUMBER, "if-revision", "fail if the configuration has another revision"), YES}},
	{"host-set", "host set", "change several hosts: all of them, or none. @GROUP includes those that match its rules", .members = {
		HOSTS,
		OPTION("profile", TASK_TEXT, "profile", "their profile, or none"),
		OPTION("groups", TASK_LIST, "group", "replaces their groups; or none"),
		OPTION("add_groups", TASK_LIST, "add-group", "groups to add to theirs"),
		OPTION("remove_groups", TASK_LIST, "remove-group", "groups to remove from theirs"),
		OPTION("vars", TASK_MAP, "var", "variables to set; an empty value removes one"),
		OPTION("locked", TASK_TEXT, "locked", "yes or no"),
		OPTION("more_args", TASK_TEXT, "more-args", "additional kernel arguments, or none"), YES}},
	{"host-remove", "host remove --force", "remove hosts, even if they are in use", .members = {HOSTS, YES}},
	{"boot-once", "boot once", "arm a one-time boot of several hosts or a group", .members = {
		HOSTS,
		ARGUMENT("profile", TASK_TEXT, "what they boot"),
		OPTION("tries", TASK_NUMBER, "tries", "how often each may try"),
		OPTION("within", TASK_TEXT, "within", "each boot lapses unless its machine starts it within this time, such as 60d"),
		OPTION("power_cycle", TASK_FLAG, "power-cycle", "then restart them through their BMCs"),
		OPTION("wait", TASK_FLAG, "wait", "run until all boots have ended, and fail if one fails"),
		OPTION("skip_locked", TASK_FLAG, "skip-locked", "leave out the locked hosts"),
		OPTION("again", TASK_FLAG, "again", "when repeating a command: also erase the hosts that it has finished, and reset those that may be writing a disk"),
		OPTION("canary", TASK_NUMBER, "canary", "rollout: hosts that must succeed before the others start"),
		OPTION("parallel", TASK_NUMBER, "parallel", "rollout: instead of batches, keep this many hosts active"),
		OPTION("max_failures", TASK_NUMBER, "max-failures", "rollout: pause after this many failures"),
		OPTION("until", TASK_TEXT, "until", "rollout: when a host has succeeded: installed or booted"),
		OPTION("time_limit", TASK_TEXT, "time-limit", "rollout: for a machine to begin its boot, such as 45m"),
		OPTION("detach", TASK_FLAG, "detach", "start a rollout even without its other options"),
		OPTION("dry_run", TASK_FLAG, "dry-run", "only check the hosts, and find the disk that each would lose"),
		BATCH, BOOT_MODE, YES}},
	{"boot-cancel", "boot cancel", "cancel the one-time boots of several hosts. @GROUP includes those that match its rules", .members = {HOSTS}},
	{"power-on", "host power on", "power machines on", .members = {HOSTS, PXE, BATCH, BOOT_MODE}},
	{"power-off", "host power off", "power machines off immediately", .members = {HOSTS}},
	{"power-cycle", "host power cycle", "power-cycle machines", .members = {HOSTS, PXE, BATCH, BOOT_MODE,
		OPTION("again", TASK_FLAG, "again", "also reset the hosts that may be writing a disk")}},
	{"key-add", "key add", "create a key; the output is its token", .needs_admin = true, .outputs_secret = true, .members = {
		ARGUMENT("name", TASK_TEXT, "the key"),
		{"role", TASK_TEXT, "role", "viewer, operator or admin", true},
		OPTION("expires", TASK_TEXT, "expires", "how long it is valid, such as 90d")}},
};
/* clang-format on */

static_assert(ARRAY_COUNT(kinds) == TASK_KINDS, "TASK_KINDS counts the table");

const struct task_kind *task_kind_at(size_t index)
{
	assert(index < TASK_KINDS && kinds[index].members[TASK_MEMBERS_MAX - 1].name == NULL);
	return &kinds[index];
}

bool task_kind_only_reads(const struct task_kind *kind, const json_t *body)
{
	return strcmp(kind->name, "recipes") == 0 || strcmp(kind->name, "systems") == 0 ||
	       strcmp(kind->name, "profile-vars") == 0 ||
	       json_is_true(json_object_get(body, "preview")) ||
	       json_is_true(json_object_get(body, "dry_run"));
}

bool task_kind_starts_rollout(const json_t *body)
{
	static const char *const names[] = {
		"canary", "parallel", "max_failures", "until", "time_limit"};

	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		if (json_object_get(body, names[i]) != NULL)
			return true;
	return false;
}

static bool is_list(const json_t *value)
{
	size_t count = json_array_size(value);

	for (size_t i = 0; i < count; i++)
		if (!json_is_string(json_array_get(value, i)))
			return false;
	return json_is_array(value) && count <= TASK_LIST_MAX && count > 0;
}

static bool is_map(json_t *value)
{
	const char *key;
	json_t *item;

	json_object_foreach(value, key, item)
	{
		if (!json_is_string(item) || strchr(key, '=') != NULL)
			return false;
	}
	return json_is_object(value);
}

static bool is_web_url(const char *text)
{
	return text != NULL &&
	       (strncasecmp(text, "http://", 7) == 0 || strncasecmp(text, "https://", 8) == 0);
}

static bool is_source(const json_t *value)
{
	return is_web_url(json_string_value(value)) || system_name_is(json_string_value(value));
}

static bool is_source_list(const json_t *value)
{
	for (size_t i = 0; i < json_array_size(value); i++)
		if (!is_source(json_array_get(value, i)))
			return false;
	return is_list(value);
}

/* A task that takes a name runs in an empty directory, where only "." and ".." exist. */
static bool is_name(const char *text)
{
	return text != NULL && text[strspn(text, ".")] != '\0' && strchr(text, '/') == NULL;
}

/* What the value should be; NULL if it is that. */
static const char *expected(const struct task_member *member, json_t *value)
{
	switch (member->type) {
	case TASK_NUMBER:
		return json_is_integer(value) && json_integer_value(value) >= 0
			       ? NULL
			       : "a whole number, not negative";
	case TASK_FLAG: return json_is_boolean(value) ? NULL : "true or false";
	case TASK_LIST: return is_list(value) ? NULL : "an array of 1 to 4096 strings";
	case TASK_MAP:
		return is_map(value) ? NULL : "an object of strings, without '=' in its names";
	case TASK_URL: return is_web_url(json_string_value(value)) ? NULL : "an http or https URL";
	case TASK_SOURCE:
		return is_source(value) ? NULL : "an http or https URL, or a system's name";
	case TASK_SOURCES: return is_source_list(value) ? NULL : "an array of URLs or names";
	case TASK_NAME: return is_name(json_string_value(value)) ? NULL : "a name, not a path";
	case TASK_TEXT:
	case TASK_SETTING:
	case TASK_IMAGE:
	case TASK_FILE:
	case TASK_TABLE: break;
	}
	return json_is_string(value) ? NULL : "a string";
}

const char *task_members_check(
	const struct task_member *members, json_t *body, char ret_error[TASK_ERROR_BYTES])
{
	const struct task_member *member;
	const char *name;
	json_t *value;

	json_object_foreach(body, name, value)
	{
		for (member = members; member->name != NULL && strcmp(member->name, name) != 0;)
			member++;
		if (member->name == NULL) {
			snprintf(ret_error, TASK_ERROR_BYTES,
				"there is no member '%.60s' here; see /api/v1/openapi.json", name);
			return name;
		}
	}
	for (member = members; member->name != NULL; member++) {
		value = json_object_get(body, member->name);
		const char *type =
			value != NULL || member->is_required ? expected(member, value) : NULL;
		if (type != NULL) {
			snprintf(ret_error, TASK_ERROR_BYTES, "%s: expected %s (%s)", member->name,
				type, member->help);
			return member->name;
		}
	}
	return NULL;
}
