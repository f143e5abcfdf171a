#include "store/replica/replica_interfaces.h"

#include <stdio.h>

static const Pxe__PeerStatus empty = PXE__PEER_STATUS__INIT;

static void copy(struct replica_interface *item, const Pxe__PeerStatus *report)
{
	item->status = *report;
	item->status.base = empty.base;
	item->status.version = item->status.ended = empty.version;
	item->status.digest_sha256 = item->status.link_mac = empty.link_mac;
	item->status.unheard = item->status.lossy = NULL;
	item->status.n_unheard = item->status.n_lossy = 0;
	snprintf(item->name, sizeof item->name, "%s", report->interface);
	item->status.interface = item->name;
	if (report->link_mac.len == sizeof item->mac) {
		memcpy(item->mac, report->link_mac.data, sizeof item->mac);
		item->status.link_mac = (ProtobufCBinaryData){sizeof item->mac, item->mac};
	}
}

void replica_interfaces_set(
	struct replica_interfaces *interfaces, Pxe__PeerStatus *const *reports, size_t count)
{
	interfaces->count = count < MSG_INTERFACES_MAX ? count : MSG_INTERFACES_MAX;
	for (size_t i = 0; i < interfaces->count; i++) {
		copy(&interfaces->item[i], reports[i]);
		interfaces->list[i] = &interfaces->item[i].status;
	}
}

const Pxe__PeerStatus *replica_interfaces_find(
	const struct replica_interfaces *interfaces, const char *name)
{
	for (size_t i = 0; interfaces != NULL && i < interfaces->count; i++)
		if (strcmp(interfaces->item[i].name, name) == 0)
			return &interfaces->item[i].status;
	return &empty;
}

struct fitness replica_interfaces_fitness(
	const struct replica_interfaces *interfaces, const char *name, struct fitness boot)
{
	if (name[0] == '\0')
		return boot;
	const Pxe__PeerStatus *report = replica_interfaces_find(interfaces, name);

	return fitness_of((boot.conditions & CONDITIONS_OF_NODE) |
			  (report != &empty ? report->conditions : CONDITION_BIT(NO_INTERFACE)));
}
