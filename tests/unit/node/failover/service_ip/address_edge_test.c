/* What the kernel is told to pass and to drop: the filters of the packet sockets, run by the kernel.
 * The rest of the edge is tested in the lab. */
#include "node/failover/service_ip/address_filter.h"
#include "node/failover/service_ip/address_neighbour.h"
#include "proto/base/array.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static const uint8_t mac[ARP_MAC_BYTES] = {2, 0, 0, 0, 0, 1};

/* Does the kernel let this body through the filter? */
static bool passes(const struct packet_filter *filter, const struct neighbour_message message)
{
	struct sock_fprog program = {filter->count, (struct sock_filter *)(uintptr_t)filter->code};
	uint8_t body[NEIGHBOUR_BYTES_MAX], to[ARP_MAC_BYTES];
	int pair[2];
	size_t bytes = neighbour_encode(&message, body, to);
	assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair), 0);
	assert_int_equal(
		setsockopt(pair[1], SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program), 0);
	(void)send(pair[0], body, bytes, 0);
	bool passed = recv(pair[1], body, sizeof body, 0) == (ssize_t)bytes;
	close(pair[0]);
	close(pair[1]);
	return passed;
}

static const ipaddr networks[2] = {0x0a000000, IP6(0x20010db800200000, 0)};

static struct neighbour_message request(ipaddr sender_ip, ipaddr target_ip)
{
	struct neighbour_message message = neighbour_probe(mac, target_ip);
	message.sender_ip = sender_ip;
	return message;
}

static struct neighbour_message reply(ipaddr sender_ip, ipaddr target_ip)
{
	struct neighbour_message message = request(sender_ip, target_ip);
	message.is_reply = true;
	return message;
}

static void only_claims_of_watched_addresses_wake_the_loop(void **state)
{
	(void)state;
	const ipaddr ips[] = {0x0a000005, networks[1] + 5, 0x0a000006, networks[1] + 6, 0xc0a80101};
	struct packet_filter filter;
	for (size_t i = 0; i < ARRAY_COUNT(ips); i++) {
		ipaddr other = networks[ip_is6(ips[i])] + 7;
		address_neighbour_filter(ip_is6(ips[i]), ips, ARRAY_COUNT(ips), &filter);
		assert_true(passes(&filter, request(ips[i], ips[i])));
		assert_true(passes(&filter, request(ips[i], other)));
		assert_true(passes(&filter, reply(ips[i], other)));
		assert_true(passes(&filter, request(0, ips[i]))); /* it may carry a claim */
		assert_false(passes(&filter, request(0, other)));
		assert_false(passes(&filter, request(other, ips[i])));
		assert_false(passes(&filter, reply(other, ips[i])));
	}
}

static void sixteen_addresses_are_watched(void **state)
{
	(void)state;
	ipaddr ips[ADDRESS_NEIGHBOUR_WATCHED_MAX];
	struct packet_filter filter;
	for (size_t family = 0; family < 2; family++) {
		for (size_t i = 0; i < ARRAY_COUNT(ips); i++)
			ips[i] = networks[family] + 0x10 + i;
		address_neighbour_filter(family == 1, ips, ARRAY_COUNT(ips), &filter);
		for (size_t i = 0; i < ARRAY_COUNT(ips); i++)
			assert_true(passes(&filter, reply(ips[i], ips[i])));
		assert_false(passes(&filter, reply(ips[0] + 0x10, ips[0])));
	}
}

static void nothing_passes_while_nothing_is_watched(void **state)
{
	(void)state;
	struct packet_filter filter;
	for (size_t family = 0; family < 2; family++) {
		address_neighbour_filter(family == 1, NULL, 0, &filter);
		assert_false(passes(&filter, reply(networks[family] + 5, networks[family] + 5)));
	}
}

static void the_filter_for_replies_drops_requests(void **state)
{
	(void)state;
	struct packet_filter filter;
	for (size_t family = 0; family < 2; family++) {
		ipaddr ip = networks[family] + 5;
		packet_neighbour_filter_replies(family == 1, &filter);
		assert_true(passes(&filter, reply(ip, ip + 1)));
		assert_false(passes(&filter, request(ip, ip + 1)));
	}
}

static void messages_come_back_from_the_wire(void **state)
{
	(void)state;
	uint8_t body[NEIGHBOUR_BYTES_MAX], to[ARP_MAC_BYTES];
	for (size_t family = 0; family < 2; family++) {
		ipaddr ip = networks[family] + 5;
		struct neighbour_message sent[] = {
			request(0, ip), request(ip + 1, ip), reply(ip, ip)};
		memcpy(sent[0].tag, "RP\1\x40\0\3", ARP_MAC_BYTES);
		for (size_t i = 0; i < ARRAY_COUNT(sent); i++) {
			struct neighbour_message got;
			size_t bytes = neighbour_encode(&sent[i], body, to);
			assert_false(neighbour_decode(family == 1, body, bytes - 1, mac, &got));
			assert_true(neighbour_decode(family == 1, body, bytes, mac, &got));
			assert_true(got.sender_ip == sent[i].sender_ip && got.target_ip == ip);
			assert_int_equal(got.is_reply, sent[i].is_reply);
			assert_memory_equal(got.sender_mac, mac, ARP_MAC_BYTES);
			assert_memory_equal(got.tag, sent[i].tag, ARP_MAC_BYTES);
		}
	}
}

static void an_ipv6_announcement_overrides_all_caches(void **state)
{
	(void)state;
	const struct neighbour_message message = reply(networks[1] + 5, networks[1] + 5);
	uint8_t body[NEIGHBOUR_BYTES_MAX], to[ARP_MAC_BYTES];
	struct nd_message nd;
	assert_int_equal(nd_decode(body, neighbour_encode(&message, body, to), true, &nd), ND_OK);
	assert_true(nd.type == ND_NA && nd.destination == IP6_ALL_NODES && nd.has_mac);
	assert_int_equal(nd.flags, ND_NA_OVERRIDE);
	assert_memory_equal(to, "\x33\x33\0\0\0\1", ARP_MAC_BYTES);
}

/* It tells so, and the process lives: a child tries it. */
static void without_descriptors_the_filter_fails(void **state)
{
	(void)state;
	pid_t child = fork();
	if (child == 0) {
		const ipaddr ip = 0x0a000005;
		const struct rlimit none = {0, 0};
		if (setrlimit(RLIMIT_NOFILE, &none) < 0)
			_exit(4);
		_exit(address_filter_set("pxecluster", &ip, 1, 0, 80, 0) == -EMFILE &&
					address_filter_handle("pxecluster") == 0
				? 0
				: 5);
	}
	int status = -1;
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_claims_of_watched_addresses_wake_the_loop),
		cmocka_unit_test(sixteen_addresses_are_watched),
		cmocka_unit_test(nothing_passes_while_nothing_is_watched),
		cmocka_unit_test(the_filter_for_replies_drops_requests),
		cmocka_unit_test(messages_come_back_from_the_wire),
		cmocka_unit_test(an_ipv6_announcement_overrides_all_caches),
		cmocka_unit_test(without_descriptors_the_filter_fails),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
