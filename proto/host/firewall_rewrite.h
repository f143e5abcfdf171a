/* proto/host/firewall_rewrite.h: gives a looped probe the addresses that Linux does not loop.
 *
 * Linux replaces the source address 0.0.0.0 of a raw packet, and loops IPv6 packets back only if they
 * go to a multicast group. Masquerading then gives them a link-local source. The table
 * `inet pxed_check` restores the addresses at the input hook, ahead of the firewall. It recognises
 * probes by their socket priority, which no received frame can set.
 *
 * Edge. All interfaces share the table.
 */
#ifndef PROTO_HOST_FIREWALL_REWRITE_H
#define PROTO_HOST_FIREWALL_REWRITE_H

#include "proto/wire/packet/firewall_probe.h"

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
