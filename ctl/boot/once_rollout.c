#include "ctl/boot/once_rollout.h"

#include "ctl/boot/once_wait.h"
#include "ctl/client/client.h"
#include "ctl/client/each.h"
#include "ctl/object/objects.h"
#include "proto/base/mem.h"
#include "proto/rule/erasing.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static int arm(struct ctl *ctl, const char *host, const void *ctx)
{
	const struct once_rollout *rollout = ctx;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Command command = client_command(&once.base);
	struct client_done done;
	char what[160];
	int result;

	once.host = (char *)(uintptr_t)host; /* only read */
	once.profile = rollout->profile;
	once.tries = (uint32_t)rollout->tries;
	result = client_change(ctl, &command, &done);
	/* With --wait, the JSON output is the result of the boot. */
	if (result != CTL_OK || (rollout->waits && ctl->format == CTL_JSON))
		return result;
	snprintf(what, sizeof what, "boots %.63s once, at its next boot", rollout->profile);
	return objects_print_done(ctl, "host", host, what, done.revision, done.detail);
}

/* The first *ret_armed hosts are armed, also on failure. */
static int arm_all(struct ctl *ctl, const struct select_names *names,
	const struct once_rollout *rollout, size_t *ret_armed)
{
	size_t armed;
	const struct each_job job = {.plural = "hosts",
		.done = "armed",
		.step = arm,
		.ctx = rollout,
		.ret_done = &armed};
	int result = each_run(ctl, (const char *const *)names->name, names->count, &job);

	if (result != CTL_OK && (armed > 0 || result == CTL_UNKNOWN))
		ctl_note(ctl, "  To disarm hosts: pxectl boot cancel HOST ...");
	*ret_armed = armed;
	return result;
}

/* Checks all controllers before arming: a host left armed might boot the profile weeks later. */
static int check_power(
	struct ctl *ctl, const struct select_names *names, const struct power_order *power)
{
	const struct power_order check = {.action = power->action, .only_check = true};
	char question[200];
	int result = power_run(ctl, names, &check);

	if (result != CTL_OK) {
		ctl_note(ctl, "nothing was changed");
		return result;
	}
	snprintf(question, sizeof question, "power-cycled to boot %.63s", power->once);
	return power->action == PXE__POWER_ACTION__POWER_CYCLE
		       ? select_confirm(ctl, names, question)
		       : CTL_OK;
}

/* Other one-time boots end when the system requests an address, which proves no success. */
static int check_reports(struct ctl *ctl, const char *profile)
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_PROFILE, profile, &list);

	if (result != CTL_OK ||
		(list->n_profiles == 1 && list->profiles[0]->ends != PXE__ENDS__ENDS_ADDRESS))
		return result;
	return ctl_fail(ctl, CTL_USAGE,
		"--canary and --max-failures require a profile that reports its result. If %s does, "
		"run: pxectl profile set %s --ends report",
		profile, profile);
}

static int run_together(
	struct ctl *ctl, const struct select_names *names, const struct once_rollout *rollout)
{
	size_t armed;
	int result = arm_all(ctl, names, rollout, &armed);

	if (result == CTL_OK && rollout->switches_power)
		result = power_run(ctl, names, &rollout->power);
	return result == CTL_OK && rollout->waits ? once_wait(ctl, names, rollout->profile)
						  : result;
}

/* Runs the batch that begins at index *started, and advances *started past the hosts it armed. */
static int run_batch(struct ctl *ctl, const struct select_names *batch,
	const struct once_rollout *rollout, struct once_wait *wait, size_t *started)
{
	const size_t first = *started;
	struct power_order power = rollout->power;
	size_t armed;
	int result = arm_all(ctl, batch, rollout, &armed);

	*started += armed;
	once_wait_start(wait, armed);
	/* The cluster may still commit a request that it has not confirmed. */
	if (result == CTL_UNKNOWN) {
		once_wait_start(wait, 1);
		once_wait_fail(wait, (*started)++, "unknown: it may be armed");
	}
	if (result != CTL_OK)
		return result;
	if (rollout->switches_power) {
		power.ret_failed = mem_calloc(batch->count, sizeof *power.ret_failed);
		(void)power_run(ctl, batch, &power);
		for (size_t i = 0; i < batch->count; i++)
			if (power.ret_failed[i])
				once_wait_fail(wait, first + i, "power control failed; left armed");
		free(power.ret_failed);
	}
	return once_wait_follow(wait);
}

/* Never more than --batch: power_run() would queue the excess, and start it despite a failure. */
static size_t batch_size(const struct once_rollout *rollout, size_t started, size_t count)
{
	const size_t end = started < rollout->canaries ? MIN(rollout->canaries, count) : count;

	return MIN(rollout->power.batch, end - started);
}

/* A host of a later batch that is already armed would be erased even if the rollout stopped. */
static int check_unarmed(
	struct ctl *ctl, const struct select_names *names, const struct once_rollout *rollout)
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_ONCE, NULL, &list);

	for (size_t i = 0; result == CTL_OK && i < list->n_once; i++) {
		const Pxe__Once *once = list->once[i];
		if (once->state != PXE__ONCE_STATE__ONCE_ARMED)
			continue;
		for (size_t k = batch_size(rollout, 0, names->count); k < names->count; k++)
			if (strcmp(names->name[k], once->host) == 0)
				return ctl_fail(ctl, CTL_NO,
					"%s is already armed to boot %s, and would not wait for "
					"its batch. Nothing was changed. First run: pxectl boot "
					"cancel %s",
					once->host, once->profile, once->host);
	}
	return result;
}

static const Pxe__Profile *find_profile(void *profiles, const char *name)
{
	return (const void *)kind_find(profiles, KIND(PROFILE), name);
}

/* The cluster would refuse a locked host, but only after the hosts before it were armed. */
static int check_unlocked(struct ctl *ctl, const struct select_names *names, const char *profile)
{
	const Pxe__ObjectList *hosts, *profiles;
	size_t locked = 0;
	int result = client_objects_with(ctl, KIND(HOST), NULL, CLIENT_LOCKS, &hosts);

	if (result != CTL_OK || hosts->n_locks == 0)
		return result;
	result = client_objects(ctl, KIND(PROFILE), NULL, &profiles);
	void *ctx = (void *)(uintptr_t)profiles; /* only read */
	if (result != CTL_OK || !erasing_is_offered(find_profile(ctx, profile), find_profile, ctx))
		return result;
	for (size_t i = 0; i < names->count; i++) {
		const char *by = client_list_lock(hosts, names->name[i]);

		if (by == NULL)
			continue;
		fprintf(ctl->err, "%s is locked: to unlock it, run pxectl %.*s set%s --locked no\n",
			names->name[i], (int)strcspn(by, " "), by, by + strcspn(by, " "));
		locked++;
	}
	if (locked == 0)
		return CTL_OK;
	return ctl_fail(ctl, CTL_CONFLICT,
		"profile %s erases a disk, and %zu of the %zu selected hosts %s locked. No host was "
		"armed",
		profile, locked, names->count, locked == 1 ? "is" : "are");
}

/* NULL if the next batch may start. */
static const char *stop_reason(const struct once_rollout *rollout, const struct once_wait *wait)
{
	if (ctl_is_ending())
		return "the command was interrupted";
	if (once_wait_failures(wait, rollout->canaries) > 0)
		return "a canary failed";
	if (rollout->max_failures > 0 &&
		once_wait_failures(wait, SIZE_MAX) >= rollout->max_failures)
		return "--max-failures was reached";
	return once_wait_is_expired(wait) ? "--timeout has expired" : NULL;
}

static int run_in_batches(
	struct ctl *ctl, const struct select_names *names, const struct once_rollout *rollout)
{
	struct once_wait *wait = once_wait_new(ctl, names, rollout->profile);
	char text[SELECT_TEXT_BYTES];
	const char *reason = NULL;
	size_t started = 0;
	int result = CTL_OK;
	sigset_t before;

	ctl_hold_signals(&before);
	while (started < names->count && reason == NULL) {
		const struct select_names batch = {
			names->name + started, batch_size(rollout, started, names->count)};
		ctl_note(ctl, "starting %s: %s", started < rollout->canaries ? "canaries" : "batch",
			select_names_text(&batch, text));
		result = run_batch(ctl, &batch, rollout, wait, &started);
		reason = result == CTL_OK || ctl_is_ending() ? stop_reason(rollout, wait)
							     : "a request failed";
	}
	once_wait_print(wait);
	if (result == CTL_OK)
		result = once_wait_verdict(wait);
	once_wait_free(wait);
	if (started < names->count) {
		result = ctl_fail(ctl, result == CTL_OK ? CTL_NO : (enum ctl_exit)result,
			"stopped because %s", reason);
		each_print(ctl, "not started", (const char *const *)names->name + started,
			names->count - started);
	}
	sigprocmask(SIG_SETMASK, &before, NULL);
	return result;
}

bool once_rollout_has_batches(const struct once_rollout *rollout)
{
	return rollout->canaries > 0 || rollout->max_failures > 0;
}

int once_rollout_run(
	struct ctl *ctl, const struct select_names *names, const struct once_rollout *rollout)
{
	const bool has_batches = once_rollout_has_batches(rollout);
	int result = has_batches ? check_reports(ctl, rollout->profile) : CTL_OK;

	if (result == CTL_OK && (names->count > 1 || rollout->switches_power))
		result = check_unlocked(ctl, names, rollout->profile);
	if (result == CTL_OK && has_batches)
		result = check_unarmed(ctl, names, rollout);
	if (result == CTL_OK && rollout->switches_power)
		result = check_power(ctl, names, &rollout->power);
	if (result != CTL_OK)
		return result;
	return has_batches ? run_in_batches(ctl, names, rollout)
			   : run_together(ctl, names, rollout);
}
