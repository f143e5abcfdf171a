/* node/failover/reach/reach_watch.h: would the packets of machines get through to this node on one
 * interface? A node that runs but cannot be reached must harm them no more than one that is off.
 *
 *   the host's firewall (reach_firewall.h) ----\
 *   beacons of other nodes (reach_peers.h) -----> conditions, PeerStatus, alarms
 *   the gateway's echo ------------------------/
 *   probes and routes (reach_serve.h) --------/
 *
 * The beacons also carry the sender's rank, because a firewall or a loss of frames may stop replication.
 *
 * Edge: a timer of the loop, twice a second. Without CAP_NET_RAW it finds nothing.
 */
#ifndef NODE_FAILOVER_REACH_REACH_WATCH_H
#define NODE_FAILOVER_REACH_REACH_WATCH_H

#include "node/events/events.h"
#include "store/replica/replica.h"

#include <uv.h>

struct reach_watch;

/* The ports that the node could not open yet; 0: it has that one. */
struct reach_busy_ports {
	uint16_t tftp, http;
};

static inline bool reach_is_busy(const struct reach_busy_ports *ports)
{
	return ports->tftp != 0 || ports->http != 0;
}

/* All pointers are borrowed until reach_watch_close(). */
struct reach_watch_config {
	uv_loop_t *loop;
	struct replica *replica;
	struct events *events;
	const char *interface;
	const char *additional; /* the same name, or "" for the boot interface */
	uint16_t tftp_port, http_port;
	const struct reach_busy_ports *busy; /* read in each round */
	void *ctx;
	/* The result of a function below has changed. Not called before the loop runs. */
	void (*on_change)(void *ctx);
};

/* 0 or negative errno. */
__attribute__((warn_unused_result)) int reach_watch_open(
	const struct reach_watch_config *config, struct reach_watch **ret_watch);
/* An event of this node about a machine on this interface. With has_failed_here, it is another
 * node's, which has sent the file that the machine did not get from this one. */
void reach_watch_on_event(struct reach_watch *watch, const Pxe__Event *event, bool has_failed_here);
/* Fills lost_frame_*, firewall_*, busy_*_port, unconnected_*, beacon*, and the fields of reach_serve.h,
 * and adds to the conditions. */
void reach_watch_fill_status(const struct reach_watch *watch, Pxe__PeerStatus *status);
/* Did a beacon of this member arrive in the last two rounds? */
bool reach_watch_hears(const struct reach_watch *watch, uint64_t member);
/* Ends the tests and removes their table; the last results remain. NULL is allowed. */
void reach_watch_stop(struct reach_watch *watch);
/* The memory is freed after the next iteration of the loop. NULL is allowed. */
void reach_watch_close(struct reach_watch *watch);

#endif
