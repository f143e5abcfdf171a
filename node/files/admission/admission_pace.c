#include "node/files/admission/admission_pace.h"

#define CROWD           8u    /* downloads from which pacing begins; it ends below half as many */
#define MIN_BYTES_PER_S 4000u /* iPXE gives up after 4 s without a packet */
#define LOSS_PERCENT    2
#define HEAVY_PERCENT   10

/* The budget has a floor, because a faulty link loses packets at any rate. */
static uint64_t least_budget(const struct admission_pace *pace)
{
	return pace->peak_bytes_per_s * 2 / 3;
}

static uint64_t next_budget(const struct admission_pace *pace, uint64_t loss_percent)
{
	const uint64_t budget = pace->budget_bytes_per_s, least = least_budget(pace);

	if (loss_percent < LOSS_PERCENT)
		return budget + budget / (pace->recent_bytes_per_s < least ? 8 : 32);
	const uint64_t lower = budget - budget / (loss_percent < HEAVY_PERCENT ? 24 : 12);

	return lower > least ? lower : least;
}

uint64_t admission_pace_step(struct admission_pace *pace, const struct admission_sample *sample,
	enum admission_replication replication)
{
	const uint64_t rate = sample->bytes * 1000 / (sample->elapsed_ms + 1);
	const uint64_t loss_percent =
		replication != ADMISSION_REPLICATION_SOUND
			? 100 * sample->retransmitted_bytes / (sample->bytes + 1)
			: 0;

	pace->recent_bytes_per_s = (pace->recent_bytes_per_s + rate) / 2;
	if (pace->budget_bytes_per_s != 0)
		pace->budget_bytes_per_s = next_budget(pace, loss_percent);
	else if (sample->pressing >= CROWD && loss_percent >= LOSS_PERCENT)
		pace->budget_bytes_per_s = rate;
	if (pace->peak_bytes_per_s < pace->recent_bytes_per_s)
		pace->peak_bytes_per_s = pace->recent_bytes_per_s;
	if (sample->pressing >= CROWD && replication == ADMISSION_REPLICATION_LAGS)
		pace->budget_bytes_per_s = least_budget(pace);
	/* A budget that is mostly unused no longer limits anything. */
	if (sample->pressing < CROWD / 2 || pace->budget_bytes_per_s < CROWD * MIN_BYTES_PER_S ||
		pace->budget_bytes_per_s > 4 * pace->recent_bytes_per_s) {
		pace->budget_bytes_per_s = pace->peak_bytes_per_s = 0;
		return 0;
	}
	const uint64_t each = pace->budget_bytes_per_s / sample->pressing;

	return each > MIN_BYTES_PER_S ? each : MIN_BYTES_PER_S;
}
