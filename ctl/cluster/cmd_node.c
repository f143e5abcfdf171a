/* node promote, demote, step-down, undrain, set. */
#include "ctl/cluster/cmd_node.h"
#include "ctl/cli/ctl_report.h"
#include "ctl/client/client.h"
#include "ctl/cluster/drain.h"
#include "ctl/object/objects.h"
#include "proto/base/clock.h"
#include "proto/base/ip_port.h"
#include "proto/base/text.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/object.h"
#include "proto/finding/node_state.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_oneof.h"

#include <string.h>

#define NODE_STEP_MS  250u
#define NODE_QUERY_MS 2000u
#define NODE_LEAD_MS  10000u /* how long another leader is waited for */
/* A node's tests of its firewall, its switch port and its routes take so long after its start. */
#define NODE_TESTED_MS 8000u
#define NODE_HEARD_MS  3000u  /* a node that has just started may still be reported as down */
#define NODE_RETURN_MS 15000u /* how long an undrained node is waited for */

int cmd_node_status(struct ctl *ctl, const char *name, const Pxe__Status **ret_status)
{
	int result = client_status(ctl, ret_status);

	if (result != CTL_OK || client_status_node(*ret_status, name) != NULL)
		return result;
	return ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
		"there is no node '%s'; see: pxectl node list", name);
}

bool cmd_node_warn_of_wait(const struct ctl *ctl, const Pxe__Status *status, const char *name)
{
	const Pxe__NodeStatus *down = node_blocks_leaving(status, client_status_node(status, name));

	if (down == NULL || cluster_is(status, CLUSTER_NO_QUORUM))
		return false;
	ctl_warn(ctl, NULL, CODE(waits_for_node, down->name, ""),
		"%s cannot leave the voters while %s is down, because the remaining ones would have "
		"no quorum",
		name, down->name);
	return true;
}

/* ---- modes */

/* Nothing to do? In words; NULL: there is. */
static const char *is_so(const Pxe__NodeStatus *node, Pxe__MemberMode mode)
{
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
	Pxe__MemberSet set = PXE__MEMBER_SET__INIT;
	int result = cmd_node_status(ctl, name, &status);

	if (result != CTL_OK)
		return result;
	so = is_so(client_status_node(status, name), mode);
	if (so != NULL && !cluster_is(status, CLUSTER_NO_QUORUM))
		return objects_print_done(ctl, "node", name, so, status->revision, "nothing to do");
	if (mode == PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE &&
		cmd_node_warn_of_wait(ctl, status, name))
		words = "demoted, but it still votes";
	set.name = (char *)(uintptr_t)name; /* only read */
	set.mode = mode;
	return objects_change(ctl, &set.base, "node", name, words);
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

/* ---- undrain */

static bool serves(const Pxe__NodeStatus *node)
{
	return node->remote ? node_class_of(node).serves : node->in_service;
}

/* The pair tolerates the failure of either node only once both vote again. */
static bool has_returned(const Pxe__NodeStatus *node, bool needs_vote, uint64_t waited_ms)
{
	if (node_is(node, NODE_DOWN))
		return waited_ms >= NODE_HEARD_MS;
	return !node->draining && node->running_ms >= NODE_TESTED_MS &&
	       (serves(node) || node_is_out_of_service(node)) && (!needs_vote || node_votes(node));
}

/* Returns the node's last status, or NULL if no node answers. */
static const Pxe__NodeStatus *wait_for_return(struct ctl *ctl, const char *name, bool needs_vote)
{
	const uint64_t start_ms = clock_now_ms();
	const size_t mark = client_mark(ctl);
	const Pxe__Status *status;

	while (client_try_status(ctl, NULL, NODE_QUERY_MS, &status) == CTL_OK) {
		const Pxe__NodeStatus *node = client_status_node(status, name);
		const uint64_t waited_ms = clock_now_ms() - start_ms;

		if (node == NULL || has_returned(node, needs_vote, waited_ms) ||
			waited_ms >= NODE_RETURN_MS)
			return node;
		client_release(ctl, mark);
		clock_sleep_ms(NODE_STEP_MS);
	}
	return NULL;
}

static void warn_if_not_serving(const struct ctl *ctl, const Pxe__NodeStatus *node)
{
	char conditions[NODE_CONDITIONS_BYTES];

	node_conditions_text(node, conditions);
	if (!node->witness && !serves(node))
		ctl_warn(ctl, NULL, ABOUT("node", node->name, CODE(node_not_serving)),
			"node %s does not serve clients (%s); see: pxectl health", node->name,
			conditions[0] != '\0' ? conditions : node->state);
}

/* An operator may undrain a node before starting it, so one that is down is no error. */
static int report_return(
	struct ctl *ctl, const char *name, const Pxe__NodeStatus *node, uint64_t revision)
{
	char conditions[NODE_CONDITIONS_BYTES];

	if (node == NULL)
		return objects_print_done(ctl, "node", name,
			"is no longer drained; to see whether it serves: pxectl status", revision,
			"");
	if (node_is(node, NODE_DOWN)) {
		warn_if_not_serving(ctl, node);
		return objects_print_done(ctl, "node", name, "is no longer drained", revision, "");
	}
	node_conditions_text(node, conditions);
	if (!serves(node))
		return ctl_fail_as(ctl, CTL_NO, ABOUT("node", name, CODE(node_not_serving)),
			"node %s is no longer drained, but it does not serve clients (%s). For the "
			"cause and the remedy, run: pxectl health",
			name, conditions[0] != '\0' ? conditions : node->state);
	if (node_has_fault(node))
		ctl_warn(ctl, NULL, ABOUT("node", name, CODE(node_conditions)),
			"node %s has these conditions: %s; see: pxectl health", name, conditions);
	return objects_print_done(ctl, "node", name, "serves clients again", revision, "");
}

static int cmd_node_undrain(struct ctl *ctl, const struct invocation *in)
{
	const char *name = in->args[0];
	const Pxe__Status *status;
	Pxe__MemberSet set = PXE__MEMBER_SET__INIT;
	Pxe__Command command = msg_command(&set.base);
	struct client_done done;
	int result = cmd_node_status(ctl, name, &status);

	if (result != CTL_OK)
		return result;
	const Pxe__NodeStatus *node = client_status_node(status, name);
	const bool needs_vote = drain_sole_voter(status, name) != NULL;

	if (!node->draining && !cluster_is(status, CLUSTER_NO_QUORUM)) {
		warn_if_not_serving(ctl, node);
		return objects_print_done(
			ctl, "node", name, "is not draining", status->revision, "nothing to do");
	}
	set.name = (char *)(uintptr_t)name; /* only read */
	set.mode = PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN;
	result = client_change(ctl, &command, &done);
	if (result != CTL_OK)
		return result;
	node = wait_for_return(ctl, name, needs_vote);
	result = report_return(ctl, name, node, done.revision);
	if (needs_vote && (node == NULL || !node_votes(node)))
		ctl_hint(ctl,
			"%s votes again once it runs and has caught up; see: pxectl health --wait",
			name);
	return result;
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
	ctl_record(ctl, json_pack("{s:o}", "leader", msg_json_text(leader)));
	return CTL_OK;
}

/* ---- set: a node that was moved is silent until an operator has confirmed its new address */

/* The old address with another IP, and with another port unless `port` is 0. */
static char *moved(char *old, ipaddr ip, uint16_t port, char ret_address[IP_PORT_BYTES])
{
	const char *colon = strrchr(old, ':');
	uint64_t old_port;

	if (colon == NULL || text_u64_parse(colon + 1, UINT16_MAX, &old_port) != 0)
		return old;
	return ip_port_format(ip, port != 0 ? port : (uint16_t)old_port, ret_address);
}

static int move(struct ctl *ctl, const Pxe__Member *known, ipaddr ip, uint16_t port)
{
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	Pxe__Member member = *known;
	char peer[IP_PORT_BYTES], api[IP_PORT_BYTES], join[IP_PORT_BYTES],
		words[IP_PORT_BYTES + 64];
	uint8_t serve_ip[IP_BYTES_MAX];
	ipaddr old_ip;
	uint16_t old_port;

	/* Machines are served from the same interface, unless another one was named for that. */
	if (known->serve_ip.len == 0 || (ip_port_parse(known->peer_address, &old_ip, &old_port) &&
						old_ip == msg_ip_get(known->serve_ip)))
		member.serve_ip = msg_ip_field(ip, serve_ip);
	if (member.serve_ip.len == IP_BYTES_MAX)
		member.serve_ip6.len = 0; /* only beside an IPv4 address */
	member.peer_address = moved(known->peer_address, ip, port, peer);
	member.api_address = moved(known->api_address, ip, 0, api);
	member.join_address = moved(known->join_address, ip, 0, join);
	update.member = &member;
	snprintf(words, sizeof words, "now has the address %s", member.peer_address);
	return objects_change(ctl, &update.base, "node", known->name, words);
}

/* Nothing can be committed until the nodes have found each other; each then records its address. */
static int expect_at(struct ctl *ctl, const Pxe__Status *status, const char *name, char *address)
{
	Pxe__NodeMove request = PXE__NODE_MOVE__INIT;
	char words[IP_PORT_BYTES + 160];
	int result;

	request.name = (char *)(uintptr_t)name; /* only read */
	request.peer_address = address;
	snprintf(words, sizeof words,
		"is expected at %s. The address is recorded when the node has heard from all other "
		"voters; see: pxectl health --wait",
		address);
	result = client_request(ctl, &request.base, CLIENT_ANY_REPLY, NULL);
	return result != CTL_OK
		       ? result
		       : objects_print_done(ctl, "node", name, words, status->revision, "");
}

static int set_address(struct ctl *ctl, const Pxe__Status *status, const Pxe__Member *known,
	ipaddr ip, uint16_t port)
{
	bool is_heard = client_status_node(status, known->name)->silent_ms == 0;
	char buffer[IP_PORT_BYTES], *peer = moved(known->peer_address, ip, port, buffer);
	bool has_quorum = !cluster_is(status, CLUSTER_NO_QUORUM);

	if (is_heard && has_quorum && strcmp(peer, known->peer_address) == 0)
		return objects_print_done(ctl, "node", known->name, "already has this address",
			status->revision, "nothing to do");
	/* The node refuses a new address for a member that it hears at the registered one. */
	return is_heard || !has_quorum ? expect_at(ctl, status, known->name, peer)
				       : move(ctl, known, ip, port);
}

static int cmd_node_set(struct ctl *ctl, const struct invocation *in)
{
	const char *name = in->args[0], *text = command_text(in, "address");
	uint16_t port = 0;
	ipaddr ip;
	const Pxe__ObjectList *list;
	const Pxe__Status *status;

	if (text == NULL)
		return ctl_fail(ctl, CTL_USAGE, "nothing to change: give --address");
	if (!ip_port_parse_loose(text, &ip, &port) || (ip_is6(ip) && ip_is_link_local(ip))) {
		return ctl_fail_field(ctl, "address", CTL_USAGE,
			"--address %s: write an IPv4 address, such as 10.20.0.12, or a global "
			"IPv6 address; with the peer port: 10.20.0.12:7440 or "
			"[2001:db8:20::12]:7440",
			text);
	}
	int result = cmd_node_status(ctl, name, &status);
	if (result == CTL_OK)
		result = client_objects(ctl, PXE__OBJECT_KIND__OBJECT_MEMBER, name, &list);
	if (result != CTL_OK)
		return result;
	return list->n_members == 1 ? set_address(ctl, status, list->members[0], ip, port)
				    : ctl_fail_as(ctl, CTL_NOT_FOUND, CODE_ONLY(object_not_found),
					      "there is no node '%s'", name);
}

static const struct command_option node_set_options[] = {
	{"address", "IP[:PORT]", false, "the node's new address"},
};

const struct command node_commands[] = {
	{"node", "undrain", "NAME", 1, 1, "return a drained node to service",
		"The command waits until a node that has just started has tested its firewall and its routes. "
		"It exits with 1 if the node runs but does not serve; the node is then no longer drained.",
		NULL, NO_OPTIONS, cmd_node_undrain},
	{"node", "step-down", "NAME", 1, 1, "transfer leadership to another node", NULL, NULL,
		NO_OPTIONS, cmd_node_step_down},
	{"node", "promote", "NAME", 1, 1, "make a demoted node a voter again", NULL, NULL,
		NO_OPTIONS, cmd_node_promote},
	{"node", "demote", "NAME", 1, 1, "make a node a non-voter; it still serves machines",
		"Use this for a node behind a bad link, so that it does not slow down the others.",
		NULL, NO_OPTIONS, cmd_node_demote},
	{"node", "set", "NAME", 1, 1, "change the address of a node",
		"First change the address in that node's node.yaml, then run this on another "
		"node. The node serves nothing until the other nodes reach it at the new address. "
		"If several nodes have moved, run it for each of them, all on one node. It needs no quorum.",
		"  pxectl node set pxe2 --address 10.20.0.22", OPTIONS(node_set_options),
		cmd_node_set},
	{0},
};
