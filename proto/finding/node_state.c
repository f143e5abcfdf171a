#include "proto/finding/node_state.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"

#include <string.h>

/* `node drain` commits a change and then waits for longer than this. It therefore notices a disk
 * that has stalled too recently for the node itself to know. */
#define COMMIT_LAG_MS 1500

#define NODE_STATE_ROW(id, name, is_healthy, serves, commits) {name, is_healthy, serves, commits},
static const struct node_class classes[] = {NODE_STATES(NODE_STATE_ROW)};

const char *node_state_name(enum node_state state)
{
	return classes[state].name;
}

struct node_class node_class_of(const Pxe__NodeStatus *node)
{
	for (size_t i = 0; i < ARRAY_COUNT(classes); i++)
		if (strcmp(classes[i].name, node->state) == 0)
			return classes[i];
	return (struct node_class){.name = node->state};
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
	       strcmp(node->name, without) != 0 && strcmp(node->raft_role, "learner") != 0;
}

bool node_others_commit(const Pxe__Status *status, const char *without)
{
	unsigned voters = 0, others = 0;

	for (size_t i = 0; i < status->n_nodes; i++) {
		voters += strcmp(status->nodes[i]->raft_role, "learner") != 0;
		others += node_commits_without(status->nodes[i], without);
	}
	return others > voters / 2;
}

const Pxe__NodeStatus *node_blocks_leaving(
	const Pxe__Status *status, const Pxe__NodeStatus *leaving)
{
	const Pxe__NodeStatus *down = NULL;
	unsigned voters = 0, up = 0;

	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];

		if (node == leaving || strcmp(node->raft_role, "learner") == 0)
			continue;
		voters++;
		if (strcmp(node->state, "down") == 0 || strcmp(node->state, "stalled") == 0)
			down = node;
		else
			up++;
	}
	return up > voters / 2 || strcmp(leaving->raft_role, "learner") == 0 ? NULL : down;
}
