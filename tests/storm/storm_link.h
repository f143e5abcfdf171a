/* tests/storm/storm_link.h: the interface that all machines share: one packet socket for their
 * DHCP, and their addresses.
 *
 * Needs CAP_NET_RAW and CAP_NET_ADMIN in its network namespace. Nobody else may use UDP port 68
 * there.
 */
#ifndef TESTS_STORM_STORM_LINK_H
#define TESTS_STORM_STORM_LINK_H

#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp6.h"

#include <uv.h>

/* The source of all DHCPv6 messages, whatever their MAC address: fe80::4c. With an address for each
 * client, the kernel's neighbour table (1024 entries) would limit every server that replies through
 * a UDP socket. Servers need a permanent neighbour entry for it. */
#define STORM_LINK_IP6 IP6(0xfe80000000000000, 0x4c)

struct storm_link;

struct storm_link_config {
	uv_loop_t *loop;
	const char *interface;
	void *ctx;
	void (*on_message)(void *ctx, const struct dhcp4_message *message); /* borrowed */
	/* Instead of on_message: the link is for DHCPv6. */
	void (*on_message6)(void *ctx, const struct dhcp6_message *message);
};

/* 0 or negative errno. */
int storm_link_open(const struct storm_link_config *config, struct storm_link **ret_link);

/* Broadcast a DHCP message of a machine without an address; what cannot be sent counts as lost. */
void storm_link_broadcast(struct storm_link *link, const uint8_t *message, size_t bytes);

/* The same for DHCPv6, in a frame from `mac`. */
void storm_link_multicast(
	struct storm_link *link, const uint8_t mac[6], const uint8_t *message, size_t bytes);

/* Put `ip` (host order) as /32 on the interface; 0 (also if it is there) or negative errno. */
int storm_link_add_address(struct storm_link *link, uint32_t ip);

#endif
