/* proto/base/clock.h: the system's clocks. Pure code does not call these; it takes the time as a
 * parameter. */
#ifndef PROTO_BASE_CLOCK_H
#define PROTO_BASE_CLOCK_H

#include <stdint.h>
#include <time.h>

/* CLOCK_MONOTONIC. */
uint64_t clock_now_ms(void);
uint64_t clock_now_us(void);
/* CLOCK_REALTIME: since 1970. */
uint64_t clock_wall_ms(void);
/* Any clock, such as CLOCK_BOOTTIME. */
uint64_t clock_read_us(clockid_t clock);
/* A signal ends the sleep early. */
void clock_sleep_ms(unsigned ms);

#endif
