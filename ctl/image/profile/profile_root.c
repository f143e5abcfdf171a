#include "ctl/image/profile/profile_root.h"

#include "ctl/client/client.h"
#include "ctl/image/root/root_facts.h"
#include "ctl/image/root/root_image.h"
#include "ctl/image/root/root_initrd.h"
#include "ctl/image/transfer/image_list.h"
#include "ctl/object/edit.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/rule/field/defaults.h"
#include "proto/rule/profile/root_args.h"

#include <stdlib.h>
#include <string.h>

bool profile_root_needs_nfs(const Pxe__Profile *profile)
{
	const struct root_args root = root_args_read(profile->args);

	return root.system != ROOT_SYSTEM_NONE && !root.by_http && !root.in_memory;
}

/* Do they say by themselves where the root is? */
static bool names_root(const char *args)
{
	static const char *const words[] = {"root=", "nfsroot=", "fetch="};

	for (const char *at = args; *at != '\0'; at += strspn(at, " ")) {
		if (text_begins_with_any(at, words, ARRAY_COUNT(words)))
			return true;
		at += strcspn(at, " ");
	}
	return false;
}

/* ---- what is in the image */

static int find_facts(struct ctl *ctl, const char *image, struct root_facts *ret_facts)
{
	const Pxe__ImageVersion *version = NULL;
	struct image_lists lists;
	struct image_ref ref;
	char error[400];
	int result;

	if (image_ref_parse(image, &ref, error, sizeof error) != 0)
		return ctl_fail(ctl, CTL_USAGE, "--root: %s", error);
	result = image_lists_load(ctl, &lists);
	if (result == CTL_OK &&
		(version = image_lists_find(&lists, &ref, error, sizeof error)) == NULL) {
		result = ctl_fail(ctl, CTL_NOT_FOUND,
			"%s\n  Push the root file system first: pxectl image push %s DIR --root",
			error, ref.name);
	}
	if (result == CTL_OK)
		result = image_list_fill(ctl, lists.members, version);
	if (result == CTL_OK && root_facts_file(version) == NULL) {
		result = ctl_fail(ctl, CTL_USAGE,
			"image %s is not a root file system image; push it with --root: pxectl "
			"image push %s DIR --root",
			ref.name, ref.name);
	}
	if (result == CTL_OK)
		result = root_facts_fetch(ctl, &lists, version, ret_facts);
	return result;
}

/* ---- the profile */

/* Returns false if the system cannot load its root that way. */
static bool set_args(const struct invocation *in, struct root_args root, Pxe__Profile *profile)
{
	const char *more = command_text(in, "args");

	if (more != NULL)
		root.more = edit_is_none(more) ? "" : more;
	char *args = root_args_write(&root);

	if (args == NULL)
		return false;
	edit_set_text(&profile->args, args);
	free(args);
	return true;
}

/* --args without --root: the machine keeps its root, unless the command names another system. */
static int keep_root(const struct ctl *ctl, const struct invocation *in, const char *args_before,
	Pxe__Profile *profile)
{
	const char *more = command_text(in, "args");
	const struct root_args root = root_args_read(args_before);

	if (more == NULL || names_root(more) ||
		(command_text(in, "image") != NULL &&
			(command_text(in, "kernel") != NULL || command_text(in, "initrd") != NULL)))
		return CTL_OK;
	if (root.system != ROOT_SYSTEM_NONE) {
		(void)set_args(in, root, profile);
	} else if (strstr(args_before, "{{root_server}}") != NULL ||
		   strstr(args_before, ROOT_IMAGE_TREE) != NULL) {
		return ctl_fail(ctl, CTL_USAGE,
			"--args would remove the arguments that mount the root file system. Add "
			"--root %s, or give the complete arguments, which are currently: %s",
			profile->image, args_before);
	}
	return CTL_OK;
}

static bool is_by_http(const struct invocation *in, const char *args_before)
{
	const char *by = command_text(in, "by");

	return by != NULL ? strcmp(by, "http") == 0 : root_args_read(args_before).by_http;
}

static int check_options(const struct ctl *ctl, const struct invocation *in)
{
	static const char *const others[] = {"image", "kernel", "initrd", "script", "local"};
	const char *by = command_text(in, "by");

	if (command_text(in, "root") == NULL) {
		return by == NULL && !command_flag(in, "in-memory")
			       ? CTL_OK
			       : ctl_fail(ctl, CTL_USAGE,
					 "--by and --in-memory require --root IMAGE, even if the profile has a root");
	}
	for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
		const char *value = command_text(in, others[i]);
		if (command_flag(in, others[i]) && (value == NULL || !edit_is_none(value))) {
			return ctl_fail(ctl, CTL_USAGE, "--root determines what boots: remove --%s",
				others[i]);
		}
	}
	return by == NULL || strcmp(by, "nfs") == 0 || strcmp(by, "http") == 0
		       ? CTL_OK
		       : ctl_fail_field(ctl, "by", CTL_USAGE, "--by %s: expected nfs or http", by);
}

static bool is_loader_named(const struct invocation *in, const char *arch)
{
	size_t iterator = 0, bytes = strlen(arch);
	const char *value;

	while ((value = command_next(in, "loader", &iterator)) != NULL)
		if (strncmp(value, arch, bytes) == 0 && value[bytes] == '=')
			return true;
	return false;
}

/* What the profile has from before, and would boot instead of the root. */
static int check_others(
	const struct ctl *ctl, const struct invocation *in, const Pxe__Profile *profile)
{
	const struct {
		const char *option, *text;
	} scripts[] = {
		{"script", profile->script},
		{"grub-script", profile->grub_script},
		{"pxelinux-script", profile->pxelinux_script},
	};

	for (size_t i = 0; i < ARRAY_COUNT(scripts); i++) {
		if (scripts[i].text[0] != '\0' && command_text(in, scripts[i].option) == NULL) {
			return ctl_fail(ctl, CTL_USAGE,
				"the profile has a script that would boot instead of the root; to "
				"remove it, add: --%s none",
				scripts[i].option);
		}
	}
	for (size_t i = 0; i < profile->n_loaders; i++) {
		const char *arch = profile->loaders[i]->arch;
		if (!is_loader_named(in, arch)) {
			return ctl_fail(ctl, CTL_USAGE,
				"the profile has a boot loader that would start instead of the "
				"root; to remove it, add: --loader %s=none",
				arch);
		}
	}
	return CTL_OK;
}

/* Arguments of before that may be for another system. */
static int check_args(const struct ctl *ctl, const struct invocation *in, const char *args_before)
{
	return command_text(in, "args") != NULL || args_before[0] == '\0' ||
			       root_args_read(args_before).system != ROOT_SYSTEM_NONE
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_USAGE,
				 "the profile already has kernel arguments; choose which to keep "
				 "with --args TEXT or --args none. They are: %s",
				 args_before);
}

/* Roots are mounted from service addresses: they stay when a node is lost. */
static int check_nfs(struct ctl *ctl)
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_SETTINGS, "", &list);

	if (result != CTL_OK)
		return result;
	if (list->settings == NULL || list->settings->n_service_ip == 0) {
		result = ctl_fail(ctl, CTL_REFUSED,
			"an NFS root requires a service address, and the cluster has none. Set an "
			"unused address: pxectl cluster set service=IP (or use --by http)");
	} else if (!toggle_is_on(list->settings->nfs, DEFAULT_NFS)) {
		result = ctl_fail(ctl, CTL_REFUSED,
			"images cannot be mounted because NFS is off. Enable it: pxectl cluster "
			"set nfs=yes (or use --by http)");
	}
	return result;
}

int profile_root_write(const struct ctl *ctl, const struct invocation *in, enum root_system system,
	const char *args_before, Pxe__Profile *profile)
{
	struct root_args root = root_args_read(args_before);
	const bool was_root = root.system != ROOT_SYSTEM_NONE;

	root.system = system;
	root.by_http = is_by_http(in, args_before);
	root.in_memory =
		command_flag(in, "in-memory") || (root.in_memory && command_text(in, "by") == NULL);
	if (!set_args(in, root, profile)) {
		return ctl_fail(ctl, CTL_USAGE,
			"the system in image %s (%s) cannot load its root file system by %s",
			command_text(in, "root"), root_system_name(system),
			root.by_http ? "HTTP" : "NFS");
	}
	if (system == ROOT_CASPER)
		ctl_hint(ctl,
			"casper has not been tested in this mode; try it on one machine first");
	edit_set_text(&profile->image, command_text(in, "root"));
	edit_set_text(&profile->kernel, ROOT_IMAGE_KERNEL);
	/* Further initrds of a root profile are the operator's own. */
	if (!was_root || profile->n_initrd == 0 ||
		strcmp(profile->initrd[0], ROOT_IMAGE_INITRD) != 0) {
		edit_clear_texts(&profile->initrd, &profile->n_initrd);
		edit_append_text(&profile->initrd, &profile->n_initrd, ROOT_IMAGE_INITRD,
			strlen(ROOT_IMAGE_INITRD));
	}
	profile->local = false;
	return CTL_OK;
}

int profile_root_edit(struct ctl *ctl, const struct invocation *in, const char *args_before,
	Pxe__Profile *profile)
{
	struct root_facts facts = {0};
	int result = check_options(ctl, in);

	if (result == CTL_OK && command_text(in, "root") == NULL)
		return keep_root(ctl, in, args_before, profile);
	if (result == CTL_OK)
		result = check_others(ctl, in, profile);
	if (result == CTL_OK)
		result = check_args(ctl, in, args_before);
	if (result == CTL_OK && !is_by_http(in, args_before))
		result = check_nfs(ctl);
	if (result == CTL_OK)
		result = find_facts(ctl, command_text(in, "root"), &facts);
	if (result == CTL_OK)
		result = profile_root_write(ctl, in, facts.system, args_before, profile);
	if (result == CTL_OK && facts.is_outdated && profile_root_needs_nfs(profile))
		ctl_hint(ctl, "image %s: " ROOT_FACTS_OUTDATED, profile->image);
	else if (result == CTL_OK && facts.breaks_ssh_socket)
		ctl_hint(ctl, "image %s: " ROOT_FACTS_SSH_SOCKET, profile->image);
	return result;
}
