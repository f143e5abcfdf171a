/* sim_fleet_dhcp6.c: the DHCPv6 client of an installed system, and its relay.
 *
 * Machines boot by IPv4. Each link also has an IPv6 subnet with derived addresses. Its relay names the
 * switch port as option 82 does, and also names ports for which no switch adds that option.
 */
#include "tests/sim/cluster/fleet/sim_fleet.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim_event.h"

#include "node/lease/dhcp6/dhcp6_protocol.h"
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp6_build.h"
#include "tests/client_packets.h"

#include <string.h>

#define PACKET_BYTES 576
#define RELAY_HOST   1
#define PLAIN_PORTS  100 /* circuits above this are those of the switch without option 82 */

ipaddr fleet_ip6(unsigned subnet, unsigned host)
{
	return IP6(UINT64_C(0x20010db8) << 32 | (subnet + 1) << 16, host);
}

static void open_relay(const struct fleet *fleet, struct dhcp6_builder *builder,
	const struct ledger_evidence *evidence)
{
	char circuit[FLEET_TEXT_BYTES], remote[4 + FLEET_TEXT_BYTES] = {0, 0, 0, 9};

	dhcp6_build_relay(builder, DHCP6_RELAY_FORW, 0, fleet_ip6(evidence->subnet, RELAY_HOST),
		ip6_link_local(fleet->sim->client[evidence->card].mac));
	fleet_circuit_id(
		evidence->relay != 0 ? evidence->circuit : PLAIN_PORTS + evidence->card, circuit);
	dhcp6_build_option(builder, DHCP6_INTERFACE_ID, circuit, strlen(circuit));
	if (fleet_has_remote_id(fleet, evidence->relay))
		dhcp6_build_option(builder, DHCP6_REMOTE_ID, remote,
			4 + strlen(fleet_remote_id(evidence->relay, remote + 4)));
	dhcp6_build_open(builder, DHCP6_RELAY_MESSAGE);
}

/* sim_dhcp6_client_of() finds the card by the IAID. */
static size_t build(const struct fleet *fleet, const struct fleet_machine *machine,
	uint8_t ret_packet[PACKET_BYTES])
{
	static const uint8_t server_id[18] = "\0\4simulated";
	const struct sim_client *card = &fleet->sim->client[machine->evidence.card];
	uint8_t duid[10] = {0, DHCP6_DUID_LL, 0, 1};
	bool renews = machine->ip6 != 0;
	struct dhcp6_builder builder;

	memcpy(duid + 4, card->mac, sizeof card->mac);
	dhcp6_build_init(&builder, ret_packet, PACKET_BYTES);
	if (!renews)
		open_relay(fleet, &builder, &machine->evidence);
	dhcp6_build_header(&builder, renews ? DHCP6_RENEW : DHCP6_SOLICIT, card->xid);
	dhcp6_build_option(&builder, DHCP6_CLIENT_ID, duid, sizeof duid);
	if (renews)
		dhcp6_build_option(&builder, DHCP6_SERVER_ID, server_id, sizeof server_id);
	else
		dhcp6_build_option(&builder, DHCP6_RAPID_COMMIT, NULL, 0);
	dhcp6_build_u16(&builder, DHCP6_ELAPSED_TIME, 0);
	dhcp6_build_open_ia(&builder, DHCP6_IA_NA, card->at << 8, 0, 0);
	if (renews)
		dhcp6_build_address(&builder, machine->ip6, 0, 0);
	return dhcp6_build_finish(&builder);
}

void fleet_dhcp6_solicit(struct fleet *fleet, struct fleet_machine *machine)
{
	struct sim_client *card = &fleet->sim->client[machine->evidence.card];
	uint8_t packet[PACKET_BYTES];

	card->xid++;
	machine->ip6 = 0;
	sim_net_broadcast(fleet->sim, card, packet, build(fleet, machine, packet), -1,
		fleet_ip6(machine->evidence.subnet, RELAY_HOST));
}

void fleet_dhcp6_renew(struct fleet *fleet, const struct fleet_machine *machine)
{
	struct sim_client *card = &fleet->sim->client[machine->evidence.card];
	const struct sim_node *node = sim_net_pick(fleet->sim, card);
	uint8_t packet[PACKET_BYTES];

	card->xid++;
	if (node != NULL)
		sim_net_broadcast(fleet->sim, card, packet, build(fleet, machine, packet),
			(int)node->at, machine->ip6);
}

void sim_fleet_deliver6(struct sim_node *node, struct dhcp_input *input)
{
	bool is_relayed = input->packet[0] == DHCP6_RELAY_FORW;

	input->protocol = &dhcp6_protocol;
	input->link_ip = 0;
	input->unicast = true;
	input->source_port = is_relayed ? DHCP6_SERVER_PORT : DHCP6_CLIENT_PORT;
	input->destination_ip = is_relayed ? DHCP6_ALL_SERVERS : DHCP6_ALL_AGENTS;
	dhcp_service_on_packets(node->service, input, 1);
}

/* The reservation may still be leased to the machine's other port. */
static void check_expected(struct fleet *fleet, const struct fleet_machine *machine, ipaddr ip)
{
	if (machine->expected != NULL && machine->expected->identity.has_reservation6 &&
		fleet->ledger.machines[machine->at].port_count == 1 &&
		ip != fleet_ip6(machine->evidence.subnet, SIM_FIXED_FIRST + machine->at))
		sim_rule_violate(fleet->sim,
			machine->ip6 != 0 ? SIM_RULE_RENEWAL : SIM_RULE_RESERVATION_LOST,
			machine->at, "gets %s by DHCPv6, not its reserved address", TEXT_IP(ip));
}

void fleet_dhcp6_on_reply(
	struct fleet *fleet, const struct sim_client *card, const struct sim_bytes *bytes)
{
	const struct sim_answer answer =
		sim_dhcp6_read(fleet->sim, card, bytes->byte, bytes->count);

	for (unsigned i = 0; i < fleet->ledger.machine_count; i++) {
		struct fleet_machine *machine = &fleet->machines[i];

		if (machine->evidence.card != card->at || !answer.is_awaited ||
			answer.type != DHCP4_ACK ||
			(machine->stage != FLEET_RUNNING && machine->stage != FLEET_RENEWAL))
			continue;
		check_expected(fleet, machine, answer.ip);
		machine->ip6 = answer.ip;
	}
}
