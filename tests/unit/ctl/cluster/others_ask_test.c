/* Who of a backup's members is there still. */
#include "ctl/cluster/others_ask.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

/* A port of this machine, which answers only if it listens. */
struct door {
	int fd;
	char address[32];
};

static void open_door(struct door *door, bool listens)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t bytes = sizeof at;

	door->fd = socket(AF_INET, SOCK_STREAM, 0);
	assert_true(door->fd >= 0);
	assert_int_equal(bind(door->fd, (const struct sockaddr *)&at, sizeof at), 0);
	assert_int_equal(getsockname(door->fd, (struct sockaddr *)&at, &bytes), 0);
	if (listens)
		assert_int_equal(listen(door->fd, 4), 0);
	snprintf(door->address, sizeof door->address, "127.0.0.1:%u", ntohs(at.sin_port));
}

static void who_takes_a_connection_is_there(void **state)
{
	struct door open, shut;
	Pxe__Member dead = PXE__MEMBER__INIT, alive = PXE__MEMBER__INIT;
	Pxe__Member *members[] = {&dead, &alive};

	(void)state;
	open_door(&open, true);
	open_door(&shut, false);
	dead.peer_address = dead.api_address = alive.peer_address = shut.address;
	alive.api_address = open.address;
	assert_null(others_ask(members, 1, 0, 10000));
	assert_ptr_equal(others_ask(members, 2, 0, 10000), &alive);
	close(open.fd);
	close(shut.fd);
}

static void this_machine_and_witnesses_are_no_others(void **state)
{
	struct door open;
	Pxe__Member member = PXE__MEMBER__INIT, *members[] = {&member};

	(void)state;
	open_door(&open, true);
	member.peer_address = open.address;
	assert_ptr_equal(others_ask(members, 1, 0, 10000), &member);
	assert_null(others_ask(members, 1, INADDR_LOOPBACK, 10000));
	member.role = PXE__MEMBER_ROLE__MEMBER_WITNESS;
	assert_null(others_ask(members, 1, 0, 10000));
	close(open.fd);
}

static void what_is_no_address_is_passed_over(void **state)
{
	static char wrong[][40] = {"", "10.20.0.1", "host:7440", ":7440", "127.0.0.1:99999",
		"127.0.0.1000000000000000:7440"};
	Pxe__Member member = PXE__MEMBER__INIT, *members[] = {&member};

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		member.peer_address = member.api_address = wrong[i];
		assert_null(others_ask(members, 1, 0, 10000));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_takes_a_connection_is_there),
		cmocka_unit_test(this_machine_and_witnesses_are_no_others),
		cmocka_unit_test(what_is_no_address_is_passed_over),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
