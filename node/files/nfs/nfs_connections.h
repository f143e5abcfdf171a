/* node/files/nfs/nfs_connections.h: the open connections of the NFS server: how many there may be, and
 * which are to end.
 *
 * Any thread. A connection is in the list for as long as its socket is open. Only the thread that
 * serves it closes it; the others abort it, which that thread notices. A client whose connection is
 * aborted connects again, from the same port, and repeats what was not answered: so nothing is lost
 * by it, while an old connection that lives on would swallow the new one.
 */
#ifndef NODE_FILES_NFS_NFS_CONNECTIONS_H
#define NODE_FILES_NFS_NFS_CONNECTIONS_H

#include "proto/base/ip.h"
#include "proto/host/tcp_list.h"
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What epoll tells of. */
struct nfs_watch {
	enum { NFS_WATCH_STOP, NFS_WATCH_ACCEPT, NFS_WATCH_DATAGRAM, NFS_WATCH_TALK } kind;
	int fd;
};

struct nfs_peer {
	struct nfs_watch watch;
	struct tcp_list_entry entry;
	_Atomic uint64_t used_ms; /* when it last asked; CLOCK_MONOTONIC */
	_Atomic bool is_resting;  /* epoll is not to tell of it before it is woken */
	bool is_leaving;          /* it was aborted, and will close; under the list's lock */
};

struct nfs_connections {
	struct tcp_list list;
	size_t places;           /* beyond so many, the one that rests longest gives way */
	size_t places_of_client; /* beyond so many of one address, none is let in */
};

void nfs_connections_init(
	struct nfs_connections *connections, size_t places, size_t places_of_client);
void nfs_connections_fini(struct nfs_connections *connections);
/* False: it may not be. */
bool nfs_connections_add(struct nfs_connections *connections, struct nfs_peer *peer);
/* Any of them; NULL: there are none. */
struct nfs_peer *nfs_connections_first(struct nfs_connections *connections);
/* Before its socket is closed. */
void nfs_connections_remove(struct nfs_connections *connections, const struct nfs_peer *peer);
/* Abort those at this address of ours (host order), or all: 0. */
void nfs_connections_abort(struct nfs_connections *connections, ipaddr local_ip);
/* Let epoll tell of those that rest, as soon as one can write. */
void nfs_connections_wake(struct nfs_connections *connections, int epoll);

#endif
