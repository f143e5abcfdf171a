/* proto/host/address_netlink.h: addresses and routes of an interface, by rtnetlink.
 *
 * Edge. Each call asks the kernel and waits for its answer: a matter of microseconds, but all
 * except address_netlink_link() wait while somebody else configures an interface of the machine.
 * Addresses are in host order. The interface is the one that had the name at the last
 * address_netlink_link(): a bond, bridge or VLAN that is made anew is another one by the same name.
 */
#ifndef PROTO_HOST_ADDRESS_NETLINK_H
#define PROTO_HOST_ADDRESS_NETLINK_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stdint.h>

struct address_netlink;
struct mnl_socket;

struct address_link {
	int index;  /* of the interface */
	bool is_up; /* switched on, and its cable leads somewhere */
	bool has_mac;
	uint8_t mac[6];
	unsigned mtu;
};

struct address_found {
	ipaddr ip;
	unsigned prefix_bits;
	unsigned interface_index;
	bool is_here;    /* on the interface; else on another one of this machine */
	bool is_dynamic; /* it has a lifetime */
	/* These are false for IPv4. */
	bool is_tentative; /* duplicate address detection is running, or has failed */
	bool is_transient; /* temporary (RFC 8981) or deprecated */
};

/* A bound netlink socket with a receive timeout. 0 or negative errno. */
int address_netlink_socket(int bus, struct mnl_socket **ret_socket);

/* 0 or negative errno; -ENODEV: there is no such interface. */
__attribute__((warn_unused_result)) int address_netlink_open(
	const char *interface, struct address_netlink **ret_netlink);
/* NULL is allowed. Addresses stay as they are. */
void address_netlink_close(struct address_netlink *netlink);

/* The address (/32 or /128, no route) is on the interface for `lifetime_s` from now: added, or
 * renewed. An IPv6 address is usable at once, and deprecated, so that the host prefers any other
 * source for its own traffic. If the interface has it with another prefix length, it is left as it
 * is. 0 or negative errno. */
int address_netlink_put(struct address_netlink *netlink, ipaddr ip, unsigned lifetime_s);
/* 0, also if it was not there, or its interface is gone; or negative errno. */
int address_netlink_remove(struct address_netlink *netlink, ipaddr ip);
/* 0 or negative errno; -ENODEV: there is none by that name now. That answer takes some ms: the
 * kernel looks for a module of the name. */
int address_netlink_link(struct address_netlink *netlink, struct address_link *ret_link);
/* All addresses of this machine. 0 or negative errno. */
int address_netlink_each(struct address_netlink *netlink,
	void (*visit)(void *ctx, const struct address_found *found), void *ctx);
/* 1 if IPv6 is enabled on the interface, 0 if it is disabled or absent, or negative errno. */
int address_netlink_has_ip6(struct address_netlink *netlink);

/* An on-link IPv6 route through the interface for `lifetime_s` from now: added, or renewed. It has
 * its own protocol number and a high metric: it neither changes nor overrides another route for
 * the prefix. 0 or negative errno. */
int address_netlink_put_route(
	struct address_netlink *netlink, ipaddr network, unsigned prefix_bits, unsigned lifetime_s);
/* Removes only such a route. 0, also if there was none; or negative errno. */
int address_netlink_remove_route(
	struct address_netlink *netlink, ipaddr network, unsigned prefix_bits);

enum address_path {
	ADDRESS_PATH_OPEN, /* or not known */
	ADDRESS_PATH_NO_ROUTE,
	ADDRESS_PATH_FILTERED, /* rp_filter drops what arrives from there on the interface */
};

/* Between an address of this host, which may be 0, and another host. */
enum address_path address_netlink_path(struct address_netlink *netlink, ipaddr own_ip, ipaddr ip);

/* Reads the kernel's neighbour tables (ARP, NDP). Returns false if they have no Ethernet address for `ip`,
 * as for a host behind a router. Any thread. */
bool address_netlink_neighbour(ipaddr ip, uint8_t ret_mac[6]);

struct address_usage {
	uint64_t sent_bytes;
	bool is_enslaved; /* it is a port of a bridge or bond */
};

/* Of the interface. 0 or negative errno. */
int address_netlink_usage(struct address_netlink *netlink, struct address_usage *ret_usage);

#endif
