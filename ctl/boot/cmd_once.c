/* boot once, cancel, show: one-time boots and installations. */
#include "ctl/boot/cmd_once.h"
#include "ctl/boot/once_wait.h"
#include "ctl/boot/power_run.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "ctl/object/objects.h"

#include "proto/msg/once_text.h"

#include <inttypes.h>

/* is_quiet: the result of the boot is printed instead. */
static int arm(struct ctl *ctl, char *host, char *profile, uint32_t tries, bool is_quiet)
{
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Command command = client_command(&once.base);
	struct client_done done;
	char what[160];
	int result;

	once.host = host;
	once.profile = profile;
	once.tries = tries;
	result = client_change(ctl, &command, &done);
	if (result != CTL_OK || is_quiet)
		return result;
	snprintf(what, sizeof what, "boots %.63s once, at its next boot", profile);
	return objects_print_done(ctl, "host", host, what, done.revision, done.detail);
}

static int arm_all(struct ctl *ctl, const struct select_names *names, char *profile, uint32_t tries,
	bool waits)
{
	for (size_t i = 0; i < names->count; i++) {
		int result =
			arm(ctl, names->name[i], profile, tries, waits && ctl->format == CTL_JSON);
		if (result != CTL_OK && i > 0) {
			return ctl_fail(ctl, (enum ctl_exit)result,
				"stopped at %s; the %zu before it stay%s armed. To undo that: pxectl "
				"boot cancel HOST ...",
				names->name[i], i, i == 1 ? "s" : "");
		}
		if (result != CTL_OK)
			return result;
	}
	return CTL_OK;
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

static int cmd_boot_once(struct ctl *ctl, const struct invocation *in)
{
	struct select_names names;
	const bool cycles = command_flag(in, "power-cycle"), wakes = command_flag(in, "wake");
	struct power_order power = {
		.action = cycles ? PXE__POWER_ACTION__POWER_CYCLE : PXE__POWER_ACTION__POWER_ON,
		.pxe = true};
	char profile[128];
	uint64_t tries = 0;
	int result = power_run_options(ctl, in, &power);

	if (result != CTL_OK)
		return result;
	if (cycles && wakes)
		return ctl_fail(ctl, CTL_USAGE,
			"--power-cycle restarts running machines and --wake does not; choose one");
	if (command_text(in, "batch") != NULL && !cycles && !wakes)
		return ctl_fail(ctl, CTL_USAGE, "--batch needs --power-cycle or --wake");
	if (power.boot_mode != NULL && !cycles && !wakes)
		return ctl_fail(ctl, CTL_USAGE, "--boot-mode needs --power-cycle or --wake");
	snprintf(profile, sizeof profile, "%s", in->args[in->arg_count - 1]);
	if (command_number(ctl, in, "tries", 20, &tries) != CTL_OK)
		return CTL_USAGE;
	ctl->reads_newest = true;
	result = select_ask(ctl, in->args, in->arg_count - 1, &names);
	if (result != CTL_OK)
		return result;
	power.once = profile;
	if (cycles || wakes)
		result = check_power(ctl, &names, &power);
	if (result == CTL_OK)
		result = arm_all(ctl, &names, profile, (uint32_t)tries, command_flag(in, "wait"));
	if (result == CTL_OK && (cycles || wakes))
		result = power_run(ctl, &names, &power);
	if (result == CTL_OK && command_flag(in, "wait"))
		result = once_wait(ctl, &names);
	select_names_fini(&names);
	return result;
}

static int cmd_boot_cancel(struct ctl *ctl, const struct invocation *in)
{
	struct select_names names;
	int result;

	ctl->reads_newest = true;
	result = select_ask(ctl, in->args, in->arg_count, &names);
	if (result != CTL_OK)
		return result;
	for (size_t i = 0; i < names.count && result == CTL_OK; i++) {
		Pxe__BootCancel cancel = PXE__BOOT_CANCEL__INIT;
		cancel.host = names.name[i];
		result = objects_change(
			ctl, &cancel.base, "host", cancel.host, "boots normally again");
	}
	select_names_fini(&names);
	return result;
}

static void show_secrets(const struct ctl *ctl, const Pxe__Once *once, uint64_t now_ms)
{
	char when[SHOW_BYTES], ip[SHOW_BYTES], text[3 * SHOW_BYTES];

	if (once->given_ms == 0) {
		show_pair(ctl, "secrets", "not given");
		return;
	}
	snprintf(text, sizeof text, "given %s to %s, by %s",
		show_when(once->given_ms, now_ms, when), show_ip(&once->given_ip, ip),
		once->given_by == PXE__TRANSPORT__TRANSPORT_HTTPS  ? "HTTPS"
		: once->given_by == PXE__TRANSPORT__TRANSPORT_HTTP ? "HTTP"
								   : "TFTP");
	show_pair(ctl, "secrets", text);
}

static void show_once(const struct ctl *ctl, const Pxe__Once *once, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	show_pair(ctl, "host", once->host);
	show_pair(ctl, "profile", once->profile);
	show_pair(ctl, "state", once_text_state(once->state, once->installation));
	show_pair(ctl, "why", once->text);
	if (once->state != PXE__ONCE_STATE__ONCE_DONE)
		show_pair(ctl, "progress", once->progress);
	snprintf(text, sizeof text, "%" PRIu32 " of %" PRIu32, once->tries, once->tries_max);
	show_pair(ctl, "tries", text);
	show_pair(ctl, "image", once->image);
	show_pair(ctl, "armed", show_when(once->armed_ms, now_ms, text));
	show_pair(ctl, "started", show_when(once->claimed_ms, now_ms, text));
	if (once->secrets)
		show_secrets(ctl, once, now_ms);
	if (once->installation && once->state == PXE__ONCE_STATE__ONCE_CLAIMED)
		show_pair(ctl, "time limit", show_when(once->deadline_ms, now_ms, text));
	show_pair(ctl, "ended", show_when(once->ended_ms, now_ms, text));
}

int cmd_boot_show(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__ObjectList *list;
	int result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_ONCE, in->args[0], &list);

	if (result != CTL_OK)
		return result;
	if (command_flag(in, "wait") && list->n_once > 0) {
		const struct select_names names = {&list->once[0]->host, 1};
		return once_wait(ctl, &names);
	}
	for (size_t i = 0; i < list->n_once && result == CTL_OK; i++)
		if (ctl->format == CTL_JSON)
			result = ctl_print_json(ctl, &list->once[i]->base);
		else
			show_once(ctl, list->once[i], client_list_now_ms(list));
	return result;
}

#define WAIT_FOR_BOOT_OPTION                                                                                                  \
	{                                                                                                                     \
		"wait", NULL, false,                                                                                          \
			"show progress until the boot has ended; exit code 1 if it failed, or has not ended within --timeout" \
	}
static const struct command_option boot_once_options[] = {
	{"tries", "N", false,
		"how many times the machine may try to boot the profile, 1 to 20 (default 3; 1 "
		"for systems that never report)"},
	{"power-cycle", NULL, false,
		"then power-cycle the machines, or power them on, to boot from the network; asks "
		"first"},
	{"wake", NULL, false,
		"then power on the machines that are off; the others use the profile at their "
		"next boot"},
	POWER_BOOT_MODE_OPTION,
	POWER_BATCH_OPTION,
	WAIT_FOR_BOOT_OPTION,
};

static const struct command_option boot_show_options[] = {WAIT_FOR_BOOT_OPTION};

const struct command once_commands[] = {
	{"boot", "once", "HOST ... PROFILE", 2, COMMAND_ARGS_MAX,
		"set a one-time boot: use another profile for the next boot",
		SELECT_HELP
		" The one-time boot ends when the booted system requests an address or reports "
		"to its phone-home URL. An installation (a profile with --ends report) ends only "
		"when the installer reports its result. A machine that restarts before that "
		"boots the same profile again, up to --tries times. A profile that cannot be "
		"rendered for the host is refused.",
		"  pxectl boot once n[01-04] debian12-install\n"
		"  pxectl boot once n[01-40] debian12-install --power-cycle --wait",
		OPTIONS(boot_once_options), cmd_boot_once},
	{"boot", "cancel", "HOST ...", 1, COMMAND_ARGS_MAX, "cancel a one-time boot", NULL, NULL,
		NO_OPTIONS, cmd_boot_cancel},
	{"boot", "show", "HOST", 1, 1, "show a host's one-time boot and its result", NULL, NULL,
		OPTIONS(boot_show_options), cmd_boot_show},
	{0},
};
