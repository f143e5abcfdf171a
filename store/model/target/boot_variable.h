/* store/model/target/boot_variable.h: the value that a variable will have when a host boots. Pure.
 *
 * It is not known beforehand which card boots, in which subnet if the host has no reservation, and
 * which DHCP options the machine sends. The value is certain if none of these can change it. What
 * the machine's record has is taken as known, as it is for an answer file.
 */
#ifndef STORE_MODEL_TARGET_BOOT_VARIABLE_H
#define STORE_MODEL_TARGET_BOOT_VARIABLE_H

#include "store/model/model.h"

/* Returns false if the value is not certain. *ret_value is borrowed, or
 * NULL if the variable is not set. */
bool boot_variable_predict(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const char *name, const char **ret_value);
struct resolved;
/* Would the group, which has a match, apply if the host sent suitable values for what its record lacks? */
bool boot_variable_may_match(const Pxe__Group *group, const struct resolved *card);
/* Is it certain that no scope sets the variable? */
bool boot_variable_is_unset(const struct model *model, const Pxe__Host *host,
	const Pxe__Profile *profile, const char *name);

#endif
