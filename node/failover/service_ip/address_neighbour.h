/* node/failover/service_ip/address_neighbour.h: probes for service addresses, announces them, and reports
 * other hosts that use them: by ARP (RFC 5227) or by neighbour discovery (RFC 4862 §5.4).
 *
 * A node's probe carries its claim (hold.h) in its tag (proto/wire/packet/neighbour.h): the bytes 52 50,
 * then 1 if it holds the address and else 0, then its rank in three bytes, big endian. A switch
 * with an ARP cache may not pass a probe on, so a copy is broadcast as proto/wire/packet/node_frame.h.
 *
 * Edge: sockets of the loop; nothing blocks.
 */
#ifndef NODE_FAILOVER_SERVICE_IP_ADDRESS_NEIGHBOUR_H
#define NODE_FAILOVER_SERVICE_IP_ADDRESS_NEIGHBOUR_H

#include "node/failover/service_ip/hold.h"
#include "node/link/packet/packet_neighbour.h"
#include "proto/base/ip.h"
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#define ADDRESS_NEIGHBOUR_WATCHED_MAX HOLD_SLOTS_MAX

struct address_neighbour;

struct address_neighbour_config {
	uv_loop_t *loop; /* borrowed until closed */
	const char *interface;
	void *ctx;
	/* Another host says, by any message, that it has a watched address. */
	void (*on_claim)(void *ctx, ipaddr ip, const uint8_t mac[ARP_MAC_BYTES]);
	/* Another host probes for a watched address. claim: NULL if the probe carries none. */
	void (*on_probe)(void *ctx, ipaddr ip, const uint8_t mac[ARP_MAC_BYTES],
		const struct hold_claim *claim);
};

/* For the socket of one family: passes messages whose sender has one of these addresses, and probes
 * for them. It compares only the last 32 bits of an address. Pure. */
void address_neighbour_filter(
	bool is6, const ipaddr *ips, size_t count, struct packet_filter *ret_filter);

/* 0 or negative errno: -EPERM without CAP_NET_RAW, -ENODEV where there is no Ethernet. It does not
 * require IPv6 on the host. */
__attribute__((warn_unused_result)) int address_neighbour_open(
	const struct address_neighbour_config *config, struct address_neighbour **ret_neighbour);
/* From now on these are watched; none: the loop is left alone. 0 or negative errno. */
int address_neighbour_watch(struct address_neighbour *neighbour, const ipaddr *ips, size_t count);
/* The interface as it is now: its hardware address may change (bonding), and one that is made anew
 * has another index. */
void address_neighbour_set_interface(
	struct address_neighbour *neighbour, int interface_index, const uint8_t mac[ARP_MAC_BYTES]);
/* Lost frames are no error: they are sent again. */
void address_neighbour_probe(struct address_neighbour *neighbour, ipaddr ip,
	struct hold_claim claim, bool is_claim_only);
/* Sends one packet. That of IPv6 is always a reply. */
void address_neighbour_announce(struct address_neighbour *neighbour, ipaddr ip, bool is_reply);
/* Memory goes when the loop has run once more. NULL is allowed. */
void address_neighbour_close(struct address_neighbour *neighbour);

#endif
