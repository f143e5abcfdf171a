/* All threads wait on one epoll, and each socket is told to one of them at a time: a disk that is
 * slow holds up one connection and one thread. */
#include "node/files/nfs/nfs_server.h"

#include "node/files/content/content.h"
#include "node/files/nfs/nfs_answer.h"
#include "node/files/nfs/nfs_connections.h"
#include "node/files/nfs/nfs_held.h"
#include "node/files/nfs/nfs_ports.h"
#include "node/files/nfs/nfs_readers.h"
#include "node/files/nfs/nfs_trees.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/host/tcp_list.h"
#include "store/blob/blob_watch.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#define SERVER_THREADS    4
#define SERVER_PER_CLIENT 512
/* A machine that lost power says no word: its connection is to end all the same. */
#define SERVER_SILENCE_S 60
#define SERVER_PROBE_S   10

/* ---- one connection: calls come in, answers go out in their order.
 *
 *   recv -> record (nfs_rpc.h) -> nfs_answer() -> head by send, the file's bytes by sendfile
 *
 * Edge. One thread at a time has it. It never waits for the client: who does not read its answers
 * is asked for no more calls. Whose file is not on this node yet is told to ask again (nfs_held.h).
 * A MOUNT that comes too early rests, and all calls behind it, for NFS_TALK_REST_MS at most. */

#define NFS_TALK_REST_MS 30000u

struct nfs_counters {
	_Atomic uint64_t requests; /* calls that were answered */
	_Atomic uint64_t bytes;    /* of files, that the kernel took to send */
	/* Answers that something cannot be had, but for names that are not there; and connections
	 * that were not understood. */
	_Atomic uint64_t errors;
};

/* What all connections share, and a place for an answer of one thread. */
struct nfs_desk {
	struct content_source *content;
	struct nfs_source source;
	struct nfs_counters *counters;
	struct nfs_readers *readers; /* NULL: nobody wants to know */
	void *ctx;                   /* this and the next: as in nfs_server_config */
	void (*on_read)(void *ctx, ipaddr client_ip, bool ends_root);
	struct nfs_answer answer;
};

struct nfs_talk {
	struct nfs_peer peer; /* first: the list and epoll tell of a talk by it */
	pthread_mutex_t turn; /* of the thread that has it, of all that follows */
	uint8_t in[NFS_CALL_MAX];
	size_t in_bytes;
	uint64_t early_ms; /* since when its first call rests; 0: it does not */
	bool has_read;     /* the content of a file */
	bool has_root;     /* the end of a root file system */
	/* What is being sent. */
	uint8_t *head; /* own, on the heap, while it waits */
	size_t head_bytes;
	uint32_t body_bytes, padding_bytes;
	uint64_t body_offset;
	int body; /* one of those held */
	uint8_t body_sha256[32];
	struct nfs_held held;
};

enum nfs_talk_next {
	NFS_TALK_READ,  /* go on when there is something to read */
	NFS_TALK_WRITE, /* ... when there is room to write */
	NFS_TALK_GO_ON, /* ... after others had their turn */
	NFS_TALK_REST,  /* ... after a while */
	NFS_TALK_END,
};

#define TALK_CALLS 32u /* of a turn */

/* The socket is the talk's from now on. */
static struct nfs_talk *nfs_talk_new(int fd, const struct tcp_connection *ends)
{
	struct nfs_talk *talk = mem_calloc(1, sizeof *talk);
	talk->peer.watch = (struct nfs_watch){NFS_WATCH_TALK, fd};
	talk->peer.entry.ends = *ends;
	pthread_mutex_init(&talk->turn, NULL);
	return talk;
}

static void nfs_talk_free(struct nfs_talk *talk)
{
	if (talk == NULL)
		return;
	nfs_held_close(&talk->held);
	close(talk->peer.watch.fd);
	pthread_mutex_destroy(&talk->turn);
	free(talk->head);
	free(talk);
}

/* ---- sending: 1 all is sent, 0 the client is to read first, or negative errno */

static int sent(ssize_t result)
{
	return result >= 0 || errno == EINTR ? 1 : errno == EAGAIN ? 0 : -errno;
}

/* *ret_sent: of `bytes`. */
static int send_bytes(
	const struct nfs_talk *talk, const uint8_t *data, size_t bytes, bool more, size_t *ret_sent)
{
	int result = 1;
	for (*ret_sent = 0; *ret_sent < bytes && result > 0;) {
		ssize_t got = send(talk->peer.watch.fd, data + *ret_sent, bytes - *ret_sent,
			MSG_NOSIGNAL | (more ? MSG_MORE : 0));
		*ret_sent += got > 0 ? (size_t)got : 0;
		result = sent(got);
	}
	return result;
}

static int send_body(struct nfs_talk *talk, struct nfs_desk *desk)
{
	static const uint8_t zeros[3];
	int result = 1;
	while (talk->body_bytes > 0 && result > 0) {
		off_t offset = (off_t)talk->body_offset;
		ssize_t got =
			blob_sendfile(talk->peer.watch.fd, talk->body, &offset, talk->body_bytes);
		if (got == 0 || (got < 0 && errno == EIO)) {
			content_suspect(desk->content, talk->body_sha256);
			return -EIO;
		}
		if (got > 0) {
			talk->body_offset += (uint64_t)got;
			talk->body_bytes -= (uint32_t)got;
			atomic_fetch_add(&desk->counters->bytes, (uint64_t)got);
		}
		result = sent(got);
	}
	if (result > 0 && talk->padding_bytes > 0) {
		size_t bytes;
		result = send_bytes(talk, zeros, talk->padding_bytes, false, &bytes);
		talk->padding_bytes -= (uint32_t)bytes;
	}
	return result;
}

/* What an earlier turn left. */
static int send_rest(struct nfs_talk *talk, struct nfs_desk *desk)
{
	size_t bytes;
	if (talk->head != NULL) {
		int result = send_bytes(
			talk, talk->head, talk->head_bytes, talk->body_bytes > 0, &bytes);
		talk->head_bytes -= bytes;
		if (result <= 0) {
			memmove(talk->head, talk->head + bytes, talk->head_bytes);
			return result;
		}
		free(talk->head);
		talk->head = NULL;
	}
	return send_body(talk, desk);
}

static int send_answer(
	struct nfs_talk *talk, struct nfs_desk *desk, const struct nfs_answer *answer)
{
	size_t bytes;
	talk->body_bytes = answer->body_bytes;
	talk->body_offset = answer->body_offset;
	talk->padding_bytes = nfs_answer_padding(answer);
	int result =
		send_bytes(talk, answer->head, answer->head_bytes, answer->body_bytes > 0, &bytes);
	if (result == 0) {
		talk->head_bytes = answer->head_bytes - bytes;
		talk->head = mem_dup(answer->head + bytes, talk->head_bytes);
	}
	return result > 0 ? send_body(talk, desk) : result;
}

/* ---- calls */

static bool has_body(struct nfs_talk *talk, struct nfs_desk *desk, const struct nfs_answer *answer)
{
	talk->body =
		nfs_held_get(&talk->held, desk->content, answer, atomic_load(&talk->peer.used_ms));
	memcpy(talk->body_sha256, answer->sha256, sizeof talk->body_sha256);
	return talk->body >= 0;
}

/* Is the call to be answered later? */
static bool rests(struct nfs_talk *talk, const struct nfs_answer *answer)
{
	uint64_t now_ms = atomic_load(&talk->peer.used_ms);
	if (answer->is_early && talk->early_ms == 0)
		talk->early_ms = now_ms;
	bool later = answer->is_early && now_ms < talk->early_ms + NFS_TALK_REST_MS;
	if (!later)
		talk->early_ms = 0;
	return later;
}

/* 1: go on, 0: the client is to read first, -EAGAIN: this call is to rest, or negative errno. */
static int answer_call(struct nfs_talk *talk, struct nfs_desk *desk, size_t call_bytes)
{
	struct nfs_answer *answer = &desk->answer;
	int result = nfs_answer(&desk->source, talk->peer.entry.ends.local_ip,
		talk->in + NFS_MARK_BYTES, call_bytes, answer);
	if (result < 0)
		return result;
	if (rests(talk, answer))
		return -EAGAIN;
	if (answer->use != NFS_USE_NONE && desk->readers != NULL)
		nfs_readers_note(desk->readers, talk->peer.entry.ends.client_ip,
			talk->peer.entry.ends.local_ip, answer->id, answer->use == NFS_USE_MOUNT);
	if (answer->status == NFS_STALE)
		nfs_held_close(&talk->held); /* the disk may want a removed image's room */
	if (answer->body_bytes > 0 && !has_body(talk, desk, answer))
		nfs_answer_fail(answer, NFS_JUKEBOX);
	if (answer->body_bytes > 0 && !(answer->ends_root ? talk->has_root : talk->has_read) &&
		desk->on_read != NULL) {
		talk->has_read = true;
		talk->has_root = answer->ends_root;
		desk->on_read(desk->ctx, talk->peer.entry.ends.client_ip, answer->ends_root);
	}
	atomic_fetch_add(&desk->counters->requests, 1);
	atomic_fetch_add(
		&desk->counters->errors, answer->status != NFS_OK && answer->status != NFS_NOENT);
	return send_answer(talk, desk, answer);
}

/* The next call if it is there; 1: go on, 0: nothing more came, or negative errno. */
static int take_call(struct nfs_talk *talk, struct nfs_desk *desk, bool *ret_blocked)
{
	size_t call_bytes, used;
	int result = nfs_rpc_record(talk->in, talk->in_bytes, &call_bytes, &used);
	if (result > 0) {
		result = answer_call(talk, desk, call_bytes);
		if (result == -EAGAIN)
			return result;
		*ret_blocked = result == 0;
		talk->in_bytes -= used;
		memmove(talk->in, talk->in + used, talk->in_bytes);
		return result < 0 ? result : 1;
	}
	if (result < 0)
		return result;
	ssize_t got = recv(talk->peer.watch.fd, talk->in + talk->in_bytes,
		sizeof talk->in - talk->in_bytes, MSG_DONTWAIT);
	if (got == 0) { /* it may still wait for what it asked for */
		const struct linger as_usual = {0, 0};
		(void)setsockopt(
			talk->peer.watch.fd, SOL_SOCKET, SO_LINGER, &as_usual, sizeof as_usual);
		return -ECONNRESET;
	}
	talk->in_bytes += got > 0 ? (size_t)got : 0;
	return sent(got);
}

static enum nfs_talk_next nfs_talk_serve(struct nfs_talk *talk, struct nfs_desk *desk)
{
	int result = send_rest(talk, desk);
	if (result == 0)
		return NFS_TALK_WRITE;
	for (unsigned i = 0; i < TALK_CALLS && result > 0; i++) {
		bool blocked = false;
		result = take_call(talk, desk, &blocked);
		if (result > 0 && blocked)
			return NFS_TALK_WRITE;
	}
	if (result == -EAGAIN)
		return NFS_TALK_REST;
	if (result == -EBADMSG || result == -EMSGSIZE)
		atomic_fetch_add(&desk->counters->errors, 1);
	return result < 0 ? NFS_TALK_END : result == 0 ? NFS_TALK_READ : NFS_TALK_GO_ON;
}

/* ---- the server */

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
