#include "node/files/http/http_connections.h"

#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define HTTP_SHORT_MS 60000

/* How long a connection may be in a state; 0: as long as it takes. */
static const uint64_t time_limit_ms[] = {
	[HTTP_NEW] = 10000,
	[HTTP_ASKING] = 10000,
	[HTTP_SERVED] = 0,
	[HTTP_RESTING] = 120000, /* iPXE keeps a connection through a download of another */
	[HTTP_LEAVING] = 0,
};

void http_connections_init(struct http_connections *connections, size_t places)
{
	*connections = (struct http_connections){.places = places};
	tcp_list_init(&connections->list);
}

void http_connections_fini(struct http_connections *connections)
{
	tcp_list_fini(&connections->list);
}

static struct http_connection *connection_at(const struct http_connections *connections, size_t i)
{
	return (struct http_connection *)connections->list.entry[i];
}

/* State and time in one number, so that they change together. */
static uint64_t phase_of(enum http_connection_state state, uint64_t since_ms)
{
	return since_ms << 3 | state;
}

static enum http_connection_state state_of(uint64_t phase)
{
	return (enum http_connection_state)(phase & 7);
}

static uint64_t since_of(uint64_t phase)
{
	return phase >> 3;
}

/* Its thread notices, and closes it. False: it has gone on meanwhile, and may stay. */
static bool end(struct http_connection *connection, uint64_t phase)
{
	if (!atomic_compare_exchange_strong(
		    &connection->phase, &phase, phase_of(HTTP_LEAVING, since_of(phase))))
		return false;
	(void)shutdown(connection->fd, SHUT_RDWR);
	return true;
}

/* Under the lock. NULL: none is idle. */
static struct http_connection *longest_idle(
	const struct http_connections *connections, uint64_t *ret_phase)
{
	struct http_connection *longest = NULL;

	for (size_t i = 0; i < connections->list.count; i++) {
		struct http_connection *one = connection_at(connections, i);
		uint64_t phase = atomic_load(&one->phase);
		if (time_limit_ms[state_of(phase)] == 0 ||
			(longest != NULL && since_of(phase) >= since_of(*ret_phase)))
			continue;
		longest = one;
		*ret_phase = phase;
	}
	return longest;
}

/* Under the lock. */
static void give_way(struct http_connections *connections)
{
	struct http_connection *longest;
	uint64_t phase = 0;

	do
		longest = longest_idle(connections, &phase);
	while (longest != NULL && !end(longest, phase));
	atomic_fetch_add(&connections->gave_way, longest != NULL);
}

/* Under the lock. */
static bool is_short(const struct http_connections *connections, uint64_t now_ms)
{
	return connections->short_ms != 0 && now_ms < connections->short_ms + HTTP_SHORT_MS;
}

/* Under the lock. */
static uint16_t *clients_like(struct http_connections *connections, ipaddr client_ip)
{
	return &connections->clients[ip_hash(client_ip) * 2654435761u >> 22];
}

/* Under the lock. The list is searched only if the client's hash slot is crowded. */
static bool has_too_many(struct http_connections *connections, ipaddr client_ip)
{
	return connections->per_client != 0 &&
	       *clients_like(connections, client_ip) >= connections->per_client &&
	       tcp_list_count_of_client(&connections->list, client_ip) >= connections->per_client;
}

bool http_connections_opened(
	struct http_connections *connections, struct http_connection *opened, uint64_t now_ms)
{
	bool listed;

	pthread_mutex_lock(&connections->list.lock);
	listed = opened->is_adopted || !has_too_many(connections, opened->entry.ends.client_ip);
	if (listed && connections->list.count >= connections->places) {
		connections->short_ms = now_ms;
		give_way(connections);
	}
	listed = listed &&
		 (opened->is_adopted || connections->most == 0 ||
			 connections->list.count < connections->most) &&
		 tcp_list_add(&connections->list, &opened->entry);
	if (listed) {
		++*clients_like(connections, opened->entry.ends.client_ip);
		atomic_store(&opened->phase, phase_of(HTTP_NEW, now_ms));
	}
	pthread_mutex_unlock(&connections->list.lock);
	return listed;
}

bool http_connections_lack(struct http_connections *connections, uint64_t now_ms)
{
	bool is_new;

	pthread_mutex_lock(&connections->list.lock);
	is_new = !is_short(connections, now_ms);
	connections->short_ms = now_ms;
	give_way(connections);
	pthread_mutex_unlock(&connections->list.lock);
	return is_new;
}

void http_connections_closed(
	struct http_connections *connections, const struct http_connection *closed)
{
	pthread_mutex_lock(&connections->list.lock);
	tcp_list_remove(&connections->list, &closed->entry);
	--*clients_like(connections, closed->entry.ends.client_ip);
	pthread_mutex_unlock(&connections->list.lock);
}

void http_connections_enter(
	struct http_connection *connection, enum http_connection_state state, uint64_t now_ms)
{
	uint64_t phase = atomic_load(&connection->phase);

	while (state_of(phase) != HTTP_LEAVING &&
		!atomic_compare_exchange_weak(&connection->phase, &phase, phase_of(state, now_ms)))
		;
}

bool http_connections_is_leaving(const struct http_connection *connection)
{
	return state_of(atomic_load(&connection->phase)) == HTTP_LEAVING;
}

void http_connections_expire(struct http_connections *connections, uint64_t now_ms)
{
	pthread_mutex_lock(&connections->list.lock);
	for (size_t i = 0; i < connections->list.count; i++) {
		struct http_connection *one = connection_at(connections, i);
		uint64_t phase = atomic_load(&one->phase),
			 limit_ms = time_limit_ms[state_of(phase)];
		if (limit_ms != 0 && now_ms > since_of(phase) + limit_ms && end(one, phase))
			atomic_fetch_add(&connections->overdue, 1);
	}
	pthread_mutex_unlock(&connections->list.lock);
}

bool http_connections_are_short(struct http_connections *connections, uint64_t now_ms)
{
	bool are_short;

	pthread_mutex_lock(&connections->list.lock);
	are_short = is_short(connections, now_ms);
	pthread_mutex_unlock(&connections->list.lock);
	return are_short;
}

ipaddr http_connections_most(struct http_connections *connections, size_t *ret_count)
{
	ipaddr *ips, most = 0;
	size_t count, run = 0;

	*ret_count = 0;
	pthread_mutex_lock(&connections->list.lock);
	count = connections->list.count;
	ips = calloc(count + 1, sizeof *ips);
	for (size_t i = 0; i < count && ips != NULL; i++)
		ips[i] = connections->list.entry[i]->ends.client_ip;
	pthread_mutex_unlock(&connections->list.lock);
	if (ips == NULL)
		return 0;
	qsort(ips, count, sizeof *ips, ip_compare);
	for (size_t i = 0; i < count; i++) {
		run = i > 0 && ips[i] == ips[i - 1] ? run + 1 : 1;
		if (run > *ret_count) {
			*ret_count = run;
			most = ips[i];
		}
	}
	free(ips);
	return most;
}

bool http_connections_has_unsent(int fd)
{
	int bytes = 0;

	return ioctl(fd, SIOCOUTQ, &bytes) == 0 && bytes > 0;
}

bool http_connections_has_hung_up(int fd)
{
	struct pollfd asked = {.fd = fd, .events = POLLRDHUP};

	return poll(&asked, 1, 0) > 0;
}

size_t http_connections_unsent(struct http_connections *connections, ipaddr local_ip)
{
	size_t unsent = 0;

	pthread_mutex_lock(&connections->list.lock);
	for (size_t i = 0; i < connections->list.count; i++) {
		const struct http_connection *connection = connection_at(connections, i);
		/* The event loop must not wait for the lock of each socket that a thread is filling. */
		unsent += connection->entry.ends.local_ip == local_ip &&
			  (state_of(connection->phase) == HTTP_SERVED ||
				  http_connections_has_unsent(connection->fd));
	}
	pthread_mutex_unlock(&connections->list.lock);
	return unsent;
}

uint64_t http_connections_acked(int fd)
{
	struct tcp_info info = {0};
	socklen_t bytes = sizeof info;

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) == 0 ? info.tcpi_bytes_acked
									 : 0;
}

void http_connections_leave(struct http_connections *connections, ipaddr local_ip)
{
	pthread_mutex_lock(&connections->list.lock);
	for (size_t i = 0; i < connections->list.count; i++) {
		struct http_connection *one = connection_at(connections, i);
		if (!tcp_list_is_at(&one->entry, local_ip))
			continue;
		http_connections_enter(one, HTTP_LEAVING, 0);
		(void)shutdown(one->fd, SHUT_RDWR);
	}
	pthread_mutex_unlock(&connections->list.lock);
}
