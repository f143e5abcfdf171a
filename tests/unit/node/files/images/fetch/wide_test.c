/* A large file that a node lacks comes from several others at once, whatever one of them does. */
#include "node/files/images/relay/relay.h"
#include "tests/unit/node/files/content/content_fixture.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include <cmocka.h>

#define MIB      (UINT64_C(1) << 20)
#define BYTES    (41 * MIB + 17)
#define SOURCES  3
#define LOOPBACK 0x7f000001u

enum manner {
	HONEST,
	STALLS,        /* its first answer, a while after it began, until the test ends */
	DIES,          /* in the middle of each answer */
	LIES,          /* one byte of each answer is wrong */
	WHOLE,         /* ignores ranges */
	SHORT,         /* answers another range than the one asked for */
	LACKS_THE_FILE /* 404 */
};

/* Another node: one answer at a time, a connection for each. */
struct source {
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t moved;
	int fd;
	uint16_t port;
	enum manner manner;
	const uint8_t *data;
	bool stop, stalled;
	unsigned requests, ranges; /* ranges: that were asked for with an end */
};

static bool send_all(int fd, const void *data, uint64_t bytes)
{
	const uint8_t *at = data;

	while (bytes > 0) {
		ssize_t sent = send(fd, at, bytes < MIB ? bytes : MIB, MSG_NOSIGNAL);
		if (sent <= 0)
			return false;
		at += sent;
		bytes -= (uint64_t)sent;
	}
	return true;
}

static void stall(struct source *s)
{
	pthread_mutex_lock(&s->lock);
	s->stalled = true;
	while (!s->stop)
		pthread_cond_wait(&s->moved, &s->lock);
	pthread_mutex_unlock(&s->lock);
}

static void answer(struct source *s, int fd, uint64_t from, uint64_t to, bool partial)
{
	uint64_t half = (to - from) / 2;
	uint8_t wrong = s->data[from + half] ^ 1;
	char head[256];
	int bytes;

	if (s->manner == LACKS_THE_FILE) {
		(void)send_all(fd, "HTTP/1.1 404 None\r\nContent-Length: 0\r\n\r\n", 40);
		return;
	}
	bytes = snprintf(head, sizeof head, "HTTP/1.1 %s\r\nContent-Length: %llu\r\n",
		partial ? "206 Part" : "200 OK", (unsigned long long)(to - from));
	if (partial) {
		bytes += snprintf(head + bytes, sizeof head - (size_t)bytes,
			"Content-Range: bytes %llu-%llu/%llu\r\n", (unsigned long long)from,
			(unsigned long long)to - 1, (unsigned long long)BYTES);
	}
	bytes += snprintf(head + bytes, sizeof head - (size_t)bytes, "Connection: close\r\n\r\n");
	if (!send_all(fd, head, (uint64_t)bytes) || !send_all(fd, s->data + from, half))
		return;
	if (s->manner == STALLS && !s->stalled)
		stall(s);
	if (s->manner == DIES)
		return;
	if (s->manner == LIES)
		(void)(send_all(fd, &wrong, 1) &&
			send_all(fd, s->data + from + half + 1, to - from - half - 1));
	else
		(void)send_all(fd, s->data + from + half, to - from - half);
}

static void on_request(struct source *s, int fd, const char *request)
{
	const char *range = strstr(request, "Range: bytes=");
	char *end = NULL;
	uint64_t from = range != NULL ? strtoull(range + 13, &end, 10) : 0, to = BYTES;

	if (end != NULL && end[1] >= '0' && end[1] <= '9')
		to = strtoull(end + 1, NULL, 10) + 1;
	pthread_mutex_lock(&s->lock);
	s->requests++;
	s->ranges += to < BYTES;
	pthread_mutex_unlock(&s->lock);
	if (s->manner == WHOLE)
		answer(s, fd, 0, BYTES, false);
	else
		answer(s, fd, from, s->manner == SHORT ? to - 1 : to, range != NULL);
}

static void *source_run(void *ctx)
{
	struct source *s = ctx;
	char request[2048];
	int fd;

	while ((fd = accept(s->fd, NULL, NULL)) >= 0) {
		ssize_t got = recv(fd, request, sizeof request - 1, 0);
		request[got > 0 ? got : 0] = '\0';
		if (got > 0)
			on_request(s, fd, request);
		close(fd);
	}
	return NULL;
}

static void source_start(struct source *s, const uint8_t *data)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(LOOPBACK)};
	socklen_t bytes = sizeof address;

	s->data = data;
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->moved, NULL);
	s->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(bind(s->fd, (struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(listen(s->fd, 16), 0);
	assert_int_equal(getsockname(s->fd, (struct sockaddr *)&address, &bytes), 0);
	s->port = ntohs(address.sin_port);
	assert_int_equal(pthread_create(&s->thread, NULL, source_run, s), 0);
}

static void source_stop(struct source *s)
{
	pthread_mutex_lock(&s->lock);
	s->stop = true;
	pthread_cond_broadcast(&s->moved);
	pthread_mutex_unlock(&s->lock);
	shutdown(s->fd, SHUT_RDWR);
	pthread_join(s->thread, NULL);
	close(s->fd);
	pthread_cond_destroy(&s->moved);
	pthread_mutex_destroy(&s->lock);
}

static unsigned count_of(struct source *s, const unsigned *count)
{
	pthread_mutex_lock(&s->lock);
	unsigned result = *count;
	pthread_mutex_unlock(&s->lock);
	return result;
}

struct net {
	struct fixture *f;
	struct relays *relays;
	struct source source[SOURCES];
	struct relay_want want;
	uint8_t *data;
};

static int setup(void **state)
{
	struct net *n = calloc(1, sizeof *n);

	n->data = malloc(BYTES);
	for (uint64_t i = 0; i < BYTES; i++)
		n->data[i] = (uint8_t)((i * UINT64_C(0x9e3779b97f4a7c15)) >> 40);
	n->f = fixture_open(1);
	n->want.bytes = BYTES;
	n->want.base_url_count = SOURCES;
	fixture_sha(n->data, BYTES, n->want.sha256);
	for (size_t i = 0; i < SOURCES; i++) {
		source_start(&n->source[i], n->data);
		snprintf(n->want.base_urls[i], FETCH_URL_BYTES, "http://127.0.0.1:%u",
			n->source[i].port);
	}
	/* Nobody is given up for being silent. */
	const struct relays_config config = {.blobs = n->f->blobs, .silence_s = 3600};
	n->relays = relays_new(&config);
	*state = n;
	return 0;
}

static int teardown(void **state)
{
	struct net *n = *state;

	relays_stop(n->relays);
	relays_free(n->relays);
	for (size_t i = 0; i < SOURCES; i++)
		source_stop(&n->source[i]);
	fixture_close(n->f);
	free(n->data);
	free(n);
	return 0;
}

static int fetch(struct net *n, uint64_t *ret_received)
{
	char error[160];

	return relays_fetch(n->relays, &n->want, NULL, ret_received, error, sizeof error);
}

static void expect_file(struct net *n)
{
	uint8_t *got = malloc(BYTES);
	uint64_t bytes;
	int fd = blob_open(n->f->blobs, n->want.sha256, &bytes);

	assert_true(fd >= 0);
	assert_int_equal(bytes, BYTES);
	assert_int_equal(read(fd, got, BYTES), BYTES);
	assert_memory_equal(got, n->data, BYTES);
	close(fd);
	free(got);
}

static void test_a_large_file_comes_from_all_at_once(void **state)
{
	struct net *n = *state;
	uint64_t received;

	assert_int_equal(fetch(n, &received), 0);
	assert_true(received >= BYTES);
	for (size_t i = 0; i < SOURCES; i++)
		assert_true(count_of(&n->source[i], &n->source[i].ranges) > 0);
	expect_file(n);
}

static void test_readers_get_it_in_order_while_it_arrives(void **state)
{
	struct net *n = *state;
	struct relay *relay = relay_open(n->relays, &n->want);
	uint8_t *piece = malloc(MIB);
	uint64_t at = 0;

	assert_non_null(relay);
	while (at < BYTES) {
		uint64_t ready;
		assert_int_equal(relay_ready(relay, &ready), 0);
		size_t bytes = ready - at < MIB ? (size_t)(ready - at) : MIB;
		ssize_t got = bytes > 0 ? pread(relay_fd(relay), piece, bytes, (off_t)at) : 0;
		assert_true(got >= 0);
		assert_memory_equal(piece, n->data + at, (size_t)got);
		at += (uint64_t)got;
		if (got == 0)
			usleep(1000);
	}
	free(piece);
	relay_close(relay);
	expect_file(n);
}

/* The first one is honest. */
static void expect_file_despite(struct net *n, enum manner second, enum manner third)
{
	uint64_t received;

	n->source[1].manner = second;
	n->source[2].manner = third;
	assert_int_equal(fetch(n, &received), 0);
	assert_true(count_of(&n->source[1], &n->source[1].requests) > 0);
	assert_true(count_of(&n->source[2], &n->source[2].requests) > 0);
	expect_file(n);
}

static void test_what_a_dying_one_began_another_ends(void **state)
{
	expect_file_despite(*state, DIES, DIES);
}

static void test_answers_that_were_not_asked_for_are_not_taken(void **state)
{
	struct net *n = *state;
	struct relays_stats stats;

	expect_file_despite(n, WHOLE, SHORT);
	relays_get_stats(n->relays, &stats);
	assert_int_equal(stats.wrong, 0);
}

static void test_the_others_overtake_one_that_stalls(void **state)
{
	expect_file_despite(*state, STALLS, LACKS_THE_FILE);
}

static void test_a_liar_is_found_by_asking_one_after_another(void **state)
{
	struct net *n = *state;
	struct relays_stats stats;
	uint64_t received;
	unsigned ranges;

	n->source[0].manner = LIES;
	assert_int_equal(fetch(n, &received), 0);
	expect_file(n);
	relays_get_stats(n->relays, &stats);
	assert_in_range(stats.wrong, 1, 2); /* by all, and by the liar if it was asked first */
	ranges = count_of(&n->source[1], &n->source[1].ranges);
	assert_true(ranges > 0);
	/* The next file comes from one. */
	assert_int_equal(blob_remove(n->f->blobs, n->want.sha256), 0);
	assert_int_equal(fetch(n, &received), 0);
	expect_file(n);
	assert_int_equal(count_of(&n->source[1], &n->source[1].ranges), ranges);
}

static void test_it_goes_on_with_what_an_earlier_try_left(void **state)
{
	struct net *n = *state;
	struct blob_writer *writer;
	uint64_t received;

	assert_int_equal(
		blob_writer_open(n->f->blobs, n->want.sha256, BYTES, false, &writer, NULL), 0);
	assert_int_equal(blob_writer_append(writer, n->data, 10 * MIB + 3), 0);
	blob_writer_abort(writer, true);
	assert_int_equal(fetch(n, &received), 0);
	assert_true(received < BYTES);
	expect_file(n);
}

static void test_without_an_honest_one_what_came_is_kept_for_later(void **state)
{
	struct net *n = *state;
	uint64_t first, second;

	for (size_t i = 0; i < SOURCES; i++)
		n->source[i].manner = DIES;
	assert_int_equal(fetch(n, &first), -EHOSTUNREACH);
	assert_false(blob_exists(n->f->blobs, n->want.sha256, NULL));
	for (size_t i = 0; i < SOURCES; i++)
		n->source[i].manner = HONEST;
	assert_int_equal(fetch(n, &second), 0);
	assert_true(second < BYTES);
	expect_file(n);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_a_large_file_comes_from_all_at_once, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_readers_get_it_in_order_while_it_arrives, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_what_a_dying_one_began_another_ends, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_answers_that_were_not_asked_for_are_not_taken, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_the_others_overtake_one_that_stalls, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_liar_is_found_by_asking_one_after_another, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_it_goes_on_with_what_an_earlier_try_left, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_without_an_honest_one_what_came_is_kept_for_later, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
