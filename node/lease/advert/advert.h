/* node/lease/advert/advert.h: when a node sends router advertisements, and to whom. README.md has the
 * rules.
 *
 * Pure: configuration, time and packets go in, and frames come out through `send`. Times are in
 * milliseconds of a monotonic clock.
 */
#ifndef NODE_LEASE_ADVERT_ADVERT_H
#define NODE_LEASE_ADVERT_ADVERT_H

#include "node/lease/advert/advert_link.h"
#include "node/lease/advert/advert_memory.h"
#include "proto/msg/peer.pb-c.h"

#define ADVERT_CLIENT_SLOTS 1024 /* clients that collide forget each other */

enum advert_count {
	ADVERT_COUNT_SOLICITATIONS,
	ADVERT_COUNT_ANSWERED,
	ADVERT_COUNT_UNSOLICITED,
	ADVERT_COUNT_FIRMWARE,
	ADVERT_COUNT_FROM_ROUTERS,
	ADVERT_COUNT_LIMITED,
	ADVERT_COUNT_MALFORMED,
	ADVERT_COUNT_SEND_FAILED,
	ADVERT_COUNTS,
};

#define ADVERT_ROUTERS_MAX 4
#define ADVERT_ROUND_TRIES 3

/* All zero is the state at the start. */
struct advert_routers {
	struct advert_router {
		ipaddr ip;
		uint64_t heard_ms;
		uint32_t traits; /* Pxe__RouterTrait */
	} list[ADVERT_ROUTERS_MAX];
	size_t count;
	bool has_searched;    /* a round has ended, or a router was heard */
	uint64_t lifetime_ms; /* until then, hosts may still use a router that was heard */
	uint64_t due_ms;      /* the next step of a round */
	unsigned tries;
};

struct advert_peer {
	uint64_t id;
	uint8_t mac[IP6_MAC_BYTES];
	bool is_advertising; /* it is up, serves clients, and advertises on the same link */
};

struct advert_view {
	struct advert_link link; /* from advert_review() */
	bool withdraws;          /* the same: there is something to withdraw */
	uint64_t self;
	ipaddr link_local; /* of the boot interface; 0: the interface cannot be used */
	uint8_t mac[IP6_MAC_BYTES];
	size_t peer_count;
	struct advert_peer peers[MODEL_MEMBERS_MAX];
};

/* Zero it, and set `send`. */
struct advert {
	void *ctx;
	/* Sends an IPv6 packet in a frame to `mac`. False: it was not sent. */
	bool (*send)(
		void *ctx, const uint8_t mac[IP6_MAC_BYTES], const uint8_t *packet, size_t size);
	uint64_t counts[ADVERT_COUNTS];

	struct advert_view view;
	struct advert_routers routers;
	struct advert_memory memory;
	unsigned unanswered[MODEL_MEMBERS_MAX]; /* this node's solicitations, for each peer */
	uint64_t content_hash;                  /* of what is being advertised */
	uint64_t unsolicited_ms;
	unsigned burst; /* unsolicited advertisements left to send at short intervals */
	uint64_t second_ms;
	unsigned answers; /* in the second that began at second_ms */
	struct advert_client {
		uint64_t hash, heard_ms, answered_ms;
	} clients[ADVERT_CLIENT_SLOTS];
};

/* Sets view->link and view->withdraws for the next advert_step(). `member` is this node, or NULL if
 * it may not serve; `interface` is as in advert_link_of(). */
void advert_review(struct advert *advert, const struct model *model, const Pxe__Member *member,
	const char *interface, struct advert_view *view, uint64_t now_ms);
/* Call it about once a second. */
void advert_step(struct advert *advert, const struct advert_view *view, uint64_t now_ms);

/* Sends the withdrawals at once, for an interface that is about to be closed. */
void advert_withdraw_now(struct advert *advert, uint64_t now_ms);

/* A frame from `mac`. `check_sum` is as in ip6_decode(). */
void advert_on_packet(struct advert *advert, const uint8_t mac[IP6_MAC_BYTES], const void *packet,
	size_t size, bool check_sum, uint64_t now_ms);

/* UEFI firmware on this segment has been given an address, and a boot file on this segment. It
 * waits 10 s unless it knows a default router (FIELD6 3), so the node poses as one, to this MAC
 * address alone. */
void advert_on_firmware(struct advert *advert, const uint8_t mac[IP6_MAC_BYTES]);

/* Fills advert_link, advert_state, adverts_unheard and the router fields. */
void advert_fill_status(const struct advert *advert, Pxe__PeerStatus *status);

#endif
