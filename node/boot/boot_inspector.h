/* node/boot/boot_inspector.h: how the boot decision learns what a file of an image can do. */
#ifndef NODE_BOOT_BOOT_INSPECTOR_H
#define NODE_BOOT_BOOT_INSPECTOR_H

#include "node/boot/boot_grub_info.h"
#include "node/boot/boot_tree_guess.h"
#include "proto/msg/records.pb-c.h"
#include "proto/wire/disk/el_torito.h"

/* Any thread. Each function returns 1; 0 if the version has no such file; or a negative number if
 * this node cannot read it now. */
struct boot_inspector {
	int (*read_grub)(void *ctx, const Pxe__ImageVersion *version, const char *path,
		struct boot_grub_info *ret_info);
	int (*read_iso)(void *ctx, const Pxe__ImageVersion *version, const char *path,
		struct el_torito *ret_disc);
	/* *ret_sign is erases_sign_in() of the file. May be NULL. */
	int (*read_sign)(void *ctx, const Pxe__ImageVersion *version, const char *path,
		const char **ret_sign);
	/* Tells whether the file is an iPXE script. May be NULL. */
	int (*read_script)(
		void *ctx, const Pxe__ImageVersion *version, const char *path, bool *ret_is_script);
	/* *ret_sign is boot_tree_guess() of the configurations that the machine would read. May be NULL. */
	int (*read_tree)(void *ctx, const Pxe__ImageVersion *version, const Pxe__Profile *profile,
		const struct boot_tree_machine *machine, const char **ret_sign);
	/* Returns the content and a final NUL, on the heap, or NULL. May be NULL. */
	char *(*read_text)(void *ctx, const Pxe__ImageVersion *version, const char *path);
	void *ctx;
};

#endif
