/* node/manage/admin/cluster/admin_copies.h: nodes that have the only copy of something, and nodes that
 * cannot make copies [P7]. Pure. */
#ifndef NODE_MANAGE_ADMIN_CLUSTER_ADMIN_COPIES_H
#define NODE_MANAGE_ADMIN_CLUSTER_ADMIN_COPIES_H

#include "proto/diag/diag.h"
#include "store/model/lookup/lookup_copies.h"
#include "store/replica/replica.h"

#define ADMIN_SOLE_COPY_BYTES (MODEL_NAME_MAX + 16)
#define ADMIN_COPIES_BYTES    400

/* NodeStatus.sole_copy. Returns ret_text. */
char *admin_copies_sole(const struct model *model, const struct replica_view *view,
	const Pxe__Member *member, char ret_text[ADMIN_SOLE_COPY_BYTES]);
/* Why the removal must not begin; NULL: it may. */
const char *admin_copies_refuse_removal(const struct model *model, const struct replica_view *view,
	const Pxe__MemberRemove *removal, char ret_text[ADMIN_COPIES_BYTES]);
/* Returns true if a running member gets no copies of images, for another reason than a full disk. */
bool admin_copies_fault(
	const struct model *model, const struct replica_member_view *seen, struct diag *ret_fault);
/* The members whose copies count: those that run without a fault. */
struct model_keepers admin_copies_keepers(const struct replica_view *view);

#endif
