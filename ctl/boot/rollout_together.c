#include "ctl/boot/rollout_together.h"

#include "ctl/boot/rollout_start.h"
#include "ctl/boot/wait_loop.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/client/each.h"
#include "ctl/client/review_print.h"
#include "ctl/client/rollout_copy.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/wording/once_text.h"
#include "proto/wording/power_report.h"

#include <inttypes.h>
#include <stdlib.h>

#define POLL_MS 250

struct together {
	struct ctl *ctl;
	const struct once_arm *order;
	struct rollout_copy copy;
	struct power_run *run;
	uint64_t revision;
	size_t dropped;   /* hosts that were disarmed before their turn */
	bool has_unarmed; /* one of them was never armed, so its record is that of an earlier boot */
};

/* Is there nothing more to learn about its power command? */
static bool is_settled(const Pxe__RolloutHost *host)
{
	if (host->state == ROLLOUT_HOST(WAITING))
		return host->attempts > 0;
	return host->power != ROLLOUT_POWER(DUE) && host->power != ROLLOUT_POWER(ASSIGNED);
}

static void tell_armed(const struct together *together, const Pxe__RolloutHost *host)
{
	const struct ctl *ctl = together->ctl;

	ctl_record_subject(ctl, host->host);
	once_arm_print(ctl, together->order, host->host, together->revision,
		once_text_plan(host->boot, together->copy.rollout->asks_permit,
			(char[ONCE_TEXT_PLAN_BYTES]){0}));
	ctl_record_subject(ctl, NULL);
}

static void tell_unswitched(struct together *together, const Pxe__RolloutHost *host)
{
	const bool is_dropped = host->state == ROLLOUT_HOST(WITHDRAWN) ||
				host->state == ROLLOUT_HOST(WAITING) ||
				host->cause == ROLLOUT_CAUSE(NOT_READY);
	char text[700] = POWER_TEXT_NOT_NEEDED;

	if (is_dropped)
		snprintf(text, sizeof text, ONCE_ARM_NOT_SWITCHED "%s", host->text);
	power_run_skip(together->run, host->position, text, is_dropped);
	together->dropped += is_dropped;
	together->has_unarmed = together->has_unarmed || host->attempts == 0;
}

static void tell_result(struct together *together, const Pxe__RolloutHost *host)
{
	const Pxe__PowerResult *result = host->power_result;

	if (host->power == ROLLOUT_POWER(UNKNOWN) || host->power == ROLLOUT_POWER(FAILED)) {
		Pxe__Refusal refusal = PXE__REFUSAL__INIT;

		if (result != NULL) {
			refusal.code = result->code;
			refusal.fact = result->fact;
		}
		power_run_refuse(together->run, host->position,
			host->power == ROLLOUT_POWER(UNKNOWN) ? CTL_UNKNOWN : CTL_REFUSED, &refusal,
			host->power_text);
	} else if (result == NULL) {
		tell_unswitched(together, host);
	} else {
		const Pxe__PowerReport report = power_report_of(host->host, result);

		power_run_report(together->run, host->position, &report);
	}
}

static void note_start(const struct together *together, const Pxe__RolloutHost *host)
{
	const Pxe__PowerResult *result = host->power_result;

	if (together->copy.rollout->total > together->order->power.batch && result != NULL &&
		result->changed && host->boot != NULL && host->boot->claimed_ms > result->at_ms)
		ctl_note(together->ctl, "%s  booting: first request after %s", host->host,
			TEXT_DURATION_SHORT(host->boot->claimed_ms - result->at_ms));
}

static void on_host(void *ctx, const Pxe__RolloutHost *old, const Pxe__RolloutHost *host)
{
	if (host->attempts > 0 && (old == NULL || old->attempts == 0))
		tell_armed(ctx, host);
	if (old != NULL && old->state == ROLLOUT_HOST(ARMED) && host->state != old->state)
		note_start(ctx, host);
}

/* Returns the number of hosts that have no result yet. */
static size_t tell_results(struct together *together)
{
	const struct rollout_copy *copy = &together->copy;
	size_t open = 0;

	for (uint32_t i = 0; i < copy->rollout->total; i++) {
		const Pxe__RolloutHost *host = copy->hosts[i];

		if (power_run_has_result(together->run, i))
			continue;
		if (is_settled(host))
			tell_result(together, host);
		else if (rollout_power_is_lost(host, copy->now_ms))
			power_run_fail(together->run, i, CTL_UNKNOWN, POWER_TEXT_LOST);
		else
			open += copy->rollout->state == ROLLOUT_STATE(RUNNING) ||
				copy->rollout->stop == ROLLOUT_STOP(CLIENT_LOST) ||
				host->sending_ms != 0;
	}
	fflush(together->ctl->out);
	return open;
}

static int poll_cluster(void *ctx)
{
	struct together *together = ctx;

	return rollout_copy_update(together->ctl, &together->copy);
}

static bool is_over(void *ctx)
{
	return tell_results(ctx) == 0;
}

static void keep(void *ctx)
{
	struct together *together = ctx;

	rollout_copy_keep(together->ctl, &together->copy);
}

/* Only a rollout that is known to have stopped will send no further reset. */
static void give_up(struct together *together, size_t count)
{
	struct rollout_copy *copy = &together->copy;
	bool is_stopped = false;
	size_t left = 0;

	for (size_t i = 0; i < count; i++)
		left += !power_run_has_result(together->run, i);
	if (left == 0)
		return;
	(void)rollout_change(together->ctl, copy->number, ROLLOUT_ACTION(INTERRUPT));
	if (rollout_copy_update(together->ctl, copy) == CTL_OK) {
		(void)tell_results(together);
		is_stopped = copy->rollout->state != ROLLOUT_STATE(RUNNING);
	}
	for (size_t i = 0; i < count; i++)
		if (power_run_has_result(together->run, i))
			continue;
		else if (is_stopped && copy->hosts[i]->sending_ms == 0)
			power_run_fail(together->run, i, CTL_UNREACHABLE, "nothing was done");
		else
			power_run_fail(together->run, i, CTL_UNKNOWN,
				"the request was sent, but the node has not answered yet; see: "
				"pxectl host power status");
	if (is_stopped && copy->rollout->state == ROLLOUT_STATE(PAUSED))
		ctl_note(together->ctl,
			"To switch the remaining machines: pxectl rollout resume %" PRIu64,
			copy->number);
}

static int switch_all(struct together *together, const struct select_names *names)
{
	struct ctl *ctl = together->ctl;
	const unsigned timeout_ms = ctl->timeout_ms;
	const struct wait_loop loop = {.poll = poll_cluster,
		.is_over = is_over,
		.keep = keep,
		.ctx = together,
		.pause_ms = POLL_MS,
		.outage_ms = ROLLOUT_RESULT_MS};

	together->run = power_run_new(ctl, names, &together->order->power);
	ctl->timeout_ms = ROLLOUT_REQUEST_MS;
	const int result = client_report(ctl, wait_loop_run(ctl, &loop));
	give_up(together, names->count);
	ctl->timeout_ms = timeout_ms;
	rollout_copy_fini(&together->copy);
	return power_run_end(together->run, result);
}

int rollout_together_run(
	struct ctl *ctl, const struct select_names *names, const struct once_arm *order)
{
	struct together together = {
		.ctl = ctl, .order = order, .copy = {.on_host = on_host, .ctx = &together}};
	Pxe__RolloutOptions options = *order->options;
	const Pxe__RolloutPlan *plan;
	sigset_t before;

	ctl_hold_signals(&before);
	int result = rollout_start_send(ctl, names, &options, &plan);
	if (result != CTL_OK) {
		ctl_record_results(
			ctl, (const char *const *)names->name, names->count, each_outcome(result));
	} else {
		together.copy.number = plan->rollout->number;
		together.copy.kept_ms = clock_now_ms();
		together.revision = plan->revision;
		review_print_reply(ctl, plan->diagnostics, plan->n_diagnostics);
		result = switch_all(&together, names);
	}
	/* With --wait, the results of the boots say so, if every host has one. */
	if (result == CTL_OK && together.dropped > 0 && (!order->waits || together.has_unarmed))
		result = ctl_fail(ctl, CTL_NO, ONCE_ARM_DROPPED, together.dropped, names->count);
	ctl_release_signals(ctl, &before);
	return result;
}
