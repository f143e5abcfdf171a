/* node/tracking/timeline/timeline_count.h: how many boots began, finished and failed, by profile.
 *
 * Pure. A row for each of the first profiles that boot, and the last row for all others.
 */
#ifndef NODE_TRACKING_TIMELINE_TIMELINE_COUNT_H
#define NODE_TRACKING_TIMELINE_TIMELINE_COUNT_H

#include "node/tracking/timeline/timeline.h"

#define TIMELINE_COUNT_ROWS  200
#define TIMELINE_COUNT_OTHER "other"

struct timeline_count {
	char profile[64];
	uint64_t begun, finished;
	uint64_t failed[TIMELINE_RANKS]; /* by how far the boot came */
};

/* All zero: none yet. */
struct timeline_counts {
	struct timeline_count row[TIMELINE_COUNT_ROWS];
	size_t count;
};

void timeline_counts_add(struct timeline_counts *counts, const char *profile,
	enum timeline_news news, unsigned rank);

#endif
