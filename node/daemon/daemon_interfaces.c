/* Serves each additional interface for as long as a subnet names it and the host has it. */
#include "node/daemon/daemon_impl.h"

#include "node/background/background.h"
#include "node/log/log.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "store/model/state_level.h"
#include "store/transport/timer_grid.h"

#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#define FOLLOW_MS 250u
#define RETRY_MS  5000u /* of DHCPv4, whose port may be in use */

/* The interfaces that subnets name, and the index of each on this host; 0: it is not to be served. */
struct wanted {
	struct model_interfaces all;
	unsigned index[MSG_INTERFACES_MAX];
};

/* ---- one interface */

/* An additional interface that is served; NULL: none. */
static struct daemon_interface *daemon_interfaces_find(
	const struct daemon *daemon, const char *name)
{
	struct daemon_interface *interface = daemon->boot.next;

	while (interface != NULL && strcmp(interface->name, name) != 0)
		interface = interface->next;
	return interface;
}

/* It stays listed until its service addresses are gone, so that the status includes them. */
static void close_at(struct daemon_interface **at)
{
	struct daemon_interface *interface = *at;

	daemon_interface_close_addresses(interface);
	*at = interface->next;
	daemon_interface_close_dhcp(interface);
	daemon_interface_close_segment(interface);
	free(interface);
}

/* DHCPv4 follows the address that the node has published. True: something has changed. */
static bool follow_dhcp4(struct daemon_interface *interface)
{
	struct daemon *daemon = interface->daemon;
	const struct model *model = replica_model(daemon->replica);
	uint32_t ip = ip_v4(
		msg_member_ip_on(model_member(model, daemon->conf.id), interface->name, false));
	char error[NODE_CONF_ERROR_BYTES];

	if (!model_ip_is_on(model, ip, interface->name) ||
		!segment_watch_has_address(interface->segment, ip))
		ip = 0;
	bool is_new = ip != interface->ip4;

	if (!is_new && (ip == 0 || interface->dhcp4 != NULL ||
			       uv_now(&daemon->loop) < interface->ip4_retry_ms))
		return false;
	dhcp4_server_close(interface->dhcp4);
	interface->dhcp4 = NULL;
	interface->ip4 = ip;
	interface->ip4_retry_ms = uv_now(&daemon->loop) + RETRY_MS;
	if (ip == 0)
		return true;
	if (dhcp4_server_open(interface->dhcp, ip, &interface->dhcp4, error, sizeof error) == 0)
		log_info("serving DHCP on %s (%s)", interface->name, TEXT_IP4(ip));
	else if (is_new)
		log_warn("cannot serve DHCP: %s", error);
	return is_new || interface->dhcp4 != NULL;
}

static void make_directory(const void *path)
{
	(void)file_make_directories(path, 0700, 0700);
}

static bool open_interface(struct daemon *daemon, const char *name, unsigned index)
{
	struct daemon_interface *interface = mem_calloc(1, sizeof *interface);

	daemon_interface_init(interface, daemon, name);
	interface->index = index;
	/* The files in it only shorten the next start. */
	background_run(make_directory, interface->data_dir, strlen(interface->data_dir) + 1);
	daemon_interface_open_addresses(interface);
	if (daemon_interface_open_segment(interface) < 0 ||
		daemon_interface_open_dhcp(interface, 0) < 0) {
		log_warn("%s", daemon->error);
		close_at(&interface);
		return false;
	}
	interface->next = daemon->boot.next;
	daemon->boot.next = interface;
	return true;
}

/* ---- following the subnets and the host */

/* if_nametoindex() would take milliseconds for each missing interface. False: try again later. */
static bool find_wanted(const struct daemon *daemon, struct wanted *ret_wanted)
{
	*ret_wanted = (struct wanted){.all = model_interfaces(replica_model(daemon->replica))};
	struct if_nameindex *present = ret_wanted->all.count > 0 ? if_nameindex() : NULL;

	if (present == NULL)
		return ret_wanted->all.count == 0;
	for (const struct if_nameindex *one = present; one->if_index != 0; one++)
		for (size_t i = 0; i < ret_wanted->all.count; i++)
			if (strcmp(one->if_name, ret_wanted->all.name[i]) == 0 &&
				strcmp(one->if_name, daemon->boot.name) != 0)
				ret_wanted->index[i] = one->if_index;
	if_freenameindex(present);
	return true;
}

static bool is_wanted(const struct wanted *wanted, const struct daemon_interface *interface)
{
	for (size_t i = 0; i < wanted->all.count; i++)
		if (strcmp(wanted->all.name[i], interface->name) == 0)
			return wanted->index[i] == interface->index;
	return false;
}

/* Makes at most one change, because closing packet sockets blocks for milliseconds each. True: it
 * has made one. */
static bool step(struct daemon *daemon)
{
	struct wanted wanted;

	if (!find_wanted(daemon, &wanted))
		return false;
	for (struct daemon_interface **at = &daemon->boot.next; *at != NULL; at = &(*at)->next) {
		if (!is_wanted(&wanted, *at)) {
			log_info(
				"no longer serving %s: the interface has gone, or no subnet names it",
				(*at)->name);
			close_at(at);
			return true;
		}
		if (follow_dhcp4(*at))
			return true;
	}
	for (size_t i = 0; i < wanted.all.count; i++)
		if (wanted.index[i] != 0 &&
			daemon_interfaces_find(daemon, wanted.all.name[i]) == NULL &&
			open_interface(daemon, wanted.all.name[i], wanted.index[i]))
			return true;
	return false;
}

static void on_timer(uv_timer_t *timer)
{
	timer_grid_align(timer, on_timer);
	if (!step(timer->data))
		return;
	daemon_status_send_now(timer->data);
	uv_update_time(timer->loop);
	uv_timer_start(timer, on_timer, FOLLOW_MS / 10, FOLLOW_MS);
}

int daemon_interfaces_open(struct daemon *daemon)
{
	while (step(daemon))
		continue;
	uv_timer_init(&daemon->loop, &daemon->interfaces_timer);
	daemon->interfaces_timer.data = daemon;
	uv_timer_start(&daemon->interfaces_timer, on_timer, FOLLOW_MS, FOLLOW_MS);
	return 0;
}

void daemon_interfaces_close(struct daemon *daemon)
{
	if (daemon->interfaces_timer.data != NULL)
		uv_timer_stop(&daemon->interfaces_timer);
	while (daemon->boot.next != NULL)
		close_at(&daemon->boot.next);
}

/* ---- the reports of all interfaces, combined */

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
