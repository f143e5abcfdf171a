/* node/boot/vars/boot_root.h: the card and the MTU through which a diskless machine reads its root. Pure.
 *
 * The node adds them, because they depend on the machine and on the arguments of its host and groups.
 */
#ifndef NODE_BOOT_BOOT_ROOT_H
#define NODE_BOOT_BOOT_ROOT_H

#include "node/boot/vars/boot_vars.h"

/* Returns the unrendered `args` on the heap. They are unchanged unless `profile add --root` wrote them. */
char *boot_root_complete(const struct boot_vars *vars, const char *args);

#endif
