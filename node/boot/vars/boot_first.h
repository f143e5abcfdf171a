/* node/boot/vars/boot_first.h: what the configuration asks of the first boot of a machine's installed system.
 * Pure, but uses the heap. Whether the profile can deliver the unit is a question for boot_installed.h. */
#ifndef NODE_BOOT_BOOT_FIRST_H
#define NODE_BOOT_BOOT_FIRST_H

#include "node/boot/installed/system_files.h"
#include "node/boot/vars/boot_network.h"
#include "proto/rule/variable/first_boot.h"

/* Is FIRST_BOOT_SCRIPT set? That does not count if the profile or the host's arguments use the variable. */
bool boot_first_is_set(const struct boot_vars *vars);
/* NULL: there is none. */
const char *boot_first_script(const struct boot_vars *vars);
/* Does the profile install a system, and has the site not switched its report off? */
bool boot_first_may_report(const struct boot_vars *vars);
/* Is the system that a try installs to report its first boot? */
bool boot_first_wants_report(const struct boot_vars *vars);

/* Adds the unit, unless it would have nothing to do. */
void boot_first_add(
	const struct boot_vars *vars, const struct network *network, struct system_files *files);

#endif
