/* node/lease/dhcp6/dhcp6_server.h: the IPv6 listener of the DHCP server (node/lease/dhcp/dhcp_server.h). Its
 * sockets are open only while its interface has an IPv6 subnet.
 *
 * Edge. Loop thread only; nothing blocks.
 */
#ifndef NODE_LEASE_DHCP6_DHCP6_SERVER_H
#define NODE_LEASE_DHCP6_DHCP6_SERVER_H

#include "node/lease/dhcp/dhcp_server.h"
#include "proto/wire/dhcp/dhcp6.h"

struct dhcp6_server;

struct dhcp6_server_config {
	struct dhcp_link *dhcp; /* borrowed until the server is closed */
	const char *additional; /* likewise; the interface, or "" for the boot interface */
	void *ctx;
	/* A REPLY was sent to UEFI firmware at this MAC address, and its boot server is on this link (FIELD6 3). May be NULL. */
	void (*on_firmware_reply)(void *ctx, const uint8_t mac[6]);
};

/* Never fails: sockets that cannot be opened are logged, and tried again every second. */
struct dhcp6_server *dhcp6_server_open(const struct dhcp6_server_config *config);
/* The port is free on return. NULL is allowed. */
void dhcp6_server_close(struct dhcp6_server *server);

/* The interface has an IPv6 subnet, but this node cannot listen on port 547. */
bool dhcp6_server_is_failing(const struct dhcp6_server *server);

#endif
