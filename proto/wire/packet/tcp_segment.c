#include "proto/wire/packet/tcp_segment.h"

#include "proto/base/hash.h"
#include "proto/wire/cursor.h"
#include "proto/wire/packet/ip_sum.h"

#include <assert.h>

#define IP_PROTOCOL_TCP  6u
#define IP4_HEADER_BYTES 20u
#define IP_TTL_SENT      64u
#define CHECKSUM_AT      16

enum { OPTION_END = 0, OPTION_PAD = 1, OPTION_SACK = 5, OPTION_TIMESTAMPS = 8 };

bool tcp_connection_is_same(const struct tcp_connection *a, const struct tcp_connection *b)
{
	return a->client_ip == b->client_ip && a->client_port == b->client_port &&
	       a->local_ip == b->local_ip && a->local_port == b->local_port;
}

uint32_t tcp_connection_hash(const struct tcp_connection *ends, uint64_t seed)
{
	const ipaddr key[] = {ends->client_ip, ends->local_ip ^ ends->client_port};

	return (uint32_t)hash_mixed(key, sizeof key, seed);
}

void tcp_segment_encode(const struct tcp_segment *segment, uint8_t ret_header[TCP_SEGMENT_BYTES])
{
	struct cursor_writer writer;

	cursor_writer_init(&writer, ret_header, TCP_SEGMENT_BYTES);
	cursor_put_u16(&writer, segment->ends.local_port);
	cursor_put_u16(&writer, segment->ends.client_port);
	cursor_put_u32(&writer, segment->sequence);
	cursor_put_u32(&writer, segment->acknowledged);
	cursor_put_u8(&writer, TCP_SEGMENT_BYTES / 4 << 4);
	cursor_put_u8(&writer, segment->flags);
	cursor_put_u16(&writer, segment->window);
	cursor_put_u32(&writer, 0); /* checksum, urgent pointer */
	/* The pseudo headers of both families sum up the same fields. */
	uint64_t sum = ip_sum_pseudo(segment->ends.local_ip, segment->ends.client_ip,
		IP_PROTOCOL_TCP, TCP_SEGMENT_BYTES);

	ip_sum_put(ret_header + CHECKSUM_AT,
		(uint16_t)~ip_sum_fold(ip_sum(sum, ret_header, TCP_SEGMENT_BYTES)));
}

/* Both options consist of pairs of numbers, of which the second is needed. */
static void decode_option(uint8_t kind, struct cursor_reader *value, struct tcp_segment *segment)
{
	while (cursor_left(value) >= sizeof(uint64_t)) {
		uint32_t second = (uint32_t)cursor_u64(value);
		uint32_t ahead = second - segment->acknowledged;
		if (kind == OPTION_TIMESTAMPS) {
			segment->has_timestamps = true;
			segment->echo = second;
		}
		/* A block behind the acknowledgement reports a duplicate (RFC 2883). */
		if (kind == OPTION_SACK && ahead <= INT32_MAX && ahead > segment->sacked_bytes)
			segment->sacked_bytes = ahead;
	}
}

static bool decode_options(struct cursor_reader *options, struct tcp_segment *segment)
{
	while (cursor_left(options) > 0) {
		uint8_t kind = cursor_u8(options);
		struct cursor_reader value;
		if (kind == OPTION_END)
			break;
		if (kind == OPTION_PAD)
			continue;
		size_t bytes = cursor_u8(options);
		if (bytes < 2 || bytes - 2 > cursor_left(options))
			return false;
		cursor_reader_init(&value, cursor_bytes(options, bytes - 2), bytes - 2);
		decode_option(kind, &value, segment);
	}
	return true;
}

bool tcp_segment_decode(const uint8_t *data, size_t bytes, struct tcp_segment *ret_segment)
{
	struct tcp_segment segment = {.flags = 0};
	struct cursor_reader reader;

	cursor_reader_init(&reader, data, bytes);
	segment.ends.client_port = cursor_u16(&reader);
	segment.ends.local_port = cursor_u16(&reader);
	segment.sequence = cursor_u32(&reader);
	segment.acknowledged = cursor_u32(&reader);
	size_t header_bytes = (size_t)(cursor_u8(&reader) >> 4) * 4;

	segment.flags = cursor_u8(&reader);
	segment.window = cursor_u16(&reader);
	if (header_bytes < TCP_SEGMENT_BYTES || header_bytes > bytes)
		return false;
	segment.has_data = bytes > header_bytes;
	cursor_reader_init(&reader, data + TCP_SEGMENT_BYTES, header_bytes - TCP_SEGMENT_BYTES);
	if (!decode_options(&reader, &segment))
		return false;
	*ret_segment = segment;
	return true;
}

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
