/* node/manage/admin/status/admin_node_state.h: the state of each node, and its cause [P11]. Pure.
 *
 * A new cause is a test in admin_node_state.c; a new state is also a row in
 * proto/finding/node_state.h.
 */
#ifndef NODE_MANAGE_ADMIN_STATUS_ADMIN_NODE_STATE_H
#define NODE_MANAGE_ADMIN_STATUS_ADMIN_NODE_STATE_H

#include "node/manage/admin/status/admin_conditions.h"

/* What a NodeStatus borrows, besides the names in the model. */
struct admin_node_texts {
	char cause[240];
	char *bad_links[MODEL_MEMBERS_MAX];
	struct admin_conditions conditions;
};

/* Sets name, raft_role, state, cause, remedy, lag_ms, bad_links, disk_stalled and the conditions of `node`, whose
 * `isolated` must be set already.
 * `seen` is one of view->member, and has a record in the model. `is_removed`: it is
 * this node, and the others have removed it. */
void admin_node_state_fill(const struct model *model, const struct replica_view *view,
	const struct replica_member_view *seen, bool is_removed, struct admin_node_texts *texts,
	Pxe__NodeStatus *node);

/* "its disk ...", and a sentence that says what to do. */
struct admin_fault_text {
	const char *cause, *remedy;
};
struct admin_fault_text admin_fault_text(Pxe__NodeFault fault);

#endif
