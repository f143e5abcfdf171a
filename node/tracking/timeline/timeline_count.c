#include "node/tracking/timeline/timeline_count.h"
#include "proto/base/array.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static struct timeline_count *row_of(struct timeline_counts *counts, const char *profile)
{
	struct timeline_count *row = ARRAY_FIND(counts->row, counts->count, profile, profile);

	if (row != NULL)
		return row;
	if (counts->count == TIMELINE_COUNT_ROWS)
		return &counts->row[TIMELINE_COUNT_ROWS - 1];
	row = &counts->row[counts->count++];
	snprintf(row->profile, sizeof row->profile, "%s",
		counts->count == TIMELINE_COUNT_ROWS ? TIMELINE_COUNT_OTHER : profile);
	return row;
}

void timeline_counts_add(
	struct timeline_counts *counts, const char *profile, enum timeline_news news, unsigned rank)
{
	struct timeline_count *row = row_of(counts, profile);

	assert(rank < TIMELINE_RANKS);
	switch (news) {
	case TIMELINE_BEGUN: row->begun++; break;
	case TIMELINE_FINISHED: row->finished++; break;
	case TIMELINE_FAILED: row->failed[rank]++; break;
	}
}
