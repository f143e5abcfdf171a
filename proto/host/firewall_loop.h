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
 * sent. Some probes have their real addresses only while the table described below exists. */
int firewall_loop_send(
	const struct firewall_flow *flow, enum firewall_service service, int interface_index);
bool firewall_loop_has_returned(int fd);

/* ---- Gives a looped probe the addresses that Linux does not loop.
 *
 * Linux replaces the source address 0.0.0.0 of a raw packet, and loops IPv6 packets back only if they
 * go to a multicast group. Masquerading then gives them a link-local source. The table
 * `inet pxed_check` restores the addresses at the input hook, ahead of the firewall. It recognises
 * probes by their socket priority, which no received frame can set.
 *
 * Edge. All interfaces share the table.
 */

#define FIREWALL_REWRITE_PRIORITY 0x70786564 /* SO_PRIORITY of a probe that is to be rewritten */

/* All zero at the start. */
struct firewall_rewrite {
	bool is_made, is_removed; /* neither: the table may be left from an earlier process */
	unsigned pause; /* calls until the next attempt, after the kernel has refused the table */
};

bool firewall_rewrite_applies(const struct firewall_flow *flow);
bool firewall_rewrite_exists(void);
/* Makes the table unless it is there; a reload of the firewall may remove it. False: it is missing. */
bool firewall_rewrite_ensure(struct firewall_rewrite *rewrite);
/* Removes the table, once. Another instance that needs it makes it again before its next probe. */
void firewall_rewrite_remove(struct firewall_rewrite *rewrite);

#endif
