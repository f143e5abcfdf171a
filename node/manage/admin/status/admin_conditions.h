/* node/manage/admin/status/admin_conditions.h: the fitness of the nodes as all reports show it, and
 * whether a node can be drained [P11]. Pure. */
#ifndef NODE_MANAGE_ADMIN_STATUS_ADMIN_CONDITIONS_H
#define NODE_MANAGE_ADMIN_STATUS_ADMIN_CONDITIONS_H

#include "proto/finding/node_state.h"
#include "store/replica/replica.h"

#define ADMIN_CONDITIONS_MAX 24 /* of one node; further ones are left out */

/* What a NodeStatus borrows. */
struct admin_conditions {
	Pxe__NodeCondition item[ADMIN_CONDITIONS_MAX], *list[ADMIN_CONDITIONS_MAX];
	char no_successor[400];
};

/* Sets rank, conditions and in_service. The names of interfaces are borrowed from the model. */
void admin_conditions_fill(const struct model *model, const struct replica_member_view *seen,
	struct admin_conditions *storage, Pxe__NodeStatus *node);
/* Sets no_successor of one of status->nodes, which must be complete otherwise. */
void admin_conditions_find_successor(const struct replica_view *view, const Pxe__Status *status,
	struct admin_conditions *storage, Pxe__NodeStatus *node);

#endif
