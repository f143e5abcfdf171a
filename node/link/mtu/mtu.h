/* node/link/mtu/mtu.h: keeps TCP's segments within the MTU of the client's subnet.
 *
 * Firmware ignores the MTU that DHCP sends, and a bridged tunnel drops larger packets without an ICMP
 * error. The handshake fixes a connection's segment size before the daemon sees it. The nftables table
 * `inet pxecluster_mtu` therefore lowers the MSS option of both SYN segments. It exists only while a
 * subnet's MTU is below Ethernet's. A continued download inherits its MSS through its record.
 *
 * Edge, on the event loop.
 */
#ifndef NODE_LINK_MTU_MTU_H
#define NODE_LINK_MTU_MTU_H

#include "store/replica/replica.h"

#include <uv.h>

/* The MTU that DHCP gives the subnet's machines; 0: none, or `subnet` is NULL. Pure. */
uint32_t mtu_of_subnet(const Pxe__Subnet *subnet);

struct mtu_clamp;

/* Borrows the loop and the replica. */
struct mtu_clamp *mtu_clamp_open(uv_loop_t *loop, struct replica *replica, uint16_t http_port);
/* Call it when a subnet or the settings have changed. The table follows in the loop's next iteration. */
void mtu_clamp_follow(struct mtu_clamp *clamp);
/* Returns true if the table is needed, and the kernel refuses it. */
bool mtu_clamp_is_refused(const struct mtu_clamp *clamp);
/* Removes the table. The memory is freed when the loop has run once more. */
void mtu_clamp_close(struct mtu_clamp *clamp);

#endif
