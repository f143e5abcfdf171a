/* Addresses of both families: bytes, texts, prefixes and sockets. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/array.h"
#include "proto/base/ip_port.h"
#include "proto/base/net.h"
#include "proto/base/text.h"

static ipaddr parsed(const char *text)
{
	ipaddr ip = 0;

	assert_int_equal(text_ip_parse(text, &ip), 0);
	return ip;
}

static void an_address_survives_text_bytes_and_sockaddr(void **state)
{
	static const char *const texts[] = {"0.0.0.1", "10.20.0.5", "255.255.255.255", "::1",
		"::1:0:0", "2001:db8:20::5", "fe80::5054:ff:feaa:2",
		"ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"};
	(void)state;

	for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
		uint8_t bytes[IP_BYTES_MAX];
		ipaddr ip = parsed(texts[i]);
		union net_address address = net_address(ip, 547);

		assert_int_equal(ip_is6(ip), i >= 3);
		assert_string_equal(TEXT_IP(ip), texts[i]);
		assert_true(ip_read(bytes, ip_write(ip, bytes)) == ip);
		assert_true(net_address_ip(&address.any) == ip);
		assert_int_equal(net_address_port(&address.any), 547);
	}
	assert_true(parsed("2001:0DB8:20:0:0:0:0:5") == IP6(0x20010db800200000, 5));
	assert_true(parsed("::") == IP6_ANY && parsed("::1") == IP6_LOOPBACK);
	assert_string_equal(TEXT_IP(IP6_ANY), "::");
	assert_string_equal(TEXT_IP_HOST(IP6_LOOPBACK), "[::1]");
	assert_string_equal(TEXT_IP_HOST(0x0a000001), "10.0.0.1");
}

static void sixteen_bytes_never_give_an_ipv4_address(void **state)
{
	static const uint8_t mapped[16] = {[10] = 0xff, 0xff, 10, 20, 0, 5},
			     compatible[16] = {[12] = 10, 20, 0, 5}, zeros[16];
	(void)state;

	assert_true(ip_read(mapped, 16) == 0 && ip_read(zeros, 16) == 0 && ip_read(mapped, 5) == 0);
	assert_true(ip_is6(ip_read(compatible, 16)));
}

static void other_spellings_are_refused(void **state)
{
	static const char *const texts[] = {"", "[::1]", "fe80::1%eth0", "::ffff:10.0.0.1",
		"1::2::3", "2001:db8::/64", " ::1", "010.0.0.1"};
	ipaddr ip;
	unsigned prefix;
	(void)state;

	for (size_t i = 0; i < ARRAY_COUNT(texts); i++)
		assert_int_equal(text_ip_parse(texts[i], &ip), -EINVAL);
	assert_int_equal(text_cidr_parse("10.0.0.0/33", &ip, &prefix), -ERANGE);
	assert_int_equal(text_cidr_parse("2001:db8::/129", &ip, &prefix), -ERANGE);
	assert_int_equal(text_cidr_parse("2001:db8::/064", &ip, &prefix), -EINVAL);
	assert_int_equal(text_cidr_parse("2001:db8::", &ip, &prefix), -EINVAL);
}

static void a_prefix_contains_addresses_of_its_family_only(void **state)
{
	static const char *const rows[][3] = {{"10.20.1.5/22", "10.20.0.0", "10.20.3.255"},
		{"10.20.1.5/0", "0.0.0.0", "255.255.255.255"},
		{"10.20.1.5/32", "10.20.1.5", "10.20.1.5"},
		{"2001:db8:20::5/64", "2001:db8:20::", "2001:db8:20:0:ffff:ffff:ffff:ffff"},
		{"2001:db8::1/0", "::", "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"},
		{"::1/128", "::1", "::1"}};
	(void)state;

	for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
		ipaddr ip = 0;
		unsigned prefix = 0;

		assert_int_equal(text_cidr_parse(rows[i][0], &ip, &prefix), 0);
		assert_string_equal(TEXT_CIDR(ip, prefix), rows[i][0]);
		assert_string_equal(TEXT_IP(ip_network(ip, prefix)), rows[i][1]);
		assert_string_equal(TEXT_IP(ip_last(ip, prefix)), rows[i][2]);
		assert_true(ip_in(parsed(rows[i][2]), ip, prefix));
	}
	assert_false(ip_in(parsed("10.20.4.0"), parsed("10.20.0.0"), 22));
	assert_false(ip_in(IP6_LOOPBACK, 0, 0));
	assert_false(ip_in(parsed("10.0.0.1"), IP6_ANY, 0));
}

static void special_addresses_are_recognised(void **state)
{
	(void)state;
	assert_true(ip_is_loopback(parsed("127.1.2.3")) && ip_is_loopback(parsed("::1")));
	assert_true(ip_is_multicast(parsed("224.0.0.1")) && ip_is_multicast(parsed("ff02::1:2")));
	assert_true(ip_is_link_local(parsed("169.254.0.1")) && ip_is_link_local(parsed("febf::1")));
	assert_false(ip_is_loopback(parsed("2001:db8::7f00:1")));
	assert_false(ip_is_multicast(parsed("2001:db8::e000:1")));
	assert_false(ip_is_link_local(parsed("fec0::1")));
	assert_int_equal(ip_hash(0x0a140005), 0x0a140005);
	assert_int_not_equal(ip_hash(parsed("2001:db8:1::5")), ip_hash(parsed("2001:db8:2::5")));
}

static void test_addresses_with_ports(void **state)
{
	static const char *const wrong[] = {"", ":", "10.0.0.1:", "10.0.0.1:65536", "[10.0.0.1]:80",
		"[2001:db8::1]80", "[2001:db8::1:80", "[]:80", "[fe80::1%eth0]:80", "pxe1:80"};
	uint16_t port = 7;
	ipaddr ip = 9;

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_false(ip_port_parse(wrong[i], &ip, &port) ||
			     ip_port_parse_loose(wrong[i], &ip, &port));
	assert_false(ip_port_parse("2001:db8::1:80", &ip, &port));
	assert_false(ip_port_parse_loose("10.0.0.1:0", &ip, &port));
	assert_string_equal(IP_PORT(ip, port), "0.0.0.9:7");
	assert_true(ip_port_parse_loose("2001:db8::1:80", &ip, &port));
	assert_string_equal(IP_PORT(ip, port), "[2001:db8::1:80]:7");
	assert_true(ip_port_parse_loose("[2001:DB8:0::2]", &ip, &port));
	assert_string_equal(IP_PORT(ip, port), "[2001:db8::2]:7");
	assert_true(ip_port_parse_loose("10.0.0.1:80", &ip, &port));
	assert_string_equal(IP_PORT(ip, port), "10.0.0.1:80");
	assert_true(ip_port_parse("[fd00:1111:2222:3333:4444:5555:6666:7777]:65535", &ip, &port));
	assert_string_equal(IP_PORT(ip, port), "[fd00:1111:2222:3333:4444:5555:6666:7777]:65535");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_addresses_with_ports),
		cmocka_unit_test(an_address_survives_text_bytes_and_sockaddr),
		cmocka_unit_test(sixteen_bytes_never_give_an_ipv4_address),
		cmocka_unit_test(other_spellings_are_refused),
		cmocka_unit_test(a_prefix_contains_addresses_of_its_family_only),
		cmocka_unit_test(special_addresses_are_recognised),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
