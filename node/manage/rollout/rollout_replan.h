/* node/manage/rollout/rollout_replan.h: plans the failed hosts of a rollout again. Pure, but uses the heap. */
#ifndef NODE_MANAGE_ROLLOUT_ROLLOUT_REPLAN_H
#define NODE_MANAGE_ROLLOUT_ROLLOUT_REPLAN_H

#include "store/model/lookup/lookup_rollout.h"

/* The hosts whose planned disks a retry would change, on the heap. NULL if there is no such rollout. */
Pxe__RolloutReplan *rollout_replan(const struct model *model, uint64_t number);

#endif
