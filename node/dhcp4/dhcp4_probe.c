#include "node/dhcp4/dhcp4_probe.h"

#include "node/packet/packet_arp.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PROBE_TURN_MAX   256 /* frames read in one turn of the loop, and sent again */
#define PROBE_PUT_OFF_MS 40  /* at most, for that: a second probe needs time for its answer */

/* ---- the table */

/* `place` 0: the oldest. */
static struct dhcp4_probe_slot *slot_at(struct dhcp4_probe_table *table, size_t place)
{
	return &table->slot[(table->first + place) % DHCP4_PROBE_SLOTS];
}

static struct dhcp4_probe_verdict verdict_of(const struct dhcp4_probe_slot *slot, bool in_use)
{
	return (struct dhcp4_probe_verdict){
		.ticket = slot->ticket, .ip = slot->ip, .in_use = in_use};
}

bool dhcp4_probe_table_add(
	struct dhcp4_probe_table *table, uint32_t ip, uint64_t ticket, uint64_t now_ms)
{
	if (table->count == DHCP4_PROBE_SLOTS)
		return false;
	*slot_at(table, table->count++) =
		(struct dhcp4_probe_slot){.ip = ip, .ticket = ticket, .since_ms = now_ms};
	return true;
}

bool dhcp4_probe_table_on_arp(struct dhcp4_probe_table *table, const struct arp_packet *packet,
	const uint8_t mac[ARP_MAC_BYTES], struct dhcp4_probe_verdict *ret_verdict)
{
	for (size_t i = 0; i < table->count; i++) {
		struct dhcp4_probe_slot *slot = slot_at(table, i);
		/* Who only probes the address does not have it: it is another node with the same
		 * question, or the client itself before it takes what it was given. */
		if (slot->has_answer || packet->sender_ip != slot->ip ||
			!arp_shows_conflict(packet, slot->ip, mac))
			continue;
		slot->has_answer = true;
		*ret_verdict = verdict_of(slot, true);
		return true;
	}
	return false;
}

static bool has_waited(struct dhcp4_probe_table *table, size_t place, uint64_t ms, uint64_t now_ms)
{
	return place < table->count && now_ms >= slot_at(table, place)->since_ms + ms;
}

enum dhcp4_probe_due dhcp4_probe_table_step(struct dhcp4_probe_table *table, uint64_t now_ms,
	uint32_t *ret_ip, struct dhcp4_probe_verdict *ret_verdict)
{
	while (has_waited(table, 0, DHCP4_PROBE_SILENCE_MS, now_ms)) {
		const struct dhcp4_probe_slot *slot = slot_at(table, 0);
		table->first = (table->first + 1) % DHCP4_PROBE_SLOTS;
		table->count--;
		table->probed_twice -= table->probed_twice > 0;
		*ret_verdict = verdict_of(slot, false);
		if (!slot->has_answer)
			return DHCP4_PROBE_OVER;
	}
	while (has_waited(table, table->probed_twice, DHCP4_PROBE_AGAIN_MS, now_ms)) {
		const struct dhcp4_probe_slot *slot = slot_at(table, table->probed_twice++);
		*ret_ip = slot->ip;
		if (!slot->has_answer)
			return DHCP4_PROBE_SEND;
	}
	return DHCP4_PROBE_REST;
}

/* ---- the edge */

struct dhcp4_probe {
	struct dhcp4_probe_config config;
	struct packet_arp arp;
	unsigned handles_open;
	uv_poll_t poll;
	uv_timer_t timer;
	uint64_t full;   /* probes not sent: too many at a time */
	uint64_t failed; /* the kernel did not accept the frame */
	struct dhcp4_probe_table table;
};

static bool send_probe(struct dhcp4_probe *probe, uint32_t ip)
{
	struct arp_packet packet = arp_probe(probe->arp.mac, ip);
	if (packet_arp_send(&probe->arp, packet_arp_broadcast, &packet) == 0)
		return true;
	probe->failed++;
	return false;
}

static void on_arp(void *ctx, const struct arp_packet *packet)
{
	struct dhcp4_probe *probe = ctx;
	struct dhcp4_probe_verdict verdict;
	probe->config.on_sender(probe->config.ctx, packet->sender_ip);
	while (dhcp4_probe_table_on_arp(&probe->table, packet, probe->arp.mac, &verdict))
		probe->config.on_verdict(
			probe->config.ctx, verdict.ticket, verdict.ip, packet->sender_mac);
}

/* After a long turn of the loop answers may lie in the socket: they count before silence does. */
static void on_tick(uv_timer_t *timer)
{
	struct dhcp4_probe *probe = timer->data;
	struct dhcp4_probe_verdict verdict;
	uint64_t now_ms = uv_now(probe->config.loop);
	uint32_t ip;
	unsigned sent = 0;
	enum dhcp4_probe_due due;
	packet_arp_receive(&probe->arp, PROBE_TURN_MAX, on_arp, probe);
	while ((due = dhcp4_probe_table_step(&probe->table, now_ms, &ip, &verdict)) !=
		DHCP4_PROBE_REST) {
		if (due != DHCP4_PROBE_SEND) {
			probe->config.on_verdict(
				probe->config.ctx, verdict.ticket, verdict.ip, NULL);
			continue;
		}
		(void)send_probe(probe, ip);
		if (++sent == PROBE_TURN_MAX)
			now_ms -= PROBE_PUT_OFF_MS; /* only those that cannot wait */
	}
	if (sent >= PROBE_TURN_MAX) /* the others in the next turn */
		uv_timer_start(timer, on_tick, 1, DHCP4_PROBE_TICK_MS);
	if (probe->table.count == 0)
		uv_timer_stop(timer);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct dhcp4_probe *probe = poll->data;
	(void)events;
	if (status < 0)
		packet_watch_on(poll, on_readable);
	else
		packet_arp_receive(&probe->arp, PROBE_TURN_MAX, on_arp, probe);
}

bool dhcp4_probe_ask(struct dhcp4_probe *probe, uint32_t ip, uint64_t ticket)
{
	if (probe->table.count == DHCP4_PROBE_SLOTS) {
		probe->full++;
		return false;
	}
	if (!send_probe(probe, ip))
		return false;
	/* Not from the turn's beginning, which may be long ago. */
	(void)dhcp4_probe_table_add(&probe->table, ip, ticket, clock_now_ms());
	if (!uv_is_active((uv_handle_t *)&probe->timer))
		uv_timer_start(&probe->timer, on_tick, DHCP4_PROBE_TICK_MS, DHCP4_PROBE_TICK_MS);
	return true;
}

void dhcp4_probe_follow(
	struct dhcp4_probe *probe, int interface_index, const uint8_t mac[ARP_MAC_BYTES])
{
	if (packet_bind(probe->arp.fd, interface_index, ARP_ETHERTYPE) < 0)
		return;
	probe->arp.interface_index = interface_index;
	memcpy(probe->arp.mac, mac, sizeof probe->arp.mac);
}

void dhcp4_probe_each_counter(const struct dhcp4_probe *probe,
	void (*visit)(void *ctx, const char *name, uint64_t value), void *ctx)
{
	if (probe->full > 0)
		visit(ctx, "dhcp_probe_full", probe->full);
	if (probe->failed > 0)
		visit(ctx, "dhcp_probe_failed", probe->failed);
}

int dhcp4_probe_open(const struct dhcp4_probe_config *config, struct dhcp4_probe **ret_probe)
{
	assert(config->loop != NULL && config->interface != NULL);
	assert(config->on_sender != NULL && config->on_verdict != NULL);
	struct packet_filter filter;
	struct dhcp4_probe *probe = mem_calloc(1, sizeof *probe);
	probe->config = *config;
	packet_filter_arp_holders(&filter);
	int result = packet_arp_open(
		&probe->arp, config->interface, &filter, config->loop, &probe->poll);
	if (result < 0) {
		free(probe);
		return result;
	}
	probe->config.interface = NULL; /* not ours, and not needed any more */
	uv_timer_init(config->loop, &probe->timer);
	probe->poll.data = probe->timer.data = probe;
	probe->handles_open = 2;
	uv_poll_start(&probe->poll, UV_READABLE, on_readable);
	*ret_probe = probe;
	return 0;
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct dhcp4_probe *probe = handle->data;
	if (--probe->handles_open == 0)
		free(probe);
}

void dhcp4_probe_close(struct dhcp4_probe *probe)
{
	if (probe == NULL)
		return;
	uv_poll_stop(&probe->poll);
	uv_close((uv_handle_t *)&probe->poll, on_handle_closed);
	uv_close((uv_handle_t *)&probe->timer, on_handle_closed);
	close(probe->arp.fd);
}
