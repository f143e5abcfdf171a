#include "node/lease/dhcp/dhcp_server.h"

#include "node/lease/dhcp/dhcp_probe.h"
#include "node/link/packet/packet.h"
#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"
#include <assert.h>
#include <inttypes.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOG_EVERY_MS    10000
#define FOLLOW_EVERY_MS 1000
#define BUSY_TICKS      100 /* after a request; it may wait for some seconds */

/* A condition that is logged at most once in LOG_EVERY_MS. */
struct complaint {
	uint64_t seen; /* the counter's value when last looked at */
	uint64_t logged_ms;
};

struct dhcp_link {
	struct dhcp_server *server;
	char interface[MSG_INTERFACE_BYTES];
	struct dhcp_server_config config;
	struct dhcp_listener listener[DHCP_FAMILIES]; /* ctx NULL: none */
	struct dhcp_probe *probe[DHCP_FAMILIES];      /* NULL: addresses cannot be probed */
	struct dhcp_probe *echo[DHCP_FAMILIES];       /* NULL until a relayed client needs it */
	uint64_t followed_ms;
	struct complaint no_send[DHCP_FAMILIES];
	struct dhcp_link *next;
};

struct dhcp_server {
	struct dhcp_server_config config;
	struct dhcp_service *service;
	struct dhcp_link *links;
	struct dhcp_probe_counts probes[DHCP_FAMILIES];
	uint64_t failed_before[DHCP_FAMILIES]; /* replies lost by listeners that are closed */
	uv_timer_t timer;
	unsigned busy_ticks; /* until the timer may slow down */
	uv_idle_t turn_end;
	uint64_t rate_since_ms, rate_base;
	uint32_t rate;
	struct complaint no_quorum, no_address;
};

static uint64_t boot_ms(void)
{
	return clock_read_us(CLOCK_BOOTTIME) / 1000;
}

static void on_turn_end(uv_idle_t *handle)
{
	struct dhcp_server *server = handle->data;
	dhcp_service_turn_end(server->service);
	for (const struct dhcp_link *link = server->links; link != NULL; link = link->next)
		for (size_t i = 0; i < DHCP_FAMILIES; i++)
			if (link->listener[i].ctx != NULL)
				link->listener[i].flush(link->listener[i].ctx);
	uv_idle_stop(handle);
}

/* The replica tells outcomes at the end of its turn, from a prepare handle, when only an idle
 * handle still keeps the loop from waiting; its callback comes first thing in the next turn. */
static void want_turn_end(struct dhcp_server *server)
{
	if (!uv_is_active((uv_handle_t *)&server->turn_end))
		uv_idle_start(&server->turn_end, on_turn_end);
}

/* NULL: this node does not serve the interface. */
static struct dhcp_link *find_link(const struct dhcp_server *server, const char *interface)
{
	struct dhcp_link *link = server->links;
	while (link != NULL && strcmp(link->interface, interface) != 0)
		link = link->next;
	return link;
}

static void on_send(void *ctx, const struct dhcp_reply *reply)
{
	struct dhcp_server *server = ctx;
	const struct dhcp_link *link = find_link(server, reply->interface);
	const struct dhcp_listener *listener =
		link != NULL ? &link->listener[ip_is6(reply->ip)] : NULL;
	if (listener != NULL && listener->ctx != NULL)
		listener->send(listener->ctx, reply);
	want_turn_end(server);
}

static void on_event(void *ctx, const struct event *event)
{
	struct dhcp_server *server = ctx;
	events_post(server->config.events, event);
}

static void stay_busy(struct dhcp_server *server)
{
	server->busy_ticks = BUSY_TICKS;
	if (uv_timer_get_repeat(&server->timer) <= DHCP_SERVICE_TICK_MS)
		return;
	uv_timer_set_repeat(&server->timer, DHCP_SERVICE_TICK_MS);
	(void)uv_timer_again(&server->timer);
}

void dhcp_link_on_packets(struct dhcp_link *link, struct dhcp_input *input, size_t count)
{
	for (size_t i = 0; i < count; i++)
		memcpy(input[i].interface, link->interface, sizeof link->interface);
	stay_busy(link->server);
	dhcp_service_on_packets(link->server->service, input, count);
	want_turn_end(link->server);
}

/* ---- probes */

static void on_sender(void *ctx, ipaddr ip)
{
	struct dhcp_link *link = ctx;
	dhcp_service_on_arp(link->server->service, ip);
}

static void on_verdict(void *ctx, uint64_t ticket, ipaddr ip, const uint8_t *mac)
{
	struct dhcp_link *link = ctx;
	if (dhcp_service_on_probe(link->server->service, ticket, mac))
		log_warn("address conflict: %s is used on %s by %s, which has no lease; the "
			 "address is quarantined. Give that device a reservation, or remove the "
			 "address from the pool",
			TEXT_IP(ip), link->config.interface, TEXT_MAC(mac));
	want_turn_end(link->server);
}

static void on_echo_verdict(void *ctx, uint64_t ticket, ipaddr ip, const uint8_t *mac)
{
	struct dhcp_link *link = ctx;
	if (dhcp_service_on_probe(link->server->service, ticket, mac))
		log_warn("address conflict: %s answers pings but has no lease; the address is "
			 "quarantined. Give that device a reservation, or remove the address from "
			 "the pool",
			TEXT_IP(ip));
	want_turn_end(link->server);
}

static int open_probe(struct dhcp_link *link, bool is6, bool is_echo)
{
	const struct dhcp_probe_config config = {.loop = link->config.loop,
		.interface = link->config.interface,
		.is6 = is6,
		.is_echo = is_echo,
		.counts = &link->server->probes[is6],
		.ctx = link,
		.on_sender = on_sender,
		.on_verdict = is_echo ? on_echo_verdict : on_verdict};
	return dhcp_probe_open(&config, is_echo ? &link->echo[is6] : &link->probe[is6]);
}

static bool on_probe_wanted(void *ctx, ipaddr ip, uint64_t ticket, const char *echo_interface)
{
	struct dhcp_server *server = ctx;
	const bool is6 = ip_is6(ip), is_echo = echo_interface != NULL;
	struct dhcp_link *link = find_link(
		server, is_echo ? echo_interface
				: model_interface_of(replica_model(server->config.replica), ip));
	if (link == NULL)
		return false;
	if (is_echo && link->echo[is6] == NULL && open_probe(link, is6, true) < 0)
		server->probes[is6].failed++;
	struct dhcp_probe *probe = is_echo ? link->echo[is6] : link->probe[is6];
	return probe != NULL && dhcp_probe_ask(probe, ip, ticket);
}

void dhcp_link_set_probing(struct dhcp_link *link, bool is6, bool is_on)
{
	dhcp_probe_close(link->probe[is6]);
	link->probe[is6] = NULL;
	int result = is_on ? open_probe(link, is6, false) : 0;
	if (result < 0)
		log_warn(
			"cannot send %s on %s: %s; addresses are leased without conflict detection",
			is6 ? "neighbour solicitations" : "ARP probes", link->config.interface,
			strerror(-result));
}

/* A bond, bridge or VLAN that is recreated is another interface by the same name. */
static void follow_interface(struct dhcp_link *link, uint64_t now_ms)
{
	uint8_t mac[ARP_MAC_BYTES];
	if (now_ms - link->followed_ms < FOLLOW_EVERY_MS)
		return;
	link->followed_ms = now_ms;
	int index = (int)if_nametoindex(link->config.interface);
	if (index == 0 || packet_mac(link->config.interface, mac) < 0)
		return;
	for (size_t i = 0; i < DHCP_FAMILIES; i++) {
		if (link->probe[i] != NULL)
			dhcp_probe_follow(link->probe[i], index, mac);
		if (link->echo[i] != NULL)
			dhcp_probe_follow(link->echo[i], index, mac);
	}
}

/* ---- periodic reports */

static uint64_t total(const struct dhcp_server *server, enum dhcp_count count)
{
	return dhcp_service_counter(server->service, false, count) +
	       dhcp_service_counter(server->service, true, count);
}

static uint64_t failed(const struct dhcp_listener *listener, int *ret_errno)
{
	*ret_errno = 0;
	return listener->ctx != NULL ? listener->failed(listener->ctx, ret_errno) : 0;
}

/* true: the counter moved, and it is time for another line about it. */
static bool complain(
	struct complaint *complaint, uint64_t value, uint64_t now_ms, uint64_t *ret_since_last)
{
	bool due = complaint->logged_ms == 0 || now_ms - complaint->logged_ms >= LOG_EVERY_MS;
	if (value <= complaint->seen || !due)
		return false;
	*ret_since_last = value - complaint->seen;
	complaint->seen = value;
	complaint->logged_ms = now_ms;
	return true;
}

static void log_complaints(struct dhcp_server *server, uint64_t now_ms)
{
	const char *interface = server->links != NULL && server->links->next != NULL
					? "this node"
					: server->config.interface;
	uint64_t count;
	if (complain(&server->no_quorum, total(server, DHCP_COUNT_DROP_NO_QUORUM), now_ms, &count))
		log_warn("no quorum: %" PRIu64
			 " DHCP requests on %s were not answered. Restore a majority of the "
			 "voters; see `pxectl status`",
			count, interface);
	if (complain(&server->no_address, total(server, DHCP_COUNT_DROP_ISOLATED), now_ms, &count))
		log_warn("no quorum: %" PRIu64
			 " DHCP requests on %s could not be served from this node's fallback pool. "
			 "Restore a majority of the voters; see `pxectl status`",
			count, interface);
}

static void tick_link(struct dhcp_link *link, uint64_t now_ms)
{
	uint64_t count;
	int error;
	follow_interface(link, now_ms);
	for (size_t i = 0; i < DHCP_FAMILIES; i++) {
		if (complain(&link->no_send[i], failed(&link->listener[i], &error), now_ms, &count))
			log_warn("%" PRIu64 " DHCP%s replies could not be sent on %s: %s", count,
				i > 0 ? "v6" : "", link->config.interface, strerror(error));
		if (link->listener[i].ctx != NULL)
			link->listener[i].tick(link->listener[i].ctx, now_ms);
	}
}

static uint64_t total_failed(const struct dhcp_server *server, size_t family)
{
	uint64_t count = server->failed_before[family];
	int error;
	for (const struct dhcp_link *link = server->links; link != NULL; link = link->next)
		count += failed(&link->listener[family], &error);
	return count;
}

static void measure_rate(struct dhcp_server *server, uint64_t now_ms)
{
	uint64_t took_ms = now_ms - server->rate_since_ms;
	if (took_ms < 1000)
		return;
	uint64_t sent = total(server, DHCP_COUNT_OFFER_SENT) + total(server, DHCP_COUNT_ACK_SENT) +
			total(server, DHCP_COUNT_NAK_SENT);
	server->rate = (uint32_t)((sent - server->rate_base) * 1000 / took_ms);
	server->rate_base = sent;
	server->rate_since_ms = now_ms;
}

static void on_tick(uv_timer_t *handle)
{
	struct dhcp_server *server = handle->data;
	uint64_t now_ms = boot_ms();
	bool is_idle = server->busy_ticks == 0 && replica_is_idle(server->config.replica);
	server->busy_ticks -= server->busy_ticks > 0;
	timer_grid_start(handle, on_tick, is_idle ? REPLICA_IDLE_TICK_MS : DHCP_SERVICE_TICK_MS);
	measure_rate(server, now_ms);
	log_complaints(server, now_ms);
	for (struct dhcp_link *link = server->links; link != NULL; link = link->next)
		tick_link(link, now_ms);
	dhcp_service_tick(server->service);
}

uint32_t dhcp_server_rate(const struct dhcp_server *server)
{
	return server->rate;
}

void dhcp_server_each_counter(const struct dhcp_server *server,
	void (*visit)(void *ctx, const char *name, uint64_t value), void *ctx)
{
	bool has_ip6 = model_has_ip6(replica_model(server->config.replica));
	for (size_t family = 0; family < DHCP_FAMILIES; family++) {
		for (unsigned i = DHCP_COUNT_NONE + 1; i < DHCP_COUNT_COUNT; i++) {
			enum dhcp_count count = (enum dhcp_count)i;
			const char *name = dhcp_count_name(family > 0, count);
			uint64_t value =
				count == DHCP_COUNT_DROP_SEND
					? total_failed(server, family)
					: dhcp_service_counter(server->service, family > 0, count);
			bool is_main = dhcp_count_is_main(count) && (family == 0 || has_ip6);
			if (name != NULL && (value > 0 || is_main))
				visit(ctx, name, value);
		}
		dhcp_probe_each_counter(&server->probes[family], family > 0, visit, ctx);
	}
}

/* ---- open and close */

int dhcp_server_open(const struct dhcp_server_config *config, struct dhcp_server **ret_server,
	char *ret_error, size_t error_bytes)
{
	assert(config->loop != NULL && config->events != NULL && config->interface != NULL);
	struct dhcp_server *server = mem_calloc(1, sizeof *server);
	const struct dhcp_service_config service = {.replica = config->replica,
		.self = config->self,
		.serve_ip = config->serve_ip,
		.http_port = config->http_port,
		.inspector = config->inspector,
		.tls = config->tls,
		.steer = config->steer,
		.observed = config->observed,
		.ctx = server,
		.send = on_send,
		.event = on_event,
		.probe = on_probe_wanted};
	int result = dhcp_service_open(&service, &server->service, ret_error, error_bytes);
	if (result < 0) {
		free(server);
		return result;
	}
	server->config = *config;
	server->rate_since_ms = boot_ms();
	uv_timer_init(config->loop, &server->timer);
	uv_idle_init(config->loop, &server->turn_end);
	server->timer.data = server->turn_end.data = server;
	uv_timer_start(&server->timer, on_tick, DHCP_SERVICE_TICK_MS, DHCP_SERVICE_TICK_MS);
	*ret_server = server;
	return 0;
}

struct dhcp_service *dhcp_server_service(const struct dhcp_server *server)
{
	assert(server->service != NULL);
	return server->service;
}

struct dhcp_link *dhcp_link_new(struct dhcp_server *server, const char *interface)
{
	struct dhcp_link *link = mem_calloc(1, sizeof *link);
	*link = (struct dhcp_link){
		.server = server, .config = server->config, .next = server->links};
	snprintf(link->interface, sizeof link->interface, "%s", interface);
	if (interface[0] != '\0')
		link->config.interface = link->interface;
	server->links = link;
	return link;
}

void dhcp_link_free(struct dhcp_link *link)
{
	if (link == NULL)
		return;
	assert(link->listener[0].ctx == NULL && link->listener[1].ctx == NULL);
	struct dhcp_link **at = &link->server->links;
	while (*at != link)
		at = &(*at)->next;
	*at = link->next;
	for (size_t i = 0; i < DHCP_FAMILIES; i++) {
		dhcp_probe_close(link->probe[i]);
		dhcp_probe_close(link->echo[i]);
	}
	free(link);
}

const struct dhcp_server_config *dhcp_link_config(const struct dhcp_link *link)
{
	return &link->config;
}

void dhcp_link_listen(struct dhcp_link *link, bool is6, const struct dhcp_listener *listener)
{
	int error;
	link->server->failed_before[is6] += failed(&link->listener[is6], &error);
	link->no_send[is6].seen = 0;
	link->listener[is6] = listener != NULL ? *listener : (struct dhcp_listener){0};
}

void dhcp_server_close(struct dhcp_server *server)
{
	if (server == NULL)
		return;
	assert(server->links == NULL);
	dhcp_service_close(server->service);
	server->service = NULL;
	handles_close(free, server, &server->timer, &server->turn_end, NULL);
}
