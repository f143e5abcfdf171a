/* node/files/http/http_connections.h: the open connections of the HTTP server, as other threads may know
 * them, and which of them have to go.
 *
 *            request line             all of it is here            answered
 *     NEW ----------------> ASKING ----------------------> SERVED ----------> RESTING
 *     10 s                  10 s     ^                     no limit           120 s
 *                                    '------------------------------------------'
 *
 * Each state but SERVED has a time in all, however its bytes drip. When places run short the one
 * that has been in such a state for longest gives way to who comes.
 */
#ifndef NODE_FILES_HTTP_HTTP_CONNECTIONS_H
#define NODE_FILES_HTTP_HTTP_CONNECTIONS_H

#include "proto/base/ip.h"
#include "proto/host/tcp_list.h"
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HTTP_CLIENT_SLOTS 1024

enum http_connection_state {
	HTTP_NEW,
	HTTP_ASKING,
	HTTP_SERVED,
	HTTP_RESTING,
	HTTP_LEAVING, /* it was shut down, and will close */
};

/* Its socket is open while it is in the list. */
struct http_connection {
	struct tcp_list_entry entry; /* first: the list holds pointers to it */
	int fd;
	bool is_adopted;        /* another node has admitted it, so no limit applies */
	_Atomic uint64_t phase; /* its state, and since when: see http_connections.c */
};

struct http_connections {
	struct tcp_list list;                /* its lock also protects the next two */
	uint16_t clients[HTTP_CLIENT_SLOTS]; /* connections, by a hash of the client's address */
	uint64_t short_ms;                   /* when places last ran short; 0: never */
	size_t places;                       /* beyond so many, one gives way to each that comes */
	size_t most;                         /* more are never taken; 0: no limit */
	size_t per_client;                   /* the same for one client */
	_Atomic uint64_t gave_way, overdue;
};

void http_connections_init(struct http_connections *connections, size_t places);
void http_connections_fini(struct http_connections *connections);
/* Any thread, as all that follow; now_ms: CLOCK_MONOTONIC. The connection is the caller's and stays
 * in the list until it is closed. False: it is not in the list, as there are too many of them or of
 * its client's, or no memory. */
bool http_connections_opened(
	struct http_connections *connections, struct http_connection *opened, uint64_t now_ms);
/* Whoever comes cannot be taken, for lack of anything else than places: the longest idle gives way.
 * Was there no such lack in the last minute? */
bool http_connections_lack(struct http_connections *connections, uint64_t now_ms);
void http_connections_closed(
	struct http_connections *connections, const struct http_connection *closed);
/* From its own thread, without the list's lock: each request does it. */
void http_connections_enter(
	struct http_connection *connection, enum http_connection_state state, uint64_t now_ms);
/* Was it shut down here? */
bool http_connections_is_leaving(const struct http_connection *connection);
/* End those whose time is over. */
void http_connections_expire(struct http_connections *connections, uint64_t now_ms);
/* Did places run short in the last minute? */
bool http_connections_are_short(struct http_connections *connections, uint64_t now_ms);
/* The client that has most of them (host order; 0: there are none). */
ipaddr http_connections_most(struct http_connections *connections, size_t *ret_count);
/* How many of those at `local_ip` have bytes that their clients have not acknowledged: an answer is
 * on its way for as long as that, though it was handed to the kernel whole. */
size_t http_connections_unsent(struct http_connections *connections, ipaddr local_ip);
/* The same of one socket. */
bool http_connections_has_unsent(int fd);
/* Has the client of this socket closed its side, or reset it? */
bool http_connections_has_hung_up(int fd);
/* Bytes that the client of this socket has acknowledged since it connected. */
uint64_t http_connections_acked(int fd);
/* The address is another node's now: connections at it reach their clients no more, and end here.
 * IP6_ANY: all IPv6 connections. */
void http_connections_leave(struct http_connections *connections, ipaddr local_ip);

#endif
