/* node/boot/vars/boot_installed.h: the files of a machine's installed system, and the template values
 * {{installed.NAME}} and {{network.NAME}}. Pure, but uses the heap.
 *
 * The files are a part of the answers, which an installer has before it erases a disk. A later change of
 * the configuration can therefore not make its last step fail.
 */
#ifndef NODE_BOOT_BOOT_INSTALLED_H
#define NODE_BOOT_BOOT_INSTALLED_H

#include "node/boot/vars/boot_network.h"
#include "proto/diag/diag.h"

/* `name` is one for which template_name_is_of_system() holds. Returns the value on the heap, or NULL if
 * it is not defined. If that is because the network cannot work, ret_problem has the reason; otherwise
 * it is untouched. */
char *boot_installed_value(
	const struct boot_vars *vars, const char *name, struct diag *ret_problem);

/* Does the machine have network settings, and does its profile install a system? */
bool boot_installed_applies(const struct boot_vars *vars);
/* If so, returns false with the reason and the remedy if the settings cannot work, or if the profile
 * would ignore them. */
bool boot_installed_check(const struct boot_vars *vars, struct diag *ret_error);

/* Returns false with a warning if the profile would ignore the variable first_boot. That is not an
 * error, because the site may have a variable of its own by this name. */
bool boot_installed_check_script(const struct boot_vars *vars, struct diag *ret_error);
/* Will the system that a try installs run the script in that variable? */
bool boot_installed_runs_script(const struct boot_vars *vars);
/* Will the system that a try installs report its first boot? The try records this. */
bool boot_installed_reports(const struct boot_vars *vars);
/* Returns false with a clause if the system of an installation could not send that report. */
bool boot_installed_check_report(const struct boot_vars *vars, struct diag *ret_flaw);
/* Would the rendered template contain the script in the variable first_boot? */
bool boot_installed_shows_script(const struct boot_vars *vars, const Pxe__Template *template);

#endif
