/* Any bytes as an IPv6 packet: what decodes as neighbour discovery or UDP survives encoding. */
#include <stdlib.h>
#include <string.h>

#include "proto/wire/packet/nd.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint8_t packet[IP6_HEADER_BYTES + UINT16_MAX];

static void check(bool holds)
{
	if (!holds)
		abort();
}

static void check_nd(struct nd_message message)
{
	struct nd_message again;
	struct nd_prefix prefix;
	size_t at = 0;

	while (nd_next_prefix(&message, &at, &prefix))
		check(prefix.length <= 128 && at <= message.options_bytes);
	message.has_mac = false; /* it is among the options */
	check(nd_decode(packet, nd_encode(&message, packet, sizeof packet), true, &again) == ND_OK);
	check(again.type == message.type && again.flags == message.flags &&
		again.source == message.source && again.target == message.target &&
		again.router_seconds == message.router_seconds &&
		memcmp(again.mac, message.mac, sizeof again.mac) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct nd_message message;
	struct udp6_datagram datagram, again;

	if (nd_decode(data, size, false, &message) == ND_OK)
		check_nd(message);
	if (udp6_decode(data, size, false, &datagram) != IP6_OK)
		return 0;
	size = udp6_encode(
		&datagram.flow, datagram.payload, datagram.payload_bytes, packet, sizeof packet);
	check(udp6_decode(packet, size, true, &again) == IP6_OK);
	check(again.payload_bytes == datagram.payload_bytes &&
		memcmp(again.payload, datagram.payload, again.payload_bytes) == 0);
	return 0;
}
