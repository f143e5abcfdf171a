/* node/manage/admin/cluster/admin_successor.h: which node can take over from another one [P11]. Pure.
 *
 * `node drain`, the failover forecast and the report of an address without an owner share this rule. It
 * combines those that the nodes act on: fitness_can_succeed() and duty_place_is_barred(). */
#ifndef NODE_MANAGE_ADMIN_CLUSTER_ADMIN_SUCCESSOR_H
#define NODE_MANAGE_ADMIN_CLUSTER_ADMIN_SUCCESSOR_H

#include "proto/base/strbuf.h"
#include "proto/msg/admin.pb-c.h"
#include "store/replica/replica.h"

/* What is to be taken over. With neither `subnet` nor `place`, it is the machines of the boot interface. */
struct admin_work {
	uint64_t from;             /* the member that gives it up; 0: none */
	enum fitness_rank rank;    /* the worst that a faulty successor may have */
	const Pxe__Subnet *subnet; /* the machines of its additional interface */
	const Pxe__Place *place;   /* a service address */
};

bool admin_can_take_over(
	const struct model *model, const struct replica_member_view *other, struct admin_work work);
/* If it returns false and `why` is empty, that gets the reasons: "pxe2 is down, pxe3 is draining". */
bool admin_has_successor(const struct model *model, const struct replica_view *view,
	struct admin_work work, struct strbuf *why);
/* Sets no_successor, sole_subnet and sole_ip. The first is in the buffer of `why`, which must be empty. */
void admin_successor_fill(const struct model *model, const struct replica_view *view,
	const struct replica_member_view *seen, struct strbuf why, Pxe__NodeStatus *node);

#endif
