/* node/service_ip/address_arp.h: asks the link who has an address, tells it who has it now, and hears
 * who else says so (RFC 5227).
 *
 * A node's probe carries its claim (hold.h) in the target hardware address, which receivers of a
 * request ignore (RFC 826): the bytes 52 50, then 1 if it holds the address and else 0, then its
 * rank in three bytes, big endian.
 *
 * Edge: sockets of the loop; nothing blocks. Addresses are in host order.
 */
#ifndef NODE_SERVICE_IP_ADDRESS_ARP_H
#define NODE_SERVICE_IP_ADDRESS_ARP_H

#include "node/packet/packet_arp.h"
#include "node/service_ip/hold.h"
#include "proto/base/ip.h"
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#define ADDRESS_ARP_WATCHED_MAX HOLD_SLOTS_MAX

struct address_arp;

struct address_arp_config {
	uv_loop_t *loop; /* borrowed until closed */
	const char *interface;
	void *ctx;
	/* Another machine says, by any ARP message, that it has a watched address. */
	void (*on_claim)(void *ctx, ipaddr ip, const uint8_t mac[ARP_MAC_BYTES]);
	/* Another machine probes for a watched address. claim: NULL if the probe carries none. */
	void (*on_probe)(void *ctx, ipaddr ip, const uint8_t mac[ARP_MAC_BYTES],
		const struct hold_claim *claim);
};

/* Passes ARP whose sender has one of these addresses, and probes for them. Pure. */
void address_arp_filter(const ipaddr *ips, size_t count, struct packet_filter *ret_filter);

/* 0 or negative errno: -EPERM without CAP_NET_RAW, -ENODEV where there is no Ethernet. */
__attribute__((warn_unused_result)) int address_arp_open(
	const struct address_arp_config *config, struct address_arp **ret_arp);
/* From now on these are watched; none: the loop is left alone. 0 or negative errno. */
int address_arp_watch(struct address_arp *arp, const ipaddr *ips, size_t count);
/* The interface as it is now: its hardware address may change (bonding), and one that is made anew
 * has another index. */
void address_arp_set_interface(
	struct address_arp *arp, int interface_index, const uint8_t mac[ARP_MAC_BYTES]);
/* Lost frames are no error: they are sent again. */
void address_arp_probe(struct address_arp *arp, uint32_t ip, struct hold_claim claim);
/* As a request and as a reply: some stacks believe only one of them. */
void address_arp_announce(struct address_arp *arp, uint32_t ip);
/* Memory goes when the loop has run once more. NULL is allowed. */
void address_arp_close(struct address_arp *arp);

#endif
