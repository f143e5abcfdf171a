/* node/failover/takeover/takeover_download.h: one response that another node could continue, as the thread
 * that sends it sees it. A download belongs to that thread, and must end before its socket is closed.
 */
#ifndef NODE_FAILOVER_TAKEOVER_TAKEOVER_DOWNLOAD_H
#define NODE_FAILOVER_TAKEOVER_TAKEOVER_DOWNLOAD_H

#include "node/events/events.h"
#include "node/failover/takeover/takeover_record.h"

#define TAKEOVER_POLL_MS 50u

struct takeover;
struct takeover_download;

/* False if no connection of this node can be on a service address. */
bool takeover_download_may_move(const struct takeover *takeover);

/* Call it before the head is written. `body` has the ends, the file, the range and `closes`. The kind
 * of the event is EVENT_NONE if there is none. Returns NULL if the response cannot be continued. */
struct takeover_download *takeover_download_begin(struct takeover *takeover, int fd,
	struct takeover_origin *origin, const struct takeover_record *body, size_t head_bytes,
	const struct event *event);
const struct takeover_record *takeover_download_record(const struct takeover_download *download);
const struct event *takeover_download_event(const struct takeover_download *download);

/* The position of the next byte for the socket, and the one up to which it may be given bytes now. */
uint64_t takeover_download_queued(const struct takeover_download *download);
uint64_t takeover_download_allowed(const struct takeover_download *download);
/* Call it after each attempt to send, and before a shutdown. */
void takeover_download_on_queued(struct takeover_download *download, uint64_t position);

enum takeover_poll {
	TAKEOVER_POLL_IDLE,
	TAKEOVER_POLL_SEND,  /* more can be sent, although the socket may have no event */
	TAKEOVER_POLL_END,   /* call takeover_download_end() */
	TAKEOVER_POLL_CLOSE, /* the connection must be closed */
};

/* Call it every TAKEOVER_POLL_MS. */
enum takeover_poll takeover_download_poll(struct takeover_download *download);
/* Could every running node continue it? */
bool takeover_download_is_covered(const struct takeover_download *download);

/* Frees the download while the connection stays open. The client must have all of the body, or have
 * sent another request. */
void takeover_download_end(struct takeover_download *download);
/* Frees the download just before its socket is closed. Returns true if it is left to another node. */
bool takeover_download_close(struct takeover_download *download);

/* Has a recent download had the ends of this new connection? */
bool takeover_reuse_is_found(struct takeover *takeover, const struct tcp_connection *ends);
/* May the request that such a connection has just received be answered? If not, the other nodes are
 * asked to discard their records, and a later call may succeed. */
bool takeover_reuse_clear(struct takeover *takeover, int fd, const struct tcp_connection *ends);

#endif
