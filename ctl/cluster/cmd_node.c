/* node promote, demote, step-down, undrain. */
#include "ctl/cluster/cmd_node.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/cluster/cmd_status.h"
#include "ctl/object/objects.h"
#include "proto/base/clock.h"

#include <string.h>

#define NODE_STEP_MS  250u
#define NODE_QUERY_MS 2000u
#define NODE_LEAD_MS  10000u /* how long another leader is waited for */

int cmd_node_check(const struct ctl *ctl, const Pxe__Status *status, const char *name)
{
	return client_status_node(status, name) != NULL
		       ? CTL_OK
		       : ctl_fail(ctl, CTL_NOT_FOUND,
				 "there is no node '%s'; see: pxectl node list", name);
}

/* ---- modes */

static int set_mode(
	struct ctl *ctl, const char *name, Pxe__MemberMode mode, struct client_done *ret_done)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__MemberSet set = PXE__MEMBER_SET__INIT;
	char copy[256];

	snprintf(copy, sizeof copy, "%s", name);
	set.name = copy;
	set.mode = mode;
	command.op_case = PXE__COMMAND__OP_MEMBER_SET;
	command.member_set = &set;
	return client_change(ctl, &command, ret_done);
}

/* Nothing to do? In words; NULL: there is. */
static const char *is_so(const Pxe__NodeStatus *node, Pxe__MemberMode mode)
{
	if (mode == PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN && !node->draining)
		return "does not drain";
	if (mode == PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE && !node->standby)
		return node->witness ? "is a witness, it votes" : "was not demoted";
	return mode == PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE && node->standby ? "is demoted already"
									     : NULL;
}

static int set_and_tell(
	struct ctl *ctl, const struct invocation *in, Pxe__MemberMode mode, const char *words)
{
	struct client_done done;
	const char *so = NULL;
	Pxe__AdminReply *reply;
	int result = cmd_status_get(ctl, &reply);

	if (result != CTL_OK)
		return result;
	result = cmd_node_check(ctl, reply->state, in->args[0]);
	if (result == CTL_OK && strcmp(reply->state->health, "no quorum") != 0)
		so = is_so(client_status_node(reply->state, in->args[0]), mode);
	if (so != NULL) {
		result = objects_print_done(
			ctl, "node", in->args[0], so, reply->state->revision, "nothing to do");
	}
	pxe__admin_reply__free_unpacked(reply, NULL);
	if (result != CTL_OK || so != NULL)
		return result;
	result = set_mode(ctl, in->args[0], mode, &done);

	return result != CTL_OK ? result
				: objects_print_done(ctl, "node", in->args[0], words, done.revision,
					  done.detail);
}

int cmd_node_set_mode(struct ctl *ctl, const char *name, Pxe__MemberMode mode)
{
	struct client_done done;

	return set_mode(ctl, name, mode, &done);
}

static int cmd_node_promote(struct ctl *ctl, const struct invocation *in)
{
	return set_and_tell(ctl, in, PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE,
		"promoted: it votes as soon as it has caught up");
}

static int cmd_node_demote(struct ctl *ctl, const struct invocation *in)
{
	return set_and_tell(ctl, in, PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE,
		"demoted: it serves on, and votes no more");
}

static int cmd_node_undrain(struct ctl *ctl, const struct invocation *in)
{
	return set_and_tell(ctl, in, PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN, "takes clients again");
}

/* ---- leadership */

/* Until another node than `name` leads: its name; false: nobody does in time. */
static bool wait_leader(struct ctl *ctl, const char *name, char ret_leader[64])
{
	uint64_t start_ms = clock_now_ms();
	bool found = false;

	while (!found && clock_now_ms() - start_ms < NODE_LEAD_MS) {
		Pxe__AdminReply *reply = cmd_status_try(ctl, NULL, NODE_QUERY_MS);
		if (reply != NULL) {
			const char *leader = reply->state->leader;
			found = leader[0] != '\0' && strcmp(leader, name) != 0;
			snprintf(ret_leader, 64, "%s", leader);
			pxe__admin_reply__free_unpacked(reply, NULL);
		}
		if (!found)
			clock_sleep_ms(NODE_STEP_MS);
	}
	return found;
}

static int ask_step_down(struct ctl *ctl, const char *name)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__StepDown step_down = PXE__STEP_DOWN__INIT;
	const char *saved = ctl->node;
	Pxe__AdminReply *reply = NULL;
	int result;

	request.body_case = PXE__ADMIN_REQUEST__BODY_STEP_DOWN;
	request.step_down = &step_down;
	ctl->node = name;
	result = client_get(ctl, &request, &reply);
	ctl->node = saved;
	if (reply != NULL)
		pxe__admin_reply__free_unpacked(reply, NULL);
	return result;
}

static int cmd_node_step_down(struct ctl *ctl, const struct invocation *in)
{
	const char *name = in->args[0];
	char leader[64];
	int result = ask_step_down(ctl, name);

	if (result != CTL_OK)
		return result;
	if (!wait_leader(ctl, name, leader)) {
		return ctl_fail(ctl, CTL_NO,
			"%s was asked to hand over, but no other node leads yet; "
			"see: pxectl status",
			name);
	}
	fprintf(ctl->out, "%s leads now, %s has stepped down\n", leader, name);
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
