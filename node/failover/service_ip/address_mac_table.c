#include "node/failover/service_ip/address_mac_table.h"

#include "node/failover/service_ip/hold.h"
#include "node/link/netlink/nft.h"
#include "proto/base/array.h"

#include <arpa/inet.h>
#include <assert.h>
#include <linux/if_packet.h>
#include <linux/netfilter.h>
#include <linux/rtnetlink.h>
#include <net/ethernet.h>
#include <netinet/icmp6.h>

#define MAC_SET "macs"  /* the hardware addresses */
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

/* Maps from service address to hardware address, by ip_is6(). */
static const char *const map_name[] = {"mac_of", "mac_of6"};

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

/* Register 2: the hardware address of the service address there; go on only if it is one. */
static void load_mac_of(struct nlmsghdr *message, bool is6, uint32_t ip_at)
{
	nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, ip_at, is6 ? IP_BYTES_MAX : 4);
	struct nft_step step = nft_step_begin(message, "lookup");
	mnl_attr_put_strz(message, NFTA_LOOKUP_SET, map_name[is6]);
	nft_put_u32(message, NFTA_LOOKUP_SREG, NFT_REG_1);
	nft_put_u32(message, NFTA_LOOKUP_DREG, NFT_REG_2);
	nft_step_end(message, step);
}

/* checksum_at: of an Internet checksum that covers it; 0: none. */
static void write_mac(
	struct nlmsghdr *message, uint32_t base, uint32_t offset, uint32_t checksum_at)
{
	nft_write_payload(message, NFT_REG_2, base, offset, SERVICE_MAC_BYTES, checksum_at);
}

/* ---- the table */

static void add_elements(
	struct nft_batch *batch, const struct address_mac *list, size_t count, const char *map)
{
	struct nlmsghdr *message =
		nft_add(batch, NFT_MSG_NEWSETELEM, NLM_F_CREATE, NFTA_SET_ELEM_LIST_TABLE);
	mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_SET, map != NULL ? map : MAC_SET);
	struct nlattr *elements = mnl_attr_nest_start(message, NFTA_SET_ELEM_LIST_ELEMENTS);
	for (size_t i = 0; i < count; i++) {
		uint8_t ip[IP_BYTES_MAX];
		struct nlattr *element = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
		if (map != NULL) {
			nft_put_value(message, NFTA_SET_ELEM_KEY, ip, ip_write(list[i].ip, ip));
			nft_put_value(message, NFTA_SET_ELEM_DATA, list[i].mac, sizeof list[i].mac);
		} else {
			nft_put_value(message, NFTA_SET_ELEM_KEY, list[i].mac, sizeof list[i].mac);
		}
		mnl_attr_nest_end(message, element);
	}
	mnl_attr_nest_end(message, elements);
}

static void add_heard(struct nft_batch *batch, bool is_arp)
{
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_IN);
	nft_load_payload(message, NFT_PAYLOAD_LL_HEADER, 0, SERVICE_MAC_BYTES);
	nft_demand_in_set(message, MAC_SET);
	if (is_arp)
		demand_ethertype(message, ETHERTYPE_ARP);
	else
		demand_local(message, NFTA_FIB_F_DADDR);
	nft_count(message);
	take_as_ours(message);
	nft_rule_end(batch);
}

/* What leaves from a service address. */
static void add_shown_ip(struct nft_batch *batch, bool is6)
{
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_OUT);
	demand_ethertype(message, is6 ? ETHERTYPE_IPV6 : ETHERTYPE_IP);
	load_mac_of(message, is6, is6 ? IP6_SOURCE_AT : IP_SOURCE_AT);
	/* DHCP answers bear the first service address, from whichever node. */
	demand_local(message, NFTA_FIB_F_SADDR);
	nft_count(message);
	write_mac(message, NFT_PAYLOAD_LL_HEADER, ETHER_SOURCE_AT, 0);
	nft_rule_end(batch);
}

static void add_shown_arp(struct nft_batch *batch)
{
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_OUT);
	demand_ethertype(message, ETHERTYPE_ARP);
	load_mac_of(message, false, ARP_SENDER_IP_AT);
	nft_count(message);
	write_mac(message, NFT_PAYLOAD_LL_HEADER, ETHER_SOURCE_AT, 0);
	write_mac(message, NFT_PAYLOAD_NETWORK_HEADER, ARP_SENDER_MAC_AT, 0);
	nft_rule_end(batch);
}

/* The kernel and pxed put the link-layer address option first. */
static void add_shown_nd(struct nft_batch *batch, uint8_t type, uint8_t option)
{
	const uint8_t fields[][2] = {
		{IP6_NEXT_AT, IPPROTO_ICMPV6}, {ND_TYPE_AT, type}, {ND_OPTION_AT, option}};
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_OUT);
	demand_ethertype(message, ETHERTYPE_IPV6);
	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, fields[i][0], 1);
		nft_demand_byte(message, fields[i][1]);
	}
	load_mac_of(message, true, IP6_SOURCE_AT);
	nft_count(message);
	write_mac(message, NFT_PAYLOAD_LL_HEADER, ETHER_SOURCE_AT, 0);
	write_mac(message, NFT_PAYLOAD_TRANSPORT_HEADER, ND_MAC_AT, ND_CHECKSUM_AT);
	nft_rule_end(batch);
}

static void add_shown(
	struct nft_batch *batch, bool is6, const struct address_mac *list, size_t count)
{
	struct address_mac family[HOLD_SLOTS_MAX];
	size_t found = 0;
	for (size_t i = 0; i < count; i++)
		if (ip_is6(list[i].ip) == is6)
			family[found++] = list[i];
	if (found == 0)
		return;
	struct nlmsghdr *map = nft_add_set(batch, map_name[is6], NFT_SET_MAP,
		is6 ? NFT_KEY_IPV6 : NFT_KEY_IPV4, is6 ? IP_BYTES_MAX : 4);
	nft_put_u32(map, NFTA_SET_DATA_TYPE, NFT_KEY_ETHER);
	nft_put_u32(map, NFTA_SET_DATA_LEN, SERVICE_MAC_BYTES);
	add_elements(batch, family, found, map_name[is6]);
	if (is6) {
		add_shown_nd(batch, ND_NEIGHBOR_SOLICIT, ND_OPT_SOURCE_LINKADDR);
		add_shown_nd(batch, ND_NEIGHBOR_ADVERT, ND_OPT_TARGET_LINKADDR);
	} else {
		add_shown_arp(batch);
	}
	add_shown_ip(batch, is6);
}

int address_mac_table_set(const char *table, const char *interface, const struct address_mac *list,
	size_t count, bool is_shown)
{
	assert(interface != NULL && count <= HOLD_SLOTS_MAX && (list != NULL || count == 0));
	struct nft_batch batch;
	nft_begin(&batch, NFPROTO_NETDEV, table, count == 0);
	if (count > 0) {
		(void)nft_add_set(&batch, MAC_SET, 0, NFT_KEY_ETHER, SERVICE_MAC_BYTES);
		add_elements(&batch, list, count, NULL);
		nft_add_chain(&batch, MAC_IN, NF_NETDEV_INGRESS, interface);
		add_heard(&batch, true);
		add_heard(&batch, false);
	}
	if (count > 0 && is_shown) {
		nft_add_chain(&batch, MAC_OUT, NF_NETDEV_EGRESS, interface);
		add_shown(&batch, false, list, count);
		add_shown(&batch, true, list, count);
	}
	return nft_commit(&batch);
}

bool address_mac_table_is_set(const char *table)
{
	return nft_table_is_there(NFPROTO_NETDEV, table);
}
