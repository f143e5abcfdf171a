/* The codecs of IPv6: headers, neighbour discovery and DHCPv6. Expected bytes follow the RFCs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/text.h"
#include "proto/wire/dhcp/dhcp6_build.h"
#include "proto/wire/packet/nd.h"
#include "tests/client_packets.h"

#define LINK_LOCAL     IP6(0xfe80000000000000, 1)
#define HOST           IP6(0x20010db800000000, 5)
#define LINK_LOCAL_HEX "fe800000000000000000000000000001"
#define HOST_HEX       "20010db8000000000000000000000005"

static const uint8_t mac[6] = {0x52, 0x54, 0, 0xaa, 0, 1};
static uint8_t packet[DHCP6_PACKET_MAX + 1];

static size_t from_hex(const char *hex, uint8_t *ret, size_t capacity)
{
	size_t size;
	assert_int_equal(text_hex_parse(hex, ret, capacity, &size), 0);
	return size;
}

static void assert_bytes(const uint8_t *data, size_t size, const char *hex)
{
	uint8_t expected[512];
	assert_int_equal(size, from_hex(hex, expected, sizeof expected));
	assert_memory_equal(data, expected, size);
}

static void addresses_and_mac_addresses(void **state)
{
	(void)state;
	uint8_t found[6];
	assert_string_equal(TEXT_IP(ip6_link_local(mac)), "fe80::5054:ff:feaa:1");
	assert_true(ip6_eui64_mac(ip6_link_local(mac), found));
	assert_memory_equal(found, mac, 6);
	assert_false(ip6_eui64_mac(LINK_LOCAL, found));
	assert_string_equal(TEXT_IP(ip6_solicited_node(ip6_link_local(mac))), "ff02::1:ffaa:1");
	ip6_multicast_mac(DHCP6_ALL_AGENTS, found);
	assert_bytes(found, 6, "333300010002");
}

static void udp_is_checked(void **state)
{
	(void)state;
	struct udp6_flow flow = {LINK_LOCAL, HOST, 546, 547};
	struct udp6_datagram datagram;
	size_t size = udp6_encode(&flow, "abc", 3, packet, sizeof packet);

	assert_bytes(
		packet, size, "60000000000b1140" LINK_LOCAL_HEX HOST_HEX "02220223000b0af1616263");
	assert_int_equal(udp6_encode(&flow, "abc", 3, packet + 100, size - 1), 0);
	assert_int_equal(udp6_decode(packet, size + 9, true, &datagram), IP6_OK);
	assert_bytes(datagram.payload, datagram.payload_bytes, "616263");
	assert_true(datagram.flow.source == LINK_LOCAL && datagram.flow.source_port == 546);
	assert_int_equal(udp6_decode(packet, size - 1, true, &datagram), IP6_SHORT);
	packet[size - 1]++;
	assert_int_equal(udp6_decode(packet, size, true, &datagram), IP6_CHECKSUM);
	assert_int_equal(udp6_decode(packet, size, false, &datagram), IP6_OK);
	packet[45]++; /* UDP length */
	assert_int_equal(udp6_decode(packet, size, false, &datagram), IP6_SHORT);
	packet[6] = 44; /* a fragment */
	assert_int_equal(udp6_decode(packet, size, false, &datagram), IP6_OTHER_PROTOCOL);
	packet[8] = 0xff;
	assert_int_equal(udp6_decode(packet, size, false, &datagram), IP6_BAD_ADDRESS);
}

static void an_advertisement_and_its_options(void **state)
{
	(void)state;
	uint8_t options[128];
	struct cursor_writer writer;
	struct nd_prefix prefix = {HOST, 64, ND_PREFIX_ON_LINK, 2, 1};
	cursor_writer_init(&writer, options, sizeof options);
	nd_put_mtu(&writer, 9000);
	nd_put_prefix(&writer, &prefix);
	nd_put_dns(&writer, ND_DNSSL, 3, "\1a", 3);
	struct nd_message message = {ND_RA, LINK_LOCAL, IP6_ALL_NODES, 0, ND_RA_MANAGED, 60, true,
		{2, 0, 0, 0, 0, 1}, options, writer.size};
	size_t size = nd_encode(&message, packet, sizeof packet), at = 0;

	assert_bytes(packet + 44, size - 44,
		"0080003c0000000000000000"
		"0101020000000001"
		"0501000000002328"
		"03044080000000020000000100000000" HOST_HEX "1f020000000000030161000000000000");
	assert_int_equal(nd_decode(packet, size, true, &message), ND_OK);
	assert_true(
		message.has_mac && message.flags == ND_RA_MANAGED && message.router_seconds == 60);
	assert_true(nd_next_prefix(&message, &at, &prefix));
	assert_string_equal(TEXT_CIDR(prefix.network, prefix.length), "2001:db8::/64");
	assert_false(nd_next_prefix(&message, &at, &prefix));
}

/* Sets one byte of the encoded message first, unless `at` is 0. */
static enum nd_reason verdict(struct nd_message message, size_t at, uint8_t value)
{
	size_t size = nd_encode(&message, packet, sizeof packet);
	if (at != 0)
		packet[at] = value;
	return nd_decode(packet, size, at == 0, &message);
}

static void neighbour_discovery_is_validated(void **state)
{
	(void)state;
	struct nd_message m = {.type = ND_RS,
		.source = LINK_LOCAL,
		.destination = IP6_ALL_ROUTERS,
		.has_mac = true};

	assert_int_equal(verdict(m, 0, 0), ND_OK);
	assert_int_equal(verdict(m, 7, 254), ND_FORWARDED);
	assert_int_equal(verdict(m, 40, 128), ND_OTHER_TYPE);
	assert_int_equal(verdict(m, 40, ND_NS), ND_SHORT);
	assert_int_equal(verdict(m, 41, 1), ND_BAD_CODE);
	assert_int_equal(verdict(m, 49, 0), ND_BAD_OPTION);
	assert_int_equal(verdict(m, 49, 2), ND_BAD_OPTION);
	m.source = 0;
	assert_int_equal(verdict(m, 0, 0), ND_BAD_ADDRESS);
	m = (struct nd_message){.type = ND_RA, .source = HOST, .destination = IP6_ALL_NODES};
	assert_int_equal(verdict(m, 0, 0), ND_BAD_ADDRESS);
	m = (struct nd_message){.type = ND_NS, .destination = IP6_ALL_NODES, .target = HOST};
	assert_int_equal(verdict(m, 0, 0), ND_BAD_ADDRESS);
	m.destination = ip6_solicited_node(HOST);
	assert_int_equal(verdict(m, 0, 0), ND_OK);
	assert_int_equal(verdict(m, 48, 0xff), ND_BAD_ADDRESS);
	m.type = ND_NA;
	assert_int_equal(verdict(m, 44, ND_NA_OVERRIDE), ND_OK);
	assert_int_equal(verdict(m, 44, ND_NA_SOLICITED), ND_BAD_ADDRESS);
}

#define DUID_HEX "00030001525400aa0001"
#define REQUEST_HEX                                                                                \
	"03abcdef"                                                                                 \
	"0001000a" DUID_HEX "00030028000000070000000100000002"                                     \
	"00050018" HOST_HEX "0000000300000004"                                                     \
	"000600040017003b"                                                                         \
	"000f0006000469505845"                                                                     \
	"001000080000015700024869"                                                                 \
	"0027000404026462"                                                                         \
	"000d000400046e6f"

static void a_message_is_built_and_read(void **state)
{
	(void)state;
	struct dhcp6_builder builder;
	uint8_t duid[10], found[6], flags;
	dhcp6_build_init(&builder, packet, sizeof packet);
	dhcp6_build_header(&builder, DHCP6_REQUEST, 0xabcdef);
	dhcp6_build_option(&builder, DHCP6_CLIENT_ID, duid, from_hex(DUID_HEX, duid, sizeof duid));
	dhcp6_build_open_ia(&builder, DHCP6_IA_NA, 7, 1, 2);
	dhcp6_build_address(&builder, HOST, 3, 4);
	dhcp6_build_close(&builder);
	dhcp6_build_u16_list(&builder, DHCP6_OPTION_REQUEST, (const uint16_t[]){23, 59}, 2);
	dhcp6_build_user_class(&builder, "iPXE");
	dhcp6_build_vendor_class(&builder, DHCP6_ENTERPRISE_UEFI, "Hi");
	dhcp6_build_fqdn(&builder, DHCP6_FQDN_N, "db");
	dhcp6_build_status(&builder, DHCP6_NOT_ON_LINK, "no");
	size_t size = dhcp6_build_finish(&builder);
	assert_bytes(packet, size, REQUEST_HEX);

	struct dhcp6_message m;
	struct dhcp6_ia ia;
	struct dhcp6_address address;
	struct dhcp6_bytes items, item;
	uint32_t enterprise;
	char name[DHCP4_DOMAIN_BYTES];
	assert_int_equal(dhcp6_decode(packet, size, &m), DHCP6_OK);
	assert_true(m.type == DHCP6_REQUEST && m.xid == 0xabcdef && m.server_id.size == 0);
	assert_true(dhcp6_duid_mac(m.client_id, found));
	assert_memory_equal(found, mac, 6);
	struct dhcp6_bytes rest = m.options;
	assert_true(dhcp6_next_ia(&rest, DHCP6_IA_NA, &ia) && ia.iaid == 7 && ia.t2_seconds == 2);
	assert_int_equal(dhcp6_status(ia.options), DHCP6_SUCCESS);
	assert_true(dhcp6_next_address(&ia.options, &address));
	assert_true(address.ip == HOST && address.valid_seconds == 4);
	assert_true(dhcp6_next_vendor(&rest, DHCP6_VENDOR_CLASS, &enterprise, &items));
	assert_true(enterprise == 343 && dhcp6_next_item(&items, &item) && item.size == 2);
	assert_true(dhcp6_wants(m.options, 59) && !dhcp6_wants(m.options, 60));
	assert_true(dhcp6_has_user_class(m.options, "iPXE"));
	assert_false(dhcp6_has_user_class(m.options, "iPX"));
	assert_true(dhcp6_fqdn(m.options, &flags, name) && flags == DHCP6_FQDN_N);
	assert_string_equal(name, "db");
	assert_int_equal(dhcp6_status(m.options), DHCP6_NOT_ON_LINK);

	dhcp6_build_init(&builder, packet + 1000, 17);
	dhcp6_build_reply(&builder, &m, DHCP6_REPLY);
	assert_int_equal(dhcp6_build_finish(&builder), 0);
}

static void malformed_messages_get_a_reason(void **state)
{
	(void)state;
	static const struct {
		const char *hex;
		enum dhcp6_reason reason;
	} cases[] = {
		{"010000", DHCP6_SHORT},
		{"0100000100", DHCP6_OPTION_TRUNCATED},
		{"010000010008000200", DHCP6_OPTION_TRUNCATED},
		{"01000001000100020001", DHCP6_BAD_DUID},
		{"010000010002000300010000020003000100", DHCP6_BAD_DUID},
		{"010000010019000400000001", DHCP6_BAD_IA},
		{"010000010003001000000001000000000000000000050000", DHCP6_BAD_IA},
		{"010000010003000d00000001000000000000000000", DHCP6_BAD_IA},
		{"0c00" HOST_HEX, DHCP6_SHORT},
		{"0c00" HOST_HEX HOST_HEX, DHCP6_BAD_RELAY},
		{"0c00" HOST_HEX HOST_HEX "00090000", DHCP6_SHORT},
		{"0c00" HOST_HEX HOST_HEX "00090004010000010009000401000001", DHCP6_BAD_RELAY},
		{"0c00" HOST_HEX HOST_HEX "000900010d", DHCP6_BAD_RELAY},
	};
	struct dhcp6_message message;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		size_t size = from_hex(cases[i].hex, packet, sizeof packet);
		if (dhcp6_decode(packet, size, &message) != cases[i].reason)
			fail_msg("%s", cases[i].hex);
	}
	assert_int_equal(dhcp6_decode(packet, sizeof packet, &message), DHCP6_LONG);
}

static size_t relayed(unsigned depth)
{
	static const uint8_t client[] = {0, 1, 0x52, 0x54, 0, 0xaa, 0, 1};
	struct dhcp6_builder builder;
	dhcp6_build_init(&builder, packet, sizeof packet);
	while (depth-- > 0) {
		dhcp6_build_relay(&builder, DHCP6_RELAY_FORW, (uint8_t)depth, depth > 0 ? HOST : 0,
			LINK_LOCAL);
		dhcp6_build_u8(&builder, DHCP6_INTERFACE_ID, (uint8_t)depth);
		dhcp6_build_u16(&builder, DHCP6_RELAY_PORT, 1000);
		dhcp6_build_u32(&builder, DHCP6_REMOTE_ID, 9);
		dhcp6_build_option(&builder, DHCP6_CLIENT_MAC, client, sizeof client);
		if (depth == 1)
			dhcp6_build_u16_list(
				&builder, DHCP6_ECHO_REQUEST, (const uint16_t[]){37, 9}, 2);
		dhcp6_build_open(&builder, DHCP6_RELAY_MESSAGE);
	}
	dhcp6_build_header(&builder, DHCP6_SOLICIT, 1);
	return dhcp6_build_finish(&builder);
}

static void relays_are_mirrored_and_bounded(void **state)
{
	(void)state;
	struct dhcp6_message request;
	struct dhcp6_builder builder;
	uint8_t reply[256], found[6];

	assert_int_equal(dhcp6_decode(packet, relayed(8), &request), DHCP6_OK);
	assert_int_equal(dhcp6_decode(packet, relayed(9), &request), DHCP6_RELAYS_DEEP);
	assert_int_equal(dhcp6_decode(packet, relayed(2), &request), DHCP6_OK);
	assert_true(dhcp6_client_mac(request.relays[1].options, found));
	assert_memory_equal(found, mac, 6);
	dhcp6_build_init(&builder, reply, sizeof reply);
	dhcp6_build_reply(&builder, &request, DHCP6_ADVERTISE);
	assert_bytes(reply, dhcp6_build_finish(&builder),
		"0d01" HOST_HEX LINK_LOCAL_HEX "0012000101"
		"0087000203e8"
		"0025000400000009"
		"00090035"
		"0d0000000000000000000000000000000000" LINK_LOCAL_HEX "0012000100"
		"0087000203e8"
		"0009000402000001");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(addresses_and_mac_addresses),
		cmocka_unit_test(udp_is_checked),
		cmocka_unit_test(an_advertisement_and_its_options),
		cmocka_unit_test(neighbour_discovery_is_validated),
		cmocka_unit_test(a_message_is_built_and_read),
		cmocka_unit_test(malformed_messages_get_a_reason),
		cmocka_unit_test(relays_are_mirrored_and_bounded),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
