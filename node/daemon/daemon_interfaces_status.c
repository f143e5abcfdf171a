/* Combines the reports of all interfaces that the node serves. */
#include "node/daemon/daemon_impl.h"

#include "store/model/state_level.h"

struct daemon_interface *daemon_interfaces_find(const struct daemon *daemon, const char *name)
{
	struct daemon_interface *interface = daemon->boot.next;

	while (interface != NULL && strcmp(interface->name, name) != 0)
		interface = interface->next;
	return interface;
}

static void fill_one(const struct daemon_interface *interface, Pxe__PeerStatus *status)
{
	address_fill_status(interface->addresses, status);
	segment_watch_fill_status(interface->segment, status);
	reach_watch_fill_status(interface->reach, status);
	advert_service_fill_status(interface->advert, status);
	if (dhcp6_server_is_failing(interface->dhcp6))
		status->unserved_port6 = DHCP6_SERVER_PORT;
}

uint32_t daemon_interfaces_held_slots(const struct daemon *daemon)
{
	uint32_t slots = 0;

	for (const struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next)
		slots |= address_held_slots(one->addresses);
	return slots;
}

/* Returns the service addresses that the node can own on this interface. */
static uint32_t fill_report(const struct daemon_interface *interface, Pxe__PeerStatus *report)
{
	const struct model *model = replica_model(interface->daemon->replica);

	fill_one(interface, report);
	report->level_max = state_level_max(); /* nodes of 0.8.0 read it */
	/* A service address also receives unicast DHCP requests. */
	if (interface->dhcp4 == NULL && model_subnet_on(model, interface->name, false) != NULL)
		report->conditions |= CONDITION_BIT(NO_INTERFACE);
	report->can_hold =
		report->can_hold && !fitness_is(fitness_of(report->conditions), FITNESS_NO_OWNER);
	return report->can_hold ? ~segment_watch_barred_slots(interface->segment) : 0;
}

void daemon_interfaces_fill_status(struct daemon *daemon, Pxe__PeerStatus *status)
{
	const struct model *model = replica_model(daemon->replica);
	struct model_interfaces all = model_interfaces(model);
	Pxe__PeerStatus reports[MSG_INTERFACES_MAX], *list[MSG_INTERFACES_MAX];
	size_t count = 0;

	fill_one(&daemon->boot, status);
	status->held_slots = daemon_interfaces_held_slots(daemon);
	for (size_t i = 0; i < all.count; i++) {
		const struct daemon_interface *interface =
			daemon_interfaces_find(daemon, all.name[i]);
		Pxe__PeerStatus *report = &reports[i];
		pxe__peer_status__init(report);
		report->interface = (char *)(uintptr_t)all.name[i];
		report->is_boot_interface = strcmp(all.name[i], daemon->boot.name) == 0;
		report->conditions = CONDITION_IF(interface == NULL, NO_INTERFACE);
		uint32_t usable = interface != NULL ? fill_report(interface, report) : 0;
		status->barred_additional_slots |= model_slots_on(model, all.name[i]) & ~usable;
		status->can_hold_additional |= report->can_hold;
		status->behind |= report->behind;
		status->unfiltered |= report->unfiltered;
		if (status->service_mac_lack == PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_NONE)
			status->service_mac_lack = report->service_mac_lack;
		if (interface != NULL || report->is_boot_interface)
			list[count++] = report;
	}
	replica_set_interfaces(daemon->replica, list, count);
}

size_t daemon_interfaces_foreign(void *ctx, struct dhcp4_foreign ret_servers[DHCP4_WATCH_SERVERS])
{
	const struct daemon *daemon = ctx;
	struct dhcp4_foreign heard[DHCP4_WATCH_SERVERS];
	size_t total = 0;

	for (const struct daemon_interface *one = &daemon->boot; one != NULL; one = one->next) {
		size_t count = one->dhcp4 != NULL ? dhcp4_server_foreign(one->dhcp4, heard) : 0;
		for (size_t i = 0; i < count && total < DHCP4_WATCH_SERVERS; i++)
			ret_servers[total++] = heard[i];
	}
	return total;
}
