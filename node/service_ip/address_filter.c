#include "node/service_ip/address_filter.h"

#include "node/nfs/nfs_answer.h"
#include "node/service_ip/hold.h"
#include "node/service_ip/nft.h"

#include <arpa/inet.h>
#include <assert.h>
#include <linux/netfilter.h>
#include <netinet/in.h>

#define FILTER_TABLE "pxecluster"
#define FILTER_SET   "service"
#define FILTER_CHAIN "silent"

#define TCP_SEQUENCE_AT 4
#define TCP_FLAGS_AT    13
#define TCP_RST_ACK     0x14

static void add_set(struct nft_batch *batch, const ipaddr *ips, size_t count)
{
	(void)nft_add_set(batch, FILTER_SET, 0, NFT_KEY_IPV4, sizeof(uint32_t));
	struct nlmsghdr *message =
		nft_add(batch, NFT_MSG_NEWSETELEM, NLM_F_CREATE, NFTA_SET_ELEM_LIST_TABLE);
	mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_SET, FILTER_SET);
	struct nlattr *elements = mnl_attr_nest_start(message, NFTA_SET_ELEM_LIST_ELEMENTS);
	for (size_t i = 0; i < count; i++) {
		const uint32_t ip = htonl(ip_v4(ips[i]));
		struct nlattr *element = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
		nft_put_value(message, NFTA_SET_ELEM_KEY, &ip, sizeof ip);
		mnl_attr_nest_end(message, element);
	}
	mnl_attr_nest_end(message, elements);
}

/* A rule about what leaves from a service address by this protocol. The caller ends it. */
static struct nlmsghdr *add_rule(struct nft_batch *batch, uint8_t protocol)
{
	struct nlmsghdr *message = nft_rule_begin(batch, FILTER_CHAIN);
	nft_load_meta(message, NFT_META_NFPROTO);
	nft_demand_byte(message, NFPROTO_IPV4);
	nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, 12, 4);
	nft_demand_in_set(message, FILTER_SET);
	nft_load_meta(message, NFT_META_L4PROTO);
	nft_demand_byte(message, protocol);
	return message;
}

/* Type 3: destination unreachable. */
static void add_icmp_rule(struct nft_batch *batch)
{
	struct nlmsghdr *message = add_rule(batch, IPPROTO_ICMP);
	nft_load_payload(message, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1);
	nft_demand_byte(message, 3);
	nft_count(message);
	nft_drop(message);
	nft_rule_end(batch);
}

/* A RST that answers a SYN has ACK and the sequence number 0; one that answers anything of a
 * connection has no ACK and its number (RFC 9293 §3.5.2). */
static void add_reset_rule(struct nft_batch *batch, uint16_t from_port)
{
	const uint16_t port = htons(from_port);
	const uint32_t sequence = 0;
	struct nlmsghdr *message = add_rule(batch, IPPROTO_TCP);
	nft_load_payload(message, NFT_PAYLOAD_TRANSPORT_HEADER, 0, sizeof port);
	nft_demand(message, &port, sizeof port);
	nft_load_payload(message, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_AT, 1);
	nft_mask_byte(message, TCP_RST_ACK);
	nft_demand_byte(message, TCP_RST_ACK);
	nft_load_payload(message, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_SEQUENCE_AT, sizeof sequence);
	nft_demand(message, &sequence, sizeof sequence);
	nft_count(message);
	nft_drop(message);
	nft_rule_end(batch);
}

int address_filter_set(const ipaddr *ips, size_t count, uint16_t http_port)
{
	assert(count <= HOLD_SLOTS_MAX && (ips != NULL || count == 0));
	struct nft_batch batch;
	nft_begin(&batch, NFPROTO_INET, FILTER_TABLE, count == 0);
	if (count > 0) {
		add_set(&batch, ips, count);
		nft_add_chain(&batch, FILTER_CHAIN, NF_INET_LOCAL_OUT, NULL);
		add_icmp_rule(&batch);
		add_reset_rule(&batch, http_port);
		add_reset_rule(&batch, NFS_PORT);
		add_reset_rule(&batch, NFS_PORTMAP_PORT);
	}
	return nft_commit(&batch);
}

bool address_filter_is_set(void)
{
	return nft_table_is_there(NFPROTO_INET, FILTER_TABLE);
}
