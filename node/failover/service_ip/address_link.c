/* Keeps track of the interface and its addresses, and keeps the nftables tables and the packet sockets in
 * step with the list of service addresses. */
#include "node/failover/service_ip/address_impl.h"

#include "node/events/events.h"
#include "node/failover/service_ip/address_filter.h"
#include "node/link/packet/packet_neighbour.h"
#include "node/log/log.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/network.h"
#include "proto/host/address_netlink.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/https.h"
#include "store/model/model.h"

#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <string.h>
#include <unistd.h>

#define ADDRESS_SEARCH_MS  10000u /* somebody may have put one on the machine by hand */
#define ADDRESS_MISSING_MS 1000u  /* between two looks for an interface that is not there */

/* ---- does the switch forward frames to this interface?
 * A port that spanning tree blocks has a link, and so has one that receives nothing. A quiet segment
 * looks the same, so the hosts that were heard last are probed, one at a time. They include the
 * machines that have looked up a service address. Unicast IP counts too, but it is read only after a
 * silence, because a download would fill the socket. */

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

/* Call it regularly. Returns the time since the last frame, or UINT64_MAX if there was none since the
 * link came up; 0 if the socket cannot be opened. */
static uint64_t address_traffic_step(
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

/* Sends a request to the next host, if the link is silent and one is due.
 * A request without a sender can look like a conflict (RFC 5227 §2.1.1, RFC 4862 §5.4.3). The owner of
 * a service address is left out, because its reply would count as a claim. */
static void address_traffic_ask(struct address_traffic *traffic, const struct address_link *link,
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

/* ---- the link */

/* Without another serving node, there is no owner that a deaf node could disturb. */
static bool is_only_server(const struct model *model)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX), servers = 0;
	for (size_t i = 0; i < count; i++)
		servers += members[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL;
	return servers <= 1;
}

/* Does a decision of hold.h wait for a frame, or will one soon? */
static bool needs_traffic(const struct address_service *service)
{
	bool lacks_address = false;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++)
		lacks_address |= service->input.place[i].ip_bytes != 0 &&
				 (service->hold.slot[i].state != HOLD_HELD ||
					 service->traffic.heard_ms <= service->hold.old_since_ms);
	return lacks_address &&
	       (service->hold.old_since_ms != 0 || service->silent_ms == UINT64_MAX);
}

static void listen_to_link(struct address_service *service)
{
	const struct model *model = replica_model(service->config.replica);
	const Pxe__Member *self = model_member(model, service->input.self);
	if (!service->link.is_up)
		service->link_since_ms = address_now_ms();
	if (service->neighbour == NULL || is_only_server(model)) {
		service->silent_ms = 0;
		return;
	}
	service->silent_ms =
		address_traffic_step(&service->traffic, &service->link, address_now_ms());
	if (self != NULL && needs_traffic(service))
		address_traffic_ask(&service->traffic, &service->link,
			model_main_ip_on(model, self, service->config.additional), model,
			address_now_ms());
}

void address_link_refresh(struct address_service *service)
{
	struct address_link link = {0};
	if (service->netlink == NULL ||
		(service->missed_ms != 0 &&
			address_now_ms() - service->missed_ms < ADDRESS_MISSING_MS))
		return;
	int result = address_netlink_link(service->netlink, &link);
	service->missed_ms = result < 0 ? address_now_ms() : 0;
	if (link.has_mac && service->neighbour != NULL)
		address_neighbour_set_interface(service->neighbour, link.index, link.mac);
	/* Another interface by the same name has none of our addresses, and its hardware address is
	 * to be announced: as if there had been no link for a moment. */
	if (service->link.index != 0 && link.index != service->link.index)
		link.is_up = false;
	if (link.is_up && !service->link.is_up)
		log_info("%s has a link", service->interface);
	else if (!link.is_up && service->link.is_up)
		log_warn("%s has no link%s%s: this node cannot own service addresses",
			service->interface, result < 0 ? ": " : "",
			result < 0 ? strerror(-result) : "");
	service->link = link;
	listen_to_link(service);
}

/* ---- the list of addresses */

const struct hold_place *address_link_place_of(
	const struct address_service *service, ipaddr ip, unsigned *ret_slot)
{
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		const struct hold_place *place = &service->input.place[i];
		if (place->ip_bytes != 0 && ip_read(place->ip, place->ip_bytes) == ip) {
			*ret_slot = i;
			return place;
		}
	}
	return NULL;
}

/* Only a /32 or /128 on our interface can be ours. Anything else was put there by somebody, and would be
 * answered for whoever is to have the address. */
static void on_found(void *ctx, const struct address_found *found)
{
	struct address_service *service = ctx;
	unsigned slot;
	const struct hold_place *place = address_link_place_of(service, found->ip, &slot);
	if (place == NULL)
		return;
	if (found->is_here && found->prefix_bits == ip_bits(found->ip)) {
		if (service->hold.slot[slot].state == HOLD_ABSENT &&
			(hold_slots(&service->hold) & (1u << slot)) == 0) {
			log_info("%s is configured on %s, but this pxed process did not add it",
				TEXT_IP(found->ip), service->interface);
			hold_on_found(&service->hold, slot, place->ip, place->ip_bytes);
		}
		return;
	}
	if (!service->slot[slot].by_hand)
		events_alarm(service->config.events, CODE_NAME(service_configured), found->ip,
			"%s/%u is configured manually on this node, but it is a service address, "
			"which moves between nodes. Remove it with 'ip addr del' and from the "
			"network configuration; pxed adds it when needed",
			TEXT_IP(found->ip), found->prefix_bits);
	service->slot[slot].by_hand = true;
}

void address_link_search(struct address_service *service)
{
	service->searched_ms = address_now_ms();
	if (service->netlink == NULL)
		return;
	int result = address_netlink_each(service->netlink, on_found, service);
	if (result < 0)
		log_warn("cannot list this host's addresses: %s", strerror(-result));
}

void address_link_set_filter(struct address_service *service)
{
	if (service->lack[0] != '\0')
		return;
	int result = address_filter_set(service->table, service->listed, service->listed_count,
		service->muted, service->config.http_port, service->https_port);
	if (result < 0 && !service->unfiltered)
		log_warn("cannot create the nftables table %s (%s): if pxed crashes, the "
			 "kernel rejects clients for a second, and some of them give up. Check "
			 "that the kernel has nf_tables",
			service->table, strerror(-result));
	if (result == 0 && service->unfiltered)
		log_info("created the nftables table %s", service->table);
	service->unfiltered = result < 0;
	service->filter_handle = address_filter_handle(service->table);
}

static void see_to_filter(struct address_service *service)
{
	if (service->lack[0] != '\0' ||
		(!service->unfiltered &&
			address_filter_handle(service->table) == service->filter_handle))
		return;
	if (!service->unfiltered)
		log_warn("the nftables table %s was removed or replaced, probably by a firewall "
			 "reload; creating it again",
			service->table);
	address_link_set_filter(service);
}

static uint32_t get_muted(const struct address_config *config, const ipaddr *ips, size_t count)
{
	uint32_t muted = 0;
	for (size_t i = 0; i < count && config->is_muted != NULL; i++)
		if (config->is_muted(config->ctx, ips[i]))
			muted |= 1u << i;
	return muted;
}

/* Filter and packet sockets follow the list. */
void address_link_follow_list(struct address_service *service)
{
	ipaddr ips[HOLD_SLOTS_MAX];
	size_t count = 0;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		const struct hold_place *place = &service->input.place[i];
		ipaddr ip = ip_read(place->ip, place->ip_bytes);
		if (ip != 0)
			ips[count++] = ip;
		if (ip != service->slot[i].ip && !service->slot[i].held)
			service->slot[i] = (struct address_slot){.ip = ip};
	}
	uint16_t https_port = https_port_of(model_settings(replica_model(service->config.replica)));
	uint32_t muted = get_muted(&service->config, ips, count);
	bool is_same = count == service->listed_count && muted == service->muted &&
		       (count == 0 || https_port == service->https_port) &&
		       memcmp(ips, service->listed, count * sizeof *ips) == 0;
	if (is_same && (count == 0 || address_now_ms() - service->searched_ms < ADDRESS_SEARCH_MS))
		return;
	address_link_search(service);
	if (is_same) {
		see_to_filter(service);
		return;
	}
	memcpy(service->listed, ips, count * sizeof *ips);
	service->listed_count = count;
	service->https_port = https_port;
	service->muted = muted;
	address_link_set_filter(service);
	if (service->neighbour != NULL &&
		address_neighbour_watch(service->neighbour, ips, count) < 0)
		log_warn("cannot listen for ARP on %s", service->interface);
	/* Once, and only where it matters. */
	if (count > 0 && service->lack[0] != '\0' && !service->lack_told) {
		service->lack_told = true;
		events_alarm(service->config.events, CODE_NAME(service_not_ownable), 0, "%s",
			service->lack);
	}
}

/* Hardware addresses that move with the service addresses. */
void address_link_step_macs(struct address_service *service)
{
	const struct address_macs_input input = {.now_ms = address_now_ms(),
		.additional = service->config.additional,
		.interface_index = service->link.index,
		.has_link = service->link.is_up,
		.ips = service->listed,
		.count = service->listed_count};
	if (service->macs == NULL || service->link.index == 0 ||
		!address_macs_step(service->macs, &input))
		return;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		if (!service->slot[i].held)
			continue;
		address_macs_take(service->macs, service->slot[i].ip);
		address_neighbour_announce(service->neighbour, service->slot[i].ip, false);
	}
}
