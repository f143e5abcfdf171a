/* node/manage/admin/review/admin_roots.h: finds the running machines from which a command would take the
 * files that they read by NFS: it removes their image or their service address, or turns NFS off. */
#ifndef NODE_MANAGE_ADMIN_REVIEW_ADMIN_ROOTS_H
#define NODE_MANAGE_ADMIN_REVIEW_ADMIN_ROOTS_H

#include "node/manage/admin/server/admin_impl.h"
#include "proto/rule/review/review_list.h"

/* `model` is the state before the command, which has the position `index` among its changes. */
void admin_roots_check(const struct admin *admin, const struct model *model,
	const Pxe__Command *command, size_t index, struct review_list *list);

#endif
