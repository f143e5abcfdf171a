#include "node/dhcp/dhcp_sighting.h"

#include "node/dhcp/dhcp_request.h"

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
		for (size_t i = 0;
			i < request->vendor_class.len && i + 1 < sizeof sighting.vendor_class;
			i++) {
			uint8_t c = request->vendor_class.data[i];
			sighting.vendor_class[i] = (char)(c < ' ' || c >= 0x7f ? '?' : c);
		}
	}
	sighting_note(sightings, &sighting);
	if (!request->is_system && request->stage == DHCP_STAGE_SELECTING)
		sighting_note_ip(
			sightings, request->wanted_ip, request->mac, request->mac_bytes, now_ms);
}

void dhcp_sighting_note(
	struct sightings *sightings, const struct dhcp_effects *effects, uint64_t now_ms)
{
	if (effects->received != NULL)
		note_request(sightings, effects->received, now_ms);
	for (size_t i = 0; i < effects->event_count; i++) {
		const struct event *event = &effects->event[i];

		if (event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK)
			sighting_note_ip(
				sightings, event->ip, event->mac, event->mac_bytes, now_ms);
	}
}
