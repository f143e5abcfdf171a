/* ctl/cluster/join_segment.h: before a join: is this machine's boot interface on the segment of the
 * serving nodes? Edge file; sends probes, and blocks for up to two seconds. */
#ifndef CTL_CLUSTER_JOIN_SEGMENT_H
#define CTL_CLUSTER_JOIN_SEGMENT_H

#include "ctl/cli/ctl.h"
#include "proto/msg/admin.pb-c.h"

/* `survey` is the cluster's reply to JoinRequest.survey. CTL_OK if one of its nodes answers on the
 * interface, or if that cannot be checked; else CTL_REFUSED, with the reason printed. */
int join_segment_check(const struct ctl *ctl, const char *interface, const Pxe__JoinReply *survey);

#endif
