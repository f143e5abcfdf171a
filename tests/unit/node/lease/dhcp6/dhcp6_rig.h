/* tests/unit/node/lease/dhcp6/dhcp6_rig.h: DHCPv6 clients for the engine of dhcp4_rig.h. */
#ifndef TESTS_UNIT_NODE_LEASE_DHCP6_DHCP6_RIG_H
#define TESTS_UNIT_NODE_LEASE_DHCP6_DHCP6_RIG_H

#include "node/lease/dhcp6/dhcp6_protocol.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp6_build.h"
#include "tests/client_packets.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_rig.h"

#define LAB6(low)       IP6(0x20010db800200000, low) /* the nodes' segment */
#define FAR6(low)       IP6(0x20010db800210000, low)
#define DERIVED(client) LAB6(0x525400000000 + (client))
#define RIG_NODE6       LAB6(0x11)
#define RIG_IAID        0xfb52fcdau

#define assert_ip_equal(one, other) assert_string_equal(TEXT_IP(one), TEXT_IP(other))

/* The DUID-UUID of the rig's cluster. */
static const uint8_t rig_server_duid[18] = {0, 4, 1};

/* One message to send. By default it has a DUID-LL of another port, the server identifier if its type
 * requires one, an IA_NA unless it is an INFORMATION-REQUEST, and the option request of a system. */
struct ask6 {
	enum dhcp6_type type;
	unsigned client; /* MAC address 52:54:00:00:hi:lo */
	uint32_t xid, iaid;
	uint16_t elapsed;
	ipaddr ip[2];       /* in the IA_NA */
	uint16_t wanted[8]; /* up to the first 0 */
	struct dhcp6_bytes duid, server;
	bool no_duid, no_server, no_ia;
	void (*more)(struct dhcp6_builder *builder); /* adds options */
	size_t relays;
	ipaddr link, peer; /* of the relay next to the client; peer 0: the client's EUI-64 */
	void (*relay_more)(struct dhcp6_builder *builder);
};

static inline void rig_subnet6_fill(
	Pxe__Subnet *subnet, const char *name, ipaddr network, uint8_t bytes[IP_BYTES_MAX])
{
	pxe__subnet__init(subnet);
	subnet->name = (char *)(uintptr_t)name;
	subnet->network_ip = msg_ip_field(network, bytes);
	subnet->prefix_len = 64;
}

static inline void rig_put_subnet(struct rig *rig, Pxe__Subnet *subnet)
{
	Pxe__Put put = PXE__PUT__INIT;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = subnet;
	put.level = state_level_max();
	rig_put(rig, &put);
}

static inline void rig_subnet6(
	struct rig *rig, const char *name, ipaddr network, const char *profile)
{
	uint8_t bytes[IP_BYTES_MAX];
	Pxe__Subnet subnet;
	rig_subnet6_fill(&subnet, name, network, bytes);
	subnet.profile = (char *)(uintptr_t)profile;
	rig_put_subnet(rig, &subnet);
}

static inline void rig_pool6(struct rig *rig, const char *subnet, ipaddr first, ipaddr last)
{
	uint8_t bytes[2][IP_BYTES_MAX];
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Pool pool = PXE__POOL__INIT;
	pool.name = pool.subnet = (char *)(uintptr_t)subnet;
	pool.first_ip = msg_ip_field(first, bytes[0]);
	pool.last_ip = msg_ip_field(last, bytes[1]);
	put.object_case = PXE__PUT__OBJECT_POOL;
	put.pool = &pool;
	rig_put(rig, &put);
}

/* 0: the node has no IPv6 address. */
static inline void rig_node_ip6(struct rig *rig, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];
	Pxe__Member member = *model_member(rig->model, rig->view.self);
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result;
	member.serve_ip6 = ip != 0 ? msg_ip_field(ip, bytes) : (ProtobufCBinaryData){0, NULL};
	update.member = &member;
	command.op_case = PXE__COMMAND__OP_MEMBER_UPDATE;
	command.member_update = &update;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
}

static inline void rig_packet6_inner(const struct ask6 *ask, struct dhcp6_builder *builder)
{
	static const uint16_t of_system[] = {DHCP6_DNS_SERVERS, DHCP6_DOMAIN_SEARCH};
	const uint8_t duid[] = {0, DHCP6_DUID_LL, 0, 1, 0x52, 0x54, 0, 0xee,
		(uint8_t)(ask->client >> 8), (uint8_t)ask->client};
	bool names_server = ask->type == DHCP6_REQUEST || ask->type == DHCP6_RENEW ||
			    ask->type == DHCP6_RELEASE || ask->type == DHCP6_DECLINE;
	size_t wanted = 0;
	dhcp6_build_header(builder, ask->type, ask->xid);
	if (ask->duid.size > 0)
		dhcp6_build_option(builder, DHCP6_CLIENT_ID, ask->duid.data, ask->duid.size);
	else if (!ask->no_duid)
		dhcp6_build_option(builder, DHCP6_CLIENT_ID, duid, sizeof duid);
	if (ask->server.size > 0)
		dhcp6_build_option(builder, DHCP6_SERVER_ID, ask->server.data, ask->server.size);
	else if (names_server && !ask->no_server)
		dhcp6_build_option(
			builder, DHCP6_SERVER_ID, rig_server_duid, sizeof rig_server_duid);
	dhcp6_build_u16(builder, DHCP6_ELAPSED_TIME, ask->elapsed);
	while (wanted < 8 && ask->wanted[wanted] != 0)
		wanted++;
	dhcp6_build_u16_list(builder, DHCP6_OPTION_REQUEST, wanted > 0 ? ask->wanted : of_system,
		wanted > 0 ? wanted : 2);
	if (!ask->no_ia && ask->type != DHCP6_INFORMATION_REQUEST) {
		dhcp6_build_open_ia(builder, DHCP6_IA_NA, RIG_IAID + ask->iaid, 0, 0);
		for (size_t i = 0; i < 2 && ask->ip[i] != 0; i++)
			dhcp6_build_address(builder, ask->ip[i], 0, 0);
		dhcp6_build_close(builder);
	}
	if (ask->more != NULL)
		ask->more(builder);
}

/* Relay number i, from the outermost, has the interface id "portI". */
static inline size_t rig_packet6(const struct ask6 *ask, uint8_t *packet, size_t capacity)
{
	struct dhcp6_builder builder;
	uint8_t mac[6];
	rig_mac(ask->client, mac);
	dhcp6_build_init(&builder, packet, capacity);
	for (size_t i = 0; i < ask->relays; i++) {
		bool is_first = i + 1 == ask->relays;
		char port[] = {'p', 'o', 'r', 't', (char)('0' + i), '\0'};
		ipaddr peer = ask->peer != 0 ? ask->peer : ip6_link_local(mac);
		dhcp6_build_relay(&builder, DHCP6_RELAY_FORW, (uint8_t)(ask->relays - 1 - i),
			is_first ? ask->link : LAB6(1), is_first ? peer : LAB6(2));
		dhcp6_build_text(&builder, DHCP6_INTERFACE_ID, port);
		if (is_first && ask->relay_more != NULL)
			ask->relay_more(&builder);
		dhcp6_build_open(&builder, DHCP6_RELAY_MESSAGE);
	}
	rig_packet6_inner(ask, &builder);
	size_t size = dhcp6_build_finish(&builder);
	assert_int_not_equal(size, 0);
	return size;
}

/* As the client's own frame, or by unicast from a relay on the nodes' segment. */
static inline struct dhcp_input rig_input6(const struct rig *rig, unsigned client, bool is_routed)
{
	struct dhcp_input input = {.protocol = &dhcp6_protocol,
		.received_ms = rig->view.boot_ms,
		.source_ip = LAB6(1),
		.destination_ip = is_routed ? RIG_NODE6 : DHCP6_ALL_AGENTS,
		.source_port = 4500,
		.unicast = is_routed,
		.has_mac = !is_routed};
	rig_mac(client, input.mac);
	if (!is_routed)
		input.source_ip = ip6_link_local(input.mac);
	return input;
}

static inline void rig_send6_bytes(
	struct rig *rig, struct dhcp_input input, const uint8_t *packet, size_t size)
{
	uint8_t *exact = malloc(size > 0 ? size : 1); /* the sanitizer sees a read past the end */
	assert_non_null(exact);
	memcpy(exact, packet, size);
	input.packet = exact;
	input.packet_bytes = size;
	dhcp_engine_on_packet(rig->engine, &rig->view, &input, &rig->effects);
	rig_note_effects(rig);
	free(exact);
	rig_commit_binding(rig);
}

static inline void rig_send6(struct rig *rig, const struct ask6 *ask)
{
	uint8_t packet[DHCP_INPUT_MAX];
	size_t size = rig_packet6(ask, packet, sizeof packet);
	rig_send6_bytes(
		rig, rig_input6(rig, ask->client, ask->relays > 0 && ask->link != 0), packet, size);
}

/* Checks what every reply has. */
static inline struct dhcp6_message rig_reply6(const struct rig *rig, enum dhcp6_type type)
{
	const struct dhcp_reply *reply = &rig->effects.reply;
	struct dhcp6_message message;
	assert_true(rig->effects.has_reply);
	assert_int_equal(dhcp6_decode(reply->data, reply->size, &message), DHCP6_OK);
	assert_int_equal(message.type, type);
	assert_int_equal(message.server_id.size, sizeof rig_server_duid);
	assert_memory_equal(message.server_id.data, rig_server_duid, sizeof rig_server_duid);
	return message;
}

/* The first IA_NA of the reply. */
static inline struct dhcp6_ia rig_ia6(const struct rig *rig, enum dhcp6_type type)
{
	struct dhcp6_bytes rest = rig_reply6(rig, type).options;
	struct dhcp6_ia ia;
	assert_true(dhcp6_next_ia(&rest, DHCP6_IA_NA, &ia));
	return ia;
}

/* Its address number `index`; all zero if there is none. */
static inline struct dhcp6_address rig_address6(
	const struct rig *rig, enum dhcp6_type type, size_t index)
{
	struct dhcp6_bytes rest = rig_ia6(rig, type).options;
	struct dhcp6_address address;
	for (size_t i = 0; i <= index; i++)
		if (!dhcp6_next_address(&rest, &address))
			return (struct dhcp6_address){0};
	return address;
}

/* Sends, commits what is proposed, and returns the first address of the reply. */
static inline ipaddr rig_ask6(struct rig *rig, const struct ask6 *ask)
{
	rig_send6(rig, ask);
	if (rig->effects.has_proposal)
		rig_commit(rig);
	enum dhcp6_type type = ask->type == DHCP6_SOLICIT ? DHCP6_ADVERTISE : DHCP6_REPLY;
	assert_int_equal(rig_reply6(rig, type).xid, ask->xid);
	assert_int_equal(rig_ia6(rig, type).iaid, RIG_IAID + ask->iaid);
	return rig_address6(rig, type, 0).ip;
}

/* SOLICIT, ADVERTISE, REQUEST, REPLY. Returns the address. */
static inline ipaddr rig_lease6(struct rig *rig, struct ask6 ask)
{
	ask.type = DHCP6_SOLICIT;
	ask.ip[0] = rig_ask6(rig, &ask);
	ask.type = DHCP6_REQUEST;
	ipaddr ip = rig_ask6(rig, &ask);
	assert_ip_equal(ip, ask.ip[0]);
	return ip;
}

static inline uint64_t rig_count6(const struct rig *rig, enum dhcp_count count)
{
	return dhcp_engine_counter(rig->engine, true, count);
}

#endif
