/* node/daemon/daemon_events.h: connects events_peers.h to the replica, and counts the events that a
 * reachable member did not get. Loop thread.
 */
#ifndef NODE_DAEMON_DAEMON_EVENTS_H
#define NODE_DAEMON_DAEMON_EVENTS_H

#include "node/events/events_peers.h"
#include "store/model/model.h"

struct daemon;
struct replica_view;

/* All zero: not open. */
struct daemon_events {
	struct events_peers *peers;
	uint64_t reached[MODEL_MEMBERS_MAX]; /* live members whose queue has accepted a batch */
	uint64_t unsent;
};

void daemon_events_open(struct daemon *daemon);
/* Every second: notes a gap while other nodes may be serving boots behind a partition. */
void daemon_events_tick(struct daemon *daemon, const struct replica_view *view);
void daemon_events_close(struct daemon *daemon);

/* Callbacks of the event queue and of the replica; ctx is the daemon. */
void daemon_events_broadcast(void *ctx, const Pxe__Event *event);
void daemon_events_on_batch(void *ctx, uint64_t from, const Pxe__Events *batch);

#endif
