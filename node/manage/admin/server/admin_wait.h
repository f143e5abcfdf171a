/* node/manage/admin/server/admin_wait.h: describes what waits for a server that is down. Changes,
 * `boot explain` and `status` use the same words. Pure.
 *
 * No timeout may end the wait of an address. A server that seems to be down may be isolated, and then
 * leases reservations and its fallback pool from its old state for as long as it runs [P1] [P3].
 */
#ifndef NODE_MANAGE_ADMIN_CLUSTER_ADMIN_WAIT_H
#define NODE_MANAGE_ADMIN_CLUSTER_ADMIN_WAIT_H

#include "proto/diag/diag.h"
#include "store/replica/replica.h"

/* It borrows from the model. */
struct admin_waits {
	const struct model *model;
	uint64_t now_ms;
	/* The servers that are down or isolated, unless they were removed by force. Without a quorum
	 * the list is empty, because this node's state may be outdated. */
	const Pxe__Member *down[MODEL_MEMBERS_MAX];
	size_t down_count;
};

struct admin_waits admin_waits_of(
	const struct model *model, const struct replica_view *view, uint64_t now_ms);
/* Returns true and fills *ret_diag if the host's reserved address waits for a server that is down,
 * or for the leases of one that was removed by force or lost. */
bool admin_wait_of_reservation(
	const struct admin_waits *waits, const Pxe__Host *host, ipaddr ip, struct diag *ret_diag);
/* The same if only servers that are down have the version. `effect` continues the sentence. */
bool admin_wait_of_version(const struct admin_waits *waits, const Pxe__ImageVersion *version,
	const char *effect, struct diag *ret_diag);

#endif
