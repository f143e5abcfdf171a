/* node/service_ip/address.h: the service addresses of this node: what hold.h decides, carried out.
 *
 *   state, members' word -> hold_input.h --\
 *   link (address_netlink.h) ---------------> hold.h -> netlink, ARP, PlaceTaken, events
 *   ARP (address_arp.h) -------------------/
 *
 * On the loop, every 50 ms while there are service addresses (10 ms while one is waited for), and
 * at once when a placement was applied. Where none are configured nothing runs.
 */
#ifndef NODE_SERVICE_IP_ADDRESS_H
#define NODE_SERVICE_IP_ADDRESS_H

#include "node/events/events.h"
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
	const char *data_dir; /* borrowed */
	uint16_t http_port;
	void *ctx;
	/* The interface has the address now, or has it no more. Host order. May be NULL. */
	void (*on_held)(void *ctx, uint32_t ip);
	/* moved: to another node, or to none; else it may be back in a moment. */
	void (*on_left)(void *ctx, uint32_t ip, bool moved);
	/* What the others are to be told at once has changed, or follows a newer placement. */
	void (*on_change)(void *ctx);
};

/* 0, or negative errno and a line in ret_error. Service addresses that an earlier life of this node
 * left on the interface are gone when it returns; so open it before what serves from them. No
 * callback comes before the loop runs. A machine on which addresses cannot be changed is no error:
 * it can hold none, which is an alarm as soon as there are any. */
int address_open(const struct address_config *config, struct address_service **ret_service,
	char *ret_error, size_t error_bytes);
/* replica_config.on_record: looks at once when placements have changed. */
void address_on_record(struct address_service *service, const uint8_t *key, size_t key_bytes);
/* For PeerStatus. All slots that are in use while placements wait to be looked at. */
uint32_t address_held_slots(const struct address_service *service);
bool address_can_hold(const struct address_service *service);
/* A node that was removed from the cluster holds no address, from its next look on. */
void address_set_removed(struct address_service *service, bool removed);
/* The addresses that this node must not hold (bit: Place.slot), from its next look on, and whether
 * that is all of them. */
void address_set_barred(struct address_service *service, uint32_t slots, bool is_all);
/* There are addresses, and the state has not been fresh for a while: see hold_is_behind(). */
bool address_is_behind(const struct address_service *service);
/* There are addresses, and no table of address_filter.h, for nftables refuses it. */
bool address_is_unfiltered(const struct address_service *service);
/* Why they have the interface's own hardware address, though they are to have theirs. */
Pxe__ServiceMacLack address_mac_lack(const struct address_service *service);
/* How often this node has had one added to its interface since it started. */
uint64_t address_taken(const struct address_service *service);
/* 6 bytes, or NULL: the interface has none. */
const uint8_t *address_link_mac(const struct address_service *service);

/* All addresses are gone from the interface when it returns; on_left() and on_change() are called.
 * The table of address_filter.h stays. Memory goes when the loop has run once more. NULL is
 * allowed. */
void address_close(struct address_service *service);

#endif
