/* store/replica/replica_env.c: the machine's own clocks and chance. Edge file. */
#include "store/replica/replica.h"

#include "proto/base/clock.h"
#include "proto/base/hash.h"
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/timex.h>

static uint64_t env_now_boot_ms(void *ctx)
{
	(void)ctx;
	return clock_read_us(CLOCK_BOOTTIME) / 1000;
}

static uint64_t env_now_wall_ms(void *ctx)
{
	(void)ctx;
	return clock_wall_ms();
}

static bool env_wall_synchronised(void *ctx)
{
	struct timex timex = {.modes = 0};
	(void)ctx;
	int state = adjtimex(&timex);
	return state >= 0 && state != TIME_ERROR;
}

static uint64_t env_random(void *ctx)
{
	uint64_t value;
	(void)ctx;
	if (getrandom(&value, sizeof value, 0) != (ssize_t)sizeof value)
		abort(); /* 8 bytes are never cut short (getrandom(2)) */
	return value;
}

static uint64_t env_boot_id(void *ctx)
{
	char id[40];
	FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
	(void)ctx;
	if (file == NULL)
		return 0;
	const size_t bytes = fread(id, 1, sizeof id, file);
	fclose(file);
	return bytes > 0 ? hash_mixed(id, bytes, 0) : 0;
}

const struct replica_env *replica_env_system(void)
{
	static const struct replica_env env = {
		.now_boot_ms = env_now_boot_ms,
		.now_wall_ms = env_now_wall_ms,
		.wall_synchronised = env_wall_synchronised,
		.random = env_random,
		.boot_id = env_boot_id,
	};
	return &env;
}
