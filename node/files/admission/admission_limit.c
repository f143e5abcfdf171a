#include "node/files/admission/admission_limit.h"

#include <sys/param.h>

#define SLOTS_MIN          3u        /* keep the port busy between two files */
#define SLOT_BYTES_PER_S   12500000u /* there is at least one slot per 100 Mbit/s */
#define BROKEN_BYTES_PER_S 16000u    /* a port that passes less is not full */
/* A measurement covers enough packets to be exact, unless that takes too long. */
#define MEASURE_BYTES     (512u << 10)
#define MEASURE_MAX_MS    2000
#define MEASURE_STEADY_MS 1000 /* at least, while the node is saturated */
/* More slots are tried after so long in any case: for the first time, and again. */
#define FIRST_TRY_MS        5000
#define RETRY_MS            20000
#define CALM_MS             5000
#define FORGET_MS           30000
#define CONGESTED_PERCENT   3  /* of retransmissions */
#define CROWD_PER_SLOT      4u /* so many downloads that cannot wait also saturate a node */
#define TRIAL_MS            2000u
#define TRIALS_PER_DOUBLING 3u /* of that pause */

void admission_limit_init(struct admission_limit *limit)
{
	*limit = (struct admission_limit){.slots = ADMISSION_LIMIT_FIRST, .calm_ms = FORGET_MS};
}

static void set_slots(struct admission_limit *limit, uint64_t slots, uint64_t bytes_per_s)
{
	if (slots < bytes_per_s / SLOT_BYTES_PER_S)
		slots = bytes_per_s / SLOT_BYTES_PER_S;
	slots = slots < SLOTS_MIN ? SLOTS_MIN : slots;
	slots = slots > ADMISSION_LIMIT_MAX ? ADMISSION_LIMIT_MAX : slots;
	if (slots != limit->slots)
		limit->steady_ms = 0;
	limit->slots = (uint32_t)slots;
}

static bool exceeds(uint64_t rate, uint64_t other)
{
	return rate > other + other / 8;
}

/* The return to the known capacity after a dip is no change. */
static bool has_changed(const struct admission_limit *limit, uint64_t rate)
{
	const uint64_t reference = limit->reference_bytes_per_s;
	const uint64_t capacity = limit->capacity_bytes_per_s;

	if (limit->is_congested)
		return reference != 0 &&
		       (rate < reference - reference / 3 || rate > reference + reference / 3);
	return reference == 0 || exceeds(reference, rate) ||
	       (exceeds(rate, reference) && (exceeds(rate, capacity) || exceeds(capacity, rate)));
}

static void note_saturation(struct admission_limit *limit, uint64_t rate)
{
	uint64_t *capacity = &limit->capacity_bytes_per_s;

	*capacity = limit->is_saturated ? (3 * *capacity + rate) / 4 : rate;
	limit->is_saturated = true;
	/* The reference does not sink, or a limit that shrinks slowly would never be found too low. */
	if (limit->reference_bytes_per_s != 0 && limit->reference_bytes_per_s < *capacity &&
		!exceeds(*capacity, rate))
		limit->reference_bytes_per_s = *capacity;
}

/* ---- trials */

void admission_limit_on_start(struct admission_limit *limit, bool has_slot)
{
	struct admission_trial *trial = &limit->trial;

	trial->idle_ms = 0;
	if (has_slot) {
		trial->offered = trial->running = 0;
	} else if (trial->offered > 0) {
		trial->offered--;
		trial->running++;
	}
}

static void offer_trial(struct admission_trial *trial, const struct admission_sample *sample)
{
	const uint32_t count = MAX(sample->used, sample->pressing);

	trial->base_count = trial->running == 0 ? count : MIN(trial->base_count, count);
	trial->running = MIN(trial->running, count - trial->base_count);
	trial->idle_ms += sample->elapsed_ms;
	/* Among many downloads, the effect of a single one could not be measured. That of
	 * a quarter more would have been. */
	const uint32_t size = trial->running > trial->base_count / 4
				      ? 1
				      : 1 + MIN(trial->base_count, sample->used) / 16;
	const uint32_t doublings = MIN(trial->running / size / TRIALS_PER_DOUBLING, 16);

	if (sample->is_paced) /* the bottleneck is known to be this node's own */
		trial->offered = 0;
	else if (trial->idle_ms >= (uint64_t)TRIAL_MS << doublings)
		trial->offered = size;
}

/* Returns true if the downloads on trial have raised the rate, which ends their trial. */
static bool conclude_trial(struct admission_limit *limit, uint64_t rate)
{
	struct admission_trial *trial = &limit->trial;
	const uint64_t usual = MAX(rate, limit->capacity_bytes_per_s);
	const bool has_paid = trial->running > 0 && exceeds(rate, trial->base_bytes_per_s);

	if (has_paid)
		trial->running = 0;
	/* A small dip must not lower the base, or the recovery would count as a gain. */
	if (trial->running == 0 || usual < trial->base_bytes_per_s / 2)
		trial->base_bytes_per_s = usual;
	return has_paid;
}

/* ---- the limit */

static void grow(
	struct admission_limit *limit, const struct admission_sample *sample, uint64_t rate)
{
	const uint32_t slots = limit->slots + (sample->used > limit->slots);

	limit->reference_bytes_per_s = rate;
	limit->steady_ms = 0;
	set_slots(limit, sample->has_waiting ? slots + (slots + 1) / 2 : limit->slots, rate);
}

static void evaluate(
	struct admission_limit *limit, const struct admission_sample *sample, uint64_t rate)
{
	/* A lower limit takes effect only when downloads end. */
	const bool is_in_effect = sample->used <= limit->slots;
	const bool has_paid = conclude_trial(limit, rate);
	const bool is_broken = rate < BROKEN_BYTES_PER_S;
	const uint32_t running = MIN(sample->used, sample->pressing);
	const bool is_peak = rate > limit->peak_bytes_per_s;

	limit->peak_bytes_per_s = MAX(limit->peak_bytes_per_s, rate);
	if (is_broken || has_paid || has_changed(limit, rate) ||
		limit->steady_ms >= (limit->reference_bytes_per_s == 0 ? FIRST_TRY_MS : RETRY_MS)) {
		if (is_broken ||
			rate > limit->capacity_bytes_per_s + limit->capacity_bytes_per_s / 3) {
			limit->is_saturated = false;
			limit->capacity_bytes_per_s = 0;
		}
		grow(limit, sample, rate);
		/* The downloads that started beyond the limit have proved useful. */
		if (has_paid || (is_peak && !limit->is_saturated))
			set_slots(limit,
				MAX(limit->slots,
					running + (sample->has_waiting ? running / 4 : 0)),
				rate);
	} else if (sample->has_waiting || limit->is_saturated || limit->is_congested ||
		   sample->used > limit->slots + limit->slots / 2 ||
		   sample->pressing >= CROWD_PER_SLOT * limit->slots) {
		note_saturation(limit, rate);
		if (is_in_effect)
			set_slots(limit, limit->slots - 1 - limit->slots / 16, rate);
	} else if (is_in_effect) {
		limit->reference_bytes_per_s = 0; /* more downloads have not been tried */
	}
}

static void relax(struct admission_limit *limit, const struct admission_sample *sample)
{
	limit->calm_ms += sample->elapsed_ms;
	if (limit->calm_ms >= CALM_MS)
		*limit = (struct admission_limit){
			.slots = MAX(ADMISSION_LIMIT_FIRST, sample->used + 1),
			.calm_ms = limit->calm_ms,
			.capacity_bytes_per_s =
				limit->calm_ms < FORGET_MS ? limit->capacity_bytes_per_s : 0};
}

void admission_limit_step(struct admission_limit *limit, const struct admission_sample *sample)
{
	const bool was_full = limit->calm_ms == 0;

	if (sample->used < limit->slots && sample->pressing < limit->slots) {
		relax(limit, sample);
		return;
	}
	limit->calm_ms = 0;
	offer_trial(&limit->trial, sample);
	if (!was_full || sample->elapsed_ms == 0)
		return;
	if (sample->used <= limit->slots || limit->reference_bytes_per_s == 0)
		limit->steady_ms += sample->elapsed_ms;
	limit->measured_ms += sample->elapsed_ms;
	limit->measured_bytes += sample->bytes;
	limit->retransmitted_bytes += sample->retransmitted_bytes;
	if ((limit->measured_bytes < MEASURE_BYTES && limit->measured_ms < MEASURE_MAX_MS) ||
		(limit->is_saturated && limit->measured_ms < MEASURE_STEADY_MS))
		return;
	limit->is_congested = sample->is_paced || 100 * limit->retransmitted_bytes >
							  CONGESTED_PERCENT * limit->measured_bytes;
	evaluate(limit, sample, limit->measured_bytes * 1000 / limit->measured_ms);
	limit->measured_bytes = limit->retransmitted_bytes = limit->measured_ms = 0;
}
