/* The parts that a serving node runs once for each interface.
 *
 * Edge; loop thread only. daemon_parts.c opens and closes those of the boot interface between the
 * other parts. daemon_interfaces.c does so for additional interfaces, as they come and go.
 */
#include "node/daemon/daemon_impl.h"
#include "proto/base/strbuf.h"

#include <stdio.h>
#include <string.h>

void daemon_interface_init(
	struct daemon_interface *interface, struct daemon *daemon, const char *additional)
{
	bool is_boot = additional[0] == '\0';

	*interface = (struct daemon_interface){
		.daemon = daemon, .name = is_boot ? daemon->conf.interface : interface->additional};
	snprintf(interface->additional, sizeof interface->additional, "%s", additional);
	struct strbuf path = strbuf_over(interface->data_dir, sizeof interface->data_dir);

	strbuf_printf(
		&path, "%s%s%s", daemon->conf.data_dir, is_boot ? "" : "/interfaces/", additional);
}

/* ---- service addresses */

static bool prepare_address(void *ctx, ipaddr ip)
{
	const struct daemon *daemon = ctx;

	return takeover_prepare(daemon->takeover, ip);
}

static bool is_muted(void *ctx, ipaddr ip)
{
	const struct daemon *daemon = ctx;

	return address_tickle_is_muted(daemon->tickle, ip);
}

/* This node has acquired a service address. */
static void on_held(void *ctx, ipaddr ip)
{
	struct daemon *daemon = ctx;

	/* A stale connection would block a client that reconnects from the same port. */
	if (daemon->nfs != NULL)
		nfs_server_leave(daemon->nfs, ip);
	tftp_server_on_held(daemon->tftp, ip);
	takeover_on_held(daemon->takeover, ip); /* first, to see the replies to the tickles too */
	address_tickle_on_held(daemon->tickle, ip);
}

static bool on_left(void *ctx, ipaddr ip, bool moved)
{
	const struct daemon *daemon = ctx;

	tftp_server_on_left(daemon->tftp, ip);
	takeover_on_left(daemon->takeover, ip, moved);
	const bool has_clients = address_tickle_on_left(daemon->tickle, ip);

	if (moved && daemon->http != NULL)
		http_server_leave(daemon->http, ip);
	if (moved && daemon->nfs != NULL)
		nfs_server_leave(daemon->nfs, ip);
	return has_clients;
}

void daemon_interface_open_addresses(struct daemon_interface *interface)
{
	struct daemon *daemon = interface->daemon;
	const struct address_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.interface = interface->name,
		.additional = interface->additional,
		.data_dir = interface->data_dir,
		.http_port = daemon->conf.http_port,
		.ctx = daemon,
		.prepare = prepare_address,
		.on_held = on_held,
		.on_left = on_left,
		.is_muted = is_muted,
		.on_change = daemon_status_send};

	interface->addresses = address_open(&config);
}

void daemon_interface_close_addresses(struct daemon_interface *interface)
{
	if (interface->addresses == NULL)
		return;
	interface->daemon->closed.addresses_taken += address_taken(interface->addresses);
	address_close(interface->addresses);
	interface->addresses = NULL;
}

/* ---- the segment and its router advertisements */

static void bar_addresses(const struct daemon_interface *interface)
{
	if (interface->addresses == NULL) /* it is closing */
		return;
	address_set_barred(interface->addresses, segment_watch_barred_slots(interface->segment));
}

static void on_segment(void *ctx)
{
	const struct daemon_interface *interface = ctx;

	bar_addresses(interface);
	daemon_status_send(interface->daemon);
}

static bool hears_beacons(void *ctx, uint64_t member)
{
	const struct daemon_interface *interface = ctx;

	return reach_watch_hears(interface->reach, member);
}

int daemon_interface_open_segment(struct daemon_interface *interface)
{
	struct daemon *daemon = interface->daemon;
	const struct segment_watch_config config = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.interface = interface->name,
		.additional = interface->additional,
		.data_dir = interface->data_dir,
		.ctx = interface,
		.hears_beacons = hears_beacons,
		.on_change = on_segment};
	const struct reach_watch_config reach = {.loop = &daemon->loop,
		.replica = daemon->replica,
		.events = daemon->events,
		.interface = interface->name,
		.additional = interface->additional,
		.tftp_port = daemon->conf.tftp_port,
		.busy = &daemon->busy,
		.http_port = daemon->conf.http_port,
		.ctx = interface,
		.on_change = on_segment};
	int rc = reach_watch_open(&reach, &interface->reach);

	if (rc == 0)
		rc = segment_watch_open(&config, &interface->segment);
	if (rc < 0)
		return error_set(rc, daemon->error, sizeof daemon->error,
			"cannot monitor interface %s: %s", interface->name, strerror(-rc));
	bar_addresses(interface);
	interface->advert = advert_service_new(&daemon->loop, daemon->replica, interface->name,
		interface->additional, interface->data_dir);
	return 0;
}

void daemon_interface_close_segment(struct daemon_interface *interface)
{
	reach_watch_close(interface->reach);
	interface->reach = NULL;
	if (interface->segment == NULL)
		return;
	segment_watch_close(interface->segment);
	advert_service_add_counts(interface->advert, interface->daemon->closed.adverts);
	advert_service_close(interface->advert);
	interface->segment = NULL;
	interface->advert = NULL;
}

/* ---- DHCP */

static void on_firmware_reply(void *ctx, const uint8_t mac[6])
{
	advert_service_on_firmware(ctx, mac);
}

int daemon_interface_open_dhcp(struct daemon_interface *interface, uint32_t ip4)
{
	struct daemon *daemon = interface->daemon;
	int rc = 0;

	interface->dhcp = dhcp_link_new(daemon->dhcp, interface->additional);
	if (ip4 != 0)
		rc = dhcp4_server_open(interface->dhcp, ip4, &interface->dhcp4, daemon->error,
			sizeof daemon->error);
	if (rc == 0)
		interface->dhcp6 =
			dhcp6_server_open(&(struct dhcp6_server_config){.dhcp = interface->dhcp,
				.additional = interface->additional,
				.ctx = interface->advert,
				.on_firmware_reply = on_firmware_reply});
	return rc;
}

void daemon_interface_close_dhcp(struct daemon_interface *interface)
{
	dhcp6_server_close(interface->dhcp6);
	dhcp4_server_close(interface->dhcp4);
	dhcp_link_free(interface->dhcp);
	interface->dhcp6 = NULL;
	interface->dhcp4 = NULL;
	interface->dhcp = NULL;
}
