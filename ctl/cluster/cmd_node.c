/* node promote, demote, step-down, undrain. */
#include "ctl/cluster/cmd_node.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/object/objects.h"
#include "proto/base/clock.h"

#include <string.h>

#define NODE_STEP_MS  250u
#define NODE_QUERY_MS 2000u
#define NODE_LEAD_MS  10000u /* how long another leader is waited for */

int cmd_node_status(struct ctl *ctl, const char *name, const Pxe__Status **ret_status)
{
	int result = client_status(ctl, ret_status);

	if (result != CTL_OK || client_status_node(*ret_status, name) != NULL)
		return result;
	return ctl_fail(ctl, CTL_NOT_FOUND, "there is no node '%s'; see: pxectl node list", name);
}

/* ---- modes */

int cmd_node_set_mode(
	struct ctl *ctl, const char *name, Pxe__MemberMode mode, struct client_done *ret_done)
{
	Pxe__MemberSet set = PXE__MEMBER_SET__INIT;
	Pxe__Command command = client_command(&set.base);

	set.name = (char *)(uintptr_t)name; /* only read */
	set.mode = mode;
	return client_change(ctl, &command, ret_done);
}

/* Nothing to do? In words; NULL: there is. */
static const char *is_so(const Pxe__NodeStatus *node, Pxe__MemberMode mode)
{
	if (mode == PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN && !node->draining)
		return "is not draining";
	if (mode == PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE && !node->standby)
		return node->witness ? "is a witness and already votes" : "was not demoted";
	return mode == PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE && node->standby ? "is already demoted"
									     : NULL;
}

static int set_and_tell(
	struct ctl *ctl, const struct invocation *in, Pxe__MemberMode mode, const char *words)
{
	const char *name = in->args[0], *so;
	const Pxe__Status *status;
	struct client_done done;
	int result = cmd_node_status(ctl, name, &status);

	if (result != CTL_OK)
		return result;
	so = is_so(client_status_node(status, name), mode);
	if (so != NULL && strcmp(status->health, "no quorum") != 0)
		return objects_print_done(ctl, "node", name, so, status->revision, "nothing to do");
	result = cmd_node_set_mode(ctl, name, mode, &done);
	return result != CTL_OK
		       ? result
		       : objects_print_done(ctl, "node", name, words, done.revision, done.detail);
}

static int cmd_node_promote(struct ctl *ctl, const struct invocation *in)
{
	return set_and_tell(ctl, in, PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE,
		"promoted: it votes as soon as it has caught up");
}

static int cmd_node_demote(struct ctl *ctl, const struct invocation *in)
{
	return set_and_tell(ctl, in, PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE,
		"demoted: it still serves machines, but no longer votes");
}

static int cmd_node_undrain(struct ctl *ctl, const struct invocation *in)
{
	return set_and_tell(ctl, in, PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN, "serves clients again");
}

/* ---- leadership */

/* Wait until a node other than `name` is the leader. Returns its name, or NULL after the timeout. */
static const char *wait_leader(struct ctl *ctl, const char *name)
{
	uint64_t start_ms = clock_now_ms();
	size_t mark = client_mark(ctl);
	const Pxe__Status *status;

	while (clock_now_ms() - start_ms < NODE_LEAD_MS) {
		if (client_try_status(ctl, NULL, NODE_QUERY_MS, &status) == CTL_OK &&
			status->leader[0] != '\0' && strcmp(status->leader, name) != 0)
			return status->leader;
		client_release(ctl, mark);
		clock_sleep_ms(NODE_STEP_MS);
	}
	return NULL;
}

static int cmd_node_step_down(struct ctl *ctl, const struct invocation *in)
{
	Pxe__StepDown step_down = PXE__STEP_DOWN__INIT;
	const char *name = in->args[0], *pinned = ctl->node, *leader;
	int result;

	ctl->node = name;
	result = client_request(ctl, &step_down.base, CLIENT_ANY_REPLY, NULL);
	ctl->node = pinned;
	if (result != CTL_OK)
		return result;
	leader = wait_leader(ctl, name);
	if (leader == NULL) {
		return ctl_fail(ctl, CTL_NO,
			"%s was asked to step down, but no other node is the leader yet; see: "
			"pxectl status",
			name);
	}
	fprintf(ctl->out, "%s is now the leader; %s has stepped down\n", leader, name);
	return CTL_OK;
}

const struct command node_commands[] = {
	{"node", "undrain", "NAME", 1, 1, "return a drained node to service", NULL, NULL,
		NO_OPTIONS, cmd_node_undrain},
	{"node", "step-down", "NAME", 1, 1, "transfer leadership to another node", NULL, NULL,
		NO_OPTIONS, cmd_node_step_down},
	{"node", "promote", "NAME", 1, 1, "make a demoted node a voter again", NULL, NULL,
		NO_OPTIONS, cmd_node_promote},
	{"node", "demote", "NAME", 1, 1, "make a node a non-voter; it still serves machines",
		"Use this for a node behind a bad link, so that it does not slow down the others.",
		NULL, NO_OPTIONS, cmd_node_demote},
	{0},
};
