#include "node/failover/segment/segment_probe.h"

#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/wire/packet/ip6.h"

#include <assert.h>
#include <string.h>
#include <unistd.h>

#define PROBE_RETRY_MS   500u
#define PROBE_STEADY_MS  1100u /* while it answers, or is silent */
#define PROBE_RARE_MS    5000u
#define PROBE_DELAY_MS   1200u /* at most, while the interface sends other ARP packets */
#define PROBE_BUSY_ARP   3u    /* packets in the last second */
#define PROBE_MISSING    2u    /* unanswered probes; one is always under way */
#define PROBE_ANONYMOUS  3u    /* a neighbour that never answered is probed without a sender */
#define PROBE_DOUBTFUL   4u    /* the host no longer counts as answering */
#define PROBE_SILENT     6u
#define PROBE_FRAMES_MAX 512u /* read in one step */

void segment_probe_init(struct segment_probe *probe)
{
	*probe = (struct segment_probe){.socket = {{.fd = -1}, {.is6 = true, .fd = -1}}};
}

void segment_probe_fini(struct segment_probe *probe)
{
	for (size_t i = 0; i < ARRAY_COUNT(probe->socket); i++)
		if (probe->socket[i].fd >= 0)
			close(probe->socket[i].fd);
	segment_probe_init(probe);
}

static const struct segment_target *target_of(const struct segment_probe *probe, ipaddr ip)
{
	return ARRAY_FIND_BY(probe->target, probe->count, host.ip, ip);
}

void segment_probe_set_hosts(
	struct segment_probe *probe, const struct segment_host *hosts, size_t count)
{
	struct segment_target next[SEGMENT_PROBE_HOSTS_MAX];

	assert(count <= SEGMENT_PROBE_HOSTS_MAX);
	for (size_t i = 0; i < count; i++) {
		const struct segment_target *known = target_of(probe, hosts[i].ip);
		next[i] = known != NULL ? *known : (struct segment_target){0};
		next[i].host = hosts[i];
	}
	memcpy(probe->target, next, count * sizeof *next);
	probe->count = count;
}

/* A socket that cannot be opened is tried again only for another interface. */
static void follow_link(struct packet_neighbour *socket, const struct address_link *link)
{
	struct packet_filter replies;

	if (!link->has_mac)
		return;
	if (socket->fd < 0 && link->index != socket->interface_index) {
		packet_neighbour_filter_replies(socket->is6, &replies);
		socket->fd = packet_open(link->index, neighbour_ethertype(socket->is6), &replies);
		socket->interface_index = link->index;
	}
	packet_neighbour_follow(socket, link->index, link->mac);
}

/* Replies to the kernel's own requests arrive too, and may come from a proxy: they count only if
 * the sender is the expected one. A reply to an ARP probe (RFC 5227) may come from any hardware
 * address, as it does from a bond in the mode balance-alb. */
static void on_reply(void *ctx, const struct neighbour_message *reply)
{
	struct segment_probe *probe = ctx;
	bool is_arp = !ip_is6(reply->sender_ip);

	if (is_arp && memcmp(reply->tag, probe->socket[0].mac, ARP_MAC_BYTES) != 0)
		return;
	for (size_t i = 0; i < probe->count; i++) {
		struct segment_target *target = &probe->target[i];
		if (target->host.ip != reply->sender_ip)
			continue;
		const bool is_to_probe = is_arp && reply->target_ip == 0;
		const bool is_expected =
			!target->host.has_mac ||
			memcmp(reply->sender_mac, target->host.mac, ARP_MAC_BYTES) == 0;

		target->needs_no_sender = is_to_probe || !is_expected;
		if (is_to_probe || is_expected) {
			target->unanswered = 0;
			target->has_answered = true;
		}
	}
}

static void send_request(
	const struct packet_neighbour *socket, const struct segment_host *host, ipaddr sender_ip)
{
	struct neighbour_message request = neighbour_probe(socket->mac, host->ip);

	request.sender_ip = sender_ip;
	(void)packet_neighbour_send(socket, host->has_mac ? host->mac : NULL, &request);
}

/* An ARP request without a sender passes a reverse path filter in any subnet, but a switch that
 * inspects ARP may drop it. A host that is just configuring the address also takes it for a conflict
 * (RFC 5227 §2.1.1), so a neighbour gets one only if the ordinary request has not worked for it.
 * IPv6 uses a link-local sender instead: a solicitation without one makes the target give up an
 * address that is still tentative (RFC 4862 §5.4.3). */
static void send_requests(
	const struct packet_neighbour *socket, const struct segment_target *target, ipaddr own_ip)
{
	const bool is_neighbour = !socket->is6 && target->host.is_in_own_subnet && own_ip != 0;

	if (!is_neighbour || target->needs_no_sender ||
		(!target->has_answered && target->unanswered >= PROBE_ANONYMOUS))
		send_request(socket, &target->host, socket->is6 ? ip6_link_local(socket->mac) : 0);
	if (is_neighbour ||
		(target->unanswered > 0 && own_ip != 0 && ip_same_family(own_ip, target->host.ip)))
		send_request(socket, &target->host, own_ip);
}

static uint64_t interval_ms(const struct segment_target *target)
{
	if (target->unanswered == 0 && target->host.sends_beacons)
		return PROBE_RARE_MS;
	return target->unanswered % PROBE_SILENT == 0 ? PROBE_STEADY_MS : PROBE_RETRY_MS;
}

/* A routine probe of a node, and the reply that it causes, can wait until service addresses have
 * moved. A repeated probe cannot, nor can that of a router, whose reply may allow a takeover. */
static bool postpone(
	struct segment_target *target, const struct packet_neighbour *socket, uint64_t now_ms)
{
	if (target->due_since_ms == 0)
		target->due_since_ms = now_ms;
	return !socket->is6 && target->host.has_mac && target->unanswered == 0 &&
	       now_ms - target->due_since_ms < PROBE_DELAY_MS &&
	       packet_neighbour_recent_arp(socket->interface_index) >= PROBE_BUSY_ARP;
}

void segment_probe_step(struct segment_probe *probe, const struct address_link *link, ipaddr own_ip,
	uint64_t now_ms)
{
	for (size_t i = 0; i < ARRAY_COUNT(probe->socket); i++)
		if (probe->socket[i].fd >= 0)
			packet_neighbour_receive(
				&probe->socket[i], PROBE_FRAMES_MAX, on_reply, probe);
	for (size_t i = 0; i < probe->count; i++) {
		struct segment_target *target = &probe->target[i];
		struct packet_neighbour *socket = &probe->socket[ip_is6(target->host.ip)];
		follow_link(socket, link);
		if (socket->fd < 0 || now_ms - target->probed_ms < interval_ms(target) ||
			postpone(target, socket, now_ms))
			continue;
		target->due_since_ms = 0;
		send_requests(socket, target, own_ip);
		target->unanswered += target->unanswered < PROBE_SILENT;
		target->probed_ms = now_ms;
	}
}

enum segment_contact segment_probe_contact(const struct segment_probe *probe, ipaddr ip)
{
	const struct segment_target *target = target_of(probe, ip);

	if (target != NULL && target->unanswered >= PROBE_SILENT)
		return SEGMENT_SILENT;
	return target != NULL && target->has_answered && target->unanswered < PROBE_DOUBTFUL
		       ? SEGMENT_ANSWERS
		       : SEGMENT_UNKNOWN;
}

bool segment_probe_is_missing(const struct segment_probe *probe, ipaddr ip)
{
	const struct segment_target *target = target_of(probe, ip);

	return target != NULL && target->unanswered >= PROBE_MISSING;
}
