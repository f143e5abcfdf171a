/* node/manage/admin/cluster/admin_machine_authority.h: the authority of HTTPS for booting machines: shown, replaced
 * and imported. Loop thread only.
 */
#ifndef NODE_MANAGE_ADMIN_CLUSTER_ADMIN_MACHINE_AUTHORITY_H
#define NODE_MANAGE_ADMIN_CLUSTER_ADMIN_MACHINE_AUTHORITY_H

#include "node/manage/admin/server/admin_impl.h"

struct cert_machines_public;

/* Handles an AuthorityQuery that has `machines` set. */
void admin_machine_authority_on_query(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request);
/* False: the cluster has none, or this node cannot open it. */
bool admin_machine_authority_get(
	const struct admin *admin, struct cert_machines_public *ret_public);

#endif
