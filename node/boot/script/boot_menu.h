/* node/boot/script/boot_menu.h: the built-in menu of all profiles, as every boot loader shows it. Pure. */
#ifndef NODE_BOOT_BOOT_MENU_H
#define NODE_BOOT_BOOT_MENU_H

#include "node/boot/boot.h"
#include "proto/rule/profile/menu_builtin.h"

struct boot_menu {
	unsigned timeout_s;      /* 0: the menu waits for a choice */
	const char *preselected; /* "local" or a profile's name, borrowed from the source */
};

/* `settings` may be NULL. A profile that erases a disk is never preselected, even if it was changed
 * to do so after it became the default. */
struct boot_menu boot_menu_of(const struct boot_source *source, const Pxe__Settings *settings);

#endif
