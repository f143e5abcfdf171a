/* node/files/http/http_impl.h: what the files of the HTTP server share.
 *
 *   http.c              opens and closes it, counts
 *   http_worker.c       threads: they accept connections, and wait for all that happens to them
 *   http_conn.c         one connection: its TLS handshake, then request after request
 *   http_tls.c          its TLS session
 *   http_request.c      what is asked for, what is answered
 *   http_watch.c        what is told about it
 *   http_continue.c     responses that move between nodes
 *   http_wake.c         connections that sleep for the cluster or for another node, and continue without a socket event
 *   http_metrics.c      the text of /metrics
 *   http_reply.c        an answer on its way
 *   http_connections.c  who is connected, as other threads may know it
 */
#ifndef NODE_FILES_HTTP_HTTP_IMPL_H
#define NODE_FILES_HTTP_HTTP_IMPL_H

#include "node/failover/takeover/takeover_record.h"
#include "node/files/http/http.h"
#include "node/files/http/http_connections.h"
#include "node/files/http/http_handshakes.h"
#include "node/files/http/http_reply.h"
#include "node/files/http/http_tls.h"
#include "proto/wire/service/http1.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/queue.h>

#define HTTP_URI_MAX  2048
#define HTTP_HEAD_MAX (16u << 10) /* bytes of a request's head */

struct http_counters {
	atomic_uint_least64_t requests, files, texts, partial, not_modified, redirects, relays;
	atomic_uint_least64_t not_found, malformed, refused_method, unsatisfiable, failed,
		body_bytes;
	atomic_uint_least64_t active; /* requests that are being answered */
	atomic_uint_least64_t active_service, adopted;
	atomic_uint_least64_t handshakes, handshakes_failed, handshakes_dropped;
};

/* Indexes of listeners. */
enum {
	HTTP_LISTENER_TLS4,
	HTTP_LISTENER_TLS6,
	HTTP_LISTENER_IP6,
	HTTP_LISTENER_IP4,
	HTTP_LISTENERS
};

struct http_server {
	struct request_context *requests;
	struct confine *confine;   /* may be NULL */
	struct takeover *takeover; /* may be NULL */
	void *ctx;
	void (*on_event)(void *ctx, const struct event *event);
	void *claim_ctx;
	content_claim_cb *claim;        /* may be NULL */
	pthread_mutex_t claims_lock;    /* of the next two */
	LIST_HEAD(, http_claim) claims; /* those that requests have */
	bool closing;
	uint16_t port, tls_port;        /* tls_port 0: no HTTPS */
	ipaddr ip4, ip6;                /* HTTP's address of each family; ip6 0: none */
	int listener[HTTP_LISTENERS];   /* -1: closed */
	pthread_rwlock_t listener_lock; /* so that no listener is closed while a thread uses it */
	struct http_worker *worker;
	size_t worker_count;
	size_t adoptions; /* selects the worker of the next one */
	struct http_tls_context tls;
	struct http_handshakes *handshakes; /* NULL: there is no certificate yet */
	_Atomic uint64_t tls_log_ms;        /* no failed handshake is logged before */
	struct http_counters counters;
	struct http_connections connections;
	bool told_short;              /* of whoever ticks */
	pthread_mutex_t metrics_lock; /* of the next two */
	char *metrics;                /* NULL: none yet */
	uint64_t metrics_asked_ms;    /* CLOCK_MONOTONIC; 0: never */
};

enum http_watch {
	HTTP_WATCH_NONE,
	HTTP_WATCH_BEGUN, /* START is told with DONE, or when that takes longer */
	HTTP_WATCH_TOLD,
};

/* One request, from its head to the last byte of its answer. */
struct http_request {
	struct http1_head head;        /* its strings are in the connection's buffer */
	bool is_get, is_head, is_post; /* POST: a report */
	enum http_watch watch;
	bool on_service; /* counted in active_service */
	bool is_shut;    /* the connection ends with the answer */
	uint64_t started_ms, body_bytes;
	uint64_t acked_before;    /* by the client, of answers before this one */
	uint8_t sha256[32];       /* of the file that is answered with */
	struct event event;       /* what START says, and DONE will say */
	struct http_claim *claim; /* was made, or tried; NULL: none */
	struct http_relay *list;  /* of files, was awaited; NULL: none */
	uint64_t hold_key;        /* it has slept for its turn to download; 0: it has not */
	uint64_t progress_ms, progress_bytes; /* of the last look at its progress */
	struct http1_chunks chunks;
	uint64_t body_left; /* to come, if its length was told */
	bool too_slow;
	char *posted; /* NUL-terminated; NULL: nothing yet */
	size_t posted_bytes;
};

enum http_conn_state {
	HTTP_CONN_HEAD,   /* waits for a request */
	HTTP_CONN_BODY,   /* ... for its body */
	HTTP_CONN_ANSWER, /* ... for its answer */
	HTTP_CONN_SEND,
	HTTP_CONN_DRAIN, /* answered, but its client has more to say, which nobody wants to hear */
	HTTP_CONN_HANDSHAKE, /* of TLS, before the first request */
};

/* One connection: of its worker's thread alone, but for `listed` and what stands under the worker's
 * lock. */
struct http_conn {
	struct http_server *server;
	struct http_worker *worker;
	int fd;
	int interface_index;  /* on which it arrived; 0: not known yet */
	struct http_tls *tls; /* NULL: plain HTTP. It is lent to the handshake threads */
	struct http_handshake handshake;
	struct http_connection *listed;
	struct admission_flow *flow; /* NULL: it has had no large response */
	LIST_ENTRY(http_conn) all;
	enum http_conn_state state;
	bool sleeps;       /* until it is woken: nothing is done to it before */
	bool gone;         /* its client, meanwhile */
	bool reads_on;     /* behind a short read there may be more: its end, or urgent data */
	bool is_dry;       /* all that came is read; the next event tells of more */
	uint64_t moved_ms; /* when bytes last came or went */
	char *in;          /* HTTP_IN_BYTES; NULL: nothing there */
	size_t in_bytes, seen, head_bytes;
	struct http_request request;
	struct http_reply reply;
	struct takeover_download *download; /* until the client has all of it; NULL: none */
	struct takeover_origin origin;
	struct tcp_numbers first; /* where it began, and the largest window; 0 if that is unknown */
	bool reuses_port;         /* of a recent download */
	bool is_withheld; /* its answer waits until the records of that download have ended */
	uint64_t acked,
		acked_ms; /* of a download that cannot be continued, and when that changed */
	struct http_relay *waiting; /* of the reply; NULL: it does not wait */
	LIST_ENTRY(http_conn) due;  /* while is_due */
	bool is_due;
	SLIST_ENTRY(http_conn) woken; /* under the worker's lock */
};

/* A download of another node, on its way to a worker. */
struct http_adoption {
	int fd;
	struct takeover_download *download;
	SLIST_ENTRY(http_adoption) next;
};

struct http_worker {
	struct http_server *server;
	pthread_t thread;
	int epoll, bell;
	LIST_HEAD(, http_conn) all;
	LIST_HEAD(, http_conn) due; /* they have more to do in the next iteration */
	char *spare_in;             /* for the next connection that reads; may be NULL */
	bool has_downloads;         /* some connection may need to be polled */
	_Atomic uint32_t fragile, fragile_service; /* as in http_stats */
	pthread_mutex_t lock;                      /* of the next three */
	SLIST_HEAD(, http_adoption) adoptions;
	SLIST_HEAD(, http_conn) woken;
	bool stop;
};

/* ---- http_worker.c */
/* 0, or negative errno. */
int http_workers_start(struct http_server *server, size_t count);
/* Replaces a listener, and closes the old one; -1 is none. */
void http_workers_set_listener(struct http_server *server, int *listener, int fd);
/* Breaks off all connections; claims must be closed. */
void http_workers_stop(struct http_server *server);

/* ---- http_wake.c */
/* The connection is served again, soon. Any thread; once for each sleep. */
void http_conn_wake(void *conn);
/* The same from its own thread, for one that has more to do when others had their turn. */
void http_conn_call_again(struct http_conn *conn);

/* Put the connection to sleep until the relay has more than `at`, or has failed. To be ended. */
struct http_relay *http_relay_await(struct http_conn *conn, struct relay *relay, uint64_t at);
void http_relay_end(struct http_relay *reader);

/* Put the connection to sleep until the claim's outcome is known. NULL: the server is closing. The
 * request has one claim at most. */
struct http_claim *http_claim_begin(struct http_conn *conn, const struct content_claim *what);
/* NULL: there is no claim, or the server closed before it was decided. */
const struct content_outcome *http_claim_outcome(struct http_claim *claim);
/* The request ends. */
void http_claim_end(struct http_server *server, struct http_claim *claim);
/* All go on; none begins any more. */
void http_claim_close(struct http_server *server);

/* ---- http_conn.c */
/* Do all that can be done now. False: the connection is over, and to be closed. */
bool http_conn_go_on(struct http_conn *conn, uint64_t now_ms);
/* Was nothing heard of its client for too long? Who asks for nothing is ended by http_server_tick(), and
 * who owes a body is answered when it goes on: to be called now and then. */
bool http_conn_is_overdue(const struct http_conn *conn, uint64_t now_ms);
/* Before it is closed: what it was doing is broken off. */
void http_conn_fini(struct http_conn *conn);

/* ---- http_request.c */
/* The head is there. False: its body need not come, the answer is due. */
bool http_request_begin(struct http_conn *conn);
void http_request_take_body(struct http_request *request, const char *data, size_t bytes);
/* All of it is there: begin the reply, or put the connection to sleep; then this is called again. */
void http_request_answer(struct http_conn *conn);
/* A head that is none, or that the server does not take. */
void http_request_refuse(struct http_conn *conn, unsigned status, const char *text);
/* The answer was sent to its end, or broken off. */
void http_request_end(struct http_conn *conn, enum http_sent how);

/* ---- http_watch.c */
/* An answer of `length` bytes is about to leave. */
void http_watch_begin(struct http_conn *conn, const struct content *content,
	const struct content_request *asked, uint64_t length);
/* This node continues the answer whose start was `event`. */
void http_watch_adopted(struct http_conn *conn, const struct event *event, uint64_t position);
/* It does not leave in one go. May be called again. */
void http_watch_lasts(struct http_conn *conn);
/* Reports a long download that advances. To be called every second. */
void http_watch_progress(struct http_conn *conn, uint64_t now_ms);
/* It was sent to its end, or broken off. */
void http_watch_end(struct http_conn *conn, enum http_sent how);
void http_watch_missing(struct http_server *server, const struct content_request *asked);
/* One that was made for the machine. */
void http_watch_text(struct http_server *server, const struct content *content,
	const struct content_request *asked);

/* ---- http_continue.c */
/* Call it for each new connection, before anything is sent. */
void http_continue_open(struct http_conn *conn);
/* Updates the numbers with which another node could reset the connection. Call it every second. */
void http_continue_locate(struct http_conn *conn);
/* Call it before a request is answered. 0, -EAGAIN if the answer must wait, or -ETIMEDOUT if the
 * connection must be closed, because another node could mistake it for an earlier one. */
int http_continue_admit(struct http_conn *conn, uint64_t now_ms);
/* The reply has a file, and nothing of it has been sent. */
void http_continue_begin(struct http_conn *conn, const struct content *content);
/* Begins the rest of conn->download. False: the file cannot be opened. */
bool http_continue_adopt(struct http_conn *conn, uint64_t now_ms);
/* http_reply_send(), as far as the connection's download allows. */
enum http_sent http_continue_send(struct http_conn *conn);
/* Every TAKEOVER_POLL_MS, for a connection that has a download. */
void http_continue_poll(struct http_conn *conn);
/* The connection is about to be closed. Call it before its request ends. */
void http_continue_close(struct http_conn *conn);
void http_continue_count_fragile(struct http_worker *worker, uint64_t now_ms);

/* ---- http_metrics.c */
/* A copy of the metrics, to be freed; NULL: none yet. Any thread. */
char *http_metrics_copy(struct http_server *server);

#endif
