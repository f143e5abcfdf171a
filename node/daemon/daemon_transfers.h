/* node/daemon/daemon_transfers.h: what the TFTP servers of the nodes tell each other, between the
 * server's thread and the other nodes.
 *
 *   server's thread --tell--> queue --loop--> the others --heard: number--> loop --> server
 *                                                              (daemon_heard.h)
 *
 * Whoever is heard again, or for the first time, is asked for all that it knows: a node that was
 * away, or has just begun, may get a service address at any moment.
 *
 * Edge file. Loop thread, but for daemon_transfers_tell().
 */
#ifndef NODE_DAEMON_DAEMON_TRANSFERS_H
#define NODE_DAEMON_DAEMON_TRANSFERS_H

#include "node/files/tftp/tftp_server.h"
#include "store/replica/replica.h"

#include <uv.h>

struct daemon_transfers;

/* Borrows loop and replica. */
struct daemon_transfers *daemon_transfers_open(uv_loop_t *loop, struct replica *replica);
/* The server whose config.tell is daemon_transfers_tell(); it must be closed first. */
void daemon_transfers_serve(struct daemon_transfers *transfers, struct tftp_server *server);
/* tftp_tell_cb; ctx: the struct. From any thread. */
void daemon_transfers_tell(void *ctx, uint64_t number, const uint8_t *packed, size_t size);
/* replica_config.on_transfers. */
void daemon_transfers_on_transfers(
	struct daemon_transfers *transfers, uint64_t from, const Pxe__Transfers *message);
/* Its memory follows when the loop has run once more. NULL: nothing. */
void daemon_transfers_close(struct daemon_transfers *transfers);

#endif
