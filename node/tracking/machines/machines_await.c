#include "node/tracking/machines/machines_await.h"

#include "node/link/observed/sighting.h"
#include "node/tracking/machines/machines_who.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_facts.h"
#include "store/model/state/levels.h"

#include <stdio.h>
#include <string.h>

/* The threads read the disk, which may not have the record yet. */
static void note_record(
	struct sightings *sightings, const Pxe__Machine *machine, struct sighting *sighting)
{
	sighting->arch = machine->has_arch ? (uint16_t)machine->arch : UINT16_MAX;
	sighting->has_uuid = machine->uuid.len == sizeof sighting->uuid;
	if (sighting->has_uuid)
		memcpy(sighting->uuid, machine->uuid.data, sizeof sighting->uuid);
	snprintf(
		sighting->vendor_class, sizeof sighting->vendor_class, "%s", machine->vendor_class);
	sighting_note(sightings, sighting);
}

static bool find_machine(const struct machines_config *config, const struct content_claim *claim)
{
	const struct model *model = replica_model(config->replica);
	struct sightings *sightings = observed_sightings(config->observed);
	struct sighting found = {
		.at_ms = replica_now_ms(config->replica), .mac_bytes = claim->mac_bytes};
	struct sighting known;

	memcpy(found.mac, claim->mac, sizeof found.mac);
	if (found.mac_bytes == 0 && machines_mac_of_ip(model, config->observed, claim->ip,
					    found.at_ms, found.mac, &found.mac_bytes))
		sighting_note_ip(sightings, claim->ip, found.mac, found.mac_bytes, found.at_ms);
	if (found.mac_bytes == 0)
		return false;
	if (sighting_of_mac(sightings, found.mac, found.mac_bytes, &known))
		return true;
	const Pxe__Machine *machine = model_machine_reported(model, found.mac, found.mac_bytes);

	if (machine != NULL)
		note_record(sightings, machine, &found);
	return machine != NULL;
}

static void note_unknown(const struct machines_config *config, ipaddr ip)
{
	sighting_note_ip(
		observed_sightings(config->observed), ip, NULL, 0, replica_now_ms(config->replica));
}

bool machines_await_begin(const struct machines_config *config, const struct content_claim *claim)
{
	const struct model *model = replica_model(config->replica);
	ipaddr ip = claim->ip;

	if (ip_is6(ip) ||
		model_dhcp_mode(model, model_subnet_of(model, ip)) != PXE__DHCP_MODE__DHCP_ON ||
		model_host_of_ip(model, ip) != NULL || model_is_pool_ip(model, ip))
		return true;
	note_unknown(config, ip);
	return false;
}

bool machines_await_is_over(
	const struct machines_config *config, const struct content_claim *claim, bool is_late)
{
	struct replica_view view;

	if (find_machine(config, claim))
		return true;
	if (!is_late)
		return false;
	replica_get_view(config->replica, &view);
	if (view.has_quorum)
		note_unknown(config, claim->ip);
	return true;
}
