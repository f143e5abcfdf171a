/* store/model/trial.h: applies a ChangeSet so as to find all of its refusals. Pure. Only store/plan uses it.
 *
 * The code is that of a commit, and without a refusal so is the result. After a refusal, the trial
 * continues and reverts nothing. It stores an object whose fault harms no index, such as a missing
 * group, so that the object is still compared with the others. It skips every other refused change.
 */
#ifndef STORE_MODEL_TRIAL_H
#define STORE_MODEL_TRIAL_H

#include "store/model/model.h"

struct model_trial {
	/* The set is a whole site, and never becomes one commit. It may have any size at any feature
	 * level, and objects of one kind are written in the given order instead of by name. */
	bool is_whole_site;
	void *ctx;
	/* `part` is an index of the set. Returns false to end the trial. */
	bool (*on_refusal)(
		void *ctx, size_t part, const struct model_result *result, bool is_skipped);
	/* Is called when all objects are written, just before this one-time boot is applied. */
	void (*on_arming)(void *ctx, size_t part);

	/* The model sets these. */
	size_t part;
	bool is_skipped; /* the current part, whose refusal has been reported */
	bool has_refusal, has_ended;
};

/* *ret_result has a refusal only if that concerns the whole set. */
void model_try(struct model *model, const Pxe__Command *set, struct model_trial *trial,
	struct model_result *ret_result);

#endif
