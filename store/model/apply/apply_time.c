/* store/model/apply/apply_time.c: corrections of real time (real_time.h). Pure. */
#include "store/model/update/mutate.h"
#include "store/model/update/once.h"

Pxe__Verdict apply_time_correct(struct apply *a, const Pxe__TimeCorrect *correct)
{
	if (correct->offset_ms < -REAL_TIME_MAX_MS || correct->offset_ms > REAL_TIME_MAX_MS)
		return internal_refuse(a, INVALID, "the offset of the time is out of range");
	const int64_t lost_ms = correct->offset_ms - real_time_offset_ms(&a->model->real_time);

	if (lost_ms > 0 && state_level_is(a->model, STATE_LEVEL_LAPSE))
		once_count_lost_time(a, (uint64_t)lost_ms);
	real_time_correct(&a->model->real_time, a->now_ms, correct->offset_ms);
	mutate_put_clock(a);
	return OK;
}

const struct real_time *model_real_time(const struct model *model)
{
	return &model->real_time;
}
