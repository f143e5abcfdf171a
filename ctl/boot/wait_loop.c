#include "ctl/boot/wait_loop.h"

#include "ctl/client/client.h"
#include "proto/base/clock.h"

static bool has_passed(uint64_t since_ms, unsigned limit_ms)
{
	return limit_ms != 0 && clock_now_ms() >= since_ms + limit_ms;
}

int wait_loop_run(struct ctl *ctl, const struct wait_loop *loop)
{
	const uint64_t began_ms = clock_now_ms();
	uint64_t heard_ms = began_ms;

	/* A node that lags behind could show the result of an earlier boot. */
	ctl->reads_newest = true;
	for (int before = CTL_OK;; clock_sleep_ms(loop->pause_ms)) {
		const int result = loop->poll(loop->ctx);

		if (result == CTL_OK)
			heard_ms = clock_now_ms();
		else if (result == CTL_NOT_ALLOWED || result == CTL_USAGE ||
			 result == CTL_NOT_FOUND || ctl->client == NULL ||
			 has_passed(heard_ms, loop->outage_ms))
			return result;
		else if (before == CTL_OK)
			ctl_note(ctl, "still waiting, but the cluster does not answer: %s",
				client_error(ctl));
		if ((result == CTL_OK && loop->is_over(loop->ctx)) || ctl_is_ending() ||
			has_passed(began_ms, loop->limit_ms))
			return CTL_OK;
		if (loop->keep != NULL)
			loop->keep(loop->ctx);
		before = result;
	}
}
