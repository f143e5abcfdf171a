/* boot once, cancel, show: one-time boots and installations. */
#include "ctl/boot/cmd_once.h"
#include "ctl/boot/once_cancel.h"
#include "ctl/boot/once_rollout.h"
#include "ctl/boot/once_wait.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"

#include "proto/msg/once_text.h"

#include <inttypes.h>

static int read_options(struct ctl *ctl, const struct invocation *in, struct once_rollout *rollout)
{
	const bool cycles = command_flag(in, "power-cycle"), wakes = command_flag(in, "wake");

	rollout->waits = command_flag(in, "wait");
	rollout->switches_power = cycles || wakes;
	rollout->power.action =
		cycles ? PXE__POWER_ACTION__POWER_CYCLE : PXE__POWER_ACTION__POWER_ON;
	if (power_run_options(ctl, in, &rollout->power) != CTL_OK ||
		command_number(ctl, in, "tries", 20, &rollout->tries) != CTL_OK ||
		command_number(ctl, in, "canary", SELECT_MAX, &rollout->canaries) != CTL_OK ||
		command_number(ctl, in, "max-failures", SELECT_MAX, &rollout->max_failures) !=
			CTL_OK)
		return CTL_USAGE;
	if (cycles && wakes)
		return ctl_fail(ctl, CTL_USAGE,
			"--power-cycle restarts running machines and --wake does not; choose one");
	if (command_text(in, "batch") != NULL && !rollout->switches_power &&
		!once_rollout_has_batches(rollout))
		return ctl_fail(ctl, CTL_USAGE,
			"--batch needs --power-cycle or --wake, or --canary or --max-failures");
	if (rollout->power.boot_mode != NULL && !rollout->switches_power)
		return ctl_fail(ctl, CTL_USAGE, "--boot-mode needs --power-cycle or --wake");
	if (once_rollout_has_batches(rollout) && !rollout->waits)
		return ctl_fail(ctl, CTL_USAGE, "--canary and --max-failures need --wait");
	return CTL_OK;
}

static int cmd_boot_once(struct ctl *ctl, const struct invocation *in)
{
	char profile[128];
	struct once_rollout rollout = {.profile = profile, .power = {.pxe = true, .once = profile}};
	struct select_names names;
	int result = read_options(ctl, in, &rollout);

	if (result != CTL_OK)
		return result;
	snprintf(profile, sizeof profile, "%s", in->args[in->arg_count - 1]);
	ctl->reads_newest = true;
	result = select_ask(ctl, in->args, in->arg_count - 1, &names);
	if (result != CTL_OK)
		return result;
	result = once_rollout_run(ctl, &names, &rollout);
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

static void show_erasure(const struct ctl *ctl, const Pxe__Erasure *erasure, uint64_t now_ms)
{
	char disk[ONCE_TEXT_DISK_BYTES], when[SHOW_BYTES], text[sizeof disk + sizeof when + 32];

	snprintf(text, sizeof text, "%s, in try %" PRIu32 ", %s", once_text_erased(erasure, disk),
		erasure->attempt, show_when(erasure->permitted_ms, now_ms, when));
	show_pair(ctl, "erased", text);
}

static void show_once(const struct ctl *ctl, const Pxe__Once *once, uint64_t now_ms)
{
	char text[SHOW_BYTES];

	show_pair(ctl, "host", once->host);
	show_pair(ctl, "profile", once->profile);
	show_pair(ctl, "state", once_text_word(once));
	show_pair(ctl, "why", once_text_reason(once));
	if (once->state != PXE__ONCE_STATE__ONCE_DONE)
		show_pair(ctl, "progress", once->progress);
	snprintf(text, sizeof text, "%" PRIu32 " of %" PRIu32, once->tries, once->tries_max);
	show_pair(ctl, "tries", text);
	show_pair(ctl, "image", once->image);
	show_pair(ctl, "armed", show_when(once->armed_ms, now_ms, text));
	show_pair(ctl, "started", show_when(once->claimed_ms, now_ms, text));
	for (size_t i = 0; i < once->n_erasures; i++)
		show_erasure(ctl, once->erasures[i], now_ms);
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
		return once_wait(ctl, &names, list->once[0]->profile);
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
	{"canary", "N", false,
		"with --wait: start the other hosts only after the first N have reported success, "
		"one --batch at a time"},
	{"max-failures", "N", false,
		"with --wait: install one --batch of hosts at a time, and start no further batch "
		"once N hosts have failed"},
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
		"  pxectl boot once n[01-40] debian12-install --power-cycle --wait\n"
		"  pxectl boot once @rack7 debian12-install --power-cycle --wait --canary 2",
		OPTIONS(boot_once_options), cmd_boot_once},
	{"boot", "cancel", "HOST ...", 1, COMMAND_ARGS_MAX, "cancel one-time boots",
		SELECT_MATCHING_HELP
		" Every selected host that is armed is disarmed, and the others are skipped. The output "
		"says for each host whether its installer was loaded, and whether it may have erased a "
		"disk. The exit code is 6 if no host was armed, or if a host that is given by name was not.",
		"  pxectl boot cancel @rack7", NO_OPTIONS, once_cancel},
	{"boot", "show", "HOST", 1, 1, "show a host's one-time boot and its result", NULL, NULL,
		OPTIONS(boot_show_options), cmd_boot_show},
	{0},
};
