/* store/plan/plan.h: the planner, which says what changes would do. Pure, except through its callbacks,
 * but uses the heap.
 *
 *     site file, command, API, page -> commands -> plan_make() -> steps -> print, confirm, commit
 *
 * It applies the commands to a model, continues after a refusal
 * (store/model/trial.h), and reads each step from the result. A node passes a tentative model or a
 * copy. pxectl passes a model that it has made from lists (plan_state.h). Each arming also gets the
 * verdict of plan_arm.h.
 */
#ifndef STORE_PLAN_PLAN_H
#define STORE_PLAN_PLAN_H

#include "proto/msg/admin.pb-c.h"
#include "store/plan/plan_arm.h"

#define PLAN_ACTION(name) PXE__PLAN_ACTION__PLAN_##name
/* Explaining one refusal may read all hosts, so a node ends its trial after so many. */
#define PLAN_REFUSALS_MAX 32

/* Each callback may be NULL. */
struct plan_options {
	/* As in struct model_trial. In addition, a refusal does not revert the other changes. */
	bool is_whole_site;
	void *ctx;
	/* Gets the model's refusals, without a limit. The steps then do not list them. */
	void (*on_refusal)(void *ctx, size_t step, const struct model_result *result);
	struct plan_files files; /* are used only if the model has accepted all objects */
};

/* Applies at least one change to the model, and leaves the model as their commit would. *ret_commit is
 * the result of that commit; after a refusal, its id is as ChangesDone.refused. `options` may be NULL.
 * Free the plan with pxe__plan__free_unpacked(). */
__attribute__((warn_unused_result)) Pxe__Plan *plan_make(struct model *model,
	const Pxe__Changes *changes, const struct plan_options *options,
	struct model_result *ret_commit);

#endif
