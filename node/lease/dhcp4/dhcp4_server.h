/* node/lease/dhcp4/dhcp4_server.h: the IPv4 listener of the DHCP server (node/lease/dhcp/dhcp_server.h): its
 * sockets, and the watch for other servers.
 *
 * Edge. Loop thread only; nothing blocks.
 */
#ifndef NODE_LEASE_DHCP4_DHCP4_SERVER_H
#define NODE_LEASE_DHCP4_DHCP4_SERVER_H

#include "node/lease/dhcp/dhcp_server.h"
#include "node/lease/dhcp4/dhcp4_watch.h"

struct dhcp4_server;

/* Bind and begin to answer. Where DHCP is off or a proxy, port 67 is left to another server of this
 * machine (dhcp4_socket.h); when that changes it is taken, or given up, at once. 0, or a negative
 * errno and one line in ret_error: see dhcp4_socket_open(). */
__attribute__((warn_unused_result)) int dhcp4_server_open(struct dhcp_link *dhcp, uint32_t own_ip,
	struct dhcp4_server **ret_server, char *ret_error, size_t error_bytes);

/* Other DHCP servers heard on the segment lately; at most DHCP4_WATCH_SERVERS are stored, returns
 * how many. */
size_t dhcp4_server_foreign(
	const struct dhcp4_server *server, struct dhcp4_foreign ret_servers[DHCP4_WATCH_SERVERS]);

/* Stop answering; the port is free on return. Memory goes when the loop has run once more. NULL is
 * allowed. */
void dhcp4_server_close(struct dhcp4_server *server);

#endif
