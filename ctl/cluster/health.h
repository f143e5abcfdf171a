/* ctl/cluster/health.h: is the cluster healthy, and if not, why? For monitoring, which wants a yes or a no.
 * Pure. */
#ifndef CTL_CLUSTER_HEALTH_H
#define CTL_CLUSTER_HEALTH_H

#include "proto/msg/admin.pb-c.h"
#include <stdbool.h>
#include <stddef.h>

#define HEALTH_REASONS_MAX 64
#define HEALTH_TEXT_BYTES  640
#define HEALTH_NO_SPACE                                                                            \
	"no space: the disks of a majority are nearly full; "                                      \
	"new leases are refused until you free space there"

struct health {
	bool ready;   /* the nodes are up and in agreement; there may still be reasons */
	size_t count; /* of reasons; 0: it is healthy. More than HEALTH_REASONS_MAX are left out */
	char reason[HEALTH_REASONS_MAX][HEALTH_TEXT_BYTES];
};

/* As the node that answered judges it (Status.health); the reasons are what stands behind its word.
 */
void health_of(const Pxe__Status *status, struct health *ret_health);
/* One more reason. */
void health_add(struct health *health, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
