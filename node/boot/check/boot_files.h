/* node/boot/check/boot_files.h: the files of one image that the configuration boots. Pure.
 *
 * References to a fixed version do not count, because a push does not change what they boot. */
#ifndef NODE_BOOT_CHECK_BOOT_FILES_H
#define NODE_BOOT_CHECK_BOOT_FILES_H

#include "proto/msg/records.pb-c.h"

#include <stdbool.h>

/* In ascending order of certainty. A path in a text may be optional, or a directory. */
enum boot_file_use {
	BOOT_FILE_IN_TEXT,        /* of a template for the booted system */
	BOOT_FILE_IN_LOADER_TEXT, /* of arguments, a script, or a template for a loader */
	BOOT_FILE_LOADED,         /* an initrd, ISO, shim, boot loader, or the map of a disk */
	BOOT_FILE_KERNEL,
};

struct boot_files {
	const char *image;
	void (*visit)(void *ctx, const char *path, enum boot_file_use use);
	bool (*has)(void *ctx, const char *path); /* decides how an initrd PATH=NAME is meant */
	void *ctx;
};

void boot_files_of_profile(const struct boot_files *files, const Pxe__Profile *profile);
/* The cluster's boot loaders. `settings` may be NULL. */
void boot_files_of_settings(const struct boot_files *files, const Pxe__Settings *settings);

#endif
