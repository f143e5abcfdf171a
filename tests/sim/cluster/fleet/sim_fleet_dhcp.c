/* sim_fleet_dhcp.c: the DHCP clients of a machine, and the relay in its switch.
 *
 * Only the firmware, an iPXE ROM, sends the UUID. Installer and system have another client identifier,
 * unless the machine has a fixed one. A renewal is a unicast, so no relay adds option 82 to it.
 */
#include "tests/sim/cluster/fleet/sim_fleet.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_build.h"
#include "proto/wire/dhcp/dhcp4_sub.h"

#include <stdlib.h>
#include <string.h>

#define PACKET_BYTES  576
#define OTHER_NETWORK 0xc6336400u /* 198.51.100.0, which the cluster does not serve */

/* ---- identifiers */

void fleet_uuid(unsigned uuid, uint8_t ret_uuid[16])
{
	static const uint8_t placeholder[16] = {0, 2, 0, 3, 0, 4, 0, 5, 0, 6, 0, 7, 0, 8, 0, 9};
	static const uint8_t ordinary[16] = {
		0x4c, 0x4c, 0x45, 0x44, 0x00, 0x37, 0x44, 0x10, 0x80, 0x35, 0xb4, 0xc0, 0x4f, 0x39};

	memcpy(ret_uuid, uuid == LEDGER_PLACEHOLDER ? placeholder : ordinary, 16);
	ret_uuid[15] = (uint8_t)(ret_uuid[15] + uuid);
}

/* Operators configure a bare MAC address, a bare UUID, or texts. Two of these are as long as the
 * identifiers that firmware makes. */
ProtobufCBinaryData fleet_client_id(unsigned client_id, char room[FLEET_TEXT_BYTES])
{
	static const uint8_t first_mac[6] = {2};
	uint8_t *bytes = (uint8_t *)room;

	switch (client_id) {
	case 1: return (ProtobufCBinaryData){6, memcpy(bytes, first_mac, 6)};
	case 2: fleet_uuid(client_id, bytes); return (ProtobufCBinaryData){16, bytes};
	case 3: strcpy(room, "srv0003"); break;
	case 4: strcpy(room, "asset-000000-0004"); break;
	default: snprintf(room, FLEET_TEXT_BYTES, "asset-%04u", client_id);
	}
	return (ProtobufCBinaryData){strlen(room), bytes};
}

char *fleet_circuit_id(unsigned circuit, char ret_text[FLEET_TEXT_BYTES])
{
	snprintf(ret_text, FLEET_TEXT_BYTES, "Gi1/0/%u", circuit);
	return ret_text;
}

char *fleet_remote_id(unsigned relay, char ret_text[FLEET_TEXT_BYTES])
{
	snprintf(ret_text, FLEET_TEXT_BYTES, "leaf%u", relay);
	return ret_text;
}

bool fleet_has_remote_id(const struct fleet *fleet, unsigned relay)
{
	return relay != 0 && (fleet->nameless_switches >> relay & 1) == 0;
}

/* ---- requests */

static bool has_relay(const struct ledger_evidence *evidence)
{
	return evidence->relay != 0 && evidence->relay != FLEET_BRIDGE;
}

/* The identifier that is configured for this stage and port; 0: none. */
static unsigned configured_id(const struct fleet *fleet, const struct fleet_machine *machine)
{
	const struct ledger_machine *hardware = &fleet->ledger.machines[machine->at];

	if (machine->stage <= FLEET_INSTALLER || machine->evidence.card != hardware->cards[0])
		return machine->evidence.client_id;
	return hardware->client_id;
}

/* Type 0, and the UUID in the byte order of SMBIOS. */
static void write_uuid(
	const struct fleet *fleet, const struct fleet_machine *machine, uint8_t ret_bytes[17])
{
	uint8_t uuid[16];

	ret_bytes[0] = 0;
	fleet_uuid(machine->evidence.uuid, uuid);
	if (machine->swaps_uuid &&
		machine->evidence.card != fleet->ledger.machines[machine->at].cards[0])
		memcpy(ret_bytes + 1, uuid, sizeof uuid);
	else
		text_uuid_swap(uuid, ret_bytes + 1);
}

static void put_text(struct dhcp4_builder *builder, uint8_t code, const char *text)
{
	dhcp4_build_option(builder, code, text, strlen(text));
}

/* RFC 2132 §9.14 for the firmware, and RFC 4361 with a DUID-LL for the others. */
static void put_client_id(const struct fleet *fleet, struct dhcp4_builder *builder,
	const struct fleet_machine *machine, const uint8_t mac[6])
{
	uint8_t uuid[17], firmware[7] = {1}, system[15] = {255, 0, 0, 0, 1, 0, 3, 0, 1};
	char room[FLEET_TEXT_BYTES];
	const ProtobufCBinaryData id = fleet_client_id(configured_id(fleet, machine), room);

	write_uuid(fleet, machine, uuid);
	memcpy(firmware + 1, mac, 6);
	memcpy(system + 9, mac, 6);
	if (configured_id(fleet, machine) != 0)
		dhcp4_build_option(builder, DHCP4_CLIENT_ID, id.data, id.len);
	else if (machine->stage != FLEET_LOADER)
		dhcp4_build_option(builder, DHCP4_CLIENT_ID, system, sizeof system);
	else if (machine->firmware_id == FLEET_ID_OF_MAC)
		dhcp4_build_option(builder, DHCP4_CLIENT_ID, firmware, sizeof firmware);
	else if (machine->firmware_id == FLEET_ID_OF_UUID)
		dhcp4_build_option(builder, DHCP4_CLIENT_ID, uuid, sizeof uuid);
}

static void put_firmware(const struct fleet *fleet, struct dhcp4_builder *builder,
	const struct fleet_machine *machine)
{
	const uint8_t architecture[2] = {0, 7};
	uint8_t uuid[17];

	write_uuid(fleet, machine, uuid);
	dhcp4_build_option(builder, DHCP4_CLIENT_UUID, uuid, sizeof uuid);
	dhcp4_build_option(builder, DHCP4_CLIENT_ARCH, architecture, sizeof architecture);
	put_text(builder, DHCP4_VENDOR_CLASS, "PXEClient:Arch:00007:UNDI:003010");
	put_text(builder, DHCP4_USER_CLASS, "iPXE");
}

static void put_relay(const struct fleet *fleet, struct dhcp4_builder *builder,
	const struct ledger_evidence *evidence)
{
	char circuit[FLEET_TEXT_BYTES], remote[FLEET_TEXT_BYTES], option[3 * FLEET_TEXT_BYTES];

	fleet_circuit_id(evidence->circuit, circuit);
	fleet_remote_id(evidence->relay, remote);
	snprintf(option, sizeof option, "%c%c%s%c%c%s", DHCP4_RELAY_CIRCUIT_ID,
		(int)strlen(circuit), circuit, DHCP4_RELAY_REMOTE_ID, (int)strlen(remote), remote);
	if (!fleet_has_remote_id(fleet, evidence->relay))
		option[2 + strlen(circuit)] = '\0';
	put_text(builder, DHCP4_RELAY_AGENT_INFO, option);
}

static size_t build(const struct fleet *fleet, const struct fleet_machine *machine,
	uint8_t ret_packet[PACKET_BYTES])
{
	const struct sim *sim = fleet->sim;
	static const uint8_t wanted[] = {1, 3, DHCP4_HOST_NAME, DHCP4_BOOT_FILE};
	const struct ledger_evidence *evidence = &machine->evidence;
	const uint8_t *mac = sim->client[evidence->card].mac;
	bool renews = machine->stage == FLEET_RENEWAL, is_relayed = has_relay(evidence) && !renews;
	struct dhcp4_builder builder;
	struct dhcp4_header header = {.op = DHCP4_BOOTREQUEST,
		.htype = 1,
		.hlen = 6,
		.hops = is_relayed,
		.xid = machine->xid,
		.ciaddr = renews ? ip_v4(machine->ip) : 0,
		.giaddr = is_relayed ? ip_v4(sim_ip(sim, evidence->subnet, evidence->relay)) : 0};

	memcpy(header.chaddr, mac, 6);
	dhcp4_build_init(&builder, ret_packet, PACKET_BYTES, PACKET_BYTES);
	dhcp4_build_header(&builder, &header);
	dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE,
		renews || machine->offered_ip != 0 ? DHCP4_REQUEST : DHCP4_DISCOVER);
	dhcp4_build_option(&builder, DHCP4_PARAMETER_LIST, wanted, sizeof wanted);
	put_client_id(fleet, &builder, machine, mac);
	if (machine->stage == FLEET_LOADER)
		put_firmware(fleet, &builder, machine);
	if (machine->offered_ip != 0) {
		dhcp4_build_ip4(&builder, DHCP4_SERVER_ID, ip_v4(machine->server_ip));
		dhcp4_build_ip4(&builder, DHCP4_REQUESTED_ADDRESS, ip_v4(machine->offered_ip));
	}
	if (evidence->relay != 0 && !renews)
		put_relay(fleet, &builder, evidence);
	return dhcp4_build_finish(&builder);
}

static void send_packet(struct fleet *fleet, const struct fleet_machine *machine)
{
	struct sim *sim = fleet->sim;
	struct sim_client *card = &sim->client[machine->evidence.card];
	uint8_t packet[PACKET_BYTES];
	size_t bytes = build(fleet, machine, packet);

	card->subnet = machine->evidence.subnet;
	card->relayed = has_relay(&machine->evidence);
	if (machine->stage != FLEET_RENEWAL) {
		sim_net_broadcast(sim, card, packet, bytes, -1, 0);
		return;
	}
	const struct sim_node *node = sim_net_pick(sim, card);
	if (node != NULL)
		sim_net_broadcast(sim, card, packet, bytes, (int)node->at, machine->ip);
}

/* The other server names the cluster's script, with what iPXE knows of the machine. */
static void lease_from_other_server(struct fleet *fleet, struct fleet_machine *machine)
{
	char url[SIM_URL_BYTES], text[TEXT_UUID_BYTES];
	uint8_t uuid[16];

	fleet_uuid(machine->evidence.uuid, uuid);
	snprintf(url, sizeof url, "/boot.ipxe?mac=02-00-00-00-00-%02x&uuid=%s&arch=7",
		machine->evidence.card, text_uuid_format(uuid, text));
	machine->ip = OTHER_NETWORK + 10 + machine->at;
	fleet_boot_on_lease(fleet, machine, url);
}

void fleet_dhcp_send(struct fleet *fleet, struct fleet_machine *machine)
{
	const struct ledger_evidence *evidence = &machine->evidence;

	fleet->ledger.ids_sent[evidence->card][evidence->uuid] |= UINT32_C(1)
								  << configured_id(fleet, machine);
	if (evidence->is_unseen)
		lease_from_other_server(fleet, machine);
	else
		send_packet(fleet, machine);
}

void fleet_dhcp_send_on_vlan(struct fleet *fleet, const struct fleet_machine *machine)
{
	struct fleet_machine tagged = *machine;

	tagged.evidence.subnet = 3 - machine->evidence.subnet;
	tagged.xid++;
	send_packet(fleet, &tagged);
}

void fleet_dhcp_send_of_crowd(struct fleet *fleet, unsigned uuid)
{
	struct fleet_machine board = {.stage = FLEET_LOADER, .xid = 1, .evidence.uuid = uuid};

	board.evidence.card = sim_client_new(fleet->sim, 0)->at;
	send_packet(fleet, &board);
}

/* ---- replies */

/* A node that gave up after its join was committed cannot confirm that a hold may end. */
static bool lacks_member(struct sim *sim)
{
	const struct sim_node *leader = sim_node_leader(sim);
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t running = 0;

	for (unsigned i = 0; i < sim->node_count; i++)
		running += sim->node[i].up;
	return leader != NULL &&
	       model_members(replica_model(leader->replica), members, MODEL_MEMBERS_MAX) > running;
}

/* A reservation that was just taken from a switch port is withheld until all nodes know that [R5]. */
static bool may_be_withheld(const struct fleet *fleet, const struct ledger_host *host)
{
	const struct ledger *ledger = &fleet->ledger;

	for (unsigned i = 0; i < ledger->site_count * LEDGER_MACHINES; i++) {
		const struct ledger_site *site = &ledger->sites[i / LEDGER_MACHINES];
		const struct ledger_host *earlier = &site->hosts[i % LEDGER_MACHINES];

		if (earlier->id == host->id && earlier->declared_us != host->declared_us &&
			earlier->identity.has_reservation && earlier->identity.circuit != 0 &&
			fleet->sim->now_us < host->declared_us + 10 * (uint64_t)SIM_S)
			return true;
	}
	return false;
}

static void check_expected(struct fleet *fleet, const struct fleet_machine *machine,
	const struct dhcp4_message *reply, const char *name)
{
	static const char *const askers[] = {[FLEET_LOADER] = "firmware",
		[FLEET_INSTALLER] = "installer",
		[FLEET_SYSTEM] = "system",
		[FLEET_RENEWAL] = "renewal"};
	bool renews = machine->stage == FLEET_RENEWAL;
	const struct ledger_machine *hardware = &fleet->ledger.machines[machine->at];
	char own[FLEET_TEXT_BYTES];

	if (machine->expected == NULL || (reply->type == DHCP4_NAK && !renews))
		return;
	/* The reservation may still be leased to the machine's other port, or to a board with its UUID. */
	if (machine->expected->identity.has_reservation && hardware->port_count == 1 &&
		!hardware->shares_uuid && !lacks_member(fleet->sim) &&
		!may_be_withheld(fleet, machine->expected) &&
		reply->header.yiaddr != fleet_reserved_ip(fleet, machine->at))
		sim_rule_violate(fleet->sim, renews ? SIM_RULE_RENEWAL : SIM_RULE_RESERVATION_LOST,
			machine->at, "gets %s for its %s, not its reserved address",
			TEXT_IP(reply->header.yiaddr), askers[machine->stage]);
	if (strcmp(name, fleet_host_name(machine->expected, own)) != 0)
		sim_rule_violate(fleet->sim, renews ? SIM_RULE_RENEWAL : SIM_RULE_NAME_LOST,
			machine->at, "gets the name '%s' for its %s, not %s", name,
			askers[machine->stage], own);
}

static void on_verdict(struct fleet *fleet, struct fleet_machine *machine,
	const struct sim_node *node, const struct dhcp4_message *reply)
{
	bool is_ack = reply->type == DHCP4_ACK;
	char name[64], file[SIM_URL_BYTES];

	if (!dhcp4_string(reply, DHCP4_HOST_NAME, name, sizeof name))
		name[0] = '\0';
	if (!dhcp4_string(reply, DHCP4_BOOT_FILE, file, sizeof file))
		snprintf(file, sizeof file, "%s", reply->header.file);
	sim_trace(fleet->sim, is_ack ? SIM_TRACE_ACK : SIM_TRACE_NAK, (int)node->at,
		(int)machine->at, reply->header.yiaddr, machine->stage, name);
	fleet->sim->counts.acks += is_ack;
	if (machine->stage == FLEET_LOADER && strncmp(name, "host", 4) == 0)
		ledger_site_on_name(
			&fleet->ledger, &machine->evidence, (unsigned)strtoul(name + 4, NULL, 10));
	check_expected(fleet, machine, reply, name);
	machine->ip = reply->header.yiaddr;
	machine->offered_ip = 0;
	fleet_boot_on_lease(fleet, machine, is_ack ? file : NULL);
}

static void on_reply(struct fleet *fleet, struct fleet_machine *machine,
	const struct sim_node *node, const struct dhcp4_message *reply)
{
	ipaddr asked_ip = machine->stage == FLEET_RENEWAL ? machine->ip : machine->offered_ip;
	uint32_t server_ip = 0;

	if (reply->type == DHCP4_OFFER && asked_ip == 0) {
		dhcp4_u32(reply, DHCP4_SERVER_ID, &server_ip);
		machine->server_ip = server_ip;
		machine->offered_ip = reply->header.yiaddr;
		fleet_dhcp_send(fleet, machine);
	} else if (asked_ip != 0 &&
		   (reply->type == DHCP4_NAK ||
			   (reply->type == DHCP4_ACK && reply->header.yiaddr == asked_ip))) {
		on_verdict(fleet, machine, node, reply);
	}
}

void sim_fleet_on_reply(struct sim *sim, const struct sim_client *card, const struct sim_node *node,
	const struct sim_bytes *bytes)
{
	struct dhcp4_message reply;

	if (bytes->byte[0] != DHCP4_BOOTREPLY) {
		fleet_dhcp6_on_reply(sim->fleet, card, bytes);
		return;
	}
	if (dhcp4_decode(bytes->byte, bytes->count, &reply) != DHCP4_OK)
		sim_fail(sim, SIM_CONTRACT, "a reply cannot be read");
	for (unsigned i = 0; i < sim->fleet->ledger.machine_count; i++) {
		struct fleet_machine *machine = &sim->fleet->machines[i];

		if (machine->stage >= FLEET_LOADER && machine->stage <= FLEET_RENEWAL &&
			machine->evidence.card == card->at && machine->xid == reply.header.xid &&
			!sim->down_cut[card->side][node->at])
			on_reply(sim->fleet, machine, node, &reply);
	}
}
