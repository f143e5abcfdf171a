/* The limits of syslog by TCP, on loopback. The tests poll in place of the timer. */
#include "node/tracking/syslog/syslog_tcp.h"

#include "proto/base/net.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#define POLL_LINES            (SYSLOG_TCP_LINES_PER_S / 10)
#define POLL_CONNECTION_LINES (SYSLOG_TCP_CONNECTION_LINES_PER_S / 10)
#define SENDERS               200
#define UNKNOWN               (SENDERS - 1)
#define FIRST_IP              0x7f000101u
#define PATIENCE_MS           120000

struct rig {
	uv_loop_t loop;
	struct syslog_tcp *tcp;
	uint16_t port;
	int client[SYSLOG_TCP_CONNECTIONS_MAX + 1];
	size_t clients;
	unsigned lines, lines_of[SENDERS];
	char last[32];
};

static bool admits(void *ctx, ipaddr sender)
{
	(void)ctx;
	return sender != FIRST_IP + UNKNOWN;
}

static void on_message(void *ctx, ipaddr sender, const uint8_t *data, size_t bytes)
{
	struct rig *rig = ctx;

	rig->lines++;
	rig->lines_of[sender - FIRST_IP]++;
	snprintf(rig->last, sizeof rig->last, "%.*s", (int)bytes, (const char *)data);
}

static int set_up(void **state)
{
	struct rig *rig = calloc(1, sizeof *rig);
	const struct syslog_tcp_config config = {
		.loop = &rig->loop, .ctx = rig, .admits = admits, .on_message = on_message};

	assert_int_equal(uv_loop_init(&rig->loop), 0);
	assert_int_equal(syslog_tcp_open(&config, &rig->tcp), 0);
	assert_int_equal(syslog_tcp_listen(rig->tcp, INADDR_LOOPBACK, &rig->port), 0);
	*state = rig;
	return 0;
}

static int tear_down(void **state)
{
	struct rig *rig = *state;

	syslog_tcp_close(rig->tcp);
	for (size_t i = 0; i < rig->clients; i++)
		close(rig->client[i]);
	uv_run(&rig->loop, UV_RUN_DEFAULT);
	assert_int_equal(uv_loop_close(&rig->loop), 0);
	free(rig);
	return 0;
}

static int connect_from(struct rig *rig, unsigned sender)
{
	union net_address from = net_address(FIRST_IP + sender, 0);
	union net_address to = net_address(INADDR_LOOPBACK, rig->port);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(bind(fd, &from.any, net_address_bytes(&from)), 0);
	assert_int_equal(connect(fd, &to.any, net_address_bytes(&to)), 0);
	return rig->client[rig->clients++] = fd;
}

static int accepted_from(struct rig *rig, unsigned sender)
{
	uint64_t before = syslog_tcp_get_stats(rig->tcp).changes;
	int fd = connect_from(rig, sender);

	while (syslog_tcp_get_stats(rig->tcp).changes == before)
		syslog_tcp_poll(rig->tcp);
	return fd;
}

/* One write, so that the lines arrive together. */
static void send_lines(int fd, unsigned count)
{
	char text[4096];
	size_t used = 0;

	for (unsigned i = 1; i <= count; i++)
		used += (size_t)snprintf(text + used, sizeof text - used, "<1>%u\n", i);
	assert_int_equal(write(fd, text, used), used);
}

/* Returns the most lines that one poll has delivered. */
static unsigned poll_until(struct rig *rig, unsigned lines)
{
	uint64_t end_ns = uv_hrtime() + PATIENCE_MS * UINT64_C(1000000);
	unsigned most = 0;

	while (rig->lines < lines && uv_hrtime() < end_ns) {
		unsigned before = rig->lines;

		syslog_tcp_poll(rig->tcp);
		most = rig->lines - before > most ? rig->lines - before : most;
	}
	assert_int_equal(rig->lines, lines);
	return most;
}

static void expect_closed(int fd)
{
	struct pollfd wait = {.fd = fd, .events = POLLIN};
	char byte;

	assert_int_equal(poll(&wait, 1, PATIENCE_MS), 1);
	assert_true(read(fd, &byte, 1) <= 0);
}

static void a_burst_waits_and_arrives_completely(void **state)
{
	struct rig *rig = *state;

	send_lines(accepted_from(rig, 0), 500);
	assert_int_equal(poll_until(rig, 500), POLL_CONNECTION_LINES);
	assert_string_equal(rig->last, "<1>500");
	assert_int_equal(syslog_tcp_get_stats(rig->tcp).throttled, 0);
}

static void busy_connections_share_the_limit(void **state)
{
	struct rig *rig = *state;
	const unsigned senders = POLL_LINES * 3 / 2;

	for (unsigned i = 0; i < senders; i++)
		accepted_from(rig, i);
	for (unsigned i = 0; i < senders; i++)
		send_lines(rig->client[i], 50);
	assert_int_equal(poll_until(rig, senders * 10), POLL_LINES);
	for (unsigned i = 0; i < senders; i++)
		assert_in_range(rig->lines_of[i], 5, 15);
	assert_int_equal(syslog_tcp_get_stats(rig->tcp).throttled, 15);
}

static void the_end_of_the_stream_ends_a_line(void **state)
{
	struct rig *rig = *state;
	int fd = accepted_from(rig, 0);

	assert_int_equal(write(fd, "<1>last", 7), 7);
	assert_int_equal(shutdown(fd, SHUT_WR), 0);
	poll_until(rig, 1);
	assert_string_equal(rig->last, "<1>last");
	assert_int_equal(syslog_tcp_get_stats(rig->tcp).connections, 0);
}

static void a_sender_may_connect_once_for_each_line(void **state)
{
	struct rig *rig = *state;
	const unsigned count = 3 * SYSLOG_TCP_CONNECTIONS_PER_SENDER;

	for (unsigned i = 0; i < count; i++)
		send_lines(connect_from(rig, 0), 1);
	poll_until(rig, count);
}

static void an_unknown_sender_is_disconnected(void **state)
{
	struct rig *rig = *state;
	int unknown = connect_from(rig, UNKNOWN);

	send_lines(unknown, 1);
	send_lines(connect_from(rig, 0), 1);
	poll_until(rig, 1);
	expect_closed(unknown);
	assert_int_equal(rig->lines_of[UNKNOWN], 0);
}

static void a_sender_at_its_limit_displaces_its_own_connection(void **state)
{
	struct rig *rig = *state;
	int other = accepted_from(rig, 1);

	for (unsigned i = 0; i <= SYSLOG_TCP_CONNECTIONS_PER_SENDER; i++)
		accepted_from(rig, 0);
	assert_int_equal(
		syslog_tcp_get_stats(rig->tcp).connections, 1 + SYSLOG_TCP_CONNECTIONS_PER_SENDER);
	expect_closed(rig->client[1]);
	send_lines(other, 1);
	poll_until(rig, 1);
}

static void at_the_limit_the_idlest_connection_is_closed(void **state)
{
	struct rig *rig = *state;
	struct rlimit files;

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
	files.rlim_cur = files.rlim_max;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
	for (unsigned i = 0; i < SYSLOG_TCP_CONNECTIONS_MAX; i++)
		accepted_from(rig, i % UNKNOWN);
	send_lines(rig->client[0], 1);
	poll_until(rig, 1);
	accepted_from(rig, 100);
	assert_int_equal(syslog_tcp_get_stats(rig->tcp).connections, SYSLOG_TCP_CONNECTIONS_MAX);
	expect_closed(rig->client[1]);
	syslog_tcp_stop(rig->tcp, false);
	expect_closed(rig->client[0]);
}

#define RIG_TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		RIG_TEST(a_burst_waits_and_arrives_completely),
		RIG_TEST(busy_connections_share_the_limit),
		RIG_TEST(the_end_of_the_stream_ends_a_line),
		RIG_TEST(a_sender_may_connect_once_for_each_line),
		RIG_TEST(an_unknown_sender_is_disconnected),
		RIG_TEST(a_sender_at_its_limit_displaces_its_own_connection),
		RIG_TEST(at_the_limit_the_idlest_connection_is_closed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
