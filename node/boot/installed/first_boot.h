/* node/boot/installed/first_boot.h: the files of the unit that runs first-boot.sh in an installed system.
 * Pure, but uses the heap. */
#ifndef NODE_BOOT_INSTALLED_FIRST_BOOT_H
#define NODE_BOOT_INSTALLED_FIRST_BOOT_H

#include "node/boot/installed/system_files.h"

/* The lists are separated by spaces, and may be empty. */
struct first_boot {
	const char *script;    /* the site's, as its editor has saved it; NULL: none */
	const char *urls;      /* that take the report */
	const char *addresses; /* that must be up */
};

void first_boot_add(const struct first_boot *unit, struct system_files *files);

#endif
