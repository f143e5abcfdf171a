/* ctl/compat/cluster/drain_level7.h: nodes before 0.8.0 do not say whether a node can be drained. Pure. */
#ifndef CTL_COMPAT_CLUSTER_DRAIN_LEVEL7_H
#define CTL_COMPAT_CLUSTER_DRAIN_LEVEL7_H

#include "proto/base/strbuf.h"
#include "proto/msg/admin.pb-c.h"

/* As drain_has_heir(), for the status of such a node. `self` is one of its nodes, or NULL. */
bool drain_level7_has_heir(
	const Pxe__Status *status, const Pxe__NodeStatus *self, struct strbuf *why);

#endif
