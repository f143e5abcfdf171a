/* What an rpcbind is told, by one that the test plays. */
#include "node/files/nfs/nfs_answer.h"
#include "node/files/nfs/nfs_ports.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define OTHER_PORT 33333u

struct rpcbind {
	int fd;
	uint16_t port;
	uint32_t files, mount; /* where they are; 0: nowhere */
};

static int setup(void **state)
{
	static struct rpcbind r;
	struct sockaddr_in address = {
		.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t bytes = sizeof address;
	r = (struct rpcbind){.fd = socket(AF_INET, SOCK_DGRAM, 0)};
	assert_int_equal(bind(r.fd, (struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(getsockname(r.fd, (struct sockaddr *)&address, &bytes), 0);
	r.port = ntohs(address.sin_port);
	*state = &r;
	return 0;
}

static int teardown(void **state)
{
	const struct rpcbind *r = *state;
	close(r->fd);
	return 0;
}

static uint32_t carry_out(uint32_t procedure, uint32_t *at, uint32_t port)
{
	uint32_t before = *at;
	switch (procedure) {
	case NFS_PORTMAP_SET: *at = before == 0 ? port : before; return before == 0;
	case NFS_PORTMAP_UNSET: *at = 0; return before != 0;
	default: return before;
	}
}

/* All that was asked so far. */
static void answer(struct rpcbind *r)
{
	uint32_t call[14];
	struct sockaddr_in client;
	socklen_t bytes = sizeof client;
	while (recvfrom(r->fd, call, sizeof call, MSG_DONTWAIT, (struct sockaddr *)&client,
		       &bytes) == sizeof call) {
		uint32_t *at = ntohl(call[10]) == NFS_PROGRAM ? &r->files : &r->mount;
		const uint32_t reply[7] = {call[0], htonl(1), 0, 0, 0, 0,
			htonl(carry_out(ntohl(call[5]), at, ntohl(call[13])))};
		assert_int_equal(
			sendto(r->fd, reply, sizeof reply, 0, (struct sockaddr *)&client, bytes),
			sizeof reply);
	}
}

static unsigned tell(struct rpcbind *r)
{
	int fd = nfs_rpcbind_begin(r->port);
	assert_true(fd >= 0);
	answer(r);
	return nfs_rpcbind_end(fd);
}

static void it_names_our_port_until_that_is_withdrawn(void **state)
{
	struct rpcbind *r = *state;
	assert_int_equal(tell(r), NFS_RPCBIND_ALL);
	assert_int_equal(r->files, NFS_PORT);
	assert_int_equal(r->mount, NFS_PORT);
	assert_int_equal(tell(r), NFS_RPCBIND_ALL); /* as after a daemon that was killed */
	nfs_rpcbind_withdraw(r->port, NFS_RPCBIND_ALL);
	answer(r);
	assert_int_equal(r->files, 0);
	assert_int_equal(r->mount, 0);
}

static void what_another_server_has_there_stays(void **state)
{
	struct rpcbind *r = *state;
	r->mount = OTHER_PORT;
	unsigned ours = tell(r);
	assert_int_not_equal(ours, NFS_RPCBIND_ALL);
	assert_int_equal(r->files, NFS_PORT);
	assert_int_equal(r->mount, OTHER_PORT);
	nfs_rpcbind_withdraw(r->port, ours);
	answer(r);
	assert_int_equal(r->files, 0);
	assert_int_equal(r->mount, OTHER_PORT);
}

static void silence_is_no_registration(void **state)
{
	const struct rpcbind *r = *state;
	assert_int_equal(nfs_rpcbind_end(nfs_rpcbind_begin(r->port)), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			it_names_our_port_until_that_is_withdrawn, setup, teardown),
		cmocka_unit_test_setup_teardown(
			what_another_server_has_there_stays, setup, teardown),
		cmocka_unit_test_setup_teardown(silence_is_no_registration, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
