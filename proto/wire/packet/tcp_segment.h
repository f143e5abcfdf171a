/* proto/wire/packet/tcp_segment.h: the TCP header (RFC 9293 §3.1), as a server reads and writes it. Pure. */
#ifndef PROTO_WIRE_TCP_SEGMENT_H
#define PROTO_WIRE_TCP_SEGMENT_H

#include "proto/base/ip.h"

#define TCP_SEGMENT_BYTES 20u /* without options */

#define TCP_SEGMENT_FIN 0x01u
#define TCP_SEGMENT_SYN 0x02u
#define TCP_SEGMENT_RST 0x04u
#define TCP_SEGMENT_ACK 0x10u

/* Where a connection was last seen. All zero if that is unknown. */
struct tcp_numbers {
	uint32_t sequence;        /* the client has acknowledged everything before it */
	uint32_t client_sequence; /* the client has sent everything before it */
	uint32_t window;          /* the client's largest, in bytes; 0: nothing was being sent */
};

/* From the server to its client; host order. */
struct tcp_connection {
	ipaddr local_ip, client_ip; /* of one family */
	uint16_t local_port, client_port;
	struct tcp_numbers numbers; /* no part of its identity */
};

struct tcp_segment {
	struct tcp_connection ends;
	uint32_t sequence, acknowledged;
	uint16_t window;
	uint8_t flags;
	/* These are only decoded. */
	bool has_data, has_timestamps;
	uint32_t echo;         /* TSecr (RFC 7323 §3.2) */
	uint32_t sacked_bytes; /* from `acknowledged` to the end of the highest SACK block */
};

bool tcp_connection_is_same(const struct tcp_connection *a, const struct tcp_connection *b);
uint32_t tcp_connection_hash(const struct tcp_connection *ends, uint64_t seed);

/* A segment from the server to its client, with its checksum. */
void tcp_segment_encode(const struct tcp_segment *segment, uint8_t ret_header[TCP_SEGMENT_BYTES]);
/* A segment from a client. Its addresses are 0, and its checksum is not verified. Returns false if it
 * is malformed. */
bool tcp_segment_decode(const uint8_t *data, size_t bytes, struct tcp_segment *ret_segment);

/* ---- A bare TCP acknowledgement with its IPv4 or IPv6 header.
 * A server that takes over an address knows nothing of the connections that the one before it
 * had there, and a client that only receives sends nothing on which it could be told so. An ACK
 * whose numbers fit no connection makes the client say where it is (RFC 9293 §3.10.7.4: an
 * unacceptable segment is answered by an ACK), and that the kernel answers by a reset. The manner
 * is ctdb's ("tickle").
 */

#define TCP_ACK_BYTES_MAX 60 /* at most: 40 of IPv6, 20 of TCP */

/* Checksums included; TTL 64. Returns the size. */
size_t tcp_ack_encode(const struct tcp_segment *segment, uint8_t ret_packet[TCP_ACK_BYTES_MAX]);

#endif
