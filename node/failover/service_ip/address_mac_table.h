/* node/failover/service_ip/address_mac_table.h: the kernel's part in hardware addresses that move with their
 * service addresses (proto/msg/service_mac.h).
 *
 * A service address stays a plain address of the site's interface, as sockets, routes and the
 * kernel's clock over it know it. Only at the edge of that interface the table `netdev pxecluster`
 * of nftables changes frames: what leaves from a service address, ARP and neighbour discovery too, bears its hardware
 * address; what comes for that one is taken as if it had come for the interface's own. Both only
 * while this machine has the address, which is asked of the kernel for each frame: what a dead
 * daemon left in the table does nothing.
 *
 * An interface of its own for each (macvlan) would put several interfaces into one subnet: then any
 * of them answers ARP for all, strict reverse path filters drop what comes in by one and would
 * leave by another, and what is bound to the site's interface hears nothing.
 *
 * It takes Linux 5.16 (Debian 12 has 6.1). Edge; some milliseconds.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_MAC_TABLE_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_MAC_TABLE_H

#include "proto/msg/service_mac.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct address_mac {
	ipaddr ip;
	uint8_t mac[SERVICE_MAC_BYTES];
};

/* The table for these, in place of any that is there; none: it is removed. Not is_shown: they are
 * heard still, for machines that know them, but nothing bears them. At most HOLD_SLOTS_MAX. 0, or
 * negative errno: the table is as it was. */
int address_mac_table_set(const char *table, const char *interface, const struct address_mac *list,
	size_t count, bool is_shown);
/* As nft_table_handle(). */
uint64_t address_mac_table_handle(const char *table);

#endif
