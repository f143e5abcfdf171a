/* sim_disaster.c: more is lost than the others can replace, or seems to be; and
 * who was given up comes back, with its disk as it was.
 *
 *   restore: a backup is taken; later all nodes are lost, and a new one begins from it
 *   left:    all but one lose power; that one goes on alone, new ones join it, and the old ones
 *            come back. Then once more, perhaps from one of these
 *   removed: one loses power, is removed by force, and comes back
 *   take_over: the same in a pair, whose running survivor declares the other node dead
 *
 * Who comes back has somebody in reach who can tell it, and nothing else happens for a moment: a
 * node that nobody can tell knows of nothing, which is why it is to be wiped. From then on it may
 * be killed and started as any other, and answers nobody.
 */
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_trace.h"

#define HUSH_US   (2 * (uint64_t)SIM_S)
#define TOLD_US   (1500 * SIM_MS) /* it is told within that, before it serves by itself */
#define AGAIN_US  (300 * SIM_MS)
#define GONE_US   (3 * (uint64_t)SIM_S) /* REPLICA_GONE_MS, and some more */
#define OLD_US    (5 * (uint64_t)SIM_S) /* of a backup: what was released since is others' */
#define WAKE_US   (5 * SIM_S)
#define STRIKES   2
#define JOINS_MAX 2

static uint64_t a_while(struct sim *sim)
{
	return sim_between(sim, 500, 12000) * (uint64_t)SIM_MS;
}

/* Leases that are not known run on. */
static void begin_anew(struct sim *sim, struct sim_node *node, unsigned joins)
{
	sim->strikes++;
	sim->forgets = true;
	sim->joins_due = joins;
	sim->options.heal_us += (sim->lease_max_s + 1) * (uint64_t)SIM_S;
	sim_post(sim, a_while(sim) / 4,
		&(struct sim_event){
			.kind = SIM_EVENT_START, .node = (uint16_t)node->at, .life = node->life});
}

static bool is_over(const struct sim *sim)
{
	return sim->strikes == STRIKES || sim->joins_due > 0 ||
	       sim->node_count + 1 + JOINS_MAX > SIM_NODES_MAX;
}

/* ---- backups */

/* Machines that were off want what they had, and others may have got it since the backup. */
static void wake_all(struct sim *sim)
{
	for (unsigned i = 0; i < sim->client_count; i++)
		sim_client_on(sim, &sim->client[i], 1 + sim_random(sim, WAKE_US));
}

void sim_disaster_restore(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);

	if (is_over(sim))
		return;
	if (sim->backup == NULL) {
		if (leader != NULL)
			sim_offline_backup(leader);
		sim->backup_us = sim->now_us;
		return;
	}
	if (sim->now_us - sim->backup_us < OLD_US)
		return;
	for (unsigned i = 0; i < sim->node_count; i++)
		if (!sim->node[i].gone)
			sim_node_destroy(&sim->node[i]);
	sim_check_forget_told(sim);
	begin_anew(sim, sim_offline_restore(sim), sim_random(sim, JOINS_MAX + 1));
	sim_offline_forget(sim);
	wake_all(sim);
}

/* ---- who comes back */

/* Will it know the other one when it has started again? One that was removed stays connected for a
 * moment only. */
static bool will_know(const struct sim_node *node, const struct sim_node *other)
{
	return sim_net_knows(node, other) &&
	       (!other->leaving || model_member(replica_model(node->replica), other->id) != NULL);
}

static void lose_power(struct sim_node *node, uint64_t back_us)
{
	struct sim *sim = node->sim;

	if (!node->up) {
		sim_node_destroy(node);
		return;
	}
	node->epoch = replica_epoch(node->replica);
	node->knew = 0;
	for (unsigned i = 0; i < sim->node_count; i++)
		if (will_know(node, &sim->node[i]))
			node->knew |= UINT32_C(1) << i;
	sim_node_crash(node, true, 0, "power, and given up");
	node->gone = node->returns = true;
	node->told_us = 0;
	sim_post(sim, back_us,
		&(struct sim_event){.kind = SIM_EVENT_RETURN, .node = (uint16_t)node->at});
}

/* Will this one tell the node that the cluster goes on without it: by its epoch, or by refusing its
 * key? */
static bool is_teller(const struct sim_node *other, const struct sim_node *node)
{
	const struct sim *sim = node->sim;
	struct replica_view view;

	if (other == node || !sim_node_runs(other) || sim->cut[other->at][node->at] ||
		sim->cut[node->at][other->at] || (node->knew >> other->at & 1) == 0)
		return false;
	replica_get_view(other->replica, &view);
	if (node->leaving)
		return !other->former && view.has_quorum &&
		       model_member(replica_model(other->replica), node->id) == NULL;
	return sim_net_knows(other, node) &&
	       (view.left_behind || replica_epoch(other->replica) > node->epoch);
}

void sim_disaster_return(struct sim_node *node)
{
	struct sim *sim = node->sim;
	bool is_told = false;

	for (unsigned i = 0; i < sim->node_count; i++)
		is_told = is_told || is_teller(&sim->node[i], node);
	if (!node->returns)
		return;
	if (!is_told)
		node->told_us = 0;
	else if (node->told_us == 0)
		node->told_us = sim->now_us;
	if (!is_told || (node->leaving && sim->now_us - node->told_us < GONE_US)) {
		sim_post(sim, AGAIN_US,
			&(struct sim_event){.kind = SIM_EVENT_RETURN, .node = (uint16_t)node->at});
		return;
	}
	node->gone = node->returns = false;
	node->former = true;
	node->returned_us = sim->now_us;
	sim->hushed_until_us = sim->now_us + HUSH_US;
	sim->counts.returns++;
	sim_post(sim, 1,
		&(struct sim_event){
			.kind = SIM_EVENT_START, .node = (uint16_t)node->at, .life = node->life});
}

void sim_disaster_on_answer(struct sim_node *node)
{
	if (node->former && node->sim->now_us - node->returned_us > TOLD_US)
		sim_fail(node->sim, SIM_CONTRACT,
			"node %u answers a client, and the cluster went on without it",
			node->at + 1);
}

/* ---- recoveries */

static struct sim_node *pick_survivor(struct sim *sim)
{
	unsigned first = sim_random(sim, sim->node_count);

	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[(first + i) % sim->node_count];

		if (sim_offline_may_recover(node))
			return node;
	}
	return NULL;
}

void sim_disaster_left(struct sim *sim)
{
	struct sim_node *survivor = pick_survivor(sim);
	bool knows_all = survivor != NULL && !survivor->former;
	uint64_t back_us = a_while(sim);

	if (survivor == NULL || is_over(sim))
		return;
	sim_node_crash(survivor, false, 0, "stop, to go on alone");
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *other = &sim->node[i];

		if (other == survivor || other->gone)
			continue;
		knows_all = knows_all && !sim_offline_is_behind(survivor, other);
		lose_power(other, back_us + sim_random(sim, 300 * SIM_MS));
	}
	if (!knows_all)
		sim_check_forget_told(sim);
	survivor->former = false;
	sim_offline_recover(survivor);
	begin_anew(sim, survivor, 1 + sim_random(sim, JOINS_MAX));
}

/* ---- removals by force */

void sim_disaster_removed(struct sim *sim)
{
	struct sim_node *node = &sim->node[sim_random(sim, sim->node_count)];

	if (node->former || node->gone || !node->up || node->leaving ||
		!sim_fault_may_lose_one(sim))
		return;
	lose_power(node, a_while(sim));
	sim_operator_remove(sim, node, true);
	sim->joins_due++;
}

/* ---- pairs */

void sim_disaster_lose_partner(struct sim *sim)
{
	struct sim_node *survivor = pick_survivor(sim), *partner = NULL;

	if (survivor == NULL || survivor->former || sim->recovered || is_over(sim))
		return;
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[i];

		if (node == survivor || node->gone || node->former)
			continue;
		if (partner != NULL || node->leaving)
			return;
		partner = node;
	}
	if (partner == NULL || replica_partner(survivor->replica) == NULL)
		return;
	sim->recovered = true;
	sim->survivor = survivor;
	lose_power(partner, a_while(sim));
}

/* If the survivor is not sure to have all entries, as during a change of members, it must be recovered. */
void sim_disaster_take_over(struct sim *sim)
{
	struct sim_node *node = sim->survivor;

	if (node == NULL || !sim_node_runs(node) || sim->now_us < sim->hushed_until_us)
		return;
	if (replica_partner(node->replica) == NULL) {
		sim_node_crash(node, false, 0, "stop, to go on alone");
		sim_check_forget_told(sim);
		sim_offline_recover(node);
		begin_anew(sim, node, 1);
	} else if (replica_take_over(node->replica)) {
		sim_trace(sim, SIM_TRACE_PHASE, (int)node->at, -1, 0, 0, "takes over");
		sim->counts.take_overs++;
		sim->took_over_us = sim->now_us;
		if (replica_has_rebooted(node->kv, &node->env))
			sim_erase_on_disaster(sim);
		sim->joins_due = 1;
		sim_node_turn(node);
		/* The operator gets a reply only when the change is on the disk. */
		sim_run_until(sim, sim->now_us + SIM_S);
		if (!node->up || replica_partner(node->replica) != NULL) {
			sim->joins_due = 0;
			return;
		}
	} else {
		return;
	}
	sim->survivor = NULL;
}
