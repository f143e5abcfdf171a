/* sim_takeover.c: service addresses as the machines on the link see them: how
 * long a take-over lasts, and that there is one.
 *
 * Measured: from what struck the holder (it died, stood still, was cut off) until another node has
 * the address, if nothing else happened to any node or link meanwhile.
 *
 * Demanded: when one node leads, a node that may have service addresses is in touch with it, and
 * nothing happens to any node or link for QUIET_US, then each is on exactly one entitled node by
 * then. And while a node runs without quorum, no address is without a holder for QUIET_US.
 */
#include "store/replica/replica.h"
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/sim.h"

#define QUIET_US    (5 * (uint64_t)SIM_S)
#define SURVIVED_US (500 * SIM_MS) /* who renews an address so long after a blow has stood it */

/* ---- blows */

void sim_takeover_unquiet(struct sim *sim, uint64_t until_us)
{
	if (until_us > sim->unquiet_us)
		sim->unquiet_us = until_us;
}

void sim_takeover_on_blow(struct sim *sim, uint32_t nodes)
{
	sim->blows++;
	sim_takeover_unquiet(sim, sim->now_us);
	for (unsigned n = 0; n < sim->service_count; n++) {
		struct sim_service *service = &sim->service[n];
		if (service->holder == 0 || (nodes >> (service->holder - 1) & 1) == 0)
			continue;
		service->struck_us = sim->now_us;
		service->struck_by = sim->blows;
	}
}

/* ---- take-overs */

static void count(struct sim *sim, uint64_t took_us)
{
	size_t bucket = (size_t)(took_us / (SIM_TAKEOVER_MS * SIM_MS));
	sim->counts.takeovers++;
	sim->counts.takeover[bucket < SIM_TAKEOVERS ? bucket : SIM_TAKEOVERS - 1]++;
	if (took_us > sim->counts.takeover_us_max)
		sim->counts.takeover_us_max = took_us;
}

void sim_takeover_on_has(struct sim_node *node, unsigned number, uint64_t gap_us)
{
	struct sim *sim = node->sim;
	struct sim_service *service = &sim->service[number];
	bool is_other = service->holder != node->at + 1;
	sim_convert_check_serves(node);
	if (is_other && service->struck_by != 0 && service->struck_by == sim->blows)
		count(sim, sim->now_us - service->struck_us);
	service->holder = node->at + 1;
	service->gap_us = gap_us;
	service->struck_by = 0;
}

void sim_takeover_on_renewed(struct sim_node *node, unsigned number)
{
	struct sim_service *service = &node->sim->service[number];
	if (service->holder == node->at + 1 &&
		node->sim->now_us - service->struck_us >= SURVIVED_US)
		service->struck_by = 0;
}

/* ---- somebody has it */

static bool is_converting(const struct sim_node *node)
{
	char text[REPLICA_CONVERT_TEXT_BYTES];

	return node->sim->options.converts && replica_convert_describe(node->replica, text);
}

static bool may_hold(const struct sim_node *node, const struct sim_node *leader)
{
	const Pxe__Member *member = model_member(replica_model(leader->replica), node->id);
	const struct sim *sim = node->sim;
	return sim_node_runs(node) && !is_converting(node) && !node->witness && !node->stopping &&
	       !node->disk_short && member != NULL &&
	       member->role == PXE__MEMBER_ROLE__MEMBER_FULL && !member->draining &&
	       !member->removing && !sim->cut[node->at][leader->at] &&
	       !sim->cut[leader->at][node->at];
}

static bool can_any(struct sim *sim, const struct sim_node *leader)
{
	for (unsigned i = 0; i < sim->node_count; i++)
		if (may_hold(&sim->node[i], leader))
			return true;
	return false;
}

/* The same node, in the same term, as at the last look. */
static bool still_leads(struct sim *sim, const struct sim_node *leader)
{
	struct replica_view view;
	uint64_t was = sim->quiet_leader;
	sim->quiet_leader = 0;
	if (leader == NULL)
		return false;
	replica_get_view(leader->replica, &view);
	sim->quiet_leader = view.term * SIM_NODES_MAX + leader->at;
	return sim->quiet_leader == was;
}

static void check_one(struct sim *sim, const struct model *model, unsigned number)
{
	struct sim_service *service = &sim->service[number];
	bool is_service = sim_address_is_service(sim, model, number);
	unsigned having = sim_address_count_entitled(sim, number);
	if (service->right_us < sim->unquiet_us)
		service->right_us = sim->unquiet_us;
	if (having == is_service)
		service->right_us = sim->now_us;
	else if (sim->now_us - service->right_us >= QUIET_US)
		sim_fail(sim, SIM_NOT_ONE,
			"address %u, %s, is on %u nodes, and nothing has happened for 5 s",
			number + 1,
			is_service ? "a service address" : "no service address any more", having);
}

static void check_without_quorum(struct sim_node *node)
{
	struct sim *sim = node->sim;
	bool is_alone = sim_node_runs(node) && node->can_hold && node->hold.old_since_ms != 0;
	for (unsigned n = 0; n < sim->service_count; n++) {
		uint64_t *since_us = &node->interface[n].missing_since_us;
		if (!is_alone || *since_us == 0 || sim_address_count(sim, n) > 0 ||
			!sim_address_is_service(sim, replica_model(node->replica), n))
			*since_us = sim->now_us;
		if (*since_us < sim->unquiet_us)
			*since_us = sim->unquiet_us;
		if (sim->now_us >= *since_us + QUIET_US)
			sim_fail(sim, SIM_NOT_ONE,
				"node %u runs without quorum, and no node has had address %u for 5 s",
				node->at + 1, n + 1);
	}
}

void sim_takeover_check(struct sim *sim)
{
	const struct sim_node *leader = sim_node_leader(sim);
	if (sim->service_count == 0)
		return;
	sim_address_check_alone(sim);
	for (unsigned i = 0; i < sim->node_count; i++)
		check_without_quorum(&sim->node[i]);
	bool is_due = still_leads(sim, leader) && !is_converting(leader) && !leader->disk_short &&
		      sim->now_us > sim->unquiet_us && can_any(sim, leader);
	for (unsigned n = 0; n < sim->service_count; n++)
		if (!is_due)
			sim->service[n].right_us = sim->now_us;
		else
			check_one(sim, replica_model(leader->replica), n);
	sim->counts.quiet_looks += is_due && sim->now_us - sim->unquiet_us >= QUIET_US;
}
