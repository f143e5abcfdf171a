/* sim_revert.c: disks that go back in time: a machine gets back what its disk was
 * some time ago. It is to take what it lost from the others, and harm nobody meanwhile.
 *
 * Only who runs and knows better can tell it, so until it has been told, and has that on its disk,
 * the others stay as they are. From then on anything may happen.
 */
#include "store/replica/replica_impl.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include <stdlib.h>

void sim_revert_save(struct sim_node *node)
{
	if (!sim_node_runs(node))
		return;
	sim_trace(node->sim, SIM_TRACE_PHASE, (int)node->at, -1, 0, 0, "its disk is copied");
	sim_disk_copy(&node->saved, &node->disk);
	node->is_saved = true;
}

static void ignore_durable(void *ctx, uint64_t ticket)
{
	(void)ctx;
	(void)ticket;
}

static void ignore_alarm(void *ctx, const char *code, const char *text)
{
	(void)ctx;
	(void)code;
	(void)text;
}

/* Its disk is copied to another machine, which is given an address of its own and started: it must
 * be silent from its first turn on, with nobody there to tell it. Every second copy keeps the address,
 * and is fenced as node/failover/clone would do it. */
void sim_clone(struct sim *sim, const struct sim_node *node)
{
	static struct sim_node copy; /* never up: what it writes is there at once */
	const bool keeps_address = sim->counts.clones % 2 == 1;
	struct kv_config kv = {.ctx = &copy, .on_durable = ignore_durable};
	struct replica_config config = {.env = &copy.env,
		.self = node->id,
		.address = keeps_address ? NULL : "10.9.9.9:7440",
		.on_alarm = ignore_alarm};
	struct replica_view view;
	char error[200] = "";

	if (!node->up || node->gone || model_member(replica_model(node->replica), node->id) == NULL)
		return;
	copy = (struct sim_node){.sim = sim,
		.env = node->env,
		.at = node->at,
		.id = node->id,
		.boot_zero_us = node->boot_zero_us,
		.wall_synchronised = true};
	copy.env.ctx = &copy;
	sim_disk_copy(&copy.disk, &node->disk);
	if (kv_open(&kv, &copy.kv, error, sizeof error) != 0)
		abort();
	config.kv = copy.kv;
	if (replica_open(&config, NULL, &copy.replica, error, sizeof error) != 0)
		sim_fail(sim, SIM_CONTRACT, "a copy of node %u cannot start: %s", node->at + 1,
			error);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	bool has_others =
		model_members(replica_model(copy.replica), members, MODEL_MEMBERS_MAX) > 1;
	if (keeps_address)
		replica_set_copies(copy.replica, 1, 2, true);
	replica_tick(copy.replica);
	replica_turn_end(copy.replica);
	replica_get_view(copy.replica, &view);
	sim->counts.clones++;
	if ((has_others || keeps_address) && !replica_is_suspended(&view))
		sim_fail(sim, SIM_TWO_HOLDERS, "a copy of node %u on another machine serves",
			node->at + 1);
	replica_close(copy.replica);
	kv_close(copy.kv);
	sim_disk_clear(&copy.disk);
}

/* All run, hear each other and have the quorum. */
static bool all_is_well(struct sim *sim)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct replica_view view;

		if (sim->node[i].gone)
			continue;
		if (!sim_node_runs(&sim->node[i]) || sim->node[i].leaving)
			return false;
		replica_get_view(sim->node[i].replica, &view);
		if (!view.has_quorum || !view.fresh || replica_is_suspended(&view))
			return false;
		for (unsigned k = 0; k < view.member_count; k++)
			if (!view.member[k].live)
				return false;
	}
	return true;
}

void sim_revert(struct sim *sim, struct sim_node *node)
{
	if (!node->is_saved)
		return;
	sim_heal_links(sim);
	sim->reverted = node;
}

static void go_back(struct sim *sim, struct sim_node *node)
{
	struct replica_view view;

	replica_get_view(node->replica, &view);
	/* What it gave alone and told nobody yet is lost with its disk. */
	if (view.member_count < 2 || view.member[0].status.journal > 0)
		return;
	node->had = view.applied;
	sim->counts.reverts++;
	sim_node_crash(node, true, SIM_S + sim_random(sim, SIM_S), "its disk goes back");
	sim_disk_copy(&node->disk, &node->saved);
	node->is_saved = false;
}

bool sim_revert_waits(struct sim *sim)
{
	struct sim_node *node = sim->reverted;

	if (node == NULL)
		return false;
	if (node->is_saved && !node->gone && all_is_well(sim))
		go_back(sim, node);
	else if (node->gone || (node->up && !node->is_saved &&
				       (node->replica->raft.commit >= node->had ||
					       replica_disk_get_u64(node->kv, "owed") != 0)))
		sim->reverted = NULL;
	return sim->reverted != NULL;
}

/* ---- the mode `snapshots`: a node returns to any moment of a history of joins and removals */

#define PATIENCE_US (60 * (uint64_t)SIM_S)

struct history {
	struct sim_node *node;
	uint64_t snapshot_us;
	uint64_t incarnation, next_seq; /* in the node's memory at that time */
};

void sim_revert_options(struct sim *sim, struct sim_options *options)
{
	static const unsigned sizes[] = {1, 1, 2, 2, 3, 5};

	options->nodes = sizes[sim_random(sim, sizeof sizes / sizeof sizes[0])];
}

static void snapshot_if_due(struct sim *sim, struct history *history)
{
	struct sim_node *node = history->node;

	if (node->is_saved || !node->up || sim->now_us < history->snapshot_us)
		return;
	sim_revert_save(node);
	history->incarnation = node->replica->proposals.incarnation;
	history->next_seq = node->replica->proposals.next_seq;
}

static unsigned count_members(const struct sim *sim)
{
	unsigned count = 0;

	for (unsigned i = 0; i < sim->node_count; i++)
		count += !sim->node[i].gone;
	return count;
}

/* Also switches off the nodes whose removal has ended. */
static bool is_changing(struct sim *sim, void *ctx)
{
	struct history *history = ctx;
	struct replica_view view;

	snapshot_if_due(sim, history);
	for (unsigned i = 0; i < sim->node_count && history->node->up; i++)
		if (sim->node[i].leaving && !sim->node[i].gone &&
			replica_find_member(history->node->replica, sim->node[i].id) == NULL)
			sim_node_destroy(&sim->node[i]);
	if (!all_is_well(sim))
		return true;
	replica_get_view(history->node->replica, &view);
	for (unsigned i = 0; i < view.member_count; i++)
		if (!view.member[i].voter || view.member[i].status.journal > 0)
			return true;
	return view.member_count != count_members(sim);
}

static void settle(struct sim *sim, struct history *history, const char *after)
{
	for (unsigned steps = sim_between(sim, 50, 150); steps > 0; steps--) {
		snapshot_if_due(sim, history);
		sim_run_until(sim, sim->now_us + 10 * SIM_MS);
	}
	if (!sim_run_while(sim, sim->now_us + PATIENCE_US, is_changing, history))
		sim_fail(sim, SIM_STUCK, "not all nodes serve after %s", after);
}

static struct sim_node *pick_other(struct sim *sim, const struct sim_node *node)
{
	for (;;) {
		struct sim_node *other = &sim->node[sim_random(sim, sim->node_count)];

		if (other != node && !other->gone)
			return other;
	}
}

static bool refuses_take_over(struct sim *sim, void *ctx)
{
	(void)sim;
	return !replica_take_over(((struct sim_node *)ctx)->replica);
}

static void change_members(struct sim *sim, struct sim_node *node)
{
	const unsigned count = count_members(sim);

	if (count == 1 || (count < 5 && sim_chance(sim, 400))) {
		(void)sim_join(sim, node, false);
	} else if (replica_partner(node->replica) != NULL && sim_chance(sim, 500)) {
		sim_node_destroy(pick_other(sim, node));
		(void)sim_run_while(sim, sim->now_us + PATIENCE_US, refuses_take_over, node);
		sim->counts.take_overs++;
	} else {
		sim_operator_remove(sim, pick_other(sim, node), false);
	}
}

/* A member's records of the node are damaged, which the node must not believe. */
static void accuse(struct sim *sim, struct sim_node *node)
{
	struct replica_member *record =
		replica_find_member(pick_other(sim, node)->replica, node->id);
	const struct replica_member sound = *record;

	record->had |= UINT64_C(1) << sim_between(sim, 16, 40);
	record->receipt.newest.facts[sim_random(sim, 2)][sim_between(sim, 2, 5)] ^= 1;
	sim_run_until(sim, sim->now_us + SIM_S / 2);
	if (replica_rollback_is_silent(node->replica))
		sim_fail(sim, SIM_ALARM, "a wrong number has fenced node %u", node->at + 1);
	record->had = sound.had;
	record->receipt.newest = sound.receipt.newest;
	record->receipt.is_unsaved = true;
}

static void restore_snapshot(struct sim *sim, const struct history *history)
{
	struct sim_node *node = history->node;

	/* P12 requires a member that reaches the node, so none is paused while it starts. */
	sim->hushed_until_us = sim->now_us + 6 * (uint64_t)SIM_S;
	sim->counts.reverts++;
	sim_node_crash(node, true, 0, "its disk goes back");
	sim_disk_copy(&node->disk, &node->saved);
	sim_run_until(sim, sim->now_us + 2 * (uint64_t)SIM_S);
	if (sim_chance(sim, 300)) { /* the others must have their receipts on their disks */
		for (unsigned i = 0; i < sim->node_count; i++)
			sim_node_crash(&sim->node[i], false, SIM_S / 2, "kill -9");
		sim_run_until(sim, sim->now_us + SIM_S);
	}
	sim_node_start(node, NULL);
	if (sim_chance(sim, 300)) { /* as far as it matters to commands, a snapshot with memory */
		struct replica_proposals *proposals = &node->replica->proposals;

		proposals->incarnation = history->incarnation;
		proposals->oldest_seq = proposals->next_seq = history->next_seq;
	} else if (sim_chance(sim, 300)) {
		sim_run_until(sim, sim->now_us + sim_random(sim, SIM_S));
		sim_node_crash(node, false, SIM_S, "kill -9");
	}
}

void sim_revert_run(struct sim *sim)
{
	struct history history = {.node = &sim->node[sim_random(sim, sim->node_count)]};
	struct sim_node *node = history.node;
	const unsigned changes = sim_between(sim, 1, 5);
	const unsigned first_lost = sim_chance(sim, 500) ? 0 : sim_random(sim, changes);

	for (unsigned i = 0; i < sim->client_count; i++)
		sim_client_on(sim, &sim->client[i], 1 + sim_random(sim, 10 * SIM_S));
	sim->chaotic = true;
	sim->chaos.peer_loss_permille /= 10; /* the operator's commands are not repeated */
	sim_post(sim, 1, &(struct sim_event){.kind = SIM_EVENT_CHAOS});
	history.snapshot_us = UINT64_MAX;
	settle(sim, &history, "the setup");
	for (unsigned i = 0; i < changes || count_members(sim) == 1; i++) {
		if (i == first_lost)
			history.snapshot_us =
				sim->now_us +
				(sim_chance(sim, 500) ? 0 : sim_vary_time_us(sim, 400));
		snapshot_if_due(sim, &history);
		change_members(sim, node);
		if (sim_chance(sim, 200)) {
			settle(sim, &history, "a change of members");
			sim_node_crash(node, false, SIM_S / 2, "kill -9");
		}
		settle(sim, &history, "a change of members");
	}
	accuse(sim, node);
	settle(sim, &history, "a wrong number");
	const struct replica_proposals *proposals = &node->replica->proposals;
	const uint64_t incarnation = proposals->incarnation, next_seq = proposals->next_seq;

	restore_snapshot(sim, &history);
	settle(sim, &history, "a rollback");
	if (node->replica->proposals.incarnation <= incarnation && node->replica->raft.owed != 0 &&
		next_seq != history.next_seq)
		sim_fail(sim, SIM_CONTRACT, "node %u reuses the numbers of its commands",
			node->at + 1);
	sim_run_until(sim, sim->now_us + 3 * (uint64_t)SIM_S);
}
