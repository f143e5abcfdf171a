/* sim_differ.c: a node whose state is not what the log makes of it, as after a
 * flipped bit or a fault of one version: one of its records is changed behind the log's back, in
 * memory, digest and disk. It is to notice, take the others' state, and harm nobody meanwhile.
 *
 * Each node is struck once: a second time within an hour it would stay off, as it should. So it would
 * if it took its state from a leader that is struck meanwhile.
 */
#include "store/replica/replica_impl.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_trace.h"

#include <assert.h>
#include <string.h>

bool sim_differ_is_odd(struct sim_node *node)
{
	if (node->odd_ms != 0 && node->up && node->replica->repair.last_ms != 0 &&
		node->replica->repair.state == REPLICA_REPAIR_SOUND)
		node->odd_ms = 0;
	return node->odd_ms != 0;
}

/* Would the others outvote it? */
static bool is_outvoted(struct sim *sim, const struct sim_node *odd)
{
	unsigned sound = 0, all = 0;

	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[i];

		if (node->gone)
			continue;
		all++;
		sound += node != odd && sim_node_runs(node) && !sim_differ_is_odd(node);
	}
	return sound > all / 2;
}

/* Does somebody take the state from it, or is about to? */
static bool is_source(struct sim *sim, const struct sim_node *node)
{
	struct replica_view view;
	bool is_any_odd = false;

	replica_get_view(node->replica, &view);
	for (unsigned i = 0; i < sim->node_count; i++)
		is_any_odd = is_any_odd || sim_differ_is_odd(&sim->node[i]);
	return view.is_leader && is_any_odd;
}

struct pick {
	unsigned left; /* leases before the one that is meant */
	bool found;
	Pxe__Lease lease;
	uint8_t ip[4], client[MODEL_CLIENT_MAX];
};

/* Not one that is only offered: gone from the state of a leader, its address would be another's at
 * once, before anybody could have compared. */
static bool pick_lease(void *ctx, const void *object)
{
	const Pxe__Lease *lease = object;
	struct pick *pick = ctx;

	if (lease->client.len == 0 || lease->state != PXE__LEASE_STATE__LEASE_BOUND ||
		pick->left-- > 0)
		return true;
	pick->found = true;
	memcpy(pick->ip, lease->ip.data, sizeof pick->ip);
	memcpy(pick->client, lease->client.data, lease->client.len);
	return false;
}

static void apply_alone(struct sim_node *node, const Pxe__Command *command)
{
	struct replica *r = node->replica;
	static struct model_result result;

	model_apply(r->model, command, &r->applied.sink, &result);
	replica_write_behind_applied(r);
	replica_write_behind_flush(r);
	r->applied.digest_count = 0; /* as if the newest entry had made it so */
}

void sim_differ(struct sim *sim, struct sim_node *node)
{
	const struct model *model = replica_model(node->replica);
	struct pick pick = {.found = false};
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Release release = PXE__RELEASE__INIT;

	pick.left = sim_random(sim, (unsigned)model_lease_count(model) + 1);
	model_each(model, PXE__OBJECT_KIND__OBJECT_LEASE, pick_lease, &pick);
	if (!pick.found || !sim_node_runs(node) || node->struck || !is_outvoted(sim, node) ||
		is_source(sim, node))
		return;
	node->struck = true;
	node->odd_ms = sim->now_us / SIM_MS + 1;
	release.ip = (ProtobufCBinaryData){.data = pick.ip, .len = sizeof pick.ip};
	release.by_operator = true;
	command.op_case = PXE__COMMAND__OP_RELEASE;
	command.release = &release;
	sim->counts.differences++;
	sim_trace(sim, SIM_TRACE_PHASE, (int)node->at, -1, 0, 0, "its state differs from now on");
	apply_alone(node, &command);
	sim_node_turn(node);
}
