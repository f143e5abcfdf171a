/* node/files/nfs/nfs_server.h: every published image as a directory that can be mounted by NFS 3, to
 * read.
 *
 *     mount -t nfs -o vers=3,tcp,nolock ADDRESS:/IMAGE /mnt
 *
 * Edge file. Threads of its own with one epoll; the ports (nfs_ports.h) follow the settings and are
 * tried again when somebody else has them: the daemon starts without. The server keeps nothing that
 * a client relies on, so any node answers what another one was asked (nfs_answer.h). A client goes
 * on with its connection for as long as it has the directory; when a service address moves, that
 * connection must end at once on both sides: nfs_server_leave() where it was, address_tickle.h
 * where it is now.
 */
#ifndef NODE_FILES_NFS_NFS_SERVER_H
#define NODE_FILES_NFS_NFS_SERVER_H

#include "node/files/content/content.h"
#include "proto/base/ip.h"
#include "proto/wire/packet/tcp_segment.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct confine;
struct nfs_readers;
#define NFS_SERVER_PLACES 4096 /* connections, unless the configuration has another number */

struct nfs_server;

struct nfs_server_config {
	struct content_source *content; /* borrowed until close, as the next */
	struct nfs_readers *readers;    /* is told who reads; may be NULL */
	struct confine *confine;        /* NULL: every interface is served */
	ipaddr address;                 /* host order; 0: all */
	/* 0: 2049 and 111. */
	uint16_t port, portmap_port;
	size_t places; /* for connections; 0: 4096 */
	void *ctx;
	void (*on_first_connection)(void *ctx); /* as in http_config */
	/* A connection has requested the content of a file for the first time, or the end of a packed root
	 * file system. Any thread; may be NULL. */
	void (*on_read)(void *ctx, ipaddr client_ip, bool ends_root);
};

struct nfs_server_stats {
	uint64_t connections, requests, bytes, errors; /* see struct nfs_counters */
};

/* No port is open yet. 0 or negative errno. */
int nfs_server_open(const struct nfs_server_config *config, struct nfs_server **ret_server);
/* Open the ports, or close them and end all connections. Once a second, from one thread. */
void nfs_server_tick(struct nfs_server *server, bool wanted);
/* Between two ticks, from their thread: does the same if `wanted` has changed. */
void nfs_server_follow(struct nfs_server *server, bool wanted);
/* As http_server_set_ip6(), after nfs_server_tick() and from its thread. */
int nfs_server_set_ip6(struct nfs_server *server, ipaddr address);
/* Digests of the versions that clients used and the cluster is to be told of: at once, and again
 * every hour; returns how many. Seconds of any clock that begins above 0. */
#define NFS_SERVER_READ_MAX 64
size_t nfs_server_get_read(
	struct nfs_server *server, uint64_t now_s, uint8_t ret_digest[NFS_SERVER_READ_MAX][32]);
void nfs_server_read_told(
	struct nfs_server *server, uint64_t now_s, uint8_t digest[][32], size_t count);
void nfs_server_get_stats(struct nfs_server *server, struct nfs_server_stats *ret_stats);
/* As http_server_get_connections() and http_server_connection_changes(). Any thread. */
size_t nfs_server_get_connections(
	struct nfs_server *server, struct tcp_connection *ret_list, size_t max);
uint64_t nfs_server_connection_changes(const struct nfs_server *server);
/* The address is another node's now, or has just become ours: connections there are of a time that
 * is over, and end. Host order. */
void nfs_server_leave(struct nfs_server *server, ipaddr local_ip);
/* Returns when no thread uses the content any more. */
void nfs_server_close(struct nfs_server *server);

#endif
