/* node/files/nfs/nfs_ports.h: the ports of the NFS server: TCP 2049, and TCP and UDP 111, where clients
 * ask the port mapper for it.
 *
 * Edge file; the loop's thread but for nfs_ports_accept() and nfs_ports_answer(). On a machine with
 * an rpcbind of its own, port 111 is that program's, and it is told our port. A port that somebody
 * else has is logged once and tried again twice a minute.
 */
#ifndef NODE_FILES_NFS_NFS_PORTS_H
#define NODE_FILES_NFS_NFS_PORTS_H

#include "node/files/nfs/nfs_answer.h"
#include "node/files/nfs/nfs_connections.h"
#include "node/link/confine/confine.h"
#include "proto/base/ip.h"
#include <pthread.h>
#include <stdint.h>

enum nfs_port {
	NFS_PORT_FILES,
	NFS_PORT_MAP_TCP,
	NFS_PORT_MAP_UDP,
	NFS_PORT_FILES6, /* the same three for IPv6 */
	NFS_PORT_MAP_TCP6,
	NFS_PORT_MAP_UDP6,
	NFS_PORTS
};

struct nfs_ports {
	int epoll;      /* the sockets are added to it, with EPOLLONESHOT */
	ipaddr address; /* host order; 0: all */
	uint16_t number[NFS_PORTS];
	struct confine *confine; /* set after nfs_ports_init(); may be NULL */
	pthread_mutex_t lock;    /* so that no socket is closed while a thread has it */
	struct nfs_watch watch[NFS_PORTS];
	bool rests[NFS_PORTS]; /* nobody could be let in: until the next tick; under the lock */
	bool told[NFS_PORTS];  /* that it is somebody else's */
	int rpcbind;           /* a socket to the program that has port 111; -1: none */
	unsigned registered;   /* what is at our port there, as nfs_rpcbind_end() has it */
	unsigned wait;         /* ticks until what is missing is tried again */
};

void nfs_ports_init(
	struct nfs_ports *ports, int epoll, ipaddr address, uint16_t port, uint16_t portmap_port);
/* Once a second. */
void nfs_ports_tick(struct nfs_ports *ports, bool wanted);
/* Opens the IPv6 ports that are not open, or closes them if `address` is 0. Returns 0, or the negative
 * errno of the NFS port: clients can mount without the port mapper. */
int nfs_ports_set_ip6(struct nfs_ports *ports, ipaddr address);
void nfs_ports_fini(struct nfs_ports *ports);

/* For who was told by epoll; it hears of the port again afterwards. */
void nfs_ports_accept(struct nfs_ports *ports, struct nfs_watch *watch,
	void (*on_accepted)(void *ctx, int fd), void *ctx);
void nfs_ports_answer(struct nfs_ports *ports, struct nfs_watch *watch, struct nfs_answer *answer);

/* Tell this machine's own rpcbind where the NFS server is (RFC 1833 §3).
 *
 * Edge file; never waits. rpcbind takes a program's port from loopback alone, and knows by the port
 * that is asked from whether root's rights are behind it. */

#define NFS_RPCBIND_ALL 3u /* a bit for NFS, and one for MOUNT */

/* Ask. What another server has there stays its own. The socket, for nfs_rpcbind_end() after a
 * while, or -1. */
int nfs_rpcbind_begin(uint16_t portmap_port);
/* What is at our port there, be it from a daemon that was killed. Closes the socket. */
unsigned nfs_rpcbind_end(int fd);
/* `which`: as nfs_rpcbind_end() said. */
void nfs_rpcbind_withdraw(uint16_t portmap_port, unsigned which);

#endif
