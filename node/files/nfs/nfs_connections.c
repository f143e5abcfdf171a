#include "node/files/nfs/nfs_connections.h"

#include <assert.h>
#include <sys/epoll.h>
#include <sys/socket.h>

void nfs_connections_init(
	struct nfs_connections *connections, size_t places, size_t places_of_client)
{
	*connections =
		(struct nfs_connections){.places = places, .places_of_client = places_of_client};
	tcp_list_init(&connections->list);
}

void nfs_connections_fini(struct nfs_connections *connections)
{
	assert(connections->list.count == 0);
	tcp_list_fini(&connections->list);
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
static struct nfs_peer *peer_at(const struct nfs_connections *connections, size_t i)
{
	return (void *)((char *)connections->list.entry[i] - offsetof(struct nfs_peer, entry));
}

/* If all places are taken by connections that stay. */
static void give_way(const struct nfs_connections *connections)
{
	struct nfs_peer *longest = NULL;
	size_t staying = 0;
	for (size_t i = 0; i < connections->list.count; i++) {
		struct nfs_peer *peer = peer_at(connections, i);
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
	pthread_mutex_lock(&connections->list.lock);
	bool may = tcp_list_count_of_client(&connections->list, peer->entry.ends.client_ip) <
		   connections->places_of_client;
	if (may && connections->list.count >= connections->places)
		give_way(connections);
	may = may && tcp_list_add(&connections->list, &peer->entry);
	pthread_mutex_unlock(&connections->list.lock);
	return may;
}

struct nfs_peer *nfs_connections_first(struct nfs_connections *connections)
{
	pthread_mutex_lock(&connections->list.lock);
	struct nfs_peer *first = connections->list.count > 0 ? peer_at(connections, 0) : NULL;
	pthread_mutex_unlock(&connections->list.lock);
	return first;
}

void nfs_connections_remove(struct nfs_connections *connections, const struct nfs_peer *peer)
{
	pthread_mutex_lock(&connections->list.lock);
	tcp_list_remove(&connections->list, &peer->entry);
	pthread_mutex_unlock(&connections->list.lock);
}

void nfs_connections_abort(struct nfs_connections *connections, ipaddr local_ip)
{
	pthread_mutex_lock(&connections->list.lock);
	for (size_t i = 0; i < connections->list.count; i++)
		if (tcp_list_is_at(connections->list.entry[i], local_ip))
			abort_one(peer_at(connections, i));
	pthread_mutex_unlock(&connections->list.lock);
}

void nfs_connections_wake(struct nfs_connections *connections, int epoll)
{
	pthread_mutex_lock(&connections->list.lock);
	for (size_t i = 0; i < connections->list.count; i++) {
		struct nfs_peer *peer = peer_at(connections, i);
		struct epoll_event event = {.events = EPOLLOUT | EPOLLONESHOT, .data.ptr = peer};
		if (atomic_exchange(&peer->is_resting, false))
			(void)epoll_ctl(epoll, EPOLL_CTL_MOD, peer->watch.fd, &event);
	}
	pthread_mutex_unlock(&connections->list.lock);
}
