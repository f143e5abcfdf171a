/* cluster upgrade: the level of the state, which says what all nodes do, whatever their version. */
#include "ctl/cluster/cmd_upgrade.h"
#include "ctl/client/client.h"
#include "ctl/cluster/cmd_status.h"
#include "ctl/object/objects.h"

#include "proto/base/text.h"
#include "proto/rule/rule_level.h"

#include <inttypes.h>
#include <string.h>

#define UPGRADE_TEXT_BYTES 512
#define UPGRADE_SETTING    "hold-upgrade=yes" /* as Status.level_held_by tells it */

/* The level that can be next; 0: there is none. A node of an older version does not know it, but
 * others may have told it. */
static uint32_t next_level(const Pxe__Status *status)
{
	uint32_t next = status->level_next;

	for (size_t i = 0; i < status->n_nodes && status->level_next == 0; i++)
		if (status->nodes[i]->level_max > status->level &&
			status->nodes[i]->level_max > next)
			next = status->nodes[i]->level_max;
	return status->level == 0 ? 0 : next;
}

static void append(char *text, size_t bytes, const char *what)
{
	size_t used = strlen(text);

	snprintf(text + used, bytes - used, "%s%s", used == 0 ? "" : ", ", what);
}

/* "pxe2 has 0.1.0, pxe3 is down": nodes that do not let it be raised. "": none. */
static char *nodes_that_hold(const Pxe__Status *status, char *ret_text, size_t bytes)
{
	char one[112];

	ret_text[0] = '\0';
	for (size_t i = 0; i < status->n_level_held_by; i++)
		if (strcmp(status->level_held_by[i], UPGRADE_SETTING) != 0)
			append(ret_text, bytes, status->level_held_by[i]);
	for (size_t i = 0; i < status->n_nodes && status->level_next == 0; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		if (node->level_max != 0 && node->level_max <= status->level) {
			snprintf(one, sizeof one, "%.63s has %.30s", node->name, node->version);
			append(ret_text, bytes, one);
		}
	}
	return ret_text;
}

/* "in 21h", "soon" */
static char *when(const Pxe__Status *status, char ret_text[TEXT_DURATION_BYTES + 16])
{
	uint64_t left_ms = status->level_at_ms > status->cluster_ms
				   ? status->level_at_ms - status->cluster_ms
				   : 0;
	char wait[TEXT_DURATION_BYTES];

	if (status->level_at_ms == 0) { /* the node has just begun */
		snprintf(ret_text, TEXT_DURATION_BYTES + 16, "within a day");
	} else if (left_ms < 60000) {
		snprintf(ret_text, TEXT_DURATION_BYTES + 16, "soon");
	} else {
		snprintf(ret_text, TEXT_DURATION_BYTES + 16, "in %s",
			text_duration_short(left_ms, wait));
	}
	return ret_text;
}

char *cmd_upgrade_text(const Pxe__Status *status, char *ret_text, size_t bytes)
{
	uint32_t now = status->level, next = next_level(status);
	const char *before = rule_level_release(now);
	char held[UPGRADE_TEXT_BYTES], text[TEXT_DURATION_BYTES + 16];

	ret_text[0] = '\0';
	if (next == 0)
		return ret_text;
	if (nodes_that_hold(status, held, sizeof held)[0] != '\0') {
		snprintf(ret_text, bytes,
			"to level %" PRIu32 " waits: %s; the way back to %s is open", next, held,
			before);
	} else if (status->n_level_held_by > 0) {
		snprintf(ret_text, bytes,
			"to level %" PRIu32 " waits: " UPGRADE_SETTING
			"; the way back to %s is open; now: pxectl cluster upgrade",
			next, before);
	} else {
		snprintf(ret_text, bytes,
			"to level %" PRIu32
			" by itself %s; until then the way back to %s is open; now: "
			"pxectl cluster upgrade",
			next, when(status, text), before);
	}
	return ret_text;
}

/* ---- the command */

static int raise_level(struct ctl *ctl, const Pxe__Status *status, uint32_t level)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	struct client_done done;
	char text[64];
	int result;

	raise.level = level;
	command.op_case = PXE__COMMAND__OP_LEVEL_RAISE;
	command.level_raise = &raise;
	result = client_change(ctl, &command, &done);
	if (result != CTL_OK)
		return result;
	snprintf(text, sizeof text, "is at level %" PRIu32 " now", level);
	return objects_print_done(
		ctl, "cluster", status->cluster, text, done.revision, done.detail);
}

static int ask_and_raise(struct ctl *ctl, const Pxe__Status *status, uint32_t next)
{
	char question[UPGRADE_TEXT_BYTES];
	enum ctl_exit answer;

	snprintf(question, sizeof question,
		"The cluster goes from level %" PRIu32 " to level %" PRIu32
		": it begins to use what the new version brings.\n"
		"There is no way back: %s cannot run on any node any more. A backup of the state\n"
		"as it is now stays in each node's data directory: before-level-%" PRIu32 ".pxb",
		status->level, next, rule_level_release(status->level), next);
	answer = ctl_confirm(ctl, question);
	return answer == CTL_OK ? raise_level(ctl, status, next) : (int)answer;
}

static int upgrade(struct ctl *ctl, const Pxe__Status *status)
{
	uint32_t next = next_level(status);
	char held[UPGRADE_TEXT_BYTES];

	if (status->level == 0) {
		return ctl_fail(ctl, CTL_REFUSED,
			"%s has %s: install the new version on all nodes first, "
			"one after the other",
			status->node, rule_level_release(1));
	}
	if (next == 0) {
		char text[96];
		snprintf(text, sizeof text, "is at level %" PRIu32 ", the highest that there is",
			status->level);
		return objects_print_done(
			ctl, "cluster", status->cluster, text, status->revision, "nothing to do");
	}
	/* The nodes refuse it, too; nobody is to be asked in vain. */
	if (strcmp(status->health, "no quorum") == 0) {
		return ctl_fail(ctl, CTL_NO_QUORUM,
			"no quorum: nothing was changed; what to do: pxectl status");
	}
	if (nodes_that_hold(status, held, sizeof held)[0] != '\0') {
		return ctl_fail(ctl, CTL_REFUSED,
			"not all nodes know level %" PRIu32
			": %s. Install %s there and start them; who is gone for good: pxectl node "
			"remove NAME --force",
			next, held, rule_level_needs(next));
	}
	return ask_and_raise(ctl, status, next);
}

static int cmd_cluster_upgrade(struct ctl *ctl, const struct invocation *in)
{
	Pxe__AdminReply *reply;
	int result = cmd_status_get(ctl, &reply);

	(void)in;
	if (result != CTL_OK)
		return result;
	result = upgrade(ctl, reply->state);
	pxe__admin_reply__free_unpacked(reply, NULL);
	return result;
}

const struct command upgrade_commands[] = {
	{"cluster", "upgrade", "", 0, 0,
		"finish an upgrade now, if all nodes run the new version; asks first",
		"Without this command, the cluster raises its feature level one day after the "
		"last node was upgraded. Until then each node can be downgraded to the previous "
		"version; afterwards none can. See: pxectl status",
		"  sudo pxectl cluster upgrade --yes", NO_OPTIONS, cmd_cluster_upgrade},
	{0},
};
