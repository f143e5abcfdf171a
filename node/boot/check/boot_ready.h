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
/* Returns false with the reason if the cluster could not notice that the installed system has booted. */
bool boot_ready_is_confirmable(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error);
/* Returns false with a warning if only a DHCP request would show that, because of the answers. */
bool boot_ready_has_report(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error);

/* The usual profile of the host, if it starts a system from the network without a key press; else NULL. */
const char *boot_ready_netboot(const struct model *model, const char *host);
/* The profile that may have started the system that runs after the installation `once`: one that the
 * machine was served since, or the host's usual one. NULL: it has booted its disk. machine may be NULL. */
const char *boot_ready_netbooted(
	const struct model *model, const Pxe__Once *once, const Pxe__Machine *machine);

/* Returns false with the reason if the cluster has no boot loader for
 * the host. A machine whose firmware is iPXE needs none. */
bool boot_ready_has_loader(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error);

#endif
