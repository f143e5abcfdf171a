/* node/manage/admin/cluster/admin_authority.h: warnings about names and addresses that the name constraints of the
 * HTTP API's certificate authority do not permit, and the authority of HTTPS for machines. Loop thread only.
 */
#ifndef NODE_MANAGE_ADMIN_CLUSTER_ADMIN_AUTHORITY_H
#define NODE_MANAGE_ADMIN_CLUSTER_ADMIN_AUTHORITY_H

#include "node/manage/admin/server/admin_impl.h"

/* About the names and addresses of one member. False: there is no authority, or it permits all. */
bool admin_authority_check_member(
	const struct admin *admin, const Pxe__Member *member, char ret_text[ADMIN_TEXT_BYTES]);
/* The same about the addresses of all members and the service addresses. */
bool admin_authority_check_addresses(const struct admin *admin, char ret_text[ADMIN_TEXT_BYTES]);

#define ADMIN_AUTHORITY_NAMES_BYTES 300
/* Returns true, and lists them, if these settings give the members names that it cannot certify. */
bool admin_authority_lacks(const struct admin *admin, const Pxe__Settings *settings,
	char ret_names[ADMIN_AUTHORITY_NAMES_BYTES]);

struct cert_machines_public;

/* False: the cluster has none, or this node cannot open it. */
bool admin_machine_authority_get(
	const struct admin *admin, struct cert_machines_public *ret_public);

#endif
