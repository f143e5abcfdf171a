/* node/manage/admin/status/admin_metrics.h: the status as Prometheus reads it.
 *
 * Pure but for its memory. Sums, nodes and pools; no hardware address and no lease. Hosts are named
 * only if their armings seem forgotten.
 */
#ifndef NODE_MANAGE_ADMIN_STATUS_ADMIN_METRICS_H
#define NODE_MANAGE_ADMIN_STATUS_ADMIN_METRICS_H

#include "node/tracking/timeline/timeline_count.h"
#include "proto/msg/admin.pb-c.h"
#include "proto/msg/once_phase.h"
#include "store/model/state/census.h"

#define ADMIN_METRICS_ARMINGS_MAX 1000 /* each is a time series */

struct admin_installations {
	struct census_boots boots; /* of the hosts that do not wait in a rollout */
	uint64_t waiting, waiting_to_install;
	const Pxe__Once *forgotten[ADMIN_METRICS_ARMINGS_MAX];
	size_t forgotten_count; /* including those that do not fit */
};

/* Exposition format 0.0.4. ip6_leases: how many of status->leases are IPv6. boots, installations:
 * NULL: not known. To be freed; NULL: no memory. */
char *admin_metrics_format(const Pxe__Status *status, uint64_t ip6_leases,
	const struct timeline_counts *boots, const struct admin_installations *installations);
/* What a counter means, by its name in the status. NULL: nobody has said. */
const char *admin_metrics_help(const char *counter);
/* The name of each counter in turn; NULL after the last. */
const char *admin_metrics_counter_at(size_t index);

#endif
