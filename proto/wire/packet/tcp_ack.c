#include "proto/wire/packet/tcp_ack.h"

#include <assert.h>

#include "proto/wire/cursor.h"
#include "proto/wire/packet/ip_sum.h"

#define IP4_HEADER_BYTES 20u
#define IP_PROTOCOL_TCP  6u
#define IP_TTL_SENT      64u

/* The IP header up to its addresses. */
static void put_ip_fields(struct cursor_writer *writer, bool is6)
{
	if (is6) {
		cursor_put_u32(writer, 0x60000000); /* version, traffic class, flow label */
		cursor_put_u16(writer, TCP_SEGMENT_BYTES);
		cursor_put_u8(writer, IP_PROTOCOL_TCP);
		cursor_put_u8(writer, IP_TTL_SENT);
		return;
	}
	cursor_put_u16(writer, 0x4500);
	cursor_put_u16(writer, IP4_HEADER_BYTES + TCP_SEGMENT_BYTES);
	cursor_put_u32(writer, 0); /* identification, fragment */
	cursor_put_u8(writer, IP_TTL_SENT);
	cursor_put_u8(writer, IP_PROTOCOL_TCP);
	cursor_put_u16(writer, 0); /* checksum */
}

size_t tcp_ack_encode(const struct tcp_segment *segment, uint8_t ret_packet[TCP_ACK_BYTES_MAX])
{
	const struct tcp_connection *connection = &segment->ends;
	struct cursor_writer writer;
	uint8_t ips[2 * IP_BYTES_MAX];
	size_t ips_bytes = ip_write(connection->local_ip, ips);
	bool is6 = ip_is6(connection->local_ip);

	ips_bytes += ip_write(connection->client_ip, ips + ips_bytes);
	cursor_writer_init(&writer, ret_packet, TCP_ACK_BYTES_MAX);
	put_ip_fields(&writer, is6);
	cursor_put_bytes(&writer, ips, ips_bytes);
	assert(!writer.failed);
	if (!is6)
		ip_sum_put(ret_packet + 10,
			(uint16_t)~ip_sum_fold(ip_sum(0, ret_packet, IP4_HEADER_BYTES)));
	tcp_segment_encode(segment, ret_packet + writer.size);
	return writer.size + TCP_SEGMENT_BYTES;
}
