#include "node/link/mtu/mtu.h"

#include "node/log/log.h"
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/host/nft.h"
#include "proto/msg/msg_ip.h"
#include "proto/rule/field/https.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/packet/tcp_segment.h"
#include "proto/wire/service/nfs.h"
#include "store/transport/handles.h"

#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

#define MTU_TABLE "pxecluster_mtu"
#define MTU_LEAST 576u
#define MTU_ETHERNET                                                                               \
	1500u         /* firmware uses no more, and a host may have an MTU above its subnet's */
#define CHECK_MS 1000 /* a firewall reload may remove or replace the table */
#define RETRY_MS 10000

#define IP4_HEADER_BYTES 20u
#define IP6_HEADER_BYTES 40u
#define TCP_FLAGS_AT     13
#define MSS_OPTION       2
#define MSS_VALUE_AT     2

struct mtu_clamp {
	uv_timer_t timer;
	struct replica *replica;
	uint16_t http_port;
	uint64_t digest, handle; /* of the table that was last set */
	bool is_refused;
};

/* What the table is made from. */
struct mtu_plan {
	uint16_t ports[3]; /* 0: unused */
	const Pxe__Subnet *subnets[MODEL_SUBNETS_MAX];
	size_t count;
	uint64_t digest;
};

/* The offsets are those of the node's port and of the client's address. */
static const struct mtu_direction {
	const char *base_chain, *chain;
	uint32_t hook, port_at, ip4_at, ip6_at;
} directions[] = {
	{"input", "from_subnet", NF_INET_LOCAL_IN, 2, 12, 8},
	{"output", "to_subnet", NF_INET_LOCAL_OUT, 0, 16, 24},
};

uint32_t mtu_of_subnet(const Pxe__Subnet *subnet)
{
	for (size_t i = 0; subnet != NULL && i < subnet->n_options; i++) {
		const Pxe__Option *option = subnet->options[i];
		if (option->space == PXE__OPTION_SPACE__OPTION_DHCP &&
			option->code == DHCP4_INTERFACE_MTU && option->data.len == 2)
			return (uint32_t)option->data.data[0] << 8 | option->data.data[1];
	}
	return subnet != NULL ? subnet->mtu : 0;
}

/* ---- the table */

/* Only the SYN segments of the node's own services pass the rules of the subnets. */
static void add_port_rule(
	struct nft_batch *batch, const struct mtu_direction *direction, uint16_t port)
{
	struct nlmsghdr *rule = nft_rule_begin(batch, direction->base_chain);

	nft_load_meta(rule, NFT_META_L4PROTO);
	nft_demand_byte(rule, IPPROTO_TCP);
	nft_load_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_AT, 1);
	nft_mask_byte(rule, TCP_SEGMENT_SYN);
	nft_demand_byte(rule, TCP_SEGMENT_SYN);
	nft_load_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, direction->port_at, sizeof port);
	nft_demand(rule, &(uint16_t){htons(port)}, sizeof port);
	nft_jump(rule, direction->chain);
	nft_rule_end(batch);
}

static void demand_range(struct nlmsghdr *rule, ipaddr first, ipaddr last)
{
	const struct nft_step step = nft_step_begin(rule, "range");
	uint8_t bytes[IP_BYTES_MAX];

	nft_put_u32(rule, NFTA_RANGE_SREG, NFT_REG_1);
	nft_put_u32(rule, NFTA_RANGE_OP, NFT_RANGE_EQ);
	nft_put_value(rule, NFTA_RANGE_FROM_DATA, bytes, ip_write(first, bytes));
	nft_put_value(rule, NFTA_RANGE_TO_DATA, bytes, ip_write(last, bytes));
	nft_step_end(rule, step);
}

/* The kernel leaves a smaller MSS as it is. */
static void lower_mss(struct nlmsghdr *rule, uint16_t mss)
{
	nft_load_value(rule, &(uint16_t){htons(mss)}, sizeof mss);
	const struct nft_step step = nft_step_begin(rule, "exthdr");

	nft_put_u32(rule, NFTA_EXTHDR_SREG, NFT_REG_1);
	nft_put_u32(rule, NFTA_EXTHDR_OP, NFT_EXTHDR_OP_TCPOPT);
	mnl_attr_put_u8(rule, NFTA_EXTHDR_TYPE, MSS_OPTION);
	nft_put_u32(rule, NFTA_EXTHDR_OFFSET, MSS_VALUE_AT);
	nft_put_u32(rule, NFTA_EXTHDR_LEN, sizeof mss);
	nft_step_end(rule, step);
}

static void add_subnet_rule(
	struct nft_batch *batch, const struct mtu_direction *direction, const Pxe__Subnet *subnet)
{
	const ipaddr ip = msg_ip_get(subnet->network_ip);
	const bool is6 = ip_is6(ip);
	const uint32_t header_bytes =
		(is6 ? IP6_HEADER_BYTES : IP4_HEADER_BYTES) + TCP_SEGMENT_BYTES;
	struct nlmsghdr *rule = nft_rule_begin(batch, direction->chain);

	nft_load_meta(rule, NFT_META_NFPROTO);
	nft_demand_byte(rule, is6 ? NFPROTO_IPV6 : NFPROTO_IPV4);
	nft_load_payload(rule, NFT_PAYLOAD_NETWORK_HEADER,
		is6 ? direction->ip6_at : direction->ip4_at, ip_bits(ip) / 8);
	demand_range(rule, ip, ip_last(ip, subnet->prefix_len));
	lower_mss(rule, (uint16_t)(mtu_of_subnet(subnet) - header_bytes));
	nft_rule_end(batch);
}

/* 0 or negative errno. */
static int set_table(const struct mtu_plan *plan)
{
	struct nft_batch batch;

	nft_begin(&batch, NFPROTO_INET, MTU_TABLE, false);
	for (size_t i = 0; i < ARRAY_COUNT(directions); i++) {
		nft_add_chain(&batch, directions[i].base_chain, directions[i].hook, NULL);
		(void)nft_add_regular_chain(&batch, directions[i].chain);
		for (size_t k = 0; k < ARRAY_COUNT(plan->ports); k++)
			if (plan->ports[k] != 0)
				add_port_rule(&batch, &directions[i], plan->ports[k]);
	}
	for (size_t k = 0; k < plan->count; k++) {
		const int error = nft_commit_if_full(&batch);

		if (error != 0)
			return error;
		for (size_t i = 0; i < ARRAY_COUNT(directions); i++)
			add_subnet_rule(&batch, &directions[i], plan->subnets[k]);
	}
	return nft_commit(&batch);
}

static void remove_table(struct mtu_clamp *clamp)
{
	struct nft_batch batch;

	/* A crash leaves the table, and the reload of a saved firewall can restore it. */
	if (nft_table_handle(NFPROTO_INET, MTU_TABLE) != 0) {
		nft_begin(&batch, NFPROTO_INET, MTU_TABLE, true);
		(void)nft_commit(&batch);
	}
	clamp->handle = clamp->digest = 0;
	clamp->is_refused = false;
}

/* ---- following the state */

static bool plan_subnet(void *ctx, const void *object)
{
	struct mtu_plan *plan = ctx;
	const Pxe__Subnet *subnet = object;
	const uint32_t mtu = mtu_of_subnet(subnet);
	const ipaddr facts[] = {msg_ip_get(subnet->network_ip), subnet->prefix_len, mtu};

	if (mtu >= MTU_LEAST && mtu < MTU_ETHERNET) {
		plan->subnets[plan->count++] = subnet;
		plan->digest = hash_mixed(facts, sizeof facts, plan->digest);
	}
	return plan->count < ARRAY_COUNT(plan->subnets);
}

static void update_table(uv_timer_t *timer)
{
	struct mtu_clamp *clamp = timer->data;
	const struct model *model = replica_model(clamp->replica);
	struct mtu_plan plan = {
		.ports = {clamp->http_port, https_port_of(model_settings(model)), NFS_PORT}};

	plan.digest = hash_mixed(plan.ports, sizeof plan.ports, 0);
	model_each(model, PXE__OBJECT_KIND__OBJECT_SUBNET, plan_subnet, &plan);
	if (plan.count == 0) {
		remove_table(clamp);
		return;
	}
	if (clamp->is_refused || plan.digest != clamp->digest ||
		nft_table_handle(NFPROTO_INET, MTU_TABLE) != clamp->handle) {
		const int error = set_table(&plan);

		if (error != 0 && !clamp->is_refused)
			log_warn("cannot create the nftables table " MTU_TABLE
				 ": %s. TCP segments may exceed "
				 "the MTU of subnet %s. Check that the kernel has nf_tables",
				strerror(-error), plan.subnets[0]->name);
		clamp->is_refused = error != 0;
		clamp->digest = plan.digest;
		clamp->handle = nft_table_handle(NFPROTO_INET, MTU_TABLE);
	}
	uv_timer_start(timer, update_table, clamp->is_refused ? RETRY_MS : CHECK_MS, 0);
}

struct mtu_clamp *mtu_clamp_open(uv_loop_t *loop, struct replica *replica, uint16_t http_port)
{
	struct mtu_clamp *clamp = mem_calloc(1, sizeof *clamp);

	clamp->replica = replica;
	clamp->http_port = http_port;
	uv_timer_init(loop, &clamp->timer);
	clamp->timer.data = clamp;
	update_table(&clamp->timer);
	return clamp;
}

void mtu_clamp_follow(struct mtu_clamp *clamp)
{
	uv_timer_start(&clamp->timer, update_table, 0, 0);
}

bool mtu_clamp_is_refused(const struct mtu_clamp *clamp)
{
	return clamp->is_refused;
}

void mtu_clamp_close(struct mtu_clamp *clamp)
{
	remove_table(clamp);
	handles_close(free, clamp, &clamp->timer, NULL);
}
