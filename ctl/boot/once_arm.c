#include "ctl/boot/once_arm.h"

#include "ctl/boot/once_wait.h"
#include "ctl/boot/rollout_start.h"
#include "ctl/boot/wait_loop.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/client/each.h"
#include "ctl/client/review_print.h"
#include "ctl/client/rollout_copy.h"
#include "ctl/client/select.h"
#include "ctl/object/objects.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_oneof.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/warning/warning.h"
#include "proto/wording/once_text.h"
#include "proto/wording/power_report.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* ---- the node's plan for arming hosts together, as `boot once --dry-run` shows it */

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

/* The plan has one check for each name. A cluster that has no room for a rollout refuses to plan, but
 * still arms single hosts. The plan then has the locks, and no disks. Blocks, and prints an error. The
 * caller frees the plan, also after a failure. */
static int once_plan_read(struct ctl *ctl, const struct select_names *names, char *profile,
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

/* ---- arming */

static void once_arm_print(const struct ctl *ctl, const struct once_arm *order, const char *host,
	uint64_t revision, const char *detail)
{
	char what[160];

	snprintf(what, sizeof what, "boots %.63s once, at its next boot", order->profile);
	/* With --wait, the JSON output is the result of the boot. */
	if (!order->waits || ctl->format != CTL_JSON)
		(void)objects_print_done(ctl, "host", host, what, revision, detail);
}

static int arm(struct ctl *ctl, const char *host, const void *ctx)
{
	const struct once_arm *order = ctx;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Command command = msg_command(&once.base);
	struct client_done done;
	int result;

	once.host = (char *)(uintptr_t)host; /* only read */
	once.profile = order->profile;
	once.tries = order->options->tries;
	once.within_s = order->options->within_s;
	result = client_change(ctl, &command, &done);
	if (result == CTL_OK)
		once_arm_print(ctl, order, host, done.revision, done.detail);
	return result;
}

static int once_arm_all(
	struct ctl *ctl, const struct select_names *names, const struct once_arm *order)
{
	size_t armed;
	const struct each_job job = {
		.plural = "hosts", .done = "armed", .step = arm, .ctx = order, .ret_done = &armed};
	int result = each_run(ctl, (const char *const *)names->name, names->count, &job);

	if (result != CTL_OK && (armed > 0 || result == CTL_UNKNOWN))
		ctl_next(ctl, "  To disarm hosts: pxectl boot cancel HOST ...");
	return result;
}

/* This precedes the arming: a host left armed might boot the profile when nobody expects it. */
static int check_power(struct ctl *ctl, const struct select_names *names,
	const struct power_order *power, bool erases)
{
	const struct power_order check = {.action = power->action, .only_check = true};
	char question[200];
	int result = power_run(ctl, names, &check);

	if (result != CTL_OK) {
		ctl_note(ctl, "nothing was changed");
		return result;
	}
	snprintf(question, sizeof question, "power-cycled to boot %.63s%s", power->once,
		erases ? ", which ERASES A DISK" : "");
	return power->action == PXE__POWER_ACTION__POWER_CYCLE
		       ? select_confirm(ctl, names, question)
		       : CTL_OK;
}

static int skip_locked(
	const struct ctl *ctl, struct select_names *names, const Pxe__RolloutPlan *plan)
{
	size_t kept = 0;

	for (size_t i = 0; i < names->count; i++) {
		const Pxe__HostLock *lock = plan->hosts[i]->lock;

		/* A lock means that the host is to be spared, also if the profile may be harmless. */
		if (lock == NULL || lock->erases == ERASES(NO)) {
			names->name[kept++] = names->name[i];
			continue;
		}
		ctl_note(ctl, "%s is left out, because %s is locked", lock->host, lock->by);
		ctl_record_result(
			ctl, lock->host, REPORT_SKIPPED, json_pack("{s:s}", "text", "is locked"));
		free(names->name[i]);
	}
	names->count = kept;
	return kept > 0 ? CTL_OK
			: ctl_fail_as(ctl, CTL_CONFLICT, CODE_ONLY(locked),
				  "all selected hosts are locked. No host was armed");
}

int once_arm_skip_locked(struct ctl *ctl, struct select_names *names, const struct once_arm *order)
{
	Pxe__RolloutPlan *plan;
	int result = once_plan_read(ctl, names, order->profile, false, &plan);

	if (result == CTL_OK)
		result = skip_locked(ctl, names, plan);
	pxe__rollout_plan__free_unpacked(plan, NULL);
	return result;
}

/* The cluster would refuse a locked host, but only after the hosts before it were armed. */
static int check_locks(const struct ctl *ctl, const Pxe__RolloutPlan *plan, const char *profile)
{
	const Pxe__HostLock *undeclared = NULL;
	size_t locked = 0;

	for (size_t i = 0; i < plan->n_hosts; i++) {
		const Pxe__HostLock *lock = plan->hosts[i]->lock;

		if (lock != NULL && lock->erases == ERASES(YES)) {
			fprintf(ctl->err,
				"%s is locked: to unlock it, run pxectl %s set %s --locked no\n",
				lock->host, lock->by_kind == KIND(GROUP) ? "group" : "host",
				lock->by_name);
			locked++;
		} else if (lock != NULL && lock->erases == ERASES(UNKNOWN) && undeclared == NULL) {
			undeclared = lock;
		}
	}
	if (locked > 0)
		return ctl_fail_as(ctl, CTL_CONFLICT,
			locked < plan->n_hosts ? CODE(locked__skip) : CODE_ONLY(locked),
			"profile %s erases a disk, and %zu of the %zu selected hosts %s locked. No host was armed",
			profile, locked, plan->n_hosts, locked == 1 ? "is" : "are");
	if (undeclared == NULL)
		return CTL_OK;
	return ctl_fail_as(ctl, CTL_CONFLICT, CODE(lock_uncovered, profile),
		"no host was armed, because %s is locked, and the cluster cannot tell whether profile %s erases a disk",
		undeclared->by, profile);
}

static int refuse_repeat(const struct ctl *ctl, const Pxe__RolloutPlan *plan)
{
	for (size_t i = 0; i < plan->n_hosts; i++)
		if (plan->hosts[i]->problem == ROLLOUT_PROBLEM(ROLLOUT))
			return ctl_fail(
				ctl, CTL_CONFLICT, "%s. No host was armed", plan->hosts[i]->text);
	return CTL_OK;
}

/* The armings print the other warnings, and those that the plan has omitted. */
static void warn_of_rollouts(const struct ctl *ctl, const Pxe__RolloutPlan *plan)
{
	for (size_t i = 0; i < plan->n_diagnostics; i++)
		if (strcmp(plan->diagnostics[i]->kind, warning_kind_name(WARNING_ROLLOUT)) == 0 &&
			strcmp(plan->diagnostics[i]->code, CODE_NAME(omitted)) != 0)
			review_print_reply(ctl, &plan->diagnostics[i], 1);
}

static bool is_same_disk(const Pxe__Disk *disk, const Pxe__Disk *other)
{
	return disk == NULL || other == NULL ? disk == other : msg_equal(&disk->base, &other->base);
}

/* A question may stay open for a long time, and its answer applies only to the plan that was shown. */
static int check_unchanged(struct ctl *ctl, const struct select_names *names,
	const struct once_arm *order, const Pxe__RolloutPlan *shown)
{
	Pxe__RolloutPlan *plan;
	int result = once_plan_read(ctl, names, order->profile, false, &plan);

	for (size_t i = 0; result == CTL_OK && i < plan->n_hosts && i < shown->n_hosts; i++)
		if (plan->erases != shown->erases ||
			!is_same_disk(plan->hosts[i]->disk, shown->hosts[i]->disk))
			result = ctl_fail(ctl, CTL_CONFLICT,
				"the disk that host %s would lose has changed since the question. "
				"No host was armed: repeat the command to see the new plan",
				plan->hosts[i]->host);
	pxe__rollout_plan__free_unpacked(plan, NULL);
	return result;
}

/* Requests the node's plan, and checks the controllers. Fails if it erases a locked host or repeats an
 * unfinished rollout. Asks before a harm or a power cycle, and fails if a disk changes during a question.
 * The arming itself reports all other problems and warnings. So does the start of a rollout for a repeat. */
static int once_arm_check(
	struct ctl *ctl, const struct select_names *names, const struct once_arm *order)
{
	const bool finds_repeats =
		names->count > 1 && !order->switches_power && !order->options->again;
	Pxe__RolloutPlan *plan;
	int result = once_plan_read(ctl, names, order->profile, finds_repeats, &plan);

	if (result == CTL_OK)
		result = check_locks(ctl, plan, order->profile);
	if (result == CTL_OK)
		result = refuse_repeat(ctl, plan);
	const bool shows_plan =
		result == CTL_OK && rollout_start_asks(ctl, plan,
					    order->power.action == PXE__POWER_ACTION__POWER_CYCLE);

	if (shows_plan)
		rollout_start_print_disks(ctl, plan);
	if (result == CTL_OK && finds_repeats && plan->erases)
		warn_of_rollouts(ctl, plan);
	if (result == CTL_OK) {
		review_memory_of(ctl)->accepts_codes = true;
		result = review_confirm_reply(ctl, plan->diagnostics, plan->n_diagnostics);
	}
	if (result == CTL_OK && order->switches_power)
		result = check_power(ctl, names, &order->power, plan->erases);
	if (result == CTL_OK && shows_plan)
		result = check_unchanged(ctl, names, order, plan);
	pxe__rollout_plan__free_unpacked(plan, NULL);
	return result;
}

/* ---- arming and switching the power
 *
 * The cluster runs it as a rollout that arms all hosts together. This command prints what `host power` would. */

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
		snprintf(text, sizeof text, "not switched, and no longer armed: %s", host->text);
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

/* Blocks until every power command has a result. Ctrl-C or the loss of this command pauses the
 * rollout, and leaves its hosts armed. Returns an exit code, after printing any error. */
static int rollout_together_run(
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
		result = ctl_fail(ctl, CTL_NO, "%zu of %zu hosts were disarmed before their turn",
			together.dropped, names->count);
	ctl_release_signals(ctl, &before);
	return result;
}

int once_arm_run(struct ctl *ctl, const struct select_names *names, const struct once_arm *order)
{
	/* A single arming gives the same verdict by itself. */
	int result = names->count > 1 || order->switches_power ? once_arm_check(ctl, names, order)
							       : CTL_OK;

	if (result == CTL_OK)
		result = order->switches_power ? rollout_together_run(ctl, names, order)
					       : once_arm_all(ctl, names, order);
	return result == CTL_OK && order->waits ? once_wait(ctl, names, order->profile) : result;
}
