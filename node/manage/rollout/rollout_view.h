/* node/manage/rollout/rollout_view.h: the reply to a RolloutQuery. Pure, but uses the heap. */
#ifndef NODE_MANAGE_ROLLOUT_ROLLOUT_VIEW_H
#define NODE_MANAGE_ROLLOUT_ROLLOUT_VIEW_H

#include "store/model/lookup/lookup_rollout.h"

#define ROLLOUT_VIEW_HOSTS 1000 /* of one reply */

struct rollout_view {
	Pxe__RolloutList list; /* borrows from the model and from this struct */
	Pxe__Rollout *rollouts[MODEL_ROLLOUTS_ALL_MAX];
	Pxe__RolloutHost hosts[ROLLOUT_VIEW_HOSTS], *host_list[ROLLOUT_VIEW_HOSTS];
	Pxe__Once boots[ROLLOUT_VIEW_HOSTS];
};

/* To be freed with free(). NULL: there is no rollout with that number. */
struct rollout_view *rollout_view_new(
	const struct model *model, const Pxe__RolloutQuery *query, uint64_t now_ms);

#endif
