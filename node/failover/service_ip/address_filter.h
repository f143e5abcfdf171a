/* node/failover/service_ip/address_filter.h: what the kernel must not say from service addresses.
 *
 * For up to a second after the daemon died, its kernel still has its service addresses, and would
 * tell their clients that nobody is there: "port unreachable", "connection refused". Firmware gives
 * up at that, where silence makes it ask again and find the next holder. So a table in nftables
 * (`table inet pxecluster`) lets neither leave. It outlives the daemon: that is when it is needed.
 * A reset of a connection that the next holder does not know does leave: its client is not to wait.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_FILTER_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_FILTER_H

#include "proto/base/ip.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The table also drops FIN and RST of HTTP sockets with this mark, so that the clients of a daemon that
 * has died wait for the next owner (node/failover/takeover). */
#define ADDRESS_FILTER_MARK 0x70u

/* The table for these addresses, in place of any that is there, whichever version made it; no
 * addresses: it is removed. Host order; at most HOLD_SLOTS_MAX. https_port 0: none.
 * muted: a bit for each index of `ips` at which the kernel must not reset unknown connections.
 * Edge; some milliseconds. 0, or
 * negative errno: the table is as it was. */
int address_filter_set(const char *table, const ipaddr *ips, size_t count, uint32_t muted,
	uint16_t http_port, uint16_t https_port);
/* As nft_table_handle(). */
uint64_t address_filter_handle(const char *table);

#endif
