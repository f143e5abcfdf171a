#include "node/failover/service_ip/address_trial.h"

#include <assert.h>
#include <stddef.h>

static void end(struct address_trial *trial, uint64_t now_ms, bool passed)
{
	trial->is_known = true;
	trial->passed = passed;
	trial->losses = passed ? 0 : trial->losses;
	trial->asks = 0;
	trial->due_ms = now_ms + ADDRESS_TRIAL_REST_MS;
}

static bool is_turn(struct address_trial *trial, const struct address_trial_input *input)
{
	if (!input->all_live)
		trial->since_ms = 0;
	else if (trial->since_ms == 0)
		trial->since_ms = input->now_ms;
	return input->all_live &&
	       input->now_ms - trial->since_ms >= (uint64_t)input->turn * ADDRESS_TRIAL_TURN_MS;
}

bool address_trial_step(struct address_trial *trial, const struct address_trial_input *input)
{
	assert(trial != NULL && input != NULL);
	uint64_t now_ms = input->now_ms;
	bool is_under_way = trial->asks > 0;
	bool may_begin = is_turn(trial, input) || (trial->is_known && trial->losses == 0);
	if (is_under_way && input->heard) {
		end(trial, now_ms, true);
	} else if (is_under_way && !input->has_link && !trial->passed) {
		end(trial, now_ms, false);
		trial->losses++;
		trial->due_ms = now_ms + ADDRESS_TRIAL_LOSS_MS;
	}
	if (trial->losses == ADDRESS_TRIAL_LOSSES || !input->has_link || now_ms < trial->due_ms)
		return false;
	if (!input->can_ask || (!is_under_way && !may_begin)) {
		trial->asks = 0;
		return false;
	}
	if (trial->asks == ADDRESS_TRIAL_ASKS) {
		end(trial, now_ms, false);
		return false;
	}
	trial->asks++;
	trial->due_ms = now_ms + ADDRESS_TRIAL_ASK_MS;
	return true;
}
