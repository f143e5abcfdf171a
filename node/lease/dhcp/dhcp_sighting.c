#include "node/lease/dhcp/dhcp_sighting.h"

#include "node/lease/dhcp/protocol/dhcp_request.h"

#include <string.h>

static void note_request(
	struct sightings *sightings, const struct dhcp_request *request, uint64_t now_ms)
{
	struct sighting sighting = {.at_ms = now_ms,
		.mac_bytes = request->mac_bytes,
		.is_ipxe = request->is_ipxe,
		.arch = UINT16_MAX};

	memcpy(sighting.mac, request->mac, request->mac_bytes);
	if (!request->is_system) {
		sighting.arch = request->arch;
		sighting.has_uuid = request->has_uuid;
		memcpy(sighting.uuid, request->uuid, sizeof sighting.uuid);
	}
	for (size_t i = 0; i < request->vendor_class.len && i + 1 < sizeof sighting.vendor_class;
		i++) {
		uint8_t c = request->vendor_class.data[i];
		sighting.vendor_class[i] = (char)(c < ' ' || c >= 0x7f ? '?' : c);
	}
	sighting_note(sightings, &sighting);
	if (!request->is_system && request->stage == DHCP_STAGE_SELECTING)
		sighting_note_ip(
			sightings, request->wanted_ip, request->mac, request->mac_bytes, now_ms);
}

/* Another device may be using the address. */
static void forget_ip(struct sightings *sightings, ipaddr ip, const uint8_t *mac, size_t mac_bytes,
	uint64_t now_ms)
{
	struct sighting known;

	if (sighting_of_ip(sightings, ip, &known) && known.mac_bytes == mac_bytes &&
		memcmp(known.mac, mac, mac_bytes) == 0)
		sighting_note_ip(sightings, ip, NULL, 0, now_ms);
}

void dhcp_sighting_note(
	struct sightings *sightings, const struct dhcp_effects *effects, uint64_t now_ms)
{
	const struct dhcp_request *request = effects->received;

	if (request != NULL)
		note_request(sightings, request, now_ms);
	if (effects->identifiers != NULL)
		sighting_note_identifiers(sightings, effects->identifiers);
	/* UEFI firmware releases an IPv6 address that it continues to use. */
	if (request != NULL && (request->stage == DHCP_STAGE_DECLINE ||
				       (request->stage == DHCP_STAGE_RELEASE && !request->is6)))
		forget_ip(sightings, request->wanted_ip, request->mac, request->mac_bytes, now_ms);
	for (size_t i = 0; i < effects->event_count; i++) {
		const struct event *event = &effects->event[i];

		if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK)
			sighting_note_ip(
				sightings, event->ip, event->mac, event->mac_bytes, now_ms);
		else if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_NAK)
			forget_ip(sightings, event->ip, event->mac, event->mac_bytes, now_ms);
	}
}
