#include "proto/host/nft.h"

#include "proto/host/address_netlink.h"

#include <arpa/inet.h>
#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>

/* ---- messages */

static struct nlmsghdr *add(
	struct nft_batch *batch, unsigned type, uint16_t flags, uint8_t family, uint16_t resource)
{
	if (batch->last != NULL)
		batch->bytes += (batch->last->nlmsg_len + 3u) & ~3u;
	assert(batch->bytes + 1024 < sizeof batch->data); /* no message is that large */
	struct nlmsghdr *message = mnl_nlmsg_put_header(batch->data + batch->bytes);
	message->nlmsg_type = (uint16_t)type;
	message->nlmsg_flags = (uint16_t)(NLM_F_REQUEST | flags);
	message->nlmsg_seq = batch->sequence++;
	struct nfgenmsg *head = mnl_nlmsg_put_extra_header(message, sizeof *head);
	*head = (struct nfgenmsg){
		.nfgen_family = family, .version = NFNETLINK_V0, .res_id = htons(resource)};
	batch->last = message;
	return message;
}

struct nlmsghdr *nft_add(
	struct nft_batch *batch, unsigned type, uint16_t flags, uint16_t name_attribute)
{
	struct nlmsghdr *message =
		add(batch, NFNL_SUBSYS_NFTABLES << 8 | type, flags, batch->family, 0);
	mnl_attr_put_strz(message, name_attribute, batch->table);
	return message;
}

void nft_put_u32(struct nlmsghdr *message, uint16_t type, uint32_t value)
{
	mnl_attr_put_u32(message, type, htonl(value));
}

void nft_put_value(struct nlmsghdr *message, uint16_t type, const void *value, size_t bytes)
{
	struct nlattr *nest = mnl_attr_nest_start(message, type);
	mnl_attr_put(message, NFTA_DATA_VALUE, bytes, value);
	mnl_attr_nest_end(message, nest);
}

void nft_add_set(struct nft_batch *batch, const char *name, uint32_t key_type, uint32_t key_bytes)
{
	struct nlmsghdr *message = nft_add(batch, NFT_MSG_NEWSET, NLM_F_CREATE, NFTA_SET_TABLE);
	mnl_attr_put_strz(message, NFTA_SET_NAME, name);
	nft_put_u32(message, NFTA_SET_KEY_TYPE, key_type);
	nft_put_u32(message, NFTA_SET_KEY_LEN, key_bytes);
	nft_put_u32(message, NFTA_SET_ID, ++batch->sets);
}

struct nlmsghdr *nft_add_regular_chain(struct nft_batch *batch, const char *name)
{
	struct nlmsghdr *message = nft_add(batch, NFT_MSG_NEWCHAIN, NLM_F_CREATE, NFTA_CHAIN_TABLE);
	mnl_attr_put_strz(message, NFTA_CHAIN_NAME, name);
	return message;
}

static void add_chain(struct nft_batch *batch, const char *name, uint32_t hook_number,
	const char *interface, int32_t priority)
{
	struct nlmsghdr *message = nft_add_regular_chain(batch, name);
	mnl_attr_put_strz(message, NFTA_CHAIN_TYPE, "filter");
	nft_put_u32(message, NFTA_CHAIN_POLICY, NF_ACCEPT);
	struct nlattr *hook = mnl_attr_nest_start(message, NFTA_CHAIN_HOOK);
	nft_put_u32(message, NFTA_HOOK_HOOKNUM, hook_number);
	nft_put_u32(message, NFTA_HOOK_PRIORITY, (uint32_t)priority);
	if (interface != NULL)
		mnl_attr_put_strz(message, NFTA_HOOK_DEV, interface);
	mnl_attr_nest_end(message, hook);
}

void nft_add_chain(
	struct nft_batch *batch, const char *name, uint32_t hook_number, const char *interface)
{
	add_chain(batch, name, hook_number, interface, 0);
}

void nft_add_first_chain(struct nft_batch *batch, const char *name, uint32_t hook_number)
{
	const int32_t before_raw = -1000; /* the earliest standard priority is -450 */
	add_chain(batch, name, hook_number, NULL, before_raw);
}

/* ---- what a rule does, one step after the other */

struct nlmsghdr *nft_rule_begin(struct nft_batch *batch, const char *chain)
{
	struct nlmsghdr *message =
		nft_add(batch, NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND, NFTA_RULE_TABLE);
	mnl_attr_put_strz(message, NFTA_RULE_CHAIN, chain);
	batch->steps = mnl_attr_nest_start(message, NFTA_RULE_EXPRESSIONS);
	return message;
}

void nft_rule_end(struct nft_batch *batch)
{
	mnl_attr_nest_end(batch->last, batch->steps);
}

struct nft_step nft_step_begin(struct nlmsghdr *message, const char *name)
{
	struct nft_step step;
	step.element = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
	mnl_attr_put_strz(message, NFTA_EXPR_NAME, name);
	step.data = mnl_attr_nest_start(message, NFTA_EXPR_DATA);
	return step;
}

void nft_step_end(struct nlmsghdr *message, struct nft_step step)
{
	mnl_attr_nest_end(message, step.data);
	mnl_attr_nest_end(message, step.element);
}

void nft_load_meta(struct nlmsghdr *message, uint32_t key)
{
	struct nft_step step = nft_step_begin(message, "meta");
	nft_put_u32(message, NFTA_META_KEY, key);
	nft_put_u32(message, NFTA_META_DREG, NFT_REG_1);
	nft_step_end(message, step);
}

void nft_load_payload(struct nlmsghdr *message, uint32_t base, uint32_t offset, uint32_t bytes)
{
	struct nft_step step = nft_step_begin(message, "payload");
	nft_put_u32(message, NFTA_PAYLOAD_DREG, NFT_REG_1);
	nft_put_u32(message, NFTA_PAYLOAD_BASE, base);
	nft_put_u32(message, NFTA_PAYLOAD_OFFSET, offset);
	nft_put_u32(message, NFTA_PAYLOAD_LEN, bytes);
	nft_step_end(message, step);
}

void nft_demand(struct nlmsghdr *message, const void *value, size_t bytes)
{
	struct nft_step step = nft_step_begin(message, "cmp");
	nft_put_u32(message, NFTA_CMP_SREG, NFT_REG_1);
	nft_put_u32(message, NFTA_CMP_OP, NFT_CMP_EQ);
	nft_put_value(message, NFTA_CMP_DATA, value, bytes);
	nft_step_end(message, step);
}

void nft_demand_byte(struct nlmsghdr *message, uint8_t value)
{
	nft_demand(message, &value, sizeof value);
}

void nft_mask_byte(struct nlmsghdr *message, uint8_t mask)
{
	const uint8_t none = 0;
	struct nft_step step = nft_step_begin(message, "bitwise");
	nft_put_u32(message, NFTA_BITWISE_SREG, NFT_REG_1);
	nft_put_u32(message, NFTA_BITWISE_DREG, NFT_REG_1);
	nft_put_u32(message, NFTA_BITWISE_LEN, sizeof mask);
	nft_put_value(message, NFTA_BITWISE_MASK, &mask, sizeof mask);
	nft_put_value(message, NFTA_BITWISE_XOR, &none, sizeof none);
	nft_step_end(message, step);
}

void nft_demand_in_set(struct nlmsghdr *message, const char *set)
{
	struct nft_step step = nft_step_begin(message, "lookup");
	mnl_attr_put_strz(message, NFTA_LOOKUP_SET, set);
	nft_put_u32(message, NFTA_LOOKUP_SREG, NFT_REG_1);
	nft_step_end(message, step);
}

void nft_load_value(struct nlmsghdr *message, const void *value, size_t bytes)
{
	struct nft_step step = nft_step_begin(message, "immediate");
	nft_put_u32(message, NFTA_IMMEDIATE_DREG, NFT_REG_1);
	nft_put_value(message, NFTA_IMMEDIATE_DATA, value, bytes);
	nft_step_end(message, step);
}

void nft_write_payload(struct nlmsghdr *message, uint32_t base, uint32_t offset, uint32_t bytes,
	uint32_t checksum_at)
{
	struct nft_step step = nft_step_begin(message, "payload");
	nft_put_u32(message, NFTA_PAYLOAD_SREG, NFT_REG_1);
	nft_put_u32(message, NFTA_PAYLOAD_BASE, base);
	nft_put_u32(message, NFTA_PAYLOAD_OFFSET, offset);
	nft_put_u32(message, NFTA_PAYLOAD_LEN, bytes);
	if (checksum_at != 0) {
		nft_put_u32(message, NFTA_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_INET);
		nft_put_u32(message, NFTA_PAYLOAD_CSUM_OFFSET, checksum_at);
	}
	nft_step_end(message, step);
}

void nft_count(struct nlmsghdr *message)
{
	nft_step_end(message, nft_step_begin(message, "counter"));
}

static void put_verdict(struct nlmsghdr *message, int32_t code, const char *chain)
{
	struct nft_step step = nft_step_begin(message, "immediate");
	nft_put_u32(message, NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT);
	struct nlattr *data = mnl_attr_nest_start(message, NFTA_IMMEDIATE_DATA);
	struct nlattr *verdict = mnl_attr_nest_start(message, NFTA_DATA_VERDICT);
	nft_put_u32(message, NFTA_VERDICT_CODE, (uint32_t)code);
	if (chain != NULL)
		mnl_attr_put_strz(message, NFTA_VERDICT_CHAIN, chain);
	mnl_attr_nest_end(message, verdict);
	mnl_attr_nest_end(message, data);
	nft_step_end(message, step);
}

void nft_drop(struct nlmsghdr *message)
{
	put_verdict(message, NF_DROP, NULL);
}

void nft_jump(struct nlmsghdr *message, const char *chain)
{
	put_verdict(message, NFT_JUMP, chain);
}

/* ---- to the kernel and back */

static int find_handle(const struct nlattr *attribute, void *ret_handle)
{
	if (mnl_attr_get_type(attribute) == NFTA_TABLE_HANDLE &&
		mnl_attr_validate(attribute, MNL_TYPE_U64) == 0)
		*(uint64_t *)ret_handle = be64toh(mnl_attr_get_u64(attribute));
	return MNL_CB_OK;
}

/* The first fault, or what the message with this number got. 0, or negative errno. */
static int read_answer(struct mnl_socket *socket, uint32_t sequence, uint64_t *ret_handle)
{
	_Alignas(struct nlmsghdr) uint8_t buffer[NFT_BUFFER_BYTES];
	for (;;) {
		ssize_t got = mnl_socket_recvfrom(socket, buffer, sizeof buffer);
		if (got < 0)
			return -errno;
		int left = (int)got;
		for (const struct nlmsghdr *message = (const struct nlmsghdr *)buffer;
			mnl_nlmsg_ok(message, left); message = mnl_nlmsg_next(message, &left)) {
			int error = 0;
			if (message->nlmsg_type == NLMSG_ERROR)
				error = ((const struct nlmsgerr *)mnl_nlmsg_get_payload(message))
						->error;
			else if (ret_handle != NULL)
				(void)mnl_attr_parse(
					message, sizeof(struct nfgenmsg), find_handle, ret_handle);
			if (error != 0 || message->nlmsg_seq == sequence)
				return error;
		}
	}
}

/* Like the tables, it belongs to the whole process. NULL: each request opens its own socket. */
static struct mnl_socket *kept_socket;

void nft_open(void)
{
	assert(kept_socket == NULL);
	if (address_netlink_socket(NETLINK_NETFILTER, &kept_socket) < 0)
		kept_socket = NULL;
}

void nft_close(void)
{
	if (kept_socket != NULL)
		mnl_socket_close(kept_socket);
	kept_socket = NULL;
}

/* A refused batch leaves one error for each further message. */
static void discard_answers(struct mnl_socket *socket)
{
	while (recv(mnl_socket_get_fd(socket), NULL, 0, MSG_DONTWAIT) >= 0 || errno == ENOBUFS)
		;
}

/* ret_handle is NULL unless the request is for a table. */
static int ask(const struct nft_batch *batch, uint32_t sequence, uint64_t *ret_handle)
{
	struct mnl_socket *socket = kept_socket;
	int result = socket != NULL ? 0 : address_netlink_socket(NETLINK_NETFILTER, &socket);
	if (result < 0)
		return result;
	size_t bytes = batch->bytes + batch->last->nlmsg_len;
	if (mnl_socket_sendto(socket, batch->data, bytes) < 0)
		result = -errno;
	if (result == 0)
		result = read_answer(socket, sequence, ret_handle);
	if (socket != kept_socket)
		mnl_socket_close(socket);
	else if (result < 0)
		discard_answers(socket);
	return result;
}

static void begin_batch(struct nft_batch *batch, uint8_t family, const char *table)
{
	*batch = (struct nft_batch){.sequence = 1, .family = family, .table = table};
	add(batch, NFNL_MSG_BATCH_BEGIN, 0, AF_UNSPEC, NFNL_SUBSYS_NFTABLES);
}

void nft_begin(struct nft_batch *batch, uint8_t family, const char *table, bool is_empty)
{
	begin_batch(batch, family, table);
	/* Deleting what is not there is an error, adding what is there is none. */
	(void)nft_add(batch, NFT_MSG_NEWTABLE, NLM_F_CREATE, NFTA_TABLE_NAME);
	(void)nft_add(batch, NFT_MSG_DELTABLE, 0, NFTA_TABLE_NAME);
	if (!is_empty)
		(void)nft_add(batch, NFT_MSG_NEWTABLE, NLM_F_CREATE, NFTA_TABLE_NAME);
}

int nft_commit(struct nft_batch *batch)
{
	batch->last->nlmsg_flags |= NLM_F_ACK;
	uint32_t sequence = batch->last->nlmsg_seq;
	add(batch, NFNL_MSG_BATCH_END, 0, AF_UNSPEC, NFNL_SUBSYS_NFTABLES);
	return ask(batch, sequence, NULL);
}

int nft_commit_if_full(struct nft_batch *batch)
{
	if (batch->bytes + 4096 < sizeof batch->data)
		return 0;
	int result = nft_commit(batch);
	begin_batch(batch, batch->family, batch->table);
	return result;
}

uint64_t nft_table_handle(uint8_t family, const char *table)
{
	uint64_t handle = UINT64_MAX; /* Linux before 4.16 has no handles */
	struct nft_batch batch = {.sequence = 1, .family = family, .table = table};
	(void)nft_add(&batch, NFT_MSG_GETTABLE, 0, NFTA_TABLE_NAME);
	return ask(&batch, 1, &handle) == 0 ? handle : 0;
}

bool nft_table_is_there(uint8_t family, const char *table)
{
	return nft_table_handle(family, table) != 0;
}
