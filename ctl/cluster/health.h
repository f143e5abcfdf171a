/* ctl/cluster/health.h: is the cluster healthy, and if not, why? Pure. */
#ifndef CTL_CLUSTER_HEALTH_H
#define CTL_CLUSTER_HEALTH_H

#include "proto/finding/finding.h"

/* Appends the reasons behind Status.health; none if it is "healthy". Returns whether the cluster is
 * ready: the nodes are up and agree, although there may be problems. */
bool health_of(const Pxe__Status *status, struct findings *reasons);

#endif
