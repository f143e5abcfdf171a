/* cluster upgrade: the level of the state, which says what all nodes do, whatever their version. */
#include "ctl/cluster/cmd_upgrade.h"
#include "ctl/client/client.h"
#include "ctl/object/objects.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/codec/diagnostic.h"
#include "proto/diag/codes/general.h"
#include "proto/finding/node_state.h"
#include "proto/rule/rule_level.h"
#include "proto/rule/warning/warning.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#define UPGRADE_TEXT_BYTES 512

/* The level that can be next; 0: there is none. A node of an older version does not know it, but
 * others may have told it. */
static uint32_t next_level(const Pxe__Status *status)
{
	uint32_t next = status->level_next;

	for (size_t i = 0; i < status->n_nodes && status->level_next == 0; i++)
		if (status->nodes[i]->level_max > status->level &&
			status->nodes[i]->level_max > next)
			next = status->nodes[i]->level_max;
	return next;
}

/* "pxe2 has 0.8.0, pxe3 is down": nodes that do not let it be raised. "": none. */
static char *nodes_that_hold(const Pxe__Status *status, char *ret_text, size_t bytes)
{
	struct strbuf text = strbuf_over(ret_text, bytes);

	for (size_t i = 0; i < status->n_level_held_by; i++)
		if (status->level_holds[i] == PXE__LEVEL_HOLD__LEVEL_HOLD_NODE)
			strbuf_item(&text, ", ", "%s", status->level_held_by[i]);
	for (size_t i = 0; i < status->n_nodes && status->level_next == 0; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		if (node->level_max != 0 && node->level_max <= status->level)
			strbuf_item(&text, ", ", "%.63s has %.30s", node->name, node->version);
	}
	return ret_text;
}

/* "in 21h", "soon" */
static char *when(const Pxe__Status *status, char ret_text[TEXT_DURATION_BYTES + 16])
{
	uint64_t left_ms = status->level_at_ms > status->cluster_ms
				   ? status->level_at_ms - status->cluster_ms
				   : 0;

	if (status->level_at_ms == 0) /* the node has just begun */
		snprintf(ret_text, TEXT_DURATION_BYTES + 16, "within a day");
	else if (left_ms < 60000)
		snprintf(ret_text, TEXT_DURATION_BYTES + 16, "soon");
	else
		snprintf(ret_text, TEXT_DURATION_BYTES + 16, "in %s", TEXT_DURATION_SHORT(left_ms));
	return ret_text;
}

char *cmd_upgrade_text(const Pxe__Status *status, char *ret_text, size_t bytes)
{
	uint32_t now = status->level, next = next_level(status);
	const char *before = rule_level_release(now);
	char held[UPGRADE_TEXT_BYTES], text[TEXT_DURATION_BYTES + 16];

	ret_text[0] = '\0';
	/* A new node has no state yet, so its level is not that of the cluster. */
	if (status->cluster[0] == '\0' || (next == 0 && now >= STATE_LEVEL_MIN))
		return ret_text;
	if (now < STATE_LEVEL_MIN) {
		snprintf(ret_text, bytes,
			"from feature level %" PRIu32
			" is required: the cluster converts its state once all nodes run %s",
			MAX(now, 1), rule_level_needs(rule_level_max()));
	} else if (nodes_that_hold(status, held, sizeof held)[0] != '\0') {
		snprintf(ret_text, bytes,
			"to feature level %" PRIu32
			" is blocked: %s; a downgrade to %s is possible",
			next, held, before);
	} else if (status->n_level_held_by > 0) {
		snprintf(ret_text, bytes,
			"to feature level %" PRIu32
			" is blocked: hold-upgrade=yes; a downgrade to %s is possible; to finish now: pxectl cluster upgrade",
			next, before);
	} else {
		snprintf(ret_text, bytes,
			"to feature level %" PRIu32
			" automatically %s; until then a downgrade to %s is possible; to finish "
			"now: pxectl cluster upgrade",
			next, when(status, text), before);
	}
	return ret_text;
}

/* ---- the command */

/* The new level withholds these installers, and this is the last chance to go back. */
static void warn_of_installers(const struct ctl *ctl, const Pxe__Status *status)
{
	for (size_t i = 0; i < status->n_diagnostics; i++) {
		const struct diag warning = diagnostic_of(status->diagnostics[i]);

		if (strcmp(status->diagnostics[i]->kind,
			    warning_kind_name(WARNING_ERASING_PROFILE)) == 0)
			ctl_warn(ctl, status->diagnostics[i]->kind, DIAG_AS(&warning));
	}
}

static int ask_and_raise(struct ctl *ctl, const Pxe__Status *status, uint32_t next)
{
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	char question[UPGRADE_TEXT_BYTES], text[64];
	enum ctl_exit answer;

	snprintf(question, sizeof question,
		"The cluster moves from feature level %" PRIu32 " to level %" PRIu32
		" and starts using the new version's features.\n"
		"This cannot be undone: %s can no longer run on any node. A backup of the "
		"current state\n"
		"is kept in each node's data directory: before-level-%" PRIu32 ".pxb",
		status->level, next, rule_level_release(status->level), next);
	answer = ctl_confirm(ctl, question);
	if (answer != CTL_OK)
		return (int)answer;
	raise.level = next;
	snprintf(text, sizeof text, "is at feature level %" PRIu32 " now", next);
	return objects_change(ctl, &raise.base, "cluster", status->cluster, text);
}

static int cmd_cluster_upgrade(struct ctl *ctl, const struct invocation *in)
{
	const Pxe__Status *status;
	char held[UPGRADE_TEXT_BYTES];
	int result = client_status(ctl, &status);

	(void)in;
	if (result != CTL_OK)
		return result;
	uint32_t next = next_level(status);
	if (next == 0) {
		char text[96];
		snprintf(text, sizeof text,
			"is at feature level %" PRIu32 ", the highest available", status->level);
		return objects_print_done(
			ctl, "cluster", status->cluster, text, status->revision, "nothing to do");
	}
	/* The nodes refuse it, too; nobody is to be asked in vain. */
	if (cluster_is(status, CLUSTER_NO_QUORUM)) {
		return ctl_fail_as(
			ctl, CTL_NO_QUORUM, CODE(no_quorum), "no quorum: nothing was changed");
	}
	if (nodes_that_hold(status, held, sizeof held)[0] != '\0') {
		return ctl_fail(ctl, CTL_REFUSED,
			"not all nodes support feature level %" PRIu32
			": %s. Install %s on these nodes and start them. To remove a node that "
			"is permanently down: pxectl node remove NAME --force",
			next, held, rule_level_needs(next));
	}
	warn_of_installers(ctl, status);
	return ask_and_raise(ctl, status, next);
}

static const struct command_option cluster_upgrade_options[] = {
	{"force", NULL, false, "accepted for existing scripts; it has no effect"},
};

const struct command upgrade_commands[] = {
	{"cluster", "upgrade", "", 0, 0,
		"finish an upgrade now, if all nodes run the new version; asks first",
		"Without this command, the cluster raises its feature level one day after the "
		"last node was upgraded. Until then each node can be downgraded to the previous "
		"version; afterwards none can. See: pxectl status",
		"  sudo pxectl cluster upgrade --yes", OPTIONS(cluster_upgrade_options),
		cmd_cluster_upgrade},
	{0},
};
