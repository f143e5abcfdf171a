/* Opens and closes the server, and tells others about it. */
#include "node/files/http/http_impl.h"

#include "node/failover/takeover/takeover_socket.h"
#include "node/log/log.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/base/text.h"
#include "proto/host/port_holder.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HTTP_SPARE 1024 /* for those that come while others give way */
/* Connections of one client; installers open dozens, a NAT stands for a rack. */
#define HTTP_PER_CLIENT 512
#define HTTP_BACKLOG    1024

_Static_assert(HTTP_HANDSHAKES_WAITING_MAX < HTTP_SPARE,
	"a connection that gives way keeps its place while it waits for a handshake thread");

static void name_error(const char *protocol, int err, ipaddr ip, uint16_t port, char *ret_error,
	size_t error_bytes)
{
	const char *address = TEXT_IP_HOST(ip);
	char holder[128];

	if (err == -EADDRINUSE && port_holder(IPPROTO_TCP, port, holder, sizeof holder) == 0) {
		snprintf(ret_error, error_bytes,
			"%s %s:%u is in use by %s: stop it, or set another %s port", protocol,
			address, port, holder, protocol);
	} else if (err == -EACCES) {
		snprintf(ret_error, error_bytes,
			"%s %s:%u: permission denied: ports below 1024 require "
			"CAP_NET_BIND_SERVICE",
			protocol, address, port);
	} else {
		snprintf(ret_error, error_bytes, "%s %s:%u: %s", protocol, address, port,
			strerror(-err));
	}
}

static unsigned threads_default(void)
{
	long cores = sysconf(_SC_NPROCESSORS_ONLN);

	return cores > 2 ? (unsigned)(2 * cores) : 4;
}

static int listen_on(ipaddr ip, uint16_t *port)
{
	/* A service address may be assigned to this node later. */
	unsigned options = NET_REUSE_ADDRESS | NET_NO_DELAY |
			   (ip != INADDR_ANY && !ip_is6(ip) ? NET_FREE_BIND : 0);
	int fd = net_listen_tcp(ip, port, options, HTTP_BACKLOG);

	if (fd >= 0)
		takeover_socket_guard(fd, true);
	return fd;
}

/* Opens or closes a listener, unless it is so already. 0 or negative errno. */
static int set_listener(
	struct http_server *server, size_t index, bool is_wanted, ipaddr ip, uint16_t port)
{
	int fd = -1;

	if ((server->listener[index] >= 0) == is_wanted)
		return 0;
	if (is_wanted && (fd = listen_on(ip, &port)) < 0)
		return fd;
	http_workers_set_listener(server, &server->listener[index], fd);
	return 0;
}

int http_server_listen(struct http_server *server)
{
	return set_listener(server, HTTP_LISTENER_IP4, true, server->ip4, server->port);
}

int http_server_set_ip6(struct http_server *server, ipaddr address)
{
	int err;

	if ((server->ip6 != 0) == (address != 0))
		return 0;
	err = set_listener(server, HTTP_LISTENER_IP6, address != 0, address, server->port);
	if (err != 0)
		return err;
	server->ip6 = address;
	if (address == 0) {
		(void)set_listener(server, HTTP_LISTENER_TLS6, false, 0, 0);
		http_connections_leave(&server->connections, IP6_ANY);
	}
	return 0;
}

int http_server_certify(struct http_server *server, const char *chain, const char *key)
{
	int err = http_tls_context_certify(&server->tls, chain, key);

	if (err == 0 && server->handshakes == NULL)
		err = http_handshakes_start(0, &server->handshakes);
	return err;
}

static void close_tls(struct http_server *server)
{
	(void)set_listener(server, HTTP_LISTENER_TLS4, false, 0, 0);
	(void)set_listener(server, HTTP_LISTENER_TLS6, false, 0, 0);
	server->tls_port = 0;
}

int http_server_set_tls(
	struct http_server *server, uint16_t port, char *ret_error, size_t error_bytes)
{
	ipaddr ip = server->ip6;
	int err;

	assert(port == 0 || server->handshakes != NULL);
	if (port != server->tls_port)
		close_tls(server);
	if (port == 0)
		return 0;
	server->tls_port = port;
	err = set_listener(server, HTTP_LISTENER_TLS6, ip != 0, ip, port);
	if (err == 0) {
		ip = server->ip4;
		err = set_listener(server, HTTP_LISTENER_TLS4, true, ip, port);
	}
	if (err == 0)
		return 0;
	close_tls(server);
	if (ret_error != NULL)
		name_error("HTTPS", err, ip, port, ret_error, error_bytes);
	return err;
}

/* Connections that keep arriving must not block the event loop, which is the writer. */
static void init_listener_lock(pthread_rwlock_t *lock)
{
	pthread_rwlockattr_t attributes;

	pthread_rwlockattr_init(&attributes);
	pthread_rwlockattr_setkind_np(&attributes, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
	pthread_rwlock_init(lock, &attributes);
	pthread_rwlockattr_destroy(&attributes);
}

int http_server_open(const struct http_config *config, struct http_server **ret_server,
	char *ret_error, size_t error_bytes)
{
	struct http_server *server;
	int err = 0;

	assert(config->requests != NULL && ret_server != NULL && ret_error != NULL);
	server = mem_calloc(1, sizeof *server);
	pthread_mutex_init(&server->metrics_lock, NULL);
	pthread_mutex_init(&server->claims_lock, NULL);
	init_listener_lock(&server->listener_lock);
	http_tls_context_init(&server->tls);
	http_connections_init(
		&server->connections, config->places > 0 ? config->places : HTTP_PLACES);
	server->connections.list.on_first = config->on_first_connection;
	server->connections.list.ctx = config->ctx;
	server->connections.most = server->connections.places + HTTP_SPARE;
	server->connections.per_client = HTTP_PER_CLIENT;
	server->requests = config->requests;
	server->confine = config->confine;
	server->takeover = config->takeover;
	server->ctx = config->ctx;
	server->on_event = config->on_event;
	server->claim_ctx = config->claim_ctx;
	server->claim = config->claim;
	server->port = config->port;
	server->ip4 = config->address;
	for (size_t i = 0; i < HTTP_LISTENERS; i++)
		server->listener[i] = -1;
	if (!config->is_deferred) {
		const int fd = listen_on(server->ip4, &server->port);

		server->listener[HTTP_LISTENER_IP4] = fd;
		err = fd < 0 ? fd : 0;
	}
	if (err != 0) {
		name_error("HTTP", err, server->ip4, server->port, ret_error, error_bytes);
	} else {
		err = http_workers_start(
			server, config->threads > 0 ? config->threads : threads_default());
		if (err != 0)
			snprintf(ret_error, error_bytes, "HTTP: cannot start threads: %s",
				strerror(-err));
	}
	if (err != 0) {
		http_server_close(server);
		return err;
	}
	*ret_server = server;
	return 0;
}

uint16_t http_server_port(const struct http_server *server)
{
	return server->port;
}

void http_server_get_stats(struct http_server *server, struct http_stats *ret_stats)
{
	const struct http_counters *c = &server->counters;

	*ret_stats = (struct http_stats){
		.requests = atomic_load(&c->requests),
		.files = atomic_load(&c->files),
		.texts = atomic_load(&c->texts),
		.partial = atomic_load(&c->partial),
		.not_modified = atomic_load(&c->not_modified),
		.redirects = atomic_load(&c->redirects),
		.relays = atomic_load(&c->relays),
		.not_found = atomic_load(&c->not_found),
		.malformed = atomic_load(&c->malformed),
		.refused_method = atomic_load(&c->refused_method),
		.unsatisfiable = atomic_load(&c->unsatisfiable),
		.failed = atomic_load(&c->failed),
		.body_bytes = atomic_load(&c->body_bytes),
		.connections = tcp_list_count(&server->connections.list),
		.active = atomic_load(&c->active),
		.active_service = atomic_load(&c->active_service),
		.adopted = atomic_load(&c->adopted),
		.handshakes = atomic_load(&c->handshakes),
		.handshakes_failed = atomic_load(&c->handshakes_failed),
		.handshakes_dropped = atomic_load(&c->handshakes_dropped),
		.gave_way = atomic_load(&server->connections.gave_way),
		.overdue = atomic_load(&server->connections.overdue),
	};
	for (size_t i = 0; i < server->worker_count; i++) {
		ret_stats->fragile += server->worker[i].fragile;
		ret_stats->fragile_service += server->worker[i].fragile_service;
	}
}

void http_server_tick(struct http_server *server, uint64_t now_ms)
{
	bool are_short = http_connections_are_short(&server->connections, now_ms);
	size_t count;
	ipaddr most;

	http_connections_expire(&server->connections, now_ms);
	if (are_short && !server->told_short) {
		most = http_connections_most(&server->connections, &count);
		log_warn("HTTP: connection limit reached: closing the connections that are idle "
			 "longest; %zu connections are from %s",
			count, TEXT_IP(most));
	} else if (!are_short && server->told_short) {
		log_info("HTTP: below the connection limit again");
	}
	server->told_short = are_short;
}

bool http_server_is_short(struct http_server *server)
{
	return http_connections_are_short(&server->connections, clock_now_ms());
}

size_t http_server_get_connections(
	struct http_server *server, struct tcp_connection *ret_list, size_t max)
{
	return tcp_list_get(&server->connections.list, ret_list, max);
}

void http_server_leave(struct http_server *server, ipaddr local_ip)
{
	http_connections_leave(&server->connections, local_ip);
}

size_t http_server_unsent(struct http_server *server, ipaddr local_ip)
{
	return http_connections_unsent(&server->connections, local_ip);
}

uint64_t http_server_connection_changes(const struct http_server *server)
{
	return atomic_load(&server->connections.list.changes);
}

void http_server_close(struct http_server *server)
{
	if (server == NULL)
		return;
	http_claim_close(server);
	http_handshakes_stop(server->handshakes);
	http_workers_stop(server);
	http_handshakes_free(server->handshakes);
	http_tls_context_fini(&server->tls);
	for (size_t i = 0; i < HTTP_LISTENERS; i++)
		if (server->listener[i] >= 0)
			close(server->listener[i]);
	pthread_rwlock_destroy(&server->listener_lock);
	pthread_mutex_destroy(&server->metrics_lock);
	pthread_mutex_destroy(&server->claims_lock);
	http_connections_fini(&server->connections);
	free(server->metrics);
	free(server);
}
