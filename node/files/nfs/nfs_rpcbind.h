/* node/files/nfs/nfs_rpcbind.h: tell this machine's own rpcbind where the NFS server is (RFC 1833 §3).
 *
 * Edge file; never waits. rpcbind takes a program's port from loopback alone, and knows by the port
 * that is asked from whether root's rights are behind it.
 */
#ifndef NODE_FILES_NFS_NFS_RPCBIND_H
#define NODE_FILES_NFS_NFS_RPCBIND_H

#include <stdint.h>

#define NFS_RPCBIND_ALL 3u /* a bit for NFS, and one for MOUNT */

/* Ask. What another server has there stays its own. The socket, for nfs_rpcbind_end() after a
 * while, or -1. */
int nfs_rpcbind_begin(uint16_t portmap_port);
/* What is at our port there, be it from a daemon that was killed. Closes the socket. */
unsigned nfs_rpcbind_end(int fd);
/* `which`: as nfs_rpcbind_end() said. */
void nfs_rpcbind_withdraw(uint16_t portmap_port, unsigned which);

#endif
