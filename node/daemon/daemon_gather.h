/* node/daemon/daemon_gather.h: under load the event loop waits a moment before it looks for what came,
 * so that each turn does more at once: fewer switches between threads, fewer messages to other nodes,
 * more leases to a sync. Who comes to an idle node waits for nothing, nor does work that is
 * there already.
 */
#ifndef NODE_DAEMON_DAEMON_GATHER_H
#define NODE_DAEMON_DAEMON_GATHER_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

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
