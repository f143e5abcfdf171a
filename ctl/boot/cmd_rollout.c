/* rollout list, show, pause, resume, cancel. `boot once` starts a rollout. */
#include "ctl/boot/rollout_show.h"
#include "ctl/boot/rollout_wait.h"
#include "ctl/cli/command.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/client/select.h"
#include "proto/base/text.h"
#include "proto/codec/outcome.h"
#include "proto/diag/codes/erasure.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/once.h"
#include "proto/msg/msg_oneof.h"
#include "proto/wording/once_text.h"

#include <inttypes.h>

static int read_number(const struct ctl *ctl, const struct invocation *in, uint64_t *ret_number)
{
	if (text_u64_parse(in->args[0], INT64_MAX, ret_number) == 0 && *ret_number > 0)
		return CTL_OK;
	return ctl_fail(ctl, CTL_USAGE,
		"'%s' is not the number of a rollout: see pxectl rollout list", in->args[0]);
}

/* True if the read is to be repeated, now for the node's own copy. */
static bool accept_stale(struct ctl *ctl, int result)
{
	if (result != CTL_NO_QUORUM)
		return false;
	ctl->reads_newest = false;
	ctl_warn(ctl, "stale", CODE(stale),
		"no quorum: this is one node's copy, which may be out of date");
	return true;
}

static int wait_for_end(struct ctl *ctl, uint64_t number, enum rollout_wait_role role)
{
	sigset_t before;
	int result;

	ctl_hold_signals(&before);
	result = rollout_wait(ctl, number, role);
	ctl_release_signals(ctl, &before);
	return result;
}

/* ---- reading */

static void add_row(struct table *table, const Pxe__Rollout *rollout, uint64_t now_ms)
{
	const uint32_t counts[] = {rollout->total, rollout->done, rollout->failed,
		rollout->withdrawn, rollout->active, rollout->waiting};
	char when[SHOW_BYTES];

	table_cellf(table, "%" PRIu64, rollout->number);
	table_cell(table, rollout->options != NULL ? rollout->options->profile : NULL);
	table_cell(table, rollout_show_state(rollout));
	for (size_t i = 0; i < ARRAY_COUNT(counts); i++)
		table_cellf(table, "%" PRIu32, counts[i]);
	table_cell(table, show_when(rollout->started_ms, now_ms, when));
	table_cell(table, rollout->who);
	if (rollout->stalled > 0)
		table_cellf(table, "%" PRIu32 " stalled%s%s", rollout->stalled,
			rollout->reason[0] != '\0' ? "; " : "", rollout->reason);
	else if (rollout->unknown > 0)
		table_cellf(table, "%" PRIu32 " unknown%s%s", rollout->unknown,
			rollout->reason[0] != '\0' ? "; " : "", rollout->reason);
	else
		table_cell(table, rollout->state != ROLLOUT_STATE(DONE) ? rollout->reason : NULL);
}

static int cmd_rollout_list(struct ctl *ctl, const struct invocation *in)
{
	static const struct table_column columns[] = {{.title = "ROLLOUT"}, {.title = "PROFILE"},
		{.title = "STATE"}, {.title = "HOSTS", .right = true},
		{.title = "DONE", .right = true}, {.title = "FAILED", .right = true},
		{.title = "WITHDRAWN", .right = true}, {.title = "ACTIVE", .right = true},
		{.title = "LEFT", .right = true}, {.title = "STARTED"},
		{.title = "BY", .wide_only = true}, {.title = "WHY"}};
	const Pxe__RolloutList *list;
	struct table *table;
	int result;

	(void)in;
	ctl->reads_newest = true;
	result = rollout_list(ctl, &list);
	if (accept_stale(ctl, result))
		result = rollout_list(ctl, &list);
	if (result != CTL_OK)
		return client_report(ctl, result);
	if (ctl->format == CTL_JSON)
		return ctl_print_json(ctl, &list->base);
	if (ctl->format == CTL_NAME) {
		for (size_t i = 0; i < list->n_rollouts; i++)
			fprintf(ctl->out, "%" PRIu64 "\n", list->rollouts[i]->number);
		return CTL_OK;
	}
	table = table_new(columns, ARRAY_COUNT(columns));
	for (size_t i = 0; i < list->n_rollouts; i++)
		add_row(table, list->rollouts[i], list->now_ms);
	return show_table(ctl, table);
}

static void print_rollout(const struct ctl *ctl, const struct rollout_copy *copy)
{
	const Pxe__RolloutList list = rollout_copy_message(copy);

	if (ctl->format == CTL_JSON) {
		(void)ctl_print_json(ctl, &list.base);
		return;
	}
	rollout_show(ctl, copy);
	rollout_show_advice(ctl, copy);
}

static int cmd_rollout_show(struct ctl *ctl, const struct invocation *in)
{
	struct rollout_copy copy = {0};
	int result = read_number(ctl, in, &copy.number);

	if (result != CTL_OK)
		return result;
	if (command_flag(in, "wait"))
		return wait_for_end(ctl, copy.number, ROLLOUT_WAIT_SHOW);
	ctl->reads_newest = true;
	result = rollout_copy_update(ctl, &copy);
	if (accept_stale(ctl, result))
		result = rollout_copy_update(ctl, &copy);
	if (result == CTL_OK)
		print_rollout(ctl, &copy);
	rollout_copy_fini(&copy);
	return client_report(ctl, result);
}

/* ---- changing */

/* The change has been made, so a failure to read its effect does not fail the command. Returns the
 * state afterwards, or NONE. */
static Pxe__RolloutState show_effect(struct ctl *ctl, uint64_t number)
{
	struct rollout_copy copy = {.number = number};
	Pxe__RolloutState state = ROLLOUT_STATE(NONE);

	ctl->reads_newest = true;
	if (rollout_copy_update(ctl, &copy) == CTL_OK) {
		state = copy.rollout->state;
		rollout_show_record(ctl, copy.rollout);
		for (uint32_t i = 0; i < copy.rollout->total; i++)
			rollout_show_record_host(ctl, copy.hosts[i]);
		if (!ctl->quiet)
			rollout_show(ctl, &copy);
		rollout_show_advice(ctl, &copy);
	} else {
		ctl_warn(ctl, NULL, CODE(not_checked),
			"the change was made, but the hosts could not be read: %s\n"
			"  See: pxectl rollout show %" PRIu64,
			client_error(ctl), number);
	}
	rollout_copy_fini(&copy);
	return state;
}

static int stop(struct ctl *ctl, const struct invocation *in, Pxe__RolloutAction action)
{
	Pxe__RolloutChange change = PXE__ROLLOUT_CHANGE__INIT;
	Pxe__Command command = msg_command(&change.base);
	struct client_done done;
	int result = read_number(ctl, in, &change.number);

	change.action = action;
	if (result == CTL_OK)
		result = client_report(ctl, client_try_change(ctl, &command, &done, NULL, 0));
	if (result != CTL_OK)
		return result;
	(void)show_effect(ctl, change.number);
	return outcome_is_late(done.cancelled)
		       ? ctl_fail_as(ctl, CTL_NO, CODE(cancelled_late), "%s", done.detail)
		       : CTL_OK;
}

static int cmd_rollout_pause(struct ctl *ctl, const struct invocation *in)
{
	return stop(ctl, in, ROLLOUT_ACTION(PAUSE));
}

static int cmd_rollout_cancel(struct ctl *ctl, const struct invocation *in)
{
	return stop(ctl, in, ROLLOUT_ACTION(CANCEL));
}

static int confirm_failed(const struct ctl *ctl, const struct rollout_copy *copy)
{
	const Pxe__Rollout *rollout = copy->rollout;
	struct select_names failed = {0}; /* the names are borrowed */
	char what[200];
	int result = CTL_OK;

	for (uint32_t i = 0; i < rollout->total; i++)
		if (copy->hosts[i]->state == ROLLOUT_HOST(FAILED) && !copy->hosts[i]->is_final)
			ARRAY_PUSH(failed.name, failed.count, copy->hosts[i]->host);
	snprintf(what, sizeof what, "%s to boot %.63s again%s%s",
		rollout->options->power_cycle ? "power-cycled" : "armed", rollout->options->profile,
		copy->profile_changed ? ", as it was when the rollout started" : "",
		rollout->erases ? ", which erases a disk" : "");
	if (copy->profile_changed && failed.count > 0)
		ctl_hint(ctl,
			"profile %s or its image has changed, but the rollout keeps the old one",
			rollout->options->profile);
	if (failed.count > 0 && rollout->state != ROLLOUT_STATE(CANCELLED))
		result = select_confirm(ctl, &failed, what);
	free(failed.name);
	return result;
}

static void warn_of_taken_out(const struct ctl *ctl, const struct rollout_copy *copy)
{
	struct select_names out = {0}; /* the names are borrowed */
	char text[SELECT_TEXT_BYTES];

	for (uint32_t i = 0; i < copy->rollout->total; i++)
		if (copy->hosts[i]->state == ROLLOUT_HOST(FAILED) && copy->hosts[i]->is_final)
			ARRAY_PUSH(out.name, out.count, copy->hosts[i]->host);
	if (out.count > 0)
		ctl_warn(ctl, "rollout", CODE_ONLY(rollout_host_left),
			"%s will not be repeated. A cancel, a lock, another MAC address, another "
			"one-time boot or a first boot that fails after its success "
			"takes a host out of its rollout. To install it, run pxectl boot once",
			select_names_text(&out, text));
	free(out.name);
}

/* These are warnings, so that --quiet does not hide them. */
static void warn_of_disks(const struct ctl *ctl, const Pxe__RolloutReplan *replan)
{
	char disk[ONCE_TEXT_DISK_BYTES];

	for (size_t i = 0; replan != NULL && i < replan->n_hosts; i++)
		ctl_warn(ctl, "new_disk", CODE(new_disk),
			"host %s has a new plan: the retry erases %s", replan->hosts[i]->host,
			replan->hosts[i]->disk != NULL
				? once_text_disk(replan->hosts[i]->disk, disk)
				: "what its changed variable disk selects");
}

/* The answer covers only the hosts that the question has named. */
static int confirm_retry(struct ctl *ctl, struct rollout_copy *copy)
{
	const uint32_t named = copy->rollout->retryable;
	int result = confirm_failed(ctl, copy);

	if (result == CTL_OK)
		result = client_report(ctl, rollout_copy_update(ctl, copy));
	if (result == CTL_OK && copy->rollout->retryable > named)
		result = ctl_fail(ctl, CTL_CONFLICT,
			"further hosts have failed meanwhile. Nothing was changed; run the command again");
	return result;
}

/* The change gets exactly the disks that were shown. */
static int plan_retry(struct ctl *ctl, Pxe__RolloutChange *change)
{
	struct rollout_copy copy = {.number = change->number};
	int result;

	ctl->reads_newest = true;
	result = rollout_copy_update(ctl, &copy);
	if (result == CTL_OK)
		result = rollout_read_replan(ctl, change->number, &change->replan);
	result = client_report(ctl, result);
	if (result == CTL_OK && copy.rollout->state != ROLLOUT_STATE(CANCELLED)) {
		warn_of_taken_out(ctl, &copy);
		warn_of_disks(ctl, change->replan);
	}
	if (result == CTL_OK && !ctl->yes)
		result = confirm_retry(ctl, &copy);
	rollout_copy_fini(&copy);
	return result;
}

/* Without --wait, the advice below the table says so. */
static void warn_of_change(struct ctl *ctl, uint64_t number)
{
	struct rollout_copy copy = {.number = number};

	if (rollout_copy_update(ctl, &copy) == CTL_OK && copy.profile_changed &&
		rollout_is_open(copy.rollout))
		rollout_show_change(ctl, copy.rollout);
	rollout_copy_fini(&copy);
}

static int cmd_rollout_resume(struct ctl *ctl, const struct invocation *in)
{
	Pxe__RolloutChange change = PXE__ROLLOUT_CHANGE__INIT;
	int result = read_number(ctl, in, &change.number);
	const uint64_t number = change.number;

	change.action = ROLLOUT_ACTION(RESUME);
	change.retry_failed = command_flag(in, "retry-failed");
	change.old_profile = command_flag(in, "old-profile");
	if (result == CTL_OK && change.retry_failed)
		result = plan_retry(ctl, &change);
	if (result == CTL_OK)
		result = client_report(ctl, rollout_change_send(ctl, &change));
	if (result != CTL_OK)
		return result;
	if (command_flag(in, "wait")) {
		warn_of_change(ctl, number);
		return wait_for_end(ctl, number, ROLLOUT_WAIT_RESUME);
	}
	const Pxe__RolloutState state = show_effect(ctl, number);

	if (state != ROLLOUT_STATE(FAILED) && state != ROLLOUT_STATE(UNKNOWN))
		return CTL_OK;
	return ctl_fail(ctl, CTL_NO,
		"rollout %" PRIu64
		" has ended, and no host was started. A withdrawn host needs a new pxectl boot once",
		number);
}

#define WAIT_OPTION                                                                                                \
	{                                                                                                          \
		"wait", NULL, false,                                                                               \
			"show progress until it has stopped; exit code 1 unless every host has "                   \
			"succeeded, or 10 if the other results are unknown. Ctrl-C and --timeout leave it running" \
	}
static const struct command_option show_options[] = {WAIT_OPTION};
static const struct command_option resume_options[] = {
	{"retry-failed", NULL, false,
		"also repeat the hosts that have failed, which erases their disks again; plans them again, shows each new disk, and asks first"},
	{"old-profile", NULL, false,
		"continue although the answers or the disk rule of the profile have changed since the rollout started"},
	WAIT_OPTION,
};

const struct command rollout_commands[] = {
	{"rollout", "list", "", 0, 0, "list rollouts",
		"A rollout arms the one-time boots of many hosts in batches. To start one, run pxectl "
		"boot once with --canary, --max-failures or --detach. A boot once with --power-cycle or "
		"--wake alone is listed too, but its hosts boot the profile as it is when they start.",
		NULL, NO_OPTIONS, cmd_rollout_list},
	{"rollout", "show", "NUMBER", 1, 1,
		"show a rollout, and each host's result and erased disk", NULL,
		"  pxectl rollout show 7 --wait", OPTIONS(show_options), cmd_rollout_show},
	{"rollout", "pause", "NUMBER", 1, 1, "start no further host",
		"Machines that have loaded the profile, or that the rollout has power-cycled, finish "
		"their boot. The other armed hosts are disarmed, and wait for pxectl rollout resume.",
		NULL, NO_OPTIONS, cmd_rollout_pause},
	{"rollout", "resume", "NUMBER", 1, 1, "continue with the hosts that are waiting",
		"A host that has succeeded is never armed again. The rollout keeps the profile and the "
		"images that it started with, so it is not resumed after the answers or the disk rule have "
		"changed. It no longer depends on a running pxectl.",
		"  pxectl rollout resume 7 --retry-failed --wait", OPTIONS(resume_options),
		cmd_rollout_resume},
	{"rollout", "cancel", "NUMBER", 1, 1, "end a rollout permanently",
		"Every host that cannot have begun to erase a disk is disarmed. The others finish their "
		"installation, and the exit code is then 1.",
		NULL, NO_OPTIONS, cmd_rollout_cancel},
	{0},
};
