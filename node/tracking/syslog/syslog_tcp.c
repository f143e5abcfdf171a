#include "node/tracking/syslog/syslog_tcp.h"

#include "node/tracking/syslog/syslog_frame.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <assert.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define POLLS_PER_S           10
#define POLL_LINES            (SYSLOG_TCP_LINES_PER_S / POLLS_PER_S)
#define POLL_CONNECTION_LINES (SYSLOG_TCP_CONNECTION_LINES_PER_S / POLLS_PER_S)
/* A sender that connects once for each line must not displace its own unread connections. */
#define POLL_ACCEPTS (SYSLOG_TCP_CONNECTIONS_PER_SENDER / 2)

struct connection {
	int fd;
	size_t index; /* in syslog_tcp.connection */
	struct tcp_connection ends;
	uint64_t active; /* syslog_tcp.activity when it was last accepted or read */
	struct syslog_frame frame;
};

struct syslog_tcp {
	struct syslog_tcp_config config;
	uv_timer_t timer;
	int epoll_fd;     /* of the connections; the loop does not watch it */
	int listen_fd[2]; /* IPv4 and IPv6; -1 if closed */
	struct connection *connection[SYSLOG_TCP_CONNECTIONS_MAX];
	size_t count;
	uint64_t activity, changes, throttled;
};

/* ---- reading */

static void deliver(struct syslog_tcp *tcp, const struct connection *connection)
{
	tcp->config.on_message(tcp->config.ctx, connection->ends.client_ip,
		connection->frame.message, connection->frame.bytes);
}

static void close_connection(struct syslog_tcp *tcp, struct connection *connection)
{
	struct connection *last = tcp->connection[--tcp->count];

	last->index = connection->index;
	tcp->connection[last->index] = last;
	tcp->changes++;
	/* close() alone would not do this while a new child process still shares the socket. */
	(void)epoll_ctl(tcp->epoll_fd, EPOLL_CTL_DEL, connection->fd, NULL);
	close(connection->fd);
	free(connection);
}

/* Reads up to the end of one message, so that epoll keeps reporting the others. Returns false if
 * there was nothing to read, or the connection has been closed. */
static bool read_message(struct syslog_tcp *tcp, struct connection *connection)
{
	uint8_t data[SYSLOG_MESSAGE_BYTES];
	ssize_t bytes = recv(connection->fd, data, sizeof data, MSG_PEEK);

	if (bytes < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (bytes > 0) {
		size_t used = syslog_frame_feed(&connection->frame, data, (size_t)bytes);

		connection->active = ++tcp->activity;
		if (connection->frame.state == SYSLOG_FRAME_COMPLETE)
			deliver(tcp, connection);
		if (recv(connection->fd, data, used, 0) == (ssize_t)used)
			return true;
	}
	if (syslog_frame_is_partial(&connection->frame))
		deliver(tcp, connection);
	close_connection(tcp, connection);
	return false;
}

/* If more connections are ready than it may return, epoll_wait() takes them in rotation. A read that
 * completes no message counts as a line, which also bounds the bytes. */
static void read_connections(struct syslog_tcp *tcp)
{
	struct epoll_event ready[POLL_LINES];
	int count = epoll_wait(tcp->epoll_fd, ready, POLL_LINES, 0), left = POLL_LINES;

	for (int round = 0; round < POLL_CONNECTION_LINES && count > 0; round++) {
		int still_ready = 0;

		for (int i = 0; i < count; i++) {
			if (!read_message(tcp, ready[i].data.ptr))
				continue;
			ready[still_ready++] = ready[i];
			if (--left == 0) {
				tcp->throttled++;
				return;
			}
		}
		count = still_ready;
	}
}

/* ---- accepting */

static void evict_for(struct syslog_tcp *tcp, ipaddr sender)
{
	struct connection *idlest = NULL, *own_idlest = NULL;
	size_t own = 0;

	for (size_t i = 0; i < tcp->count; i++) {
		struct connection *each = tcp->connection[i];

		if (idlest == NULL || each->active < idlest->active)
			idlest = each;
		if (each->ends.client_ip != sender)
			continue;
		own++;
		if (own_idlest == NULL || each->active < own_idlest->active)
			own_idlest = each;
	}
	if (own == SYSLOG_TCP_CONNECTIONS_PER_SENDER)
		close_connection(tcp, own_idlest);
	else if (tcp->count == SYSLOG_TCP_CONNECTIONS_MAX)
		close_connection(tcp, idlest);
}

static bool admit(struct syslog_tcp *tcp, int fd, const union net_address *client)
{
	union net_address local = {0};
	socklen_t bytes = sizeof local;

	if (getsockname(fd, &local.any, &bytes) != 0)
		return false;
	const struct tcp_connection ends = {.local_ip = net_address_ip(&local.any),
		.client_ip = net_address_ip(&client->any),
		.local_port = net_address_port(&local.any),
		.client_port = net_address_port(&client->any)};
	if (!confine_admits_connection(tcp->config.confine, CONFINE_SYSLOG, fd, &ends) ||
		!tcp->config.admits(tcp->config.ctx, ends.client_ip))
		return false;
	struct connection *connection = mem_alloc(sizeof *connection);
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = connection};
	if (epoll_ctl(tcp->epoll_fd, EPOLL_CTL_ADD, fd, &event) != 0) {
		free(connection);
		return false;
	}
	evict_for(tcp, ends.client_ip);
	*connection = (struct connection){
		.fd = fd, .index = tcp->count, .ends = ends, .active = ++tcp->activity};
	tcp->connection[tcp->count++] = connection;
	tcp->changes++;
	return true;
}

static void accept_connections(struct syslog_tcp *tcp, int listen_fd)
{
	for (int i = 0; i < POLL_ACCEPTS; i++) {
		union net_address client = {0};
		socklen_t bytes = sizeof client;
		int fd = accept4(listen_fd, &client.any, &bytes, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd < 0)
			return;
		if (!admit(tcp, fd, &client))
			close(fd);
	}
}

void syslog_tcp_poll(struct syslog_tcp *tcp)
{
	read_connections(tcp);
	for (size_t i = 0; i < ARRAY_COUNT(tcp->listen_fd); i++)
		if (tcp->listen_fd[i] >= 0)
			accept_connections(tcp, tcp->listen_fd[i]);
}

static void on_timer(uv_timer_t *timer)
{
	timer_grid_align(timer, on_timer);
	syslog_tcp_poll(timer->data);
}

/* ---- the listeners */

/* Connections inherit these options. Keepalive ends those of a machine that has restarted, and those
 * of a service address that has moved. The fixed buffer keeps waiting lines from using up the kernel's
 * memory for TCP, which the connections between the nodes need. */
static void set_options(int fd)
{
	static const struct {
		int level, name, value;
	} options[] = {{SOL_SOCKET, SO_RCVBUF, 32 * 1024}, {SOL_SOCKET, SO_KEEPALIVE, 1},
		{IPPROTO_TCP, TCP_KEEPIDLE, 60}, {IPPROTO_TCP, TCP_KEEPINTVL, 10},
		{IPPROTO_TCP, TCP_KEEPCNT, 3}};

	for (size_t i = 0; i < ARRAY_COUNT(options); i++)
		(void)setsockopt(fd, options[i].level, options[i].name, &options[i].value,
			sizeof options[i].value);
}

int syslog_tcp_listen(struct syslog_tcp *tcp, ipaddr address, uint16_t *port)
{
	assert(!syslog_tcp_is_listening(tcp, ip_is6(address)));
	int fd = net_listen_tcp(address, port, NET_REUSE_ADDRESS, SYSLOG_TCP_CONNECTIONS_MAX);

	if (fd < 0)
		return fd;
	set_options(fd);
	tcp->listen_fd[ip_is6(address)] = fd;
	uv_timer_start(&tcp->timer, on_timer, 1000 / POLLS_PER_S, 1000 / POLLS_PER_S);
	return 0;
}

bool syslog_tcp_is_listening(const struct syslog_tcp *tcp, bool is6)
{
	return tcp->listen_fd[is6] >= 0;
}

void syslog_tcp_stop(struct syslog_tcp *tcp, bool is6)
{
	if (!syslog_tcp_is_listening(tcp, is6))
		return;
	close(tcp->listen_fd[is6]);
	tcp->listen_fd[is6] = -1;
	for (size_t i = tcp->count; i-- > 0;)
		if (ip_is6(tcp->connection[i]->ends.local_ip) == is6)
			close_connection(tcp, tcp->connection[i]);
	if (!syslog_tcp_is_listening(tcp, !is6))
		uv_timer_stop(&tcp->timer);
}

/* ---- open and close */

int syslog_tcp_open(const struct syslog_tcp_config *config, struct syslog_tcp **ret_tcp)
{
	assert(config->loop != NULL && config->admits != NULL && config->on_message != NULL);
	int epoll_fd = epoll_create1(EPOLL_CLOEXEC);

	if (epoll_fd < 0)
		return -errno;
	struct syslog_tcp *tcp = mem_alloc(sizeof *tcp);
	*tcp = (struct syslog_tcp){.config = *config, .epoll_fd = epoll_fd, .listen_fd = {-1, -1}};
	uv_timer_init(config->loop, &tcp->timer);
	tcp->timer.data = tcp;
	*ret_tcp = tcp;
	return 0;
}

struct syslog_tcp_stats syslog_tcp_get_stats(const struct syslog_tcp *tcp)
{
	return (struct syslog_tcp_stats){
		.connections = tcp->count, .changes = tcp->changes, .throttled = tcp->throttled};
}

size_t syslog_tcp_get_connections(
	const struct syslog_tcp *tcp, struct tcp_connection *ret_list, size_t max)
{
	size_t count = tcp->count < max ? tcp->count : max;

	for (size_t i = 0; i < count; i++)
		ret_list[i] = tcp->connection[i]->ends;
	return count;
}

void syslog_tcp_close(struct syslog_tcp *tcp)
{
	syslog_tcp_stop(tcp, false);
	syslog_tcp_stop(tcp, true);
	close(tcp->epoll_fd);
	handles_close(free, tcp, &tcp->timer, NULL);
}
