/* node/manage/admin/status/admin_node_state.h: the state of each node, and its cause [P11]. Pure.
 *
 * The state follows from the node's conditions (store/fitness), and from what only the reporting node can
 * observe: silence, bad links, lag and a missing vote. proto/finding/node_state.h lists the states.
 */
#ifndef NODE_MANAGE_ADMIN_STATUS_ADMIN_NODE_STATE_H
#define NODE_MANAGE_ADMIN_STATUS_ADMIN_NODE_STATE_H

#include "proto/finding/node_state.h"
#include "store/replica/replica.h"

#define ADMIN_CONDITIONS_MAX 24 /* of one node; further ones are left out */

/* What a NodeStatus borrows, besides the names in the model. */
struct admin_node_texts {
	char cause[240], no_successor[400];
	char *bad_links[MODEL_MEMBERS_MAX];
	Pxe__NodeCondition conditions[ADMIN_CONDITIONS_MAX], *condition_list[ADMIN_CONDITIONS_MAX];
};

/* Sets the name, role, state, cause and conditions of `node`, whose `isolated` must be set already.
 * `seen` is one of view->member, and has a record in the model. */
void admin_node_state_fill(const struct model *model, const struct replica_view *view,
	const struct replica_member_view *seen, struct admin_node_texts *texts,
	Pxe__NodeStatus *node);

/* Sets only rank, conditions and in_service, and needs no record. */
void admin_node_fill_conditions(const struct model *model, const struct replica_member_view *seen,
	struct admin_node_texts *texts, Pxe__NodeStatus *node);

/* "its disk ...", and a sentence that says what to do. */
struct admin_fault_text {
	const char *cause, *remedy;
};
struct admin_fault_text admin_fault_text(Pxe__NodeFault fault);

#endif
