#include "ctl/cluster/drain.h"

#include "ctl/cli/show.h"
#include "ctl/client/client.h"
#include "proto/base/strbuf.h"
#include "proto/finding/finding.h"
#include "proto/finding/node_state.h"

#include <inttypes.h>
#include <string.h>

const char *drain_no_successor(const Pxe__Status *status, const char *name)
{
	const Pxe__NodeStatus *self = client_status_node(status, name);

	return self != NULL && self->no_successor[0] != '\0' ? self->no_successor : NULL;
}

const char *drain_sole_voter(const Pxe__Status *status, const char *name)
{
	const Pxe__NodeStatus *self = client_status_node(status, name), *partner = NULL;

	if (self == NULL || self->standby)
		return NULL;
	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		if (node == self || node->standby || node_is(node, NODE_REMOVING))
			continue;
		if (partner != NULL)
			return NULL;
		partner = node;
	}
	return partner != NULL && !partner->witness && !partner->draining ? partner->name : NULL;
}

bool drain_breaks_with(
	const Pxe__Status *status, const char *name, char ret_names[DRAIN_TEXT_BYTES])
{
	unsigned voters = 0, up = 0, stay = 0;
	struct strbuf text = strbuf_over(ret_names, DRAIN_TEXT_BYTES);

	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		if (!node_votes(node))
			continue;
		voters++;
		if (!node_commits_without(node, name))
			continue;
		up++;
		stay += !node->draining;
		if (node->draining)
			strbuf_item(&text, ", ", "%.60s", node->name);
	}
	if (up < voters / 2 + 1 || stay >= voters / 2 + 1)
		ret_names[0] = '\0';
	return ret_names[0] != '\0';
}

uint64_t drain_transfers(const Pxe__Status *status, const char *name)
{
	const Pxe__NodeStatus *self = client_status_node(status, name);
	uint64_t http = finding_counter(status, "http_active");
	uint64_t fragile = finding_counter(status, "http_fragile_active");
	uint64_t active =
		(fragile > http ? fragile : http) + finding_counter(status, "tftp_active");

	/* Answers that were given to the kernel whole may be on their way; transfers from service
	 * addresses are in both numbers. */
	return self != NULL && self->busy > active ? self->busy : active;
}

bool drain_is_safe(
	const Pxe__Status *status, const char *name, bool forced, char ret_text[DRAIN_TEXT_BYTES])
{
	const Pxe__NodeStatus *self = client_status_node(status, name);
	uint64_t transfers = drain_transfers(status, name);
	char ips[SHOW_BYTES];
	const char *why = drain_no_successor(status, name);
	const bool moves = why == NULL || !forced;
	struct strbuf text = strbuf_over(ret_text, DRAIN_TEXT_BYTES);

	if (moves && strcmp(status->leader, name) == 0)
		strbuf_printf(&text, "it is the leader");
	else if (moves && drain_sole_voter(status, name) != NULL && node_votes(self))
		strbuf_printf(&text, "it still has its vote");
	if (moves && self != NULL && self->n_held_ip > 0)
		strbuf_item(
			&text, "; ", "it owns %s", show_ips(self->held_ip, self->n_held_ip, ips));
	if (why != NULL && !forced)
		strbuf_item(&text, ", and ", "no other node can take over: %s", why);
	if (!forced && ret_text[0] == '\0' && !node_others_commit(status, name))
		strbuf_printf(&text, "the other nodes cannot commit changes without it");
	if (!forced && self != NULL && self->sole_copy[0] != '\0')
		strbuf_item(&text, "; ", "it has the only copy of %s", self->sole_copy);
	if (transfers > 0) {
		strbuf_item(&text, "; ", "%" PRIu64 " transfer%s", transfers,
			transfers == 1 ? " is running" : "s are running");
	}
	return ret_text[0] == '\0';
}
