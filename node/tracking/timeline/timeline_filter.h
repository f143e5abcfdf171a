/* node/tracking/timeline/timeline_filter.h: the machines whose boots and events a client wants. Pure, but
 * uses the heap. A filter never changes, so a worker may read it. */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_FILTER_H
#define NODE_TRACKING_TIMELINE_TIMELINE_FILTER_H

#include "store/model/model.h"

struct timeline_filter;

/* `pattern` is a MAC address or a pattern of host names, and "" matches everything. `hosts` has further
 * names, or MAC addresses with colons. With a model, so do the cards that all these hosts have now. It copies its arguments. */
struct timeline_filter *timeline_filter_new(
	const struct model *model, const char *pattern, char *const *hosts, size_t host_count);
/* NULL is allowed. */
void timeline_filter_free(struct timeline_filter *filter);
/* `host` may be "". */
bool timeline_filter_takes(
	const struct timeline_filter *filter, ProtobufCBinaryData mac, const char *host);
/* Returns false if the filter cannot take this packed event. That costs far less than unpacking it. */
bool timeline_filter_may_take(
	const struct timeline_filter *filter, const uint8_t *packed, size_t bytes);

#endif
