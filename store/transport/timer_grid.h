/* store/transport/timer_grid.h: lets periodic timers expire together. Wake-ups are most of what an
 * idle node costs. */
#ifndef STORE_TRANSPORT_TIMER_GRID_H
#define STORE_TRANSPORT_TIMER_GRID_H

#include <uv.h>

/* Starts a repeating timer. Its first expiry comes up to 99 ms early, so that it meets the others. */
void timer_grid_start(uv_timer_t *timer, uv_timer_cb callback, uint64_t period_ms);
/* The same for a timer that has just expired, if it repeats. */
void timer_grid_align(uv_timer_t *timer, uv_timer_cb callback);

#endif
