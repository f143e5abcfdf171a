/* ctl/serve/serve_system.h: an image and a profile for one system that a command was given.
 * Every host on the segment can read an image, so files are pushed only if they can be booted. */
#ifndef CTL_SERVE_SERVE_SYSTEM_H
#define CTL_SERVE_SERVE_SYSTEM_H

#include "ctl/cli/command.h"
#include "ctl/system/recipe_set.h"
#include "proto/rule/field/rule.h"

struct serve_name {
	char text[RULE_NAME_MAX + 1];
	char title[2 * RULE_TITLE_MAX]; /* in the menu, before it is shortened */
};

struct serve_systems {
	struct ctl *ctl;
	const struct invocation *in;
	struct recipe_set recipes;
	struct serve_name *names; /* of the profiles that were added; heap */
	size_t count;
	const char *name; /* instead of a file's; may be NULL */
	/* The cluster has the operator's own objects: no image or profile is removed, and one is replaced only
	 * with --replace. */
	bool keeps_objects;
	bool keeps_erasing_args; /* of a profile that --replace has replaced */
	/* If machines get no gateway, how to set one; otherwise NULL. Its warning resets it. */
	const char *gateway_advice;
};

/* Do the given kernel arguments start an unattended installer? */
bool serve_system_erases(const struct serve_systems *systems);
/* Fails with CTL_CONFLICT if a system from this file would replace an object that must be kept. */
int serve_system_check_name(const struct serve_systems *systems, const char *path);
/* Warns once if the system needs the internet, which machines cannot reach. */
void serve_system_warn_of_gateway(
	struct serve_systems *systems, const struct recipe *recipe, const char *name);

/* `paths` is one ISO; with `is_loose`, single files that belong together.
 * Returns an exit code and prints the error. */
int serve_system_add(
	struct serve_systems *systems, const char *const *paths, size_t count, bool is_loose);
/* The same for the files in `directory`. `path` is that directory, or the archive that was unpacked
 * into it. */
int serve_system_add_tree(struct serve_systems *systems, const char *path, const char *directory);
/* The same for the file that was downloaded for a system's name. */
int serve_system_add_download(
	struct serve_systems *systems, const char *file, const Pxe__ImageOrigin *origin);
/* Adds MEMDISK to a kept node that has a plain ISO. Version 0.3.0 did not add it, and neither did a
 * run before its package was installed. */
int serve_system_complete_kept(const struct serve_systems *systems);
/* Are those files a known system, or is one at the top a kernel? Prints nothing. */
bool serve_system_is_tree(
	const struct serve_systems *systems, const char *path, const char *directory);

#endif
