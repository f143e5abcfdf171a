/* sim_time.c: clocks that are wrong by hours or years, on any number of nodes, and
 * the check that real time follows them once they are right (store/model/state/real_time.h). Days can
 * also pass in one step. */
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_trace.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define HOUR_MS INT64_C(3600000)
#define YEAR_MS (8766 * HOUR_MS)
/* The clocks are up to 0.9 s off, and a difference of 2 s from them is not corrected. */
#define ERROR_MAX_MS 4000

static int64_t wrong_offset_ms(struct sim *sim)
{
	const int64_t to_1970_ms = 1000 - (int64_t)(sim->epoch_ms + sim->now_us / SIM_MS);
	const int64_t offset_ms[] = {20000, -20000, 2 * HOUR_MS, -2 * HOUR_MS, YEAR_MS,
		-10 * YEAR_MS, to_1970_ms, 100 * YEAR_MS, 9000 * YEAR_MS};

	return offset_ms[sim_random(sim, sizeof offset_ms / sizeof offset_ms[0])];
}

static bool can_be_set(const struct sim_node *node)
{
	return !node->gone && node->thaw_us <= node->sim->now_us;
}

/* All nodes, or some, get the same wrong time. */
void sim_time_set_wrong(struct sim *sim)
{
	int64_t offset_ms = wrong_offset_ms(sim);
	unsigned permille = sim_chance(sim, 600) ? 1000 : 500;

	for (unsigned i = 0; i < sim->node_count; i++)
		if (can_be_set(&sim->node[i]) && sim_chance(sim, permille))
			sim_node_set_wall(&sim->node[i], offset_ms, false);
}

void sim_time_set_right(struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count; i++)
		if (can_be_set(&sim->node[i]) && sim_chance(sim, 800))
			sim_node_set_wall(
				&sim->node[i], (int64_t)sim_random(sim, 1800) - 900, true);
}

/* Most nodes end, and find wrong clocks when they start again. */
void sim_time_restart_wrong(struct sim *sim)
{
	bool loses_power = sim_chance(sim, 600);
	uint64_t down_us = sim_between(sim, 2000, 8000) * (uint64_t)SIM_MS;

	for (unsigned i = 0; i < sim->node_count; i++)
		if (sim_chance(sim, 850))
			sim_node_crash(&sim->node[i], loses_power,
				down_us + sim_random(sim, 2 * SIM_S), "restart with a wrong clock");
	sim_time_set_wrong(sim);
}

/* A time server would correct the drift of so long a time, so the monotonic clocks skip without any. */
void sim_time_skip(struct sim *sim, uint64_t for_us)
{
	sim_trace(sim, SIM_TRACE_PHASE, -1, -1, 0, for_us / SIM_MS / HOUR_MS, "hours pass");
	for (size_t i = 0; i < sim->event_count; i++)
		sim->event[i].at_us += for_us;
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[i];

		node->boot_zero_us +=
			(int64_t)for_us * node->drift_ppm / (1000000 + node->drift_ppm);
		node->paused_until_us = MAX(node->paused_until_us, sim->now_us) + for_us;
		node->up_since_us += for_us;
		node->look_us += for_us;
	}
	sim->now_us += for_us;
	sim->skipped_us += for_us;
}

const char *sim_time_missing(const struct sim *sim, char *ret_text, size_t text_bytes)
{
	int64_t true_ms = (int64_t)(sim->epoch_ms + sim->now_us / SIM_MS);

	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct sim_node *node = &sim->node[i];

		if (!node->up || node->gone || node->former || node->leaving)
			continue;
		int64_t error_ms = (int64_t)replica_real_ms(node->replica) - true_ms;
		if (llabs(error_ms) > ERROR_MAX_MS) {
			snprintf(ret_text, text_bytes,
				"the real time of node %u is off by %" PRId64 " ms", i + 1,
				error_ms);
			return ret_text;
		}
	}
	return NULL;
}
