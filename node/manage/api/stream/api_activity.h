/* node/manage/api/stream/api_activity.h: counts of the events of all nodes, for each minute of the last hour.
 *
 * Pure. One thread counts, and any thread reads. `now_ms` is a monotonic time.
 */
#ifndef NODE_MANAGE_API_API_ACTIVITY_H
#define NODE_MANAGE_API_API_ACTIVITY_H

#include "proto/msg/event.pb-c.h"

#include <jansson.h>
#include <stdatomic.h>

#define API_ACTIVITY_MINUTES 60

struct api_minute {
	atomic_uint_least64_t number; /* since began_ms */
	atomic_uint_least64_t acks, kernels, bytes, errors;
};

/* Zeroed, but for began_ms. */
struct api_activity {
	uint64_t began_ms;
	struct api_minute minutes[API_ACTIVITY_MINUTES];
};

void api_activity_count(struct api_activity *activity, const Pxe__Event *event, uint64_t now_ms);
/* {"minutes": [...]}, oldest first and ending with the current one; none before began_ms. */
json_t *api_activity_json(const struct api_activity *activity, uint64_t now_ms);

#endif
