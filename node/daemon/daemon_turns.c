#include "node/daemon/daemon_turns.h"

#include "proto/base/clock.h"

void daemon_turns_note(struct daemon_turns *turns, uint64_t woken_ms, uint64_t waits_ms)
{
	uint64_t ms = waits_ms > woken_ms ? waits_ms - woken_ms : 0, second = waits_ms / 1000;
	size_t at = second % DAEMON_TURNS_S;

	if (ms > DAEMON_TURNS_LATE_MS)
		turns->late++;
	if (turns->longest[at].second != second || turns->longest[at].ms < ms) {
		turns->longest[at].second = second;
		turns->longest[at].ms = ms;
	}
}

uint64_t daemon_turns_longest(const struct daemon_turns *turns, uint64_t now_ms)
{
	uint64_t longest = 0;

	for (size_t i = 0; i < DAEMON_TURNS_S; i++)
		if (turns->longest[i].second + DAEMON_TURNS_S > now_ms / 1000 &&
			turns->longest[i].ms > longest)
			longest = turns->longest[i].ms;
	return longest;
}

/* The loop looks at the clock when it is woken, before it calls anybody. */
static void on_woken(uv_check_t *check)
{
	struct daemon_turns *turns = check->data;

	turns->woken_ms = uv_now(check->loop);
}

static void on_waits(uv_prepare_t *prepare)
{
	struct daemon_turns *turns = prepare->data;

	if (turns->woken_ms != 0)
		daemon_turns_note(turns, turns->woken_ms, clock_now_ms());
}

void daemon_turns_init(struct daemon_turns *turns, uv_loop_t *loop)
{
	uv_check_init(loop, &turns->woken);
	uv_prepare_init(loop, &turns->waits);
	turns->woken.data = turns;
	turns->waits.data = turns;
	uv_check_start(&turns->woken, on_woken);
	uv_prepare_start(&turns->waits, on_waits);
	uv_unref((uv_handle_t *)&turns->woken);
	uv_unref((uv_handle_t *)&turns->waits);
}

/* ---- gathering work under load */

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

static void gather_before_wait(uv_prepare_t *waits)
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
	uv_prepare_start(&gather->waits, gather_before_wait);
	uv_unref((uv_handle_t *)&gather->waits);
}
