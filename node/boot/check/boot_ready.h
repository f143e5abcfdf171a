/* node/boot/check/boot_ready.h: checks that a profile can be rendered for a host, and that its system can
 * use the host's values (boot_accept.h), before a one-time boot is armed. Pure, except through `lists`.
 *
 * Only certain failures count. What is not known until the machine boots (its address, its UUID,
 * and variables of a subnet or group that may turn out to apply) is assumed to be defined.
 */
#ifndef NODE_BOOT_BOOT_READY_H
#define NODE_BOOT_BOOT_READY_H

#include "node/boot/boot.h"
#include "proto/diag/diag.h"

/* Returns false with the cause in ret_error. A host or profile that does not exist passes, because
 * `apply` refuses it. */
bool boot_ready(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error);
/* Only the checks of boot_accept.h, which need no image. */
bool boot_ready_values(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error);
struct boot_review;
struct warning_check;
/* Warns if there would be no login, or none by SSH (login.h). Also warns, and returns true, if ssh_key or
 * first_boot would be a mistake with a recipe, but the profile does not declare them. Then adds the
 * host to the review (boot_review.h). */
bool boot_ready_warn(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct boot_review *review, const struct warning_check *check);
/* Returns false with the reason if the installed system would not report its first boot. */
bool boot_ready_is_confirmable(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error);

/* Returns false with the reason if the cluster has no boot loader for
 * the host. A machine whose firmware is iPXE needs none. */
bool boot_ready_has_loader(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error);

#endif
