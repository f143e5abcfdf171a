/* sim_progress.c: the mode `faults`: nodes that are half alive [P11].
 *
 * A round gives one or two nodes a fault. Some rounds end early or with a crash, to test the
 * transitions. The others last until the faults must be known, and then check that a faulty node is
 * out of service, that health reports it, and that a node may be stopped if health or drain say so.
 */
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_trace.h"

#include "node/manage/admin/status/admin_node_state.h"

#include <sys/param.h>

#define NOTICE_US  (10 * (uint64_t)SIM_S) /* a node's own fault */
#define HEALTH_US  (15 * (uint64_t)SIM_S)
#define SUCCESS_US (20 * (uint64_t)SIM_S) /* for a lease or a change; clients back off */
#define RETURN_US  (30 * (uint64_t)SIM_S)
#define FOREVER_US (300 * (uint64_t)SIM_S)

enum fault {
	FAULT_STALL,
	FAULT_SLOW,
	FAULT_READS,
	FAULT_HELD,
	FAULT_ONEWAY,
	FAULT_PARTIAL,
	FAULT_LOSS,
	FAULT_BUSY,      /* up to 600 ms for a write: no fault */
	FAULT_BORDERLINE /* only some writes are late, so only safety is checked */
};
static const char *const fault_names[] = {"the disk stalls", "slow disk", "reads hang",
	"the loop is held", "one-way link", "broken link", "loss", "busy disk", "borderline disk"};

/* The nodes of a status, as one node reports them. */
struct report {
	Pxe__Status status;
	Pxe__NodeStatus node[MODEL_MEMBERS_MAX], *list[MODEL_MEMBERS_MAX];
	struct admin_node_texts texts[MODEL_MEMBERS_MAX];
	struct replica_view view;
	bool is_healthy;
};

void sim_progress_options(struct sim *sim, struct sim_options *options)
{
	options->checks_progress = true;
	options->nodes = options->nodes == 1 && sim_chance(sim, 700) ? 3 : options->nodes;
	options->witnesses = options->nodes == 2 && sim_chance(sim, 300);
	options->subnets = 1;
	options->pool_size = 200;
	options->reserve_percent = 50;
}

void sim_progress_check(struct sim_node *node)
{
	uint64_t wait_us = node->read_hangs_us == 0 ? 0 : node->sim->now_us - node->read_hangs_us;
	/* Reads hang, fail at once, or find no file descriptor. */
	uint64_t kind = node->read_hangs_us / SIM_MS % 3;
	struct replica_signs signs = {.read_wait_ms = kind == 0 ? wait_us / SIM_MS : 0,
		.has_read_errors = kind == 1,
		.lacks_descriptors = kind == 2};

	replica_check_progress(node->replica, &signs);
}

static void run_for(struct sim *sim, uint64_t us)
{
	sim_run_until(sim, sim->now_us + us);
}

static struct sim_node *pick_node(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);

	return leader != NULL && sim_chance(sim, 300)
		       ? leader
		       : &sim->node[sim_random(sim, sim->node_count)];
}

/* ---- faults */

static void inject(struct sim_node *node, enum fault fault)
{
	struct sim *sim = node->sim;
	unsigned other = (node->at + 1 + sim_random(sim, sim->node_count - 1)) % sim->node_count;

	sim_trace(sim, SIM_TRACE_DISK, (int)node->at, -1, 0, other + 1, fault_names[fault]);
	switch (fault) {
	case FAULT_STALL: node->disk_stalled = true; break;
	case FAULT_SLOW: node->disk_us = sim_between(sim, 3600, 5000) * SIM_MS; break;
	case FAULT_READS: node->read_hangs_us = sim->now_us; break;
	case FAULT_HELD: sim_node_pause(node, FOREVER_US); break;
	case FAULT_ONEWAY: sim_link_cut(sim, node->at, other, true); break;
	case FAULT_PARTIAL:
		sim_link_cut(sim, node->at, other, true);
		sim_link_cut(sim, other, node->at, true);
		break;
	case FAULT_LOSS: node->loss_permille = 200; break;
	case FAULT_BUSY: node->disk_us = sim_between(sim, 100, 400) * SIM_MS; break;
	case FAULT_BORDERLINE: node->disk_us = sim_between(sim, 800, 2500) * SIM_MS; break;
	}
}

static void repair(struct sim *sim)
{
	sim_heal_links(sim);
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[i];

		node->disk_stalled = false;
		node->disk_us = 1000;
		node->read_hangs_us = 0;
		node->loss_permille = 0;
		if (node->up && !sim_node_runs(node))
			sim_node_pause(node, SIM_MS);
		if (!node->up)
			sim_post(sim, 200 * SIM_MS,
				&(struct sim_event){.kind = SIM_EVENT_START,
					.node = (uint16_t)i,
					.life = node->life});
	}
}

/* ---- what the operator sees */

/* The real status has further reasons not to be healthy, so this claims more than it does. */
static void get_report(struct sim_node *node, struct report *report)
{
	const struct model *model = replica_model(node->replica);

	replica_get_view(node->replica, &report->view);
	pxe__status__init(&report->status);
	report->status.nodes = report->list;
	report->status.n_nodes = report->view.member_count;
	report->is_healthy = report->view.has_quorum;
	for (unsigned i = 0; i < report->view.member_count; i++) {
		const struct replica_member_view *seen = &report->view.member[i];
		Pxe__NodeStatus *shown = report->list[i] = &report->node[i];

		pxe__node_status__init(shown);
		shown->isolated = seen->status.isolated;
		admin_node_state_fill(model, &report->view, seen, &report->texts[i], shown);
		report->is_healthy = report->is_healthy && node_class_of(shown).is_healthy;
	}
}

static bool says_healthy(struct sim_node *node)
{
	struct report report;

	if (!sim_node_runs(node))
		return false;
	get_report(node, &report);
	return report.is_healthy;
}

static bool says_safe_to_stop(struct sim_node *node)
{
	struct report report;

	if (!sim_node_runs(node))
		return false;
	get_report(node, &report);
	return node_others_commit(&report.status, node->name);
}

/* ---- what must succeed */

static bool is_unbound(struct sim *sim, void *client)
{
	return !sim_client_is_bound(sim, client);
}

static struct sim_client *expect_lease(struct sim *sim, const char *when)
{
	struct sim_client *client = sim_client_new(sim, 0);

	client->strays = false;
	sim_client_on(sim, client, 1);
	if (!sim_run_while(sim, sim->now_us + SUCCESS_US, is_unbound, client))
		sim_fail(sim, SIM_HALF_ALIVE, "client %u gets no lease %s", client->at, when);
	return client;
}

static void on_changed(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct sim *sim = ctx;

	(void)result;
	sim->changes += outcome == REPLICA_APPLIED;
}

/* As pxectl, which tries one node after the other. A sweep is a change like any other to Raft. */
static void expect_change(struct sim *sim, const char *when)
{
	uint64_t until_us = sim->now_us + SUCCESS_US, before = sim->changes;

	for (unsigned i = 0; sim->changes == before; i++) {
		struct sim_node *node = &sim->node[i % sim->node_count];
		Pxe__Sweep sweep = PXE__SWEEP__INIT;
		Pxe__Command command = PXE__COMMAND__INIT;

		if (sim->now_us > until_us)
			sim_fail(sim, SIM_HALF_ALIVE, "no change is committed %s", when);
		command.op_case = PXE__COMMAND__OP_SWEEP;
		command.sweep = &sweep;
		if (sim_node_runs(node)) {
			(void)replica_propose(node->replica, &command, 0, on_changed, sim);
			sim_node_turn(node);
		}
		run_for(sim, 200 * SIM_MS);
	}
}

static void stop_if_allowed(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);
	bool is_healthy = sim->node_count >= 3 && says_healthy(pick_node(sim));
	const char *when = is_healthy ? "after a stop in a healthy cluster" : "after a safe stop";

	if (!is_healthy && !says_safe_to_stop(node))
		return;
	sim_node_crash(node, false, 0, "it may be stopped");
	expect_lease(sim, when);
	expect_change(sim, when);
}

/* ---- rounds */

static void expect_out_of_service(struct sim_node *node, enum fault fault)
{
	struct sim *sim = node->sim;
	struct replica_view view;

	if (sim->options.nodes == 1)
		return;
	replica_get_view(node->replica, &view);
	if (fault <= FAULT_READS && (!FITNESS_HAS(view.fitness, WITHDRAWN) ||
					    sim_address_any(node) || sim_node_leader(sim) == node))
		sim_fail(sim, SIM_HALF_ALIVE, "node %u is still in service: %s", node->at + 1,
			fault_names[fault]);
	expect_lease(sim, "beside one faulty node");
}

/* A node leaves its work only to one that does it better. */
static void expect_sound_heir(struct sim *sim)
{
	enum fitness_rank best_withdrawn = FITNESS_FENCED, best_serving = FITNESS_FENCED;
	bool has_withdrawn = false;

	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct replica *replica = sim->node[i].replica;
		struct replica_view view;

		replica_get_view(replica, &view);
		if (FITNESS_HAS(view.fitness, WITHDRAWN)) {
			has_withdrawn = true;
			best_withdrawn = MIN(best_withdrawn, view.fitness.rank);
		} else if (model_member(replica_model(replica), view.self)->role ==
			   PXE__MEMBER_ROLE__MEMBER_FULL) {
			if (!replica_has_fault(&view.member[0]))
				return;
			best_serving = MIN(best_serving, view.fitness.rank);
		}
	}
	if (has_withdrawn && best_serving >= best_withdrawn)
		sim_fail(sim, SIM_HALF_ALIVE, "a node has withdrawn, although no other is better");
}

static void expect_reported(struct sim *sim, enum fault fault)
{
	bool is_of_links = fault >= FAULT_ONEWAY;

	if (fault >= FAULT_BUSY || (is_of_links && sim->node_count == 1))
		return;
	for (unsigned i = 0; i < sim->node_count && fault != FAULT_LOSS; i++)
		if (says_healthy(&sim->node[i]))
			sim_fail(sim, SIM_HALF_ALIVE, "node %u says healthy: %s", i + 1,
				fault_names[fault]);
}

static bool is_unhealthy(struct sim *sim, void *ctx)
{
	(void)ctx;
	for (unsigned i = 0; i < sim->node_count; i++)
		if (!says_healthy(&sim->node[i]))
			return true;
	return false;
}

static void expect_return(struct sim *sim)
{
	repair(sim);
	if (!sim_run_while(sim, sim->now_us + RETURN_US, is_unhealthy, NULL))
		sim_fail(sim, SIM_HALF_ALIVE, "the cluster does not become healthy again");
}

static void run_round(struct sim *sim)
{
	struct sim_node *node = pick_node(sim);
	enum fault fault = sim_random(sim, FAULT_BORDERLINE + 1), second = fault;
	bool is_single = sim_chance(sim, 600);
	uint64_t began_us = sim->now_us;

	inject(node, fault);
	if (!is_single) {
		second = sim_chance(sim, 300) ? fault : sim_random(sim, FAULT_BORDERLINE + 1);
		inject(pick_node(sim), second);
	}
	if (fault == FAULT_BORDERLINE || second == FAULT_BORDERLINE || sim_chance(sim, 300)) {
		run_for(sim, sim_between(sim, 1, 14000) * (uint64_t)SIM_MS);
		if (sim_chance(sim, 500))
			sim_node_crash(pick_node(sim), sim_chance(sim, 500), 0, "during a fault");
		run_for(sim, sim_vary_time_us(sim, 8000));
		return;
	}
	run_for(sim, NOTICE_US);
	if (is_single)
		expect_out_of_service(node, fault);
	sim_run_until(sim, began_us + HEALTH_US);
	if (is_single)
		expect_reported(sim, fault);
	if (fault <= FAULT_READS && second <= FAULT_READS)
		expect_sound_heir(sim);
	stop_if_allowed(sim);
}

/* ---- the storage under all nodes stalls */

static bool is_promised_everywhere(struct sim *sim, const struct sim_client *client, uint64_t us)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		const struct replica *replica = sim->node[i].replica;
		struct lease lease;

		if (!model_lease_of_ip(replica_model(replica), client->ip, &lease) ||
			lease.state != PXE__LEASE_STATE__LEASE_BOUND ||
			lease.promised_ms < replica_now_ms(replica) + us / SIM_MS)
			return false;
	}
	return true;
}

/* A machine with a lease restarts, and must get its address again [P3]. Then nodes may lose what they
 * have acknowledged but not written. */
static void run_shared_stall(struct sim *sim)
{
	struct sim_client *client = expect_lease(sim, "before the stall");

	run_for(sim, SIM_S);
	for (unsigned i = 0; i < sim->node_count; i++) {
		inject(&sim->node[i], FAULT_STALL);
		run_for(sim, sim_chance(sim, 300) ? sim_random(sim, SIM_S) : 0);
	}
	run_for(sim, NOTICE_US + sim_random(sim, 10 * SIM_S));
	if (is_promised_everywhere(sim, client, SUCCESS_US + RESERVE_LEASE_MIN_S * SIM_S)) {
		sim_client_discover(sim, client);
		if (!sim_run_while(sim, sim->now_us + SUCCESS_US, is_unbound, client))
			sim_fail(sim, SIM_HALF_ALIVE, "client %u gets no ACK while all disks stall",
				client->at);
	}
	expect_reported(sim, FAULT_STALL);
	expect_sound_heir(sim);
	for (unsigned i = 0; i < sim->node_count; i++)
		if (sim_chance(sim, 400))
			sim_node_crash(&sim->node[i], true, 0, "during the stall");
}

void sim_progress_run(struct sim *sim)
{
	/* How soon an address moves is measured in other modes. */
	sim_takeover_unquiet(sim, sim->now_us + FOREVER_US);
	sim->chaos.peer_loss_permille = sim_random(sim, 10);
	for (unsigned i = 0; i < sim->client_count; i++)
		sim_client_on(sim, &sim->client[i], 1 + sim_random(sim, 10 * SIM_S));
	run_for(sim, sim_between(sim, 2500, 4500) * (uint64_t)SIM_MS);
	do {
		run_round(sim);
		expect_return(sim);
	} while (sim_chance(sim, 200) && sim->now_us < FOREVER_US / 2);
	if (sim_chance(sim, 250) && sim->now_us < FOREVER_US / 2) {
		run_shared_stall(sim);
		expect_return(sim);
	}
}
