/* node/daemon/daemon_turns.h: how long the turns of the event loop take. While one runs nobody is
 * answered: no machine, no other node, no operator.
 *
 * A turn begins when the kernel wakes the loop, and ends when the loop waits again. Costs a look at
 * the clock for each. Times are milliseconds of CLOCK_MONOTONIC, so a turn is known to about one.
 * Its beginning is the loop's own time: nobody may call uv_update_time().
 */
#ifndef NODE_DAEMON_DAEMON_TURNS_H
#define NODE_DAEMON_DAEMON_TURNS_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define DAEMON_TURNS_LATE_MS 10 /* a turn that takes longer is late */
#define DAEMON_TURNS_S       60 /* the longest is kept for so long */

/* All zero: none yet. */
struct daemon_turns {
	uv_check_t woken;
	uv_prepare_t waits;
	uint64_t woken_ms; /* 0: it did not run yet */
	uint64_t late;     /* turns so far */
	struct {
		uint64_t second, ms;
	} longest[DAEMON_TURNS_S]; /* of each of the last seconds, a ring */
};

/* From now on the loop's turns are noted. Prepare handles that are begun later count as part of
 * the turn. The loop's owner closes the handles, which do not keep it alive. */
void daemon_turns_init(struct daemon_turns *turns, uv_loop_t *loop);
/* Pure. */
void daemon_turns_note(struct daemon_turns *turns, uint64_t woken_ms, uint64_t waits_ms);
/* Of the last DAEMON_TURNS_S seconds. Pure. */
uint64_t daemon_turns_longest(const struct daemon_turns *turns, uint64_t now_ms);

/* Under load, the event loop waits briefly before it polls, so that each iteration does more work:
 * fewer thread switches, fewer messages to other nodes, and more leases per sync. Neither a request
 * to an idle node nor pending work is delayed. */

#define DAEMON_GATHER_US 200 /* is waited for */
#define DAEMON_GATHER_IF 700 /* turns follow each other within so many microseconds, on average */

/* All zero: not begun. */
struct daemon_gather {
	uv_prepare_t waits;
	uint64_t last_us, apart_us; /* average */
};

/* Before anything else is begun on the loop. Its owner closes the handle, which does not keep it
 * alive. */
void daemon_gather_init(struct daemon_gather *gather, uv_loop_t *loop);
/* A turn ends: should the next one wait? Pure. */
bool daemon_gather_is_busy(struct daemon_gather *gather, uint64_t now_us);

#endif
