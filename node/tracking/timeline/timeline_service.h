/* node/tracking/timeline/timeline_service.h: the timelines of a node: every event that it hears, its own and
 * the other nodes', becomes steps of boots, and is kept in files, so that they survive a restart.
 *
 *   events_watch() -> timeline_step() -> boots, for `pxectl boot history`
 *                  -> bytes -> worker -> files -> worker -> `pxectl boot log`
 *
 * Loop thread. One worker job at a time: a write, or a search.
 */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_SERVICE_H
#define NODE_TRACKING_TIMELINE_TIMELINE_SERVICE_H

#include "node/events/events.h"
#include "node/link/observed/observed.h"
#include "node/tracking/timeline/timeline.h"
#include "node/tracking/timeline/timeline_count.h"
#include "node/tracking/timeline/timeline_filter.h"
#include "store/replica/replica.h"
#include <uv.h>

#define TIMELINE_LOG_MAX 10000

struct timeline_service;

struct timeline_service_config {
	uv_loop_t *loop;
	struct replica *replica; /* borrowed, as the next two; closed after the service */
	struct events *events;
	struct observed *observed;
	const char *node;      /* member name */
	const char *directory; /* of the files; made if it is missing */
};

/* Reads what is kept. When the files cannot be used, the node goes on without: a line in the log. */
struct timeline_service *timeline_service_open(const struct timeline_service_config *config);
const struct timeline *timeline_service_timeline(const struct timeline_service *service);
/* Boots since the node's start. */
const struct timeline_counts *timeline_service_counts(const struct timeline_service *service);
/* Events that were not kept, as the disk was slow or failed. */
uint64_t timeline_service_lost(const struct timeline_service *service);

/* The machine that has the address, or had it in its last boot. Returns false if none is known. */
bool timeline_service_mac_of_ip(const struct timeline_service *service, ipaddr ip,
	uint8_t ret_mac[16], uint8_t *ret_mac_bytes);

/* Finds the newest `limit` of the oldest `before` events that fit (0: of all), oldest first. `earlier`
 * is the number of those that precede them. done is called once, later, but not after
 * timeline_service_close(). What happens after done has begun is for watchers. Returns -EBUSY if too
 * many searches are waiting. It borrows the filter until done is called. */
typedef void timeline_log_cb(void *ctx, Pxe__Event *const *events, size_t count, uint64_t earlier);
int timeline_service_log(struct timeline_service *service, const struct timeline_filter *filter,
	size_t limit, uint64_t before, timeline_log_cb *done, void *ctx);

/* Writes what is left. */
void timeline_service_close(struct timeline_service *service);

#endif
