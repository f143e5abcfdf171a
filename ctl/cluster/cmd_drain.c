/* node drain: leadership, service addresses and machines go elsewhere; ends when it is safe to stop
 * the node. */
#include "ctl/cli/ctl_report.h"
#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "ctl/cluster/cmd_node.h"
#include "ctl/cluster/drain.h"
#include "proto/base/clock.h"
#include "proto/base/strbuf.h"
#include "proto/finding/finding.h"
#include "proto/finding/node_state.h"
#include "proto/msg/msg_oneof.h"
#include "proto/wording/server_names.h"

#include <inttypes.h>
#include <string.h>

#define DRAIN_STEP_MS  250u
#define DRAIN_QUERY_MS 2000u
#define DRAIN_LIMIT_MS 3600000u
#define DRAIN_REST_MS  2000u /* a machine's next file may follow the one that ended */
#define DRAIN_DOWN_MS  15000u
#define DRAIN_IPS_MAX  16u

/* What was told of the way. */
struct drain {
	struct ctl *ctl;
	const char *outcome; /* for machines, if no node takes over */
	const char *name;
	bool forced, led, is_down;
	bool alone;                  /* nobody could take over from it, as last seen */
	bool breaks;                 /* the others cannot commit without it, as last seen */
	char with[DRAIN_TEXT_BYTES]; /* drain_breaks_with(), as last seen */
	char sole_copy[SHOW_BYTES];  /* NodeStatus.sole_copy, as last seen */
	struct {
		char ip[SHOW_BYTES];
		bool gone;
	} address[DRAIN_IPS_MAX]; /* that it had when it began */
	size_t address_count;
	uint64_t transfers; /* as last told */
};

/* ---- before */

/* Refuses the drain if the voters that run have no quorum without this node. */
static int check_quorum(const struct drain *drain, const Pxe__Status *status)
{
	struct ctl *ctl = drain->ctl;
	const char *name = drain->name, *sole_voter = drain_sole_voter(status, name);
	unsigned voters = 0, left = 0;
	char down[256], loss[DRAIN_TEXT_BYTES];
	struct strbuf names = strbuf_over(down, sizeof down);

	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		bool other = strcmp(node->name, name) != 0, is_down = node_is(node, NODE_DOWN);
		voters += node_votes(node);
		left += node_votes(node) && other && !is_down;
		if (other && !is_down && node->cause[0] != '\0')
			ctl_hint(ctl, "%s is %s: %s", node->name, node->state, node->cause);
		if (other && is_down)
			strbuf_item(&names, ", ", "%s", node->name);
	}
	if (cluster_is(status, CLUSTER_NO_QUORUM))
		return CTL_OK; /* the refusal of the change explains that */
	if (down[0] != '\0')
		ctl_hint(ctl, "%s %s down already", down, strchr(down, ',') != NULL ? "are" : "is");
	if (sole_voter != NULL) {
		ctl_hint(ctl, "%s is the only voter until %s is undrained, so changes continue",
			sole_voter, name);
	} else if (left <= voters / 2) {
		snprintf(loss, sizeof loss,
			"once %s stops, %u of %u voters are left, which is not a quorum. Until it is back, "
			"nothing can be changed and each node leases from its fallback pool",
			name, left, voters);
		if (!drain->forced)
			return ctl_fail(ctl, CTL_REFUSED,
				"%s. Start or add a voter; or, if that loss is acceptable: pxectl node drain %s --force",
				loss, name);
		ctl_hint(ctl, "%s", loss);
	} else if (!node_others_commit(status, name)) {
		ctl_hint(ctl, "too few of the other voters are sound to commit changes without %s",
			name);
	}
	return CTL_OK;
}

static void remember(struct drain *drain, const Pxe__Status *status)
{
	const Pxe__NodeStatus *node = client_status_node(status, drain->name);

	drain->led = strcmp(status->leader, drain->name) == 0;
	if (server_names_differ(node->name, node->host_name))
		ctl_hint(drain->ctl, "%s runs on the server %s", node->name, node->host_name);
	for (size_t i = 0; i < node->n_held_ip && i < DRAIN_IPS_MAX; i++) {
		show_ip(&node->held_ip[i], drain->address[i].ip);
		drain->address_count = i + 1;
	}
}

/* What machines can expect when no node takes over from this one. */
static const char *outcome_without(const Pxe__Status *status, const char *name)
{
	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		if (node->remote && node_class_of(node).serves && !node->draining &&
			strcmp(node->name, name) != 0)
			return "get an answer only through a DHCP relay to a remote node";
	}
	return "get no answer";
}

/* The cluster does not drain its last node that is not drained, even by force. */
static int refuse_without_successor(
	const struct drain *drain, const Pxe__Status *status, const char *why)
{
	bool is_last = !client_status_node(status, drain->name)->draining;
	char how[DRAIN_TEXT_BYTES] = "stop it without a drain";

	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];

		is_last &= node->witness || node->draining || node_is(node, NODE_REMOVING) ||
			   strcmp(node->name, drain->name) == 0;
	}
	if (!is_last)
		snprintf(how, sizeof how, "pxectl node drain %s --force", drain->name);
	return ctl_fail(drain->ctl, CTL_REFUSED,
		"no other node can take over from %s: %s. Start or add a node; or, if it is "
		"acceptable that machines %s once it stops: %s",
		drain->name, why, drain->outcome, how);
}

static int begin(struct drain *drain)
{
	struct ctl *ctl = drain->ctl;
	const Pxe__Status *status;
	Pxe__MemberSet set = PXE__MEMBER_SET__INIT;
	Pxe__Command command = msg_command(&set.base);
	struct client_done done;
	int result = cmd_node_status(ctl, drain->name, &status);

	if (result != CTL_OK)
		return result;
	drain->outcome = outcome_without(status, drain->name);
	const char *why = drain_no_successor(status, drain->name);

	result = !drain->forced && why != NULL ? refuse_without_successor(drain, status, why)
					       : check_quorum(drain, status);
	if (result != CTL_OK)
		return result;
	char risk[DIAG_TEXT_BYTES / 2];
	if (finding_pool_at_risk(status, risk))
		ctl_hint(ctl, "%s. Enlarge the pool, or keep the stop short", risk);
	remember(drain, status);
	if (drain_breaks_with(status, drain->name, drain->with)) {
		ctl_hint(ctl, "%s %s already draining: do not stop %s at the same time",
			drain->with, strchr(drain->with, ',') != NULL ? "are" : "is",
			strchr(drain->with, ',') != NULL ? "all of them" : "both");
	}
	set.name = (char *)(uintptr_t)drain->name; /* only read */
	set.mode = PXE__MEMBER_MODE__MEMBER_MODE_DRAIN;
	return client_change(ctl, &command, &done);
}

/* ---- meanwhile */

static void tell_address(struct drain *drain, const Pxe__Status *status, size_t i)
{
	char ip[SHOW_BYTES];

	for (size_t k = 0; k < status->n_service; k++) {
		const Pxe__ServiceAddress *address = status->service[k];
		if (strcmp(show_ip(&address->ip, ip), drain->address[i].ip) == 0 &&
			address->taken && strcmp(address->holder, drain->name) != 0) {
			ctl_note(drain->ctl, "  service address %s -> %s", ip, address->holder);
			drain->address[i].gone = true;
		}
	}
}

static void note_sole_copy(struct drain *drain, const Pxe__Status *status)
{
	const Pxe__NodeStatus *node = client_status_node(status, drain->name);
	const char *sole_copy = node != NULL ? node->sole_copy : "";

	if (sole_copy[0] != '\0' && drain->sole_copy[0] == '\0')
		ctl_note(drain->ctl, "  %s has the only copy of %s", drain->name, sole_copy);
	snprintf(drain->sole_copy, sizeof drain->sole_copy, "%s", sole_copy);
}

static void tell(struct drain *drain, const Pxe__Status *status)
{
	uint64_t transfers = drain_transfers(status, drain->name);

	drain->alone = drain_no_successor(status, drain->name) != NULL;
	drain->breaks = !node_others_commit(status, drain->name);
	drain_breaks_with(status, drain->name, drain->with);
	if (drain->led && status->leader[0] != '\0' && strcmp(status->leader, drain->name) != 0) {
		ctl_note(drain->ctl, "  leader -> %s", status->leader);
		drain->led = false;
	}
	for (size_t i = 0; i < drain->address_count; i++)
		if (!drain->address[i].gone)
			tell_address(drain, status, i);
	if (transfers != drain->transfers && transfers > 0) {
		ctl_note(drain->ctl, "  %" PRIu64 " transfer%s of %s %s still running", transfers,
			transfers == 1 ? "" : "s", drain->name, transfers == 1 ? "is" : "are");
	}
	drain->transfers = transfers;
}

/* Returns true if the other nodes have a quorum, and report the node as down. */
static bool is_down(const struct drain *drain)
{
	const Pxe__Status *status;

	if (client_try_status(drain->ctl, NULL, DRAIN_QUERY_MS, &status) != CTL_OK)
		return false;
	const Pxe__NodeStatus *node = client_status_node(status, drain->name);

	return node != NULL && node_is(node, NODE_DOWN) && !cluster_is(status, CLUSTER_NO_QUORUM);
}

/* The node does not answer pxectl. If it has just died, the others need a moment to notice. */
static int wait_down(struct drain *drain)
{
	const uint64_t start_ms = clock_now_ms();

	while (!(drain->is_down = is_down(drain))) {
		if (clock_now_ms() - start_ms >= DRAIN_DOWN_MS)
			return ctl_fail(drain->ctl, CTL_UNREACHABLE,
				"%s does not answer, and no quorum reports it as down; it is marked as draining",
				drain->name);
		clock_sleep_ms(DRAIN_STEP_MS);
	}
	return CTL_OK;
}

/* Until it is safe, and was for DRAIN_REST_MS. */
static int wait_safe(struct drain *drain)
{
	struct ctl *ctl = drain->ctl;
	uint64_t start_ms = clock_now_ms(), safe_since_ms = 0;
	const unsigned limit_ms = ctl->timeout_ms != 0 ? ctl->timeout_ms : DRAIN_LIMIT_MS;
	size_t mark = client_mark(ctl);
	char text[DRAIN_TEXT_BYTES] = "it has not been queried yet";

	while (clock_now_ms() - start_ms < limit_ms) {
		const Pxe__Status *status;
		if (client_try_status(ctl, drain->name, DRAIN_QUERY_MS, &status) != CTL_OK)
			return wait_down(drain);
		tell(drain, status);
		note_sole_copy(drain, status);
		if (!drain_is_safe(status, drain->name, drain->forced, text))
			safe_since_ms = 0;
		else if (safe_since_ms == 0)
			safe_since_ms = clock_now_ms();
		client_release(ctl, mark);
		if (safe_since_ms != 0 && clock_now_ms() - safe_since_ms >= DRAIN_REST_MS)
			return CTL_OK;
		clock_sleep_ms(DRAIN_STEP_MS);
	}
	return ctl_fail(ctl, CTL_NO,
		"%s is not safe to stop yet: %s; it keeps draining. Run the same command to keep "
		"waiting, or cancel: pxectl node undrain %s",
		drain->name, text[0] == '\0' ? "it has only just become idle" : text, drain->name);
}

static void print_safe(const struct drain *drain)
{
	char text[2 * DRAIN_TEXT_BYTES] = "it is safe to stop it";

	if (drain->is_down) {
		snprintf(text, sizeof text,
			"it is down already, and the others have a quorum without it");
	} else if (drain->alone) {
		snprintf(text, sizeof text, "it may be stopped, but machines then %s",
			drain->outcome);
	} else if (drain->sole_copy[0] != '\0') {
		snprintf(text, sizeof text, "it may be stopped, but it has the only copy of %.80s",
			drain->sole_copy);
	} else if (drain->breaks) {
		snprintf(
			text, sizeof text, "it may be stopped, but the cluster then has no quorum");
	} else if (drain->with[0] != '\0') {
		snprintf(text, sizeof text,
			"it is safe to stop it while %s %s: stopping %s leaves no quorum, so "
			"nothing could be changed",
			drain->with, strchr(drain->with, ',') != NULL ? "run" : "runs",
			strchr(drain->with, ',') != NULL ? "all of them" : "both");
	}
	fprintf(drain->ctl->out, "%s is drained: %s. Afterwards:  pxectl node undrain %s\n",
		drain->name, text, drain->name);
	ctl_record(drain->ctl, json_pack("{s:b, s:b, s:o}", "drained", true, "safe_to_stop",
				       drain->is_down || (!drain->alone && !drain->breaks &&
								 drain->sole_copy[0] == '\0'),
				       "detail", msg_json_text(text)));
}

static int cmd_node_drain(struct ctl *ctl, const struct invocation *in)
{
	struct drain drain = {.ctl = ctl, .name = in->args[0], .forced = command_flag(in, "force")};
	int result = begin(&drain);

	if (result != CTL_OK)
		return result;
	ctl_record(ctl, json_pack("{s:o, s:b, s:b}", "node", msg_json_text(drain.name), "drained",
				false, "safe_to_stop", false));
	if (command_flag(in, "no-wait")) {
		fprintf(ctl->out,
			"%s is draining. To wait until it is safe to stop it:  pxectl node drain "
			"%s\n",
			drain.name, drain.name);
		return CTL_OK;
	}
	result = wait_safe(&drain);
	if (result == CTL_OK)
		print_safe(&drain);
	return result;
}

static const struct command_option node_drain_options[] = {
	{"force", NULL, false,
		"drain even if no other node can take over, or if stopping it loses the quorum or the only copy of an image"},
	{"no-wait", NULL, false, "return immediately; do not wait until the node is drained"},
};

const struct command drain_commands[] = {
	{"node", "drain", "NAME", 1, 1,
		"prepare a node for maintenance: the others take over its work",
		"Leadership and service addresses move to other nodes, along with the TFTP "
		"transfers from these addresses. HTTP downloads from them have ten seconds to "
		"finish; after that the new owner continues them. A download that cannot be "
		"continued, such as one by HTTPS, delays the drain for as long as it advances. "
		"The command shows its progress and ends when the node can be stopped "
		"safely, or with exit code 1 if that is not the case after --timeout. It refuses with exit code 9 if the stop would leave no successor or no quorum. A node that is down is only marked as drained. The node "
		"keeps its vote, except in a pair, where the other node then accepts changes alone.",
		"  pxectl node drain pxe1\n  pxectl node drain pxe1 --timeout 2m",
		OPTIONS(node_drain_options), cmd_node_drain},
	{0},
};
