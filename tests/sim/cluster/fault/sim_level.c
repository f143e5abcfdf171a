/* sim_level.c: clusters of two versions: nodes go from one to the other and back
 * while others do not, until the state's level is raised for all. */
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_trace.h"

#include <string.h>

/* Restarted with it: in order, or not. */
static void put_version(struct sim_node *node, uint32_t level_max)
{
	struct sim *sim = node->sim;
	uint64_t away_us = sim_between(sim, 100, 1500) * (uint64_t)SIM_MS;

	node->level_max = level_max;
	sim_trace(sim, SIM_TRACE_PHASE, (int)node->at, -1, 0, level_max, "another version");
	if (sim_chance(sim, 600))
		sim_node_stop(node, away_us);
	else
		sim_node_crash(node, false, away_us, "kill -9, another version");
}

/* Back is the exception, and only while the cluster is as before. */
void sim_level_change(struct sim *sim, struct sim_node *node)
{
	bool is_new = node->level_max == state_level_max();

	if (!node->up ||
		(is_new && (model_state_level(replica_model(node->replica)) > sim->options.level ||
				   sim_chance(sim, 700))))
		return;
	put_version(node, is_new ? sim->options.level : state_level_max());
}

/* An operator does not wait a day. */
void sim_level_raise(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	struct duty_level level;

	if (leader == NULL)
		return;
	replica_get_level(leader->replica, &level);
	if (level.next == 0 || level.held_count > 0)
		return;
	raise.level = level.next;
	command.op_case = PXE__COMMAND__OP_LEVEL_RAISE;
	command.level_raise = &raise;
	sim->counts.raises++;
	sim_trace(sim, SIM_TRACE_PHASE, (int)leader->at, -1, 0, level.next, "the level is raised");
	(void)replica_propose(leader->replica, &command, 0, NULL, NULL);
	sim_node_turn(leader);
	/* An old program is put back just then: it meets the new level in the log. */
	struct sim_node *node = &sim->node[sim_random(sim, sim->node_count)];
	if (node->up && node != leader && sim_chance(sim, 300))
		put_version(node, sim->options.level);
}

void sim_level_on_unfit(struct sim_node *node)
{
	node->unfit = true;
}

/* Its process ends; the operator installs the version that the message names. */
void sim_level_turn_end(struct sim_node *node)
{
	if (!node->unfit)
		return;
	node->unfit = false;
	node->level_max = state_level_max();
	node->sim->counts.unfit++;
	sim_node_crash(node, false, 500 * SIM_MS, "a level that it does not know");
}
