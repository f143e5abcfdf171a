/* What the kernel is told to pass and to drop: the filter of the ARP socket, run by the kernel.
 * The rest of the edge is tested in the lab. */
#include "node/service_ip/address_arp.h"
#include "node/service_ip/address_filter.h"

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
static bool passes(const struct packet_filter *filter, const struct arp_packet *packet)
{
	struct sock_fprog program = {filter->count, (struct sock_filter *)(uintptr_t)filter->code};
	uint8_t body[ARP_BYTES], got[64];
	int pair[2];
	arp_encode(packet, body);
	assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair), 0);
	assert_int_equal(
		setsockopt(pair[1], SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program), 0);
	(void)send(pair[0], body, sizeof body, 0);
	bool passed = recv(pair[1], got, sizeof got, 0) == (ssize_t)sizeof body;
	close(pair[0]);
	close(pair[1]);
	return passed;
}

static void only_claims_of_watched_addresses_wake_the_loop(void **state)
{
	(void)state;
	const ipaddr ips[3] = {0x0a000005, 0x0a000006, 0xc0a80101};
	struct packet_filter filter;
	address_arp_filter(ips, 3, &filter);
	for (size_t i = 0; i < 3; i++) {
		struct arp_packet packet = arp_announcement(mac, ip_v4(ips[i]));
		assert_true(passes(&filter, &packet));
		packet.op = ARP_REPLY;
		packet.target_ip = 0x0a000063;
		assert_true(passes(&filter, &packet));
		packet = arp_probe(mac, ip_v4(ips[i])); /* it may carry another node's claim */
		assert_true(passes(&filter, &packet));
	}
	struct arp_packet probe = arp_probe(mac, 0x0a000007);
	assert_false(passes(&filter, &probe));
	struct arp_packet other = arp_announcement(mac, 0x0a000007);
	other.target_ip = 0x0a000005;
	assert_false(passes(&filter, &other));
}

static void sixteen_addresses_are_watched(void **state)
{
	(void)state;
	ipaddr ips[ADDRESS_ARP_WATCHED_MAX];
	struct packet_filter filter;
	for (uint32_t i = 0; i < ADDRESS_ARP_WATCHED_MAX; i++)
		ips[i] = 0x0a000010 + i;
	address_arp_filter(ips, ADDRESS_ARP_WATCHED_MAX, &filter);
	for (uint32_t i = 0; i < ADDRESS_ARP_WATCHED_MAX; i++) {
		struct arp_packet packet = arp_announcement(mac, ip_v4(ips[i]));
		assert_true(passes(&filter, &packet));
	}
	struct arp_packet other = arp_announcement(mac, 0x0a000020);
	assert_false(passes(&filter, &other));
}

static void nothing_passes_while_nothing_is_watched(void **state)
{
	(void)state;
	struct packet_filter filter;
	address_arp_filter(NULL, 0, &filter);
	struct arp_packet packet = arp_announcement(mac, 0x0a000005);
	assert_false(passes(&filter, &packet));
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
		_exit(address_filter_set(&ip, 1, 80) == -EMFILE && !address_filter_is_set() ? 0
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
		cmocka_unit_test(without_descriptors_the_filter_fails),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
