#include "ctl/compat/boot/once_level4_replies.h"

#include "ctl/client/client.h"
#include "proto/base/mem.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/rule_level.h"
#include "proto/wording/power_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

int once_level4_report(struct ctl *ctl, int result)
{
	const Pxe__Status *status;

	if (result != CTL_USAGE && result != CTL_REFUSED)
		return client_report(ctl, result);
	if (ctl->client == NULL)
		return result; /* client_open() has printed why */
	char *error = mem_strdup(client_error(ctl));
	Pxe__Refusal *refusal =
		client_refusal(ctl) != NULL ? msg_copy(&client_refusal(ctl)->base) : NULL;
	if (client_try_status(ctl, NULL, ctl->timeout_ms, &status) == CTL_OK &&
		status->level < STATE_LEVEL_ROLLOUTS)
		result = ctl_fail_as(ctl, CTL_REFUSED, CODE(level_too_low),
			"rollouts need feature level %d, and the cluster is at level %" PRIu32
			". Nothing was changed.\n"
			"  Install %s on all nodes, then run: pxectl cluster upgrade",
			STATE_LEVEL_ROLLOUTS, MAX(status->level, 1),
			rule_level_needs(STATE_LEVEL_ROLLOUTS));
	else
		ctl_fail_refusal(ctl, (enum ctl_exit)result, refusal, "%s", error);
	pxe__refusal__free_unpacked(refusal, NULL);
	free(error);
	return result;
}

void once_level4_forget_batches(Pxe__RolloutPlan *plan)
{
	for (size_t i = 0; i < plan->n_hosts; i++) {
		Pxe__RolloutCheck *check = plan->hosts[i];

		check->batch = 1;
		if (check->problem == ROLLOUT_PROBLEM(ARMED)) {
			check->problem = ROLLOUT_PROBLEM(NONE);
			check->text[0] = '\0';
			plan->problems--;
		}
	}
}

static bool begins(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

Pxe__PowerResult once_level4_power_result(const char *text)
{
	Pxe__PowerResult result = PXE__POWER_RESULT__INIT;

	if (begins(text, POWER_TEXT_NOT_NEEDED))
		return result;
	result.changed = !begins(text, POWER_TEXT_ALREADY_ON);
	if (!begins(text, POWER_TEXT_WOKEN))
		result.state = PXE__POWER_STATE__POWER_STATE_ON;
	return result;
}
