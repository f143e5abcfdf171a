/* sim_switch.c: the mode `switches`: service addresses behind a data-centre switch.
 *
 * In most runs the switch answers probes from its cache. Each run then follows one of four scripts.
 * Besides the checks of sim_address.c and sim_takeover.c, no node may take an address while its port is
 * blocked, and neither a flapping node nor a rolling restart may move one five times in 180 s.
 */
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"

#include <string.h>

#define WINDOW_US (180 * (uint64_t)SIM_S)

void sim_switch_options(struct sim *sim, struct sim_options *options)
{
	(void)sim;
	options->hosts = 0;
}

void sim_switch_on_has(const struct sim_node *node, unsigned number)
{
	struct sim *sim = node->sim;
	struct sim_service *service = &sim->service[number];
	uint64_t *moved_us = service->moved_us;

	if ((sim->blocked_ports >> node->at & 1) != 0)
		sim_fail(sim, SIM_TWO_HOLDERS, "node %u takes address %u behind a blocked port",
			node->at + 1, number + 1);
	if (!sim->limits_moves || service->holder == 0 || service->holder == node->at + 1)
		return;
	if (moved_us[0] != 0 && sim->now_us - moved_us[0] < WINDOW_US)
		sim_fail(sim, SIM_NOT_ONE,
			"address %u moves five times in 180 s, so the switch suppresses it",
			number + 1);
	memmove(moved_us, moved_us + 1, (SIM_MOVES_MAX - 1) * sizeof *moved_us);
	moved_us[SIM_MOVES_MAX - 1] = sim->now_us;
}

static uint64_t between_us(struct sim *sim, unsigned min_ms, unsigned max_ms)
{
	return sim_between(sim, min_ms, max_ms) * (uint64_t)SIM_MS;
}

static void pass(struct sim *sim, unsigned min_ms, unsigned max_ms)
{
	sim_run_until(sim, sim->now_us + between_us(sim, min_ms, max_ms));
}

/* Mostly one that has an address. */
static struct sim_node *pick(struct sim *sim)
{
	struct sim_node *holder = sim_address_holder(sim, sim_random(sim, sim->service_count));

	return holder != NULL && sim_chance(sim, 800)
		       ? holder
		       : &sim->node[sim_random(sim, sim->node_count)];
}

static void restart(struct sim_node *node, uint64_t after_us)
{
	if (sim_chance(node->sim, 400))
		sim_node_stop(node, after_us);
	else
		sim_node_crash(node, sim_chance(node->sim, 500), after_us, "kill");
}

static void lose_owners(struct sim *sim)
{
	for (unsigned left = sim_between(sim, 1, 3); left > 0; left--) {
		struct sim_node *node = pick(sim);
		unsigned fault = sim_random(sim, 4);

		if (fault == 0)
			sim_partition(sim, UINT32_C(1) << node->at, true, false, false);
		else if (fault == 1)
			sim_node_pause(node, between_us(sim, 100, 8000));
		else
			restart(node, between_us(sim, 500, 12000));
		pass(sim, 1000, 9000);
		if (sim_chance(sim, 500))
			sim_heal_links(sim);
	}
}

/* Spanning tree listens and learns for up to 30 s after the node's link has come up. */
static void block_port(struct sim *sim)
{
	struct sim_node *node = pick(sim);

	sim->arp_passes = false;
	sim_node_crash(node, true, between_us(sim, 500, 4000), "power");
	/* A single node disturbs no owner, so it does not wait (address_link.c). */
	sim->blocked_ports = sim->node_count > 1 ? UINT32_C(1) << node->at : 0;
	sim_partition(sim, UINT32_C(1) << node->at, true, true, false);
	pass(sim, 4000, 30000);
	sim->blocked_ports = 0;
	sim_heal_links(sim);
	pass(sim, 0, 6000);
}

static void flap(struct sim *sim)
{
	struct sim_node *node = pick(sim);
	unsigned up_ms = sim_between(sim, 3000, 40000);

	sim->limits_moves = true;
	for (unsigned left = sim_between(sim, 3, 6); left > 0; left--) {
		uint64_t down_us = between_us(sim, 500, 6000);

		restart(node, down_us);
		sim_run_until(sim, sim->now_us + down_us);
		pass(sim, up_ms, up_ms + 2000);
	}
}

static void roll(struct sim *sim)
{
	unsigned first = sim_random(sim, sim->node_count), up_ms = sim_between(sim, 3000, 15000);

	sim->limits_moves = true;
	for (unsigned i = 0; i < sim->node_count; i++) {
		uint64_t down_us = between_us(sim, 200, 4000);

		sim_node_stop(&sim->node[(first + i) % sim->node_count], down_us);
		sim_run_until(sim, sim->now_us + down_us);
		pass(sim, up_ms, up_ms + 2000);
	}
}

void sim_switch_run(struct sim *sim)
{
	static void (*const scripts[])(struct sim * sim) = {lose_owners, block_port, flap, roll};

	sim->arp_cached = sim_chance(sim, 750);
	/* Heavy loss causes elections and moves of its own. */
	sim->chaos.peer_loss_permille = 0;
	for (unsigned i = 0; i < sim->client_count; i++)
		sim_client_on(sim, &sim->client[i], between_us(sim, 1, 20000));
	pass(sim, 3000, 14000);
	scripts[sim_random(sim, sizeof scripts / sizeof scripts[0])](sim);
	sim->limits_moves = false;
}
