/* node/manage/api/stream/api_feed.h: what happens in the cluster, for who watches by HTTP (server-sent events).
 *
 *   loop: api_feed_post() -> box -> api_feed_turn(), a thread of the API -> ring of JSON
 *                                                                       -> watchers, woken together
 *
 * The loop only copies an event into the box. The ring is one for all: a watcher is a place in it
 * and a mark, whatever its client does. By the mark it goes on where it was, here or at
 * another node. What it missed and nobody knows any more is told by an event `reset`.
 */
#ifndef NODE_MANAGE_API_API_FEED_H
#define NODE_MANAGE_API_API_FEED_H

#include "node/manage/api/route/api_keys.h"
#include "proto/msg/event.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define API_FEED_EVENTS   4096 /* that are kept */
#define API_FEED_BOX      2048 /* that wait to be written down */
#define API_WATCHERS_MAX  1000
#define API_FEED_ALIVE_MS 5000  /* a sign of life after so much silence */
#define API_FEED_READ_MIN 16384 /* bytes; with less room a reader gets events in pieces */

struct api_feed;
struct api_watcher;

/* start_ms: cluster time; of what was before, this node knows nothing. */
struct api_feed *api_feed_new(struct api_keys *keys, uint64_t start_ms);
/* When nobody watches any more. */
void api_feed_free(struct api_feed *feed);

/* Loop thread. node: the member that tells of it; host: the declared one, "" none. True: the box was
 * empty, somebody should call api_feed_turn() soon. */
bool api_feed_post(struct api_feed *feed, const Pxe__Event *event, uint64_t real_ms, uint64_t node,
	const char *host);
/* Writes down what is in the box and wakes who waits. One thread at a time; now_ms: CLOCK_MONOTONIC. */
void api_feed_turn(struct api_feed *feed, uint64_t now_ms);
size_t api_feed_watchers(struct api_feed *feed);
/* All watchers end, and the next api_feed_turn() wakes those that sleep. Waits for nobody. */
void api_feed_close(struct api_feed *feed);

struct api_watch {
	const uint8_t *key;          /* 32 bytes: watching ends with it */
	const char *filter;          /* host name (globs) or hardware address; "": everything */
	const char *last_id;         /* Last-Event-ID; NULL: from now on */
	void (*on_ready)(void *ctx); /* there is something to read; any thread */
	bool (*has_left)(void *ctx); /* its client has hung up; any thread, without waiting */
	void *ctx;
};
/* NULL: too many watch. Before that, those that have left give up their places and are over.
 * Strings are copied. */
struct api_watcher *api_watcher_new(struct api_feed *feed, const struct api_watch *watch);
void api_watcher_free(struct api_watcher *watcher);
/* Events as they are sent, as many as fit; max: at least 1, as large headers of a request leave little
 * room. 0: nothing yet; -1: it is over. */
ssize_t api_watcher_read(struct api_watcher *watcher, char *buffer, size_t max);
/* on_ready will be called. False: there is something already, and it will not. */
bool api_watcher_wait(struct api_watcher *watcher);

/* How far a watcher has come: of each node the newest event that it was told.
 * Pure.
 *
 * Nodes hear each other's events in different orders, but those of one node in its own. So a mark
 * says at any node what is new. As text it is the id of a server-sent event:
 * "1-1795371900086-45.3-1795371899011-9": member, cluster time in ms, number. */

#define API_MARK_NODES 24 /* more than a cluster has; of more, who was silent for longest goes */
#define API_MARK_BYTES (API_MARK_NODES * 64)

struct api_point {
	uint64_t node; /* member id */
	uint64_t at_ms, number;
};

struct api_mark {
	size_t count;
	struct api_point point[API_MARK_NODES];
};

#endif
