/* node/lease/dhcp/tables/dhcp_hold.h: a bounded table of requests that wait, one per client, family,
 * link and purpose.
 *
 * Used for requests whose proposal or write is under way, those left to another node, and those
 * that wait for the quorum. Each entry keeps a copy of the packet, so that an answer is made from
 * what the client said last.
 *
 * Pure but for its memory, which dhcp_hold_init() takes once. Entries are numbered; a ticket is an
 * entry and its generation, so that a late outcome does not meet the entry's next tenant. The
 * entries stand in the order in which they were added.
 */
#ifndef NODE_LEASE_DHCP_DHCP_HOLD_H
#define NODE_LEASE_DHCP_DHCP_HOLD_H

#include "node/lease/dhcp/protocol/dhcp_request.h"
#include "proto/base/ip.h"

#define DHCP_HOLD_MAX  16384 /* capacity of a table */
#define DHCP_HOLD_NONE UINT16_MAX

/* What is waited for. */
enum dhcp_purpose {
	DHCP_PURPOSE_OFFER,
	DHCP_PURPOSE_BIND,
	DHCP_PURPOSE_IDENTIFY, /* the commit of the machine's binding */
	DHCP_PURPOSE_JOURNAL,  /* our own disk */
	DHCP_PURPOSE_TURN,
	DHCP_PURPOSE_QUORUM,
	DHCP_PURPOSE_PEERS,   /* connections that may return after a pause */
	DHCP_PURPOSE_WORD,    /* is our state still the newest? */
	DHCP_PURPOSE_LEASE,   /* the same, for a DECLINE of a lease that may be new */
	DHCP_PURPOSE_COMMIT,  /* does the other voter know that the offer is committed? */
	DHCP_PURPOSE_PROBE,   /* does a stranger answer for the address that is offered? */
	DHCP_PURPOSE_DELAY,   /* a client that is not to be answered at once */
	DHCP_PURPOSE_DECLINE, /* one did: the quarantine; then the DISCOVER begins anew */
};

struct dhcp_held {
	uint64_t hash;
	uint64_t added_ms; /* CLOCK_BOOTTIME */
	uint64_t due_ms;
	uint64_t heard_ms;   /* WORD, LEASE, COMMIT: CLOCK_BOOTTIME of the packet kept */
	uint64_t arrival_ms; /* cluster time of the packet kept */
	/* CLOCK_BOOTTIME: until then it may wait for the quorum; 0: not asked yet. */
	uint64_t give_up_ms;
	uint64_t end_ms;     /* JOURNAL: CLOCK_BOOTTIME at which the lease ends */
	uint32_t lease_s;    /* JOURNAL: the lease's length */
	uint32_t generation; /* odd while in use */
	uint32_t xid;        /* PEERS: of the packet kept */
	ipaddr wanted_ip;
	uint64_t first;          /* TURN: as in dhcp_answer_rank() */
	uint32_t rounds;         /* PROBE, DECLINE: addresses that were found taken before */
	struct dhcp_input input; /* packet points into the table's memory */
	uint16_t next_in_bucket;
	uint16_t older, newer; /* free entries: older is the next free one */
	uint8_t client[MODEL_CLIENT_MAX];
	uint8_t client_bytes;
	enum dhcp_purpose purpose;
	bool is6;
	bool stranger; /* see dhcp_hold_mark_stranger() */
	bool bootp;    /* of a client that keeps what it gets for ever */
	bool renews;   /* DHCPv6: a RENEW or REBIND, which must not get the verdict on a REQUEST */
	bool is_fallback; /* PROBE: see dhcp_ask_before_fallback() */
	bool merged;      /* BIND: the client asked again after what was proposed */
};

struct dhcp_hold {
	struct dhcp_held *entry;
	uint8_t *packets; /* capacity * DHCP_INPUT_MAX; touched only as far as used */
	uint16_t *bucket;
	size_t capacity;
	size_t count;
	size_t strangers; /* entries marked so */
	uint16_t first_free;
	uint16_t oldest, newest;
};

/* capacity: a power of two, at most DHCP_HOLD_MAX (asserted). */
void dhcp_hold_init(struct dhcp_hold *hold, size_t capacity);
void dhcp_hold_fini(struct dhcp_hold *hold);

/* The client's entry for this purpose; NULL: none. */
struct dhcp_held *dhcp_hold_find(
	struct dhcp_hold *hold, const struct dhcp_request *request, enum dhcp_purpose purpose);

/* A new entry with a copy of the packet; NULL: the table is full. The client must have none for
 * this purpose. */
struct dhcp_held *dhcp_hold_add(struct dhcp_hold *hold, const struct dhcp_input *input,
	const struct dhcp_request *request, enum dhcp_purpose purpose,
	const struct dhcp_view *view);

/* The entry counts in hold->strangers until it is removed. Once for an entry. */
void dhcp_hold_mark_stranger(struct dhcp_hold *hold, struct dhcp_held *held);

/* The client said something newer: keep that packet instead. */
void dhcp_hold_update(struct dhcp_hold *hold, struct dhcp_held *held,
	const struct dhcp_input *input, uint64_t arrival_ms);

/* The packet stays readable until the next dhcp_hold_add() or dhcp_hold_update(). */
void dhcp_hold_remove(struct dhcp_hold *hold, struct dhcp_held *held);

/* By age; NULL at the end. */
struct dhcp_held *dhcp_hold_oldest(struct dhcp_hold *hold);
struct dhcp_held *dhcp_hold_newer(struct dhcp_hold *hold, const struct dhcp_held *held);

/* Tickets are never 0. */
uint64_t dhcp_hold_ticket(const struct dhcp_hold *hold, const struct dhcp_held *held);
struct dhcp_held *dhcp_hold_of_ticket(struct dhcp_hold *hold, uint64_t ticket);
/* The family of its request, also when the entry is gone. */
bool dhcp_hold_ticket_is6(uint64_t ticket);

#endif
