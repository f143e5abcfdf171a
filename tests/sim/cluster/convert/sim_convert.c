/* The operator who installs the new program, and the faults that follow the steps of the conversion. */
#include "tests/sim/cluster/convert/sim_convert.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"

#include "proto/base/array.h"
#include "store/replica/replica_impl.h"

#define LATE_US  (72 * (uint64_t)SIM_S) /* the leader waits a minute for a silent voter */
#define AFTER_US (10 * (uint64_t)SIM_S) /* of chaos after the last installation */

/* In sim_event.life. */
enum action { SAVE, CROWD, INSTALL, GO_BACK, SWITCH_OFF, CUT_OFF, SWITCH_ON, HUSH, STRIKE };

static void post(struct sim_node *node, uint64_t after_us, enum action action)
{
	struct sim *sim = node->sim;

	sim_post(sim, after_us,
		&(struct sim_event){
			.kind = SIM_EVENT_CONVERT, .node = (uint16_t)node->at, .life = action});
	if (action != STRIKE && sim->conversion.end_us < sim->now_us + after_us + AFTER_US)
		sim->conversion.end_us = sim->now_us + after_us + AFTER_US;
}

/* ---- the operator */

/* The node is off or cut off while the others convert. Other faults pause, because every restart of a
 * leader would begin its minute again. */
static void plan_late(struct sim_node *node, uint64_t first_us, uint64_t last_us)
{
	struct sim *sim = node->sim;
	const uint64_t back_us = last_us + LATE_US;

	post(node, last_us, HUSH);
	if (sim_chance(sim, 300)) {
		post(node, last_us + 1, CUT_OFF);
	} else {
		post(node, first_us - sim_vary_time_us(sim, 2000), SWITCH_OFF);
		post(node, back_us, SWITCH_ON);
	}
	/* It may return with the old program. */
	post(node, back_us + (sim_chance(sim, 500) ? 0 : sim_vary_time_us(sim, 5000)), INSTALL);
}

void sim_convert_plan(struct sim *sim)
{
	const uint64_t first_us = sim_between(sim, 4000, 16000) * (uint64_t)SIM_MS;
	static const unsigned spreads_ms[] = {5, 40, 300, 6000};
	const unsigned spread_ms = spreads_ms[sim_random(sim, ARRAY_COUNT(spreads_ms))];
	const unsigned late = sim->node_count >= 3 && sim_chance(sim, 300)
				      ? sim_random(sim, sim->node_count)
				      : SIM_NODES_MAX;
	const bool has_long_tails = sim_chance(sim, 600);

	sim->conversion.format = STATE_LEVEL_MIN - sim_between(sim, 1, 2);
	sim->conversion.strikes = sim_random(sim, 6);
	if (sim->erase == NULL && sim_chance(sim, 700))
		post(&sim->node[0], first_us - sim_between(sim, 10, 80) * SIM_MS, CROWD);
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[i];
		const uint64_t at_us = first_us + sim_random(sim, spread_ms * SIM_MS);

		if (i == late) {
			plan_late(node, first_us, first_us + spread_ms * SIM_MS);
			continue;
		}
		post(node, at_us, INSTALL);
		if (late == SIM_NODES_MAX && sim_chance(sim, 100)) {
			const uint64_t back_us = at_us + sim_between(sim, 500, 4000) * SIM_MS;

			post(node, back_us, GO_BACK);
			post(node, back_us + sim_between(sim, 500, 4000) * SIM_MS, INSTALL);
		} else if (has_long_tails) {
			post(node, first_us - sim_between(sim, 1, 3500) * SIM_MS, SAVE);
		}
	}
}

/* A node that is killed has stored less than it has applied. */
static void install(struct sim_node *node, uint32_t level_max)
{
	struct sim *sim = node->sim;
	const uint64_t away_us = sim_between(sim, 100, 1500) * (uint64_t)SIM_MS;

	if (node->level_max == level_max)
		return;
	node->level_max = level_max;
	if (sim_node_runs(node) && sim_chance(sim, 250))
		sim_node_stop(node, away_us);
	else
		sim_node_crash(node, sim_chance(sim, 200), away_us, "another version");
}

/* The state is stored within milliseconds, so only a busy cluster leaves a tail by itself. */
static void crowd(struct sim *sim)
{
	for (unsigned i = 0; i < sim->client_count; i++) {
		sim_client_off(sim, &sim->client[i]);
		sim_client_on(sim, &sim->client[i], 1 + sim_random(sim, 100 * SIM_MS));
	}
	sim_operator_act(sim);
}

static void switch_on(struct sim_node *node)
{
	node->stays_off = false;
	sim_post(node->sim, 1,
		&(struct sim_event){
			.kind = SIM_EVENT_START, .node = (uint16_t)node->at, .life = node->life});
}

/* ---- faults */

/* A recovery converts on the survivor, so the rules for the nodes' conversion end with it. */
static void recover(struct sim *sim)
{
	struct sim_node *node = &sim->node[sim_random(sim, sim->node_count)];

	if (!node->up || model_state_level(replica_model(node->replica)) == STATE_LEVEL_MIN ||
		node->level_max == STATE_LEVEL_MIN)
		return;
	sim_fault_recover(node);
	if (sim->recovered)
		sim->conversion.format = 0;
}

static void strike(struct sim_node *node)
{
	struct sim *sim = node->sim;
	const unsigned kind = sim_random(sim, 11);

	if (!sim->chaotic)
		return;
	if (kind < 5)
		sim_node_crash(node, kind == 0, 100 * SIM_MS + sim_vary_time_us(sim, 6000),
			"after a step of the conversion");
	else if (kind < 9)
		sim_partition(sim, UINT32_C(1) << node->at, true, false, kind == 8);
	else if (kind == 9)
		recover(sim);
	else
		for (unsigned i = 0; i < sim->node_count; i++)
			sim_node_crash(&sim->node[i], true,
				500 * SIM_MS + sim_vary_time_us(sim, 3000), "power of all");
}

static void reach(struct sim_node *node, enum sim_convert_step step)
{
	struct sim *sim = node->sim;
	struct sim_conversion *conversion = &sim->conversion;

	if ((conversion->reached[node->at] >> step & 1) != 0)
		return;
	conversion->reached[node->at] |= (uint8_t)(1u << step);
	if (conversion->strikes == 0 || !sim_chance(sim, 250) ||
		(step == SIM_CONVERT_LEADS_OLD && sim->now_us < sim->hushed_until_us))
		return;
	conversion->strikes--;
	post(node, 1 + sim_random(sim, sim_chance(sim, 500) ? 300 : 20 * SIM_MS), STRIKE);
}

void sim_convert_on_event(struct sim *sim, const struct sim_event *event)
{
	struct sim_node *node = &sim->node[event->node];

	if (sim->recovered)
		return;
	switch ((enum action)event->life) {
	case SAVE: sim_disk_copy(&node->saved, &node->disk); break;
	case CROWD: crowd(sim); break;
	case INSTALL: install(node, state_level_max()); break;
	case GO_BACK:
		if (sim_convert_stored_level(node) <= STATE_LEVEL_MIN)
			install(node, STATE_LEVEL_MIN);
		break;
	case SWITCH_OFF:
		node->stays_off = true;
		sim_node_crash(node, true, 0, "until the others have converted");
		break;
	case CUT_OFF: sim_partition(sim, UINT32_C(1) << node->at, true, false, false); break;
	case SWITCH_ON: switch_on(node); break;
	case HUSH:
		sim_heal_links(sim);
		sim->hushed_until_us = sim->now_us + LATE_US;
		break;
	case STRIKE: strike(node); break;
	}
}

/* ---- the nodes */

void sim_convert_on_start(struct sim_node *node)
{
	struct sim_conversion *conversion = &node->sim->conversion;

	if (conversion->format == 0)
		return;
	const uint32_t stored = sim_convert_stored_level(node);
	const uint32_t label =
		node->level_max == STATE_LEVEL_MIN ? STATE_LEVEL_MIN : conversion->format;

	conversion->reached[node->at] = 0;
	if (stored > STATE_LEVEL_MIN || stored == label)
		return;
	sim_convert_rewind(node);
	sim_convert_relabel(node, label);
}

void sim_convert_on_turn(struct sim_node *node)
{
	const struct replica *r = node->replica;

	if (node->sim->conversion.format == 0 || model_state_level(r->model) == STATE_LEVEL_MIN)
		return;
	if (!migrate_is_needed(r->model)) {
		sim_convert_check_majority(node);
		reach(node,
			r->raft.role == RAFT_LEADER ? SIM_CONVERT_LEADS_NEW : SIM_CONVERT_STORED);
		return;
	}
	if (sim_convert_check_entry(node))
		reach(node, SIM_CONVERT_APPENDS);
	if (r->convert.converter != 0)
		reach(node, SIM_CONVERT_KNOWS);
	else if (r->raft.role == RAFT_LEADER)
		reach(node, SIM_CONVERT_LEADS_OLD);
}

void sim_convert_on_level(void *ctx, uint32_t level)
{
	struct sim_node *node = ctx;

	(void)level;
	if (node->sim->conversion.format == 0)
		return;
	sim_convert_check_write(node);
	reach(node, SIM_CONVERT_WRITES);
}
