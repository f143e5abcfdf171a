/* node/failover/service_ip/address_impl.h: the state behind address.h, shared by the files named below. */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_IMPL_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_IMPL_H

#include "node/failover/service_ip/address.h"
#include "node/failover/service_ip/address_mac.h"
#include "node/failover/service_ip/address_neighbour.h"
#include "proto/base/clock.h"
#include "proto/host/address_netlink.h"
#include "store/model/lookup/lookup_interface.h"
#include <net/if.h>

#define ADDRESS_WHY_BYTES 240

#define ADDRESS_TRAFFIC_HOSTS 24u /* more than the other nodes */

struct address_traffic {
	int fd, interface_index; /* fd is negative at the start */
	uint64_t heard_ms;       /* 0: nothing since the link came up */
	uint64_t probed_ms;
	bool reads_unicast;
	unsigned next; /* the host to probe */
	struct address_traffic_host {
		ipaddr ip;
		uint8_t mac[6];
	} host[ADDRESS_TRAFFIC_HOSTS]; /* the one that was heard last comes first */
};

/* What goes with a slot of the machine. */
struct address_slot {
	ipaddr ip;                 /* that `held` and `by_hand` are about */
	bool held;                 /* on_held() was called last */
	bool by_hand, denied;      /* alarms that were told */
	bool stuck;                /* it could not be removed, which was told */
	unsigned refused;          /* how often it could not be added, in a row */
	uint64_t probing_since_ms; /* 0: it does not */
	uint8_t claimed_by[ARP_MAC_BYTES];
	uint8_t rival[ARP_MAC_BYTES]; /* the last node whose probe said that it holds the address */
};

struct address_service {
	struct address_config config;
	char interface[IF_NAMESIZE];
	char table[32];         /* the name of its nftables tables */
	uint64_t filter_handle; /* of the filter that this process has made */
	uv_timer_t timer;
	struct address_netlink *netlink; /* NULL: `lack` says why */
	struct address_neighbour *neighbour;
	struct address_macs *macs; /* NULL: as `netlink` */
	struct hold hold;
	struct hold_input input; /* of the last look */
	/* Placements were known up to this one, then; UINT64_MAX: none was. */
	uint64_t looked_serial;
	struct address_slot slot[HOLD_SLOTS_MAX];
	struct address_link link;
	struct address_traffic traffic;
	uint64_t link_since_ms;        /* it came up, or this process started */
	uint64_t silent_ms;            /* hold_input.silent_ms */
	ipaddr listed[HOLD_SLOTS_MAX]; /* the addresses that filter and sockets know */
	size_t listed_count;
	uint16_t https_port; /* that the filter knows; 0: none */
	uint32_t muted;      /* as passed to address_filter_set() */
	uint64_t opened_ms, searched_ms;
	uint64_t missed_ms;       /* there was no interface by the name, then; 0: there is one */
	uint64_t broken_until_ms; /* the kernel refused an address */
	char lack[ADDRESS_WHY_BYTES];
	bool lack_told, unfiltered, closing;
	uint32_t barred_slots;
	uint32_t told_slots; /* to the others */
	bool told_can_hold, told_behind;
	uint64_t told_serial;
	uint64_t taken; /* addresses, since it was opened */
};

static inline uint64_t address_now_ms(void)
{
	return clock_read_us(CLOCK_BOOTTIME) / 1000;
}

/* ---- address_link.c */
void address_link_refresh(struct address_service *service);
/* NULL if `ip` is not a service address. */
const struct hold_place *address_link_place_of(
	const struct address_service *service, ipaddr ip, unsigned *ret_slot);
/* Finds service addresses on this host that this process did not add. */
void address_link_search(struct address_service *service);
void address_link_set_filter(struct address_service *service);
void address_link_follow_list(struct address_service *service);
void address_link_step_macs(struct address_service *service);

/* ---- address_conflict.c */
void address_conflict_on_claim(void *ctx, ipaddr ip, const uint8_t mac[ARP_MAC_BYTES]);
/* true: this node must release the address immediately. */
bool address_conflict_on_probe(struct address_service *service, ipaddr ip,
	const uint8_t mac[ARP_MAC_BYTES], const struct hold_claim *claim);
void address_conflict_report(struct address_service *service, unsigned slot, ipaddr ip);
void address_conflict_watch(struct address_service *service, unsigned number);

#endif
