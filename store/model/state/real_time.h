/* store/model/state/real_time.h: the mapping from cluster time to real time. Pure.
 *
 * Every time in the state is cluster time, which only measures what has passed and is never set
 * (store/replica/cluster_time.h). It differs from real time if the cluster was created with a wrong
 * clock, or could not measure an outage. The leader then commits an offset (TimeCorrect). No lease
 * depends on it, and a wrong offset can only make an arming or a rollout lapse early.
 * Real time is used for all times that are shown, for certificates and for Operator.expires_ms.
 *
 * Earlier offsets are kept, so that past events keep their dates after an outage. Real time never
 * goes back, so an earlier offset that is larger than a later one was wrong, and the later one
 * applies instead. The mapping is therefore strictly increasing.
 */
#ifndef STORE_MODEL_STATE_REAL_TIME_H
#define STORE_MODEL_STATE_REAL_TIME_H

#include "proto/msg/records.pb-c.h"
#include <stdint.h>

#define REAL_TIME_OFFSETS_MAX 16 /* beyond that, the two closest ones are merged */
#define REAL_TIME_MAX_MS      INT64_C(253402300799000) /* the end of the year 9999 */

struct real_time_offset {
	uint64_t since_ms; /* cluster time; 0 in the first one */
	int64_t offset_ms;
};

/* All zero: real time is cluster time. */
struct real_time {
	unsigned count;
	struct real_time_offset offset[REAL_TIME_OFFSETS_MAX];
};

/* Both conversions keep 0 and the values that stand for "never", and return no other 0. */
uint64_t real_time_of(const struct real_time *time, uint64_t cluster_ms);
/* The inverse. A real time that a correction has skipped gives the time of that correction. */
uint64_t real_time_to_cluster(const struct real_time *time, uint64_t real_ms);
/* The newest offset. */
int64_t real_time_offset_ms(const struct real_time *time);
/* The offset applies from the cluster time now_ms on. */
void real_time_correct(struct real_time *time, uint64_t now_ms, int64_t offset_ms);

/* Fills Clock.offsets, on the heap. */
void real_time_store(const struct real_time *time, Pxe__Clock *clock);
void real_time_load(struct real_time *ret_time, const Pxe__Clock *clock);

struct model;
const struct real_time *model_real_time(const struct model *model);

#endif
