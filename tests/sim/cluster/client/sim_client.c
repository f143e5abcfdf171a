/* sim_client.c: DHCP clients, after RFC 2131 §4.4, with packets as they are on
 * the wire.
 *
 *   OFF -> DISCOVER -> REQUEST -> BOUND -> RENEW -> REBIND -> (its lease has run out) DISCOVER
 *            REBOOT ----------^     ^------'---------'
 *
 * A client counts its lease from when it sent the request (RFC 2131 §4.4.1), on an exact clock.
 * What it sends again has the same transaction id, or a new one each time: then only the answer to
 * the newest counts. DHCPv6 clients have the same states (sim_dhcp6.c). Boot firmware has other rules up to its ACK: see sim_firmware.c.
 */
#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp4_build.h"
#include "proto/wire/dhcp/dhcp4_sub.h"
#include "tests/sim/cluster/check/sim_check.h"
#include "tests/sim/cluster/fault/sim_fault.h"
#include "tests/sim/cluster/mode/sim_mode.h"
#include "tests/sim/cluster/node/sim_net.h"
#include "tests/sim/cluster/sim.h"
#include "tests/sim/cluster/sim_event.h"
#include "tests/sim/cluster/sim_setup.h"
#include "tests/sim/cluster/sim_trace.h"

#include <stdio.h>
#include <string.h>

#define FIRST_RETRY_MS 300u
#define RETRY_MAX_MS   2000 /* two of them within what a client may wait, see sim_check.c */
#define PACKET_BYTES   (DHCP4_MIN_BYTES + 100)
#define REQUEST_TRIES  4
#define REBOOT_TRIES   3
#define BOOTS_MAX      2
#define RENEW_MIN_US   (300 * SIM_MS)

struct sim_client *sim_client_new(struct sim *sim, unsigned subnet)
{
	unsigned at = sim->client_count++;
	struct sim_client *client = &sim->client[at];

	*client = (struct sim_client){.at = at, .subnet = subnet, .machine = at};
	client->mac[0] = 2;
	client->mac[4] = (uint8_t)(at >> 8);
	client->mac[5] = (uint8_t)at;
	client->side = sim_random(sim, SIM_SIDES);
	client->relayed =
		subnet > (sim->options.ipv6 ? 1 : 0); /* the nodes are on the first link */
	client->fresh_xid = sim_chance(sim, 300);
	client->strays = sim_chance(sim, 200);
	client->is_rapid = sim_chance(sim, 200);
	if (sim_is_ipv6(sim, subnet))
		sim_dhcp6_choose_paths(sim, client);
	return client;
}

void sim_client_set_timer(struct sim *sim, struct sim_client *client, uint64_t after_us)
{
	sim_post(sim, after_us,
		&(struct sim_event){.kind = SIM_EVENT_CLIENT,
			.client = (uint16_t)client->at,
			.life = ++client->timer});
}

static bool is_in_firmware(const struct sim_client *client)
{
	return client->firmware.running != SIM_FIRMWARE_NONE;
}

/* ---- packets */

void sim_client_uuid(unsigned client, uint8_t ret_uuid[16])
{
	memset(ret_uuid, 0, 16);
	ret_uuid[14] = 1;
	ret_uuid[15] = (uint8_t)(client / 2);
}

static size_t build_dhcp4(struct sim *sim, const struct sim_client *client,
	const struct sim_saying *packet, uint8_t bytes[PACKET_BYTES])
{
	struct dhcp4_builder builder;
	struct dhcp4_header header = {.op = DHCP4_BOOTREQUEST,
		.htype = 1,
		.hlen = 6,
		.xid = client->xid,
		.ciaddr = ip_v4(packet->ciaddr)};
	uint8_t id[SIM_CLIENT_IDENTITY_BYTES], uuid[17] = {0};

	if (is_in_firmware(client))
		header.secs = client->firmware.secs;
	else if (client->began_us != 0)
		header.secs = (uint16_t)((sim->now_us - client->began_us) / SIM_S);
	if (client->relayed && packet->only < 0) {
		header.giaddr = ip_v4(sim_ip(sim, client->subnet, 1));
		header.hops = 1;
	}
	memcpy(header.chaddr, client->mac, sizeof client->mac);
	dhcp4_build_init(&builder, bytes, PACKET_BYTES, PACKET_BYTES);
	dhcp4_build_header(&builder, &header);
	if (packet->type != DHCP4_BOOTP)
		dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE, (uint8_t)packet->type);
	/* Each stage of a boot has another identifier of its own; the machine is known by its
	 * address (FIELD 17). */
	id[0] = (uint8_t)client->boots;
	memcpy(id + 1, client->mac, sizeof client->mac);
	dhcp4_build_option(&builder, DHCP4_CLIENT_ID, id, sizeof id);
	sim_client_uuid(client->at, uuid + 1);
	if (packet->uuid != NULL)
		memcpy(uuid + 1, packet->uuid, sizeof uuid - 1);
	dhcp4_build_option(&builder, DHCP4_CLIENT_UUID, uuid, sizeof uuid);
	if (packet->vendor_class != NULL) {
		uint8_t architecture[2] = {0, (uint8_t)packet->architecture};

		dhcp4_build_option(&builder, DHCP4_VENDOR_CLASS, packet->vendor_class,
			strlen(packet->vendor_class));
		dhcp4_build_option(&builder, DHCP4_CLIENT_ARCH, architecture, sizeof architecture);
	} else if (client->is_rapid && packet->type == DHCP4_DISCOVER) {
		dhcp4_build_option(&builder, DHCP4_RAPID_COMMIT, NULL, 0);
	}
	if (packet->is_ipxe)
		dhcp4_build_option(&builder, DHCP4_USER_CLASS, "iPXE", strlen("iPXE"));
	if (packet->server != 0)
		dhcp4_build_ip4(&builder, DHCP4_SERVER_ID, ip_v4(packet->server));
	if (packet->requested != 0)
		dhcp4_build_ip4(&builder, DHCP4_REQUESTED_ADDRESS, ip_v4(packet->requested));
	return dhcp4_build_finish(&builder);
}

void sim_client_say(struct sim *sim, struct sim_client *client, const struct sim_saying *packet)
{
	uint8_t bytes[PACKET_BYTES];
	size_t count = sim_is_ipv6(sim, client->subnet)
			       ? sim_dhcp6_build(sim, client, packet, bytes, sizeof bytes)
			       : build_dhcp4(sim, client, packet, bytes);
	ipaddr ip = packet->requested != 0 ? packet->requested : packet->ciaddr;
	char text[40];
	if (packet->type == DHCP4_RELEASE)
		client->released_us = sim->now_us;
	snprintf(text, sizeof text, "type %d xid %08x", (int)packet->type, client->xid);
	sim_trace(sim, SIM_TRACE_ASK, packet->only, (int)client->at, ip, client->state, text);
	sim_net_broadcast(
		sim, client, bytes, count, packet->only, packet->only >= 0 ? packet->ciaddr : 0);
}

/* A unicast goes to whichever node has the server's address: one that the client reaches. */
static int pick_node(struct sim *sim, const struct sim_client *client)
{
	bool renews_directly = client->renews_by_unicast && !client->relayed &&
			       client->state == SIM_CLIENT_RENEW && client->tries == 0;

	if (sim_is_ipv6(sim, client->subnet) && !renews_directly)
		return -1;
	const struct sim_node *node = sim_net_pick(sim, client);

	return node != NULL ? (int)node->at : -1;
}

static void send_state(struct sim *sim, struct sim_client *client)
{
	struct sim_saying packet = {.type = DHCP4_REQUEST, .only = -1};

	if (client->fresh_xid || client->tries == 0) {
		client->xid = (uint32_t)sim_random64(sim) | 1;
		client->asked_us = sim->now_us;
	}
	switch (client->state) {
	case SIM_CLIENT_DISCOVER:
		packet.type = DHCP4_DISCOVER;
		packet.requested = sim_chance(sim, 500) ? client->ip : 0;
		break;
	case SIM_CLIENT_REQUEST:
		packet.requested = client->offered_ip;
		packet.server = sim_ip(sim, 0, 1);
		break;
	case SIM_CLIENT_REBOOT: packet.requested = client->ip; break;
	case SIM_CLIENT_RENEW:
		packet.only = pick_node(sim, client);
		packet.ciaddr = client->ip;
		break;
	case SIM_CLIENT_REBIND: packet.ciaddr = client->ip; break;
	case SIM_CLIENT_OFF:
	case SIM_CLIENT_WAIT:
	case SIM_CLIENT_BOUND: return;
	}
	client->tries++;
	if (client->booting != NULL)
		sim_machine_fill_saying(client, &packet);
	if (client->state == SIM_CLIENT_RENEW && packet.only < 0 &&
		!sim_is_ipv6(sim, client->subnet))
		return; /* nobody answers ARP for the server */
	sim_client_say(sim, client, &packet);
}

/* ---- states */

static void enter(struct sim *sim, struct sim_client *client, enum sim_client_state state)
{
	client->state = state;
	client->tries = 0;
	if (client->began_us == 0)
		client->began_us = sim->now_us;
	send_state(sim, client);
	uint64_t wait_us = FIRST_RETRY_MS * SIM_MS;
	/* A DHCPv6 server may ignore a unicast, so the multicast follows soon. */
	if ((state == SIM_CLIENT_RENEW && !client->renews_by_unicast) || state == SIM_CLIENT_REBIND)
		wait_us += (client->expires_us - sim->now_us) / 8;
	sim_client_set_timer(sim, client, wait_us + sim_random(sim, 200 * SIM_MS));
}

void sim_client_discover(struct sim *sim, struct sim_client *client)
{
	client->state = SIM_CLIENT_DISCOVER;
	client->offered_ip = 0;
	enter(sim, client, SIM_CLIENT_DISCOVER);
}

static bool lease_runs(const struct sim *sim, const struct sim_client *client)
{
	return client->ip != 0 && client->expires_us > sim->now_us;
}

void sim_client_on(struct sim *sim, struct sim_client *client, uint64_t after_us)
{
	if (after_us > 0) {
		sim_post(sim, after_us,
			&(struct sim_event){
				.kind = SIM_EVENT_CROWD, .client = (uint16_t)client->at});
		return;
	}
	if (client->state != SIM_CLIENT_OFF || client->booting != NULL || sim->options.has_fleet)
		return;
	client->began_us = 0;
	if (client->firmware.installed != SIM_FIRMWARE_NONE)
		sim_firmware_start(sim, client, client->firmware.installed);
	else if (client->ip != 0 && sim_chance(sim, 500))
		enter(sim, client, SIM_CLIENT_REBOOT);
	else
		sim_client_discover(sim, client);
}

void sim_client_off(struct sim *sim, struct sim_client *client)
{
	if (client->state == SIM_CLIENT_OFF)
		return;
	sim_trace(sim, SIM_TRACE_CLIENT, -1, (int)client->at, client->ip, 0, "off");
	client->state = SIM_CLIENT_OFF;
	client->firmware.running = SIM_FIRMWARE_NONE;
	client->began_us = client->heard_us = 0;
	client->timer++;
	if (sim_chance(sim, 300))
		client->ip = 0;
}

static void give_up(struct sim *sim, struct sim_client *client, enum dhcp4_type type)
{
	struct sim_saying packet = {.type = type, .only = -1, .server = sim_ip(sim, 0, 1)};

	sim_check_given_up(sim, client, client->ip);
	client->xid = (uint32_t)sim_random64(sim) | 1;
	if (type == DHCP4_RELEASE) {
		packet.ciaddr = client->ip;
		packet.only = sim_chance(sim, 500) ? pick_node(sim, client) : -1;
	} else {
		packet.requested = client->ip;
		sim_check_declined(sim, client->ip);
	}
	/* Many ask again at once. What they send next does not overtake this on the segment, where
	 * no server could tell; but it may still wait at a node, or be under way to the log. */
	client->prompt = sim_chance(sim, 500);
	sim_client_say(sim, client, &packet);
	uint64_t rest_us = sim_net_segment_max_us(sim, client->prompt);
	rest_us += sim_random(sim, 50 * SIM_MS);
	client->prompt = false;
	client->state = SIM_CLIENT_WAIT;
	client->ip = client->offered_ip = 0;
	client->expires_us = 0;
	client->began_us = client->heard_us = 0;
	sim_client_set_timer(sim, client, rest_us);
}

void sim_client_release(struct sim *sim, struct sim_client *client)
{
	if (client->state == SIM_CLIENT_BOUND && lease_runs(sim, client))
		give_up(sim, client, DHCP4_RELEASE);
}

void sim_client_move(struct sim *sim, struct sim_client *client, unsigned side)
{
	sim_trace(sim, SIM_TRACE_CLIENT, -1, (int)client->at, client->ip, side, "moves");
	client->side = side;
	client->heard_us = 0;
}

bool sim_client_is_bound(const struct sim *sim, const struct sim_client *client)
{
	return client->state >= SIM_CLIENT_BOUND && lease_runs(sim, client);
}

static void back_off(struct sim *sim, struct sim_client *client)
{
	unsigned wait_ms = FIRST_RETRY_MS << (client->tries < 4 ? client->tries : 4);

	wait_ms = wait_ms < RETRY_MAX_MS ? wait_ms : RETRY_MAX_MS;
	send_state(sim, client);
	sim_client_set_timer(
		sim, client, (wait_ms + sim_random(sim, wait_ms / 2)) * (uint64_t)SIM_MS);
}

/* Half of what is left, as RFC 2131 §4.4.5 wants it, but not for minutes. */
static void ask_again(struct sim *sim, struct sim_client *client)
{
	uint64_t end_us = client->state == SIM_CLIENT_RENEW ? client->t2_us : client->expires_us;
	uint64_t wait_us = (end_us - sim->now_us) / 2;

	send_state(sim, client);
	wait_us = wait_us < RENEW_MIN_US ? RENEW_MIN_US : wait_us;
	if (sim->now_us + wait_us > end_us)
		wait_us = end_us > sim->now_us ? end_us - sim->now_us : 1;
	sim_client_set_timer(sim, client, wait_us);
}

static void on_lease_timer(struct sim *sim, struct sim_client *client)
{
	if (client->expires_us <= sim->now_us) {
		sim_trace(sim, SIM_TRACE_CLIENT, -1, (int)client->at, client->ip, 0, "ran out");
		sim_client_discover(sim, client);
	} else if (client->state == SIM_CLIENT_BOUND) {
		enter(sim, client, SIM_CLIENT_RENEW);
	} else if (client->state == SIM_CLIENT_RENEW && client->t2_us <= sim->now_us) {
		enter(sim, client, SIM_CLIENT_REBIND);
	} else {
		ask_again(sim, client);
	}
}

void sim_client_on_timer(struct sim *sim, struct sim_client *client, uint32_t timer)
{
	if (timer != client->timer)
		return;
	if (client->scripted) {
		scenario_on_timer(sim, client);
		return;
	}
	if (is_in_firmware(client)) {
		sim_firmware_on_timer(sim, client);
		return;
	}
	switch (client->state) {
	case SIM_CLIENT_OFF: break;
	case SIM_CLIENT_WAIT:
		client->began_us = 0;
		/* A client that waits with an address is between two stages of its boot. */
		if (client->firmware.installed != SIM_FIRMWARE_NONE && client->ip != 0)
			sim_firmware_start(sim, client, SIM_FIRMWARE_IPXE);
		else
			sim_client_discover(sim, client);
		break;
	case SIM_CLIENT_DISCOVER: back_off(sim, client); break;
	case SIM_CLIENT_REQUEST:
	case SIM_CLIENT_REBOOT:
		if (client->tries <
			(client->state == SIM_CLIENT_REQUEST ? REQUEST_TRIES : REBOOT_TRIES))
			back_off(sim, client);
		else
			sim_client_discover(sim, client);
		break;
	case SIM_CLIENT_BOUND:
	case SIM_CLIENT_RENEW:
	case SIM_CLIENT_REBIND: on_lease_timer(sim, client); break;
	}
}

/* ---- answers */

static void on_offer(struct sim *sim, struct sim_client *client, const struct sim_answer *answer)
{
	if (client->state != SIM_CLIENT_DISCOVER || answer->ip == 0)
		return;
	if (is_in_firmware(client)) {
		sim_firmware_on_offer(sim, client, answer->ip);
		return;
	}
	if (client->strays && sim_chance(sim, 50))
		return; /* it liked another server better, and comes back */
	sim->counts.offers++;
	client->offered_ip = answer->ip;
	enter(sim, client, SIM_CLIENT_REQUEST);
}

static void note_wait(struct sim *sim, struct sim_client *client)
{
	uint64_t waited_us = sim->now_us - client->began_us;

	if (client->began_us == 0)
		return;
	sim->counts.waits++;
	sim->counts.wait_us_sum += waited_us;
	if (waited_us > sim->counts.wait_us_max)
		sim->counts.wait_us_max = waited_us;
	client->began_us = client->heard_us = 0;
}

/* What a ROM has loaded may ask by BOOTP, once; who has a reservation is answered. No promise for
 * good outlives all nodes that know of it. */
static void ask_bootp(struct sim *sim, struct sim_client *client)
{
	if (sim_is_ipv6(sim, client->subnet) ||
		sim->chaos.recover + sim->chaos.restore + sim->chaos.left > 0 ||
		!sim_chance(sim, 200))
		return;
	client->xid = (uint32_t)sim_random64(sim) | 1;
	sim_client_say(sim, client, &(struct sim_saying){.type = DHCP4_BOOTP, .only = -1});
}

/* FIELD6 4: UEFI releases the address of one IA, and continues to use it. */
static void release_and_keep(struct sim *sim, struct sim_client *client)
{
	client->xid = (uint32_t)sim_random64(sim) | 1;
	sim_client_say(sim, client,
		&(struct sim_saying){.type = DHCP4_RELEASE, .ciaddr = client->ip, .only = -1});
}

static void on_bootp(struct sim *sim, struct sim_client *client, const struct sim_answer *answer)
{
	if (client->state != SIM_CLIENT_BOUND)
		return;
	sim_check_held(sim, client, answer->ip, UINT64_MAX);
	sim_client_off(sim, client); /* it has what it wants, and is not heard again for long */
}

static void on_ack(struct sim *sim, struct sim_client *client, const struct sim_answer *answer)
{
	uint32_t lease_s = answer->lease_s;
	ipaddr ip = answer->ip;
	bool asks = client->state == SIM_CLIENT_REQUEST || client->state == SIM_CLIENT_REBOOT ||
		    client->state == SIM_CLIENT_RENEW || client->state == SIM_CLIENT_REBIND;
	ipaddr wanted = client->state == SIM_CLIENT_REQUEST ? client->offered_ip : client->ip;
	bool is_rapid =
		client->state == SIM_CLIENT_DISCOVER && client->is_rapid && answer->is_rapid;

	if (is_rapid)
		wanted = ip;
	if (!asks && !is_rapid)
		return;
	if (client->booting != NULL && ip != wanted && !ip_is6(ip))
		return; /* the reply to an earlier start, which had the same transaction id */
	/* In DHCPv6 the requested address is a hint. */
	if ((ip != wanted && !ip_is6(ip)) || lease_s == 0)
		sim_fail(sim, SIM_CONTRACT, "client %u asked for %s and is told %s for %u s",
			client->at, TEXT_IP(wanted), TEXT_IP(ip), lease_s);
	note_wait(sim, client);
	client->firmware.running = SIM_FIRMWARE_NONE;
	client->ip = ip;
	client->expires_us = client->asked_us + lease_s * (uint64_t)SIM_S;
	client->t1_us = client->asked_us + lease_s * (uint64_t)SIM_S / 2;
	client->t2_us = client->asked_us + lease_s * (uint64_t)SIM_S / 8 * 7;
	bool is_new = client->state == SIM_CLIENT_REQUEST || is_rapid;
	client->state = SIM_CLIENT_BOUND;
	if (is_new)
		sim_check_moved(sim, client, ip);
	sim_check_held(sim, client, ip, client->expires_us);
	if (answer->deprecated_ip != 0 && !is_new)
		sim_check_held(sim, client, answer->deprecated_ip,
			client->asked_us + answer->deprecated_s * (uint64_t)SIM_S);
	if (client->booting != NULL) {
		sim_machine_on_ack(sim, client, answer);
		return;
	}
	if (is_new && ip_is6(ip) && sim_chance(sim, 300))
		release_and_keep(sim, client);
	if (is_new && client->boots < BOOTS_MAX && sim_chance(sim, 400)) {
		/* The next stage of the boot asks for itself. */
		client->boots++;
		client->state = SIM_CLIENT_WAIT;
		sim_client_set_timer(sim, client, sim_random(sim, 500 * SIM_MS));
		return;
	}
	if (is_new && client->strays && sim_chance(sim, sim->chaos.decline)) {
		give_up(sim, client, DHCP4_DECLINE);
		return;
	}
	uint64_t t1_us = client->t1_us > sim->now_us ? client->t1_us - sim->now_us : 1;
	sim_client_set_timer(sim, client, t1_us);
	if (is_new)
		ask_bootp(sim, client);
}

static void on_nak(struct sim *sim, struct sim_client *client, const struct sim_answer *answer)
{
	if (client->state == SIM_CLIENT_OFF || client->state == SIM_CLIENT_WAIT ||
		client->state == SIM_CLIENT_DISCOVER || client->state == SIM_CLIENT_BOUND)
		return;
	/* In DHCPv6 a client keeps its address unless that is withdrawn. */
	if (sim_is_ipv6(sim, client->subnet) && client->state != SIM_CLIENT_REQUEST &&
		answer->ip != client->ip)
		return;
	if (client->state != SIM_CLIENT_REQUEST)
		sim_check_given_up(sim, client, client->ip);
	client->ip = 0;
	client->expires_us = 0;
	if (is_in_firmware(client)) {
		sim_firmware_on_nak(sim, client);
		return;
	}
	client->state = SIM_CLIENT_WAIT;
	sim_client_set_timer(sim, client, 100 * SIM_MS);
}

static void decode_dhcp4(
	struct sim *sim, const uint8_t *packet, size_t size, struct dhcp4_message *ret_message)
{
	if (dhcp4_decode(packet, size, ret_message) != DHCP4_OK)
		sim_fail(sim, SIM_CONTRACT, "a reply cannot be read");
}

static struct sim_answer read_answer(
	struct sim *sim, const struct sim_client *client, const uint8_t *packet, size_t size)
{
	struct dhcp4_message message;

	if (sim_is_ipv6(sim, client->subnet))
		return sim_dhcp6_read(sim, client, packet, size);
	decode_dhcp4(sim, packet, size, &message);
	struct sim_answer answer = {.type = message.type,
		.is_awaited = message.header.xid == client->xid,
		.is_rapid = dhcp4_has(&message, DHCP4_RAPID_COMMIT),
		.ip = message.header.yiaddr};
	dhcp4_u32(&message, DHCP4_LEASE_SECONDS, &answer.lease_s);
	if (!dhcp4_string(&message, DHCP4_BOOT_FILE, answer.boot_file, sizeof answer.boot_file))
		snprintf(answer.boot_file, sizeof answer.boot_file, "%s", message.header.file);
	const uint8_t *info, *menu;
	size_t info_bytes, menu_bytes;
	answer.cancels = dhcp4_option(&message, DHCP4_VENDOR_INFO, &info, &info_bytes) &&
			 dhcp4_sub_find(DHCP4_SUB_VENDOR, info, info_bytes, DHCP4_PXE_BOOT_MENU,
				 &menu, &menu_bytes) &&
			 menu_bytes >= 2 && menu[0] == 0 &&
			 menu[1] == 0; /* the first item's type */
	return answer;
}

void sim_client_on_reply(struct sim *sim, struct sim_client *client, struct sim_node *node,
	const struct sim_bytes *bytes)
{
	if (sim->options.has_fleet) {
		sim_fleet_on_reply(sim, client, node, bytes);
		return;
	}
	if (sim->down_cut[client->side][node->at] || client->state == SIM_CLIENT_OFF)
		return;
	struct sim_answer answer = read_answer(sim, client, bytes->byte, bytes->count);
	if (!answer.is_awaited)
		return;
	if (client->scripted) {
		struct dhcp4_message message;

		decode_dhcp4(sim, bytes->byte, bytes->count, &message);
		scenario_on_reply(sim, client, node, &message);
	} else if (answer.type == DHCP4_OFFER) {
		on_offer(sim, client, &answer);
	} else if (answer.type == DHCP4_ACK) {
		on_ack(sim, client, &answer);
	} else if (answer.type == DHCP4_NAK) {
		on_nak(sim, client, &answer);
	} else if (answer.type == DHCP4_BOOTP) {
		on_bootp(sim, client, &answer);
	}
}

/* ---- what the nodes send, before the network has its say */

static ipaddr asked_ip(const struct sim_client *client)
{
	return client->state == SIM_CLIENT_REQUEST ? client->offered_ip : client->ip;
}

void sim_client_on_sent(struct sim *sim, struct sim_client *client, struct sim_node *node,
	const struct dhcp_reply *reply)
{
	struct sim_answer answer = read_answer(sim, client, reply->data, reply->size);
	/* One that was switched off meanwhile has forgotten what it asked for. */
	bool is_current = answer.is_awaited && client->state != SIM_CLIENT_OFF;

	sim->counts.replies++;
	/* Every node acknowledges a DHCPv6 RELEASE or DECLINE, which grants nothing. */
	if (answer.type != DHCP4_INFORM)
		sim_disaster_on_answer(node);
	if (ip_is6(answer.ip) && answer.type != DHCP4_NAK)
		sim_check_assigned(sim, node, client, answer.ip);
	if (answer.type == DHCP4_OFFER) {
		sim_trace(sim, SIM_TRACE_OFFER, (int)node->at, (int)client->at, answer.ip,
			answer.lease_s, "");
		sim_check_offered(sim, node, client, answer.ip);
		/* A resumed machine completes exchanges that the client has abandoned meanwhile. */
		if (!answer.is_awaited && node->thaw_us != 0 && sim->now_us < node->thaw_us + SIM_S)
			client->promised_ip = 0;
	} else if (answer.type == DHCP4_ACK) {
		/* DHCPv6 refuses a renewal by assigning another address. */
		if (ip_is6(answer.ip) && is_current && client->state >= SIM_CLIENT_RENEW &&
			answer.ip != client->ip)
			sim_check_moved_away(sim, node, client);
		sim_check_told(sim, node, client, answer.ip, answer.lease_s, answer.is_awaited);
	} else if (answer.type == DHCP4_NAK) {
		sim_check_nak(sim, node, client, is_current ? asked_ip(client) : 0);
	}
}
