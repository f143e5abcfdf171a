/* proto/wire/packet/firewall_probe.h: a packet that looks like a machine's first one to a service. A node
 * passes it through its own firewall (proto/host/firewall_loop.h). Pure. */
#ifndef PROTO_WIRE_FIREWALL_PROBE_H
#define PROTO_WIRE_FIREWALL_PROBE_H

#include "proto/wire/packet/ip6.h"

#define FIREWALL_PROBE_BYTES_MAX 100
/* An IPv6 probe is sent to this interface-local group, and has its real addresses at these offsets. */
#define FIREWALL_PROBE_GROUP6         IP6(0xff01000000000000, 1)
#define FIREWALL_PROBE_DESTINATION_AT 68 /* saved rulesets contain this offset */
#define FIREWALL_PROBE_SOURCE_AT      84

enum firewall_service {
	FIREWALL_DHCP,
	FIREWALL_PXE,
	FIREWALL_TFTP,
	FIREWALL_HTTP,
	FIREWALL_ND6, /* its port is the ICMPv6 type of a neighbour solicitation */
	FIREWALL_TFTP6,
	FIREWALL_HTTP6,
	FIREWALL_SERVICES
};

static inline bool firewall_is6(enum firewall_service service)
{
	return service >= FIREWALL_ND6;
}

/* PeerStatus.firewall_ports and .firewall_ports6 have 16 bits for each service of their family: its
 * port if that is closed, else 0. */
static inline uint64_t firewall_ports_of(enum firewall_service service, uint16_t port)
{
	return (uint64_t)port << 16 * (service % FIREWALL_ND6);
}

static inline uint16_t firewall_port_in(uint64_t ports, enum firewall_service service)
{
	return (uint16_t)(ports >> 16 * (service % FIREWALL_ND6));
}

static inline enum ip6_protocol firewall_protocol(enum firewall_service service)
{
	if (service == FIREWALL_ND6)
		return IP6_ICMP;
	return service == FIREWALL_HTTP || service == FIREWALL_HTTP6 ? IP6_TCP : IP6_UDP;
}

/* The addresses are of the service's family. */
struct firewall_flow {
	ipaddr source, destination;
	uint16_t source_port, destination_port;
};

/* An IP packet that cannot leave the host: a UDP datagram, a TCP SYN, or a neighbour solicitation
 * that hosts ignore. In IPv6, the checksum is for the real destination. Returns its size. */
size_t firewall_probe_encode(const struct firewall_flow *flow, enum firewall_service service,
	uint8_t ret_packet[FIREWALL_PROBE_BYTES_MAX]);
/* Is this the payload of such a datagram? The servers receive it, and must not count it. */
bool firewall_probe_is_payload(const uint8_t *payload, size_t bytes);

#endif
