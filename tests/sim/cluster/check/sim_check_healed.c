/* After the faults have ended, the nodes must agree and all clients must be served in time. */
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_damage.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_trace.h"

#include <inttypes.h>
#include <string.h>

#define RETRANSMIT_MS 5000 /* by then a waiting client has sent its request again */

/* What is still to be waited for; NULL: all is well. */
static const char *missing(struct sim *sim, char *text, size_t text_bytes)
{
	struct sim_node *leader = sim_node_leader(sim);
	struct replica_view first, view;
	uint8_t digest[32], other[32];

	if (leader == NULL)
		return "there is no leader";
	if (sim_damage_victim(sim) != NULL)
		return "a damaged node has not healed";
	replica_get_view(leader->replica, &first);
	model_digest(replica_model(leader->replica), digest);
	if (first.applied != first.last)
		return "the leader has not applied all";
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_node *node = &sim->node[i];
		struct dhcp_isolation isolation = {.journal = 0};

		if (node->gone || node->former ||
			model_member(replica_model(leader->replica), node->id) == NULL)
			continue;
		snprintf(text, text_bytes, "node %u is down", i + 1);
		if (!node->up)
			return text;
		replica_get_view(node->replica, &view);
		snprintf(text, text_bytes, "node %u has applied %" PRIu64 " of %" PRIu64, i + 1,
			view.applied, first.last);
		if (view.applied != first.applied)
			return text;
		model_digest(replica_model(node->replica), other);
		snprintf(text, text_bytes, "node %u has not taken the others' state", i + 1);
		bool is_same = memcmp(digest, other, sizeof digest) == 0;
		if (!is_same && (sim_differ_is_odd(node) || sim_differ_is_odd(leader)))
			return text;
		if (!is_same)
			sim_fail(sim, SIM_DIFFERENCE,
				"node %u's state is not node %u's at %" PRIu64, i + 1,
				leader->at + 1, view.applied);
		if (node->service != NULL)
			dhcp_service_get_isolation(node->service, &isolation);
		snprintf(text, text_bytes, "node %u still has a journal of %u entries", i + 1,
			isolation.journal);
		if (isolation.journal > 0)
			return text;
	}
	return sim_address_missing(sim, replica_model(leader->replica), text, text_bytes);
}

/* Clients that wait although their subnet has room for all. */
static unsigned count_waiting(struct sim *sim)
{
	unsigned waiting = 0;

	for (unsigned i = 0; i < sim->client_count; i++)
		waiting += sim->client[i].state != SIM_CLIENT_OFF &&
			   !sim_client_is_bound(sim, &sim->client[i]);
	return waiting;
}

static bool room_for_all(const struct sim *sim)
{
	return !sim->pools_changed &&
	       sim->options.pool_size >= 2 * sim->client_count / sim->options.subnets + 10;
}

struct healing {
	char text[100];
	const char *missing;
	unsigned waiting;
};

static bool is_healing(struct sim *sim, void *ctx)
{
	struct healing *healing = ctx;

	healing->missing = missing(sim, healing->text, sizeof healing->text);
	if (healing->missing == NULL && sim->chaos.clocks_wrong > 0)
		healing->missing = sim_time_missing(sim, healing->text, sizeof healing->text);
	if (healing->missing != NULL)
		return true;
	healing->waiting = room_for_all(sim) ? count_waiting(sim) : 0;
	return healing->waiting > 0;
}

static bool count_block(void *ctx, const Pxe__Block *block)
{
	unsigned *count = ctx;

	*count += (unsigned)__builtin_popcountll(block->mask);
	return true;
}

/* What the leader knows of the others, for who reads the failure. */
static void trace_members(struct sim *sim)
{
	struct sim_node *leader = sim_node_leader(sim);
	struct replica_view view;
	char text[120];

	if (leader == NULL)
		return;
	const struct model *model = replica_model(leader->replica);
	replica_get_view(leader->replica, &view);
	for (unsigned i = 0; i < view.member_count; i++) {
		const struct replica_member_view *seen = &view.member[i];
		const Pxe__Member *member = model_member(model, seen->id);
		unsigned held = 0;

		model_each_block(model, seen->id, count_block, &held);
		snprintf(text, sizeof text,
			"leader n%u: member %u%s%s%s%s%s, %u addresses, journal %u, match %u",
			leader->at + 1, (unsigned)seen->id, seen->voter ? " voter" : "",
			seen->learner ? " learner" : "", seen->live ? " live" : "",
			member == NULL     ? " no record"
			: member->removing ? " removing"
					   : "",
			member != NULL && member->standby ? " standby" : "", held,
			seen->status.journal, (unsigned)seen->match);
		sim_trace(sim, SIM_TRACE_PHASE, -1, -1, 0, view.last, text);
	}
}

/* After all voters were reverted, a new machine may wait until the unknown leases have ended. */
static uint64_t unknown_end_us(struct sim *sim)
{
	const struct sim_node *leader = sim_node_leader(sim);

	if (leader == NULL)
		return 0;
	const uint64_t until_ms =
		model_unknown_until_ms(replica_model(leader->replica)) + RETRANSMIT_MS;
	const uint64_t now_ms = replica_now_ms(leader->replica);

	return until_ms > now_ms ? sim->now_us + (until_ms - now_ms) * SIM_MS : 0;
}

void sim_check_healed(struct sim *sim)
{
	struct healing healing = {.missing = NULL};

	if (!sim_run_while(sim, sim->healed_us + sim->options.heal_us, is_healing, &healing) &&
		(healing.missing != NULL || sim->counts.reverts == 0 ||
			!sim_run_while(sim, unknown_end_us(sim), is_healing, &healing))) {
		trace_members(sim);
		if (healing.missing != NULL)
			sim_fail(sim, SIM_STUCK, "%" PRIu64 " ms after the chaos: %s",
				(sim->now_us - sim->healed_us) / SIM_MS, healing.missing);
		sim_fail(sim, SIM_NO_ANSWER, "%" PRIu64 " ms after the chaos %u clients wait",
			(sim->now_us - sim->healed_us) / SIM_MS, healing.waiting);
	}
	uint64_t took_us = sim->now_us - sim->healed_us;
	sim->counts.heal_us_sum += took_us;
	if (took_us > sim->counts.heal_us_max)
		sim->counts.heal_us_max = took_us;
	sim_check_leader(sim);
	/* And after that, what was promised is still kept. */
	sim_run_until(sim, sim->now_us + 3 * (uint64_t)SIM_S);
}
