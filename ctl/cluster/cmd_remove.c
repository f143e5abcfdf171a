/* node remove: in order, or by force.
 *
 * In order: the node gives its own addresses and leases back first, so it must run; we wait until
 * it is gone. By force: it cannot be asked any more; the operator's word that it is off stands for
 * it, and its addresses are free once the longest lease that it could have given has run out [R7].
 */
#include "ctl/boot/cmd_boot.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/cluster/cmd_node.h"
#include "ctl/cluster/offline.h"
#include "ctl/object/objects.h"

#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/image.h"
#include "proto/finding/finding.h"
#include "proto/finding/node_state.h"
#include "proto/msg/msg_oneof.h"
#include "proto/wording/server_names.h"

#include <inttypes.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define REMOVE_STEP_MS    300u
#define REMOVE_WAIT_MS    120000u
#define REMOVE_MARGIN_MS  3000u /* clocks may differ by 2 s, and a rest */
#define REMOVE_QUERY_MS   2000u
#define REMOVE_LINE_BYTES 160

/* MCLT of the cluster in ms, 0 when it cannot be asked. */
static uint64_t ask_mclt_ms(struct ctl *ctl)
{
	const Pxe__ObjectList *list;

	if (client_objects(ctl, PXE__OBJECT_KIND__OBJECT_SETTINGS, "", &list) != CTL_OK ||
		list->settings == NULL)
		return 0;
	return (uint64_t)list->settings->mclt_s * 1000;
}

static void describe(const Pxe__Status *status, const Pxe__NodeStatus *node, bool force,
	uint64_t mclt_ms, char *ret_text, size_t bytes)
{
	char state[SHOW_BYTES];
	const struct node_voters others = node_other_voters(status, node);
	struct strbuf text = strbuf_over(ret_text, bytes);

	strbuf_printf(&text, "node %s (%s, %.80s) leaves the cluster; %u %s, and %u answer%s%s.\n",
		node->name, node->raft_role, finding_node_state(node, state, sizeof state),
		others.count, others.count == 1 ? "voter remains" : "voters remain", others.up,
		others.up == 1 ? "s" : "",
		others.count == 2 ? "; 2 voters cannot tolerate a failure" : "");
	if (server_names_differ(node->name, node->host_name))
		strbuf_printf(&text, "  Its server is %s.\n", node->host_name);
	if (force) {
		strbuf_printf(&text,
			"%s  --force asserts that %s is off and never returns with its data: its "
			"%" PRIu32 " fallback addresses become free in %s.\n"
			"  If it is still running, two machines may get the same address.",
			node_is(node, NODE_DOWN) || node->differs ? ""
			: node_is(node, NODE_STALLED)
				? "  It is stalled, not off, and may return by itself: stop it first.\n"
				: "  It answers, so it is not off: without --force it is "
				  "removed gracefully.\n",
			node->name, node->reserve_held,
			TEXT_DURATION_SHORT(mclt_ms + REMOVE_MARGIN_MS));
		if (cluster_is(status, CLUSTER_NO_QUORUM) &&
			strcmp(status->partner, node->name) == 0)
			strbuf_printf(&text,
				"\n  %s continues alone, with all leases and keys. " OFFLINE_PAIR_BOOTS,
				status->node);
	} else {
		strbuf_printf(&text,
			"  It first releases its %" PRIu32
			" fallback addresses. Afterwards stop its pxed; to return, it must join "
			"again with a token.",
			node->reserve_held);
	}
}

/* Its state is not that of the others: what it would hand back is not to be trusted. */
static int refuse_odd(const struct ctl *ctl, const Pxe__NodeStatus *node)
{
	return ctl_fail(ctl, CTL_REFUSED,
		"the state of %s differs from that of the other nodes: it serves nothing and "
		"cannot release its addresses.\n"
		"  If it does not resynchronize within a minute:  pxectl node remove %s --force",
		node->name, node->name);
}

static int refuse_stalled(const struct ctl *ctl, const Pxe__NodeStatus *node)
{
	return ctl_fail(ctl, CTL_REFUSED,
		"%s is stalled (%s), so it cannot release its fallback addresses.\n"
		"  Repair it and run this again, or switch it off and run:  pxectl node remove %s "
		"--force",
		node->name, node->cause, node->name);
}

static int refuse_down(
	const struct ctl *ctl, const Pxe__Status *status, const Pxe__NodeStatus *node)
{
	char state[SHOW_BYTES];

	if (cluster_is(status, CLUSTER_NO_QUORUM) && strcmp(status->partner, node->name) != 0)
		return ctl_fail(ctl, CTL_REFUSED,
			"%s does not answer (%s), and the cluster has no quorum to remove it.\n"
			"  Start the nodes that are down, and run this again. If they are "
			"permanently off, see: pxectl cluster recover --help",
			node->name, finding_node_state(node, state, sizeof state));
	return ctl_fail(ctl, CTL_REFUSED,
		"%s does not answer (%s): it cannot release its %" PRIu32
		" fallback addresses or report the leases that it may have granted while "
		"isolated.\n"
		"  Start it and run this again. If it is permanently off:  pxectl node remove %s "
		"--force",
		node->name, finding_node_state(node, state, sizeof state), node->reserve_held,
		node->name);
}

/* ---- waiting */

/* What another node has to copy first; "": nothing, or the removal is refused for another reason. */
static const char *awaited_copy(const Pxe__Status *status, const char *name)
{
	const Pxe__NodeStatus *node = client_status_node(status, name);

	if (node == NULL || cluster_is(status, CLUSTER_NO_QUORUM))
		return "";
	for (size_t i = 0; i < status->n_nodes; i++)
		if (status->nodes[i] != node && !status->nodes[i]->witness &&
			!node_is(status->nodes[i], NODE_REMOVING))
			return node->sole_copy;
	return "";
}

/* The node stays in full service meanwhile, and the operator can still interrupt the command. */
static int wait_copied(struct ctl *ctl, const char *name)
{
	const uint64_t end_ms =
		clock_now_ms() + (ctl->timeout_ms != 0 ? ctl->timeout_ms : REMOVE_WAIT_MS);
	const size_t mark = client_mark(ctl);
	char shown[REMOVE_LINE_BYTES] = "";

	for (;;) {
		const Pxe__Status *status;
		int result = client_status(ctl, &status);
		const char *awaited = result == CTL_OK ? awaited_copy(status, name) : "";

		if (awaited[0] == '\0')
			return result;
		if (clock_now_ms() >= end_ms)
			return ctl_fail(ctl, CTL_REFUSED,
				"%s is not removed, because no other running node has a copy of %s yet.\n"
				"  Run this again to keep waiting. For nodes that cannot make a copy, see: pxectl status",
				name, awaited);
		if (strcmp(awaited, shown) != 0)
			ctl_note(ctl, "  waiting until another node has a copy of %s", awaited);
		snprintf(shown, sizeof shown, "%s", awaited);
		client_release(ctl, mark);
		clock_sleep_ms(REMOVE_STEP_MS);
	}
}

/* One look: true when it is gone. */
static bool look(struct ctl *ctl, const char *name, char ret_line[REMOVE_LINE_BYTES])
{
	const Pxe__Status *status;
	size_t mark = client_mark(ctl);
	const Pxe__NodeStatus *node;
	bool gone;

	snprintf(ret_line, REMOVE_LINE_BYTES, "no node answers at the moment");
	if (client_try_status(ctl, NULL, REMOVE_QUERY_MS, &status) != CTL_OK)
		return false;
	node = client_status_node(status, name);
	gone = node == NULL || cluster_is(status, CLUSTER_REMOVED);
	if (node != NULL && node->forced) {
		snprintf(ret_line, REMOVE_LINE_BYTES, "%.40s is being removed from the voters",
			name);
	} else if (node != NULL && node_blocks_leaving(status, node) != NULL) {
		snprintf(ret_line, REMOVE_LINE_BYTES, "%.40s waits for %.63s, which is down", name,
			node_blocks_leaving(status, node)->name);
	} else if (node != NULL && node->sole_copy[0] != '\0') {
		snprintf(ret_line, REMOVE_LINE_BYTES, "%.40s has the only copy of %.80s", name,
			node->sole_copy);
	} else if (node != NULL) {
		snprintf(ret_line, REMOVE_LINE_BYTES,
			"%.40s is handing over: %" PRIu32 " addresses, %" PRIu32 " leases left",
			name, node->reserve_held, node->journal);
	}
	client_release(ctl, mark);
	return gone;
}

static int wait_gone(struct ctl *ctl, const char *name)
{
	unsigned limit_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms : REMOVE_WAIT_MS;
	uint64_t start_ms = clock_now_ms();
	char line[REMOVE_LINE_BYTES] = "", told[REMOVE_LINE_BYTES] = "";
	bool tty = isatty(fileno(ctl->err)), gone = false;

	while (!(gone = look(ctl, name, line)) && clock_now_ms() - start_ms < limit_ms) {
		if (!ctl->quiet && tty) {
			fprintf(ctl->err, "\r  %-76s", line);
			fflush(ctl->err);
		} else if (strcmp(line, told) != 0) {
			ctl_note(ctl, "  %s", line);
			snprintf(told, sizeof told, "%s", line);
		}
		clock_sleep_ms(REMOVE_STEP_MS);
	}
	if (!ctl->quiet && tty)
		fprintf(ctl->err, "\r%-78s\r", "");
	return gone ? CTL_OK
		    : ctl_fail(ctl, CTL_NO,
			      "%s has not left yet (%s); the removal continues in the "
			      "background, see: pxectl status\n"
			      "  If it is permanently off:  pxectl node remove %s --force",
			      name, line, name);
}

/* ---- saving the node's boot history and installer logs
 *
 * They are not replicated: a node has no events from before its join, or from while it was down.
 * The file is in $XDG_STATE_HOME/pxectl (~/.local/state/pxectl). */

static void warn_unsaved(const struct ctl *ctl, const char *node, const char *why)
{
	ctl_warn(ctl, "history_unsaved", CODE(history_unsaved),
		"the boot history and installer logs of %s are not saved: %s. To keep them, copy "
		"history/ from its data directory before you wipe it",
		node, why);
}

/* The caller frees it. A service may run without HOME. */
static char *state_directory(void)
{
	const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");

	if (state != NULL && state[0] == '/')
		return mem_printf("%s/pxectl", state);
	if (home == NULL || home[0] != '/') {
		const struct passwd *user = getpwuid(geteuid());

		home = user != NULL ? user->pw_dir : "";
	}
	return mem_printf("%s/.local/state/pxectl", home);
}

static void write_file(const struct ctl *ctl, const char *node, const char *text, size_t bytes)
{
	const time_t now = time(NULL);
	char stamp[32], error[1024];
	struct tm utc;

	strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
	char *directory = state_directory();
	char *path = mem_printf("%s/history-%s-%s.txt", directory, node, stamp);
	int result = file_make_directories(directory, 0700, 0700);

	if (result == 0)
		result = file_replace(path, 0600, text, bytes, error, sizeof error);
	else
		snprintf(error, sizeof error, "cannot create %s: %s", directory, strerror(-result));
	if (result == 0) {
		ctl_hint(ctl, "saved the boot history and installer logs of %s on this host, in %s",
			node, path);
		ctl_record(ctl, json_pack("{s:o}", "history_file", msg_json_text(path)));
	} else {
		warn_unsaved(ctl, node, error);
	}
	free(path);
	free(directory);
}

/* Names the file in a note and in the report. A failure is a warning, because the node's own files
 * remain until it is wiped. */
static void remove_history_save(const struct ctl *ctl, const char *node)
{
	struct ctl reader = *ctl;
	char *text = NULL;
	size_t bytes = 0;

	reader.node = node;
	reader.client = NULL;
	reader.report = NULL;
	reader.format = CTL_WIDE;
	reader.quiet = true;
	reader.out = mem_check(open_memstream(&text, &bytes));
	const int result = cmd_boot_print_all(&reader);
	const bool is_whole = !ferror(reader.out);

	if (fclose(reader.out) != 0 || !is_whole)
		warn_unsaved(ctl, node, "out of memory");
	else if (result != CTL_OK)
		warn_unsaved(ctl, node, client_error(&reader));
	else if (bytes > 0)
		write_file(ctl, node, text, bytes);
	client_close(reader.client);
	free(text);
}

/* ---- the command */

static int ask(struct ctl *ctl, const char *name, bool force, bool *ret_has_history)
{
	uint64_t mclt_ms = force ? ask_mclt_ms(ctl) : 0;
	const Pxe__NodeStatus *node;
	const Pxe__Status *status;
	char question[1024];
	int result = cmd_node_status(ctl, name, &status);

	if (result != CTL_OK)
		return result;
	node = client_status_node(status, name);
	if (!force && node_is(node, NODE_DOWN))
		return refuse_down(ctl, status, node);
	if (!force && node_is(node, NODE_STALLED) && !cluster_is(status, CLUSTER_NO_QUORUM))
		return refuse_stalled(ctl, node);
	if (!force && node->differs)
		return refuse_odd(ctl, node);
	if (force && awaited_copy(status, name)[0] != '\0')
		ctl_caution(ctl, CODE(sole_copy),
			"no other running node has a copy of %s, so it may be lost with %s",
			node->sole_copy, name);
	if (!force)
		(void)cmd_node_warn_of_wait(ctl, status, name);
	*ret_has_history = !node->witness && status->n_nodes > 1;
	describe(status, node, force, mclt_ms, question, sizeof question);
	return (int)ctl_confirm(ctl, question);
}

static int cmd_node_remove(struct ctl *ctl, const struct invocation *in)
{
	Pxe__MemberRemove removal = PXE__MEMBER_REMOVE__INIT;
	Pxe__Command command = msg_command(&removal.base);
	const char *name = in->args[0];
	struct client_done done;
	bool has_history = false;
	int result;

	removal.name = (char *)(uintptr_t)name; /* only read */
	removal.force = command_flag(in, "force");
	result = ask(ctl, name, removal.force, &has_history);
	if (result == CTL_OK && !removal.force)
		result = wait_copied(ctl, name);
	if (result == CTL_OK && !removal.force && has_history)
		remove_history_save(ctl, name);
	if (result == CTL_OK)
		result = client_change(ctl, &command, &done);
	if (result == CTL_OK)
		result = wait_gone(ctl, name);
	return result != CTL_OK ? result
				: objects_print_done(
					  ctl, "node", name, "removed", done.revision, done.detail);
}

static const struct command_option node_remove_options[] = {
	{"force", NULL, false,
		"the node is permanently down: do not wait for it to release its fallback "
		"addresses"},
};

const struct command remove_commands[] = {
	{"node", "remove", "NAME", 1, 1, "remove a node from the cluster",
		"The node must be running, because it first releases its fallback addresses. If "
		"it has the only copy of an image, the command waits for another copy first, and "
		"changes nothing if that takes longer than --timeout (here 2m by default). It "
		"saves the node's boot history and installer logs in ~/.local/state/pxectl. The "
		"command ends when the node has been removed. Leases that it granted remain "
		"valid. To return, it must join again with a token. Use --force for a node that "
		"is permanently down: its fallback addresses become free after the maximum "
		"client lead time (MCLT). In a pair, the running node can do that without a "
		"quorum, unless the other one answers its probe.",
		"  pxectl node remove pxe3\n  pxectl node remove pxe3 --force",
		OPTIONS(node_remove_options), cmd_node_remove},
	{0},
};
