/* `node remove --force` on the survivor of a pair, which has no quorum to commit the removal. */
#ifndef NODE_MANAGE_ADMIN_CLUSTER_ADMIN_TAKE_OVER_H
#define NODE_MANAGE_ADMIN_CLUSTER_ADMIN_TAKE_OVER_H

#include "node/manage/admin/server/admin_impl.h"

/* Returns false, and does nothing, unless the request is such a removal. Otherwise it probes the partner,
 * and refuses if that answers. If it does not, this node takes over, and `resume` gets the request again. */
bool admin_take_over(struct admin *admin, const struct admin_client *client,
	const Pxe__AdminRequest *request, admin_handler *resume);

#endif
