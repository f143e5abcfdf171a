/* node/failover/takeover/takeover_record.h: what a node must know to continue a download, and the decision
 * whether it may. Pure. README.md explains why that decision never leads to a wrong byte [P7].
 *
 * Positions are offsets in the file. Times are of the local clock, and may precede its start.
 */
#ifndef NODE_FAILOVER_TAKEOVER_TAKEOVER_RECORD_H
#define NODE_FAILOVER_TAKEOVER_TAKEOVER_RECORD_H

#include "proto/wire/packet/tcp_segment.h"

#include <stdbool.h>
#include <stdint.h>

/* A record is trusted for this long after the client was seen. */
#define TAKEOVER_TRUST_MS 15000
/* The sender allows for clocks that run at different rates. */
#define TAKEOVER_PROMISE_MS (TAKEOVER_TRUST_MS + 1000)
/* A peer is sent records for this long after the last stamp that it has echoed. */
#define TAKEOVER_CONNECTED_MS 3000
/* No sender gets further ahead of a trusted record. Sequence numbers repeat after 4 GiB. */
#define TAKEOVER_LEAD_BYTES (UINT64_C(3840) << 20)

struct takeover_record {
	struct tcp_connection ends;
	uint64_t id;         /* of one response */
	uint64_t owner;      /* the member that serves it */
	uint32_t generation; /* how often it was taken over */
	bool is_ended;
	bool is_relayed; /* it came from a third node, so its owner has promised nothing */
	bool closes;     /* the connection ends with the body */

	uint8_t sha256[32];
	uint64_t file_bytes;
	uint64_t first, end; /* the body */
	uint64_t position;   /* the client has acknowledged everything before it */
	uint64_t limit;      /* the records of all nodes allow sending up to here */
	int64_t seen_ms;     /* when the client was at `position`, or earlier */

	uint32_t sequence;        /* of the byte `first` */
	uint32_t client_sequence; /* follows the request */
	uint32_t timestamp;       /* TCP's clock when the client was seen */
	uint32_t window;          /* the largest that the client was seen to offer; 0: unknown */
	uint16_t mss;
	uint8_t client_scale, local_scale;
	bool has_timestamps, has_sack;
};

/* What only the repair mode reveals of a socket, kept for its later responses. All zero at first. */
struct takeover_origin {
	bool is_known;
	uint32_t sequence, client_sequence; /* at which the kernel's counts of bytes began */
	uint32_t mss;
};

enum takeover_verdict {
	TAKEOVER_CONTINUE,
	TAKEOVER_CLOSED,   /* the client no longer has the connection */
	TAKEOVER_OTHER,    /* the client has moved on to another connection or request */
	TAKEOVER_DOUBTFUL, /* it is this download, but its position is not certain */
};

/* Where the client is. */
struct takeover_resume {
	uint64_t position; /* of the first byte that it lacks; above takeover_record.first */
	uint64_t held;     /* it reports segments up to here; `position` if there are none */
	uint32_t window;   /* in bytes */
	bool has_closed;   /* its side of the connection */
};

/* Judges a segment of the client. *ret_resume is set for TAKEOVER_CONTINUE. */
enum takeover_verdict takeover_record_decide(const struct takeover_record *record,
	const struct tcp_segment *reply, int64_t now_ms, struct takeover_resume *ret_resume);

uint32_t takeover_record_sequence(const struct takeover_record *record, uint64_t position);
/* The connection, with its numbers at the record's position. */
struct tcp_connection takeover_record_ends(const struct takeover_record *record);
/* Does the segment come from a client that lacks a part of the body? It may have sent more requests. */
bool takeover_record_is_unfinished(
	const struct takeover_record *record, const struct tcp_segment *reply);
/* Is the rest so long that a sequence number could name two of its bytes? */
bool takeover_record_may_wrap(const struct takeover_record *record);

/* Updates the stored record of a connection with one that has arrived, and returns false if that one
 * is outdated. is_direct: it came from its owner. The position of a download never goes back. */
bool takeover_record_merge(
	struct takeover_record *stored, const struct takeover_record *arrived, bool is_direct);

/* Could a record whose client_sequence is `old` match a new request on the same ports? That takes
 * firmware that repeats both its port and its sequence numbers. */
bool takeover_record_is_confusable(uint32_t old, uint32_t client_sequence);

/* Up to where a sender may queue bytes in a step of `step_ms` that begins at `at`. Near the limit it
 * slows down, so that the record of a silent node expires before the download would have to stop. */
uint64_t takeover_record_pace(const struct takeover_record *record, uint64_t at, unsigned step_ms);

#endif
