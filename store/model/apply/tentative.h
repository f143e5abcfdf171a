/* store/model/apply/tentative.h: changes a model for a moment, to see what a ChangeSet would do. Pure.
 *
 * The changes are reverted in the same way as those of a refused set, at a cost that depends only on
 * their number. Between the two calls, the caller may only read the model, and apply ChangeSets
 * without a sink, origin or request id. It must not return to the event loop. Pairs of calls may nest.
 */
#ifndef STORE_MODEL_APPLY_TENTATIVE_H
#define STORE_MODEL_APPLY_TENTATIVE_H

#include "store/model/state/digest.h"
#include "store/model/state/recent.h"
#include "store/model/update/undo.h"

struct tentative {
	struct model *model;
	struct undo undo;
	struct recent recent;
	uint64_t request_next;
	uint8_t digest[DIGEST_BYTES];
};

/* Returns the same model, which may now be changed. It must have its settings. */
struct model *tentative_begin(struct tentative *tentative, const struct model *model);
/* For a SecretRemove, an ImageTag, or an ImageStage, whose version machines then get at once. Returns false if the command
 * would be refused. */
bool tentative_apply(struct tentative *tentative, const Pxe__Command *command);
/* Puts the same records back, so pointers to their messages from before the trial remain valid.
 * Pointers into derived indexes do not. */
void tentative_revert(struct tentative *tentative);

#endif
