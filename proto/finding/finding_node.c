/* Findings about one node. They are checked from the most to the least serious, and doctor shows
 * only the first. */
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/image.h"
#include "proto/diag/codes/network.h"
#include "proto/finding/finding_impl.h"
#include "proto/finding/node_state.h"

#include <stdlib.h>

/* Clocks may be 2 s apart, and the cluster's time 2 s from theirs. */
#define NODE_CLOCK_OFF_MS 5000
#define NODE_DISK_LOW     (512ull * 1000 * 1000)
#define NODE_REPAIRED_MS  (24ull * 3600 * 1000) /* a repaired state is reported for this long */

static void check_cause(struct check *check, const Pxe__NodeStatus *node, const char *state)
{
	check_add(check, FOR_ALL, FINDING_BAD,
		node_is(node, NODE_DOWN) ? CODE(node_down) : CODE(node_faulty),
		"node %s is %s: %s%s%s", node->name, state, node->cause, check_remedy(check, ". "),
		check_remedy(check, node->remedy));
}

static void check_down(struct check *check, const Pxe__NodeStatus *node, const char *state)
{
	/* Without a quorum, another warning of the status names the voters that are down. */
	bool is_named = !check->has_quorum && node_votes(node);
	char remedy[200];

	snprintf(remedy, sizeof remedy,
		". Start it; to find the cause, run on it: sudo pxectl doctor. If it is permanently "
		"lost: pxectl node remove %.63s --force",
		node->name);
	if (!check->has_quorum) /* a removal needs one, and check_quorum() gives the remedy */
		snprintf(remedy, sizeof remedy,
			". Start it; if it runs, check the network in both directions. To find the cause, run on it: sudo pxectl doctor");
	if (node->ended[0] != '\0')
		check_add(check, FOR_ALL, FINDING_BAD, CODE(node_down), "node %s is %s: %s",
			node->name, state, node->ended);
	else if (node->cause[0] != '\0')
		check_cause(check, node, state);
	else
		check_add(check, is_named ? FOR_HEALTH | FOR_DOCTOR : FOR_ALL, FINDING_BAD,
			CODE(node_down), "node %s is %s%s%s", node->name, state,
			node->silent_ms == UINT64_MAX
				? " (no contact since the reporting node started)"
				: "",
			check_remedy(check, remedy));
	if (check->has_quorum && node->reserve_held > 0)
		check_add(check, FOR_STATUS, FINDING_WARN, CODE(node_has_fallback_pool, node->name),
			"%s is down and holds %" PRIu32
			" addresses in its fallback pool, which other nodes cannot lease. To free "
			"them, start it",
			node->name, node->reserve_held);
}

static void check_isolated(struct check *check, const Pxe__NodeStatus *node, const char *state)
{
	char mclt[TEXT_DURATION_BYTES],
		extends[100] = "it extends no leases, because its clock is not synchronised";

	if (check->facts == NULL) {
		check_add(check, FOR_DOCTOR, FINDING_BAD, CODE(node_isolated), "node %s is %s%s",
			node->name, state,
			check->has_quorum || !node_is(node, NODE_ISOLATED)
				? "; check its network"
				: ", because it has no quorum");
		return;
	}
	text_duration_short(check->facts->mclt_ms, mclt);
	if (check->facts->retains_leases)
		snprintf(extends, sizeof extends, "known machines keep their addresses");
	else if (node->extends_leases || strcmp(node->name, check->status->node) != 0)
		snprintf(extends, sizeof extends,
			"known leases are extended, at most %s past their end", mclt);
	check_add(check, FOR_STATUS, FINDING_BAD, CODE(node_isolated),
		"node %s is %s: %s; %" PRIu32
		" fallback addresses left for new machines, at most %s each; %" PRIu32
		" lease%s to be merged",
		node->name, state, extends, node->reserve_free, mclt, node->journal,
		node->journal == 1 ? "" : "s");
}

/* A state that was repaired automatically is reported too: it may indicate faulty hardware. */
static void check_divergence(struct check *check, const Pxe__NodeStatus *node)
{
	uint64_t now_ms = check->status->cluster_ms;
	bool is_recent = node->repaired_ms != 0 && now_ms < node->repaired_ms + NODE_REPAIRED_MS;
	/* The health report has one line for a node. */
	unsigned reports =
		node_is(node, NODE_DOWN) || node_is(node, NODE_NOT_SERVING) ? FOR_PEOPLE : FOR_ALL;
	char age[TEXT_DURATION_BYTES];

	check_age(now_ms > node->repaired_ms ? now_ms - node->repaired_ms : 0, age);
	if (node->differs && is_recent)
		check_add(check, reports, FINDING_BAD, CODE(state_differs, node->name),
			"the state of %s differs again or is damaged, %s after it was repaired, so the node serves "
			"nothing. Its memory or disk may be faulty",
			node->name, age);
	else if (node->differs)
		check_add(check, reports, FINDING_BAD, CODE_ONLY(state_differs),
			"the state of %s differs from the other nodes'%s", node->name,
			check_remedy(check, "; it serves nothing until it has copied theirs"));
	else if (is_recent)
		check_add(check, FOR_STATUS, FINDING_WARN, CODE(state_repaired),
			"the state of %s differed from the other nodes' or was damaged %s ago and was repaired; if this "
			"happens again, check its memory and disk",
			node->name, age);
}

static void check_disk(struct check *check, const Pxe__NodeStatus *node, bool is_short_of_room)
{
	if (is_short_of_room)
		check_add(check, FOR_STATUS, FINDING_WARN, CODE(disk_low),
			"the disk of node %s is nearly full, and the node stops when it is full; free space there",
			node->name);
	else if (node->disk_full)
		check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(disk_full),
			"the disk of node %s is full; free space there", node->name);
	else if (node->free_bytes > 0 && node->free_bytes < NODE_DISK_LOW)
		check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(disk_low),
			"node %s is low on disk space: %s left; free space there", node->name,
			TEXT_SIZE(node->free_bytes));
}

bool finding_clock_is_off(const Pxe__NodeStatus *node)
{
	return node->clock_offset_ms > NODE_CLOCK_OFF_MS ||
	       node->clock_offset_ms < -NODE_CLOCK_OFF_MS;
}

static void check_clock(struct check *check, const Pxe__NodeStatus *node)
{
	if (!finding_clock_is_off(node))
		return;
	check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(clock_differs),
		"the clock of node %s is %s %s the cluster's time. Synchronise the nodes' clocks: the "
		"cluster's time follows when most of them agree",
		node->name, TEXT_DURATION_SHORT((uint64_t)llabs(node->clock_offset_ms)),
		node->clock_offset_ms > 0 ? "ahead of" : "behind");
}

static void check_serving(struct check *check, const Pxe__NodeStatus *node, const char *state)
{
	if (node->off_segment)
		check_add(check, FOR_DOCTOR, FINDING_BAD, CODE(node_off_segment),
			"%s, but on another segment, where machines cannot reach it", state);
	if (node_is(node, NODE_NOT_SERVING) && !node->rolled_back && !node->healing)
		check_add(check, FOR_HEALTH | FOR_DOCTOR, FINDING_BAD, CODE(node_not_serving),
			"node %s is not serving%s", node->name,
			check_remedy(check, "; see its log: journalctl -u pxecluster"));
}

static void check_leaving(struct check *check, const Pxe__NodeStatus *node)
{
	/* NodeStatus.journal also counts the fallback addresses that a node hands back as a pool
	 * fills. Only the node itself can tell them from leases. */
	if (check->facts != NULL && check->facts->unmerged_leases > 0 &&
		strcmp(node->name, check->status->node) == 0 && !node_is(node, NODE_ISOLATED))
		check_add(check, FOR_STATUS, FINDING_NOTE, CODE(node_merging),
			"%" PRIu32 " leases that %s granted while isolated are being merged",
			check->facts->unmerged_leases, node->name);
	const bool is_removing = node_is(node, NODE_REMOVING) && !node->forced;
	const Pxe__NodeStatus *down = check->has_quorum && (is_removing || node->standby)
					      ? node_blocks_leaving(check->status, node)
					      : NULL;

	if (down != NULL)
		check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(waits_for_node, down->name, ""),
			"the %s of %s cannot finish while %s is down, because the remaining voters "
			"would have no quorum",
			is_removing ? "removal" : "demotion", node->name, down->name);
	else if (is_removing)
		check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(node_removing),
			"%s is being removed; it must first hand back %" PRIu32
			" fallback addresses and %" PRIu32 " leases",
			node->name, node->reserve_held, node->journal);
	else if (node->draining)
		check_add(check, FOR_PEOPLE, FINDING_WARN, CODE(node_draining, node->name),
			"%s is draining", node->name);
}

void check_node(struct check *check, size_t index)
{
	const Pxe__NodeStatus *node = check->status->nodes[index];
	size_t first = check->list->count;
	char state[64];

	check_about(check, "node", node->name);
	finding_node_state(node, state, sizeof state);
	if (node_is(node, NODE_DOWN))
		check_down(check, node, state);
	else if (node->cause[0] != '\0')
		check_cause(check, node, state);
	if (node_is(node, NODE_ISOLATED) || node_is(node, NODE_REMOVED))
		check_isolated(check, node, state);
	check_divergence(check, node);
	check_serving(check, node, state);
	check_disk(check, node, check->facts != NULL && check->facts->short_of_room[index]);
	check_clock(check, node);
	if (node->images_held < node->images)
		check_add(check, FOR_DOCTOR, FINDING_WARN, CODE(image_not_copied),
			"has %" PRIu32 " of %" PRIu32 " images; other nodes serve the rest",
			node->images_held, node->images);
	check_leaving(check, node);
	/* Whatever makes the cluster unhealthy is named, unless the lack of a quorum explains it. */
	if (!node_class_of(node).is_healthy && check->list->count == first &&
		(check->has_quorum || !node_is(node, NODE_ISOLATED)))
		check_add(check, FOR_HEALTH, FINDING_BAD, CODE(node_not_ready), "node %s is %s",
			node->name, state);
	if (!node_is(node, NODE_OK))
		check_add(check, FOR_DOCTOR, FINDING_WARN, CODE(node_not_ready), "%s", state);
	if (check_add(check, FOR_DOCTOR, FINDING_OK, CODE(ok), "%s, %s", state, node->raft_role))
		check->list->count = first + 1;
}

void finding_conditions(const Pxe__Status *status, struct findings *list)
{
	char conditions[NODE_CONDITIONS_BYTES];

	for (size_t i = 0; i < status->n_nodes && !finding_is_out(status); i++) {
		const Pxe__NodeStatus *node = status->nodes[i];

		if (node_has_fault(node))
			finding_add(list, FINDING_WARN, "conditions",
				ABOUT("node", node->name, CODE(node_conditions)),
				"node %s has these conditions: %s", node->name,
				node_conditions_text(node, conditions));
	}
}

void check_node_service(struct check *check, const Pxe__NodeStatus *node)
{
	Pxe__ServiceMacLack lack = node->service_mac_lack;

	if (node->witness || node->segment[0] != '\0' || !node_is(node, NODE_OK))
		return;
	check_about(check, "node", node->name);
	if (!node->can_hold)
		check_add(check, FOR_DOCTOR, FINDING_WARN, CODE(service_not_ownable),
			"cannot own service addresses: pxed requires CAP_NET_ADMIN and a link; see its log: "
			"journalctl -u pxecluster");
	else if (node->unfiltered)
		check_add(check, FOR_DOCTOR, FINDING_WARN, CODE(service_unfiltered),
			"nftables rejects pxed's table, so if pxed dies, the kernel refuses clients of its "
			"service addresses for a second. Run modprobe nf_tables there; pxed retries every 10 s");
	else if (lack == PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_KERNEL)
		check_add(check, FOR_DOCTOR, FINDING_WARN, CODE(service_mac_unavailable),
			"service-mac=yes does not work there: nftables rejects the table; it requires Linux "
			"5.16 with nft_fib_netdev, and recent kernels refuse it in an unprivileged container");
	else if (lack == PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_NETWORK)
		check_add(check, FOR_DOCTOR, FINDING_WARN, CODE(service_mac_unavailable),
			"service-mac=yes does not work there: the network drops frames from a second MAC "
			"address. Turn off port security or the hypervisor's filter there, or run: pxectl cluster set "
			"service-mac=no");
	else if (lack == PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_UNTRIED)
		check_add(check, FOR_DOCTOR, FINDING_OK, CODE(ok),
			"service-mac=yes takes effect there a few seconds after all nodes are running");
}
