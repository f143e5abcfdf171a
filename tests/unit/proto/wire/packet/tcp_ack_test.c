/* The bare ACK that makes a client say where its connection is. */
#include "proto/wire/packet/tcp_segment.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* RFC 1071: the sum over data with its checksum in place is all ones. */
static unsigned sum(const uint8_t *data, size_t size, unsigned start)
{
	unsigned total = start;
	for (size_t i = 0; i < size; i += 2)
		total += (unsigned)data[i] << 8 | data[i + 1];
	while (total >> 16)
		total = (total & 0xffff) + (total >> 16);
	return total;
}

static void the_packet_is_as_on_the_wire(void **state)
{
	(void)state;
	static const struct tcp_connection connection = {.local_ip = 0x0a4d0032,
		.client_ip = 0x0a4d0064,
		.local_port = 80,
		.client_port = 50000};
	static const uint8_t expected[40] = {0x45, 0, 0, 40, 0, 0, 0, 0, 64, 6, 0, 0, 10, 77, 0, 50,
		10, 77, 0, 100, 0, 80, 0xc3, 0x50, 0, 0, 0, 0, 0, 0, 0, 0, 0x50, 0x10, 0, 0, 0, 0,
		0, 0};
	uint8_t packet[TCP_ACK_BYTES_MAX], without[TCP_ACK_BYTES_MAX];
	const struct tcp_segment segment = {.ends = connection, .flags = TCP_SEGMENT_ACK};
	assert_int_equal(tcp_ack_encode(&segment, packet), sizeof expected);
	memcpy(without, packet, sizeof expected);
	memset(without + 10, 0, 2);
	memset(without + 36, 0, 2);
	assert_memory_equal(without, expected, sizeof expected);
	assert_int_equal(sum(packet, 20, 0), 0xffff);
	assert_int_equal(sum(packet + 20, 20, sum(packet + 12, 8, 6 + 20)), 0xffff);
}

static void the_ipv6_packet_is_as_on_the_wire(void **state)
{
	(void)state;
	static const struct tcp_connection connection = {.local_ip = IP6(0x20010db800200000, 5),
		.client_ip = IP6(0x20010db800200000, 0x525400aa0002),
		.local_port = 80,
		.client_port = 50000};
	static const uint8_t expected[56] = {0x60, 0, 0, 0, 0, 20, 6, 64, 0x20, 1, 0xd, 0xb8, 0,
		0x20, 0, 0, 0, 0, 0, 0, 0, 0, 0, 5, 0x20, 1, 0xd, 0xb8, 0, 0x20, 0, 0, 0, 0, 0x52,
		0x54, 0, 0xaa, 0, 2, 0, 80, 0xc3, 0x50, 0, 0, 0, 0, 0, 0, 0, 0, 0x50, 0x10, 0, 0};
	uint8_t packet[TCP_ACK_BYTES_MAX];
	const struct tcp_segment segment = {.ends = connection, .flags = TCP_SEGMENT_ACK};
	assert_int_equal(tcp_ack_encode(&segment, packet), 60);
	assert_memory_equal(packet, expected, sizeof expected);
	assert_int_equal(sum(packet + 40, 20, sum(packet + 8, 32, 6 + 20)), 0xffff);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_packet_is_as_on_the_wire),
		cmocka_unit_test(the_ipv6_packet_is_as_on_the_wire),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
