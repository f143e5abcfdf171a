/* node/files/tftp/tftp_server.h: the TFTP server: reads of everything that the content names.
 *
 * Edge file. One thread of its own with its own loop; content is opened on that thread. A request
 * arrives at the server's port; the transfer then has a connected socket of its own (its TID),
 * bound to the address that was asked, so a reply never leaves from another address of this host. A
 * window leaves by one system call, straight from the mapped file.
 *
 * Packets that belong to no transfer: at the server's port they get ERROR 5; at a transfer's port
 * the kernel answers "port unreachable" to anybody but its client, and the transfer goes on (FIELD
 * 54). Answers to requests that cannot be served leave from the server's port.
 */
#ifndef NODE_FILES_TFTP_TFTP_SERVER_H
#define NODE_FILES_TFTP_TFTP_SERVER_H

#include "node/events/events.h"
#include "node/files/request/request_route.h"
#include "proto/base/ip.h"
#include "proto/msg/peer.pb-c.h"
#include "proto/wire/service/tftp.h"

#include <stddef.h>
#include <stdint.h>

#define TFTP_SERVER_TRANSFERS_MAX      4096
#define TFTP_SERVER_CLIENT_MAX         64 /* transfers of one client address at a time */
#define TFTP_SERVER_WINDOW_MAX         64 /* blocks; more are not granted */
#define TFTP_SERVER_NETASCII_MAX_BYTES (4u << 20)

struct confine;
struct tftp_server;

/* Where files come from: request_route() and content_fini(), see tftp_content_of(). */
struct tftp_content {
	void *source; /* borrowed until tftp_server_close() */
	int (*open)(
		void *source, const struct content_request *request, struct content *ret_content);
	void (*fini)(struct content *content);
	/* A file of this hash could not be read to its end. May be NULL. */
	void (*suspect)(void *source, const uint8_t sha256[32]);
};

/* `context` must outlive the server that gets the result. */
struct tftp_content tftp_content_of(struct request_context *context);

/* A packed Transfers message for the other nodes, but for its number, which may be 0: no answer is
 * wanted. `packed` is borrowed. */
typedef void tftp_tell_cb(void *ctx, uint64_t number, const uint8_t *packed, size_t size);

struct tftp_server_config {
	struct tftp_content content;
	ipaddr address;   /* 0: every address. It need not be ours yet. */
	bool is_deferred; /* it listens only after tftp_server_listen(), and on every address */
	struct confine *confine; /* borrowed until close; NULL: every interface is served */
	uint16_t port;           /* 0: any free one; see tftp_server_port() */
	/* Transfers run at the server's port instead of a port each: for clients behind a NAT or a
	 * container's network that loses answers from another port (FIELD 61). Against RFC 1350 §4,
	 * which every client bears that does not insist on a new port. */
	bool single_port;
	void *ctx;
	/* A transfer starts, ends or fails. From the server's thread; must not block. May be NULL.
	 */
	void (*on_event)(void *ctx, const struct event *event);
	/* One-shot boots are claimed by it; the request is dropped meanwhile, as the client asks
	 * again. NULL: none can be. */
	void *claim_ctx;
	content_claim_cb *claim;
	/* What the other nodes are to know of the transfers from service addresses: when one
	 * starts, as it gets on (every 100 ms, and every 1024 blocks), every second, when it ends;
	 * but for many transfers at once, a message leaves every 5 ms. Numbers grow by one; no
	 * transfer gets further than 28672 blocks beyond what tftp_server_on_heard() was told of.
	 * From the server's thread; must not block. NULL: nobody is told, nor can anybody go on
	 * with them. */
	void *tell_ctx;
	tftp_tell_cb *tell;
};

struct tftp_server_stats {
	uint64_t requests;  /* well-formed RRQs, repeated ones included */
	uint64_t started;   /* transfers */
	uint64_t done;      /* whole file acknowledged, or all but the last ACK seen */
	uint64_t probed;    /* ended by the client before any data: only the size was asked */
	uint64_t failed;    /* client's ERROR, silence, closed port, unreadable file */
	uint64_t not_found; /* ERROR 1 */
	uint64_t refused;   /* WRQ, or a path out of the tree */
	uint64_t limited;   /* dropped: too many transfers */
	uint64_t adopted;   /* gone on with, for another node */
	uint64_t left;      /* left to another node, with the address */
	uint64_t elsewhere; /* published, but not on this node yet */
	uint64_t strays;    /* packets of no transfer */
	uint64_t malformed[TFTP_REASON_COUNT]; /* by reason */
	uint64_t sent_bytes;                   /* of files, repeated blocks included */
	uint64_t sent_blocks;
	uint64_t resent_blocks;
	uint64_t active;         /* transfers now */
	uint64_t active_service; /* ... from service addresses */
};

/* Bind and start the thread. 0, or negative errno with a line for people in ret_error. */
int tftp_server_open(const struct tftp_server_config *config, struct tftp_server **ret_server,
	char *ret_error, size_t error_bytes);

uint16_t tftp_server_port(const struct tftp_server *server);
/* Opens the port of a deferred server. 0 or negative errno; do not call it again after 0. */
int tftp_server_listen(struct tftp_server *server);
/* Also listens on an IPv6 address, usually IP6_ANY; 0 stops that, and running transfers finish. Does
 * nothing if that is so already. 0 or negative errno. From one thread. */
int tftp_server_set_ip6(struct tftp_server *server, ipaddr address);

/* Any thread. The numbers are each right, not all of one instant. */
void tftp_server_get_stats(const struct tftp_server *server, struct tftp_server_stats *ret_stats);

/* ---- service addresses. Any thread; none blocks: the work is done on the server's thread. */

/* The address is on this machine from now on: go on with what is known of transfers from there, and
 * with what is heard of later. What cannot be gone on with (nobody has its blob, the port is taken
 * for long) is dropped. `ip`: host order. */
void tftp_server_on_held(struct tftp_server *server, ipaddr ip);
/* It is not: its transfers end here without a word to the clients, told to the others as they are.
 */
void tftp_server_on_left(struct tftp_server *server, ipaddr ip);
/* Another node told this. */
void tftp_server_on_transfers(struct tftp_server *server, const Pxe__Transfers *transfers);
/* The other nodes know what was told up to this number, those that do not answer for long left
 * aside. */
void tftp_server_on_heard(struct tftp_server *server, uint64_t number);
/* A node asks for all that is known: transfers of this node, of others, and those that ended of
 * late. `tell` is called before this returns, with numbers of 0. */
void tftp_server_tell_all(struct tftp_server *server, void *ctx, tftp_tell_cb *tell);

/* Ends all transfers without a word, joins the thread, frees the server. */
void tftp_server_close(struct tftp_server *server);

#endif
