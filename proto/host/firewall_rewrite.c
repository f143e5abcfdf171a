#include "proto/host/firewall_rewrite.h"

#include "proto/host/nft.h"

#include <netinet/in.h>

#include <linux/netfilter.h>

#define REWRITE_TABLE "pxed_check"
#define REWRITE_CHAIN "probes"
#define REWRITE_PAUSE 30u

#define IP4_CHECKSUM_AT    10
#define IP4_SOURCE_AT      12
#define IP6_SOURCE_AT      8
#define IP6_DESTINATION_AT 24

static struct nlmsghdr *begin_rule(struct nft_batch *batch, uint8_t family)
{
	const uint32_t priority = FIREWALL_REWRITE_PRIORITY; /* in host order */
	struct nlmsghdr *message = nft_rule_begin(batch, REWRITE_CHAIN);

	nft_load_meta(message, NFT_META_PRIORITY);
	nft_demand(message, &priority, sizeof priority);
	nft_load_meta(message, NFT_META_NFPROTO);
	nft_demand_byte(message, family);
	return message;
}

static void copy_address6(struct nlmsghdr *message, uint32_t from, uint32_t to)
{
	nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, from, IP6_ADDRESS_BYTES);
	nft_write_payload(message, NFT_PAYLOAD_NETWORK_HEADER, to, IP6_ADDRESS_BYTES, 0);
}

static int make_table(void)
{
	const uint32_t no_address = 0;
	struct nft_batch batch;

	nft_begin(&batch, NFPROTO_INET, REWRITE_TABLE, false);
	nft_add_first_chain(&batch, REWRITE_CHAIN, NF_INET_LOCAL_IN);
	struct nlmsghdr *message = begin_rule(&batch, NFPROTO_IPV4);

	nft_load_value(message, &no_address, sizeof no_address);
	nft_write_payload(message, NFT_PAYLOAD_NETWORK_HEADER, IP4_SOURCE_AT, sizeof no_address,
		IP4_CHECKSUM_AT);
	nft_rule_end(&batch);
	message = begin_rule(&batch, NFPROTO_IPV6);
	copy_address6(message, FIREWALL_PROBE_SOURCE_AT, IP6_SOURCE_AT);
	copy_address6(message, FIREWALL_PROBE_DESTINATION_AT, IP6_DESTINATION_AT);
	nft_rule_end(&batch);
	return nft_commit(&batch);
}

bool firewall_rewrite_applies(const struct firewall_flow *flow)
{
	return flow->destination == INADDR_BROADCAST || ip_is6(flow->destination);
}

bool firewall_rewrite_exists(void)
{
	return nft_table_is_there(NFPROTO_INET, REWRITE_TABLE);
}

bool firewall_rewrite_ensure(struct firewall_rewrite *rewrite)
{
	rewrite->is_removed = false;
	if (rewrite->pause > 0) {
		rewrite->pause--;
		return false;
	}
	if (!rewrite->is_made || !firewall_rewrite_exists())
		rewrite->is_made = make_table() == 0;
	rewrite->pause = rewrite->is_made ? 0 : REWRITE_PAUSE;
	return rewrite->is_made;
}

void firewall_rewrite_remove(struct firewall_rewrite *rewrite)
{
	struct nft_batch batch;

	if (!rewrite->is_removed && firewall_rewrite_exists()) {
		nft_begin(&batch, NFPROTO_INET, REWRITE_TABLE, true);
		(void)nft_commit(&batch);
	}
	*rewrite = (struct firewall_rewrite){.is_removed = true};
}
