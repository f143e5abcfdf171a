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
