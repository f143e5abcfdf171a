/* node/files/tftp/tftp_handover.h: what another node needs to go on with a transfer from a service
 * address, as a message between nodes, and all of it that this node knows.
 *
 * The server of a transfer tells the other nodes when it starts, as it gets on, and when it ends;
 * so each of them has a table of all transfers, its own included. Whoever gets the address next
 * goes on with those that run (tftp_job_adopt()), under the same addresses and ports, with the same
 * bytes: of a blob, named by its hash, or the very text that was made for the machine.
 *
 * Pure but for the heap, which holds texts. Not locked; times are of any clock that does not go
 * back.
 */
#ifndef NODE_FILES_TFTP_TFTP_HANDOVER_H
#define NODE_FILES_TFTP_TFTP_HANDOVER_H

#include "proto/base/ip.h"
#include "proto/msg/event.pb-c.h"
#include "proto/msg/peer.pb-c.h"
#include "proto/wire/service/tftp.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TFTP_HANDOVERS_MAX            4096
#define TFTP_HANDOVERS_TEXT_MAX_BYTES (16u << 20) /* of all texts together */
#define TFTP_HANDOVER_TEXT_MAX_BYTES  65536u
#define TFTP_HANDOVER_WINDOW_MAX      64u
/* What was told so long ago is not gone on with: the client may be somewhere else by now, or gone.
 */
#define TFTP_HANDOVER_STALE_MS 20000u
#define TFTP_HANDOVER_KEEP_MS  300000u
/* A server sends no further than TFTP_TRANSFER_RESUME_BLOCKS beyond what a node has answered for,
 * and stops waiting for one that has not answered for so long. So what was told longer ago may be
 * too old for a client to be found by its 16-bit numbers, unless the file ends before. A take-over
 * is shorter. */
#define TFTP_HANDOVER_FOLLOW_MS 5000u

struct tftp_handover {
	ipaddr client_ip, local_ip;
	uint16_t client_port, local_port;
	int scope;           /* interface index for link-local addresses; not sent to other nodes */
	uint64_t started_us; /* of its first server; with addresses and ports: which transfer */
	unsigned generation; /* how often it was taken over */
	uint64_t request;    /* digest of the client's request */
	bool is_blob, netascii; /* netascii: the blob is converted */
	uint8_t sha256[32];     /* is_blob */
	const uint8_t *text;    /* else; file_bytes of it; borrowed */
	uint64_t file_bytes;
	struct tftp_options agreed; /* as the OACK said; tsize is file_bytes */
	uint64_t acked;             /* blocks that have arrived for certain */
	bool offered;               /* the OACK is out and not answered */
	bool ended;                 /* nothing to go on with any more */
	char path[200];             /* the rest is for events */
	uint8_t mac[16];
	uint8_t mac_bytes;
	char host[64], profile[64];
	Pxe__BootStage stage;
};

/* A transfer as a message. `Pxe__Transfer` borrows from `handover` and from this struct, which must
 * not be moved. */
struct tftp_handover_message {
	Pxe__Transfer transfer;
	uint8_t client_ip[IP_BYTES_MAX], local_ip[IP_BYTES_MAX];
};
void tftp_handover_encode(const struct tftp_handover *handover, uint64_t age_ms,
	struct tftp_handover_message *ret_message);
/* false: it makes no sense (no addresses, sizes that no server agrees on, more blocks than there are),
 * and *ret_handover is untouched. Borrows the text. */
bool tftp_handover_decode(const Pxe__Transfer *transfer, struct tftp_handover *ret_handover);

/* ---- all that are known */

struct tftp_handovers;

struct tftp_handovers *tftp_handovers_new(void);
void tftp_handovers_free(struct tftp_handovers *table);

/* Something was told, at `told_ms` (before now, for what comes second hand). The newest transfer
 * between two ports counts, then the newest server of it, then what got on most. When there is no
 * room, ended ones go first, then those that got on longest ago. Copies all.
 * `open`: it is to be gone on with as soon as its address is here: not for a node's own. */
void tftp_handovers_put(struct tftp_handovers *table, const struct tftp_handover *handover,
	bool open, uint64_t told_ms);

/* The next at or behind *iterator, which begins at 0, that is to be gone on with: running, open,
 * from `local_ip`, and told so late that its client can be found. It is not open any more. NULL:
 * none. Borrowed until the next call that changes the table. */
const struct tftp_handover *tftp_handovers_take(
	struct tftp_handovers *table, ipaddr local_ip, size_t *iterator, uint64_t now_ms);
/* It could not be gone on with now: it is open again, unless another was told of since. */
void tftp_handovers_put_back(struct tftp_handovers *table, const struct tftp_handover *handover);
/* This node lets go of the address: all that is known from there is open. */
void tftp_handovers_open(struct tftp_handovers *table, ipaddr local_ip);

/* The next, with its age; *iterator begins at 0, and the table must not change meanwhile. Ended
 * ones too: they keep others from going on with what is over. In the order in which another table
 * takes them without a search. NULL: the end. */
const struct tftp_handover *tftp_handovers_next(const struct tftp_handovers *table,
	size_t *iterator, uint64_t now_ms, uint64_t *ret_age_ms);

/* Those not told about for TFTP_HANDOVER_KEEP_MS are forgotten, ended ones after a minute. */
void tftp_handovers_expire(struct tftp_handovers *table, uint64_t now_ms);
size_t tftp_handovers_count(const struct tftp_handovers *table);

#endif
