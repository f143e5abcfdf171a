#include "store/transport/timer_grid.h"

#include "proto/base/clock.h"

#include <sys/param.h>

#define GRID_FINE_MS      10
#define GRID_EARLY_MAX_MS 99

/* The coarse grids follow the wall clock, so the messages of synchronised peers arrive while this node
 * is awake anyway. The fine one times elections, which the loop's random address keeps apart. */
static uint64_t grid_phase_ms(const uv_loop_t *loop, uint64_t grid_ms)
{
	if (grid_ms <= GRID_FINE_MS)
		return (uintptr_t)loop >> 12;
	return (clock_read_us(CLOCK_REALTIME) - clock_now_us()) / 1000;
}

void timer_grid_start(uv_timer_t *timer, uv_timer_cb callback, uint64_t period_ms)
{
	static const uint64_t grids_ms[] = {100, 250, 50, GRID_FINE_MS, 1};
	const uint64_t *grid_ms = grids_ms;

	while (period_ms % *grid_ms != 0)
		grid_ms++;
	const uint64_t late_ms =
		(uv_now(timer->loop) + grid_phase_ms(timer->loop, *grid_ms)) % *grid_ms;

	uv_timer_start(timer, callback, period_ms - MIN(late_ms, GRID_EARLY_MAX_MS), period_ms);
}

void timer_grid_align(uv_timer_t *timer, uv_timer_cb callback)
{
	if (uv_timer_get_repeat(timer) != 0)
		timer_grid_start(timer, callback, uv_timer_get_repeat(timer));
}
