/* proto/finding/health.h: is the cluster healthy, and if not, why? Pure. */
#ifndef PROTO_FINDING_HEALTH_H
#define PROTO_FINDING_HEALTH_H

#include "proto/finding/finding.h"

/* Appends the reasons behind Status.health; none if it is "healthy". Returns whether the cluster is
 * ready: the nodes are up and agree, although there may be problems. */
bool health_of(const Pxe__Status *status, struct findings *reasons);
/* Appends the limits that are nearly or fully used, but do not make the cluster unhealthy. */
void health_warnings(const Pxe__Status *status, struct findings *warnings);
/* The output of `pxectl health -o json` and of the HTTP API; the caller frees it. */
char *health_json(bool is_ready, const struct findings *reasons, const struct findings *warnings,
	bool is_indented);

#endif
