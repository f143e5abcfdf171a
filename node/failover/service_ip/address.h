/* node/failover/service_ip/address.h: the service addresses of one interface: what hold.h decides, carried out.
 *
 *   state, members' word -> hold_input.h --\
 *   link (address_netlink.h) ---------------> hold.h -> netlink, probes, PlaceTaken, events
 *   ARP and ND (address_neighbour.h) ------/
 *
 * On the loop, every 50 ms while there are service addresses (10 ms while one is waited for), and
 * at once when a placement was applied. Where none are configured nothing runs.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_H

#include "node/events/events.h"
#include "proto/base/ip.h"
#include "store/replica/replica.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct address_service;

struct address_config {
	uv_loop_t *loop; /* borrowed until closed, as replica and events */
	struct replica *replica;
	struct events *events;
	const char *interface;
	const char *additional; /* the same name, or "" for the boot interface; borrowed */
	const char *data_dir;   /* borrowed */
	uint16_t http_port;
	void *ctx;
	/* The address is about to be added. False: not yet; it is tried again soon. May be NULL. */
	bool (*prepare)(void *ctx, ipaddr ip);
	/* The interface has the address now, or has it no more. Host order. May be NULL. */
	void (*on_held)(void *ctx, ipaddr ip);
	/* moved: to another node, or to none; else it may be back in a moment. Required. Returns true
	 * if the address had connections. */
	bool (*on_left)(void *ctx, ipaddr ip, bool moved);
	/* True while the kernel must not reset unknown connections at the address. May be NULL. */
	bool (*is_muted)(void *ctx, ipaddr ip);
	/* What the others are to be told at once has changed, or follows a newer placement. */
	void (*on_change)(void *ctx);
};

/* Removes service addresses that an earlier process left on the interface, so call it before the
 * servers open. No callback comes before the loop runs. A host whose addresses cannot be changed is
 * not an error: it owns none, and raises an alarm as soon as any are configured. */
struct address_service *address_open(const struct address_config *config);
/* replica_config.on_record: looks at once when placements have changed. */
void address_on_record(struct address_service *service, const uint8_t *key, size_t key_bytes);
/* The addresses on the interface (bit: Place.slot); all slots in use while new placements are
 * unprocessed. Here and in the next function, `service` may be NULL. */
uint32_t address_held_slots(const struct address_service *service);
/* Fills held_slots, can_hold, behind, unfiltered, link_silent, service_mac_lack and link_mac
 * (borrowed), and adds to the conditions. */
void address_fill_status(struct address_service *service, Pxe__PeerStatus *status);
/* The addresses that this node must not hold (bit: Place.slot), from its next look on. */
void address_set_barred(struct address_service *service, uint32_t slots);
/* How often this node has had one added to its interface since it started. */
uint64_t address_taken(const struct address_service *service);

/* All addresses are gone from the interface when it returns; on_left() and on_change() are called.
 * The table of address_filter.h stays, unless the interface has gone. Memory goes when the loop has
 * run once more. NULL is allowed. */
void address_close(struct address_service *service);

#endif
