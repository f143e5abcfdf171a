/* A network that swallows packets: no RST tells of it. Once it heals, peers hear each other again
 * by themselves.
 *
 * In a network namespace of its own, with nftables; skipped where that is not permitted. */
#include "store/raft/raft.h"
#include "store/transport/transport_internal.h"
#include "tests/unit/store/transport/mesh_fixture.h"
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define SKIPPED 77

static int raise_loopback(void)
{
	struct ifreq request = {.ifr_name = "lo", .ifr_flags = IFF_UP | IFF_RUNNING};
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int error = fd < 0 || ioctl(fd, SIOCSIFFLAGS, &request);

	if (fd >= 0)
		close(fd);
	return error;
}

static int nft(const char *arguments)
{
	char command[256];

	snprintf(command, sizeof command, "nft %s 2>/dev/null", arguments);
	return system(command);
}

/* Both ways talk every 20 ms, as Raft does, until each has heard the other anew. Milliseconds. */
static unsigned talk(struct mesh *mesh, uint64_t *number)
{
	struct node *one = &mesh->node[1], *two = &mesh->node[2];
	uint64_t began_ns = uv_hrtime(), first = *number + 1;

	while (one->newest[2] < first || two->newest[1] < first) {
		++*number;
		(void)node_send(one, 2, *number, 100);
		(void)node_send(two, 1, *number, 100);
		mesh_rest(mesh, 20);
	}
	return (unsigned)((uv_hrtime() - began_ns) / 1000000);
}

static void swallow(struct mesh *mesh, uint64_t *number, unsigned ms)
{
	uint64_t sent_before = *number; /* may be under way yet */

	assert_int_equal(nft("add rule ip t c drop"), 0);
	for (unsigned passed = 0; passed < ms; passed += 20) {
		++*number;
		(void)node_send(&mesh->node[1], 2, *number, 100);
		(void)node_send(&mesh->node[2], 1, *number, 100);
		mesh_rest(mesh, 20);
	}
	assert_true(mesh->node[1].newest[2] <= sent_before);
	assert_int_equal(nft("flush chain ip t c"), 0);
}

static int partitions(void)
{
	static const unsigned lengths_ms[] = {300, 900, 2000, 5000};
	struct mesh *mesh = calloc(1, sizeof *mesh);
	uint64_t number = 0;

	mesh_open(mesh, 2);
	talk(mesh, &number);
	for (unsigned i = 0; i < sizeof lengths_ms / sizeof lengths_ms[0]; i++) {
		swallow(mesh, &number, lengths_ms[i]);
		fprintf(stderr, "cut for %u ms: heard again %u ms after it\n", lengths_ms[i],
			talk(mesh, &number));
	}
	mesh_close(mesh);
	free(mesh);
	return 0;
}

static unsigned heartbeats;

static void count_heartbeat(struct node *node, uint64_t from, const Pxe__Envelope *envelope)
{
	(void)node;
	(void)from;
	if (envelope->body_case != PXE__ENVELOPE__BODY_RAFT || envelope->raft->n_entries > 0)
		return;
	const Pxe__RaftMessage *copy = envelope->raft;

	assert_true(copy->index == 0 && copy->log_term == 0);
	assert_true(
		copy->term == 3 && copy->commit == 7); /* freshness depends on the commit [R9] */
	heartbeats++;
}

static void send_as_saturated_leader(struct mesh *mesh)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	Pxe__RaftMessage append = PXE__RAFT_MESSAGE__INIT;
	Pxe__LogEntry entry = PXE__LOG_ENTRY__INIT, *entries = &entry;

	status.saturated = true;
	envelope.body_case = PXE__ENVELOPE__BODY_STATUS;
	envelope.status = &status;
	(void)transport_send(mesh->node[1].transport, 2, &envelope);
	append.kind = RAFT_APPEND;
	append.term = append.log_term = 3;
	append.index = append.commit = 7;
	append.entries = &entries;
	append.n_entries = 1;
	envelope.body_case = PXE__ENVELOPE__BODY_RAFT;
	envelope.raft = &append;
	(void)transport_send(mesh->node[1].transport, 2, &envelope);
	assert_true(append.index == 7 && append.n_entries == 1);
	mesh_rest(mesh, 20);
}

/* Only the second connection passes, so the first one cannot be dialled again either. */
static int stall(void)
{
	struct mesh *mesh = calloc(1, sizeof *mesh);
	struct sockaddr_in own = {.sin_port = 0};
	char rule[96];

	mesh_open(mesh, 2);
	const struct transport_peer *peer = mesh->node[1].transport->peer[0];

	while (peer->spare == NULL || peer->spare->fd < 0)
		send_as_saturated_leader(mesh);
	assert_int_equal(
		getsockname(peer->spare->fd, (struct sockaddr *)&own, &(socklen_t){sizeof own}), 0);
	for (const char *side = "sd"; *side != '\0'; side++) {
		snprintf(rule, sizeof rule, "add rule ip t c tcp %cport %u accept", *side,
			ntohs(own.sin_port));
		assert_int_equal(nft(rule), 0);
	}
	assert_int_equal(nft("add rule ip t c drop"), 0);
	mesh->node[2].on_message = count_heartbeat;
	while (peer->spare != NULL)
		send_as_saturated_leader(mesh);
	assert_true(heartbeats > 0);
	mesh_close(mesh);
	free(mesh);
	return 0;
}

static bool enter_namespace(void)
{
	return unshare(CLONE_NEWNET) == 0 && raise_loopback() == 0 && nft("add table ip t") == 0 &&
	       nft("'add chain ip t c { type filter hook input priority 0; }'") == 0;
}

static void run_in_namespace(int (*scenario)(void))
{
	int status;
	pid_t pid;

	fflush(NULL);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0)
		_exit(enter_namespace() ? scenario() : SKIPPED);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	if (WEXITSTATUS(status) == SKIPPED) {
		print_message("no network namespace or no nft here: skipped\n");
		skip();
	}
	assert_int_equal(WEXITSTATUS(status), 0);
}

static void after_a_partition_peers_hear_each_other_again(void **state)
{
	(void)state;
	run_in_namespace(partitions);
}

static void a_second_connection_covers_a_stall_but_does_not_hide_a_break(void **state)
{
	(void)state;
	run_in_namespace(stall);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(after_a_partition_peers_hear_each_other_again),
		cmocka_unit_test(a_second_connection_covers_a_stall_but_does_not_hide_a_break)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
