/* store/model/lookup/lookup_erases.h: whether a profile erases a disk of a host [P10]. Pure, but uses
 * the heap.
 *
 * These functions give proto/rule/profile/erases.h what the state knows: the items of a
 * menu, and a host's variables and further kernel arguments. The state does not have the files of
 * images, which node/boot/boot_erases.h adds. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_ERASES_H
#define STORE_MODEL_LOOKUP_LOOKUP_ERASES_H

#include "proto/rule/profile/erases.h"
#include "store/model/state/levels.h"

/* Borrows the model. */
struct erases_context model_erases_context(const struct model *model);
/* Adds a machine to the context, which borrows `levels`. */
void model_erases_set_machine(struct erases_context *context, const struct model_levels *levels);

/* The answer for a profile or an item of its menu, through whichever card the host boots. `host` may
 * be NULL. */
struct erases_answer model_erases(const struct model *model, struct erases_context context,
	const Pxe__Host *host, const Pxe__Profile *profile);
/* Is that answer "yes"? `profile` may be NULL too. */
bool model_may_erase(const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile);
/* Is it "unknown", at a feature level at which a lock covers such a profile? */
bool model_is_undeclared(
	const struct model *model, const Pxe__Host *host, const Pxe__Profile *profile);

#endif
