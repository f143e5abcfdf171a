/* sim_fault.c: the chaos: one draw after another, by the weights of struct
 * sim_chaos; and its end. */
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_damage.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_trace.h"

#include "store/replica/replica_impl.h"

#include <stddef.h>

#define DAY_MS  86400000
#define FLAP_MS 600

static struct sim_node *pick_node(struct sim *sim)
{
	unsigned first = sim_random(sim, sim->node_count);

	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[(first + i) % sim->node_count];

		if (!node->gone)
			return node;
	}
	return &sim->node[0];
}

static uint64_t some_time(struct sim *sim)
{
	unsigned longest_ms = sim_chance(sim, 700) ? 1500 : 9000;

	return sim_between(sim, 100, longest_ms) * (uint64_t)SIM_MS;
}

/* ---- nodes */

static void fault_crash(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	sim_node_crash(node, false, some_time(sim), "kill -9");
}

static void fault_power(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	sim_node_crash(node, true, 1000 * SIM_MS + some_time(sim), "power");
}

static void fault_blackout(struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count; i++)
		sim_node_crash(&sim->node[i], true, 500 * SIM_MS + some_time(sim), "power of all");
}

static void fault_pause(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	sim_node_pause(node, sim_vary_pause_us(sim, some_time(sim)));
	sim_vary_links_down(node);
}

static void fault_sleep(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	/* Its wall clock tells of it, if that can be believed. A service address stays on its
	 * interface for as long as before. */
	if (!node->wall_synchronised || sim->service_count > 0)
		return;
	uint64_t usual_us = sim_between(sim, 300, 12000) * (uint64_t)SIM_MS;
	sim_node_freeze(node, sim_vary_pause_us(sim, usual_us));
	sim_vary_links_down(node);
}

static void fault_stop(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	sim_address_busy(node);
	sim_node_stop(node, some_time(sim));
}

/* ---- links */

static uint32_t some_nodes(struct sim *sim)
{
	uint32_t all = (UINT32_C(1) << sim->node_count) - 1, nodes;

	if (sim_chance(sim, 400))
		return UINT32_C(1) << sim_random(sim, sim->node_count);
	nodes = (uint32_t)sim_random64(sim) & all;
	return nodes == all ? 1 : nodes;
}

static void fault_partition(struct sim *sim)
{
	uint32_t nodes = some_nodes(sim);

	sim_partition(sim, nodes, true, sim_chance(sim, 500), false);
}

static void fault_oneway(struct sim *sim)
{
	uint32_t nodes = some_nodes(sim);

	sim_partition(sim, nodes, true, sim_chance(sim, 200), true);
}

static void fault_segment(struct sim *sim)
{
	uint32_t nodes = some_nodes(sim);

	sim_partition(sim, nodes, false, true, sim_chance(sim, 300));
}

static void fault_heal(struct sim *sim)
{
	sim_heal_links(sim);
}

/* What is done when links are whole again, merging, returning, settling, is broken off. */
static void fault_flap(struct sim *sim)
{
	sim_heal_links(sim);
	sim_post(sim, 1 + sim_random(sim, FLAP_MS * SIM_MS),
		&(struct sim_event){.kind = SIM_EVENT_RECUT});
}

void sim_fault_recut(struct sim *sim)
{
	if (sim->chaotic && sim->now_us >= sim->hushed_until_us)
		fault_partition(sim);
}

/* ---- clocks */

static void fault_clock_step(struct sim *sim)
{
	static const int step_ms[] = {10000, -10000, 3000, -3000, DAY_MS, -DAY_MS};

	/* One clock at a time is wrong, and none of a node that goes on alone: a majority of them
	 * tells the time after a blackout. */
	if (sim->recovered)
		return;
	for (unsigned i = 0; i < sim->node_count; i++)
		if (!sim->node[i].wall_synchronised && !sim->node[i].gone)
			return;
	struct sim_node *node = pick_node(sim);
	if (node->thaw_us > sim->now_us)
		return; /* nobody sets the clock of a machine that stands still */
	sim_node_set_wall(
		node, step_ms[sim_random(sim, sizeof step_ms / sizeof step_ms[0])], false);
}

static void fault_clock_back(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	if (node->thaw_us <= sim->now_us)
		sim_node_set_wall(node, (int64_t)sim_random(sim, 1800) - 900, true);
}

/* ---- disks */

static void fault_disk_slow(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	node->disk_us = sim_chance(sim, 500) ? 500 : sim_between(sim, 1000, 150000);
	sim_trace(sim, SIM_TRACE_DISK, (int)node->at, -1, 0, node->disk_us, "us a sync");
}

static void fault_disk_fail(struct sim *sim)
{
	pick_node(sim)->disk_fail = true;
}

static void fault_disk_short(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	node->disk_short = !node->disk_short;
	sim_trace(
		sim, SIM_TRACE_DISK, (int)node->at, -1, 0, 0, node->disk_short ? "short" : "room");
}

/* ---- members: those that go are replaced, and no majority is destroyed */

const struct raft_conf *sim_fault_committed_conf(const struct sim_node *node)
{
	const struct raft *raft = &node->replica->raft;
	const bool has_newer = raft->conf_count == 2 && raft->conf[1].index <= raft->commit;

	return &raft->conf[has_newer].conf;
}

bool sim_fault_may_lose_one(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);
	struct replica_view view;
	unsigned voters = 0, serving = 0;

	if (leader == NULL || sim->node_count + 1 >= SIM_NODES_MAX ||
		sim_damage_victim(sim) != NULL)
		return false;
	replica_get_view(leader->replica, &view);
	for (unsigned i = 0; i < view.member_count; i++) {
		const struct sim_node *node = sim_node_of_id(sim, view.member[i].id);
		bool stays = node != NULL && !node->leaving && !node->gone;

		if (!stays || !view.member[i].live)
			return false;
		/* The entry that gives a member its vote may be lost with the leader. */
		const bool votes = view.member[i].voter &&
				   raft_conf_is_voter(sim_fault_committed_conf(leader), node->id);

		voters += votes;
		serving += votes && !node->witness;
	}
	for (unsigned i = 0; i < sim->node_count; i++)
		if (sim->node[i].leaving &&
			model_member(replica_model(leader->replica), sim->node[i].id) != NULL)
			return false;
	return voters >= 3 && serving >= 2;
}

static void fault_wipe(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	if (!sim_fault_may_lose_one(sim) || node->leaving)
		return;
	sim_node_destroy(node);
	sim_operator_remove(sim, node, true);
	sim->joins_due++;
}

static void fault_remove(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	if (!sim_fault_may_lose_one(sim) || node->leaving)
		return;
	sim_operator_remove(sim, node, false);
	sim->joins_due++;
}

static void fault_demote(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	sim_operator_member(sim, node,
		sim_chance(sim, 500) ? PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE
				     : PXE__MEMBER_MODE__MEMBER_MODE_PROMOTE);
}

static void fault_drain(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	sim_address_busy(node);
	sim_operator_member(sim, node,
		sim_chance(sim, 500) ? PXE__MEMBER_MODE__MEMBER_MODE_DRAIN
				     : PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN);
}

static void fault_settings(struct sim *sim)
{
	if (!sim_address_toggle(sim))
		sim_operator_settings(sim);
}

static void fault_step_down(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);

	if (leader == NULL)
		return;
	replica_step_down(leader->replica);
	sim_node_turn(leader);
}

void sim_fault_recover(struct sim_node *node)
{
	struct sim *sim = node->sim;
	bool knows_all = true;

	if (sim->recovered || !sim_offline_may_recover(node) ||
		sim->node_count + 2 >= SIM_NODES_MAX)
		return;
	sim->recovered = sim->pools_changed = true;
	sim_node_crash(node, false, 0, "stop, to go on alone");
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *other = &sim->node[i];

		if (other == node || other->gone)
			continue;
		knows_all = knows_all && !sim_offline_is_behind(node, other);
		sim_node_destroy(other);
	}
	if (!knows_all) {
		sim_check_forget_told(sim);
		sim->forgets = true;
	}
	sim_offline_recover(node);
	sim->joins_due = 2;
	sim_post(sim, some_time(sim),
		&(struct sim_event){
			.kind = SIM_EVENT_START, .node = (uint16_t)node->at, .life = node->life});
}

static void fault_recover(struct sim *sim)
{
	sim_fault_recover(pick_node(sim));
}

static void fault_differ(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);

	sim_differ(sim, leader != NULL && sim_chance(sim, 400) ? leader : pick_node(sim));
}

static void fault_save(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);

	sim_revert_save(node);
	sim_clone(sim, node);
}

static void fault_revert(struct sim *sim)
{
	sim_revert(sim, pick_node(sim));
}

static void fault_version(struct sim *sim)
{
	sim_level_change(sim, pick_node(sim));
}

static void fault_raise(struct sim *sim)
{
	sim_level_raise(sim);
}

/* ---- clients */

static struct sim_client *pick_client(struct sim *sim)
{
	return &sim->client[sim_random(sim, sim->client_count)];
}

static void fault_client_move(struct sim *sim)
{
	struct sim_client *client = pick_client(sim);

	sim_client_move(sim, client, sim_random(sim, SIM_SIDES));
}

static void fault_client_off(struct sim *sim)
{
	struct sim_client *client = pick_client(sim);

	sim_client_off(sim, client);
	sim_client_on(sim, client, some_time(sim));
}

/* It is shut down in order: others may have its address soon. */
static void fault_client_leave(struct sim *sim)
{
	struct sim_client *client = pick_client(sim);

	sim_client_release(sim, client);
	sim_client_off(sim, client);
	sim_client_on(sim, client, sim_between(sim, 5, 20) * (uint64_t)SIM_S);
}

static void fault_crowd(struct sim *sim)
{
	for (unsigned i = 0; i < sim->client_count; i++) {
		sim_client_off(sim, &sim->client[i]);
		sim_client_on(sim, &sim->client[i], 1 + sim_random(sim, 200 * SIM_MS));
	}
}

static void fault_release(struct sim *sim)
{
	sim_client_release(sim, pick_client(sim));
}

/* ---- draws */

struct kind {
	size_t weight; /* offset in struct sim_chaos */
	void (*happen)(struct sim *sim);
	bool is_quiet; /* nodes go on as if nothing had happened */
};

#define FAULT(name)                                                                                \
	{                                                                                          \
		offsetof(struct sim_chaos, name), fault_##name, false                              \
	}
#define QUIET(name)                                                                                \
	{                                                                                          \
		offsetof(struct sim_chaos, name), fault_##name, true                               \
	}
static const struct kind kinds[] = {FAULT(crash), FAULT(power), FAULT(blackout), FAULT(pause),
	FAULT(stop), FAULT(partition), FAULT(oneway), QUIET(segment), FAULT(heal),
	QUIET(clock_step), QUIET(clock_back), FAULT(disk_slow), FAULT(disk_fail), FAULT(disk_short),
	FAULT(wipe), FAULT(remove), FAULT(demote), FAULT(drain), FAULT(step_down),
	QUIET(client_move), QUIET(client_off), QUIET(client_leave), QUIET(crowd), QUIET(release),
	FAULT(settings), FAULT(flap), FAULT(recover), FAULT(differ), FAULT(version), QUIET(raise),
	QUIET(save), FAULT(revert), FAULT(sleep),
	{offsetof(struct sim_chaos, clocks_wrong), sim_time_set_wrong, true},
	{offsetof(struct sim_chaos, clocks_right), sim_time_set_right, true},
	{offsetof(struct sim_chaos, clocks_restart), sim_time_restart_wrong, false},
	{offsetof(struct sim_chaos, damage), sim_damage_draw, false},
	{offsetof(struct sim_chaos, restore), sim_disaster_restore, false},
	{offsetof(struct sim_chaos, left), sim_disaster_left, false},
	{offsetof(struct sim_chaos, removed), sim_disaster_removed, false},
	{offsetof(struct sim_chaos, take_over), sim_disaster_lose_partner, false},
	{offsetof(struct sim_chaos, host), sim_operator_act, true},
	{offsetof(struct sim_chaos, pool), sim_operator_act, true},
	{offsetof(struct sim_chaos, free_lease), sim_operator_act, true}};
#define KINDS (sizeof kinds / sizeof kinds[0])

static unsigned weight_of(const struct sim *sim, const struct kind *kind)
{
	const char *chaos = (const char *)&sim->chaos;

	return *(const unsigned *)(const void *)(chaos + kind->weight);
}

static void draw(struct sim *sim)
{
	unsigned sum = 0, at;

	for (size_t i = 0; i < KINDS; i++)
		sum += weight_of(sim, &kinds[i]);
	at = sim_random(sim, sum);
	for (size_t i = 0; sum > 0 && i < KINDS; i++) {
		unsigned weight = weight_of(sim, &kinds[i]);

		if (at < weight) {
			kinds[i].happen(sim);
			if (!kinds[i].is_quiet)
				sim_takeover_unquiet(sim, sim->now_us);
			return;
		}
		at -= weight;
	}
}

void sim_fault_draw(struct sim *sim)
{
	unsigned gap_ms = sim->chaos.gap_ms;

	if (!sim->chaotic)
		return;
	if (sim->now_us >= sim->hushed_until_us && !sim_revert_waits(sim))
		draw(sim);
	sim_post(sim, (gap_ms / 4 + sim_random(sim, gap_ms * 3 / 2)) * (uint64_t)SIM_MS + 1,
		&(struct sim_event){.kind = SIM_EVENT_CHAOS});
}

/* ---- the end of it */

void sim_heal(struct sim *sim)
{
	sim_trace(sim, SIM_TRACE_PHASE, -1, -1, 0, 0, "the chaos ends");
	sim->chaotic = false;
	sim->healed_us = sim->now_us;
	sim_takeover_unquiet(sim, sim->now_us);
	sim_heal_links(sim);
	sim_firmware_remove(sim);
	sim->chaos.peer_loss_permille = sim->chaos.segment_loss_permille = 0;
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[i];

		if (node->gone)
			continue;
		node->disk_fail = node->disk_short = false;
		node->disk_us = 1000;
		sim_node_set_wall(node, (int64_t)sim_random(sim, 1800) - 900, true);
		if (node->up && node->paused_until_us > sim->now_us + SIM_S &&
			node->thaw_us <= sim->now_us)
			sim_node_pause(node, SIM_S);
		if (!node->up)
			sim_post(sim, 200 * SIM_MS,
				&(struct sim_event){.kind = SIM_EVENT_START,
					.node = (uint16_t)i,
					.life = node->life});
	}
}
