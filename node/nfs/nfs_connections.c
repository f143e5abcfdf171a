#include "node/nfs/nfs_connections.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <sys/epoll.h>
#include <sys/socket.h>

void nfs_connections_init(
	struct nfs_connections *connections, size_t places, size_t places_of_client)
{
	*connections =
		(struct nfs_connections){.places = places, .places_of_client = places_of_client};
	pthread_mutex_init(&connections->lock, NULL);
}

void nfs_connections_fini(struct nfs_connections *connections)
{
	assert(connections->count == 0);
	pthread_mutex_destroy(&connections->lock);
	free(connections->list);
}

/* The client gets a reset if it can be reached. Unlike shutdown() this leaves no state behind that
 * a FIN, which cannot leave from an address that is gone, would hold for minutes. */
static void abort_one(struct nfs_peer *peer)
{
	const struct sockaddr nobody = {.sa_family = AF_UNSPEC};
	peer->is_leaving = true;
	(void)connect(peer->watch.fd, &nobody, sizeof nobody);
}

/* Under the lock, as the next. */
static size_t count_of_client(const struct nfs_connections *connections, uint32_t client_ip)
{
	size_t count = 0;
	for (size_t i = 0; i < connections->count; i++)
		count += connections->list[i]->ends.client_ip == client_ip;
	return count;
}

/* If all places are taken by connections that stay. */
static void give_way(const struct nfs_connections *connections)
{
	struct nfs_peer *longest = NULL;
	size_t staying = 0;
	for (size_t i = 0; i < connections->count; i++) {
		struct nfs_peer *peer = connections->list[i];
		if (peer->is_leaving)
			continue;
		staying++;
		if (longest == NULL || atomic_load(&peer->used_ms) < atomic_load(&longest->used_ms))
			longest = peer;
	}
	if (longest != NULL && staying >= connections->places)
		abort_one(longest);
}

bool nfs_connections_add(struct nfs_connections *connections, struct nfs_peer *peer)
{
	pthread_mutex_lock(&connections->lock);
	bool may =
		count_of_client(connections, peer->ends.client_ip) < connections->places_of_client;
	if (may && connections->count >= connections->places)
		give_way(connections);
	if (may && connections->count == connections->capacity) {
		size_t capacity = connections->capacity * 2 + 64;
		struct nfs_peer **more =
			mem_realloc(connections->list, capacity, sizeof(struct nfs_peer *));
		connections->list = more;
		connections->capacity = capacity;
	}
	if (may) {
		peer->at = connections->count;
		connections->list[connections->count++] = peer;
	}
	pthread_mutex_unlock(&connections->lock);
	atomic_fetch_add(&connections->changes, may);
	return may;
}

struct nfs_peer *nfs_connections_first(struct nfs_connections *connections)
{
	pthread_mutex_lock(&connections->lock);
	struct nfs_peer *first = connections->count > 0 ? connections->list[0] : NULL;
	pthread_mutex_unlock(&connections->lock);
	return first;
}

void nfs_connections_remove(struct nfs_connections *connections, const struct nfs_peer *peer)
{
	pthread_mutex_lock(&connections->lock);
	assert(peer->at < connections->count && connections->list[peer->at] == peer);
	struct nfs_peer *last = connections->list[--connections->count];
	connections->list[peer->at] = last;
	last->at = peer->at;
	pthread_mutex_unlock(&connections->lock);
	atomic_fetch_add(&connections->changes, 1);
}

void nfs_connections_abort(struct nfs_connections *connections, uint32_t local_ip)
{
	pthread_mutex_lock(&connections->lock);
	for (size_t i = 0; i < connections->count; i++)
		if (local_ip == 0 || connections->list[i]->ends.local_ip == local_ip)
			abort_one(connections->list[i]);
	pthread_mutex_unlock(&connections->lock);
}

void nfs_connections_wake(struct nfs_connections *connections, int epoll)
{
	pthread_mutex_lock(&connections->lock);
	for (size_t i = 0; i < connections->count; i++) {
		struct nfs_peer *peer = connections->list[i];
		struct epoll_event event = {.events = EPOLLOUT | EPOLLONESHOT, .data.ptr = peer};
		if (atomic_exchange(&peer->is_resting, false))
			(void)epoll_ctl(epoll, EPOLL_CTL_MOD, peer->watch.fd, &event);
	}
	pthread_mutex_unlock(&connections->lock);
}

size_t nfs_connections_count(struct nfs_connections *connections)
{
	pthread_mutex_lock(&connections->lock);
	size_t count = connections->count;
	pthread_mutex_unlock(&connections->lock);
	return count;
}

size_t nfs_connections_get(
	struct nfs_connections *connections, struct tcp4_connection *ret_list, size_t max)
{
	pthread_mutex_lock(&connections->lock);
	size_t count = connections->count < max ? connections->count : max;
	for (size_t i = 0; i < count; i++)
		ret_list[i] = connections->list[i]->ends;
	pthread_mutex_unlock(&connections->lock);
	return count;
}
