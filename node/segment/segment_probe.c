#include "node/segment/segment_probe.h"

#include <assert.h>
#include <string.h>
#include <unistd.h>

#define PROBE_INTERVAL_MS 500u
#define PROBE_MISSING     2u /* unanswered probes; one is always under way */
#define PROBE_DOUBTFUL    4u /* the host no longer counts as answering */
#define PROBE_SILENT      6u
#define PROBE_FRAMES_MAX  512u /* read in one step */
#define ARP_OP_AT         6u   /* in the body */

void segment_probe_fini(struct segment_probe *probe)
{
	if (probe->arp.fd >= 0)
		close(probe->arp.fd);
	probe->arp.fd = -1;
}

static const struct segment_target *target_of(const struct segment_probe *probe, uint32_t ip)
{
	for (size_t i = 0; i < probe->count; i++)
		if (probe->target[i].host.ip == ip)
			return &probe->target[i];
	return NULL;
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

/* An interface that was created again has another index. */
static void follow_link(struct segment_probe *probe, const struct address_link *link)
{
	const struct packet_filter replies = {.count = 4,
		.code = {BPF_STMT(BPF_LD | BPF_H | BPF_ABS, ARP_OP_AT),
			BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARP_REPLY, 0, 1),
			BPF_STMT(BPF_RET | BPF_K, UINT16_MAX), BPF_STMT(BPF_RET | BPF_K, 0)}};

	if (!link->has_mac)
		return;
	if (link->index != probe->arp.interface_index && probe->arp.fd >= 0)
		(void)packet_bind(probe->arp.fd, link->index, ARP_ETHERTYPE);
	else if (link->index != probe->arp.interface_index)
		probe->arp.fd = packet_open(link->index, ARP_ETHERTYPE, &replies);
	probe->arp.interface_index = link->index;
	memcpy(probe->arp.mac, link->mac, ARP_MAC_BYTES);
}

/* Replies to the kernel's own requests arrive too, and may come from a proxy: they count only if
 * the sender is the expected one. A reply to a probe (RFC 5227) may come from any hardware address,
 * as it does from a bond in the mode balance-alb. */
static void on_reply(void *ctx, const struct arp_packet *reply)
{
	struct segment_probe *probe = ctx;

	if (memcmp(reply->target_mac, probe->arp.mac, ARP_MAC_BYTES) != 0)
		return;
	for (size_t i = 0; i < probe->count; i++) {
		struct segment_target *target = &probe->target[i];
		bool is_broadcast = (target->host.mac[0] & 1) != 0;
		if (target->host.ip == reply->sender_ip &&
			(reply->target_ip == 0 || is_broadcast ||
				memcmp(reply->sender_mac, target->host.mac, ARP_MAC_BYTES) == 0)) {
			target->unanswered = 0;
			target->has_answered = true;
		}
	}
}

static void send_request(
	const struct segment_probe *probe, const struct segment_host *host, uint32_t sender_ip)
{
	struct arp_packet request = arp_probe(probe->arp.mac, host->ip);

	request.sender_ip = sender_ip;
	(void)packet_arp_send(&probe->arp, host->mac, &request);
}

void segment_probe_step(struct segment_probe *probe, const struct address_link *link,
	uint32_t own_ip, uint64_t now_ms)
{
	follow_link(probe, link);
	if (probe->arp.fd < 0)
		return;
	packet_arp_receive(&probe->arp, PROBE_FRAMES_MAX, on_reply, probe);
	for (size_t i = 0; i < probe->count; i++) {
		struct segment_target *target = &probe->target[i];
		if (now_ms < target->due_ms)
			continue;
		/* The sender 0.0.0.0 passes a reverse path filter in any subnet, but a switch that
		 * inspects ARP may drop it. */
		send_request(probe, &target->host, 0);
		if (target->unanswered > 0 && own_ip != 0)
			send_request(probe, &target->host, own_ip);
		target->unanswered += target->unanswered < PROBE_SILENT;
		target->due_ms = now_ms + PROBE_INTERVAL_MS;
	}
}

enum segment_contact segment_probe_contact(const struct segment_probe *probe, uint32_t ip)
{
	const struct segment_target *target = target_of(probe, ip);

	if (target != NULL && target->unanswered >= PROBE_SILENT)
		return SEGMENT_SILENT;
	return target != NULL && target->has_answered && target->unanswered < PROBE_DOUBTFUL
		       ? SEGMENT_ANSWERS
		       : SEGMENT_UNKNOWN;
}

bool segment_probe_is_missing(const struct segment_probe *probe, uint32_t ip)
{
	const struct segment_target *target = target_of(probe, ip);

	return target != NULL && target->unanswered >= PROBE_MISSING;
}
