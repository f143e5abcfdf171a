#include "node/failover/service_ip/address_traffic.h"

#include "node/link/packet/packet_neighbour.h"
#include "proto/msg/msg_settings.h"

#include <net/ethernet.h>
#include <string.h>
#include <unistd.h>

#define QUIET_MS    1300u /* another node, or else the gateway, is heard about once a second */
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
		if (packet_receive(traffic->fd, body, sizeof body, &frame, &more) <= 0)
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
	return traffic->heard_ms == 0 ? UINT64_MAX : now_ms - traffic->heard_ms;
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
