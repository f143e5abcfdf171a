#include "ctl/boot/once_arm.h"

#include "ctl/boot/once_plan.h"
#include "ctl/boot/rollout_start.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/client/each.h"
#include "ctl/client/review_print.h"
#include "ctl/client/select.h"
#include "ctl/object/objects.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "proto/msg/msg_copy.h"
#include "proto/rule/profile/erases.h"
#include "proto/rule/warning/warning.h"

#include <stdlib.h>
#include <string.h>

void once_arm_print(const struct ctl *ctl, const struct once_arm *order, const char *host,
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
	Pxe__Command command = client_command(&once.base);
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

int once_arm_all(struct ctl *ctl, const struct select_names *names, const struct once_arm *order)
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

/* The arming itself reports all other problems and warnings. So does the start of a rollout for a repeat. */
int once_arm_check(struct ctl *ctl, const struct select_names *names, const struct once_arm *order)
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
