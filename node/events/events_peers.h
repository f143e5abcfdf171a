/* node/events/events_peers.h: the exchange of events with the other nodes.
 *
 * A node sends its events in batches: the queue to a peer also carries Raft's messages, and
 * holds few. An event leaves at once unless many batches have just left; then the rate is one batch
 * in EVENTS_PEERS_PACE_MS. Nothing is retransmitted. Each node numbers its events, and announces the
 * newest number every second, so the receiver notices a loss and calls events_note_gap().
 * Under load, it omits the DHCP messages that precede an operating system's ACK; that is no loss.
 *
 * Loop thread.
 */
#ifndef NODE_EVENTS_EVENTS_PEERS_H
#define NODE_EVENTS_EVENTS_PEERS_H

#include "node/events/events.h"
#include "proto/msg/peer.pb-c.h"

#define EVENTS_PEERS_PACE_MS 10
#define EVENTS_PEERS_BURST   16 /* batches that may leave without a pause */

struct events_peers;

struct events_peers_config {
	uv_loop_t *loop;
	struct events *events; /* borrowed; closed later */
	void *ctx;
	/* Sends a batch of `count` events, perhaps none, to the other nodes. */
	void (*send)(void *ctx, const Pxe__Events *batch, size_t count);
	events_watch_cb *on_event; /* an event of another node */
};

struct events_peers *events_peers_open(const struct events_peers_config *config);
/* Queues an event of this node. */
void events_peers_add(struct events_peers *peers, const Pxe__Event *event);
/* A message from the member `from`. */
void events_peers_on_batch(struct events_peers *peers, uint64_t from, const Pxe__Events *batch);
/* Events of other nodes that did not arrive, since the first message of each. */
uint64_t events_peers_missed(const struct events_peers *peers);
/* Events of this node that it did not send because of the load. */
uint64_t events_peers_omitted(const struct events_peers *peers);
/* Sends what is queued. */
void events_peers_close(struct events_peers *peers);

#endif
