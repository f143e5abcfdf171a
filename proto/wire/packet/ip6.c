#include "proto/wire/packet/ip6.h"

#include <assert.h>
#include <string.h>

#include "proto/wire/packet/ip_sum.h"

#define UDP_HEADER_BYTES 8u
#define UDP_HOP_LIMIT    64

ipaddr ip6_get(struct cursor_reader *reader)
{
	const uint8_t *bytes = cursor_bytes(reader, IP6_ADDRESS_BYTES);

	return bytes != NULL ? ip_read(bytes, IP6_ADDRESS_BYTES) : 0;
}

void ip6_put(struct cursor_writer *writer, ipaddr ip)
{
	uint8_t bytes[IP6_ADDRESS_BYTES] = {0};

	assert(ip == 0 || ip_is6(ip));
	ip_write(ip, bytes);
	cursor_put_bytes(writer, bytes, sizeof bytes);
}

static uint16_t sum_of(const struct ip6_header *header, const uint8_t *message, size_t size)
{
	uint64_t pseudo =
		ip_sum_pseudo(header->source, header->destination, (uint8_t)header->protocol, size);

	return ip_sum_fold(ip_sum(pseudo, message, size));
}

void ip6_seal(const struct ip6_header *header, uint8_t *packet, size_t size)
{
	size_t sum_at = header->protocol == IP6_ICMP ? 2 : header->protocol == IP6_UDP ? 6 : 16;
	assert(size >= IP6_HEADER_BYTES + sum_at + 2 && size - IP6_HEADER_BYTES <= UINT16_MAX);
	uint8_t *message = packet + IP6_HEADER_BYTES;
	size_t message_bytes = size - IP6_HEADER_BYTES;
	struct cursor_writer writer;

	cursor_writer_init(&writer, packet, IP6_HEADER_BYTES);
	cursor_put_u32(&writer, 6u << 28);
	cursor_put_u16(&writer, (uint16_t)message_bytes);
	cursor_put_u8(&writer, (uint8_t)header->protocol);
	cursor_put_u8(&writer, header->hop_limit);
	ip6_put(&writer, header->source);
	ip6_put(&writer, header->destination);

	ip_sum_put(message + sum_at, 0);
	uint16_t checksum = (uint16_t)~sum_of(header, message, message_bytes);
	ip_sum_put(message + sum_at, checksum == 0 ? 0xffff : checksum); /* 0 is invalid in UDP */
}

enum ip6_reason ip6_decode(const void *packet, size_t size, enum ip6_protocol protocol,
	bool check_sum, struct ip6_header *ret_header, struct cursor_reader *ret_message)
{
	static const uint8_t unspecified[IP6_ADDRESS_BYTES];
	struct ip6_header header = {.protocol = protocol};
	struct cursor_reader reader;

	cursor_reader_init(&reader, packet, size);
	uint32_t version = cursor_u32(&reader) >> 28;
	uint16_t message_bytes = cursor_u16(&reader);
	uint8_t next_header = cursor_u8(&reader);
	header.hop_limit = cursor_u8(&reader);
	const uint8_t *source = cursor_bytes(&reader, IP6_ADDRESS_BYTES);
	header.destination = ip6_get(&reader);
	if (reader.failed)
		return IP6_SHORT;
	if (version != 6)
		return IP6_NOT_IP6;
	const uint8_t *message = cursor_bytes(&reader, message_bytes);
	if (reader.failed)
		return IP6_SHORT;
	header.source = ip_read(source, IP6_ADDRESS_BYTES);
	if (header.destination == 0 || ip_is_multicast(header.source) ||
		(header.source == 0 && memcmp(source, unspecified, sizeof unspecified) != 0))
		return IP6_BAD_ADDRESS;
	if (next_header != protocol)
		return IP6_OTHER_PROTOCOL;
	if (check_sum && sum_of(&header, message, message_bytes) != 0xffff)
		return IP6_CHECKSUM;
	*ret_header = header;
	cursor_reader_init(ret_message, message, message_bytes);
	return IP6_OK;
}

size_t udp6_encode(const struct udp6_flow *flow, const void *payload, size_t payload_bytes,
	uint8_t *ret_packet, size_t capacity)
{
	struct ip6_header header = {flow->source, flow->destination, IP6_UDP, UDP_HOP_LIMIT};
	struct cursor_writer writer;

	cursor_writer_init(&writer, ret_packet, capacity);
	cursor_put_fill(&writer, 0, IP6_HEADER_BYTES);
	cursor_put_u16(&writer, flow->source_port);
	cursor_put_u16(&writer, flow->destination_port);
	cursor_put_u16(&writer, (uint16_t)(UDP_HEADER_BYTES + payload_bytes));
	cursor_put_u16(&writer, 0);
	cursor_put_bytes(&writer, payload, payload_bytes);
	if (writer.failed || payload_bytes > UINT16_MAX - UDP_HEADER_BYTES)
		return 0;
	ip6_seal(&header, ret_packet, writer.size);
	return writer.size;
}

enum ip6_reason udp6_decode(
	const void *packet, size_t size, bool check_sum, struct udp6_datagram *ret_datagram)
{
	struct ip6_header header;
	struct cursor_reader reader;
	enum ip6_reason reason = ip6_decode(packet, size, IP6_UDP, check_sum, &header, &reader);

	if (reason != IP6_OK)
		return reason;
	struct udp6_datagram datagram = {.flow = {header.source, header.destination, 0, 0}};
	datagram.flow.source_port = cursor_u16(&reader);
	datagram.flow.destination_port = cursor_u16(&reader);
	uint16_t udp_bytes = cursor_u16(&reader);
	uint16_t checksum = cursor_u16(&reader);
	if (reader.failed || udp_bytes < UDP_HEADER_BYTES || udp_bytes > reader.size)
		return IP6_SHORT;
	if (check_sum && checksum == 0) /* RFC 8200 §8.1 */
		return IP6_CHECKSUM;
	datagram.payload_bytes = udp_bytes - UDP_HEADER_BYTES;
	datagram.payload = cursor_bytes(&reader, datagram.payload_bytes);
	*ret_datagram = datagram;
	return IP6_OK;
}

ipaddr ip6_solicited_node(ipaddr ip)
{
	return IP6(0xff02000000000000, 0x1ff000000) | (ip & 0xffffff);
}

void ip6_multicast_mac(ipaddr group, uint8_t ret_mac[IP6_MAC_BYTES])
{
	ret_mac[0] = ret_mac[1] = 0x33;
	for (unsigned i = 0; i < 4; i++)
		ret_mac[2 + i] = (uint8_t)(group >> (24 - 8 * i));
}

ipaddr ip6_link_local(const uint8_t mac[IP6_MAC_BYTES])
{
	const uint8_t bytes[IP6_ADDRESS_BYTES] = {0xfe, 0x80, [8] = (uint8_t)(mac[0] ^ 2), mac[1],
		mac[2], 0xff, 0xfe, mac[3], mac[4], mac[5]};

	return ip_read(bytes, sizeof bytes);
}

bool ip6_eui64_mac(ipaddr ip, uint8_t ret_mac[IP6_MAC_BYTES])
{
	uint8_t bytes[IP6_ADDRESS_BYTES] = {0};

	ip_write(ip, bytes);
	if (bytes[11] != 0xff || bytes[12] != 0xfe)
		return false;
	memcpy(ret_mac, bytes + 8, 3);
	memcpy(ret_mac + 3, bytes + 13, 3);
	ret_mac[0] ^= 2;
	return true;
}
