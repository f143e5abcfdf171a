/* All threads wait on one epoll, and each socket is told to one of them at a time: a disk that is
 * slow holds up one connection and one thread. */
#include "node/files/nfs/nfs_server.h"

#include "node/files/nfs/nfs_connections.h"
#include "node/files/nfs/nfs_ports.h"
#include "node/files/nfs/nfs_talk.h"
#include "node/files/nfs/nfs_trees.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/host/tcp_ends.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#define SERVER_THREADS    4
#define SERVER_PER_CLIENT 512
/* A machine that lost power says no word: its connection is to end all the same. */
#define SERVER_SILENCE_S 60
#define SERVER_PROBE_S   10

struct worker {
	struct nfs_server *server;
	pthread_t thread;
	struct nfs_desk desk;
};

struct nfs_server {
	int epoll, stop;
	struct nfs_watch stop_watch;
	struct nfs_ports ports;
	struct nfs_connections connections;
	struct nfs_trees *trees;
	struct nfs_counters counters;
	struct worker worker[SERVER_THREADS];
	unsigned thread_count;
	bool serves, serves6;
};

/* ---- connections */

/* Whoever closes it resets it, the kernel of a daemon that was killed, too: after a FIN Linux waits
 * twice as long before it tries again where it was refused. */
static void set_options(int fd)
{
	const struct linger none = {1, 0};
	const struct {
		int level, name, value;
	} options[] = {{IPPROTO_TCP, TCP_NODELAY, 1}, {SOL_SOCKET, SO_KEEPALIVE, 1},
		{IPPROTO_TCP, TCP_KEEPIDLE, SERVER_PROBE_S},
		{IPPROTO_TCP, TCP_KEEPINTVL, SERVER_PROBE_S},
		{IPPROTO_TCP, TCP_USER_TIMEOUT, SERVER_SILENCE_S * 1000}};
	for (size_t i = 0; i < ARRAY_COUNT(options); i++)
		(void)setsockopt(fd, options[i].level, options[i].name, &options[i].value,
			sizeof options[i].value);
	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &none, sizeof none);
}

static void on_accepted(void *ctx, int fd)
{
	struct nfs_server *server = ctx;
	struct tcp_connection ends;
	if (!tcp_ends_get(fd, &ends) ||
		!confine_admits_connection(server->ports.confine, CONFINE_NFS, fd, &ends)) {
		close(fd);
		return;
	}
	set_options(fd);
	struct nfs_talk *talk = nfs_talk_new(fd, &ends);
	struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = talk};
	atomic_store(&talk->peer.used_ms, clock_now_ms());
	if (!nfs_connections_add(&server->connections, &talk->peer)) {
		nfs_talk_free(talk);
		return;
	}
	pthread_mutex_lock(&talk->turn);
	(void)epoll_ctl(server->epoll, EPOLL_CTL_ADD, fd, &event);
	pthread_mutex_unlock(&talk->turn);
}

static void end(struct nfs_server *server, struct nfs_talk *talk)
{
	nfs_connections_remove(&server->connections, &talk->peer);
	nfs_talk_free(talk);
}

static void serve(struct nfs_server *server, struct nfs_desk *desk, struct nfs_talk *talk)
{
	static const uint32_t events[] = {[NFS_TALK_READ] = EPOLLIN,
		[NFS_TALK_WRITE] = EPOLLOUT,
		[NFS_TALK_GO_ON] = EPOLLIN | EPOLLOUT,
		[NFS_TALK_REST] = 0};
	pthread_mutex_lock(&talk->turn);
	atomic_store(&talk->peer.used_ms, clock_now_ms());
	enum nfs_talk_next next = nfs_talk_serve(talk, desk);
	if (next == NFS_TALK_END) {
		pthread_mutex_unlock(&talk->turn);
		end(server, talk);
		return;
	}
	/* Another thread may be told of it at once: it waits for the end of this turn. */
	struct epoll_event event = {.events = events[next] | EPOLLONESHOT, .data.ptr = talk};
	if (next == NFS_TALK_REST)
		atomic_store(&talk->peer.is_resting, true);
	else
		(void)epoll_ctl(server->epoll, EPOLL_CTL_MOD, talk->peer.watch.fd, &event);
	pthread_mutex_unlock(&talk->turn);
}

/* ---- threads */

static void *run(void *ctx)
{
	struct worker *worker = ctx;
	struct nfs_server *server = worker->server;
	for (;;) {
		struct epoll_event event;
		if (epoll_wait(server->epoll, &event, 1, -1) != 1)
			continue;
		struct nfs_watch *watch = event.data.ptr;
		switch (watch->kind) {
		case NFS_WATCH_STOP: return NULL;
		case NFS_WATCH_ACCEPT:
			nfs_ports_accept(&server->ports, watch, on_accepted, server);
			break;
		case NFS_WATCH_DATAGRAM:
			nfs_ports_answer(&server->ports, watch, &worker->desk.answer);
			break;
		case NFS_WATCH_TALK: serve(server, &worker->desk, event.data.ptr); break;
		}
	}
}

static int start_threads(struct nfs_server *server, const struct nfs_server_config *config)
{
	for (unsigned i = 0; i < SERVER_THREADS; i++) {
		struct worker *worker = &server->worker[i];
		worker->desk.content = config->content;
		worker->desk.readers = config->readers;
		worker->desk.ctx = config->ctx;
		worker->desk.on_read = config->on_read;
		worker->desk.counters = &server->counters;
		nfs_trees_source(server->trees, &worker->desk.source);
		worker->server = server;
		int error = pthread_create(&worker->thread, NULL, run, worker);
		if (error != 0)
			return -error;
		server->thread_count++;
	}
	return 0;
}

/* ---- from outside */

int nfs_server_open(const struct nfs_server_config *config, struct nfs_server **ret_server)
{
	struct nfs_server *server = mem_calloc(1, sizeof *server);
	assert(config->content != NULL);
	server->epoll = epoll_create1(EPOLL_CLOEXEC);
	server->stop = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	nfs_ports_init(&server->ports, server->epoll, config->address,
		config->port != 0 ? config->port : NFS_PORT,
		config->portmap_port != 0 ? config->portmap_port : NFS_PORTMAP_PORT);
	server->ports.confine = config->confine;
	nfs_connections_init(&server->connections,
		config->places != 0 ? config->places : NFS_SERVER_PLACES, SERVER_PER_CLIENT);
	server->connections.list.on_first = config->on_first_connection;
	server->connections.list.ctx = config->ctx;
	server->trees = nfs_trees_new(config->content);
	server->stop_watch = (struct nfs_watch){NFS_WATCH_STOP, server->stop};
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = &server->stop_watch};
	int result =
		server->epoll < 0 || server->stop < 0 ||
				epoll_ctl(server->epoll, EPOLL_CTL_ADD, server->stop, &event) != 0
			? -errno
			: start_threads(server, config);
	if (result < 0) {
		nfs_server_close(server);
		return result;
	}
	*ret_server = server;
	return 0;
}

void nfs_server_tick(struct nfs_server *server, bool wanted)
{
	nfs_ports_tick(&server->ports, wanted);
	if (server->serves && !wanted)
		nfs_connections_abort(&server->connections, 0);
	server->serves = wanted;
	nfs_connections_wake(&server->connections, server->epoll);
}

void nfs_server_follow(struct nfs_server *server, bool wanted)
{
	if (wanted != server->serves)
		nfs_server_tick(server, wanted);
}

int nfs_server_set_ip6(struct nfs_server *server, ipaddr address)
{
	bool wanted = server->serves && address != 0;
	int error = nfs_ports_set_ip6(&server->ports, wanted ? address : 0);
	if (server->serves6 && !wanted)
		nfs_connections_abort(&server->connections, IP6_ANY);
	server->serves6 = wanted;
	return error;
}

_Static_assert(NFS_SERVER_READ_MAX == NFS_TREES_MAX, "a place for each tree");

size_t nfs_server_get_read(
	struct nfs_server *server, uint64_t now_s, uint8_t ret_digest[NFS_SERVER_READ_MAX][32])
{
	return nfs_trees_get_read(server->trees, now_s, ret_digest);
}

void nfs_server_read_told(
	struct nfs_server *server, uint64_t now_s, uint8_t digest[][32], size_t count)
{
	nfs_trees_read_told(server->trees, now_s, digest, count);
}

void nfs_server_get_stats(struct nfs_server *server, struct nfs_server_stats *ret_stats)
{
	*ret_stats = (struct nfs_server_stats){
		.connections = tcp_list_count(&server->connections.list),
		.requests = atomic_load(&server->counters.requests),
		.bytes = atomic_load(&server->counters.bytes),
		.errors = atomic_load(&server->counters.errors),
	};
}

size_t nfs_server_get_connections(
	struct nfs_server *server, struct tcp_connection *ret_list, size_t max)
{
	return tcp_list_get(&server->connections.list, ret_list, max);
}

uint64_t nfs_server_connection_changes(const struct nfs_server *server)
{
	return atomic_load(&server->connections.list.changes);
}

void nfs_server_leave(struct nfs_server *server, ipaddr local_ip)
{
	assert(local_ip != 0);
	nfs_connections_abort(&server->connections, local_ip);
}

void nfs_server_close(struct nfs_server *server)
{
	if (server == NULL)
		return;
	(void)eventfd_write(server->stop, 1);
	for (unsigned i = 0; i < server->thread_count; i++)
		pthread_join(server->worker[i].thread, NULL);
	nfs_ports_fini(&server->ports);
	for (struct nfs_peer *peer; (peer = nfs_connections_first(&server->connections)) != NULL;)
		end(server, (struct nfs_talk *)peer);
	nfs_connections_fini(&server->connections);
	nfs_trees_free(server->trees);
	close(server->stop);
	close(server->epoll);
	free(server);
}
