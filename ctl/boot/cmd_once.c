/* boot once, cancel, show: one-time boots and installations. */
#include "ctl/boot/cmd_once.h"
#include "ctl/boot/machine_word.h"
#include "ctl/boot/once_arm.h"
#include "ctl/boot/once_wait.h"
#include "ctl/boot/rollout_start.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "ctl/object/hosts_change.h"

#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/once.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/kind.h"
#include "proto/wording/once_summary.h"
#include "proto/wording/once_text.h"

#include <inttypes.h>
#include <string.h>

/* The first option that only a rollout has; NULL: none is given. */
static const char *rollout_option(const struct invocation *in)
{
	static const char *const names[] = {
		"canary", "parallel", "max-failures", "until", "time-limit"};

	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		if (command_text(in, names[i]) != NULL)
			return names[i];
	return command_flag(in, "detach") ? "detach" : NULL;
}

static int read_options(struct ctl *ctl, const struct invocation *in, struct once_arm *order)
{
	const bool cycles = command_flag(in, "power-cycle"), wakes = command_flag(in, "wake");

	order->waits = command_flag(in, "wait");
	order->switches_power = cycles || wakes;
	order->power.action = cycles ? PXE__POWER_ACTION__POWER_CYCLE : PXE__POWER_ACTION__POWER_ON;
	if (power_run_options(ctl, in, &order->power) != CTL_OK)
		return CTL_USAGE;
	if (cycles && wakes)
		return ctl_fail(ctl, CTL_USAGE,
			"--power-cycle restarts running machines and --wake does not; choose one");
	if (command_text(in, "batch") != NULL && command_text(in, "parallel") != NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"--batch waits for all hosts of a batch and --parallel does not; choose one");
	if (command_text(in, "batch") != NULL && !order->switches_power &&
		rollout_option(in) == NULL)
		return ctl_fail(ctl, CTL_USAGE,
			"--batch needs --power-cycle or --wake, or --canary, --max-failures or --detach");
	if (order->power.boot_mode != NULL && !order->switches_power)
		return ctl_fail(ctl, CTL_USAGE, "--boot-mode needs --power-cycle or --wake");
	return CTL_OK;
}

/* Leaves *ret_s as it is if the option is not given. */
static int read_seconds(const struct ctl *ctl, const struct invocation *in, const char *option,
	uint32_t min_s, uint32_t max_s, uint32_t *ret_s)
{
	const char *text = command_text(in, option);
	uint64_t ms;

	if (text == NULL)
		return CTL_OK;
	if (text_duration_parse(text, &ms) != 0 || ms / 1000 < min_s || ms / 1000 > max_s)
		return ctl_fail_field(ctl, option, CTL_USAGE,
			"--%s '%s': write a duration from %s to %s, such as 45m", option, text,
			TEXT_DURATION(UINT64_C(1000) * min_s),
			TEXT_DURATION(UINT64_C(1000) * max_s));
	*ret_s = (uint32_t)(ms / 1000);
	return CTL_OK;
}

static int read_limits(
	const struct ctl *ctl, const struct invocation *in, Pxe__RolloutOptions *options)
{
	const char *until = command_text(in, "until");
	uint64_t canaries = 0, max_failures = 0, tries = 0, parallel = 0;

	if (command_number(ctl, in, "tries", 20, &tries) != CTL_OK ||
		command_number(ctl, in, "parallel", ROLLOUT_BATCH_MAX, &parallel) != CTL_OK ||
		command_number(ctl, in, "canary", SELECT_MAX, &canaries) != CTL_OK ||
		command_number(ctl, in, "max-failures", SELECT_MAX, &max_failures) != CTL_OK)
		return CTL_USAGE;
	if (until != NULL && strcmp(until, "booted") != 0 && strcmp(until, "installed") != 0)
		return ctl_fail_field(
			ctl, "until", CTL_USAGE, "--until '%s': write installed or booted", until);
	if (read_seconds(ctl, in, "time-limit", RULE_TIME_LIMIT_MIN_S, RULE_TIME_LIMIT_MAX_S,
		    &options->time_limit_s) != CTL_OK ||
		read_seconds(ctl, in, "within", RULE_ARMING_MIN_S, RULE_ARMING_MAX_S,
			&options->within_s) != CTL_OK)
		return CTL_USAGE;
	options->tries = (uint32_t)tries;
	options->parallel = (uint32_t)parallel;
	options->canaries = (uint32_t)canaries;
	options->max_failures = (uint32_t)max_failures;
	options->until_booted = until != NULL && strcmp(until, "booted") == 0;
	return CTL_OK;
}

static int read_rollout(const struct ctl *ctl, const struct invocation *in,
	const struct once_arm *order, struct rollout_start *ret_start)
{
	Pxe__RolloutOptions *options = &ret_start->options;
	const char *cause = rollout_option(in);

	*ret_start = (struct rollout_start){.options = PXE__ROLLOUT_OPTIONS__INIT,
		.is_dry_run = command_flag(in, "dry-run"),
		.waits = order->waits};
	options->profile = order->profile;
	options->together = cause == NULL;
	options->again = command_flag(in, "again");
	options->batch = command_text(in, "parallel") == NULL ? (uint32_t)order->power.batch : 0;
	options->power_cycle = command_flag(in, "power-cycle");
	options->wake = command_flag(in, "wake");
	if (order->power.boot_mode != NULL)
		options->boot_mode = (char *)(uintptr_t)order->power.boot_mode; /* only read */
	options->followed = !command_flag(in, "detach");
	if (read_limits(ctl, in, options) != CTL_OK)
		return CTL_USAGE;
	if (cause != NULL && options->followed && !order->waits && !ret_start->is_dry_run)
		return ctl_fail_field(ctl, cause, CTL_USAGE,
			"--parallel, --canary, --max-failures, --until and --time-limit need --wait or --detach%s",
			options->time_limit_s == 0
				? ""
				: ". Here, --time-limit only limits a rollout's wait for a machine to start. To give an installer more time, run: pxectl profile set NAME --time-limit TIME");
	return CTL_OK;
}

static int cmd_boot_once(struct ctl *ctl, const struct invocation *in)
{
	char profile[128];
	struct rollout_start start;
	struct once_arm order = {.profile = profile,
		.options = &start.options,
		.power = {.pxe = true, .once = profile}};
	struct select_names names;
	int result;

	if (read_options(ctl, in, &order) != CTL_OK ||
		read_rollout(ctl, in, &order, &start) != CTL_OK)
		return CTL_USAGE;
	snprintf(profile, sizeof profile, "%s", in->args[in->arg_count - 1]);
	ctl->reads_newest = true;
	result = select_ask(ctl, in->args, in->arg_count - 1, &names);
	if (result != CTL_OK)
		return result;
	if (command_flag(in, "skip-locked"))
		result = once_arm_skip_locked(ctl, &names, &order);
	if (result == CTL_OK)
		result = start.options.together && !start.is_dry_run
				 ? once_arm_run(ctl, &names, &order)
				 : rollout_start_run(ctl, &names, &start);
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

static void show_erasure(
	const struct ctl *ctl, const Pxe__Erasure *erasure, bool is_earlier, uint64_t now_ms)
{
	char disk[ONCE_TEXT_DISK_BYTES], when[SHOW_BYTES], text[sizeof disk + sizeof when + 64];

	snprintf(text, sizeof text, "%s, in try %" PRIu32 "%s, %s", once_text_erased(erasure, disk),
		erasure->attempt, is_earlier ? " of an earlier arming" : "",
		show_when(erasure->permitted_ms, now_ms, when));
	show_pair(ctl, "erased", text);
}

/* Each line of the output has a label, so that none can pass for another fact. */
static void show_first_boot(const struct ctl *ctl, const Pxe__FirstBoot *report)
{
	char text[ONCE_TEXT_FIRST_BOOT_BYTES];

	show_pair(ctl, "first boot", once_text_first_boot(report, text));
	for (const char *at = report->output; *at != '\0'; at += strspn(at, "\n")) {
		char *line = mem_strndup(at, strcspn(at, "\n"));

		show_pair(ctl, "output", line);
		at += strlen(line);
		free(line);
	}
}

/* Scripts read the first word, for example to learn whether the host is still armed. */
static void show_state(
	const struct ctl *ctl, const Pxe__Once *once, const Pxe__OnceSummary *summary)
{
	const bool is_plain =
		once_first_boot_failed(once) || strcmp(once_text_word(once), summary->word) == 0;
	char both[SHOW_BYTES];

	if (summary->status == ONCE_STATUS(WAITING)) {
		show_pair(ctl, "state", summary->word);
		show_pair(ctl, "phase", summary->word);
		return;
	}
	snprintf(both, sizeof both, "%s (%s)", once_text_word(once), summary->word);
	show_pair(ctl, "state", is_plain ? summary->word : both);
	show_pair(ctl, "phase", once_text_phase(once_phase(once)));
}

static void show_once(const struct ctl *ctl, const Pxe__Once *once, uint64_t now_ms)
{
	struct once_summary room;
	const Pxe__OnceSummary *summary = once_summary_of(once, &room);
	char text[SHOW_BYTES];

	show_pair(ctl, "host", once->host);
	show_pair(ctl, "profile", once->profile);
	if (once->rollout != 0)
		show_count(ctl, "rollout", once->rollout);
	show_state(ctl, once, summary);
	if (!once_is_under_way(once) || summary->cause != PXE__BOOT_CAUSE__BOOT_CAUSE_NONE)
		show_pair(ctl, "why", summary->reason);
	show_pair(ctl, "next step", summary->advice);
	if (summary->status == ONCE_STATUS(WAITING))
		show_pair(ctl, "last boot", once->text);
	if (once_phase(once) != ONCE_PHASE(SUCCEEDED))
		show_pair(ctl, "progress", once->progress);
	snprintf(text, sizeof text, "%" PRIu32 " of %" PRIu32, once->tries, once->tries_max);
	show_pair(ctl, "tries", text);
	show_pair(ctl, "image", once->image);
	show_pair(ctl, "armed", show_when(once->armed_ms, now_ms, text));
	if (once_phase(once) == ONCE_PHASE(ARMED))
		show_pair(ctl, "lapses", show_when(once->lapses_ms, now_ms, text));
	show_pair(ctl, "started", show_when(once->claimed_ms, now_ms, text));
	if (once->planned_disk != NULL)
		show_pair(ctl, "planned disk",
			once_text_disk(once->planned_disk, (char[ONCE_TEXT_DISK_BYTES]){0}));
	for (size_t i = 0; i < once->n_earlier_erasures; i++)
		show_erasure(ctl, once->earlier_erasures[i], true, now_ms);
	for (size_t i = 0; i < once->n_erasures; i++)
		show_erasure(ctl, once->erasures[i], false, now_ms);
	if (once->secrets)
		show_secrets(ctl, once, now_ms);
	if (once_is_under_way(once))
		show_pair(ctl, "time limit", show_when(once->deadline_ms, now_ms, text));
	show_pair(ctl, "ended", show_when(once->ended_ms, now_ms, text));
	if (once->first_boot != NULL)
		show_first_boot(ctl, once->first_boot);
}

static int fail_waiting(
	const struct ctl *ctl, enum ctl_exit code, const char *host, uint64_t number)
{
	return ctl_fail_as(ctl, code, CODE(rollout_host_waiting, number),
		"host %s is not armed yet: it is waiting in rollout %" PRIu64, host, number);
}

/* `next` may be NULL.  */
static void print_once(
	const struct ctl *ctl, const Pxe__Once *once, const Pxe__NextBoot *next, uint64_t now_ms)
{
	const uint64_t number = next != NULL ? next->waits_in_rollout : 0;
	Pxe__Once shown = *once;
	struct once_summary room;
	char text[SHOW_BYTES];

	if (next != NULL && next->status == ONCE_STATUS(WAITING) && !once_is_open(once))
		shown.summary = once_summary_of_wait(next, &room);
	if (ctl->format == CTL_JSON) {
		snprintf(text, sizeof text, "%" PRIu64, number);
		(void)ctl_print_json_with(
			ctl, &shown.base, "waits_in_rollout", number != 0 ? text : NULL);
		return;
	}
	show_once(ctl, &shown, now_ms);
	snprintf(text, sizeof text, "in rollout %" PRIu64 ", which will arm another boot", number);
	show_pair(ctl, "waiting", number != 0 ? text : NULL);
}

/* The result of an earlier boot must not pass for that of the boot which a rollout has yet to arm. */
static int wait_for_boots(
	struct ctl *ctl, const Pxe__ObjectList *list, const Pxe__ObjectList *hosts)
{
	struct select_names names = {0}; /* the names are borrowed */

	for (size_t i = 0; i < hosts->n_next_boots; i++)
		if (hosts->next_boots[i]->status == ONCE_STATUS(WAITING))
			return fail_waiting(ctl, CTL_NO, hosts->next_boots[i]->host,
				hosts->next_boots[i]->waits_in_rollout);
	if (list->n_once == 0)
		return ctl_fail_as(ctl, CTL_NOT_FOUND, CODE(not_armed),
			"no matching host has a one-time boot to wait for");
	for (size_t i = 0; i < list->n_once; i++)
		ARRAY_PUSH(names.name, names.count, list->once[i]->host);
	const int result = once_wait(ctl, &names, NULL);

	free(names.name);
	return result;
}

static int show_boots(struct ctl *ctl, const struct invocation *in, const Pxe__ObjectList *list,
	const Pxe__ObjectList *hosts)
{
	if (hosts->n_hosts == 0)
		ctl_note(ctl, "no host matches");
	if (command_flag(in, "wait"))
		return wait_for_boots(ctl, list, hosts);
	for (size_t i = 0; i < list->n_once; i++)
		print_once(ctl, list->once[i], client_list_next_boot(hosts, list->once[i]->host),
			client_list_now_ms(list));
	return CTL_OK;
}

static int show_host(struct ctl *ctl, const struct invocation *in, const char *host)
{
	const Pxe__ObjectList *hosts, *boots;
	int result = client_objects_with(ctl, KIND(HOST), host, CLIENT_STATUS, &hosts);

	if (result != CTL_OK)
		return result;
	const Pxe__NextBoot *next = client_list_next_boot(hosts, host);

	result = client_try_objects_with(ctl, KIND(ONCE), host, CLIENT_STATUS, &boots);
	if (result == CTL_NOT_FOUND && next != NULL && next->waits_in_rollout != 0)
		return fail_waiting(ctl, CTL_NOT_FOUND, host, next->waits_in_rollout);
	return result == CTL_OK ? show_boots(ctl, in, boots, hosts) : client_report(ctl, result);
}

int cmd_boot_show(struct ctl *ctl, const struct invocation *in)
{
	char buffer[MACHINE_WORD_BYTES];
	const char *host = in->args[0];
	const Pxe__ObjectList *hosts, *boots;
	int result;

	if (select_is_pattern(in->args, in->arg_count)) {
		result = machine_word_resolve_host(ctl, &host, buffer);
		return result == CTL_OK ? show_host(ctl, in, host) : result;
	}
	result = select_list(ctl, KIND(HOST), in->args, in->arg_count, &hosts);
	if (result == CTL_OK)
		result = select_list(ctl, KIND(ONCE), in->args, in->arg_count, &boots);
	return result == CTL_OK ? show_boots(ctl, in, boots, hosts) : result;
}

#define WAIT_FOR_BOOT_OPTION                                                                                                                               \
	{                                                                                                                                                  \
		"wait", NULL, false,                                                                                                                       \
			"show progress until the boot has ended; exit code 1 if it failed, or has not ended within --timeout; 10 if its result is unknown" \
	}
static const struct command_option boot_once_options[] = {
	{"tries", "N", false,
		"how many times the machine may try to boot the profile, 1 to 20 (default 3; 1 "
		"for systems that never report)"},
	{"within", "DURATION", false,
		"the boot lapses unless the machine starts it within this time (default: the "
		"cluster's arming-limit, which is 1d; a harmless profile has no limit)"},
	{"power-cycle", NULL, false,
		"then power-cycle the machines, or power them on, to boot from the network; asks "
		"first"},
	{"wake", NULL, false,
		"then power on the machines that are off; the others use the profile at their "
		"next boot"},
	POWER_BOOT_MODE_OPTION,
	POWER_BATCH_OPTION,
	WAIT_FOR_BOOT_OPTION,
	{"skip-locked", NULL, false,
		"leave out the locked hosts, unless the profile erases no disk"},
	{"again", NULL, false,
		"when repeating a command: also erase the hosts that it has finished, and reset those that may be writing a disk"},
	{"canary", "N", false,
		"rollout: start the other hosts only after the first N have succeeded"},
	{"parallel", "N", false,
		"rollout: instead of batches, keep N hosts active, and start the next one when one has ended (at most 250)"},
	{"max-failures", "N", false, "rollout: pause it once N hosts have failed"},
	{"until", "WHAT", false,
		"rollout: a host has succeeded when it is installed (the default), or booted: its "
		"installed system has reported its first boot, which not every profile can"},
	{"time-limit", "DURATION", false,
		"rollout: for a machine to begin its boot, and again for the installed system to "
		"start (default 30m; without --power-cycle, a machine may begin until its boot lapses). "
		"It does not limit the installer: for that, use profile set --time-limit"},
	{"detach", NULL, false, "start a rollout that continues without this command"},
	{"dry-run", NULL, false,
		"arm nothing; check every host, and show the disk that it would lose"},
};

static int cmd_boot_cancel(struct ctl *ctl, const struct invocation *in)
{
	return hosts_change_run(ctl, in, HOSTS_ACTION(CANCEL));
}

static const struct command_option boot_cancel_options[] = {
	{"matching", NULL, false,
		"@GROUP also selects the hosts that only match the group's rules (the default)"},
};

static const struct command_option boot_show_options[] = {WAIT_FOR_BOOT_OPTION};

const struct command once_commands[] = {
	{"boot", "once", "HOST ... PROFILE", 2, COMMAND_ARGS_MAX,
		"set a one-time boot: use another profile for the next boot",
		SELECT_HELP
		" The one-time boot ends when the booted system requests an address or reports "
		"to its phone-home URL. If the cluster serves its root, it ends when that root was read. An installation (a profile with --ends report) ends only "
		"when the installer reports its result. A machine that restarts before that "
		"boots the same profile again, up to --tries times. A profile that cannot be "
		"rendered for the host is refused.\n\n"
		"With --detach, or with --wait and an option of a rollout, the cluster arms one --batch "
		"of hosts after the other: see pxectl rollout. Without --detach, Ctrl-C, --timeout and "
		"the loss of this command pause the rollout.",
		"  pxectl boot once n[01-04] debian12-install\n"
		"  pxectl boot once n[01-40] debian12-install --power-cycle --wait\n"
		"  pxectl boot once @rack7 debian12-install --power-cycle --wait --canary 2\n"
		"  pxectl boot once @rack7 debian12-install --power-cycle --canary 2 --dry-run",
		OPTIONS(boot_once_options), cmd_boot_once},
	{"boot", "cancel", "HOST ...", 1, COMMAND_ARGS_MAX, "cancel one-time boots",
		SELECT_HELP
		" Every selected host that is armed is disarmed, one that a rollout could still arm is "
		"taken out of it, and the others are skipped. The output "
		"says for each host whether its installer was loaded, and whether it may have erased a "
		"disk; the exit code is then 1. It is 6 if no host was armed, or if a host that is given by name was not.",
		"  pxectl boot cancel @rack7", OPTIONS(boot_cancel_options), cmd_boot_cancel},
	{"boot", "show", "HOST|MAC|IP ...", 1, COMMAND_ARGS_MAX,
		"show a host's one-time boot and its result", SELECT_ALSO_HELP, NULL,
		OPTIONS(boot_show_options), cmd_boot_show},
	{0},
};
