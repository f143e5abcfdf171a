/* store/transport/transport_internal.h: what the files of the transport share; nobody else includes
 * it. Loop thread only. */
#ifndef STORE_TRANSPORT_TRANSPORT_INTERNAL_H
#define STORE_TRANSPORT_TRANSPORT_INTERNAL_H

#include "store/transport/tcp_counts.h"
#include "store/transport/transport.h"
#include "store/transport/transport_guest.h"
#include "store/transport/zmq_uv.h"
#include <stdbool.h>

#define TRANSPORT_ADDRESS_BYTES 128

/* What transport_spare.c knows about a peer's first connection. */
struct transport_cover {
	uint64_t checked_ms, keep_until_ms;
	uint64_t copied_ms[2]; /* a message of Raft; a status */
	uint64_t debt_ms;      /* the time without progress, less the time with it */
	uint64_t retransmitted, acked_bytes;
	bool is_stalled;
	bool is_loaded; /* downloads fill this node's port */
};

/* One peer: a DEALER that dials it, and the monitor of that DEALER.
 *
 *   DIALING --peer refuses our key--> RESTING --redial_at_ms--> DIALING
 *      `--- libzmq itself repeats everything else (not listening, connection lost) */
struct transport_peer {
	struct transport *transport;
	uint64_t id;
	char address[TRANSPORT_ADDRESS_BYTES];
	char endpoint[TRANSPORT_ADDRESS_BYTES + 8]; /* the address as ZeroMQ takes it */
	uint8_t public_key[32];
	char user_id[64]; /* what the ZAP handler gives to connections of this id and key */
	void *dealer;
	struct zmq_uv *monitor;
	uint64_t redial_at_ms; /* RESTING: uv_now() at which to dial; 0: DIALING */
	unsigned refusals;     /* since the last handshake that succeeded */
	uint64_t other_epoch;  /* the one that on_other_epoch was told last */
	bool is_other_epoch_told;
	bool is_full; /* it did not take the last message, or there is no connection */
	int fd;       /* of the connection, which libzmq owns; -1: there is none */
	struct transport_link link;
	struct tcp_counts seen;       /* the part of `link` that is of this connection */
	struct transport_peer *spare; /* a second connection; NULL: none */
	struct transport_cover cover;
	void *guest_dealer; /* carries one introduction; NULL: none */
	uint64_t guest_due_ms;
};

struct transport {
	struct transport_config config;
	struct zmq_uv *router;
	uv_timer_t redial;                                /* runs while a peer is RESTING */
	struct transport_peer *peer[TRANSPORT_PEERS_MAX]; /* NULL: free */
	uint64_t dials;                                   /* numbers the monitors' names */
	struct transport_stats stats;
	struct transport_guests guests;
	bool closing;
	bool is_silent; /* all rest */
};

/* A DEALER that dials address; NULL with errno. */
struct transport_peer *transport_peer_new(
	struct transport *t, uint64_t id, const char *address, const uint8_t public_key[32]);
void transport_peer_free(struct transport_peer *peer);
void transport_peer_drop_spare(struct transport_peer *peer);
/* A new DEALER with this secret key, which the peer owns. NULL if none is needed or due. */
void *transport_peer_dial_as_guest(struct transport_peer *peer, const uint8_t secret_key[32]);
/* Dial again whoever has rested long enough; stops the timer when nobody rests. */
void transport_on_redial(uv_timer_t *timer);
/* CURVE keys and what all our sockets have in common: 0 or -1 with errno. */
int transport_set_options(const struct transport *t, void *socket);
int transport_set_int(void *socket, int option, int value);

struct transport_copy {
	Pxe__Envelope envelope; /* borrows from the original, and from `raft` */
	Pxe__RaftMessage raft;
};

/* To be called before each message is sent. Returns true if the copy is to go to peer->spare. */
bool transport_spare_copy(struct transport_peer *peer, const Pxe__Envelope *envelope,
	struct transport_copy *ret_copy);

#endif
