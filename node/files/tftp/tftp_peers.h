/* node/files/tftp/tftp_peers.h: what the servers of the nodes tell each other of their transfers, and
 * which service addresses are here. Private to node/files/tftp.
 *
 * Calls of the server's own thread are marked (S); all others may come from any thread, and none
 * blocks for longer than a look into the table.
 *
 * What is told is numbered by message. Others may go on with a transfer only where they know to
 * within TFTP_TRANSFER_RESUME_BLOCKS where the client is; so the server sends no further than that
 * beyond what the other nodes have answered for (tftp_server_on_heard()). Messages leave some
 * milliseconds apart, whatever number of transfers begins, and however many requests are made up:
 * the nodes read them where they also agree and lease. For the same reason texts that were made for
 * machines have a rate: a transfer whose text is above it ends with its node.
 */
#ifndef NODE_FILES_TFTP_TFTP_PEERS_H
#define NODE_FILES_TFTP_TFTP_PEERS_H

#include "node/files/tftp/tftp_handover.h"
#include "node/files/tftp/tftp_server.h"
#include "proto/base/ip.h"

#include <pthread.h>
#include <stdatomic.h>

#define TFTP_PEERS_ADDRESSES_MAX 32
#define TFTP_PEERS_BATCH_MAX     256        /* transfers in a message */
#define TFTP_PEERS_BATCH_BYTES   65536u     /* begin another message then */
#define TFTP_PEERS_PAUSE_MS      5u         /* between two messages that are not full */
#define TFTP_PEERS_TEXT_RATE     4096u      /* bytes of texts in a ms */
#define TFTP_PEERS_TEXT_BURST    (4u << 20) /* bytes */

/* An address came or went. */
struct tftp_peers_change {
	ipaddr ip;       /* 0: unused */
	bool left, held; /* in this order */
};

/* A message that is being packed. */
struct tftp_peers_batch {
	uint8_t *bytes;
	size_t size;
	unsigned count;
};

struct tftp_peers {
	void *ctx;
	tftp_tell_cb *tell;   /* NULL: nobody is told */
	pthread_mutex_t lock; /* of the next three */
	struct tftp_handovers *table;
	struct tftp_peers_change change[TFTP_PEERS_ADDRESSES_MAX];
	ipaddr held[TFTP_PEERS_ADDRESSES_MAX];
	struct tftp_peers_batch batch; /* S */
	uint64_t number;               /* of the next message, S */
	uint64_t flushed_ms;           /* the last one left then, S */
	uint64_t text_room, text_ms;   /* bytes of texts that may be told, as of then, S */
	_Atomic uint64_t heard;
};

void tftp_peers_init(struct tftp_peers *peers, void *ctx, tftp_tell_cb *tell);
void tftp_peers_fini(struct tftp_peers *peers);

void tftp_peers_change(struct tftp_peers *peers, ipaddr ip, bool held);
/* (S) What came since the last call; returns their number. */
size_t tftp_peers_take_changes(
	struct tftp_peers *peers, struct tftp_peers_change ret_changes[TFTP_PEERS_ADDRESSES_MAX]);
bool tftp_peers_is_held(struct tftp_peers *peers, ipaddr ip);

/* (S) One of our own transfers. Leaves with the next message; returns its number. */
uint64_t tftp_peers_tell(
	struct tftp_peers *peers, const struct tftp_handover *handover, uint64_t now_ms);
/* (S) What was told leaves now, unless the last message did less than TFTP_PEERS_PAUSE_MS ago.
 * Returns in how many ms to call again; 0: nothing waits. */
unsigned tftp_peers_flush(struct tftp_peers *peers, uint64_t now_ms);
/* (S) The same without a pause. */
void tftp_peers_flush_now(struct tftp_peers *peers, uint64_t now_ms);

/* Of other nodes. true: some of it is to be gone on with at once. */
bool tftp_peers_on_transfers(
	struct tftp_peers *peers, const Pxe__Transfers *transfers, uint64_t now_ms);
/* (S) All transfers from addresses that are here, to go on with. *ret_taken is on the heap, each
 * text too: tftp_peers_free_taken(). Returns their number. */
struct tftp_taken {
	struct tftp_handover handover;
	uint8_t *text;
};
size_t tftp_peers_take(struct tftp_peers *peers, uint64_t now_ms, struct tftp_taken **ret_taken);
/* To be taken again. */
void tftp_peers_put_back(struct tftp_peers *peers, const struct tftp_handover *handover);
void tftp_peers_free_taken(struct tftp_taken *taken, size_t count);
void tftp_peers_expire(struct tftp_peers *peers, uint64_t now_ms);
/* All that is known, in messages (number 0). */
void tftp_peers_tell_all(struct tftp_peers *peers, uint64_t now_ms, void *ctx, tftp_tell_cb *tell);

#endif
