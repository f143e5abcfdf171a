#include "store/compat/model/lookup/lookup_level5.h"

#include "proto/msg/msg_ip.h"
#include "proto/rule/machine/hardware.h"
#include "store/model/lookup/lookup_resolve.h"
#include "store/model/state/internal.h"

void lookup_level5_for_disk(
	const struct model *model, const Pxe__Host *host, struct model_levels *ret_levels)
{
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;
	const Pxe__Machine *machine =
		model_machine_seen(model, host->mac[0].data, host->mac[0].len);
	const Pxe__Subnet *subnet = host->ip.len > 0  ? model_subnet_of(model, msg_ip_get(host->ip))
				    : machine != NULL ? model_subnet(model, machine->subnet)
						      : NULL;
	who.mac = host->mac[0];
	who.uuid = machine != NULL && machine->uuid.len > 0 ? machine->uuid : host->uuid;
	who.has_arch = machine != NULL && machine->has_arch;
	who.arch = who.has_arch ? machine->arch : 0;
	model_levels_of_machine(model, subnet, &who, machine, 0, ret_levels);
}

void lookup_level5_for_erasure(const struct model *model, const Pxe__Host *host,
	ProtobufCBinaryData mac, struct model_levels *ret_levels)
{
	const Pxe__Machine *machine =
		mac.len > 0 ? model_machine_seen(model, mac.data, mac.len) : NULL;
	const Pxe__Subnet *subnet = host->ip.len > 0  ? model_subnet_of(model, msg_ip_get(host->ip))
				    : machine != NULL ? model_subnet(model, machine->subnet)
						      : NULL;
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;

	who.mac = mac;
	who.uuid = host->uuid;
	if (host->n_client_id > 0)
		who.client_id = host->client_id[0];
	if (host->n_circuit_id > 0)
		who.circuit_id = host->circuit_id[0];
	who.has_arch = machine != NULL && machine->has_arch;
	who.arch = who.has_arch ? machine->arch : 0;
	model_levels_of_machine(model, subnet, &who, machine, 0, ret_levels);
}

/* Names change with the disks that are present, so they do not count. The size decides if the serial
 * number cannot: virtual disks may have none, and the volumes of a RAID controller may share one. */
static bool is_instead_of_planned(const struct model *model, const Pxe__Disk *planned,
	const Pxe__Disk *asked, const Pxe__Disk *known)
{
	if (asked->serial[0] != '\0' && strcmp(asked->serial, planned->serial) != 0)
		return strcmp(asked->serial, known->serial) == 0;
	return state_level_is(model, STATE_LEVEL_READY_HOSTS) && asked->bytes != 0 &&
	       asked->bytes != planned->bytes && asked->bytes == known->bytes &&
	       (asked->serial[0] == '\0' || strcmp(asked->serial, known->serial) == 0);
}

/* A disk that the inventory does not have may be a replacement for the planned one. */
bool lookup_level6_spares_disk(
	const struct model *model, const Pxe__Once *once, const Pxe__BootPermit *permit)
{
	const Pxe__Host *host = model_host(model, once->host);

	if (once->planned_disk == NULL || state_level_is(model, STATE_LEVEL_TARGETS))
		return false;
	for (size_t i = 0; i <= host->n_mac; i++) {
		const ProtobufCBinaryData mac = i < host->n_mac ? host->mac[i] : permit->mac;
		const Pxe__Hardware *hardware =
			hardware_trusted(model_machine_seen(model, mac.data, mac.len), true);

		for (size_t k = 0; hardware != NULL && k < hardware->n_disks; k++)
			if (is_instead_of_planned(
				    model, once->planned_disk, permit->disk, hardware->disks[k]))
				return true;
	}
	return false;
}
