/* Which connections of NFS have to go, and what happens at a port when there is no room. */
#include "node/files/nfs/nfs_connections.h"
#include "node/files/nfs/nfs_ports.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define PLACES       3
#define COMERS       2
#define PORTMAP_PORT 11111

static struct sockaddr_in own_address(uint16_t port)
{
	return (struct sockaddr_in){.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(0x7f000000u | ((uint32_t)getpid() & 0x3fffffu) << 2 | 2)};
}

/* The client's end; the server's is the peer's. */
static int connect_one(int listener, struct nfs_peer *ret_peer)
{
	struct sockaddr_in address;
	socklen_t bytes = sizeof address;
	int client = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &bytes), 0);
	assert_int_equal(connect(client, (struct sockaddr *)&address, sizeof address), 0);
	*ret_peer = (struct nfs_peer){.watch.fd = accept(listener, NULL, NULL)};
	assert_true(ret_peer->watch.fd >= 0);
	return client;
}

static bool is_reset(int fd)
{
	char byte;
	return recv(fd, &byte, 1, MSG_DONTWAIT) < 0 && errno == ECONNRESET;
}

/* Before any thread had the time to close what was aborted. */
static void each_of_a_burst_has_another_one_give_way(void **state)
{
	(void)state;
	const struct sockaddr_in address = own_address(0);
	struct nfs_connections connections;
	struct nfs_peer peer[PLACES + COMERS];
	int client[PLACES + COMERS], listener = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(bind(listener, (const struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(listen(listener, PLACES + COMERS), 0);
	nfs_connections_init(&connections, PLACES, 100);
	for (unsigned i = 0; i < PLACES + COMERS; i++) {
		client[i] = connect_one(listener, &peer[i]);
		atomic_store(&peer[i].used_ms, 1000 + i);
		assert_true(nfs_connections_add(&connections, &peer[i]));
	}
	for (unsigned i = 0; i < PLACES + COMERS; i++)
		assert_int_equal(is_reset(client[i]), i < COMERS);
	for (unsigned i = 0; i < PLACES + COMERS; i++) {
		nfs_connections_remove(&connections, &peer[i]);
		close(peer[i].watch.fd);
		close(client[i]);
	}
	nfs_connections_fini(&connections);
	close(listener);
}

/* ---- a port */

static void on_accepted(void *ctx, int fd)
{
	*(int *)ctx = fd;
}

/* No descriptor can be opened until the limit is set back. */
static void use_up_descriptors(struct rlimit *ret_before)
{
	int next = dup(STDERR_FILENO);
	assert_true(next >= 0);
	close(next);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, ret_before), 0);
	const struct rlimit limit = {(rlim_t)next, ret_before->rlim_max};
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
}

static void without_descriptors_a_port_rests_until_the_next_tick(void **state)
{
	(void)state;
	const struct sockaddr_in address = own_address(NFS_PORT);
	struct nfs_ports ports;
	struct epoll_event event;
	struct rlimit before;
	int epoll = epoll_create1(0), client = socket(AF_INET, SOCK_STREAM, 0), accepted = -1;
	nfs_ports_init(&ports, epoll, ntohl(address.sin_addr.s_addr), NFS_PORT, PORTMAP_PORT);
	nfs_ports_tick(&ports, true);
	assert_int_equal(connect(client, (const struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(epoll_wait(epoll, &event, 1, -1), 1);
	use_up_descriptors(&before);
	nfs_ports_accept(&ports, event.data.ptr, on_accepted, &accepted);
	int told = epoll_wait(epoll, &event, 1, 0);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
	assert_int_equal(accepted, -1);
	assert_int_equal(told, 0);
	nfs_ports_tick(&ports, true);
	assert_int_equal(epoll_wait(epoll, &event, 1, -1), 1);
	nfs_ports_accept(&ports, event.data.ptr, on_accepted, &accepted);
	assert_true(accepted >= 0);
	close(accepted);
	close(client);
	nfs_ports_fini(&ports);
	close(epoll);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_of_a_burst_has_another_one_give_way),
		cmocka_unit_test(without_descriptors_a_port_rests_until_the_next_tick),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
