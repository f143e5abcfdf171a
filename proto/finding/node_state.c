#include "proto/finding/node_state.h"

#include "proto/base/strbuf.h"

#include <string.h>

/* `node drain` commits a change and then waits for longer than this. It therefore notices a disk
 * that has stalled too recently for the node itself to know. */
#define COMMIT_LAG_MS 1500

#define NODE_STATE_ROW(id, name, is_healthy, serves, commits) {name, is_healthy, serves, commits},
static const struct node_class classes[] = {NODE_STATES(NODE_STATE_ROW){.name = "unknown"}};

char *node_state_name(enum node_state state)
{
	return (char *)(uintptr_t)classes[state].name;
}

char *cluster_health_name(enum cluster_health health)
{
	static char names[][12] = {"healthy", "degraded", "no quorum", "removed"};

	return names[health];
}

bool node_is(const Pxe__NodeStatus *node, enum node_state state)
{
	return strcmp(node->state, classes[state].name) == 0;
}

bool node_votes(const Pxe__NodeStatus *node)
{
	return strcmp(node->raft_role, "learner") != 0;
}

bool cluster_is(const Pxe__Status *status, enum cluster_health health)
{
	return strcmp(status->health, cluster_health_name(health)) == 0;
}

struct node_class node_class_of(const Pxe__NodeStatus *node)
{
	enum node_state state = 0;

	while (state < NODE_UNKNOWN && !node_is(node, state))
		state++;
	return classes[state];
}

char *node_conditions_text(const Pxe__NodeStatus *node, char ret_text[NODE_CONDITIONS_BYTES])
{
	struct strbuf text = strbuf_over(ret_text, NODE_CONDITIONS_BYTES);

	for (size_t i = 0; i < node->n_conditions; i++) {
		const Pxe__NodeCondition *one = node->conditions[i];

		strbuf_item(&text, ", ", "%s%s%s", one->code,
			one->interface[0] != '\0' ? " on " : "", one->interface);
	}
	return ret_text;
}

bool node_has_fault(const Pxe__NodeStatus *node)
{
	for (size_t i = 0; i < node->n_conditions; i++)
		if (node->conditions[i]->fault)
			return true;
	return false;
}

bool node_is_out_of_service(const Pxe__NodeStatus *node)
{
	for (size_t i = 0; i < node->n_conditions; i++)
		if (node->conditions[i]->out_of_service)
			return true;
	return false;
}

bool node_commits_without(const Pxe__NodeStatus *node, const char *without)
{
	for (size_t i = 0; i < node->n_bad_links; i++)
		if (strcmp(node->bad_links[i], without) != 0)
			return false;
	return node_class_of(node).commits && !node->differs && node->lag_ms < COMMIT_LAG_MS &&
	       strcmp(node->name, without) != 0 && node_votes(node);
}

bool node_others_commit(const Pxe__Status *status, const char *without)
{
	unsigned voters = 0, others = 0;

	for (size_t i = 0; i < status->n_nodes; i++) {
		voters += node_votes(status->nodes[i]);
		others += node_commits_without(status->nodes[i], without);
	}
	return others > voters / 2;
}

struct node_voters node_other_voters(const Pxe__Status *status, const Pxe__NodeStatus *node)
{
	struct node_voters voters = {0};

	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *other = status->nodes[i];

		if (other == node || !node_votes(other))
			continue;
		voters.count++;
		if (node_is(other, NODE_DOWN) || node_is(other, NODE_STALLED))
			voters.down = other;
		else
			voters.up++;
	}
	return voters;
}

const Pxe__NodeStatus *node_blocks_leaving(
	const Pxe__Status *status, const Pxe__NodeStatus *leaving)
{
	const struct node_voters others = node_other_voters(status, leaving);

	return others.up > others.count / 2 || !node_votes(leaving) ? NULL : others.down;
}
