/* node/boot/check/boot_ready.h: previews the profile for a host (boot_preview.h) before a one-time boot
 * is armed. Pure, except through `lists`. */
#ifndef NODE_BOOT_BOOT_READY_H
#define NODE_BOOT_BOOT_READY_H

#include "node/boot/check/boot_preview.h"

/* Returns false with the cause in ret_error. A host or profile that does not exist passes, because
 * `apply` refuses it. */
bool boot_ready(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, struct diag *ret_error);
/* The same for some bits of enum boot_part, and without the check of its memory. */
bool boot_ready_parts(const struct model *model, struct boot_lists lists, const char *host,
	const char *profile, unsigned parts, struct diag *ret_error);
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

#endif
