/* store/model/rollout/rollout_ready.h: whether a host can get what its rollout has planned [P10]. Pure, but
 * uses the heap.
 *
 * One check runs before a host is armed, before its power command, and for as long as it is active. It
 * asks model_permit_forecast(), as the dry run does, and compares the host's disk rule with the plan.
 * A host that does not pass it fails, and only a retry changes the plan. */
#ifndef STORE_MODEL_ROLLOUT_ROLLOUT_READY_H
#define STORE_MODEL_ROLLOUT_ROLLOUT_READY_H

#include "store/model/lookup/lookup_rollout.h"

/* What a plan without a disk keeps: a hash of the variable `disk` as the host, the groups that it names,
 * the profile and the cluster set it now. 0: it is not set, or the profile does not use it. */
uint64_t model_rollout_declared_rule(const struct model *model, const Pxe__RolloutHost *entry);

/* Does the host's rule no longer select the planned disk or, if the plan has none, has the rule changed? */
bool model_rollout_leaves_plan(const struct model *model, const Pxe__RolloutHost *host);

/* May a retry change the host's plan? The correction for a failed canary is often meant for its whole
 * group, so this includes a waiting host, unless the operator has confirmed a disk for it. */
bool rollout_may_replan(const Pxe__Rollout *rollout, const Pxe__RolloutHost *entry);

/* Examines a few active hosts of all rollouts from *cursor on, and advances it. Returns the number of
 * a rollout in which a RolloutStep would stop one of them; 0: none. */
uint64_t model_rollout_find_unready(const struct model *model, size_t *cursor);

#endif
