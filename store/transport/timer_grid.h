/* store/transport/timer_grid.h: lets the frequent timers of a loop expire together. Wake-ups are most
 * of what an idle node costs. */
#ifndef STORE_TRANSPORT_TIMER_GRID_H
#define STORE_TRANSPORT_TIMER_GRID_H

#include <uv.h>

#define TIMER_GRID_MS 10u

/* For a repeating timer that has just been started or has just expired. Its next expiry comes up to
 * 9 ms earlier. The loop's random address keeps the elections of nodes with one clock apart. */
static inline void timer_grid_align(uv_timer_t *timer, uv_timer_cb callback)
{
	const uint64_t period_ms = uv_timer_get_repeat(timer);
	const uint64_t late_ms =
		(uv_now(timer->loop) + ((uintptr_t)timer->loop >> 12)) % TIMER_GRID_MS;

	if (period_ms != 0 && period_ms % TIMER_GRID_MS == 0)
		uv_timer_start(timer, callback, period_ms - late_ms, period_ms);
}

#endif
