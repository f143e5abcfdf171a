/* Opens and closes the server, and tells others about it. */
#include "node/http/http_impl.h"
#include "node/log/log.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/host/port_holder.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define HTTP_PLACES 4096
#define HTTP_SPARE  1024 /* for those that come while others give way */
/* Connections of one client; installers open dozens, a NAT stands for a rack. */
#define HTTP_PER_CLIENT 512
#define HTTP_BACKLOG    1024

static void name_error(
	int err, const char *address, uint16_t port, char *ret_error, size_t error_bytes)
{
	char holder[128];

	if (err == -EADDRINUSE && port_holder(IPPROTO_TCP, port, holder, sizeof holder) == 0) {
		snprintf(ret_error, error_bytes,
			"HTTP %s:%u is in use by %s: stop it, or set another HTTP port", address,
			port, holder);
	} else if (err == -EACCES) {
		snprintf(ret_error, error_bytes,
			"HTTP %s:%u: not allowed: ports below 1024 need CAP_NET_BIND_SERVICE",
			address, port);
	} else {
		snprintf(ret_error, error_bytes, "HTTP %s:%u: %s", address, port, strerror(-err));
	}
}

/* A listening socket, or negative errno. */
static int listen_on(uint32_t ip, uint16_t port, uint16_t *ret_port)
{
	struct sockaddr_in address = {
		.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(ip)};
	socklen_t bytes = sizeof address;
	const int on = 1;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), err;

	if (fd < 0)
		return -errno;
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	/* A service address may come to us later. */
	if (ip != INADDR_ANY)
		(void)setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
	if (bind(fd, (struct sockaddr *)&address, sizeof address) != 0 ||
		listen(fd, HTTP_BACKLOG) != 0 ||
		getsockname(fd, (struct sockaddr *)&address, &bytes) != 0) {
		err = -errno;
		close(fd);
		return err;
	}
	*ret_port = ntohs(address.sin_port);
	return fd;
}

static unsigned threads_default(void)
{
	long cores = sysconf(_SC_NPROCESSORS_ONLN);

	return cores > 2 ? (unsigned)(2 * cores) : 4;
}

static int listen_on_all(struct http_server *server, const uint32_t *addresses, size_t count,
	uint16_t port, char *ret_error, size_t error_bytes)
{
	char text[TEXT_IP4_BYTES];

	for (size_t i = 0; i < count; i++) {
		int fd = listen_on(addresses[i], port, &server->port);
		if (fd < 0) {
			name_error(fd, text_ip4_format(addresses[i], text), port, ret_error,
				error_bytes);
			return fd;
		}
		server->listener[server->listener_count++] = fd;
	}
	return 0;
}

int http_server_open(const struct http_config *config, struct http_server **ret_server,
	char *ret_error, size_t error_bytes)
{
	const uint32_t any = INADDR_ANY;
	const uint32_t *addresses = config->addresses != NULL ? config->addresses : &any;
	size_t count = config->addresses != NULL ? config->address_count : 1;
	struct http_server *server;
	int err;

	assert(config->content != NULL && ret_server != NULL && ret_error != NULL);
	assert(count >= 1 && count <= HTTP_ADDRESSES_MAX && (config->port != 0 || count == 1));
	server = mem_calloc(1, sizeof *server);
	pthread_mutex_init(&server->metrics_lock, NULL);
	pthread_mutex_init(&server->claims_lock, NULL);
	http_connections_init(
		&server->connections, config->places > 0 ? config->places : HTTP_PLACES);
	server->connections.most = server->connections.places + HTTP_SPARE;
	server->connections.per_client = HTTP_PER_CLIENT;
	server->content = config->content;
	server->confine = config->confine;
	server->ctx = config->ctx;
	server->on_event = config->on_event;
	server->claim_ctx = config->claim_ctx;
	server->claim = config->claim;
	err = listen_on_all(server, addresses, count, config->port, ret_error, error_bytes);
	if (err == 0) {
		err = http_workers_start(
			server, config->threads > 0 ? config->threads : threads_default());
		if (err != 0)
			snprintf(ret_error, error_bytes, "HTTP: no threads: %s", strerror(-err));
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
		.connections = http_connections_count(&server->connections),
		.active = atomic_load(&c->active),
		.active_service = atomic_load(&c->active_service),
		.gave_way = atomic_load(&server->connections.gave_way),
		.overdue = atomic_load(&server->connections.overdue),
	};
}

void http_server_tick(struct http_server *server, uint64_t now_ms)
{
	bool are_short = http_connections_are_short(&server->connections, now_ms);
	char ip[TEXT_IP4_BYTES];
	size_t count;
	uint32_t most;

	http_connections_expire(&server->connections, now_ms);
	if (are_short && !server->told_short) {
		most = http_connections_most(&server->connections, &count);
		log_warn("HTTP: places for connections run short: the longest idle give way to who "
			 "comes; %zu are of %s",
			count, text_ip4_format(most, ip));
	} else if (!are_short && server->told_short) {
		log_info("HTTP: there are places for connections again");
	}
	server->told_short = are_short;
}

bool http_server_is_short(struct http_server *server)
{
	return http_connections_are_short(&server->connections, http_now_ms());
}

size_t http_server_get_connections(
	struct http_server *server, struct tcp4_connection *ret_list, size_t max)
{
	return http_connections_get(&server->connections, ret_list, max);
}

void http_server_leave(struct http_server *server, uint32_t local_ip)
{
	http_connections_leave(&server->connections, local_ip);
}

size_t http_server_unsent(struct http_server *server, uint32_t local_ip)
{
	return http_connections_unsent(&server->connections, local_ip);
}

uint64_t http_server_connection_changes(const struct http_server *server)
{
	return atomic_load(&server->connections.changes);
}

/* ---- metrics */

#define HTTP_METRICS_WANTED_MS 120000

uint64_t http_now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

void http_server_set_metrics(struct http_server *server, char *text)
{
	char *old;

	pthread_mutex_lock(&server->metrics_lock);
	old = server->metrics;
	server->metrics = text;
	pthread_mutex_unlock(&server->metrics_lock);
	free(old);
}

bool http_server_metrics_wanted(struct http_server *server)
{
	uint64_t asked_ms;

	pthread_mutex_lock(&server->metrics_lock);
	asked_ms = server->metrics_asked_ms;
	pthread_mutex_unlock(&server->metrics_lock);
	return asked_ms > 0 && http_now_ms() - asked_ms < HTTP_METRICS_WANTED_MS;
}

char *http_metrics_copy(struct http_server *server)
{
	char *copy;

	pthread_mutex_lock(&server->metrics_lock);
	server->metrics_asked_ms = http_now_ms();
	copy = server->metrics != NULL ? strdup(server->metrics) : NULL;
	pthread_mutex_unlock(&server->metrics_lock);
	return copy;
}

void http_server_close(struct http_server *server)
{
	if (server == NULL)
		return;
	http_claim_close(server);
	http_workers_stop(server);
	for (size_t i = 0; i < server->listener_count; i++)
		close(server->listener[i]);
	pthread_mutex_destroy(&server->metrics_lock);
	pthread_mutex_destroy(&server->claims_lock);
	http_connections_fini(&server->connections);
	free(server->metrics);
	free(server);
}
