#include "node/failover/service_ip/address_mac_table.h"

#include "node/failover/service_ip/hold.h"
#include "proto/base/array.h"
#include "proto/host/nft.h"

#include <arpa/inet.h>
#include <assert.h>
#include <linux/if_packet.h>
#include <linux/netfilter.h>
#include <linux/rtnetlink.h>
#include <net/ethernet.h>
#include <netinet/icmp6.h>

#define MAC_IN  "heard" /* chain */
#define MAC_OUT "shown" /* chain */

#define ETHER_SOURCE_AT   6
#define IP_SOURCE_AT      12
#define ARP_SENDER_MAC_AT 8
#define ARP_SENDER_IP_AT  14
#define IP6_NEXT_AT       6
#define IP6_SOURCE_AT     8
#define ND_TYPE_AT        40
#define ND_CHECKSUM_AT    2 /* this and the next: in the ICMPv6 message */
#define ND_MAC_AT         26
#define ND_OPTION_AT      64 /* the first one of a neighbour solicitation or advertisement */

/* ---- steps that only these rules have */

/* Go on only if the packet's address, by `flag` its source or destination, is this machine's. */
static void demand_local(struct nlmsghdr *message, uint32_t flag)
{
	const uint32_t local = RTN_LOCAL; /* the kernel's own order */
	struct nft_step step = nft_step_begin(message, "fib");
	nft_put_u32(message, NFTA_FIB_DREG, NFT_REG_1);
	nft_put_u32(message, NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE);
	nft_put_u32(message, NFTA_FIB_FLAGS, flag);
	nft_step_end(message, step);
	nft_demand(message, &local, sizeof local);
}

static void demand_ethertype(struct nlmsghdr *message, uint16_t ethertype)
{
	const uint16_t value = htons(ethertype);
	nft_load_meta(message, NFT_META_PROTOCOL);
	nft_demand(message, &value, sizeof value);
}

static void take_as_ours(struct nlmsghdr *message)
{
	const uint8_t host = PACKET_HOST;
	struct nft_step step = nft_step_begin(message, "immediate");
	nft_put_u32(message, NFTA_IMMEDIATE_DREG, NFT_REG_1);
	nft_put_value(message, NFTA_IMMEDIATE_DATA, &host, sizeof host);
	nft_step_end(message, step);
	step = nft_step_begin(message, "meta");
	nft_put_u32(message, NFTA_META_KEY, NFT_META_PKTTYPE);
	nft_put_u32(message, NFTA_META_SREG, NFT_REG_1);
	nft_step_end(message, step);
}

static void demand_ip(struct nlmsghdr *message, ipaddr ip, uint32_t ip_at)
{
	uint8_t value[IP_BYTES_MAX];
	size_t bytes = ip_write(ip, value);
	nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, ip_at, (uint32_t)bytes);
	nft_demand(message, value, bytes);
}

/* checksum_at: of an Internet checksum that covers it; 0: none. */
static void write_mac(struct nlmsghdr *message, const struct address_mac *address, uint32_t base,
	uint32_t offset, uint32_t checksum_at)
{
	nft_load_value(message, address->mac, sizeof address->mac);
	nft_write_payload(message, base, offset, SERVICE_MAC_BYTES, checksum_at);
}

/* ---- the table. Each address has its own rules, because nft(8) could not load look-ups again. */

static void add_heard(struct nft_batch *batch, const struct address_mac *address, bool is_arp)
{
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_IN);
	nft_load_payload(message, NFT_PAYLOAD_LL_HEADER, 0, SERVICE_MAC_BYTES);
	nft_demand(message, address->mac, sizeof address->mac);
	if (is_arp)
		demand_ethertype(message, ETHERTYPE_ARP);
	else
		demand_local(message, NFTA_FIB_F_DADDR);
	nft_count(message);
	take_as_ours(message);
	nft_rule_end(batch);
}

/* What leaves from a service address. */
static void add_shown_ip(struct nft_batch *batch, const struct address_mac *address)
{
	const bool is6 = ip_is6(address->ip);
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_OUT);
	demand_ethertype(message, is6 ? ETHERTYPE_IPV6 : ETHERTYPE_IP);
	demand_ip(message, address->ip, is6 ? IP6_SOURCE_AT : IP_SOURCE_AT);
	/* DHCP answers bear the first service address, from whichever node. */
	demand_local(message, NFTA_FIB_F_SADDR);
	nft_count(message);
	write_mac(message, address, NFT_PAYLOAD_LL_HEADER, ETHER_SOURCE_AT, 0);
	nft_rule_end(batch);
}

static void add_shown_arp(struct nft_batch *batch, const struct address_mac *address)
{
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_OUT);
	demand_ethertype(message, ETHERTYPE_ARP);
	demand_ip(message, address->ip, ARP_SENDER_IP_AT);
	nft_count(message);
	write_mac(message, address, NFT_PAYLOAD_LL_HEADER, ETHER_SOURCE_AT, 0);
	write_mac(message, address, NFT_PAYLOAD_NETWORK_HEADER, ARP_SENDER_MAC_AT, 0);
	nft_rule_end(batch);
}

/* The kernel and pxed put the link-layer address option first. */
static void add_shown_nd(
	struct nft_batch *batch, const struct address_mac *address, uint8_t type, uint8_t option)
{
	const uint8_t fields[][2] = {
		{IP6_NEXT_AT, IPPROTO_ICMPV6}, {ND_TYPE_AT, type}, {ND_OPTION_AT, option}};
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_OUT);
	demand_ethertype(message, ETHERTYPE_IPV6);
	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, fields[i][0], 1);
		nft_demand_byte(message, fields[i][1]);
	}
	demand_ip(message, address->ip, IP6_SOURCE_AT);
	nft_count(message);
	write_mac(message, address, NFT_PAYLOAD_LL_HEADER, ETHER_SOURCE_AT, 0);
	write_mac(message, address, NFT_PAYLOAD_TRANSPORT_HEADER, ND_MAC_AT, ND_CHECKSUM_AT);
	nft_rule_end(batch);
}

static void add_shown(struct nft_batch *batch, const struct address_mac *address)
{
	if (ip_is6(address->ip)) {
		add_shown_nd(batch, address, ND_NEIGHBOR_SOLICIT, ND_OPT_SOURCE_LINKADDR);
		add_shown_nd(batch, address, ND_NEIGHBOR_ADVERT, ND_OPT_TARGET_LINKADDR);
	} else {
		add_shown_arp(batch, address);
	}
	add_shown_ip(batch, address);
}

int address_mac_table_set(const char *table, const char *interface, const struct address_mac *list,
	size_t count, bool is_shown)
{
	assert(interface != NULL && count <= HOLD_SLOTS_MAX && (list != NULL || count == 0));
	struct nft_batch batch;
	nft_begin(&batch, NFPROTO_NETDEV, table, count == 0);
	if (count > 0)
		nft_add_chain(&batch, MAC_IN, NF_NETDEV_INGRESS, interface);
	if (count > 0 && is_shown)
		nft_add_chain(&batch, MAC_OUT, NF_NETDEV_EGRESS, interface);
	for (size_t i = 0; i < count; i++) {
		add_heard(&batch, &list[i], true);
		add_heard(&batch, &list[i], false);
		if (is_shown)
			add_shown(&batch, &list[i]);
	}
	return nft_commit(&batch);
}

uint64_t address_mac_table_handle(const char *table)
{
	return nft_table_handle(NFPROTO_NETDEV, table);
}
