/* The mode `pair`: two servers that are apart for much longer than a lease and the MCLT together. Links
 * break again during merges, nodes restart without clocks, and members come and go. */
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_setup.h"

#include "store/model/lookup/lookup_agreement.h"

void sim_pair_options(struct sim *sim, struct sim_options *options)
{
	options->lease_s = 10;
	options->mclt_s = sim_between(sim, 4, 10);
	options->ipv6 = sim_chance(sim, 400);
	if (sim_chance(sim, 150))
		options->level = STATE_LEVEL_MIN;
}

static bool is_unpaired(struct sim *sim, void *ctx)
{
	(void)ctx;
	for (unsigned i = 0; i < sim->node_count; i++)
		if (model_partner(replica_model(sim->node[i].replica), sim->node[i].id) == 0)
			return true;
	return false;
}

void sim_pair_setup(struct sim *sim)
{
	if (sim->options.level != 0) {
		sim->chaos.version = 30;
		sim->chaos.raise = 20;
	}
	if (!sim_run_while(sim, sim->now_us + SIM_S, is_unpaired, NULL))
		sim_fail(sim, SIM_STUCK, "two voters do not become a pair");
}

static struct sim_node *pick_member(struct sim *sim, const struct model *model)
{
	struct sim_node *node = &sim->node[sim_random(sim, sim->node_count)];

	return !node->gone && !node->leaving && model_member(model, node->id) != NULL ? node : NULL;
}

/* From one member to two, from two to three, and back. Returns false if nothing was done. */
static bool change_members(struct sim *sim, struct sim_node *leader)
{
	const struct model *model = replica_model(leader->replica);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	const size_t count = model_members(model, members, MODEL_MEMBERS_MAX);
	struct sim_node *node = pick_member(sim, model);
	bool is_leaving = false;

	for (unsigned i = 0; i < sim->node_count; i++)
		is_leaving = is_leaving ||
			     (sim->node[i].leaving && model_member(model, sim->node[i].id) != NULL);
	if (node == NULL || is_leaving || sim->node_count + 2 >= SIM_NODES_MAX)
		return false;
	if (count == 1 || (count == 2 && sim_chance(sim, 700)))
		return sim_join(sim, leader, false) != NULL;
	if (sim_chance(sim, 200)) {
		sim_operator_member(sim, node,
			model_member(model, node->id)->standby
				? PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE
				: PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE);
		return true;
	}
	bool is_forced = sim_fault_may_lose_one(sim) && sim_chance(sim, 500);

	/* A demoted member may still vote, but the quorum must outlast its vote too. */
	for (size_t i = 0; i < count; i++)
		is_forced = is_forced && !members[i]->standby;

	if (is_forced)
		sim_node_destroy(node);
	sim_operator_remove(sim, node, is_forced);
	return true;
}

void sim_pair_act(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);

	if (leader == NULL || sim->survivor != NULL || sim->joins_due > 0 ||
		sim->options.seed % 2 == 0 || sim->now_us < sim->hushed_until_us ||
		!sim_chance(sim, 40))
		return;
	/* A partition interrupts the change at any of its steps. */
	if (change_members(sim, leader) && sim_chance(sim, 600))
		sim_post(sim, sim_vary_time_us(sim, 600),
			&(struct sim_event){.kind = SIM_EVENT_RECUT});
}
