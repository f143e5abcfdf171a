#include "ctl/boot/once_arm.h"

#include "ctl/boot/once_wait.h"
#include "ctl/boot/rollout_start.h"
#include "ctl/client/client.h"
#include "ctl/client/each.h"
#include "ctl/object/objects.h"
#include "proto/rule/erasing.h"

#include <string.h>

static int arm(struct ctl *ctl, const char *host, const void *ctx)
{
	const struct once_arm *order = ctx;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Command command = client_command(&once.base);
	struct client_done done;
	char what[160];
	int result;

	once.host = (char *)(uintptr_t)host; /* only read */
	once.profile = order->profile;
	once.tries = (uint32_t)order->tries;
	result = client_change(ctl, &command, &done);
	/* With --wait, the JSON output is the result of the boot. */
	if (result != CTL_OK || (order->waits && ctl->format == CTL_JSON))
		return result;
	snprintf(what, sizeof what, "boots %.63s once, at its next boot", order->profile);
	return objects_print_done(ctl, "host", host, what, done.revision, done.detail);
}

static int arm_all(struct ctl *ctl, const struct select_names *names, const struct once_arm *order)
{
	size_t armed;
	const struct each_job job = {
		.plural = "hosts", .done = "armed", .step = arm, .ctx = order, .ret_done = &armed};
	int result = each_run(ctl, (const char *const *)names->name, names->count, &job);

	if (result != CTL_OK && (armed > 0 || result == CTL_UNKNOWN))
		ctl_note(ctl, "  To disarm hosts: pxectl boot cancel HOST ...");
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

int once_arm_run(struct ctl *ctl, const struct select_names *names, const struct once_arm *order)
{
	int result = CTL_OK;

	if (names->count > 1 || order->switches_power)
		result = check_unlocked(ctl, names, order->profile);
	if (result == CTL_OK && names->count > 1)
		result = rollout_start_refuse_repeat(ctl, names, order->profile);
	if (result == CTL_OK && order->switches_power)
		result = check_power(ctl, names, &order->power);
	if (result == CTL_OK)
		result = arm_all(ctl, names, order);
	if (result == CTL_OK && order->switches_power)
		result = power_run(ctl, names, &order->power);
	return result == CTL_OK && order->waits ? once_wait(ctl, names, order->profile) : result;
}
