#include "node/daemon/daemon_gather.h"

#include "proto/base/clock.h"

#define APART_MAX_US 100000 /* after a pause the average is not as far away as the pause was long */

bool daemon_gather_is_busy(struct daemon_gather *gather, uint64_t now_us)
{
	uint64_t apart_us = now_us - gather->last_us;

	if (gather->last_us == 0 || apart_us > APART_MAX_US)
		apart_us = APART_MAX_US;
	gather->last_us = now_us;
	gather->apart_us = (gather->apart_us * 7 + apart_us) / 8;
	return gather->apart_us < DAEMON_GATHER_IF;
}

static void on_waits(uv_prepare_t *waits)
{
	const struct timespec moment = {.tv_nsec = DAEMON_GATHER_US * 1000};

	if (uv_backend_timeout(waits->loop) == 0) /* answers are to be sent, say */
		return;
	if (daemon_gather_is_busy(waits->data, clock_now_us()))
		nanosleep(&moment, NULL);
}

void daemon_gather_init(struct daemon_gather *gather, uv_loop_t *loop)
{
	uv_prepare_init(loop, &gather->waits);
	gather->waits.data = gather;
	uv_prepare_start(&gather->waits, on_waits);
	uv_unref((uv_handle_t *)&gather->waits);
}
