/* node/daemon/daemon_watch.h: looks for the faults of this node that the replica cannot see, and
 * reports all of them as events [P11].
 *
 * It never waits for the disk on the event loop: a worker reads from it and measures its free space.
 */
#ifndef NODE_DAEMON_DAEMON_WATCH_H
#define NODE_DAEMON_DAEMON_WATCH_H

#include "proto/msg/peer.pb-c.h"

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define DAEMON_SPARE_DESCRIPTORS 4

struct daemon;
struct blob_store;

struct daemon_space {
	uint64_t free_bytes;
	bool is_full;
};

struct daemon_watch {
	uv_timer_t timer;
	unsigned checks;
	struct daemon_space space; /* of the data directory, measured once a second */
	int read_error;            /* of the last read of an image file; 0 or negative errno */
	/* They are closed when no others are left, so that pxectl can still connect. */
	int spare[DAEMON_SPARE_DESCRIPTORS];
	unsigned spare_count;
	Pxe__NodeFault told_fault;
	bool told_withdrawn;
	struct {
		uv_work_t work;
		bool is_running; /* the other members are the worker's */
		struct blob_store *blobs;
		uint8_t sha256[32];
		int read_error;
		struct daemon_space space;
	} probe;
};

/* Before other descriptors are opened: a spare one is of use only if its number is below the limit. */
void daemon_watch_init(struct daemon *daemon);
/* When the state is open. */
void daemon_watch_start(struct daemon *daemon);
void daemon_watch_stop(struct daemon *daemon);

#endif
