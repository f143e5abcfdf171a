#include "proto/wire/packet/nd.h"

#define HOP_LIMIT  255
#define UNIT_BYTES 8u /* of an option's length */

static enum nd_code mac_code(enum nd_type type)
{
	return type == ND_NA ? ND_TARGET_MAC : ND_SOURCE_MAC;
}

/* False at the end of the options, and at a malformed one. */
static bool take_option(
	const struct nd_message *message, size_t *at, uint8_t *ret_code, struct cursor_reader *ret)
{
	size_t left = message->options_bytes - *at;

	if (left < UNIT_BYTES)
		return false;
	const uint8_t *option = message->options + *at;
	size_t size = (size_t)option[1] * UNIT_BYTES;
	if (size == 0 || size > left)
		return false;
	*ret_code = option[0];
	cursor_reader_init(ret, option + 2, size - 2);
	*at += size;
	return true;
}

bool nd_next_option(const struct nd_message *message, enum nd_code code, size_t *at,
	struct cursor_reader *ret_value)
{
	uint8_t found;

	while (take_option(message, at, &found, ret_value))
		if (found == code)
			return true;
	return false;
}

bool nd_next_prefix(const struct nd_message *message, size_t *at, struct nd_prefix *ret_prefix)
{
	struct cursor_reader value;

	while (nd_next_option(message, ND_PREFIX, at, &value)) {
		struct nd_prefix prefix = {.length = cursor_u8(&value)};
		prefix.flags = cursor_u8(&value);
		prefix.valid_seconds = cursor_u32(&value);
		prefix.preferred_seconds = cursor_u32(&value);
		cursor_u32(&value);
		ipaddr ip = ip6_get(&value);
		if (ip == 0 || prefix.length > 128)
			continue;
		prefix.network = ip_network(ip, prefix.length);
		*ret_prefix = prefix;
		return true;
	}
	return false;
}

static bool read_options(struct nd_message *message)
{
	struct cursor_reader value;
	size_t at = 0;
	uint8_t code;

	while (take_option(message, &at, &code, &value))
		if (code == mac_code(message->type) && value.size == IP6_MAC_BYTES) {
			message->has_mac = true;
			cursor_copy(&value, message->mac, sizeof message->mac);
		}
	return at == message->options_bytes;
}

static bool has_valid_addresses(const struct nd_message *message)
{
	bool has_target = message->target != 0 && !ip_is_multicast(message->target);

	switch (message->type) {
	case ND_RS: return message->source != 0 || !message->has_mac;
	case ND_RA: return ip_is_link_local(message->source);
	case ND_NS:
		if (message->source != 0)
			return has_target;
		return has_target && !message->has_mac &&
		       message->destination == ip6_solicited_node(message->destination);
	case ND_NA:
		return has_target && !(ip_is_multicast(message->destination) &&
					     (message->flags & ND_NA_SOLICITED) != 0);
	}
	return false;
}

/* The fields between the ICMPv6 header and the options. */
static void read_fields(struct cursor_reader *reader, struct nd_message *message)
{
	uint32_t word = cursor_u32(reader);

	if (message->type == ND_RA) {
		message->flags = (uint8_t)(word >> 16);
		message->router_seconds = (uint16_t)word;
		cursor_u64(reader); /* reachable time and retransmission timer */
	}
	if (message->type == ND_NA)
		message->flags = (uint8_t)(word >> 24);
	if (message->type == ND_NS || message->type == ND_NA)
		message->target = ip6_get(reader);
}

enum nd_reason nd_decode(
	const void *packet, size_t size, bool check_sum, struct nd_message *ret_message)
{
	struct ip6_header header;
	struct cursor_reader reader;

	if (ip6_decode(packet, size, IP6_ICMP, check_sum, &header, &reader) != IP6_OK)
		return ND_BAD_PACKET;
	uint8_t type = cursor_u8(&reader), code = cursor_u8(&reader);
	cursor_u16(&reader); /* checksum */
	if (type < ND_RS || type > ND_NA)
		return ND_OTHER_TYPE;
	struct nd_message message = {
		.type = type, .source = header.source, .destination = header.destination};
	read_fields(&reader, &message);
	if (reader.failed)
		return ND_SHORT;
	if (header.hop_limit != HOP_LIMIT)
		return ND_FORWARDED;
	if (code != 0)
		return ND_BAD_CODE;
	message.options_bytes = cursor_left(&reader);
	message.options = cursor_bytes(&reader, message.options_bytes);
	if (!read_options(&message))
		return ND_BAD_OPTION;
	if (!has_valid_addresses(&message))
		return ND_BAD_ADDRESS;
	*ret_message = message;
	return ND_OK;
}

size_t nd_encode(const struct nd_message *message, uint8_t *ret_packet, size_t capacity)
{
	struct ip6_header header = {message->source, message->destination, IP6_ICMP, HOP_LIMIT};
	struct cursor_writer writer;

	cursor_writer_init(&writer, ret_packet, capacity);
	cursor_put_fill(&writer, 0, IP6_HEADER_BYTES);
	cursor_put_u32(&writer, (uint32_t)message->type << 24);
	if (message->type == ND_RA) {
		/* A hop limit, reachable time and timer of 0 leave the receiver's unchanged. */
		cursor_put_u32(&writer, (uint32_t)message->flags << 16 | message->router_seconds);
		cursor_put_u64(&writer, 0);
	} else {
		cursor_put_u32(&writer, (uint32_t)message->flags << 24);
	}
	if (message->type == ND_NS || message->type == ND_NA)
		ip6_put(&writer, message->target);
	if (message->has_mac)
		nd_put_option(&writer, mac_code(message->type), message->mac, sizeof message->mac);
	cursor_put_bytes(&writer, message->options, message->options_bytes);
	if (writer.failed)
		return 0;
	ip6_seal(&header, ret_packet, writer.size);
	return writer.size;
}

/* Writes the type and length for a value of `size` bytes, and returns the padding that it needs. */
static size_t put_head(struct cursor_writer *writer, enum nd_code code, size_t size)
{
	size_t units = (2 + size + UNIT_BYTES - 1) / UNIT_BYTES;

	if (units > UINT8_MAX)
		writer->failed = true;
	cursor_put_u8(writer, (uint8_t)code);
	cursor_put_u8(writer, (uint8_t)units);
	return units * UNIT_BYTES - 2 - size;
}

void nd_put_option(struct cursor_writer *writer, enum nd_code code, const void *value, size_t size)
{
	size_t padding = put_head(writer, code, size);

	cursor_put_bytes(writer, value, size);
	cursor_put_fill(writer, 0, padding);
}

void nd_put_prefix(struct cursor_writer *writer, const struct nd_prefix *prefix)
{
	put_head(writer, ND_PREFIX, 30);
	cursor_put_u8(writer, prefix->length);
	cursor_put_u8(writer, prefix->flags);
	cursor_put_u32(writer, prefix->valid_seconds);
	cursor_put_u32(writer, prefix->preferred_seconds);
	cursor_put_u32(writer, 0);
	ip6_put(writer, prefix->network);
}

void nd_put_mtu(struct cursor_writer *writer, uint32_t mtu)
{
	put_head(writer, ND_MTU, 6);
	cursor_put_u16(writer, 0);
	cursor_put_u32(writer, mtu);
}

void nd_put_dns(struct cursor_writer *writer, enum nd_code code, uint32_t lifetime_seconds,
	const void *list, size_t size)
{
	size_t padding = put_head(writer, code, 6 + size);

	cursor_put_u16(writer, 0);
	cursor_put_u32(writer, lifetime_seconds);
	cursor_put_bytes(writer, list, size);
	cursor_put_fill(writer, 0, padding);
}
