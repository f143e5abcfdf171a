/* store/model/host/once_limit.c: decides when an arming lapses [P10]. The state machine enforces it. Pure. */
#include "store/model/update/once.h"

#include "proto/base/text.h"
#include "store/model/lookup/lookup_load.h"
#include "store/model/update/check.h"
#include "store/model/update/check_secret.h"
#include "store/model/update/rollout.h"

uint32_t once_arming_limit_s(const struct model *model)
{
	const uint32_t limit_s = model_settings(model)->arming_limit_s;

	if (limit_s == 0 && state_level_is(model, STATE_LEVEL_LAPSE))
		return DEFAULT_ARMING_LIMIT_S;
	return limit_s != FIELD_NO_LIMIT ? limit_s : 0;
}

static bool follows_limit(const struct model *model, Pxe__Erases erases)
{
	return state_level_is(model, STATE_LEVEL_LAPSE) ? erases != ERASES(NO)
							: erases == ERASES(YES);
}

uint64_t once_lapses_ms(
	const struct model *model, const Pxe__Once *once, Pxe__Erases erases, uint64_t from_ms)
{
	uint64_t limit_s = once->within_s;

	if (limit_s == 0 && follows_limit(model, erases))
		limit_s = once_arming_limit_s(model);
	const uint64_t lapses_ms = limit_s != 0 ? internal_after(from_ms, 1000 * limit_s) : 0;
	const uint64_t secrets_ms = internal_after(once->armed_ms, ONCE_GIVE_WITHIN_MS);

	if (once->secrets && state_level_is(model, STATE_LEVEL_LAPSE) &&
		(lapses_ms == 0 || secrets_ms < lapses_ms))
		return secrets_ms;
	return lapses_ms;
}

Pxe__Verdict once_check_within(struct apply *a, const char *profile, uint32_t within_s)
{
	struct rule rule = check_rule(a);

	if (!rule_seconds(rule_at(&rule, "within_s", 0), "within", within_s, RULE_ARMING_MIN_S,
		    RULE_ARMING_MAX_S))
		return INVALID;
	if (within_s <= ONCE_GIVE_WITHIN_MS / 1000 ||
		!check_secret_is_used(model_profile(a->model, profile)))
		return OK;
	return check_field(a, "within_s",
		internal_refuse(a, INVALID,
			"profile %s uses secrets, which wait for at most %s: arm the host when its "
			"machine is ready",
			profile, TEXT_DURATION_SHORT(ONCE_GIVE_WITHIN_MS)));
}

void once_follow_arming_limit(struct apply *a)
{
	const Pxe__Once *once;

	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++) {
		if (once_phase(once) != ONCE_PHASE(ARMED) || once->tries > 0 ||
			once->within_s != 0 || !follows_limit(a->model, once->erases) ||
			once_has_lapsed(once, a->now_ms))
			continue;
		Pxe__Once next = *once;

		next.lapses_ms = once_lapses_ms(a->model, once, once->erases, once->armed_ms);
		if (next.lapses_ms != once->lapses_ms)
			mutate_put(a, RECORD_ONCE, msg_copy(&next.base));
	}
}

/* An operator who gives a machine longer than the arming limit to begin its boot has chosen that time. */
uint32_t rollout_within_s(const struct model *model, const Pxe__RolloutOptions *options)
{
	const uint32_t limit_s = once_arming_limit_s(model);

	if (options->within_s == 0 && state_level_is(model, STATE_LEVEL_LAPSE) && limit_s != 0 &&
		options->time_limit_s > limit_s)
		return options->time_limit_s;
	return options->within_s;
}

void rollout_renew(const struct apply *a, Pxe__Rollout *rollout)
{
	const uint32_t own_s = rollout_within_s(a->model, rollout->options);
	const uint64_t limit_s = own_s != 0 ? own_s : once_arming_limit_s(a->model);

	if (state_level_is(a->model, STATE_LEVEL_LAPSE))
		rollout->lapses_ms = limit_s != 0 ? internal_after(a->now_ms, 1000 * limit_s) : 0;
}

static void start_limits_of_boot(struct apply *a, const Pxe__Once *once)
{
	Pxe__Once next = *once;

	if (once->lapses_ms == 0)
		next.lapses_ms = once_lapses_ms(a->model, once, once->erases, a->now_ms);
	if (once_is_under_way(once)) {
		const struct once_load load = model_once_load(a->model,
			model_host(a->model, once->host), once_loaded_profile(once),
			model_once_profile(a->model, once), NULL);

		next.time_limit_s = (uint32_t)(load.time_limit_ms / 1000);
		/* In a conversion, a->now_ms includes lost time, which is deducted only from lapses. */
		if (once->deadline_ms == 0)
			next.deadline_ms = internal_after(a->model->stamp_ms, load.time_limit_ms);
	}
	if (!msg_equal(&next.base, &once->base))
		mutate_put(a, RECORD_ONCE, msg_copy(&next.base));
}

void once_start_limits(struct apply *a)
{
	const Pxe__Once *once;
	const Pxe__Rollout *stored;

	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++)
		if (once_is_open(once))
			start_limits_of_boot(a, once);
	for (size_t i = 0; (stored = model_rollout_at(a->model, i)) != NULL; i++) {
		Pxe__Rollout rollout = *stored;

		if (!rollout_may_continue(stored))
			continue;
		rollout_renew(a, &rollout);
		mutate_put(a, RECORD_ROLLOUT, msg_copy(&rollout.base));
	}
}

static uint64_t brought_forward(const struct apply *a, uint64_t lapses_ms, uint64_t lost_ms)
{
	if (lapses_ms <= a->now_ms)
		return lapses_ms;
	return lapses_ms - internal_min(lost_ms, lapses_ms - a->now_ms);
}

/* The servers may have been off or suspended for weeks. Their clocks may also be wrong, so a try that
 * is under way may finish, unless it has no permit yet and the arming would have lapsed as well. */
void once_count_lost_time(struct apply *a, uint64_t lost_ms)
{
	const Pxe__Once *once;
	const Pxe__Rollout *stored;

	for (size_t i = 0; (once = internal_at(a->model, RECORD_ONCE, i)) != NULL; i++) {
		if (!once_is_open(once) || once->lapses_ms == 0)
			continue;
		Pxe__Once next = *once;

		next.lapses_ms = brought_forward(a, once->lapses_ms, lost_ms);
		if (once_is_under_way(once) &&
			once_is_late(once, internal_after(a->now_ms, lost_ms))) {
			next.tries_max = once->tries;
			next.outlasted = true;
			if (!once_last_try(once).has_permit &&
				internal_after(a->now_ms, lost_ms) >= once_latest_deadline_ms(once))
				next.deadline_ms = internal_min(once->deadline_ms, a->now_ms);
		}
		mutate_put(a, RECORD_ONCE, msg_copy(&next.base));
	}
	for (size_t i = 0; (stored = model_rollout_at(a->model, i)) != NULL; i++) {
		Pxe__Rollout rollout = *stored;

		rollout.lapses_ms = brought_forward(a, stored->lapses_ms, lost_ms);
		if (rollout.lapses_ms != stored->lapses_ms)
			mutate_put(a, RECORD_ROLLOUT, msg_copy(&rollout.base));
	}
}
