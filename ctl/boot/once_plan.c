#include "ctl/boot/once_plan.h"

#include "ctl/boot/rollout_start.h"
#include "ctl/client/client.h"
#include "ctl/client/rollout_copy.h"
#include "proto/base/array.h"
#include "proto/msg/msg_copy.h"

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

/* Only a plan can show that the command repeats a rollout, so its refusal stands if there is an unfinished
 * one of this profile. CTL_USAGE means that the profile does not suit a rollout. */
static int require_plan_for_repeat(struct ctl *ctl, const struct select_names *names,
	Pxe__RolloutOptions *options, Pxe__RolloutPlan **ret_plan)
{
	const Pxe__RolloutList *list;
	int result = rollout_list(ctl, &list);

	if (result == CTL_OK && has_unfinished(list, options->profile))
		result = rollout_start_try_plan(ctl, names, options, ret_plan);
	return result == CTL_USAGE ? CTL_OK : client_report(ctl, result);
}

int once_plan_read(struct ctl *ctl, const struct select_names *names, char *profile,
	bool finds_repeats, Pxe__RolloutPlan **ret_plan)
{
	static const Pxe__RolloutPlan empty = PXE__ROLLOUT_PLAN__INIT;
	static const Pxe__RolloutCheck unchecked = PXE__ROLLOUT_CHECK__INIT;
	Pxe__RolloutOptions options = PXE__ROLLOUT_OPTIONS__INIT;
	Pxe__RolloutPlan *plan;
	int result = CTL_OK;

	options.profile = profile;
	options.together = true;
	options.again = !finds_repeats;
	if (rollout_start_try_plan(ctl, names, &options, &plan) != CTL_OK && finds_repeats)
		result = require_plan_for_repeat(ctl, names, &options, &plan);
	*ret_plan = msg_copy(plan != NULL ? &plan->base : &empty.base);
	if (result != CTL_OK)
		return result;
	if (plan != NULL)
		return plan->n_hosts == names->count ? CTL_OK : client_malformed(ctl);
	plan = *ret_plan;
	while (plan->n_hosts < names->count)
		ARRAY_PUSH(plan->hosts, plan->n_hosts, msg_copy(&unchecked.base));
	return add_locks(ctl, names, profile, plan);
}
