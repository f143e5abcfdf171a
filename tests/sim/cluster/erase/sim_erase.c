/* sim_erase.c: a run of the modes `erase` and `erasetwo` [P10]. */
#include "tests/sim/cluster/erase/sim_erase.h"
#include "tests/sim/cluster/fault/sim_damage.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"

#include "proto/base/mem.h"

#include <stdlib.h>

#define BOOT_US    (15 * (uint64_t)SIM_S) /* every machine restarts within this time */
#define STEP_US    (100 * SIM_MS)
#define INSTALL_US (30 * (uint64_t)SIM_S) /* after the time that healing may take */

/* That of a failed run may still be referred to by what it left behind. */
void sim_erase_reset(struct sim *sim)
{
	if (sim->erase != NULL && sim->failure == SIM_OK) {
		sim_site_free(sim->erase->site);
		free(sim->erase->rollouts);
		free(sim->erase);
	}
	sim->erase = NULL;
}

void sim_erase_options(struct sim *sim, struct sim_options *options)
{
	options->hosts = 0;
	options->pool_size = 60;
	options->chaos_us = sim_between(sim, 15, 25) * (uint64_t)SIM_S;
}

/* The other checks assume that clocks, members and disasters do not go wrong in the same run, and
 * that a wrong clock is not the only one. A conversion keeps its members. */
static void draw_faults(struct sim *sim)
{
	struct sim_chaos *chaos = &sim->chaos;

	if (chaos->clocks_wrong > 0 || chaos->damage > 0 || sim->options.converts)
		return;
	switch (sim_random(sim, 6)) {
	case 0: chaos->recover = chaos->take_over = 4; break;
	case 1: chaos->restore = 12; break;
	case 2:
		chaos->clock_step = chaos->clock_back = chaos->sleep = sim->node_count > 1 ? 3 : 0;
		break;
	case 3: chaos->wipe = chaos->remove = 3; break;
	default: break;
	}
	sim->link_answers = chaos->restore > 0;
}

void sim_erase_setup(struct sim *sim, struct sim_rollouts *rollouts)
{
	sim->erase = mem_calloc(1, sizeof *sim->erase);
	sim->erase->rollouts = rollouts;
	draw_faults(sim);
	for (unsigned i = 0; i < sim->node_count; i++) {
		sim_http_start(&sim->node[i]);
		sim_bmc_start(&sim->node[i]);
	}
	sim_machine_setup(sim);
	sim_site_setup(sim);
}

/* Returns whether the operator is free. */
static bool poll_and_check(struct sim *sim)
{
	bool is_free = sim_site_poll(sim);

	if (is_free)
		sim_erase_check(sim);
	return is_free;
}

void sim_erase_act(struct sim *sim)
{
	if (poll_and_check(sim))
		sim_site_draw(sim);
}

void sim_erase_on_disaster(struct sim *sim)
{
	if (sim->erase == NULL)
		return;
	sim->erase->disaster_us = sim->now_us;
	sim_site_on_disaster(sim);
	if (sim->erase->rollouts != NULL)
		sim_rollout_on_disaster(sim);
}

/* A node that heals may have lost a result, so a running installation gets no further try. */
static bool healing_will_end_tries(struct sim *sim)
{
	return (sim->options.nodes + sim->options.witnesses == 2 || sim->options.retains_leases) &&
	       sim_damage_victim(sim) != NULL;
}

/* A step of the clocks may have been an outage, so it counts against an arming that precedes its correction. */
static bool time_will_be_corrected(const struct sim *sim)
{
	char text[100];

	return sim->chaos.clocks_wrong > 0 && sim_time_missing(sim, text, sizeof text) != NULL;
}

void sim_erase_finish(struct sim *sim)
{
	const struct sim_span *arming = NULL;
	unsigned machine = sim_random(sim, sim->client_count);

	sim_heal(sim);
	sim->erase->is_calm = true;
	/* A board that shares the UUID of another host must have started once before it is armed. */
	uint64_t from_us = sim->now_us + (sim_site_declares_uuid(sim, machine) ? BOOT_US : 0);
	uint64_t until_us = from_us + sim->options.heal_us + INSTALL_US;
	while (arming == NULL || !arming->is_shown_installed) {
		if (sim->now_us > until_us) {
			sim->failed_client = (int)machine;
			sim_fail(sim, SIM_STUCK, "machine %u is not installed after the chaos",
				machine);
		}
		sim_run_until(sim, sim->now_us + STEP_US);
		if (poll_and_check(sim) && arming == NULL && sim->now_us >= from_us &&
			!healing_will_end_tries(sim) && !time_will_be_corrected(sim))
			arming = sim_site_install(sim, machine);
	}
	for (unsigned i = 0; i < sim->client_count; i++)
		sim_machine_retire(sim, &sim->erase->machines[i]);
}
