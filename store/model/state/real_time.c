#include "store/model/state/real_time.h"

#include "proto/base/mem.h"
#include <stdbool.h>
#include <string.h>

#define NEVER_MS (INT64_MAX / 2) /* and all that is later */
#define SAME_MS  5000            /* offsets that differ by less come from the same, right time */

static uint64_t shifted(uint64_t time_ms, int64_t by_ms)
{
	int64_t sum_ms = (int64_t)time_ms + by_ms;
	return sum_ms > 0 ? (uint64_t)sum_ms : 1;
}

/* The offset that applies from offset[index].since_ms on: the smallest of it and the later ones. */
static int64_t effective_ms(const struct real_time *time, unsigned index)
{
	int64_t offset_ms = time->offset[index].offset_ms;
	for (unsigned i = index + 1; i < time->count; i++)
		if (time->offset[i].offset_ms < offset_ms)
			offset_ms = time->offset[i].offset_ms;
	return offset_ms;
}

uint64_t real_time_of(const struct real_time *time, uint64_t cluster_ms)
{
	if (time->count == 0 || cluster_ms == 0 || cluster_ms >= NEVER_MS)
		return cluster_ms;
	unsigned at = time->count - 1;
	while (at > 0 && time->offset[at].since_ms > cluster_ms)
		at--;
	return shifted(cluster_ms, effective_ms(time, at));
}

uint64_t real_time_to_cluster(const struct real_time *time, uint64_t real_ms)
{
	if (time->count == 0 || real_ms == 0 || real_ms >= NEVER_MS)
		return real_ms;
	uint64_t end_ms = UINT64_MAX;
	for (unsigned at = time->count - 1;; at--) {
		uint64_t cluster_ms = shifted(real_ms, -effective_ms(time, at));
		if (at == 0 || cluster_ms >= time->offset[at].since_ms)
			return cluster_ms < end_ms ? cluster_ms : end_ms;
		end_ms = time->offset[at].since_ms;
	}
}

int64_t real_time_offset_ms(const struct real_time *time)
{
	return time->count == 0 ? 0 : time->offset[time->count - 1].offset_ms;
}

/* Makes room by dropping the smallest correction. */
static void merge_closest(struct real_time *time)
{
	struct real_time_offset *offset = time->offset;
	unsigned best = 1;
	for (unsigned i = 2; i < time->count; i++)
		if (effective_ms(time, i) - effective_ms(time, i - 1) <
			effective_ms(time, best) - effective_ms(time, best - 1))
			best = i;
	offset[best - 1].offset_ms = effective_ms(time, best - 1);
	time->count--;
	memmove(&offset[best], &offset[best + 1], (time->count - best) * sizeof *offset);
}

/* The newest offset set the time back, and this one undoes that: those clocks were behind. */
static bool undoes_step_back(const struct real_time *time, int64_t offset_ms)
{
	if (time->count < 2)
		return false;
	int64_t before_ms = time->offset[time->count - 2].offset_ms;
	return real_time_offset_ms(time) < before_ms && offset_ms > before_ms - SAME_MS;
}

void real_time_correct(struct real_time *time, uint64_t now_ms, int64_t offset_ms)
{
	if (time->count == 0)
		time->offset[time->count++] = (struct real_time_offset){0};
	if (undoes_step_back(time, offset_ms)) {
		time->offset[time->count - 1].offset_ms = offset_ms;
		return;
	}
	if (time->count == REAL_TIME_OFFSETS_MAX)
		merge_closest(time);
	time->offset[time->count++] = (struct real_time_offset){now_ms, offset_ms};
}

void real_time_store(const struct real_time *time, Pxe__Clock *clock)
{
	if (time->count == 0)
		return;
	clock->offsets = mem_calloc(time->count, sizeof(Pxe__TimeOffset *));
	for (unsigned i = 0; i < time->count; i++) {
		Pxe__TimeOffset *offset = mem_alloc(sizeof *offset);
		pxe__time_offset__init(offset);
		offset->since_ms = time->offset[i].since_ms;
		offset->offset_ms = time->offset[i].offset_ms;
		clock->offsets[clock->n_offsets++] = offset;
	}
}

void real_time_load(struct real_time *ret_time, const Pxe__Clock *clock)
{
	*ret_time = (struct real_time){.count = 0};
	for (size_t i = 0; i < clock->n_offsets && ret_time->count < REAL_TIME_OFFSETS_MAX; i++) {
		const Pxe__TimeOffset *offset = clock->offsets[i];
		if (offset->offset_ms >= -REAL_TIME_MAX_MS && offset->offset_ms <= REAL_TIME_MAX_MS)
			ret_time->offset[ret_time->count++] =
				(struct real_time_offset){offset->since_ms, offset->offset_ms};
	}
}
