/* node/lease/dhcp/protocol/dhcp_reply.h: the bytes of a reply, and where they go. Plain data. */
#ifndef NODE_LEASE_DHCP_DHCP_REPLY_H
#define NODE_LEASE_DHCP_DHCP_REPLY_H

#include "proto/base/ip.h"
#include "proto/msg/msg_interface.h"

#define DHCP_REPLY_MAX 1472 /* one Ethernet frame; UEFI ignores longer ones (FIELD 41) */

/* RFC 2131 §4.1. DHCPv6 uses the first three. */
enum dhcp_where {
	DHCP_TO_RELAY,
	DHCP_TO_ADDRESS, /* the client has `ip`, and the kernel finds its MAC address */
	/* The client is on our link and need not answer ARP for `ip` yet: the frame goes straight to
	 * `mac` (FIELD 21). */
	DHCP_TO_HARDWARE,
	DHCP_TO_EVERYBODY, /* 255.255.255.255 */
};

struct dhcp_reply {
	ipaddr ip; /* its family is the protocol's */
	/* DHCP_TO_HARDWARE: put it into the header; else our address that was asked, 0: one of the
	 * interface. */
	ipaddr source_ip;
	enum dhcp_where where;
	uint8_t type; /* the protocol's message type */
	uint16_t port;
	uint16_t source_port; /* 67 or 4011; 0: the protocol's server port */
	uint8_t mac[6];
	/* DHCP_TO_EVERYBODY: the client has no address, so it is no program of this machine. */
	bool is_for_link;
	/* DHCPv6: UEFI firmware at `mac` is about to look for a route to a boot server on its own
	 * link (FIELD6 3). */
	bool wants_route;
	char interface[MSG_INTERFACE_BYTES]; /* that of the request */
	size_t size;
	uint8_t data[DHCP_REPLY_MAX];
};

#endif
