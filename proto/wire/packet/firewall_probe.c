#include "proto/wire/packet/firewall_probe.h"

#include "proto/wire/cursor.h"
#include "proto/wire/packet/ip_sum.h"

#include <assert.h>
#include <string.h>

#define IP4_HEADER_BYTES 20u
#define IP6_HOP_LIMIT    255u /* firewalls require it of neighbour discovery */
#define UDP_HEADER_BYTES 8u
#define TCP_HEADER_BYTES 20u
#define TCP_CHECKSUM_AT  16u
#define TCP_SYN          0x5002u /* five words of header, SYN */

static const char text[] = "pxed firewall check";

static void put_message(struct cursor_writer *writer, const struct firewall_flow *flow,
	enum ip6_protocol protocol, size_t bytes)
{
	if (protocol == IP6_ICMP) {
		cursor_put_u8(writer, (uint8_t)flow->destination_port);
		cursor_put_fill(writer, 0, 7); /* code, checksum, reserved */
		ip6_put(writer, flow->source); /* the target; the padding is an invalid option */
		return;
	}
	cursor_put_u16(writer, flow->source_port);
	cursor_put_u16(writer, flow->destination_port);
	if (protocol == IP6_UDP) {
		cursor_put_u16(writer, (uint16_t)bytes);
		cursor_put_u16(writer, 0); /* IPv4 needs no checksum */
		cursor_put_bytes(writer, text, sizeof text);
		return;
	}
	cursor_put_u32(writer, 1); /* sequence number */
	cursor_put_u32(writer, 0);
	cursor_put_u16(writer, TCP_SYN);
	cursor_put_u16(writer, UINT16_MAX); /* window */
	cursor_put_u32(writer, 0);          /* checksum, urgent pointer */
}

static void put_ip4(
	struct cursor_writer *writer, const struct firewall_flow *flow, enum ip6_protocol protocol)
{
	size_t bytes = protocol == IP6_TCP ? TCP_HEADER_BYTES : UDP_HEADER_BYTES + sizeof text;
	uint8_t *message = writer->data + IP4_HEADER_BYTES;

	cursor_put_u16(writer, 0x4500);
	cursor_put_u16(writer, (uint16_t)(IP4_HEADER_BYTES + bytes));
	/* The identification: pxed and pxectl may probe one port for different hosts at once. The kernel
	 * would replace a 0. */
	cursor_put_u16(
		writer, (uint16_t)(ip_hash(flow->source) + 3 * ip_hash(flow->destination)) | 1);
	cursor_put_fill(writer, 0, 3); /* fragment, TTL */
	cursor_put_u8(writer, (uint8_t)protocol);
	cursor_put_u16(writer, 0); /* the kernel fills in this checksum */
	cursor_put_u32(writer, ip_v4(flow->source));
	cursor_put_u32(writer, ip_v4(flow->destination));
	put_message(writer, flow, protocol, bytes);
	uint64_t sum = ip_sum_pseudo(flow->source, flow->destination, IP6_TCP, bytes);

	if (protocol == IP6_TCP)
		ip_sum_put(message + TCP_CHECKSUM_AT,
			(uint16_t)~ip_sum_fold(ip_sum(sum, message, bytes)));
}

static void put_ip6(
	struct cursor_writer *writer, const struct firewall_flow *flow, enum ip6_protocol protocol)
{
	const struct ip6_header header = {flow->source, flow->destination, protocol, IP6_HOP_LIMIT};

	cursor_put_fill(writer, 0, IP6_HEADER_BYTES);
	put_message(writer, flow, protocol, FIREWALL_PROBE_BYTES_MAX - IP6_HEADER_BYTES);
	cursor_put_fill(writer, 0, FIREWALL_PROBE_DESTINATION_AT - writer->size);
	ip6_put(writer, flow->destination);
	ip6_put(writer, flow->source);
	ip6_seal(&header, writer->data, writer->size);
	ip_write(FIREWALL_PROBE_GROUP6, writer->data + IP6_HEADER_BYTES - IP6_ADDRESS_BYTES);
}

size_t firewall_probe_encode(const struct firewall_flow *flow, enum firewall_service service,
	uint8_t ret_packet[FIREWALL_PROBE_BYTES_MAX])
{
	struct cursor_writer writer;

	cursor_writer_init(&writer, ret_packet, FIREWALL_PROBE_BYTES_MAX);
	if (firewall_is6(service))
		put_ip6(&writer, flow, firewall_protocol(service));
	else
		put_ip4(&writer, flow, firewall_protocol(service));
	assert(!writer.failed);
	return writer.size;
}

bool firewall_probe_is_payload(const uint8_t *payload, size_t bytes)
{
	return (bytes == sizeof text || bytes == sizeof text + 2 * (size_t)IP6_ADDRESS_BYTES) &&
	       memcmp(payload, text, sizeof text) == 0;
}
