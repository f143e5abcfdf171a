#include "ctl/compat/boot/old_once_plan.h"

#include "ctl/boot/rollout_start.h"
#include "ctl/client/client.h"
#include "ctl/client/rollout_copy.h"
#include "proto/base/array.h"
#include "proto/compat/features.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/kind.h"
#include "proto/rule/profile/erases.h"

#include <string.h>

/* A missing host has no lock. Arming it reports the error. */
static int add_locks(struct ctl *ctl, const struct select_names *names, const char *profile,
	Pxe__RolloutPlan *plan)
{
	const Pxe__ObjectList *hosts;
	int result = select_try_locks(ctl, names, profile, &hosts);

	if (result != CTL_OK)
		return result == CTL_NOT_FOUND ? CTL_OK : client_report(ctl, result);
	for (size_t i = 0; i < names->count; i++) {
		const Pxe__HostLock *lock = client_list_find_lock(hosts, names->name[i]);

		pxe__host_lock__free_unpacked(plan->hosts[i]->lock, NULL);
		plan->hosts[i]->lock = lock != NULL ? msg_copy(&lock->base) : NULL;
	}
	return result;
}

static bool has_unfinished(const Pxe__RolloutList *list, const char *profile)
{
	for (size_t i = 0; i < list->n_rollouts; i++) {
		const Pxe__Rollout *rollout = list->rollouts[i];

		if (rollout->options != NULL && strcmp(rollout->options->profile, profile) == 0 &&
			rollout->state != ROLLOUT_STATE(CANCELLED) &&
			(rollout_is_open(rollout) || rollout->retryable > 0 ||
				rollout->stop != ROLLOUT_STOP(NONE)))
			return true;
	}
	return false;
}

int old_once_plan(struct ctl *ctl, const struct select_names *names, Pxe__RolloutOptions options,
	bool needs_warnings, Pxe__RolloutPlan **ret_plan)
{
	static const Pxe__RolloutPlan empty = PXE__ROLLOUT_PLAN__INIT;
	static const Pxe__RolloutCheck unchecked = PXE__ROLLOUT_CHECK__INIT;
	const Pxe__RolloutList *list = NULL;
	Pxe__RolloutPlan *plan = NULL;
	int result = options.again ? CTL_OK : rollout_list(ctl, &list);
	const bool may_repeat = list != NULL && has_unfinished(list, options.profile);

	options.together = options.together || !may_repeat;
	options.again = !may_repeat;
	if (may_repeat)
		result = rollout_start_try_plan(ctl, names, &options, &plan);
	else if (result == CTL_OK && needs_warnings)
		(void)rollout_start_try_plan(ctl, names, &options, &plan);
	*ret_plan = plan = msg_copy(plan != NULL ? &plan->base : &empty.base);
	/* CTL_USAGE: an older node does not know the request, or the profile does not suit a rollout. */
	if (result != CTL_OK && result != CTL_USAGE)
		return client_report(ctl, result);
	while (plan->n_hosts < names->count)
		ARRAY_PUSH(plan->hosts, plan->n_hosts, msg_copy(&unchecked.base));
	return add_locks(ctl, names, options.profile, plan);
}
