/* node/daemon/daemon_lease.h: the lease of who reads from an image here does not run out.
 *
 * A machine has its root there, and keeps its address, though its kernel may have that from the
 * command line, or from an initrd, and no DHCP client renews it. So the node that has the service
 * address asks the log in its name, as its renewal would. Where there is a client, it renews after
 * half of the lease, and nothing is left to do here. A machine that rests since its service address
 * moved has not read here: who holds the first service address asks for it, a little later.
 */
#ifndef NODE_DAEMON_DAEMON_LEASE_H
#define NODE_DAEMON_DAEMON_LEASE_H

#include "node/files/nfs/nfs_readers.h"
#include "store/model/model.h"

/* Pure. The lease of the reader's address is in its last quarter (eighth, if it has not read here),
 * and the machine has read since it began; or it is over, nobody else has the address, and the
 * machine has read since: the nodes were away. Again after a while, for a question may get lost. */
bool daemon_lease_is_due(
	const struct lease *lease, const struct nfs_reader *reader, uint64_t now_ms);

#endif
