/* sim_dhcp6.c: the clients' messages in DHCPv6. The states are those of
 * sim_client.c: a DISCOVER is a SOLICIT, and a REQUEST is a REQUEST, a RENEW or a REBIND.
 *
 * A machine's DUID and IAID change with each stage of its boot (FIELD6 1, 2). Some relays state the
 * MAC address in option 79; with the others it is in the link-local address (FIELD6 19).
 *
 * A client may reach the nodes by several paths, and must be one client on all of them [P6]:
 *
 *   renews_by_unicast   as BusyBox, it sends the first RENEW from its leased address to a node or to its relay
 *   is_copied           a relay on the nodes' own link forwards a copy of each multicast message
 *   has_private_ip      its link-local address does not contain the MAC address (RFC 7217)
 */
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_setup.h"

#include "node/lease/dhcp6/dhcp6_protocol.h"
#include "proto/base/hash.h"
#include "proto/wire/dhcp/dhcp6_build.h"
#include "tests/client_packets.h"

#include <string.h>

#define XID_MASK   0xffffffu
#define DUID_BYTES 18
#define COPY_BYTES 600

/* ---- paths */

static bool has_option_79(const struct sim_client *client)
{
	return client->side % 2 == 0;
}

/* Behind a relay without option 79, a private address would hide the MAC address on every path. It
 * draws no random number, so that the seeds of modes without these paths keep their runs. */
void sim_dhcp6_choose_paths(const struct sim *sim, struct sim_client *client)
{
	uint64_t bits = hash_mixed(client->mac, sizeof client->mac, sim->options.seed);

	client->renews_by_unicast = (bits & 1) != 0;
	client->is_copied = !client->relayed && (bits & 2) != 0;
	client->has_private_ip = !client->relayed && (bits & 12) != 0;
}

static ipaddr link_local_of(const struct sim_client *client)
{
	return client->has_private_ip ? IP6(0xfe80000000000000, 0x7217000000000000 + client->at)
				      : ip6_link_local(client->mac);
}

/* ---- to the nodes */

static enum dhcp6_type type_of(const struct sim_client *client, const struct sim_saying *saying)
{
	if (saying->type == DHCP4_DISCOVER)
		return DHCP6_SOLICIT;
	if (saying->type != DHCP4_REQUEST)
		return saying->type == DHCP4_RELEASE ? DHCP6_RELEASE : DHCP6_DECLINE;
	if (client->state == SIM_CLIENT_REQUEST)
		return DHCP6_REQUEST;
	return client->state == SIM_CLIENT_RENEW ? DHCP6_RENEW : DHCP6_REBIND;
}

/* Firmware and iPXE have a DUID-UUID, the operating system a DUID-LLT. */
static void put_client_id(struct dhcp6_builder *builder, const struct sim_client *client)
{
	uint8_t duid[DUID_BYTES] = {0, DHCP6_DUID_LLT, 0, 1, [7] = (uint8_t)client->boots};

	if (client->boots < 2) {
		duid[1] = DHCP6_DUID_UUID;
		sim_client_uuid(client->at, duid + 2);
	} else {
		memcpy(duid + 8, client->mac, sizeof client->mac);
	}
	dhcp6_build_option(builder, DHCP6_CLIENT_ID, duid, client->boots < 2 ? DUID_BYTES : 14);
}

static void open_relay(struct sim *sim, struct dhcp6_builder *builder,
	const struct sim_client *client, ipaddr peer)
{
	uint8_t address[8] = {0, 1};

	dhcp6_build_relay(builder, DHCP6_RELAY_FORW, 0, sim_ip(sim, client->subnet, 1), peer);
	memcpy(address + 2, client->mac, sizeof client->mac);
	if (has_option_79(client))
		dhcp6_build_option(builder, DHCP6_CLIENT_MAC, address, sizeof address);
	dhcp6_build_open(builder, DHCP6_RELAY_MESSAGE);
}

size_t sim_dhcp6_build(struct sim *sim, const struct sim_client *client,
	const struct sim_saying *saying, uint8_t *ret_packet, size_t capacity)
{
	static const uint8_t server_id[DUID_BYTES] = "\0\4simulated";
	enum dhcp6_type type = type_of(client, saying);
	ipaddr ip = saying->requested != 0 ? saying->requested : saying->ciaddr;
	uint64_t elapsed =
		client->began_us == 0 ? 0 : (sim->now_us - client->began_us) / (10 * SIM_MS);
	bool is_unicast = type == DHCP6_RENEW && client->renews_by_unicast && client->tries == 1;
	struct dhcp6_builder builder;

	dhcp6_build_init(&builder, ret_packet, capacity);
	if (client->relayed)
		open_relay(sim, &builder, client, is_unicast ? ip : link_local_of(client));
	dhcp6_build_header(&builder, type, client->xid & XID_MASK);
	put_client_id(&builder, client);
	if (type != DHCP6_SOLICIT && type != DHCP6_REBIND)
		dhcp6_build_option(&builder, DHCP6_SERVER_ID, server_id, sizeof server_id);
	dhcp6_build_u16(&builder, DHCP6_ELAPSED_TIME,
		(uint16_t)(elapsed < UINT16_MAX ? elapsed : UINT16_MAX));
	if (saying->vendor_class != NULL) {
		dhcp6_build_vendor_class(&builder, DHCP6_ENTERPRISE_UEFI, saying->vendor_class);
		dhcp6_build_u16(&builder, DHCP6_CLIENT_ARCH, saying->architecture);
	} else if (client->is_rapid && type == DHCP6_SOLICIT) {
		dhcp6_build_option(&builder, DHCP6_RAPID_COMMIT, NULL, 0);
	}
	if (saying->is_ipxe) {
		dhcp6_build_option(&builder, DHCP6_USER_CLASS, "\0\4iPXE", 6);
		dhcp6_build_u16(&builder, DHCP6_OPTION_REQUEST, DHCP6_BOOT_URL);
	}
	dhcp6_build_open_ia(&builder, DHCP6_IA_NA, client->at << 8 | client->boots, 0, 0);
	if (ip != 0)
		dhcp6_build_address(&builder, ip, 0, 0);
	return dhcp6_build_finish(&builder);
}

/* Is it a member that serves the client's subnet, with or without quorum? */
static bool is_in_service(const struct sim_node *node, const struct sim_client *client)
{
	const struct model *model = replica_model(node->replica);
	const Pxe__Member *self = model_member(model, node->id);
	struct replica_view view;

	replica_get_view(node->replica, &view);
	return self != NULL && !node->leaving && !node->former &&
	       !fitness_is(view.fitness, FITNESS_NO_DHCP) &&
	       model_subnet_of(model, sim_ip(node->sim, client->subnet, 1)) != NULL;
}

static void deliver_relayed(
	struct sim_node *node, const struct sim_client *client, struct dhcp_input input)
{
	input.source_ip = sim_ip(node->sim, client->subnet, 1);
	input.source_port = DHCP6_SERVER_PORT;
	input.destination_ip = DHCP6_ALL_SERVERS;
	input.unicast = true;
	dhcp_service_on_packets(node->service, &input, 1);
}

static void deliver_copy(
	struct sim_node *node, const struct sim_client *client, struct dhcp_input input)
{
	uint8_t packet[COPY_BYTES];
	struct dhcp6_builder builder;

	dhcp6_build_init(&builder, packet, sizeof packet);
	open_relay(node->sim, &builder, client, link_local_of(client));
	cursor_put_bytes(&builder.writer, input.packet, input.packet_bytes);
	input.packet = packet;
	input.packet_bytes = dhcp6_build_finish(&builder);
	deliver_relayed(node, client, input);
}

/* A unicast to a node's global address is read from the UDP socket, without the MAC address. */
static void deliver_direct(
	struct sim_node *node, const struct sim_client *client, struct dhcp_input input)
{
	input.source_port = DHCP6_CLIENT_PORT;
	input.has_mac = !input.unicast || sim_chance(node->sim, 500);
	if (input.has_mac)
		memcpy(input.mac, client->mac, sizeof input.mac);
	if (!input.unicast) {
		input.source_ip = link_local_of(client);
		input.destination_ip = DHCP6_ALL_AGENTS;
	} else if (input.has_mac) {
		input.destination_ip = IP6(0xfe80000000000000, node->at + 1);
	} else {
		input.destination_ip = sim_ip(node->sim, client->subnet, 2);
	}
	dhcp_service_on_packets(node->service, &input, 1);
}

/* A node may read the two in either order. Either may be lost, but not two originals in a row while
 * their copies arrive: a node could not distinguish that from an isolated switch port. */
static void deliver_twice(struct sim_node *node, struct sim_client *client, struct dhcp_input input)
{
	struct sim *sim = node->sim;
	unsigned loss_permille = sim->calm_links ? 0 : sim->chaos.segment_loss_permille;
	uint32_t bit = 1u << node->at;

	if ((client->copy_only_nodes & bit) == 0 && sim_chance(sim, loss_permille)) {
		client->copy_only_nodes |= bit;
		deliver_copy(node, client, input);
		return;
	}
	client->copy_only_nodes &= ~bit;
	bool is_copy_first = sim_chance(sim, 500);
	if (is_copy_first)
		deliver_copy(node, client, input);
	deliver_direct(node, client, input);
	if (!is_copy_first && !sim_chance(sim, loss_permille))
		deliver_copy(node, client, input);
}

void sim_dhcp6_deliver(struct sim_node *node, struct sim_client *client, struct dhcp_input *input)
{
	struct sim *sim = node->sim;
	struct dhcp6_message message;
	uint64_t replies = sim->counts.replies;

	input->protocol = &dhcp6_protocol;
	input->link_ip = 0;
	if (client->relayed)
		deliver_relayed(node, client, *input);
	else if (client->is_copied && !input->unicast)
		deliver_twice(node, client, *input);
	else
		deliver_direct(node, client, *input);
	/* FIELD6 5: UEFI sends its RELEASE once, and waits for the REPLY for ever. */
	if (dhcp6_decode(input->packet, input->packet_bytes, &message) == DHCP6_OK &&
		message.type == DHCP6_RELEASE && sim->counts.replies == replies &&
		is_in_service(node, client))
		sim_fail(sim, SIM_NO_ANSWER, "node %u does not reply to the RELEASE of client %u",
			node->at + 1, client->at);
}

/* ---- from the nodes */

static void decode(
	struct sim *sim, const uint8_t *packet, size_t size, struct dhcp6_message *ret_message)
{
	if (dhcp6_decode(packet, size, ret_message) != DHCP6_OK)
		sim_fail(sim, SIM_CONTRACT, "a DHCPv6 reply cannot be read");
}

struct sim_client *sim_dhcp6_client_of(struct sim *sim, const struct dhcp_reply *reply)
{
	struct dhcp6_message message;

	decode(sim, reply->data, reply->size, &message);
	ipaddr peer = message.relay_count > 0 ? message.relays[0].peer : reply->ip;
	struct dhcp6_ia ia;
	if (!ip_is_link_local(peer) && dhcp6_next_ia(&message.options, DHCP6_IA_NA, &ia))
		return &sim->client[ia.iaid >> 8];
	for (unsigned i = 0; i < sim->client_count; i++)
		if ((sim->options.has_fleet || sim_is_ipv6(sim, sim->client[i].subnet)) &&
			link_local_of(&sim->client[i]) == peer)
			return &sim->client[i];
	return NULL;
}

struct sim_answer sim_dhcp6_read(
	struct sim *sim, const struct sim_client *client, const uint8_t *packet, size_t size)
{
	struct dhcp6_message message;
	struct dhcp6_address address;
	struct dhcp6_ia ia = {.iaid = 0};

	decode(sim, packet, size, &message);
	struct sim_answer answer = {.type = DHCP4_INFORM,
		.is_awaited = message.xid == (client->xid & XID_MASK),
		.is_rapid = dhcp6_find(message.options, DHCP6_RAPID_COMMIT, NULL)};
	struct dhcp6_bytes url;
	if (dhcp6_find(message.options, DHCP6_BOOT_URL, &url))
		snprintf(answer.boot_file, sizeof answer.boot_file, "%.*s", (int)url.size,
			(const char *)url.data);
	answer.cancels =
		answer.boot_file[0] != '\0' && strncmp(answer.boot_file, "tftp://", 7) != 0;
	ipaddr withdrawn = 0;
	(void)dhcp6_next_ia(&message.options, DHCP6_IA_NA, &ia);
	while (dhcp6_next_address(&ia.options, &address)) {
		if (address.preferred_seconds > 0) {
			answer.type = message.type == DHCP6_ADVERTISE ? DHCP4_OFFER : DHCP4_ACK;
			answer.ip = address.ip;
			answer.lease_s = address.valid_seconds;
		} else if (address.valid_seconds > 0) {
			answer.deprecated_ip = address.ip;
			answer.deprecated_s = address.valid_seconds;
		} else {
			withdrawn = address.ip;
		}
	}
	if (answer.ip == 0 && withdrawn != 0) {
		answer.type = DHCP4_NAK;
		answer.ip = withdrawn;
	}
	return answer;
}
