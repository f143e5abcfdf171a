/* store/transport/transport_guest.h: messages of members that this node has forgotten [P8]. No I/O.
 *
 * A node that was rolled back refuses the keys of the members that joined after its snapshot. It can still
 * compute the guest keys that it gave them (receipt.h), because ids are assigned in order. It admits the
 * guest keys of the ids that its state has yet to assign. A sound node has never issued those keys, so
 * the handshake fails for unknown peers and for removed members, as it would without guests.
 *
 * A guest can send only an introduction with its receipt, and gets no reply.
 */
#ifndef STORE_TRANSPORT_TRANSPORT_GUEST_H
#define STORE_TRANSPORT_TRANSPORT_GUEST_H

#include "proto/msg/peer.pb-c.h"
#include "store/transport/receipt.h"

/* The ids of 32 further joins are admitted, with up to three recoveries between them. */
#define TRANSPORT_GUEST_JOINS 32
#define TRANSPORT_GUESTS      128

#define TRANSPORT_GUEST_BYTES  4096 /* larger messages are not parsed */
#define TRANSPORT_GUEST_GAP_MS 100  /* nor are those that follow each other faster */

struct transport_guest {
	uint64_t id;
	uint8_t public_key[32];
	uint64_t next_ms; /* its messages are dropped until then */
};

struct transport_guests {
	struct receipt_issuer issuer;
	uint64_t first_id; /* 0: none is admitted */
	struct transport_guest slot[TRANSPORT_GUESTS];
};

/* As zap_allow_cb. */
bool transport_guest_allow(
	struct transport_guests *guests, const uint8_t key[32], char ret_user_id[64]);
/* Returns 0 if the connection is not a guest's. */
uint64_t transport_guest_id(const char *user_id);
/* An introduction with a genuine receipt, which the caller frees; otherwise NULL. */
Pxe__Envelope *transport_guest_unpack(struct transport_guests *guests, uint64_t id, uint64_t now_ms,
	const uint8_t *bytes, size_t count);

#endif
