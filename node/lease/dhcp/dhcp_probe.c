#include "node/lease/dhcp/dhcp_probe.h"

#include "node/link/packet/packet_echo.h"
#include "node/link/packet/packet_neighbour.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "store/transport/handles.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PROBE_TURN_MAX   256 /* frames read in one turn of the loop, and sent again */
#define PROBE_PUT_OFF_MS 40  /* at most, for that: a second probe needs time for its answer */

/* ---- the table */

/* `place` 0: the oldest. */
static struct dhcp_probe_slot *slot_at(struct dhcp_probe_table *table, size_t place)
{
	return &table->slot[(table->first + place) % DHCP_PROBE_SLOTS];
}

static struct dhcp_probe_verdict verdict_of(const struct dhcp_probe_slot *slot, bool in_use)
{
	return (struct dhcp_probe_verdict){
		.ticket = slot->ticket, .ip = slot->ip, .in_use = in_use};
}

bool dhcp_probe_table_add(
	struct dhcp_probe_table *table, ipaddr ip, uint64_t ticket, uint64_t now_ms)
{
	if (table->count == DHCP_PROBE_SLOTS)
		return false;
	*slot_at(table, table->count++) =
		(struct dhcp_probe_slot){.ip = ip, .ticket = ticket, .since_ms = now_ms};
	return true;
}

bool dhcp_probe_table_on_message(struct dhcp_probe_table *table,
	const struct neighbour_message *message, const uint8_t mac[ARP_MAC_BYTES],
	struct dhcp_probe_verdict *ret_verdict)
{
	for (size_t i = 0; i < table->count; i++) {
		struct dhcp_probe_slot *slot = slot_at(table, i);
		/* Who only probes the address does not have it: it is another node with the same
		 * question, or the client itself before it takes what it was given. */
		if (slot->has_answer || message->sender_ip != slot->ip ||
			memcmp(message->sender_mac, mac, ARP_MAC_BYTES) == 0)
			continue;
		slot->has_answer = true;
		*ret_verdict = verdict_of(slot, true);
		return true;
	}
	return false;
}

static bool has_waited(struct dhcp_probe_table *table, size_t place, uint64_t ms, uint64_t now_ms)
{
	return place < table->count && now_ms >= slot_at(table, place)->since_ms + ms;
}

enum dhcp_probe_due dhcp_probe_table_step(struct dhcp_probe_table *table, uint64_t now_ms,
	ipaddr *ret_ip, struct dhcp_probe_verdict *ret_verdict)
{
	while (has_waited(table, 0, DHCP_PROBE_SILENCE_MS, now_ms)) {
		const struct dhcp_probe_slot *slot = slot_at(table, 0);
		table->first = (table->first + 1) % DHCP_PROBE_SLOTS;
		table->count--;
		table->probed_twice -= table->probed_twice > 0;
		*ret_verdict = verdict_of(slot, false);
		if (!slot->has_answer)
			return DHCP_PROBE_OVER;
	}
	while (has_waited(table, table->probed_twice, DHCP_PROBE_AGAIN_MS, now_ms)) {
		const struct dhcp_probe_slot *slot = slot_at(table, table->probed_twice++);
		*ret_ip = slot->ip;
		if (!slot->has_answer)
			return DHCP_PROBE_SEND;
	}
	return DHCP_PROBE_REST;
}

/* ---- the edge */

struct dhcp_probe {
	struct dhcp_probe_config config;
	struct packet_neighbour link; /* with config.is_echo, only its descriptor is set */
	uv_poll_t poll;
	uv_timer_t timer;
	struct dhcp_probe_table table;
};

/* A solicitation from "::" would make a client give the address up, if another node has just leased
 * it and the client is checking it for duplicates (RFC 4862 §5.4.3). */
static int send_on_link(struct dhcp_probe *probe, ipaddr ip)
{
	struct neighbour_message message = neighbour_probe(probe->link.mac, ip);
	message.sender_ip =
		probe->link.is6 ? ip6_link_local(probe->link.mac) : probe->config.sender_ip;
	return packet_neighbour_send(&probe->link, NULL, &message);
}

static bool send_probe(struct dhcp_probe *probe, ipaddr ip)
{
	const int result = probe->config.is_echo ? packet_echo_send(probe->link.fd, ip)
						 : send_on_link(probe, ip);
	probe->config.counts->failed += result < 0;
	return result == 0;
}

static void on_message(void *ctx, const struct neighbour_message *message)
{
	struct dhcp_probe *probe = ctx;
	struct dhcp_probe_verdict verdict;
	probe->config.on_sender(probe->config.ctx, message->sender_ip);
	while (dhcp_probe_table_on_message(&probe->table, message, probe->link.mac, &verdict))
		probe->config.on_verdict(
			probe->config.ctx, verdict.ticket, verdict.ip, message->sender_mac);
}

static void on_echo_reply(void *ctx, ipaddr ip)
{
	struct neighbour_message message = {.sender_ip = ip};
	memset(message.sender_mac, 0xff, sizeof message.sender_mac);
	on_message(ctx, &message);
}

static void receive(struct dhcp_probe *probe)
{
	if (probe->config.is_echo)
		packet_echo_receive(probe->link.fd, PROBE_TURN_MAX, on_echo_reply, probe);
	else
		packet_neighbour_receive(&probe->link, PROBE_TURN_MAX, on_message, probe);
}

/* After a long turn of the loop answers may lie in the socket: they count before silence does. */
static void on_tick(uv_timer_t *timer)
{
	struct dhcp_probe *probe = timer->data;
	struct dhcp_probe_verdict verdict;
	uint64_t now_ms = uv_now(probe->config.loop);
	ipaddr ip;
	unsigned sent = 0;
	enum dhcp_probe_due due;
	receive(probe);
	while ((due = dhcp_probe_table_step(&probe->table, now_ms, &ip, &verdict)) !=
		DHCP_PROBE_REST) {
		if (due != DHCP_PROBE_SEND) {
			probe->config.on_verdict(
				probe->config.ctx, verdict.ticket, verdict.ip, NULL);
			continue;
		}
		(void)send_probe(probe, ip);
		if (++sent == PROBE_TURN_MAX)
			now_ms -= PROBE_PUT_OFF_MS; /* only those that cannot wait */
	}
	if (sent >= PROBE_TURN_MAX) /* the others in the next turn */
		uv_timer_start(timer, on_tick, 1, DHCP_PROBE_TICK_MS);
	if (probe->table.count == 0)
		uv_timer_stop(timer);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct dhcp_probe *probe = poll->data;
	(void)events;
	if (status < 0)
		packet_watch_on(poll, on_readable);
	else
		receive(probe);
}

bool dhcp_probe_ask(struct dhcp_probe *probe, ipaddr ip, uint64_t ticket)
{
	if (probe->table.count == DHCP_PROBE_SLOTS) {
		probe->config.counts->full++;
		return false;
	}
	if (!send_probe(probe, ip))
		return false;
	/* Not from the turn's beginning, which may be long ago. */
	(void)dhcp_probe_table_add(&probe->table, ip, ticket, clock_now_ms());
	if (!uv_is_active((uv_handle_t *)&probe->timer))
		uv_timer_start(&probe->timer, on_tick, DHCP_PROBE_TICK_MS, DHCP_PROBE_TICK_MS);
	return true;
}

void dhcp_probe_follow(
	struct dhcp_probe *probe, int interface_index, const uint8_t mac[ARP_MAC_BYTES])
{
	if (probe->config.is_echo)
		(void)packet_echo_route(probe->link.fd, probe->config.is6, interface_index);
	else
		packet_neighbour_follow(&probe->link, interface_index, mac);
}

void dhcp_probe_each_counter(const struct dhcp_probe_counts *counts, bool is6,
	void (*visit)(void *ctx, const char *name, uint64_t value), void *ctx)
{
	if (counts->full > 0)
		visit(ctx, is6 ? "dhcp6_probe_full" : "dhcp_probe_full", counts->full);
	if (counts->failed > 0)
		visit(ctx, is6 ? "dhcp6_probe_failed" : "dhcp_probe_failed", counts->failed);
}

static int open_on_link(struct dhcp_probe *probe)
{
	const struct dhcp_probe_config *config = &probe->config;
	struct packet_filter filter;
	probe->link.is6 = config->is6;
	if (config->is6)
		packet_neighbour_filter_replies(true, &filter);
	else
		packet_filter_arp_holders(&filter);
	return packet_neighbour_open(
		&probe->link, config->interface, &filter, config->loop, &probe->poll);
}

static int open_echo(struct dhcp_probe *probe)
{
	const int fd = packet_echo_open(probe->config.interface, probe->config.is6);
	if (fd < 0)
		return fd;
	const int result = uv_poll_init(probe->config.loop, &probe->poll, fd);
	if (result < 0)
		close(fd);
	probe->link.fd = fd;
	return result;
}

int dhcp_probe_open(const struct dhcp_probe_config *config, struct dhcp_probe **ret_probe)
{
	assert(config->loop != NULL && config->interface != NULL);
	assert(config->on_sender != NULL && config->on_verdict != NULL);
	struct dhcp_probe *probe = mem_calloc(1, sizeof *probe);
	probe->config = *config;
	int result = config->is_echo ? open_echo(probe) : open_on_link(probe);
	if (result < 0) {
		free(probe);
		return result;
	}
	probe->config.interface = NULL; /* not ours, and not needed any more */
	uv_timer_init(config->loop, &probe->timer);
	probe->poll.data = probe->timer.data = probe;
	uv_poll_start(&probe->poll, UV_READABLE, on_readable);
	*ret_probe = probe;
	return 0;
}

void dhcp_probe_close(struct dhcp_probe *probe)
{
	if (probe == NULL)
		return;
	uv_poll_stop(&probe->poll);
	handles_close(free, probe, &probe->poll, &probe->timer, NULL);
	packet_close_soon(probe->config.loop, probe->link.fd);
}
