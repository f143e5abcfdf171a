#include "proto/base/clock.h"

#include <stdlib.h>

uint64_t clock_read_us(clockid_t clock)
{
	struct timespec now;

	if (clock_gettime(clock, &now) != 0)
		abort();
	return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

uint64_t clock_now_us(void)
{
	return clock_read_us(CLOCK_MONOTONIC);
}

uint64_t clock_now_ms(void)
{
	return clock_read_us(CLOCK_MONOTONIC) / 1000;
}

uint64_t clock_wall_ms(void)
{
	uint64_t now_us = clock_read_us(CLOCK_REALTIME);

	/* 0 means "none" wherever a time is stored, and a date before 1970 has wrapped around. */
	return now_us < 1000 || now_us > INT64_MAX ? 1 : now_us / 1000;
}

void clock_sleep_ms(unsigned ms)
{
	nanosleep(&(struct timespec){ms / 1000, (long)(ms % 1000) * 1000000}, NULL);
}
