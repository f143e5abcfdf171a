/* proto/host/firewall_loop.h: passes a packet through this host's own firewall.
 *
 * Reading the rules would mean interpreting nftables, iptables and all their extensions, so the
 * kernel is made to apply them. A raw socket sends a packet with another host's address along the route
 * of a multicast group. Linux loops such a packet back as if it had arrived on the interface, and
 * does not transmit it, because its TTL is 0 or its IPv6 group is local to the interface. Raw sockets
 * receive it only after the input rules. The port needs no listener.
 *
 * Edge; nothing blocks. It requires CAP_NET_RAW.
 */
#ifndef PROTO_HOST_FIREWALL_LOOP_H
#define PROTO_HOST_FIREWALL_LOOP_H

#include "proto/wire/packet/firewall_probe.h"

/* Returns the socket on which the probe comes back, which the caller closes, or -1 if it could not be
 * sent. Some probes have their real addresses only while the table of firewall_rewrite.h exists. */
int firewall_loop_send(
	const struct firewall_flow *flow, enum firewall_service service, int interface_index);
bool firewall_loop_has_returned(int fd);

#endif
