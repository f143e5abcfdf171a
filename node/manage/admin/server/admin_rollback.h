/* node/manage/admin/server/admin_rollback.h: the remedy when rolled-back disks prevent a quorum. Pure. */
#ifndef NODE_MANAGE_ADMIN_SERVER_ADMIN_ROLLBACK_H
#define NODE_MANAGE_ADMIN_SERVER_ADMIN_ROLLBACK_H

#include "proto/base/strbuf.h"
#include "store/replica/replica.h"

static inline bool admin_is_rolled_back(const struct replica_member_view *member)
{
	return member->live && member->status.owed != 0 && member->status.owed != UINT64_MAX;
}

/* Is a voter rolled back, and are the other running voters no majority? */
bool admin_rollback_blocks(const struct replica_view *view);
/* Appends the cause and the remedy in that case. */
void admin_rollback_advise(
	const struct replica_view *view, const struct model *model, struct strbuf *text);

#endif
