/* Keeps track of the interface and its addresses, and keeps the nftables tables and the packet sockets in
 * step with the list of service addresses. */
#include "node/failover/service_ip/address_impl.h"

#include "node/events/events_printf.h"
#include "node/failover/service_ip/address_filter.h"
#include "node/log/log.h"
#include "proto/base/text.h"
#include "proto/diag/codes/network.h"
#include "proto/rule/field/https.h"

#include <string.h>

#define ADDRESS_SEARCH_MS  10000u /* somebody may have put one on the machine by hand */
#define ADDRESS_MISSING_MS 1000u  /* between two looks for an interface that is not there */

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
