/* proto/wire/packet/tcp_ack.h: a bare TCP acknowledgement with its IPv4 or IPv6 header.
 *
 * Pure. A server that takes over an address knows nothing of the connections that the one before it
 * had there, and a client that only receives sends nothing on which it could be told so. An ACK
 * whose numbers fit no connection makes the client say where it is (RFC 9293 §3.10.7.4: an
 * unacceptable segment is answered by an ACK), and that the kernel answers by a reset. The manner
 * is ctdb's ("tickle").
 */
#ifndef PROTO_WIRE_TCP_ACK_H
#define PROTO_WIRE_TCP_ACK_H

#include "proto/wire/packet/tcp_segment.h"

#include <stddef.h>
#include <stdint.h>

#define TCP_ACK_BYTES_MAX 60 /* at most: 40 of IPv6, 20 of TCP */

/* Checksums included; TTL 64. Returns the size. */
size_t tcp_ack_encode(const struct tcp_segment *segment, uint8_t ret_packet[TCP_ACK_BYTES_MAX]);

#endif
