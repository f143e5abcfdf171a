/* store/model/rollout/apply_rollout_power.c: decides which process switches a rollout's host, and when. Pure.
 *
 *   DUE <-> ASSIGNED -> ASSIGNED and sending -> DONE, FAILED or UNKNOWN
 *
 * A host has an unsent command only while it is armed, so a machine that was cancelled or locked, or that has
 * begun its boot, is not restarted [P10]. A repeated or delayed item changes nothing that matters. */
#include "store/model/update/rollout.h"

#include "proto/wording/event_text.h"
#include "store/model/host/apply_finding.h"
#include "store/model/once/once.h"

#include <stdio.h>

static bool is_holder(const struct apply *a, const Pxe__RolloutHost *host)
{
	return host->power == ROLLOUT_POWER(ASSIGNED) && host->power_node == a->command->origin &&
	       (host->held_until_ms == 0 || host->power_incarnation == a->command->incarnation);
}

/* These three change `host`, or return false. */
static bool assign(
	const struct apply *a, const Pxe__Rollout *rollout, Pxe__RolloutHost *host, bool sends)
{
	const bool is_held = is_holder(a, host) && host->held_until_ms != 0;
	const bool is_running = rollout->state == ROLLOUT_STATE(RUNNING) &&
				!rollout_lost_client(rollout, a->now_ms);

	if (host->state != ROLLOUT_HOST(ARMED) ||
		(state_level_is(a->model, STATE_LEVEL_LAPSE) &&
			once_has_lapsed(model_rollout_boot_of(a->model, host), a->now_ms)))
		return false;
	if (sends && is_held && (is_running || host->sending_ms != 0)) {
		host->sending_ms = internal_max(a->now_ms, host->sending_ms + 1);
		return true;
	}
	if (sends || !(is_held || rollout_power_is_free(host, a->now_ms)))
		return false;
	host->power = ROLLOUT_POWER(ASSIGNED);
	host->power_node = a->command->origin;
	host->power_incarnation = a->command->incarnation;
	host->power_ms = a->now_ms;
	host->held_until_ms = internal_after(a->now_ms, ROLLOUT_HOLD_MS);
	return true;
}

static bool give_back(const struct apply *a, Pxe__RolloutHost *host)
{
	if (!is_holder(a, host) || host->held_until_ms == 0)
		return false;
	host->power = ROLLOUT_POWER(DUE);
	host->held_until_ms = host->sending_ms = 0;
	return true;
}

static bool conclude(const struct apply *a, Pxe__RolloutHost *host,
	const Pxe__RolloutSwitch__Item *item, char text[ROLLOUT_TEXT_BYTES])
{
	const bool is_result =
		item->power == ROLLOUT_POWER(DONE) || item->power == ROLLOUT_POWER(FAILED);

	if (item->power == ROLLOUT_POWER(UNKNOWN)
			? !is_holder(a, host) && !rollout_power_is_lost(host, a->now_ms)
			: !is_result || !is_holder(a, host))
		return false;
	host->power = item->power;
	host->power_text = event_text_clean(item->text, text, ROLLOUT_TEXT_BYTES);
	host->power_result = item->result;
	return true;
}

/* Hosts that are armed together stay armed. The page shows their finding too, so it has no remedy. */
static void take_failure(struct apply *a, Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	const bool stays_armed = rollout->options->together;
	const char *fact =
		stays_armed && host->power_result != NULL ? host->power_result->fact : "";
	char text[ROLLOUT_TEXT_BYTES + 32];

	snprintf(text, sizeof text, "power control failed: %s",
		fact[0] != '\0' ? fact : host->power_text);
	if (stays_armed)
		apply_finding_of_power(a, model_rollout_boot_of(a->model, host), text);
	else
		rollout_fail(a, rollout, host, ROLLOUT_CAUSE(POWER), text);
}

static void switch_host(struct apply *a, const Pxe__RolloutSwitch__Item *item)
{
	const Pxe__Rollout *stored = model_rollout(a->model, item->number);
	const Pxe__RolloutHost *old =
		model_rollout_host(a->model, item->number, item->host, item->position);
	char text[ROLLOUT_TEXT_BYTES];

	if (stored == NULL || old == NULL || old->attempts != item->attempt ||
		old->sending_ms != item->sending_ms)
		return;
	Pxe__Rollout rollout = *stored;
	Pxe__RolloutHost host = *old;
	if (item->power == ROLLOUT_POWER(ASSIGNED) && old->state == ROLLOUT_HOST(ARMED) &&
		rollout_stop_unready(a, &rollout, old)) {
		rollout_put(a, &rollout);
		return;
	}
	if (item->power == ROLLOUT_POWER(ASSIGNED)  ? !assign(a, stored, &host, item->sends)
		: item->power == ROLLOUT_POWER(DUE) ? !give_back(a, &host)
						    : !conclude(a, &host, item, text))
		return;
	rollout_put_host(a, &rollout, old, &host);
	if (host.power == ROLLOUT_POWER(FAILED) && host.state == ROLLOUT_HOST(ARMED))
		take_failure(a, &rollout,
			model_rollout_host(a->model, item->number, item->host, item->position));
	if (host.power == ROLLOUT_POWER(DUE) && rollout.state == ROLLOUT_STATE(PAUSED))
		rollout_stop(a, &rollout, rollout.stop); /* It had taken the command for sent. */
	rollout_put(a, &rollout);
}

Pxe__Verdict apply_rollout_switch(struct apply *a, const Pxe__RolloutSwitch *command)
{
	for (size_t i = 0; i < command->n_items; i++)
		switch_host(a, command->items[i]);
	return OK;
}
