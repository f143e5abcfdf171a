/* sim_vary.c: timing that differs from seed to seed: link delays, the length of
 * pauses, how long a paused machine's links stay down, and the share of clients with firmware.
 *
 * Half of the seeds are varied. The others draw no random number here, so changes to this file do
 * not alter them.
 */
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"

#define SALT         UINT64_C(132409) /* keeps the older seeds of seeds.txt unvaried */
#define PAUSE_MAX_MS 16000
#define LINKS_MAX_MS 8000

static bool is_varied(uint64_t seed)
{
	uint64_t mixed = (seed ^ SALT) * UINT64_C(0x9e3779b97f4a7c15);

	return (mixed ^ mixed >> 32) * UINT64_C(0xbf58476d1ce4e5b9) >> 63 != 0;
}

uint64_t sim_vary_time_us(struct sim *sim, unsigned max_ms)
{
	unsigned halvings = sim_random(sim, 32 - (unsigned)__builtin_clz(max_ms));
	unsigned high_us = max_ms * SIM_MS >> halvings;

	return sim_between(sim, high_us / 2, high_us);
}

void sim_vary_links(struct sim *sim)
{
	sim->chaos.is_varied = is_varied(sim->options.seed);
	if (!sim->chaos.is_varied)
		return;
	sim->chaos.peer_delay_ms = 1 + (unsigned)(sim_vary_time_us(sim, 30) / SIM_MS);
	sim->chaos.segment_delay_ms = 1 + (unsigned)(sim_vary_time_us(sim, 30) / SIM_MS);
}

void sim_vary_clients(struct sim *sim)
{
	static const unsigned permille[] = {0, 200, 500, 1000};

	/* UEFI retransmits too seldom for the time limit of check_answers. */
	if (sim->chaos.is_varied && !sim->options.check_answers)
		sim_firmware_install(sim, permille[sim_random(sim, 4)], 500);
}

uint64_t sim_vary_pause_us(struct sim *sim, uint64_t usual_us)
{
	return sim->chaos.is_varied && sim_chance(sim, 600) ? sim_vary_time_us(sim, PAUSE_MAX_MS)
							    : usual_us;
}

void sim_vary_links_down(struct sim_node *node)
{
	struct sim *sim = node->sim;

	if (!sim->chaos.is_varied || node->paused_until_us <= sim->now_us || !sim_chance(sim, 500))
		return;
	sim_partition(sim, UINT32_C(1) << node->at, true, false, false);
	sim_post(sim, node->paused_until_us - sim->now_us + sim_vary_time_us(sim, LINKS_MAX_MS),
		&(struct sim_event){
			.kind = SIM_EVENT_LINKS_UP, .life = (uint32_t)sim->counts.partitions});
}

void sim_vary_on_links_up(struct sim *sim, uint32_t partition)
{
	/* A later partition has replaced this one, and lasts for its own time. */
	if (!sim->chaotic || partition != sim->counts.partitions)
		return;
	sim_heal_links(sim);
	sim_takeover_unquiet(sim, sim->now_us);
}
