/* sim_suspend.c: the mode `suspend`: the virtual machine of a node is paused with
 * its clocks, for milliseconds or for longer than a lease.
 *
 * Half of the clients have leases and are switched off when the pause begins. The other half take
 * over their addresses as these expire. When the machine resumes, the first half ask for their
 * former addresses, and the node's links to its peers return only after a further delay. In half of
 * the runs the node is cut off before its pause, and may have rejoined just before it.
 */
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"

#define SHORT_PAUSE_MS 20000
#define LONG_PAUSE_MS  40000
#define LINKS_MS       8000
/* A node whose wall clock stopped too cannot detect the pause. It waits 2.5 s for its peers, and
 * promises nothing if they stay away for longer (deploy/docs/stalled-nodes.md). */
#define UNSEEN_LINKS_MS 2500

void sim_suspend_options(struct sim *sim, struct sim_options *options)
{
	options->hosts = 0;
	options->lease_s = sim_between(sim, 10, 12);
	options->mclt_s = sim_between(sim, 3, 8);
}

static void switch_on(struct sim *sim, unsigned first, unsigned end, uint64_t within_us)
{
	for (unsigned i = first; i < end; i++)
		sim_client_on(sim, &sim->client[i], 1 + sim_random(sim, (unsigned)within_us));
}

static void suspend(struct sim_node *node, bool is_unseen)
{
	struct sim *sim = node->sim;
	uint64_t pause_us = sim_chance(sim, 600) ? sim_between(sim, SHORT_PAUSE_MS, LONG_PAUSE_MS) *
							   (uint64_t)SIM_MS
						 : sim_vary_time_us(sim, SHORT_PAUSE_MS);

	sim_node_freeze(node, pause_us);
	if (is_unseen)
		sim_node_set_wall(node, node->wall_offset_ms - (int64_t)(pause_us / SIM_MS), true);
	sim_partition(sim, UINT32_C(1) << node->at, true, false, false);
}

static void isolate_first(struct sim *sim, const struct sim_node *node)
{
	sim_partition(sim, UINT32_C(1) << node->at, true, false, false);
	sim_run_until(sim, sim->now_us + sim_between(sim, 500, 10000) * (uint64_t)SIM_MS);
	if (sim_chance(sim, 500))
		return;
	sim_heal_links(sim);
	sim_run_until(sim, sim->now_us + sim_vary_time_us(sim, 1000));
}

void sim_suspend_run(struct sim *sim)
{
	unsigned half = sim->client_count / 2;
	bool is_unseen = sim_chance(sim, 800);
	unsigned max_ms = is_unseen ? UNSEEN_LINKS_MS : LINKS_MS;
	uint64_t links_us = sim_chance(sim, 500) ? sim_vary_time_us(sim, max_ms)
						 : sim_random(sim, max_ms * SIM_MS);

	sim->link_answers = sim_chance(sim, 500);
	switch_on(sim, 0, half, 2 * SIM_S);
	sim_run_until(sim, sim->now_us + sim_between(sim, 3000, 6000) * (uint64_t)SIM_MS);
	struct sim_node *node = &sim->node[sim_random(sim, sim->node_count)];
	if (sim_chance(sim, 500))
		isolate_first(sim, node);
	suspend(node, is_unseen);
	for (unsigned i = 0; i < half; i++)
		sim_client_off(sim, &sim->client[i]);
	switch_on(sim, half, sim->client_count, 2 * SIM_S);
	sim_run_until(sim, node->thaw_us);
	switch_on(sim, 0, half, links_us + 200 * SIM_MS);
	sim_run_until(sim, sim->now_us + links_us);
	sim_heal_links(sim);
	/* The wall clock stays wrong until sim_heal(). */
	sim_run_until(sim, sim->now_us + sim_vary_time_us(sim, LINKS_MS));
}
