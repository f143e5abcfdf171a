/* store/replica/replica_idle.h: when a replica can do with fewer ticks.
 *
 * An idle replica ticks only to send its statuses and heartbeats, which then leave together. Work, a
 * download on any node, or a late message ends that state. It does so before any timeout is near, so
 * failures are detected as early as with all ticks.
 */
#ifndef STORE_REPLICA_REPLICA_IDLE_H
#define STORE_REPLICA_REPLICA_IDLE_H

#include <stdbool.h>

#define REPLICA_IDLE_TICK_MS 100

struct replica;

/* Any iteration of the event loop can change the result. */
bool replica_is_idle(const struct replica *replica);
/* While the replica is idle, one call every REPLICA_IDLE_TICK_MS replaces those of replica_tick(). */
void replica_idle_tick(struct replica *replica);

#endif
