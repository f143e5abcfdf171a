#include "ctl/compat/cluster/drain_level7.h"

#include "proto/base/text.h"
#include "proto/finding/node_state.h"
#include "proto/msg/msg_ip.h"

#include <string.h>

/* NULL: it can. */
static const char *why_not(const Pxe__NodeStatus *node, bool needs_address)
{
	if (strcmp(node->state, "down") == 0)
		return "is down";
	if (strcmp(node->state, "stalled") == 0)
		return "is stalled";
	if (node->witness)
		return "is a witness";
	if (node->draining || strcmp(node->state, "removing") == 0)
		return node->draining ? "is draining" : "is being removed";
	if (strcmp(node->state, "stopping") == 0)
		return "is stopping";
	if (!node_class_of(node).serves)
		return "is not serving";
	return needs_address && !node->can_hold ? "cannot own service addresses" : NULL;
}

bool drain_level7_has_heir(
	const Pxe__Status *status, const Pxe__NodeStatus *self, struct strbuf *why)
{
	bool needs_address = self != NULL && self->n_held_ip > 0;

	for (size_t i = 0; i < status->n_nodes; i++) {
		const Pxe__NodeStatus *node = status->nodes[i];
		const char *reason = why_not(node, needs_address);
		if (node == self)
			continue;
		if (reason != NULL)
			strbuf_item(why, ", ", "%.60s %s", node->name, reason);
		else if (self != NULL && self->sole_subnet[0] != '\0')
			strbuf_item(why, ", ", "%.60s cannot serve subnet %.63s", node->name,
				self->sole_subnet);
		else if (self != NULL && self->sole_ip.len > 0)
			strbuf_item(why, ", ", "%.60s cannot own %s", node->name,
				TEXT_IP(msg_ip_get(self->sole_ip)));
		else
			return true;
	}
	if (why->bytes == 0)
		strbuf_printf(why, "there is no other node");
	return false;
}
