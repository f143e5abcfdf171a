#include "node/manage/admin/server/admin_rollout_warn.h"

#include "proto/diag/codes/once.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"
#include "store/model/lookup/lookup_serial.h"

#include <inttypes.h>
#include <string.h>

const char *admin_rollout_profile_of(const Pxe__Command *command)
{
	return command->op_case == PXE__COMMAND__OP_PUT &&
			       command->put->object_case == PXE__PUT__OBJECT_PROFILE
		       ? command->put->profile->name
		       : "";
}

void admin_rollout_warn_of_profile(
	const struct model *model, const char *profile, const struct warning_check *check)
{
	const Pxe__Rollout *rollout, *newest = NULL;
	bool has_together = false;
	size_t count = 0;

	for (size_t i = 0; profile[0] != '\0' && (rollout = model_rollout_at(model, i)) != NULL;
		i++) {
		if (!rollout_is_listed(rollout) || !rollout_may_continue(rollout) ||
			strcmp(rollout->options->profile, profile) != 0 ||
			!model_rollout_is_outdated(model, rollout))
			continue;
		if (rollout->options->together) {
			has_together = true;
			continue;
		}
		newest = rollout;
		count++;
	}
	if (has_together)
		warning_add(check, WARNING_ROLLOUT, "", 0,
			ABOUT("profile", profile, CODE(rollout_keeps_profile__together)),
			"hosts that were armed with --wake or --power-cycle before the upgrade was "
			"finished will not see this change");
	if (newest != NULL)
		warning_add(check, WARNING_ROLLOUT, "", 0,
			ABOUT("profile", profile, CODE(rollout_keeps_profile, newest->number)),
			"rollout %" PRIu64
			"%s will not see this change, because a rollout keeps the "
			"profile that it started with",
			newest->number, count > 1 ? " and others in pxectl rollout list" : "");
}

static void warn_of_turn(
	const struct model *model, const Pxe__BootOnce *request, const struct warning_check *check)
{
	const Pxe__Rollout *rollout = model_rollout_awaiting(model, request->host);
	const Pxe__Host *host = model_host(model, request->host);

	if (rollout != NULL && host != NULL &&
		model_arming_of(model, request) == MODEL_ARMING_ARMS &&
		model_rollout_outlasts(rollout, model_once_erases(model, host, request->profile,
							model_profile(model, request->profile))))
		warning_add(check, WARNING_ROLLOUT, "", 0,
			ABOUT("host", host->name,
				CODE(rollout_host_left, host->name, rollout->options->profile)),
			"host %s leaves rollout %" PRIu64 ", which will not install it", host->name,
			rollout->number);
}

void admin_rollout_warn_of_arming(
	const struct model *model, const Pxe__BootOnce *request, const struct warning_check *check)
{
	const Pxe__Once *old = model_once(model, request->host);
	const Pxe__Rollout *rollout =
		once_phase(old) == ONCE_PHASE(SUCCEEDED) && once_is_installation(old)
			? model_rollout(model, old->rollout)
			: NULL;
	struct warning_check named = *check;

	named.tolerates = true; /* the operator has named this host alone, or has given --again */
	warn_of_turn(model, request, check);
	if (rollout != NULL && !rollout->options->together && rollout_may_continue(rollout) &&
		model_arming_of(model, request) == MODEL_ARMING_ARMS &&
		model_may_erase(model, model_host(model, old->host),
			model_profile(model, request->profile)))
		warning_add(&named, WARNING_ROLLOUT, "", 0,
			CODE(rollout_erases_again, rollout->number),
			"rollout %" PRIu64 " has already installed host %s, which would be erased "
			"again",
			rollout->number, old->host);
}

uint64_t admin_rollout_of_host(const struct model *model, const char *host)
{
	const Pxe__Rollout *holding = model_rollout_holding(model, host);
	const Pxe__Once *once = model_once(model, host);

	return holding != NULL ? holding->number : once_is_open(once) ? once->rollout : 0;
}

void admin_rollout_warn_of_cancel(
	const struct model *model, uint64_t number, const struct warning_check *check)
{
	const Pxe__Rollout *rollout = model_rollout(model, number);

	if (rollout == NULL || !rollout_is_open(rollout) || rollout->waiting == 0)
		return;
	if (rollout->state == ROLLOUT_STATE(PAUSED))
		warning_add(check, WARNING_ROLLOUT, "", 0, CODE(rollout_paused__cancel, number),
			"rollout %" PRIu64 " is paused, and starts its %" PRIu32
			" waiting hosts only if it is resumed",
			number, rollout->waiting);
	else
		warning_add(check, WARNING_ROLLOUT, "", 0, CODE(rollout_continues, number),
			"rollout %" PRIu64 " continues with its %" PRIu32
			" waiting hosts, and %s the next batch %s",
			number, rollout->waiting,
			rollout->options->power_cycle ? "power-cycles" : "arms",
			rollout_room(rollout) > 0         ? "now"
			: rollout->options->parallel != 0 ? "when an active host has ended"
							  : "when its active hosts have ended");
}
