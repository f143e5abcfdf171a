/* node/lease/dhcp/dhcp_server.h: runs the DHCP service (dhcp_service.h) on the event loop, and
 * probes addresses for it. The DHCP sockets
 * belong to a listener for each interface and family (node/lease/dhcp4, node/lease/dhcp6).
 *
 * Edge. Loop thread only; nothing blocks.
 *
 *   listener: a batch of packets -> service -> listener.send() queues the replies
 *   end of the loop iteration -> listener.flush()
 */
#ifndef NODE_LEASE_DHCP_DHCP_SERVER_H
#define NODE_LEASE_DHCP_DHCP_SERVER_H

#include "node/lease/dhcp/dhcp_service.h"
#include <uv.h>

struct dhcp_server;
struct dhcp_link; /* the listeners and probes of one interface */

/* All pointers are borrowed until the server is closed. */
struct dhcp_server_config {
	uv_loop_t *loop;
	struct replica *replica;
	struct events *events;
	struct observed *observed;
	const char *interface; /* the boot interface */
	uint64_t self;         /* member id */
	ipaddr serve_ip;       /* our address on the interface */
	uint16_t http_port;
	const struct boot_inspector *inspector; /* borrowed; may be NULL */
	const struct boot_tls *tls; /* borrowed, and kept current by its owner; may be NULL */
	struct steer *steer;        /* borrowed; may be NULL */
};

struct dhcp_listener {
	void *ctx;
	void (*send)(void *ctx, const struct dhcp_reply *reply);
	void (*flush)(void *ctx);
	void (*tick)(void *ctx, uint64_t boot_ms); /* every DHCP_SERVICE_TICK_MS */
	/* Replies lost since the start, and the errno of the last one. */
	uint64_t (*failed)(void *ctx, int *ret_errno);
};

/* 0, or a negative errno and one line in ret_error: see dhcp_service_open(). */
__attribute__((warn_unused_result)) int dhcp_server_open(const struct dhcp_server_config *config,
	struct dhcp_server **ret_server, char *ret_error, size_t error_bytes);
/* Free the links first. Memory goes when the loop has run once more and the replica has
 * reported the outcome of every proposal (replica_close() does). NULL is allowed. */
void dhcp_server_close(struct dhcp_server *server);

/* Valid until the server is closed. */
struct dhcp_service *dhcp_server_service(const struct dhcp_server *server);

/* `interface` is an additional one, or "" for the boot interface. */
struct dhcp_link *dhcp_link_new(struct dhcp_server *server, const char *interface);
/* Close its listeners first. NULL is allowed. */
void dhcp_link_free(struct dhcp_link *link);
/* The server's, with the link's `interface`. */
const struct dhcp_server_config *dhcp_link_config(const struct dhcp_link *link);

/* `listener` is copied; NULL removes the family's listener. */
void dhcp_link_listen(struct dhcp_link *link, bool is6, const struct dhcp_listener *listener);
/* Sets the `interface` of each input. */
void dhcp_link_on_packets(struct dhcp_link *link, struct dhcp_input *input, size_t count);

/* Opens or closes the socket that probes addresses of the family. Without it, they are leased
 * without conflict detection. */
void dhcp_link_set_probing(struct dhcp_link *link, bool is6, bool is_on);

/* Replies of both families in the last full second. */
uint32_t dhcp_server_rate(const struct dhcp_server *server);
/* Visits the counters: the main ones always (those of DHCPv6 if there is an IPv6 subnet), the others once they are not 0. `name` is a constant
 * text. */
void dhcp_server_each_counter(const struct dhcp_server *server,
	void (*visit)(void *ctx, const char *name, uint64_t value), void *ctx);

#endif
