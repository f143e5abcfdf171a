/* What other hosts say about service addresses: passes claims to hold.h, and raises alarms. */
#include "node/failover/service_ip/address_impl.h"

#include "node/events/events.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/network.h"
#include "proto/msg/service_mac.h"

#include <string.h>

#define ADDRESS_YOUNG_MS  3000u  /* so old, this process knows the members' hardware addresses */
#define ADDRESS_DENIED_MS 10000u /* a member that answers for so long does not let go of it */

static enum hold_sender sender_of(
	const struct address_service *service, const uint8_t mac[ARP_MAC_BYTES])
{
	struct replica_view view;
	if (service_mac_is_one(model_settings(replica_model(service->config.replica)), mac))
		return HOLD_FROM_NODE;
	replica_get_view(service->config.replica, &view);
	for (unsigned i = 0; i < view.member_count; i++) {
		const ProtobufCBinaryData *link =
			&replica_status_on(&view.member[i], service->config.additional)->link_mac;
		if (link->len == ARP_MAC_BYTES && memcmp(link->data, mac, ARP_MAC_BYTES) == 0)
			return HOLD_FROM_NODE;
	}
	return address_now_ms() - service->opened_ms < ADDRESS_YOUNG_MS ? HOLD_FROM_UNKNOWN
									: HOLD_FROM_FOREIGN_HOST;
}

void address_conflict_on_claim(void *ctx, ipaddr ip, const uint8_t mac[ARP_MAC_BYTES])
{
	struct address_service *service = ctx;
	uint8_t bytes[IP_BYTES_MAX];
	size_t size = ip_write(ip, bytes);
	unsigned slot;
	if (address_link_place_of(service, ip, &slot) == NULL)
		return;
	memcpy(service->slot[slot].claimed_by, mac, ARP_MAC_BYTES);
	enum hold_sender sender = memcmp(service->slot[slot].rival, mac, ARP_MAC_BYTES) == 0
					  ? HOLD_FROM_NODE
					  : sender_of(service, mac);
	hold_on_arp(&service->hold, bytes, size, sender, address_now_ms());
}

bool address_conflict_on_probe(struct address_service *service, ipaddr ip,
	const uint8_t mac[ARP_MAC_BYTES], const struct hold_claim *claim)
{
	uint8_t bytes[IP_BYTES_MAX];
	size_t size = ip_write(ip, bytes);
	unsigned slot;
	/* A probe without a claim comes from another host, or from a tool such as pxectl doctor. */
	if (claim == NULL || address_link_place_of(service, ip, &slot) == NULL)
		return false;
	if (claim->holding)
		memcpy(service->slot[slot].rival, mac, ARP_MAC_BYTES);
	hold_on_probe(&service->hold, bytes, size, *claim, address_now_ms());
	return service->hold.slot[slot].state == HOLD_HELD && service->hold.slot[slot].outranked;
}

void address_conflict_report(struct address_service *service, unsigned slot, ipaddr ip)
{
	events_alarm(service->config.events, CODE_NAME(address_conflict), ip,
		"address conflict: %s is used by %s, which is not a node; %s. Give that device "
		"another address, or remove this one from the service addresses (pxectl cluster "
		"set service=...)",
		TEXT_IP(ip), TEXT_MAC(service->slot[slot].claimed_by),
		service->slot[slot].held ? "machines may reach it instead of this node"
					 : "this node waits until it is free");
}

/* Reports a member that keeps claiming the address. */
void address_conflict_watch(struct address_service *service, unsigned number)
{
	struct address_slot *slot = &service->slot[number];
	const struct hold_slot *hold = &service->hold.slot[number];
	if (hold->state != HOLD_PROBING || hold_is_behind(&service->hold, address_now_ms())) {
		slot->probing_since_ms = 0;
		slot->denied = slot->denied && hold->state != HOLD_HELD;
		return;
	}
	if (slot->probing_since_ms == 0)
		slot->probing_since_ms = address_now_ms();
	if (hold->conflict || slot->denied ||
		address_now_ms() - slot->probing_since_ms < ADDRESS_DENIED_MS ||
		service->input.fresh_age_ms > HOLD_FRESH_MS)
		return;
	slot->denied = true;
	events_alarm(service->config.events, CODE_NAME(service_unanswered), slot->ip,
		"%s is still used by the node with MAC address %s, which should have released it. "
		"Check whether that node receives frames from this one",
		TEXT_IP(slot->ip), TEXT_MAC(slot->claimed_by));
}
