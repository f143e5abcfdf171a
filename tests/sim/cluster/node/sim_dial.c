/* sim_dial.c: whom a node reaches, who refuses its key, and what it makes of
 * that.
 *
 * A connection stands as long as both processes and the links between them do, also when the other
 * one forgets our key; each new one is refused by who does not know it (transport.h). What that
 * means is decided by the daemon's own code, node/daemon/daemon_removal.c.
 */
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"

#define REST_MS       100 /* as store/transport/transport_dial.c: doubled with each refusal */
#define DOUBLINGS_MAX 4

static void dial(struct sim_node *node, struct sim_node *other)
{
	struct sim *sim = node->sim;
	struct sim_dial *dial = &node->dial[other->at];
	bool is_cut = sim->cut[node->at][other->at] || sim->cut[other->at][node->at];

	if (!other->up || is_cut) {
		dial->life = 0;
		return;
	}
	if (dial->life == other->life || dial->rests_until_us > sim->now_us ||
		!sim_node_runs(other))
		return;
	if (sim_net_knows(other, node)) {
		*dial = (struct sim_dial){.life = other->life};
		return;
	}
	unsigned doublings = dial->refusals < DOUBLINGS_MAX ? dial->refusals : DOUBLINGS_MAX;
	dial->refusals++;
	dial->rests_until_us = sim->now_us + ((uint64_t)REST_MS * SIM_MS << doublings);
	node->dials_refused++;
}

void sim_dial_tick(struct sim_node *node)
{
	for (unsigned i = 0; i < node->sim->node_count; i++) {
		struct sim_node *other = &node->sim->node[i];

		if (other != node && sim_net_knows(node, other))
			dial(node, other);
	}
}

static void dial_the_silent(struct sim_node *node, const struct replica_view *view)
{
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct sim_node *other = sim_net_peer(node, view->member[i].id);

		if (other != NULL && !view->member[i].live)
			node->dial[other->at].life = 0;
	}
}

void sim_dial_look(struct sim_node *node)
{
	struct replica_view view;

	replica_get_view(node->replica, &view);
	node->removal = daemon_removal_look(
		&view, replica_model(node->replica), node->dials_refused, &node->refused_before);
	if (daemon_removal_dials(&view))
		dial_the_silent(node, &view);
	sim_node_tell_status(node);
}
