/* node/failover/takeover/takeover.h: the next owner of a service address continues its HTTP downloads on
 * the same TCP connections [P5]. README.md has the design.
 *
 * Edge, on the event loop. The HTTP server's threads use takeover_download.h.
 */
#ifndef NODE_FAILOVER_TAKEOVER_TAKEOVER_H
#define NODE_FAILOVER_TAKEOVER_TAKEOVER_H

#include "node/events/events.h"
#include "proto/wire/packet/tcp_segment.h"
#include "store/replica/replica.h"

#include <uv.h>

struct takeover;
struct takeover_download;

struct takeover_config {
	uv_loop_t *loop; /* borrowed until it is closed, as are the next two */
	struct replica *replica;
	struct events *events;
	uint64_t self;
	void *ctx;
	/* Receives a rebuilt socket and its download. It must not call this module. */
	void (*on_adopted)(void *ctx, int fd, struct takeover_download *download);
	/* Receives a connection whose client must be reset. The same rule applies. */
	void (*on_lost)(void *ctx, const struct tcp_connection *ends);
};

struct takeover_stats {
	/* Bits of KernelLack, as tested at the start. */
	uint32_t kernel_lacks;

	uint64_t covered; /* own downloads that every running node could continue now */
	uint64_t reset;   /* downloads of other nodes that this node could not continue */
};

/* A node whose kernel refuses the repair mode only resets the connections. */
struct takeover *takeover_open(const struct takeover_config *config);
/* Call it when the settings have changed. */
void takeover_follow_settings(struct takeover *takeover);
/* replica_config.on_continuations */
void takeover_on_message(
	struct takeover *takeover, uint64_t from, const Pxe__Continuations *message);

/* The address is about to be added. Returns false if that must wait, because the kernel would still
 * reset some of its connections. */
bool takeover_prepare(struct takeover *takeover, ipaddr ip);
void takeover_on_held(struct takeover *takeover, ipaddr ip);
/* Unless the address has moved, it may be back in a moment, and its downloads stay. */
void takeover_on_left(struct takeover *takeover, ipaddr ip, bool moved);

struct takeover_stats takeover_get_stats(struct takeover *takeover);
/* Call it before the HTTP server closes: its downloads are left to the other nodes. */
void takeover_stop(struct takeover *takeover);
/* All downloads must have ended. The memory is freed when the loop has run once more. */
void takeover_close(struct takeover *takeover);

#endif
