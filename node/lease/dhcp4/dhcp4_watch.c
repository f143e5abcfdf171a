#include "node/lease/dhcp4/dhcp4_watch.h"

#include "node/link/packet/packet.h"
#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/network.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/msg/service_mac.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/state/levels.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"
#include <assert.h>
#include <errno.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WATCH_BODY_MAX    2048
#define WATCH_TURN_MAX    64 /* frames read in one turn of the loop */
#define WATCH_QUEUE_BYTES (32 * 1024)

/* ---- the table */

bool dhcp4_watch_is_ours(const struct model *model, uint32_t ip)
{
	const Pxe__Settings *settings = model_settings(model);
	if (ip == 0)
		return false;
	if (settings != NULL &&
		(msg_ip4_get(settings->server_ip) == ip || msg_is_service_ip(settings, ip)))
		return true;
	return model_member_of_ip(model, ip) != NULL;
}

bool dhcp4_watch_is_stranger(const struct model *model, const struct replica_view *view,
	const char *interface, const uint8_t mac[6])
{
	if (service_mac_is_one(model_settings(model), mac))
		return false;
	for (unsigned i = 0; i < view->member_count; i++) {
		const ProtobufCBinaryData *known =
			&replica_status_on(&view->member[i], interface)->link_mac;
		const Pxe__Member *member = model_member(model, view->member[i].id);
		if (member != NULL && member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS)
			continue;
		if (known->len != 6 || memcmp(known->data, mac, 6) == 0)
			return false;
	}
	return view->has_quorum;
}

bool dhcp4_watch_read_answer(
	const struct udp4_datagram *datagram, const uint8_t mac[6], struct dhcp4_foreign *ret_heard)
{
	struct dhcp4_message message;
	if (dhcp4_decode(datagram->payload, datagram->payload_bytes, &message) != DHCP4_OK ||
		message.header.op != DHCP4_BOOTREPLY)
		return false;
	*ret_heard = (struct dhcp4_foreign){.ip = datagram->flow.source,
		.has_mac = true,
		.is_relayed = message.header.giaddr != 0,
		.offered_ip = message.header.yiaddr};
	(void)dhcp4_ip4(&message, DHCP4_SERVER_ID, &ret_heard->ip);
	memcpy(ret_heard->mac, mac, sizeof ret_heard->mac);
	return ret_heard->ip != 0;
}

bool dhcp4_watch_read_request(const uint8_t *packet, size_t bytes, struct dhcp4_foreign *ret_heard)
{
	struct dhcp4_message message;
	if (dhcp4_decode(packet, bytes, &message) != DHCP4_OK ||
		message.header.op != DHCP4_BOOTREQUEST || message.type != DHCP4_REQUEST ||
		message.header.giaddr != 0)
		return false;
	*ret_heard = (struct dhcp4_foreign){.ip = 0};
	(void)dhcp4_ip4(&message, DHCP4_SERVER_ID, &ret_heard->ip);
	(void)dhcp4_ip4(&message, DHCP4_REQUESTED_ADDRESS, &ret_heard->offered_ip);
	return ret_heard->ip != 0;
}

static struct dhcp4_foreign *find_or_add(struct dhcp4_watch_table *table, uint32_t ip)
{
	struct dhcp4_foreign *oldest = &table->server[0];
	for (size_t i = 0; i < table->count; i++) {
		if (table->server[i].ip == ip)
			return &table->server[i];
		if (table->server[i].heard_ms < oldest->heard_ms)
			oldest = &table->server[i];
	}
	struct dhcp4_foreign *slot =
		table->count < DHCP4_WATCH_SERVERS ? &table->server[table->count++] : oldest;
	*slot = (struct dhcp4_foreign){.ip = ip};
	return slot;
}

const struct dhcp4_foreign *dhcp4_watch_table_heard(
	struct dhcp4_watch_table *table, const struct dhcp4_foreign *heard, uint64_t boot_ms)
{
	struct dhcp4_foreign *server = find_or_add(table, heard->ip);
	bool due = server->answers == 0 || boot_ms - server->told_ms >= DHCP4_WATCH_TELL_MS;
	server->answers++;
	server->heard_ms = boot_ms;
	if (heard->offered_ip != 0)
		server->offered_ip = heard->offered_ip;
	server->in_our_name = heard->in_our_name;
	if (heard->has_mac) {
		server->has_mac = true;
		memcpy(server->mac, heard->mac, sizeof server->mac);
	}
	if (!due)
		return NULL;
	server->told_ms = boot_ms;
	return server;
}

void dhcp4_watch_table_age(struct dhcp4_watch_table *table, uint64_t boot_ms)
{
	size_t kept = 0;
	for (size_t i = 0; i < table->count; i++)
		if (boot_ms - table->server[i].heard_ms < DHCP4_WATCH_AGE_MS)
			table->server[kept++] = table->server[i];
	table->count = kept;
}

/* ---- the edge */

struct dhcp4_watch {
	struct dhcp4_watch_config config;
	int fd;
	uv_timer_t timer;
	struct dhcp4_watch_table table;
};

Pxe__DhcpMode dhcp4_watch_link_mode(const struct replica *replica, uint32_t serve_ip)
{
	const struct model *model = replica_model(replica);
	return model_settings(model) == NULL
		       ? PXE__DHCP_MODE__DHCP_OFF
		       : model_dhcp_mode(model, model_subnet_of(model, serve_ip));
}

static void report(const struct dhcp4_watch_config *config, const struct dhcp4_foreign *server)
{
	struct event event = {.kind = PXE__EVENT_KIND__EVENT_DHCP_FOREIGN, .ip = server->ip};
	char ip[TEXT_IP4_BYTES], offered[TEXT_IP4_BYTES] = "", mac[TEXT_MAC_BYTES] = "";
	const char *at = server->has_mac ? " at " : "";
	const char *offering = server->offered_ip != 0 ? ", offering " : "";
	text_ip4_format(server->ip, ip);
	if (server->offered_ip != 0)
		text_ip4_format(server->offered_ip, offered);
	if (server->has_mac) {
		text_mac_format(server->mac, mac);
		memcpy(event.mac, server->mac, sizeof server->mac);
		event.mac_bytes = sizeof server->mac;
	}
	if (server->in_our_name) {
		events_alarm(config->events, CODE_NAME(server_impostor), server->ip,
			"a host at %s assigns addresses with this cluster's server identifier, "
			"but is not one of its nodes. It may be a former node or a clone of a "
			"node; stop it",
			mac);
	} else if (dhcp4_watch_link_mode(config->replica, config->serve_ip) ==
		   PXE__DHCP_MODE__DHCP_PROXY) {
		log_info("DHCP server %s%s%s assigns the addresses on %s", ip, at, mac,
			config->interface);
	} else {
		log_warn("another DHCP server answers on %s: %s%s%s%s%s. Stop it, or let it assign "
			 "the addresses: pxectl cluster set dhcp=proxy",
			config->interface, ip, at, mac, offering, offered);
		struct diag diag;

		diag_set(&diag, CODE(foreign_server__event),
			"another DHCP server answers%s%s%s%s. Stop it",
			server->has_mac ? " from " : "", mac, offering, offered);
		event_set_diag(&event, &diag);
		events_post(config->events, &event);
	}
}

static bool is_foreign_host(const struct dhcp4_watch_config *config, const uint8_t mac[6])
{
	const struct model *model = replica_model(config->replica);
	struct replica_view view;
	replica_get_view(config->replica, &view);
	return dhcp4_watch_is_stranger(
		model, &view, model_interface_of(model, config->serve_ip), mac);
}

static void note(struct dhcp4_watch *watch, struct dhcp4_foreign *heard)
{
	const struct dhcp4_watch_config *config = &watch->config;
	if (model_settings(replica_model(config->replica)) == NULL)
		return; /* a joining node does not know its own cluster yet */
	heard->in_our_name = heard->ip == config->serve_ip ||
			     dhcp4_watch_is_ours(replica_model(config->replica), heard->ip);
	if (heard->in_our_name &&
		(!heard->has_mac || heard->is_relayed || !is_foreign_host(config, heard->mac)))
		return;
	uint64_t boot_ms = clock_read_us(CLOCK_BOOTTIME) / 1000;
	dhcp4_watch_table_age(&watch->table, boot_ms);
	const struct dhcp4_foreign *server = dhcp4_watch_table_heard(&watch->table, heard, boot_ms);
	if (server != NULL)
		report(config, server);
}

static void on_look(uv_timer_t *timer)
{
	struct dhcp4_watch *watch = timer->data;
	uint8_t body[WATCH_BODY_MAX];
	struct packet_frame frame;
	bool more = true;
	timer_grid_align(timer, on_look);
	for (unsigned i = 0; i < WATCH_TURN_MAX && more; i++) {
		struct udp4_datagram datagram;
		struct dhcp4_foreign heard;
		int result = packet_receive(watch->fd, body, sizeof body, &frame, &more);
		if (result > 0 &&
			udp4_decode(body, frame.bytes, frame.has_checksum, &datagram) == UDP4_OK &&
			dhcp4_watch_read_answer(&datagram, frame.mac, &heard))
			note(watch, &heard);
	}
}

void dhcp4_watch_follow(struct dhcp4_watch *watch, int interface_index)
{
	(void)packet_bind(watch->fd, interface_index, ETHERTYPE_IP);
}

void dhcp4_watch_on_request(struct dhcp4_watch *watch, const struct dhcp_input *input)
{
	struct dhcp4_foreign heard;
	if (!input->unicast && dhcp4_watch_read_request(input->packet, input->packet_bytes, &heard))
		note(watch, &heard);
}

size_t dhcp4_watch_list(
	struct dhcp4_watch *watch, struct dhcp4_foreign ret_servers[DHCP4_WATCH_SERVERS])
{
	dhcp4_watch_table_age(&watch->table, clock_read_us(CLOCK_BOOTTIME) / 1000);
	memcpy(ret_servers, watch->table.server, watch->table.count * sizeof *ret_servers);
	return watch->table.count;
}

int dhcp4_watch_open(const struct dhcp4_watch_config *config, struct dhcp4_watch **ret_watch)
{
	static const uint16_t client_port = DHCP4_CLIENT_PORT;
	struct packet_filter filter;
	assert(config->loop != NULL && config->interface != NULL && config->replica != NULL);
	unsigned index = if_nametoindex(config->interface);
	if (index == 0)
		return -ENODEV;
	packet_filter_udp(DHCP4_SERVER_PORT, &client_port, 1, &filter);
	int fd = packet_open((int)index, ETHERTYPE_IP, &filter);
	if (fd < 0)
		return fd;
	struct dhcp4_watch *watch = mem_calloc(1, sizeof *watch);
	watch->config = *config;
	watch->fd = fd;
	/* A sample is enough, and a new one better than an old one. */
	int bytes = WATCH_QUEUE_BYTES;
	(void)setsockopt(watch->fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
	uv_timer_init(config->loop, &watch->timer);
	watch->timer.data = watch;
	uv_timer_start(&watch->timer, on_look, DHCP4_WATCH_LOOK_MS, DHCP4_WATCH_LOOK_MS);
	*ret_watch = watch;
	return 0;
}

void dhcp4_watch_close(struct dhcp4_watch *watch)
{
	if (watch == NULL)
		return;
	handles_close(free, watch, &watch->timer, NULL);
	close(watch->fd);
}
