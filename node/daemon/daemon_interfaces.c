/* Serves each additional interface for as long as a subnet names it and the host has it. */
#include "node/daemon/daemon_impl.h"

#include "node/background/background.h"
#include "node/log/log.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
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
	daemon_status_send(timer->data);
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
