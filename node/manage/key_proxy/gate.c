/* A connection is two ends, the client's and the ZeroMQ socket's:
 *
 *   HELLO (the client's first bytes are read) -> COPY (both ways) -> closed
 *
 * What one end does not take at once is held for it, and the other end is not read meanwhile: at
 * most GATE_CHUNK bytes in each direction.
 */
#include "node/manage/key_proxy/gate.h"

#include "node/manage/key_proxy/gate_hello.h"
#include "node/manage/key_proxy/gate_seats.h"
#include "proto/base/clock.h"
#include "proto/base/ip_port.h"
#include "proto/base/mem.h"
#include "proto/base/net.h"
#include "proto/base/text.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#define GATE_CONNECTIONS_MAX 16384
#define GATE_CHUNK           (256u << 10)
#define GATE_CHUNKS          4 /* of one connection, before others have their turn */
#define GATE_HELLO_MS        3000
#define GATE_LOOK_MS         250
#define GATE_STOP_MS         200
#define GATE_QUIET_MS        20
#define GATE_EVENTS          128
#define GATE_BACKLOG         512

struct connection;

struct end {
	struct connection *connection;
	int fd;
	uint32_t events; /* that epoll tells of */
	uint8_t *held;   /* heap: to be written there first */
	size_t held_bytes, held_at;
};

/* In the order in which they came. */
TAILQ_HEAD(list, connection);

struct connection {
	struct end client, inner;
	TAILQ_ENTRY(connection) link;
	struct list *list;
	unsigned door;
	uint32_t seat;
	uint64_t since_ms;
	uint8_t hello[GATE_HELLO_BYTES];
	size_t hello_bytes;
	size_t skipped; /* of the inner socket's greeting, which the client has had from us */
	bool copies, closed;
};

struct gate {
	pthread_t thread;
	bool running;
	int epoll, stop;
	struct end listener[GATE_DOORS_MAX]; /* connection is NULL */
	ipaddr ip[GATE_DOORS_MAX];
	uint16_t port[GATE_DOORS_MAX];
	pthread_mutex_t lock; /* of the next four */
	struct gate_key keys[GATE_KEYS_MAX];
	size_t key_count;
	struct gate_seats seats;
	/* ---- of the thread */
	struct list fresh, settled, closed; /* fresh: they have said nothing yet */
	size_t count;
	uint8_t chunk[GATE_CHUNK];
};

/* ---- connections */

static void move_to(struct list *list, struct connection *connection)
{
	if (connection->list != NULL)
		TAILQ_REMOVE(connection->list, connection, link);
	connection->list = list;
	TAILQ_INSERT_TAIL(list, connection, link);
}

static void close_end(struct end *end)
{
	if (end->fd >= 0)
		close(end->fd);
	end->fd = -1;
	free(end->held);
	end->held = NULL;
}

/* Events of this turn may still name it: freed at its end. */
static void drop(struct gate *gate, struct connection *connection)
{
	if (connection->closed)
		return;
	close_end(&connection->client);
	close_end(&connection->inner);
	if (connection->seat != 0) {
		pthread_mutex_lock(&gate->lock);
		gate_seats_leave(&gate->seats, connection->seat);
		pthread_mutex_unlock(&gate->lock);
	}
	connection->closed = true;
	move_to(&gate->closed, connection);
	gate->count--;
}

static void free_closed(struct gate *gate)
{
	while (!TAILQ_EMPTY(&gate->closed)) {
		struct connection *connection = TAILQ_FIRST(&gate->closed);
		TAILQ_REMOVE(connection->list, connection, link);
		free(connection);
	}
}

static struct end *other_of(struct end *end)
{
	struct connection *connection = end->connection;

	return end == &connection->client ? &connection->inner : &connection->client;
}

/* Tell epoll what the end waits for. An end that waits for nothing is taken out: epoll would tell of
 * its hang-up for ever. */
static void await(struct gate *gate, struct end *end)
{
	struct connection *connection = end->connection;
	bool may_read = !connection->copies || other_of(end)->held == NULL;
	uint32_t events =
		(may_read ? (uint32_t)EPOLLIN : 0) | (end->held != NULL ? (uint32_t)EPOLLOUT : 0);
	struct epoll_event event = {.events = events, .data.ptr = end};

	if (end->fd < 0 || events == end->events)
		return;
	epoll_ctl(gate->epoll,
		events == 0        ? EPOLL_CTL_DEL
		: end->events == 0 ? EPOLL_CTL_ADD
				   : EPOLL_CTL_MOD,
		end->fd, &event);
	end->events = events;
}

/* ---- copying */

/* False: the connection is over. */
static bool hold(struct end *end, const uint8_t *data, size_t bytes)
{
	end->held = malloc(bytes);
	if (end->held == NULL)
		return false;
	memcpy(end->held, data, bytes);
	end->held_bytes = bytes;
	end->held_at = 0;
	return true;
}

static bool give(struct end *end, const uint8_t *data, size_t bytes)
{
	ssize_t sent = bytes == 0 ? 0 : send(end->fd, data, bytes, MSG_NOSIGNAL);

	if (sent < 0 && errno != EAGAIN && errno != EINTR)
		return false;
	sent = sent < 0 ? 0 : sent;
	return (size_t)sent == bytes || hold(end, data + sent, bytes - (size_t)sent);
}

static bool give_held(struct end *end)
{
	ssize_t sent = send(
		end->fd, end->held + end->held_at, end->held_bytes - end->held_at, MSG_NOSIGNAL);

	if (sent < 0)
		return errno == EAGAIN || errno == EINTR;
	end->held_at += (size_t)sent;
	if (end->held_at == end->held_bytes) {
		free(end->held);
		end->held = NULL;
	}
	return true;
}

/* What comes from `from` goes to the other end. False: the connection is over. */
static bool copy(struct gate *gate, struct end *from)
{
	struct connection *connection = from->connection;
	struct end *to = other_of(from);

	for (unsigned i = 0; i < GATE_CHUNKS && to->held == NULL; i++) {
		ssize_t got = recv(from->fd, gate->chunk, sizeof gate->chunk, 0);
		size_t skip = 0;
		if (got < 0)
			return errno == EAGAIN || errno == EINTR;
		if (got == 0)
			return false; /* and all that came before is there */
		if (from == &connection->inner && connection->skipped < GATE_GREETING_BYTES) {
			skip = GATE_GREETING_BYTES - connection->skipped;
			skip = skip < (size_t)got ? skip : (size_t)got;
			connection->skipped += skip;
		}
		if (!give(to, gate->chunk + skip, (size_t)got - skip))
			return false;
		if ((size_t)got < sizeof gate->chunk)
			break;
	}
	return true;
}

/* ---- the way in */

/* The port of the door that has the key which the client expects; 0: nobody has it. */
static uint16_t port_for(struct gate *gate, const struct connection *connection)
{
	struct gate_key keys[GATE_KEYS_MAX];
	size_t count;
	uint16_t port = 0;

	pthread_mutex_lock(&gate->lock);
	count = gate->key_count;
	memcpy(keys, gate->keys, sizeof keys);
	pthread_mutex_unlock(&gate->lock);
	for (size_t i = 0; i < count && port == 0; i++)
		if (gate_hello_is_for(connection->hello, keys[i].secret_key))
			port = keys[i].port[connection->door];
	sodium_memzero(keys, sizeof keys);
	return port;
}

static uint32_t take_seat(struct gate *gate, int fd)
{
	union net_address from = {.v6 = {0}};
	socklen_t bytes = sizeof from;
	uint32_t seat;

	if (getpeername(fd, &from.any, &bytes) != 0)
		return 0;
	pthread_mutex_lock(&gate->lock);
	seat = gate_seats_take(&gate->seats, net_address_ip(&from.any));
	pthread_mutex_unlock(&gate->lock);
	return seat;
}

static void set_options(int fd)
{
	const int on = 1;

	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

static bool connect_inner(struct gate *gate, struct connection *connection, uint16_t port)
{
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	connection->inner.fd = fd;
	connection->seat = take_seat(gate, connection->client.fd);
	if (fd < 0 || connection->seat == 0)
		return false;
	set_options(fd);
	struct sockaddr_in from = net_address4(connection->seat, 0);
	struct sockaddr_in to = net_address4(INADDR_LOOPBACK, port);
	if (bind(fd, (struct sockaddr *)&from, sizeof from) != 0 ||
		(connect(fd, (struct sockaddr *)&to, sizeof to) != 0 && errno != EINPROGRESS))
		return false;
	connection->copies = true;
	move_to(&gate->settled, connection);
	return hold(&connection->inner, connection->hello, GATE_HELLO_BYTES);
}

/* False: the connection is over. */
static bool read_hello(struct gate *gate, struct connection *connection)
{
	ssize_t got = recv(connection->client.fd, connection->hello + connection->hello_bytes,
		GATE_HELLO_BYTES - connection->hello_bytes, 0);
	enum gate_hello hello;
	uint16_t port;

	if (got <= 0)
		return got < 0 && (errno == EAGAIN || errno == EINTR);
	connection->hello_bytes += (size_t)got;
	hello = gate_hello_look(connection->hello, connection->hello_bytes);
	if (hello != GATE_HELLO_WHOLE)
		return hello == GATE_HELLO_MORE;
	port = port_for(gate, connection);
	return port != 0 && connect_inner(gate, connection, port);
}

/* Who has said nothing yet makes room for the next one. False: there is none. */
static bool make_room(struct gate *gate)
{
	bool any = !TAILQ_EMPTY(&gate->fresh);

	if (any)
		drop(gate, TAILQ_FIRST(&gate->fresh));
	return any;
}

static void welcome(struct gate *gate, unsigned door, int fd)
{
	struct connection *connection = calloc(1, sizeof *connection);
	uint8_t greeting[GATE_GREETING_BYTES];

	if (connection == NULL || (gate->count >= GATE_CONNECTIONS_MAX && !make_room(gate))) {
		free(connection);
		close(fd);
		return;
	}
	set_options(fd);
	connection->door = door;
	connection->since_ms = clock_now_ms();
	connection->client = (struct end){.connection = connection, .fd = fd};
	connection->inner = (struct end){.connection = connection, .fd = -1};
	move_to(&gate->fresh, connection);
	gate->count++;
	gate_greeting(greeting);
	if (give(&connection->client, greeting, sizeof greeting))
		await(gate, &connection->client);
	else
		drop(gate, connection);
}

static void on_listener(struct gate *gate, const struct end *listener)
{
	for (unsigned i = 0; i < 64; i++) {
		int fd = accept4(listener->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (fd >= 0) {
			welcome(gate, (unsigned)(listener - gate->listener), fd);
			continue;
		}
		/* No descriptors: it would be told at once again. */
		if ((errno == EMFILE || errno == ENFILE || errno == ENOMEM) && !make_room(gate))
			clock_sleep_ms(10);
		return;
	}
}

/* ---- the thread */

static void on_end(struct gate *gate, struct end *end, uint32_t events)
{
	struct connection *connection = end->connection;
	bool goes_on = true;

	if (connection->closed)
		return;
	if (end->held != NULL && (events & (EPOLLOUT | EPOLLERR | EPOLLHUP)) != 0)
		goes_on = give_held(end);
	if (goes_on && (events & (EPOLLIN | EPOLLERR | EPOLLHUP)) != 0)
		goes_on = connection->copies ? copy(gate, end) : read_hello(gate, connection);
	if (!goes_on) {
		drop(gate, connection);
		return;
	}
	await(gate, &connection->client);
	await(gate, &connection->inner);
}

static void drop_silent(struct gate *gate)
{
	uint64_t now = clock_now_ms();

	while (!TAILQ_EMPTY(&gate->fresh) &&
		now - TAILQ_FIRST(&gate->fresh)->since_ms >= GATE_HELLO_MS)
		drop(gate, TAILQ_FIRST(&gate->fresh));
}

/* Replies may still be on their way: until when they have time. */
static uint64_t stop(struct gate *gate)
{
	epoll_ctl(gate->epoll, EPOLL_CTL_DEL, gate->stop, NULL);
	for (unsigned i = 0; i < GATE_DOORS_MAX; i++)
		close_end(&gate->listener[i]);
	return clock_now_ms() + GATE_STOP_MS;
}

static int wait_ms(const struct gate *gate, uint64_t end_ms)
{
	return end_ms != 0 ? GATE_QUIET_MS : !TAILQ_EMPTY(&gate->fresh) ? GATE_LOOK_MS : -1;
}

static void *run(void *ctx)
{
	struct gate *gate = ctx;
	struct epoll_event events[GATE_EVENTS];
	uint64_t end_ms = 0; /* not 0: asked to stop */

	while (end_ms == 0 || clock_now_ms() < end_ms) {
		int count = epoll_wait(gate->epoll, events, GATE_EVENTS, wait_ms(gate, end_ms));
		if (count == 0 && end_ms != 0)
			break;
		for (int i = 0; i < count; i++) {
			struct end *end = events[i].data.ptr;
			if (end == NULL)
				end_ms = stop(gate);
			else if (end->connection == NULL)
				on_listener(gate, end);
			else
				on_end(gate, end, events[i].events);
		}
		drop_silent(gate);
		free_closed(gate);
	}
	return NULL;
}

/* ---- the outside */

struct gate *gate_new(void)
{
	struct gate *gate = mem_calloc(1, sizeof *gate);
	struct epoll_event event = {.events = EPOLLIN};

	pthread_mutex_init(&gate->lock, NULL);
	TAILQ_INIT(&gate->fresh);
	TAILQ_INIT(&gate->settled);
	TAILQ_INIT(&gate->closed);
	gate->epoll = epoll_create1(EPOLL_CLOEXEC);
	gate->stop = eventfd(0, EFD_CLOEXEC);
	for (unsigned i = 0; i < GATE_DOORS_MAX; i++)
		gate->listener[i].fd = -1;
	if (gate->epoll >= 0 && gate->stop >= 0 &&
		epoll_ctl(gate->epoll, EPOLL_CTL_ADD, gate->stop, &event) == 0)
		return gate;
	gate_close(gate);
	return NULL;
}

int gate_direct(const struct gate *gate, unsigned door)
{
	uint16_t port = gate->port[door];

	return net_listen_tcp(
		gate->ip[door], &port, NET_REUSE_ADDRESS | NET_REUSE_PORT, GATE_BACKLOG);
}

int gate_listen(struct gate *gate, unsigned door, const char *address)
{
	struct end *listener = &gate->listener[door];
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = listener};

	if (!ip_port_parse(address, &gate->ip[door], &gate->port[door]))
		return -EINVAL;
	listener->fd = gate_direct(gate, door);
	if (listener->fd < 0)
		return listener->fd;
	return epoll_ctl(gate->epoll, EPOLL_CTL_ADD, listener->fd, &event) == 0 ? 0 : -errno;
}

/* Sockets of a port are numbered in the order in which they began to listen: the gate's is 0. */
bool gate_steer(const struct gate *gate, unsigned door, bool direct)
{
	struct sock_filter choose = {BPF_RET | BPF_K, 0, 0, direct ? 1 : 0};
	const struct sock_fprog program = {1, &choose};

	return setsockopt(gate->listener[door].fd, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &program,
		       sizeof program) == 0;
}

void gate_set_keys(struct gate *gate, const struct gate_key *keys, size_t count)
{
	pthread_mutex_lock(&gate->lock);
	gate->key_count = count < GATE_KEYS_MAX ? count : GATE_KEYS_MAX;
	memcpy(gate->keys, keys, gate->key_count * sizeof *keys);
	pthread_mutex_unlock(&gate->lock);
}

int gate_start(struct gate *gate)
{
	int result = pthread_create(&gate->thread, NULL, run, gate);

	gate->running = result == 0;
	return -result;
}

void gate_close(struct gate *gate)
{
	if (gate == NULL)
		return;
	if (gate->running && eventfd_write(gate->stop, 1) == 0)
		pthread_join(gate->thread, NULL);
	while (!TAILQ_EMPTY(&gate->fresh))
		drop(gate, TAILQ_FIRST(&gate->fresh));
	while (!TAILQ_EMPTY(&gate->settled))
		drop(gate, TAILQ_FIRST(&gate->settled));
	free_closed(gate);
	for (unsigned i = 0; i < GATE_DOORS_MAX; i++)
		close_end(&gate->listener[i]);
	if (gate->epoll >= 0)
		close(gate->epoll);
	if (gate->stop >= 0)
		close(gate->stop);
	pthread_mutex_destroy(&gate->lock);
	sodium_memzero(gate->keys, sizeof gate->keys);
	free(gate);
}

bool gate_client(struct gate *gate, const char *inner, char *ret_address, size_t address_bytes)
{
	uint32_t seat;
	ipaddr ip;

	if (gate == NULL || text_ip4_parse(inner, &seat) != 0)
		return false;
	pthread_mutex_lock(&gate->lock);
	ip = gate_seats_find(&gate->seats, seat);
	pthread_mutex_unlock(&gate->lock);
	if (ip != 0)
		snprintf(ret_address, address_bytes, "%s", TEXT_IP(ip));
	return ip != 0;
}
