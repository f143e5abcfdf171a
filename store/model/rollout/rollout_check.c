/* store/model/rollout/rollout_check.c: what prevents a rollout from starting. Pure. It changes nothing. */
#include "store/model/update/rollout.h"

#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/object.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/profile/profile_job.h"
#include "store/model/lookup/lookup_system.h"
#include "store/model/lookup/usage.h"
#include "store/model/update/check.h"
#include "store/model/update/once.h"

#include <inttypes.h>

static Pxe__Verdict check_room(struct apply *a, bool is_together, size_t total)
{
	if ((is_together || usage_of(a->model, USAGE_ROLLOUTS).used < MODEL_ROLLOUTS_MAX) &&
		model_rollout_at(a->model, MODEL_ROLLOUTS_ALL_MAX - 1) == NULL &&
		usage_of(a->model, USAGE_ROLLOUT_HOSTS).used + total <= USAGE_ROLLOUT_HOSTS_MAX)
		return OK;
	return internal_refuse_as(a, PXE__VERDICT__VERDICT_LIMIT, CODE(limit_reached__rollouts),
		"the cluster keeps at most %d rollouts with %d hosts in all",
		is_together ? MODEL_ROLLOUTS_ALL_MAX : MODEL_ROLLOUTS_MAX, USAGE_ROLLOUT_HOSTS_MAX);
}

static Pxe__Verdict check_power(struct apply *a, const Pxe__RolloutOptions *options)
{
	if (options->power_cycle && options->wake)
		return check_field(a, "wake",
			internal_refuse_as(a, INVALID, CODE(rollout_options_conflict),
				"power_cycle restarts running machines and wake does not"));
	if (options->boot_mode[0] == '\0')
		return OK;
	if (strcmp(options->boot_mode, "uefi") != 0 && strcmp(options->boot_mode, "bios") != 0)
		return check_field(a, "boot_mode",
			internal_refuse(a, INVALID, "boot_mode must be uefi or bios"));
	return rollout_switches_power(options)
		       ? OK
		       : check_field(a, "boot_mode",
				 internal_refuse_as(a, INVALID, CODE_ONLY(rollout_options_conflict),
					 "boot_mode needs power_cycle or wake"));
}

/* Other one-time boots end when the system requests an address, which proves no success. */
static Pxe__Verdict check_profile(struct apply *a, const Pxe__RolloutOptions *options)
{
	if (!check_name(a, "profile", options->profile))
		return INVALID;
	const Pxe__Profile *profile = model_profile(a->model, options->profile);
	if (profile == NULL && rule_is_builtin_profile(options->profile))
		return internal_refuse_as(a, INVALID, CODE_ONLY(rollout_needs_report),
			"a rollout requires a profile that reports its result, and %s does not",
			options->profile);
	if (profile == NULL)
		return internal_refuse_as(a, NOT_FOUND,
			ABOUT("profile", options->profile, CODE(object_not_found__profile)),
			"there is no profile %s", options->profile);
	if (profile->ends == PXE__ENDS__ENDS_ADDRESS &&
		(profile->erases == PXE__ERASES__ERASES_YES ||
			!model_profile_reports(a->model, profile)))
		return internal_refuse_as(a, INVALID,
			CODE(rollout_needs_report, profile->name, profile->name),
			"a rollout requires a profile that reports its result");
	if (options->until_booted && !profile_job_of(profile)->installs)
		return check_field(a, "until_booted",
			internal_refuse_as(a, INVALID,
				ABOUT("profile", profile->name, CODE_ONLY(rollout_cannot_confirm)),
				"profile %s installs no system, so the rollout cannot wait for one to boot",
				profile->name));
	return once_check_request(a, profile->name, options->tries);
}

static Pxe__Verdict check_together(struct apply *a, const Pxe__RolloutOptions *options)
{
	if (options->canaries != 0 || options->max_failures != 0 || options->time_limit_s != 0 ||
		options->until_booted)
		return internal_refuse_as(a, INVALID, CODE_ONLY(rollout_options_conflict),
			"together excludes canaries, max_failures, time_limit_s and until_booted");
	if (options->profile[0] == '\0')
		return internal_refuse(a, INVALID, "a rollout needs options that name a profile");
	return once_check_request(a, options->profile, options->tries);
}

Pxe__Verdict rollout_check_options(
	struct apply *a, const Pxe__RolloutOptions *options, size_t total)
{
	if (options == NULL)
		return internal_refuse(a, INVALID, "a rollout needs options that name a profile");
	if (total == 0 || total > ROLLOUT_HOSTS_MAX)
		return internal_refuse(a, INVALID, "a rollout has 1 to %d hosts, not %zu",
			ROLLOUT_HOSTS_MAX, total);
	if (options->time_limit_s != 0 && (options->time_limit_s < RULE_TIME_LIMIT_MIN_S ||
						  options->time_limit_s > RULE_TIME_LIMIT_MAX_S))
		return check_field(a, "time_limit_s",
			internal_refuse(a, INVALID, "the time limit must be from %u to %u seconds",
				RULE_TIME_LIMIT_MIN_S, RULE_TIME_LIMIT_MAX_S));
	if (options->parallel > ROLLOUT_BATCH_MAX ||
		(options->parallel != 0 && (options->batch != 0 || options->together)))
		return check_field(a, "parallel",
			internal_refuse(a, INVALID,
				"parallel must be from 1 to %d, and excludes batch and together",
				ROLLOUT_BATCH_MAX));
	Pxe__Verdict verdict = check_power(a, options);
	if (verdict == OK)
		verdict = once_check_within(a, options->profile, options->within_s);
	if (verdict == OK)
		verdict =
			options->together ? check_together(a, options) : check_profile(a, options);
	return verdict == OK ? check_room(a, options->together, total) : verdict;
}

/* ---- hosts */

/* May its operator have a reason to run the command again? */
static bool is_unfinished(const struct apply *a, const Pxe__Rollout *rollout)
{
	const bool is_recent = a->now_ms < internal_after(rollout->changed_ms, ROLLOUT_DAY_MS);

	/* One host that never boots keeps such a rollout open. */
	if (rollout->options->together)
		return is_recent && rollout_may_continue(rollout);
	return rollout_is_open(rollout) || rollout_is_interrupted(rollout, a->now_ms) ||
	       (is_recent && rollout_may_continue(rollout));
}

/* The phase of a plain boot with the rollout's profile that an operator has armed since the rollout started. */
static Pxe__OncePhase phase_by_hand(
	const struct model *model, const Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	const Pxe__Once *once = model_once(model, host->host);

	if (once == NULL || !model_rollout_is_unpinned(model, once->rollout) ||
		once->armed_ms <= rollout->started_ms || rollout->options->together ||
		strcmp(once->profile, rollout->options->profile) != 0)
		return ONCE_PHASE(NONE);
	return once_phase(once);
}

static bool has_finished(
	const struct model *model, const Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	return host->state == ROLLOUT_HOST(DONE) ||
	       phase_by_hand(model, rollout, host) == ONCE_PHASE(SUCCEEDED);
}

/* An installer that asks for no permit counts from the moment it is loaded. Its kernel arguments may
 * suffice, so no record could show that it has not begun. */
static bool may_be_writing(
	const struct model *model, const Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	const Pxe__Once *once = model_rollout_boot_of(model, host);

	if (!once_is_open(once))
		return phase_by_hand(model, rollout, host) == ONCE_PHASE(ERASING);
	const Pxe__OnceTry last = once_last_try(once);
	const bool erases_unasked = rollout_try_erases_unasked(model, rollout, once);

	if (once_is_under_way(once))
		return once_phase(once) == ONCE_PHASE(ERASING) || erases_unasked;
	/* A repeated command has armed the host again, and left its installer running. */
	return model_rollout_is_unpinned(model, rollout->number) && last.armed_ms != 0 &&
	       !last.superseded && !once_try_is_uncounted(last) && last.end == TRY_END(NONE) &&
	       (last.has_permit || erases_unasked);
}

/* What `other` has done that a new rollout might undo; NULL: nothing. Arming hosts together is also how
 * an operator repeats a power command or reinstalls a single host, so it gives way to less. */
static const char *find_progress(const struct apply *a, const Pxe__RolloutOptions *options,
	size_t total, const Pxe__Rollout *other, const Pxe__RolloutHost *host)
{
	const bool is_same = strcmp(other->options->profile, options->profile) == 0;

	if (is_same && rollout_switches_power(options) && may_be_writing(a->model, other, host))
		return "begun to install";
	if (!is_unfinished(a, other) || (options->together && (total == 1 || !is_same)))
		return NULL;
	if (has_finished(a->model, other, host))
		return is_same && (other->erases || !other->options->together) ? "finished" : NULL;
	return rollout_host_is_active(host->state) && !other->options->together ? "started" : NULL;
}

/* A later installation that has erased the disk and has ended without success leaves nothing to protect. */
static bool is_still_installed(
	const struct model *model, const Pxe__Rollout *rollout, const Pxe__RolloutHost *host)
{
	const Pxe__Once *once = model_once(model, host->host);

	return (has_finished(model, rollout, host) || host->state == ROLLOUT_HOST(RESTARTING)) &&
	       (once == NULL || once->n_erasures == 0 || once_is_under_way(once) ||
		       once_phase(once) == ONCE_PHASE(SUCCEEDED));
}

/* Would the new rollout reset the host while it writes, or erase it after it has finished? */
static bool endangers_disk(const struct model *model, const Pxe__RolloutOptions *options,
	const Pxe__Rollout *other, const Pxe__RolloutHost *host)
{
	const bool erases = model_may_erase(
		model, model_host(model, host->host), model_profile(model, options->profile));

	if (!may_be_writing(model, other, host))
		return erases && is_still_installed(model, other, host);
	/* The running installer can complete only a plain arming without secrets. */
	return options->power_cycle ||
	       (erases && (!options->together || model_once(model, host->host)->secrets));
}

/* Two rollouts in batches must not compete for a host. An operator can cancel the first one. */
static bool is_in_use(const struct apply *a, const Pxe__RolloutOptions *options, size_t total,
	const Pxe__Rollout *other, const Pxe__RolloutHost *host)
{
	return rollout_host_is_active(host->state) && !other->options->together &&
	       (other->state == ROLLOUT_STATE(RUNNING) ||
		       rollout_is_interrupted(other, a->now_ms)) &&
	       !(options->together && total == 1);
}

static void refuse_repeat(struct apply *a, const Pxe__Rollout *other, const char *progress,
	const char *name, bool needs_again)
{
	const uint64_t number = other->number;
	const bool has_stopped =
		other->state == ROLLOUT_STATE(PAUSED) || other->state == ROLLOUT_STATE(FAILED);

	if (other->options->together && other->state != ROLLOUT_STATE(PAUSED)) {
		internal_refuse_as(a, CONFLICT, ABOUT("host", name, CODE(already_started)),
			"an earlier command has already %s host %s", progress, name);
		return;
	}
	internal_refuse_as(a, CONFLICT,
		CODE(already_started__rollout, has_stopped ? "continue" : "follow",
			has_stopped ? "resume" : "show", number,
			other->state == ROLLOUT_STATE(FAILED) ? " --retry-failed" : "",
			needs_again ? "add --again" : "cancel that rollout first"),
		"rollout %" PRIu64 " has already %s host %s", number, progress, name);
}

/* A command that is repeated must not erase or reset the hosts that its first run has dealt with. */
static bool check_repeat(
	struct apply *a, const Pxe__RolloutOptions *options, size_t total, const char *name)
{
	const Pxe__Rollout *other;
	const Pxe__RolloutHost *host;

	for (size_t i = 0; !options->again && (other = model_rollout_at(a->model, i)) != NULL;
		i++) {
		if (!rollout_is_listed(other) || (other->active == 0 && !is_unfinished(a, other)))
			continue;
		struct model_rollout_hosts hosts =
			model_rollout_hosts(a->model, other->number, name);
		while ((host = model_rollout_next(&hosts)) != NULL) {
			const char *progress = find_progress(a, options, total, other, host);

			if (progress == NULL)
				continue;
			const bool needs_again = endangers_disk(a->model, options, other, host);

			if (!needs_again && !is_in_use(a, options, total, other, host))
				continue;
			refuse_repeat(a, other, progress, name, needs_again);
			return false;
		}
	}
	return true;
}

Pxe__RolloutProblem rollout_check_host(struct apply *a, const Pxe__RolloutOptions *options,
	const Pxe__Profile *profile, const char *name, uint32_t position, size_t total)
{
	char reason[ROLLOUT_TEXT_BYTES];

	if (once_check_host(a, name) != OK)
		return ROLLOUT_PROBLEM(NO_HOST);
	const Pxe__Verdict verdict = once_check_arming(a, model_host(a->model, name), profile);
	if (verdict != OK)
		return verdict == CONFLICT ? ROLLOUT_PROBLEM(LOCKED) : ROLLOUT_PROBLEM(BOOT);
	if (rollout_gets_no_permit(a->model, model_host(a->model, name), profile, NULL, reason)) {
		internal_refuse_as(a, CONFLICT, CODE(barred), "%s is barred: %s", name, reason);
		return ROLLOUT_PROBLEM(BOOT);
	}
	if (!check_repeat(a, options, total, name))
		return ROLLOUT_PROBLEM(ROLLOUT);
	if (options->power_cycle && !options->again && once_check_reset(a, name) != OK)
		return ROLLOUT_PROBLEM(ROLLOUT);
	/* It would be erased even if the rollout stopped before its batch. */
	const Pxe__Once *once = model_once(a->model, name);
	if (once_phase(once) != ONCE_PHASE(ARMED) || options->together ||
		position < rollout_next_batch(options, 0))
		return ROLLOUT_PROBLEM(NONE);
	internal_refuse_as(a, CONFLICT, CODE(already_armed, name),
		"%s is already armed to boot %s, and would not wait for its batch", name,
		once->profile);
	return ROLLOUT_PROBLEM(ARMED);
}

/* ---- before a command is proposed */

static struct apply trial_of(const struct model *model, struct model_result *result)
{
	static const Pxe__Command command = PXE__COMMAND__INIT;

	result->detail[0] = '\0';
	return (struct apply){.model = (struct model *)(uintptr_t)model, /* only read */
		.command = &command,
		.result = result,
		.now_ms = model->stamp_ms};
}

bool model_rollout_admits(const struct model *model, const Pxe__RolloutOptions *options,
	size_t total, struct model_result *ret_result)
{
	struct apply a = trial_of(model, ret_result);

	ret_result->verdict = rollout_check_options(&a, options, total);
	return ret_result->verdict == OK;
}

Pxe__RolloutProblem model_rollout_problem(const struct model *model,
	const Pxe__RolloutOptions *options, const char *host, uint32_t position, size_t total,
	struct model_result *ret_result)
{
	struct apply a = trial_of(model, ret_result);

	return rollout_check_host(
		&a, options, model_profile(model, options->profile), host, position, total);
}
