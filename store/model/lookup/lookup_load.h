/* store/model/lookup/lookup_load.h: what a host gets if it loads a profile now [P10]. Pure, but uses the heap. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_LOAD_H
#define STORE_MODEL_LOOKUP_LOOKUP_LOAD_H

#include "store/model/once/once.h"
#include "store/model/state/levels.h"

/* The facts of a profile for this host. `profile` is NULL for a built-in one. `by` has the card and
 * the address that load it. If it is NULL, `hash` and `asks_permit` need not be computed. */
struct once_load model_once_load(const struct model *model, const Pxe__Host *host, const char *name,
	const Pxe__Profile *profile, const Pxe__OnceTry *by);
/* Only their member `erases`, which is cheaper. */
Pxe__Erases model_once_erases(const struct model *model, const Pxe__Host *host, const char *name,
	const Pxe__Profile *profile);
/* Is all that is resolved for the try's machine as it was at the claim? This reads only the upper half
 * of OnceTry.profile_hash, and so saves hashing the profile. */
bool model_try_resolves_alike(
	const struct model *model, const Pxe__Host *host, const Pxe__OnceTry *last);
/* Do the sections of the profile that are rendered for this machine request a permit? TOGGLE_UNSET:
 * that depends on more than its variables. `profile` may be NULL. */
Pxe__Toggle model_asks_permit(const struct model_levels *levels, const Pxe__Profile *profile);
/* Is it certain that this machine's installer erases nothing without a permit? `profile` may be NULL. */
bool model_needs_permit(
	const struct model *model, const struct model_levels *levels, const Pxe__Profile *profile);
/* The host's next boot, from which every view takes its status. It borrows from the model and the name. */
Pxe__NextBoot model_next_boot(const struct model *model, const char *host);
/* Counts the erasing armings that have been unused for ONCE_FORGOTTEN_MS, and lists the first `max`
 * of them in the order of their hosts' names. */
size_t model_forgotten_armings(
	const struct model *model, uint64_t now_ms, const Pxe__Once **ret_list, size_t max);

#endif
