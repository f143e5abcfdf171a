#include "node/failover/service_ip/address_traffic.h"

#include "node/link/packet/packet_neighbour.h"
#include "proto/base/array.h"
#include "proto/msg/msg_settings.h"

#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <string.h>
#include <unistd.h>

#define QUIET_MS    1300u /* another node, or else the gateway, is heard about once a second */
#define UNICAST_MS  500u  /* of silence, after which unicast IP is read */
#define PROBE_MS    250u
#define FRAMES_MAX  64u   /* read in one step */
#define QUEUE_BYTES 16384 /* the kernel drops the rest of a flood early */

static void follow_link(struct address_traffic *traffic, int interface_index)
{
	const int queue_bytes = QUEUE_BYTES;
	struct packet_filter filter;

	if (interface_index == 0 || interface_index == traffic->interface_index)
		return;
	traffic->interface_index = interface_index;
	if (traffic->fd >= 0) {
		(void)packet_bind(traffic->fd, interface_index, ETHERTYPE_IP);
		return;
	}
	packet_filter_forwarded(&filter);
	traffic->fd = packet_open(interface_index, ETHERTYPE_IP, &filter);
	if (traffic->fd >= 0)
		(void)setsockopt(
			traffic->fd, SOL_SOCKET, SO_RCVBUF, &queue_bytes, sizeof queue_bytes);
}

#define LOAD(field)              BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + (field)))
#define IF_EQUAL(value, yes, no) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, yes, no)
#define VLAN_ID_MASK             0x0fff

/* A frame to a virtual MAC address is PACKET_OTHERHOST. */
static void set_filter(struct address_traffic *traffic, bool reads_unicast)
{
	static const struct sock_filter unicast[] = {
		LOAD(SKF_AD_PKTTYPE),
		IF_EQUAL(PACKET_OUTGOING, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
		IF_EQUAL(PACKET_HOST, 1, 0),
		IF_EQUAL(PACKET_OTHERHOST, 0, 8),
		LOAD(SKF_AD_PROTOCOL),
		IF_EQUAL(ETHERTYPE_IP, 1, 0),
		IF_EQUAL(ETHERTYPE_IPV6, 0, 5),
		LOAD(SKF_AD_VLAN_TAG_PRESENT),
		IF_EQUAL(0, 2, 0),
		LOAD(SKF_AD_VLAN_TAG),
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, VLAN_ID_MASK, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, NEIGHBOUR_BYTES_MAX),
	};
	struct sock_filter code[ARRAY_COUNT(unicast) + PACKET_FILTER_MAX];
	const size_t first = reads_unicast ? ARRAY_COUNT(unicast) : 0;
	struct packet_filter others;

	packet_filter_forwarded(&others);
	memcpy(code, unicast, sizeof unicast);
	memcpy(code + first, others.code, others.count * sizeof *code);
	const struct sock_fprog program = {(unsigned short)(first + others.count), code};

	if (setsockopt(traffic->fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0)
		traffic->reads_unicast = reads_unicast;
}

static void remember(struct address_traffic *traffic, const struct neighbour_message *message)
{
	struct address_traffic_host *host = traffic->host;
	size_t at = 0;

	while (at < ADDRESS_TRAFFIC_HOSTS - 1 && host[at].ip != message->sender_ip)
		at++;
	memmove(host + 1, host, at * sizeof *host);
	host->ip = message->sender_ip;
	memcpy(host->mac, message->sender_mac, sizeof host->mac);
}

static void receive(struct address_traffic *traffic, uint64_t now_ms)
{
	uint8_t body[NEIGHBOUR_BYTES_MAX];
	struct neighbour_message message;
	struct packet_frame frame;
	bool more = true;

	for (unsigned i = 0; i < FRAMES_MAX && more; i++) {
		int result = packet_receive(traffic->fd, body, sizeof body, &frame, &more);
		if (result == 0 && more && traffic->reads_unicast) /* to another MAC address */
			traffic->heard_ms = now_ms;
		if (result <= 0)
			continue;
		traffic->heard_ms = frame.age_ms < now_ms ? now_ms - frame.age_ms : 1;
		traffic->next = 0;
		if ((neighbour_decode(false, body, frame.bytes, frame.mac, &message) ||
			    neighbour_decode(true, body, frame.bytes, frame.mac, &message)) &&
			message.sender_ip != 0)
			remember(traffic, &message);
	}
}

uint64_t address_traffic_step(
	struct address_traffic *traffic, const struct address_link *link, uint64_t now_ms)
{
	follow_link(traffic, link->index);
	if (traffic->fd < 0)
		return 0;
	receive(traffic, now_ms);
	if (!link->is_up)
		traffic->heard_ms = 0;
	const uint64_t silent_ms = traffic->heard_ms == 0 ? UINT64_MAX : now_ms - traffic->heard_ms;

	if (traffic->reads_unicast != (silent_ms >= UNICAST_MS))
		set_filter(traffic, !traffic->reads_unicast);
	return silent_ms;
}

/* A request without a sender can look like a conflict (RFC 5227 §2.1.1, RFC 4862 §5.4.3). The owner of
 * a service address is left out, because its reply would count as a claim. */
void address_traffic_ask(struct address_traffic *traffic, const struct address_link *link,
	ipaddr own_ip, const struct model *model, uint64_t now_ms)
{
	if (traffic->fd < 0 || !link->is_up || now_ms - traffic->heard_ms < QUIET_MS ||
		now_ms - traffic->probed_ms < PROBE_MS)
		return;
	for (unsigned i = 0; i < ADDRESS_TRAFFIC_HOSTS; i++) {
		const struct address_traffic_host *host = &traffic->host[traffic->next];
		const struct packet_neighbour socket = {
			.is6 = ip_is6(host->ip), .fd = traffic->fd, .interface_index = link->index};
		struct neighbour_message request = neighbour_probe(link->mac, host->ip);

		traffic->next = (traffic->next + 1) % ADDRESS_TRAFFIC_HOSTS;
		if (host->ip == 0 || msg_is_service_ip(model_settings(model), host->ip))
			continue;
		request.sender_ip = socket.is6       ? ip6_link_local(link->mac)
				    : ip_is6(own_ip) ? 0
						     : own_ip;
		(void)packet_neighbour_send(&socket, host->mac, &request);
		traffic->probed_ms = now_ms;
		return;
	}
}

void address_traffic_fini(struct address_traffic *traffic)
{
	if (traffic->fd >= 0)
		close(traffic->fd);
	traffic->fd = -1;
}
