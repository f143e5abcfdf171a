#include "proto/wire/tcp4.h"

#include <assert.h>

#include "proto/wire/cursor.h"
#include "proto/wire/ip_sum.h"

#define IP4_HEADER_BYTES 20u
#define TCP_HEADER_BYTES 20u
#define IP4_PROTOCOL_TCP 6u
#define IP4_TTL          64u
#define TCP_ACK          0x5010u /* five words of header, ACK */

void tcp4_ack_encode(const struct tcp4_connection *connection, uint8_t ret_packet[TCP4_ACK_BYTES])
{
	struct cursor_writer writer;
	cursor_writer_init(&writer, ret_packet, TCP4_ACK_BYTES);
	cursor_put_u16(&writer, 0x4500);
	cursor_put_u16(&writer, TCP4_ACK_BYTES);
	cursor_put_u32(&writer, 0); /* identification, fragment */
	cursor_put_u8(&writer, IP4_TTL);
	cursor_put_u8(&writer, IP4_PROTOCOL_TCP);
	cursor_put_u16(&writer, 0);
	cursor_put_u32(&writer, connection->local_ip);
	cursor_put_u32(&writer, connection->client_ip);
	cursor_put_u16(&writer, connection->local_port);
	cursor_put_u16(&writer, connection->client_port);
	cursor_put_u32(&writer, 0); /* sequence number */
	cursor_put_u32(&writer, 0); /* acknowledgement */
	cursor_put_u16(&writer, TCP_ACK);
	cursor_put_u16(&writer, 0); /* window */
	cursor_put_u32(&writer, 0); /* checksum, urgent pointer */
	assert(!writer.failed && writer.size == TCP4_ACK_BYTES);
	ip_sum_put(
		ret_packet + 10, (uint16_t)~ip_sum_fold(ip_sum(0, ret_packet, IP4_HEADER_BYTES)));
	uint8_t *tcp = ret_packet + IP4_HEADER_BYTES;
	uint64_t sum = ip_sum_pseudo(
		connection->local_ip, connection->client_ip, IP4_PROTOCOL_TCP, TCP_HEADER_BYTES);
	ip_sum_put(tcp + 16, (uint16_t)~ip_sum_fold(ip_sum(sum, tcp, TCP_HEADER_BYTES)));
}
