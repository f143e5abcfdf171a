/* ctl/site/plan/site_state.h: runs the planner (store/plan) on what pxectl has read. Pure, but uses the heap. */
#ifndef CTL_SITE_PLAN_SITE_STATE_H
#define CTL_SITE_PLAN_SITE_STATE_H

#include "ctl/site/plan/site_plan.h"
#include "store/plan/plan.h"
#include "store/plan/plan_state.h"

/* Returns a model of the configuration, without boots and leases. It is empty if `have` is NULL. It may
 * lack hosts that the site cannot affect. */
struct model *site_state_new(const struct site *site, const struct site_have *have, uint32_t level);
/* Applies at least one step to that model, as a whole site. The caller frees the result. */
Pxe__Plan *site_state_try(struct model *state, const struct site_step *steps, size_t count,
	struct plan_options options);

#endif
