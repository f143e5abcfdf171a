/* node/files/admission/admission_pace.h: slows down a crowd of downloads that cannot wait. Pure.
 *
 * TCP keeps at least two packets of each connection in flight, so a hundred connections overflow a short
 * queue however many packets they lose. Pacing has no such minimum. It is used only while replication
 * loses packets too, which shows that the bottleneck is this node's own.
 */
#ifndef NODE_FILES_ADMISSION_ADMISSION_PACE_H
#define NODE_FILES_ADMISSION_ADMISSION_PACE_H

#include "node/files/admission/admission_limit.h"

/* All zero: nothing is paced. */
struct admission_pace {
	uint64_t budget_bytes_per_s; /* for all downloads; 0: no limit */
	uint64_t peak_bytes_per_s;   /* since pacing began */
	uint64_t recent_bytes_per_s;
};

enum admission_replication {
	ADMISSION_REPLICATION_SOUND,
	ADMISSION_REPLICATION_LOSES,
	ADMISSION_REPLICATION_LAGS, /* as well: it needs more than one download's share */
};

/* Returns the rate for each download in bytes per second; 0: no limit. */
uint64_t admission_pace_step(struct admission_pace *pace, const struct admission_sample *sample,
	enum admission_replication replication);

#endif
