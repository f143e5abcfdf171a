/* node/boot/boot_accept.h: checks a machine's variables against its profile's `accepts`. Pure. */
#ifndef NODE_BOOT_BOOT_ACCEPT_H
#define NODE_BOOT_BOOT_ACCEPT_H

#include "node/boot/boot_vars.h"

/* Returns false with the reason in ret_error if the chosen profile would pass on a value that its
 * system cannot use. Unless `only` is NULL, only that template counts. */
bool boot_accept_check(const struct boot_vars *vars, const Pxe__Template *only, char *ret_error,
	size_t error_bytes);

#endif
