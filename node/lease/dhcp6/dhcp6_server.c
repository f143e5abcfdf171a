#include "node/lease/dhcp6/dhcp6_server.h"

#include "node/lease/dhcp6/dhcp6_socket.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/host/port_holder.h"
#include "store/model/lookup/lookup_ip6.h"
#include <errno.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

#define FOLLOW_EVERY_MS 1000

struct dhcp6_server {
	struct dhcp6_server_config config;
	struct dhcp6_socket *socket; /* NULL: not wanted, or see `error` */
	bool is_wanted;
	int interface_index;
	int error; /* of the last attempt to open it */
	uint64_t followed_ms;
	uint64_t failed; /* replies */
	int failed_errno;
};

static void on_packets(void *ctx, struct dhcp_input *input, size_t count)
{
	struct dhcp6_server *server = ctx;
	dhcp_link_on_packets(server->config.dhcp, input, count);
}

static void on_sent(void *ctx, const struct dhcp_reply *reply, int error)
{
	struct dhcp6_server *server = ctx;
	if (error != 0) {
		server->failed++;
		server->failed_errno = error;
	} else if (reply->wants_route && server->config.on_firmware_reply != NULL) {
		server->config.on_firmware_reply(server->config.ctx, reply->mac);
	}
}

static void on_send(void *ctx, const struct dhcp_reply *reply)
{
	struct dhcp6_server *server = ctx;
	if (server->socket != NULL)
		dhcp6_socket_queue(server->socket, reply);
}

static void on_flush(void *ctx)
{
	struct dhcp6_server *server = ctx;
	if (server->socket != NULL)
		dhcp6_socket_flush(server->socket);
}

static uint64_t count_failed(void *ctx, int *ret_errno)
{
	const struct dhcp6_server *server = ctx;
	*ret_errno = server->failed_errno;
	return server->failed;
}

static void log_failure(const char *interface, int error)
{
	char holder[128];
	if (error == -EADDRINUSE &&
		port_holder(IPPROTO_UDP, DHCP6_SERVER_PORT, holder, sizeof holder) == 0)
		log_warn(
			"cannot serve DHCPv6: port 547 on %s is in use by %s. Stop that process, or "
			"move it to another interface",
			interface, holder);
	else
		log_warn("cannot serve DHCPv6 on %s: %s. Check that IPv6 is enabled there and that "
			 "port 547 is free",
			interface, strerror(-error));
}

static void open_socket(struct dhcp6_server *server, int interface_index)
{
	const struct dhcp_server_config *node = dhcp_link_config(server->config.dhcp);
	const struct dhcp6_socket_config config = {.loop = node->loop,
		.interface_index = interface_index,
		.ctx = server,
		.on_packets = on_packets,
		.on_sent = on_sent};
	int error = dhcp6_socket_open(&config, &server->socket);
	if (error == 0)
		log_info("serving DHCPv6 on %s", node->interface);
	else if (error != server->error)
		log_failure(node->interface, error);
	dhcp_link_set_probing(server->config.dhcp, true, error == 0);
	server->error = error;
	server->interface_index = interface_index;
}

static void close_socket(struct dhcp6_server *server)
{
	dhcp6_socket_close(server->socket);
	server->socket = NULL;
	dhcp_link_set_probing(server->config.dhcp, true, false);
}

/* A bond, bridge or VLAN that is recreated is another interface by the same name. */
static void on_tick(void *ctx, uint64_t now_ms)
{
	struct dhcp6_server *server = ctx;
	const struct dhcp_server_config *node = dhcp_link_config(server->config.dhcp);
	bool is_wanted = model_subnet_on(replica_model(node->replica), server->config.additional,
				 true) != NULL;
	if (is_wanted == server->is_wanted &&
		(!is_wanted || now_ms - server->followed_ms < FOLLOW_EVERY_MS))
		return;
	server->is_wanted = is_wanted;
	server->followed_ms = now_ms;
	int index = (int)if_nametoindex(node->interface);
	if (!is_wanted || index != server->interface_index)
		close_socket(server);
	if (!is_wanted)
		server->error = 0;
	else if (server->socket == NULL)
		open_socket(server, index);
	else
		dhcp6_socket_refresh(server->socket);
}

struct dhcp6_server *dhcp6_server_open(const struct dhcp6_server_config *config)
{
	struct dhcp6_server *server = mem_calloc(1, sizeof *server);
	const struct dhcp_listener listener = {.ctx = server,
		.send = on_send,
		.flush = on_flush,
		.tick = on_tick,
		.failed = count_failed};
	server->config = *config;
	dhcp_link_listen(config->dhcp, true, &listener);
	on_tick(server, 0);
	return server;
}

void dhcp6_server_close(struct dhcp6_server *server)
{
	if (server == NULL)
		return;
	close_socket(server);
	dhcp_link_listen(server->config.dhcp, true, NULL);
	free(server);
}

bool dhcp6_server_is_failing(const struct dhcp6_server *server)
{
	return server->error != 0;
}
