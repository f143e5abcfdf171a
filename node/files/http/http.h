/* node/files/http/http.h: the HTTP/1.1 server: GET and HEAD of everything that node/files/request names, and
 * POST of a system's report (phone-home).
 *
 * Edge file. Own threads; answers come from durable state and blob files, never from the loop. Files
 * leave by sendfile. ETag is the file's SHA-256 in quotes; single
 * ranges (RFC 9110 §14), If-Range, If-Match, If-None-Match.
 *
 * The same is served by HTTPS on a second port, once the server has a certificate.
 *
 * /metrics is the node's counters, as the loop last wrote them down: sums alone, nothing of any one
 * machine.
 */
#ifndef NODE_FILES_HTTP_HTTP_H
#define NODE_FILES_HTTP_HTTP_H

#include "node/events/events.h"
#include "node/files/request/request_route.h"
#include "proto/base/ip.h"
#include "proto/wire/packet/tcp_segment.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HTTP_PLACES 4096 /* connections, unless the configuration has another number */

struct confine;
struct http_server;
struct takeover;
struct takeover_download;

struct http_config {
	struct request_context *requests; /* borrowed until close */
	uint16_t port;                    /* 0: any free port, see http_server_port() */
	ipaddr address;                   /* 0: every address. It need not be ours yet. */
	bool is_deferred;                 /* it listens only after http_server_listen() */
	struct confine *confine;   /* borrowed until close; NULL: content on every interface */
	struct takeover *takeover; /* borrowed until close; NULL: no download is continued */
	unsigned threads;          /* 0: max(4, 2 * cores) */
	size_t places; /* for connections; 0: 4096. Who comes then takes that of the longest idle */
	void *ctx;
	/* From the server's threads; may be NULL. */
	void (*on_event)(void *ctx, const struct event *event);
	void (*on_first_connection)(void *ctx); /* likewise; the server had none */
	/* One-shot boots are claimed by it while the request waits; NULL: none can be. */
	void *claim_ctx;
	content_claim_cb *claim;
};

struct http_stats {
	uint64_t requests, files, texts, partial, not_modified, redirects;
	uint64_t relays; /* of files: those that came from another node meanwhile */
	uint64_t not_found, malformed, refused_method, unsatisfiable, failed;
	uint64_t body_bytes;  /* of answers that were sent whole */
	uint64_t connections; /* open now */
	uint64_t gave_way;    /* connections that were idle when places ran short */
	uint64_t overdue;     /* that took too long to ask, or to ask again */
	uint64_t active;      /* requests that are being answered now */
	/* Of these, answers under way that a service address was asked for. */
	uint64_t active_service;
	uint64_t adopted; /* downloads of other nodes that were continued */
	/* Advancing downloads that no other node could continue, and those from service addresses. */
	uint64_t fragile, fragile_service;
	uint64_t handshakes, handshakes_failed; /* of TLS */
	uint64_t handshakes_dropped;            /* because too many were waiting */
};

/* 0, or negative errno and a line in ret_error: -EADDRINUSE names who holds the port when /proc
 * tells. */
int http_server_open(const struct http_config *config, struct http_server **ret_server,
	char *ret_error, size_t error_bytes);
uint16_t http_server_port(const struct http_server *server);
/* Opens the port of a deferred server. 0 or negative errno. From the same thread as the next function. */
int http_server_listen(struct http_server *server);
/* Also listens on an IPv6 address, usually IP6_ANY; 0 stops that and ends the IPv6 connections. Does
 * nothing if that is so already. 0 or negative errno. From one thread. */
int http_server_set_ip6(struct http_server *server, ipaddr address);
/* The certificate chain and key, in PEM, of HTTPS connections that begin from now on. 0 or negative
 * errno. From the same thread. */
int http_server_certify(struct http_server *server, const char *chain, const char *key);
/* Serves HTTPS on this port, at the address and at the IPv6 address that HTTP has now; 0 stops
 * listening, and open connections continue. Does nothing if that is so already. Needs a certificate.
 * 0, or negative errno: it does not listen, and ret_error, unless NULL, has a line. From the same
 * thread. */
int http_server_set_tls(
	struct http_server *server, uint16_t port, char *ret_error, size_t error_bytes);
void http_server_get_stats(struct http_server *server, struct http_stats *ret_stats);
/* Ends connections whose time is over, and tells the log when places run short. Once a second, from
 * one thread; now_ms: CLOCK_MONOTONIC. */
void http_server_tick(struct http_server *server, uint64_t now_ms);
/* Did places for connections run short in the last minute? */
bool http_server_is_short(struct http_server *server);
/* Open connections, at most `max`. Returns how many. Any thread, as the next. */
size_t http_server_get_connections(
	struct http_server *server, struct tcp_connection *ret_list, size_t max);
/* Connections at this address of ours (host order) whose clients have not got all that was sent. */
size_t http_server_unsent(struct http_server *server, ipaddr local_ip);
/* The address is another node's now: connections at it end, which their clients cannot notice. */
void http_server_leave(struct http_server *server, ipaddr local_ip);
/* Sends the rest of another node's download, and owns both arguments from now on. No limit refuses
 * it. From one thread. */
void http_server_adopt(struct http_server *server, int fd, struct takeover_download *download);
/* Grows with each connection that opens or closes. */
uint64_t http_server_connection_changes(const struct http_server *server);
/* What GET /metrics answers from now on: text in Prometheus' exposition format, which becomes the
 * server's own (malloc). Without one yet it is 503. */
void http_server_set_metrics(struct http_server *server, char *text);
/* Was it asked for in the last two minutes? */
bool http_server_metrics_wanted(struct http_server *server);
/* Breaks off what is being sent; relays that it reads must have been stopped (relays_stop());
 * returns when no thread uses the content any more. */
void http_server_close(struct http_server *server);

#endif
