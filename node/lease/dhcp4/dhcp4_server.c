#include "node/lease/dhcp4/dhcp4_server.h"

#include "node/lease/dhcp4/dhcp4_socket.h"
#include "node/link/packet/packet.h"
#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include <assert.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FOLLOW_EVERY_MS 1000  /* how often it is asked who has the interface's name */
#define TAKE_EVERY_MS   10000 /* how often a port that is another's is tried again */

/* One of the two ports. */
struct dhcp4_server_door {
	struct dhcp4_server *server;
	uv_poll_t poll;
	int old_fd; /* to be closed with the handle; -1: none */
};

struct dhcp4_server {
	uv_loop_t *loop;
	struct events *events;
	struct replica *replica;
	struct dhcp4_socket *socket;
	struct dhcp_link *dhcp;
	struct dhcp4_watch *watch; /* NULL: other servers cannot be heard here */
	char interface[32];
	uint32_t serve_ip;
	struct dhcp4_server_door door[DHCP4_DOORS];
	bool closing;
	unsigned handles_open;
	bool port_wanted; /* when it was last taken or given up, or this was tried */
	uint64_t tried_ms, followed_ms;
	struct dhcp_input input[DHCP4_SOCKET_BATCH];
};

static uint64_t boot_ms(void)
{
	return clock_read_us(CLOCK_BOOTTIME) / 1000;
}

static void on_send(void *ctx, const struct dhcp_reply *reply)
{
	struct dhcp4_server *server = ctx;
	dhcp4_socket_queue(server->socket, reply);
}

static void on_flush(void *ctx)
{
	struct dhcp4_server *server = ctx;
	dhcp4_socket_flush(server->socket);
}

static uint64_t count_failed(void *ctx, int *ret_errno)
{
	const struct dhcp4_server *server = ctx;
	return dhcp4_socket_failed(server->socket, ret_errno);
}

static enum dhcp4_door door_of(const struct dhcp4_server_door *door)
{
	return door == &door->server->door[DHCP4_DOOR_PXE] ? DHCP4_DOOR_PXE : DHCP4_DOOR_SERVER;
}

static void on_readable(uv_poll_t *handle, int status, int events)
{
	struct dhcp4_server_door *door = handle->data;
	struct dhcp4_server *server = door->server;
	(void)events;
	if (status < 0) {
		packet_watch_on(handle, on_readable);
		return;
	}
	int count = dhcp4_socket_receive(server->socket, door_of(door), boot_ms(), server->input);
	if (count <= 0)
		return;
	/* One of a batch: a flood is not to be read twice. */
	if (server->watch != NULL)
		dhcp4_watch_on_request(server->watch, &server->input[count - 1]);
	dhcp_link_on_packets(server->dhcp, server->input, (size_t)count);
}

/* ---- ports and handles */

static int watch_door(struct dhcp4_server *server, enum dhcp4_door which)
{
	struct dhcp4_server_door *door = &server->door[which];
	int fd = dhcp4_socket_fd(server->socket, which);
	door->server = server;
	door->old_fd = -1;
	if (fd < 0)
		return 0;
	int result = uv_poll_init(server->loop, &door->poll, fd);
	if (result < 0)
		return result;
	door->poll.data = door;
	server->handles_open++;
	return uv_poll_start(&door->poll, UV_READABLE, on_readable);
}

static void on_door_closed(uv_handle_t *handle)
{
	struct dhcp4_server_door *door = handle->data;
	struct dhcp4_server *server = door->server;
	if (door->old_fd >= 0 && !server->closing && !dhcp4_socket_is_beside(server->socket))
		packet_close_soon(server->loop, door->old_fd); /* we have the port itself now */
	else if (door->old_fd >= 0)
		close(door->old_fd);
	door->old_fd = -1;
	server->handles_open--;
	if (server->closing && server->handles_open == 0)
		free(server);
	else if (!server->closing && watch_door(server, door_of(door)) < 0)
		log_error("cannot poll port 67 on %s: restart pxed", server->interface);
}

/* Its descriptor was replaced. */
static void change_door(struct dhcp4_server_door *door, int old_fd)
{
	door->old_fd = old_fd;
	uv_poll_stop(&door->poll);
	uv_close((uv_handle_t *)&door->poll, on_door_closed);
}

static void take_port(struct dhcp4_server *server, struct dhcp4_server_door *door)
{
	int old_fd;
	if (dhcp4_socket_take_port(server->socket, &old_fd)) {
		log_info("now listening on port 67 on %s", server->interface);
		change_door(door, old_fd);
		return;
	}
	const char *holder = dhcp4_socket_holder(server->socket, DHCP4_DOOR_SERVER);
	log_warn("port 67 on %s is in use by %s, but this node needs it to serve DHCP. Stop that "
		 "server, or run: pxectl cluster set dhcp=proxy",
		server->interface, holder != NULL ? holder : "another process");
}

/* The port is ours where we lease addresses, and left to others where we do not. Retried, as the
 * other server may end later. */
static void keep_port(struct dhcp4_server *server, uint64_t now_ms)
{
	struct dhcp4_server_door *door = &server->door[DHCP4_DOOR_SERVER];
	bool wanted =
		dhcp4_watch_link_mode(server->replica, server->serve_ip) == PXE__DHCP_MODE__DHCP_ON;
	bool due = wanted != server->port_wanted || now_ms - server->tried_ms >= TAKE_EVERY_MS;
	int old_fd;
	if (wanted != dhcp4_socket_is_beside(server->socket) || !due ||
		uv_is_closing((uv_handle_t *)&door->poll))
		return;
	server->port_wanted = wanted;
	server->tried_ms = now_ms;
	if (wanted)
		take_port(server, door);
	else if (dhcp4_socket_step_aside(server->socket, &old_fd))
		change_door(door, old_fd);
}

/* A bond, bridge or VLAN that is made anew is another interface by the same name. */
static void follow_interface(struct dhcp4_server *server, uint64_t now_ms)
{
	uint8_t mac[6];
	if (now_ms - server->followed_ms < FOLLOW_EVERY_MS)
		return;
	server->followed_ms = now_ms;
	int index = (int)if_nametoindex(server->interface);
	if (index == 0 || packet_mac(server->interface, mac) < 0 ||
		!dhcp4_socket_follow(server->socket, index))
		return;
	log_info("interface %s was recreated; serving DHCP on it again", server->interface);
	if (server->watch != NULL)
		dhcp4_watch_follow(server->watch, index);
}

static void on_tick(void *ctx, uint64_t now_ms)
{
	struct dhcp4_server *server = ctx;
	follow_interface(server, now_ms);
	keep_port(server, now_ms);
	dhcp4_socket_set_service(server->socket, model_settings(replica_model(server->replica)));
}

static int watch_doors(struct dhcp4_server *server, char *ret_error, size_t error_bytes)
{
	int result = watch_door(server, DHCP4_DOOR_SERVER);
	if (result == 0)
		result = watch_door(server, DHCP4_DOOR_PXE);
	if (result < 0)
		snprintf(ret_error, error_bytes, "cannot poll ports 67 and 4011 on %s: %s",
			server->interface, uv_strerror(result));
	return result;
}

static int open_sockets(struct dhcp4_server *server, char *ret_error, size_t error_bytes)
{
	struct dhcp4_socket_config sock = {.interface = server->interface,
		.own_ip = server->serve_ip,
		.beside = dhcp4_watch_link_mode(server->replica, server->serve_ip) !=
			  PXE__DHCP_MODE__DHCP_ON};
	int result = dhcp4_socket_open(&sock, &server->socket, ret_error, error_bytes);
	server->port_wanted = !sock.beside;
	if (result < 0)
		return result;
	const char *holder = dhcp4_socket_holder(server->socket, DHCP4_DOOR_SERVER);
	if (holder != NULL)
		log_info("port 67 on %s is in use by %s: this node runs alongside it, using raw "
			 "sockets",
			server->interface, holder);
	holder = dhcp4_socket_holder(server->socket, DHCP4_DOOR_PXE);
	if (holder != NULL)
		log_warn("port 4011 on %s is in use by %s: PXE boot server requests may not reach "
			 "this node. Stop that process",
			server->interface, holder);
	return 0;
}

/* Neither is vital: without them addresses are leased unasked, and other servers stay unnoticed. */
static void open_ears(struct dhcp4_server *server)
{
	struct dhcp4_watch_config watch = {.loop = server->loop,
		.interface = server->interface,
		.replica = server->replica,
		.events = server->events,
		.serve_ip = server->serve_ip};
	dhcp_link_set_probing(server->dhcp, false, true);
	int result = dhcp4_watch_open(&watch, &server->watch);
	if (result < 0)
		log_warn("cannot detect other DHCP servers on %s: %s", server->interface,
			strerror(-result));
}

static void close_handles(struct dhcp4_server *server)
{
	server->closing = true;
	for (unsigned i = 0; i < DHCP4_DOORS; i++) {
		uv_poll_t *poll = &server->door[i].poll;
		if (poll->data == NULL || uv_is_closing((uv_handle_t *)poll))
			continue;
		uv_poll_stop(poll);
		uv_close((uv_handle_t *)poll, on_door_closed);
	}
	dhcp4_watch_close(server->watch);
	dhcp4_socket_close(server->socket);
	server->socket = NULL;
	server->watch = NULL;
	if (server->handles_open == 0)
		free(server);
}

int dhcp4_server_open(struct dhcp_link *dhcp, uint32_t own_ip, struct dhcp4_server **ret_server,
	char *ret_error, size_t error_bytes)
{
	const struct dhcp_server_config *config = dhcp_link_config(dhcp);
	struct dhcp4_server *server = mem_calloc(1, sizeof *server);
	const struct dhcp_listener listener = {.ctx = server,
		.send = on_send,
		.flush = on_flush,
		.tick = on_tick,
		.failed = count_failed};
	server->dhcp = dhcp;
	server->loop = config->loop;
	server->events = config->events;
	server->replica = config->replica;
	server->serve_ip = own_ip;
	server->tried_ms = boot_ms();
	snprintf(server->interface, sizeof server->interface, "%s", config->interface);
	int result = open_sockets(server, ret_error, error_bytes);
	if (result == 0)
		result = watch_doors(server, ret_error, error_bytes);
	if (result < 0) {
		close_handles(server);
		return result;
	}
	open_ears(server);
	dhcp_link_listen(dhcp, false, &listener);
	*ret_server = server;
	return 0;
}

size_t dhcp4_server_foreign(
	const struct dhcp4_server *server, struct dhcp4_foreign ret_servers[DHCP4_WATCH_SERVERS])
{
	size_t count = server->watch == NULL ? 0 : dhcp4_watch_list(server->watch, ret_servers);
	for (size_t i = 0; i < count; i++)
		ret_servers[i].is_expected =
			dhcp4_watch_link_mode(server->replica, server->serve_ip) ==
			PXE__DHCP_MODE__DHCP_PROXY;
	return count;
}

void dhcp4_server_close(struct dhcp4_server *server)
{
	if (server == NULL)
		return;
	assert(!server->closing);
	dhcp4_socket_flush(server->socket);
	dhcp_link_listen(server->dhcp, false, NULL);
	close_handles(server);
}
