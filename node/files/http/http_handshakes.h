/* node/files/http/http_handshakes.h: the threads that compute TLS handshakes, and their queue.
 *
 * A handshake costs the server milliseconds of RSA and the client almost nothing. So it runs on at
 * most half of the cores, at a lower priority than the event loop and the threads that serve
 * downloads. Client addresses take turns, so a flood from one delays each other client by one step.
 */
#ifndef NODE_FILES_HTTP_HTTP_HANDSHAKES_H
#define NODE_FILES_HTTP_HTTP_HANDSHAKES_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>

/* One thread computes about so many within the time limit of a new connection. */
#define HTTP_HANDSHAKES_WAITING_MAX 1000

struct http_handshakes;

/* One step of a handshake. Exactly one callback follows, unless the queue is stopped first; from
 * then on the step is its owner's again. */
struct http_handshake {
	TAILQ_ENTRY(http_handshake) link;
	ipaddr client_ip;
	bool is_begun; /* it precedes the client's new handshakes, so that work done is not lost */
	void *ctx;
	void (*run)(void *ctx);  /* on a handshake thread */
	void (*drop)(void *ctx); /* the queue is full; on any thread that adds, under the lock */
};

/* threads 0: half of the cores. 0 or negative errno. */
int http_handshakes_start(size_t threads, struct http_handshakes **ret_handshakes);
/* Any thread. If the queue is full, the client with the most steps loses its newest. */
void http_handshakes_add(struct http_handshakes *handshakes, struct http_handshake *step);
/* No callback runs after it returns; steps may still be added. NULL is allowed, as in the next. */
void http_handshakes_stop(struct http_handshakes *handshakes);
void http_handshakes_free(struct http_handshakes *handshakes);

#endif
