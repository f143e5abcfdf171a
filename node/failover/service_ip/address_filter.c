#include "node/failover/service_ip/address_filter.h"

#include "node/failover/service_ip/hold.h"
#include "proto/base/array.h"
#include "proto/host/nft.h"
#include "proto/wire/packet/tcp_segment.h"
#include "proto/wire/service/nfs.h"
#include "proto/wire/service/syslog.h"

#include <arpa/inet.h>
#include <assert.h>
#include <linux/netfilter.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>

#define FILTER_CHAIN "silent"

#define TCP_SEQUENCE_AT 4
#define TCP_FLAGS_AT    13
#define TCP_RST_ACK     0x14

#define ICMP6_QUOTED_DESTINATION_AT 32

static const struct family {
	const char *set;
	uint8_t protocol;
	uint32_t key_type, ip_bytes, source_at;
} families[] = {
	{"service", NFPROTO_IPV4, NFT_KEY_IPV4, sizeof(uint32_t), 12},
	{"service6", NFPROTO_IPV6, NFT_KEY_IPV6, IP_BYTES_MAX, 8},
};

/* False, and no set, if the family has none of the addresses. */
static bool add_set(
	struct nft_batch *batch, const struct family *family, const ipaddr *ips, size_t count)
{
	struct nlmsghdr *message = NULL;
	struct nlattr *elements = NULL;
	for (size_t i = 0; i < count; i++) {
		uint8_t ip[IP_BYTES_MAX];
		if (ip_write(ips[i], ip) != family->ip_bytes)
			continue;
		if (message == NULL) {
			nft_add_set(batch, family->set, family->key_type, family->ip_bytes);
			message = nft_add(
				batch, NFT_MSG_NEWSETELEM, NLM_F_CREATE, NFTA_SET_ELEM_LIST_TABLE);
			mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_SET, family->set);
			elements = mnl_attr_nest_start(message, NFTA_SET_ELEM_LIST_ELEMENTS);
		}
		struct nlattr *element = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
		nft_put_value(message, NFTA_SET_ELEM_KEY, ip, family->ip_bytes);
		mnl_attr_nest_end(message, element);
	}
	if (message != NULL)
		mnl_attr_nest_end(message, elements);
	return message != NULL;
}

static void demand_service_source(struct nlmsghdr *message, const struct family *family)
{
	nft_load_meta(message, NFT_META_NFPROTO);
	nft_demand_byte(message, family->protocol);
	nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, family->source_at, family->ip_bytes);
	nft_demand_in_set(message, family->set);
}

/* A rule about packets of this protocol from a service address. The caller ends it. */
static struct nlmsghdr *add_rule(
	struct nft_batch *batch, const struct family *family, uint8_t protocol)
{
	struct nlmsghdr *message = nft_rule_begin(batch, FILTER_CHAIN);
	demand_service_source(message, family);
	nft_load_meta(message, NFT_META_L4PROTO);
	nft_demand_byte(message, protocol);
	return message;
}

/* Ends the rule: ICMP messages of this type are dropped. */
static void drop_icmp_type(struct nft_batch *batch, struct nlmsghdr *message, uint8_t type)
{
	nft_load_payload(message, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1);
	nft_demand_byte(message, type);
	nft_count(message);
	nft_drop(message);
	nft_rule_end(batch);
}

/* For an IPv6 address that it has just lost, a kernel sends "destination unreachable" from another
 * address, so the rule looks at the quoted packet. Each address has a rule, because nft(8) cannot
 * load a saved ruleset that looks up raw bytes in a set of addresses. */
static void add_icmp6_rule(struct nft_batch *batch, ipaddr address)
{
	uint8_t ip[IP_BYTES_MAX];
	size_t bytes = ip_write(address, ip);
	struct nlmsghdr *message = nft_rule_begin(batch, FILTER_CHAIN);
	nft_load_meta(message, NFT_META_L4PROTO);
	nft_demand_byte(message, IPPROTO_ICMPV6);
	nft_load_payload(message, NFT_PAYLOAD_TRANSPORT_HEADER, ICMP6_QUOTED_DESTINATION_AT,
		(uint32_t)bytes);
	nft_demand(message, ip, bytes);
	drop_icmp_type(batch, message, ICMP6_DST_UNREACH);
}

/* A RST that answers a SYN has ACK and the sequence number 0; one that answers anything of a
 * connection has no ACK and its number (RFC 9293 §3.5.2). */
static void add_reset_rule(struct nft_batch *batch, const struct family *family, uint16_t from_port)
{
	const uint16_t port = htons(from_port);
	const uint32_t sequence = 0;
	struct nlmsghdr *message = add_rule(batch, family, IPPROTO_TCP);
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

static void add_mark_rule(
	struct nft_batch *batch, const struct family *family, uint16_t from_port, uint8_t flag)
{
	const uint16_t port = htons(from_port);
	const uint32_t mark = ADDRESS_FILTER_MARK; /* in host order */
	struct nlmsghdr *message = nft_rule_begin(batch, FILTER_CHAIN);
	/* The mark and the flag come first, because they rule out nearly all packets. */
	nft_load_meta(message, NFT_META_MARK);
	nft_demand(message, &mark, sizeof mark);
	nft_load_meta(message, NFT_META_L4PROTO);
	nft_demand_byte(message, IPPROTO_TCP);
	nft_load_payload(message, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_AT, 1);
	nft_mask_byte(message, flag);
	nft_demand_byte(message, flag);
	nft_load_payload(message, NFT_PAYLOAD_TRANSPORT_HEADER, 0, sizeof port);
	nft_demand(message, &port, sizeof port);
	demand_service_source(message, family);
	nft_count(message);
	nft_drop(message);
	nft_rule_end(batch);
}

/* Resets that the daemon sends, or causes by closing a socket, have ACK and still leave. */
static void add_mute_rule(struct nft_batch *batch, ipaddr address)
{
	const struct family *family = &families[ip_is6(address) ? 1 : 0];
	uint8_t ip[IP_BYTES_MAX];
	struct nlmsghdr *message = add_rule(batch, family, IPPROTO_TCP);
	nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, family->source_at, family->ip_bytes);
	nft_demand(message, ip, ip_write(address, ip));
	nft_load_payload(message, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_AT, 1);
	nft_demand_byte(message, TCP_SEGMENT_RST);
	nft_count(message);
	nft_drop(message);
	nft_rule_end(batch);
}

int address_filter_set(const char *table, const ipaddr *ips, size_t count, uint32_t muted,
	uint16_t http_port, uint16_t https_port)
{
	assert(count <= HOLD_SLOTS_MAX && (ips != NULL || count == 0));
	struct nft_batch batch;
	nft_begin(&batch, NFPROTO_INET, table, count == 0);
	if (count > 0)
		nft_add_chain(&batch, FILTER_CHAIN, NF_INET_LOCAL_OUT, NULL);
	for (size_t i = 0; i < ARRAY_COUNT(families); i++) {
		const struct family *family = &families[i];
		if (!add_set(&batch, family, ips, count))
			continue;
		if (family->protocol == NFPROTO_IPV4)
			drop_icmp_type(
				&batch, add_rule(&batch, family, IPPROTO_ICMP), ICMP_DEST_UNREACH);
		add_reset_rule(&batch, family, http_port);
		if (https_port != 0)
			add_reset_rule(&batch, family, https_port);
		add_reset_rule(&batch, family, NFS_PORT);
		add_reset_rule(&batch, family, NFS_PORTMAP_PORT);
		add_reset_rule(&batch, family, SYSLOG_PORT);
		add_mark_rule(&batch, family, http_port, TCP_SEGMENT_FIN);
		add_mark_rule(&batch, family, http_port, TCP_SEGMENT_RST);
	}
	for (size_t i = 0; i < count; i++) {
		if (ip_is6(ips[i]))
			add_icmp6_rule(&batch, ips[i]);
		if ((muted >> i & 1) != 0)
			add_mute_rule(&batch, ips[i]);
	}
	return nft_commit(&batch);
}

uint64_t address_filter_handle(const char *table)
{
	return nft_table_handle(NFPROTO_INET, table);
}
