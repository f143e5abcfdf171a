/* What counts as another server's OFFER. */
#include "proto/host/dhcp_ask.h"

#include "proto/wire/dhcp/dhcp4_build.h"
#include "proto/wire/packet/udp4.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static size_t build(uint8_t packet[1024], uint8_t op, enum dhcp4_type type, uint16_t port)
{
	struct dhcp4_builder builder;
	struct dhcp4_header header = {
		.op = op, .htype = 1, .hlen = 6, .xid = 7, .yiaddr = 0x0a000064};
	const struct udp4_flow flow = {.source = 0x0a000003,
		.destination = UINT32_MAX,
		.source_port = DHCP4_SERVER_PORT,
		.destination_port = port};
	dhcp4_build_init(&builder, packet + UDP4_HEADERS_BYTES, 600, 600);
	dhcp4_build_header(&builder, &header);
	dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE, (uint8_t)type);
	dhcp4_build_ip4(&builder, DHCP4_SERVER_ID, 0x0a000004);
	size_t bytes = dhcp4_build_finish(&builder);
	udp4_headers_encode(&flow, 1, packet + UDP4_HEADERS_BYTES, bytes, packet);
	return bytes + UDP4_HEADERS_BYTES;
}

static void an_offer_to_us_is_an_answer_and_nothing_else(void **state)
{
	uint8_t packet[1024];
	struct dhcp_answer answer;
	(void)state;
	size_t bytes = build(packet, DHCP4_BOOTREPLY, DHCP4_OFFER, DHCP4_CLIENT_PORT);
	assert_true(dhcp_ask_read(packet, bytes, 7, &answer));
	assert_int_equal(answer.server_ip, 0x0a000004);
	assert_int_equal(answer.offered_ip, 0x0a000064);
	assert_false(dhcp_ask_read(packet, bytes, 8, &answer)); /* another machine's */
	assert_false(dhcp_ask_read(packet, 100, 7, &answer));
	bytes = build(packet, DHCP4_BOOTREPLY, DHCP4_NAK, DHCP4_CLIENT_PORT);
	assert_false(dhcp_ask_read(packet, bytes, 7, &answer));
	bytes = build(packet, DHCP4_BOOTREQUEST, DHCP4_OFFER, DHCP4_CLIENT_PORT);
	assert_false(dhcp_ask_read(packet, bytes, 7, &answer));
	bytes = build(packet, DHCP4_BOOTREPLY, DHCP4_OFFER, DHCP4_SERVER_PORT);
	assert_false(dhcp_ask_read(packet, bytes, 7, &answer));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_offer_to_us_is_an_answer_and_nothing_else),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
