/* One connection of the HTTP server: whatever its client sends, and however slowly it reads. */
#include "node/files/http/http_impl.h"
#include "tests/unit/node/files/content/content_fixture.h"
#include "tests/unit/node/files/http/http_ask.h"

#include <poll.h>
#include <pthread.h>
#include <sys/resource.h>

#define FILE_BYTES (12u << 20) /* more than a socket takes at once */
#define GET(path)  "GET " path " HTTP/1.1\r\nHost: x\r\n"
#define CLOSE      "Connection: close\r\n\r\n"

struct site {
	struct fixture *f;
	struct http_server *server;
	uint8_t *bytes;
	pthread_mutex_t gate; /* a thread that begins a file stops here */
	pthread_mutex_t lock; /* of the rest */
	struct event report;
	unsigned reports;
};

static void on_event(void *ctx, const struct event *event)
{
	struct site *s = ctx;

	if (event->kind == PXE__EVENT_KIND__EVENT_HTTP_START) {
		pthread_mutex_lock(&s->gate);
		pthread_mutex_unlock(&s->gate);
	}
	if (event->kind != PXE__EVENT_KIND__EVENT_PHONE_HOME)
		return;
	pthread_mutex_lock(&s->lock);
	s->report = *event;
	s->reports++;
	pthread_mutex_unlock(&s->lock);
}

static void open_server(struct site *s, unsigned threads)
{
	s->server = http_serve((struct http_config){
		.requests = s->f->requests, .threads = threads, .ctx = s, .on_event = on_event});
}

static int setup(void **state)
{
	struct site *s = calloc(1, sizeof *s);
	uint8_t sha256[32], digest[32];

	pthread_mutex_init(&s->gate, NULL);
	pthread_mutex_init(&s->lock, NULL);
	s->f = fixture_open(1);
	s->bytes = malloc(FILE_BYTES);
	for (uint32_t i = 0; i < FILE_BYTES; i++)
		s->bytes[i] = (uint8_t)((i * 2654435761u) >> 11);
	fixture_blob(s->f->blobs, s->bytes, FILE_BYTES, sha256);
	fixture_version(s->f, "img", 0x11, "disk", sha256, FILE_BYTES, true, 1, digest);
	fixture_image(s->f, "img", digest);
	fixture_sync(s->f);
	open_server(s, 0);
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct site *s = *state;

	http_server_close(s->server);
	fixture_close(s->f);
	pthread_mutex_destroy(&s->gate);
	pthread_mutex_destroy(&s->lock);
	free(s->bytes);
	free(s);
	return 0;
}

/* More requests than a connection has its turn for, sent at once: each is answered, in order. */
static void who_does_not_wait_for_answers_gets_them_in_order(void **state)
{
	static const char *const paths[] = {"/", "/img/none", "/img/%zz"};
	static const char *const status[] = {"HTTP/1.1 200 ", "HTTP/1.1 404 ", "HTTP/1.1 400 "};
	struct site *s = *state;
	char requests[8192] = "", head[1024];
	uint8_t body[256];
	int fd;

	for (unsigned i = 0; i < 99; i++) {
		size_t used = strlen(requests);
		snprintf(requests + used, sizeof requests - used, GET("%s") "\r\n", paths[i % 3]);
	}
	fd = http_ask(s->server, requests);
	for (unsigned i = 0; i < 99; i++) {
		size_t bytes = http_read_head(fd, head, sizeof head);
		assert_memory_equal(head, status[i % 3], 13);
		http_read_body(fd, body, bytes);
	}
	close(fd);
}

/* It pauses: the file comes whole, and so does what was asked for behind it. */
static void a_slow_client_gets_all_of_it(void **state)
{
	struct site *s = *state;
	uint8_t *got = malloc(FILE_BYTES);
	char head[1024];
	int fd = http_ask(
		s->server, GET("/img/disk") "\r\n" GET("/img/disk") "Range: bytes=5-9\r\n\r\n");

	assert_int_equal(http_read_head(fd, head, sizeof head), FILE_BYTES);
	for (size_t used = 0; used < FILE_BYTES; used += FILE_BYTES / 8) {
		poll(NULL, 0, 10);
		http_read_body(fd, got + used, FILE_BYTES / 8);
	}
	assert_memory_equal(got, s->bytes, FILE_BYTES);
	assert_int_equal(http_read_head(fd, head, sizeof head), 5);
	assert_non_null(strstr(head, "Content-Range: bytes 5-9/12582912\r\n"));
	http_read_body(fd, got, 5);
	assert_memory_equal(got, s->bytes + 5, 5);
	close(fd);
	free(got);
}

static void expect_report(struct site *s, const char *text)
{
	pthread_mutex_lock(&s->lock);
	assert_int_equal(s->reports, 1);
	assert_string_equal(s->report.text, text);
	pthread_mutex_unlock(&s->lock);
}

static void a_report_may_come_in_chunks(void **state)
{
	struct site *s = *state;

	http_expect(http_ask(s->server, "POST /phone-home/52-54-00-aa-00-02 HTTP/1.1\r\n"
					"Content-Type: application/x-www-form-urlencoded\r\n"
					"Transfer-Encoding: chunked\r\n" CLOSE
					"7\r\nmarker=\r\n9\r\nall%20set\r\n0\r\n\r\n"),
		"HTTP/1.1 200 ", "ok\n");
	expect_report(s, "all set");
}

static void a_report_is_asked_for_if_its_client_waits_for_that(void **state)
{
	static const char body[] = "marker=up", go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
	struct site *s = *state;
	char head[256];
	int fd = http_ask(s->server, "POST /phone-home/52-54-00-aa-00-02 HTTP/1.1\r\n"
				     "Content-Type: application/x-www-form-urlencoded\r\n"
				     "Content-Length: 9\r\nExpect: 100-continue\r\n" CLOSE);

	assert_int_equal(http_read_head(fd, head, sizeof head), 0);
	assert_string_equal(head, go_on);
	assert_int_equal(send(fd, body, 9, 0), 9);
	http_expect(fd, "HTTP/1.1 200 ", "ok\n");
	expect_report(s, "up");
}

/* Nobody wants it: it is refused before it comes. */
static void a_large_upload_is_refused_before_it_comes(void **state)
{
	struct site *s = *state;

	http_expect(http_ask(s->server, "PUT /img/disk HTTP/1.1\r\nContent-Length: 99999999999\r\n"
					"Expect: 100-continue\r\n\r\n"),
		"HTTP/1.1 405 ", "Allow: GET, HEAD\r\n");
}

/* What it sends behind its last request takes no answer away from it. */
static void who_says_too_much_gets_his_answer(void **state)
{
	struct site *s = *state;
	char *request = malloc(600000);

	strcpy(request, GET("/") CLOSE);
	memset(request + strlen(request), 'x', 500000);
	request[500000] = '\0';
	http_expect(http_ask(s->server, request), "HTTP/1.1 200 ", "boot server\n");
	free(request);
}

/* Chunks of one byte each: they are faster sent than understood. */
static void *upload(void *ctx)
{
	static char chunks[6u << 16];

	for (size_t i = 0; i < sizeof chunks; i += 6)
		memcpy(chunks + i, "1\r\nx\r\n", 6);
	while (send(*(int *)ctx, chunks, sizeof chunks, MSG_NOSIGNAL) > 0)
		continue;
	return NULL;
}

static void an_endless_upload_holds_up_nobody(void **state)
{
	struct site *s = *state;
	pthread_t thread;
	int fd;

	http_server_close(s->server);
	open_server(s, 1);
	fd = http_ask(s->server, "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n");
	assert_int_equal(pthread_create(&thread, NULL, upload, &fd), 0);
	for (unsigned i = 0; i < 50; i++)
		http_expect(http_ask(s->server, GET("/") CLOSE), "HTTP/1.1 200 ", "boot server\n");
	shutdown(fd, SHUT_RDWR);
	pthread_join(thread, NULL);
	close(fd);
}

/* Two ends of one connection over loopback; the first does not block. */
static void connect_pair(int ends[2])
{
	struct sockaddr_in address = {
		.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t bytes = sizeof address;
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(bind(listener, (struct sockaddr *)&address, bytes), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &bytes), 0);
	ends[1] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(connect(ends[1], (struct sockaddr *)&address, bytes), 0);
	ends[0] = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	assert_true(ends[0] >= 0);
	close(listener);
}

/* A connection without a thread: the test says when it goes on, and what time it is. */
struct lone {
	struct http_server server;
	struct http_worker worker;
	struct http_connection listed;
	struct http_conn conn;
	int client;
};

static struct lone *lone_open(struct site *s, const char *request, uint64_t now_ms)
{
	struct lone *lone = calloc(1, sizeof *lone);
	int ends[2];

	connect_pair(ends);
	lone->client = ends[1];
	lone->listed = (struct http_connection){.entry.ends = {.local_ip = 7}, .fd = ends[0]};
	lone->conn = (struct http_conn){.server = &lone->server,
		.worker = &lone->worker,
		.listed = &lone->listed,
		.fd = ends[0]};
	lone->server.requests = s->f->requests;
	http_connections_init(&lone->server.connections, 1);
	assert_true(http_connections_opened(&lone->server.connections, &lone->listed, now_ms));
	assert_int_equal(send(lone->client, request, strlen(request), 0), strlen(request));
	assert_true(http_conn_go_on(&lone->conn, now_ms));
	return lone;
}

static void lone_close(struct lone *lone)
{
	http_conn_fini(&lone->conn);
	http_connections_closed(&lone->server.connections, &lone->listed);
	http_connections_fini(&lone->server.connections);
	close(lone->conn.fd);
	close(lone->client);
	free(lone->worker.spare_in);
	free(lone);
}

/* Its last bytes are the kernel's, and the connection stays until the client has them: whoever
 * drains a service address counts it. */
static void a_long_answer_has_its_connection_to_the_end(void **state)
{
	struct site *s = *state;
	uint64_t now_ms = 1000;
	struct lone *lone = lone_open(s, GET("/img/disk") CLOSE, now_ms);
	struct http_connections *connections = &lone->server.connections;
	uint8_t *got = malloc(FILE_BYTES);
	char head[1024];
	size_t used = 0;

	assert_int_equal(http_read_head(lone->client, head, sizeof head), FILE_BYTES);
	for (; lone->conn.state != HTTP_CONN_DRAIN; used += 4096) {
		http_read_body(lone->client, got + used, 4096);
		now_ms += 50;
		assert_true(http_conn_go_on(&lone->conn, now_ms));
	}
	assert_true(used < FILE_BYTES && now_ms > 20000);
	assert_true(http_conn_go_on(&lone->conn, now_ms + 20000));
	assert_false(http_conn_is_overdue(&lone->conn, now_ms + 20000));
	assert_int_equal(http_connections_unsent(connections, 7), 1);
	http_read_body(lone->client, got + used, FILE_BYTES - used);
	assert_memory_equal(got, s->bytes, FILE_BYTES);
	assert_int_equal(recv(lone->client, got, 1, 0), 0);
	while (http_connections_unsent(connections, 7) > 0)
		poll(NULL, 0, 1);
	assert_true(http_conn_is_overdue(&lone->conn, now_ms + 20000));
	lone_close(lone);
	free(got);
}

#define REPORT "POST /phone-home/52-54-00-aa-00-02 HTTP/1.1\r\nContent-Length: 99\r\n\r\n"
#define LATE   "the request was not received completely within 10 s\n"

static void a_report_that_drips_in_for_too_long_is_refused(void **state)
{
	struct lone *lone = lone_open(*state, REPORT, 1000);
	char answer[512];

	for (uint64_t now_ms = 1000; now_ms <= 11000; now_ms += 1000) {
		assert_int_equal(send(lone->client, "x", 1, 0), 1);
		lone->conn.is_dry = false; /* as the thread does when it hears of more */
		assert_true(http_conn_go_on(&lone->conn, now_ms));
		assert_int_equal(lone->conn.state, HTTP_CONN_BODY);
	}
	assert_true(http_conn_go_on(&lone->conn, 11001));
	http_read_all(dup(lone->client), answer, sizeof answer);
	assert_memory_equal(answer, "HTTP/1.1 408 Request Timeout\r\n", 30);
	assert_non_null(strstr(answer, "Connection: close\r\n"));
	assert_non_null(strstr(answer, "\r\n\r\n" LATE));
	lone_close(lone);
}

/* Takes as long as the server waits. */
static void a_body_that_never_comes_is_answered(void **state)
{
	struct site *s = *state;
	int report = http_ask(s->server, REPORT),
	    upload = http_ask(s->server, "PUT /img/disk HTTP/1.1\r\nContent-Length: 99\r\n\r\n");

	http_expect(report, "HTTP/1.1 408 ", LATE);
	http_expect(upload, "HTTP/1.1 405 ", "Connection: close\r\n");
}

static struct http_stats stats_of(const struct site *s)
{
	struct http_stats stats;

	poll(NULL, 0, 1);
	http_server_get_stats(s->server, &stats);
	return stats;
}

/* The whole answer is the kernel's, and much of it has not arrived; its client reads no more for now.
 * Returns what it has. */
static size_t ask_and_say_no_more(struct site *s, const char *request, int *ret_fd, uint8_t *got)
{
	const int room = 65536;
	uint64_t before = stats_of(s).body_bytes;
	size_t used = 0;
	char head[1024];
	int fd = http_ask(s->server, request);

	assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &room, sizeof room), 0);
	assert_int_equal(shutdown(fd, SHUT_WR), 0);
	assert_int_equal(http_read_head(fd, head, sizeof head), FILE_BYTES);
	for (; stats_of(s).body_bytes == before; used += 65536)
		http_read_body(fd, got + used, 65536);
	*ret_fd = fd;
	return used;
}

/* Whoever drains a service address counts those, too. */
static void who_says_no_more_is_counted_until_he_has_all_of_it(void **state)
{
	static const char *const request[] = {GET("/img/disk") CLOSE, GET("/img/disk") "\r\n"};
	struct site *s = *state;
	uint8_t *got = malloc(FILE_BYTES);
	int fd;

	for (size_t i = 0; i < 2; i++) {
		size_t used = ask_and_say_no_more(s, request[i], &fd, got);
		for (unsigned k = 0; k < 20; k++) {
			assert_int_equal(stats_of(s).connections, 1);
			assert_int_equal(http_server_unsent(s->server, INADDR_LOOPBACK), 1);
		}
		http_read_body(fd, got + used, FILE_BYTES - used);
		assert_memory_equal(got, s->bytes, FILE_BYTES);
		assert_int_equal(recv(fd, got, 1, 0), 0);
		while (stats_of(s).connections > 0) /* or it hangs */
			continue;
		close(fd);
	}
	free(got);
}

static void who_says_no_more_is_let_go_with_the_address(void **state)
{
	struct site *s = *state;
	uint8_t *got = malloc(FILE_BYTES);
	int fd;

	(void)ask_and_say_no_more(s, GET("/img/disk") "\r\n", &fd, got);
	http_server_leave(s->server, INADDR_LOOPBACK);
	while (stats_of(s).connections > 0) /* or it hangs */
		continue;
	close(fd);
	free(got);
}

/* Connections that come one by one while all threads are idle are not all of one thread: when that
 * waits for a disk, others are served. */
static void idle_threads_take_turns(void **state)
{
	static const char file[] = GET("/img/disk") CLOSE, text[] = GET("/") CLOSE;
	struct site *s = *state;
	struct http_stats stats;
	struct pollfd ends[8];
	int answered;

	for (size_t i = 0; i < 8; i++) {
		poll(NULL, 0, 20);
		ends[i] = (struct pollfd){.fd = http_ask(s->server, ""), .events = POLLIN};
		do
			http_server_get_stats(s->server, &stats);
		while (stats.connections <= i);
	}
	pthread_mutex_lock(&s->gate);
	assert_int_equal(send(ends[0].fd, file, sizeof file - 1, 0), sizeof file - 1);
	do
		http_server_get_stats(s->server, &stats);
	while (stats.files == 0);
	for (size_t i = 1; i < 8; i++)
		(void)send(ends[i].fd, text, sizeof text - 1, 0);
	answered = poll(ends + 1, 7, 20000);
	pthread_mutex_unlock(&s->gate);
	assert_true(answered > 0);
	for (size_t i = 0; i < 8; i++)
		close(ends[i].fd);
}

#define FILES_MAX 256

/* Whoever comes is served, though the process may open no more files. */
static void who_comes_is_served_when_descriptors_run_out(void **state)
{
	struct site *s = *state;
	struct rlimit before, few;
	struct http_stats stats;
	int idle[4], taken[FILES_MAX], count = 0;

	for (size_t i = 0; i < 4; i++)
		idle[i] = http_ask(s->server, "");
	do
		http_server_get_stats(s->server, &stats);
	while (stats.connections < 4);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
	few = (struct rlimit){FILES_MAX, before.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
	while ((taken[count] = dup(idle[0])) >= 0)
		count++;
	close(taken[--count]); /* the client's own */
	http_expect(http_ask(s->server, GET("/") CLOSE), "HTTP/1.1 200 ", "boot server\n");
	http_server_get_stats(s->server, &stats);
	assert_true(stats.gave_way > 0 && http_server_is_short(s->server));
	while (count > 0)
		close(taken[--count]);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
	for (size_t i = 0; i < 4; i++)
		close(idle[i]);
}

/* Nothing is wrong with a connection that rests: the list of all decides how long it may. */
static void who_asks_for_nothing_is_left_to_the_list(void **state)
{
	const struct http_conn conn = {.state = HTTP_CONN_HEAD};

	(void)state;
	assert_false(http_conn_is_overdue(&conn, 1000000));
}

static void a_head_that_never_ends_is_refused(void **state)
{
	struct site *s = *state;
	char *request = malloc(20001);

	memset(request, 'a', 20000);
	request[20000] = '\0';
	memcpy(request, "GET / HTTP/1.1\r\nA: ", 19);
	http_expect(http_ask(s->server, request), "HTTP/1.1 431 ", "Connection: close\r\n");
	free(request);
}

/* HTTP/1.0: only who asks for it may ask again. */
static void an_old_client_may_stay_if_it_says_so(void **state)
{
	static const char keep[] = "GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
			  last[] = "GET / HTTP/1.0\r\n\r\n";
	struct site *s = *state;
	char head[512];
	uint8_t body[64];
	int fd = http_ask(s->server, keep);

	http_read_body(fd, body, http_read_head(fd, head, sizeof head));
	assert_non_null(strstr(head, "Connection: Keep-Alive\r\n"));
	assert_int_equal(send(fd, last, sizeof last - 1, 0), sizeof last - 1);
	http_expect(fd, "HTTP/1.1 200 ", "Connection: close\r\n");
}

/* Who has too many is refused, and takes no place from others. */
static void who_is_refused_makes_nobody_give_way(void **state)
{
	struct http_connections list;
	struct http_connection one[4] = {{.fd = -1}, {.fd = -1}, {.fd = -1}, {.fd = -1}};

	(void)state;
	http_connections_init(&list, 2);
	list.per_client = 1;
	one[0].entry.ends.client_ip = 1;
	one[1].entry.ends.client_ip = one[2].entry.ends.client_ip = 2;
	one[3].entry.ends.client_ip = 3;
	assert_true(http_connections_opened(&list, &one[0], 1));
	assert_true(http_connections_opened(&list, &one[1], 2));
	assert_false(http_connections_opened(&list, &one[2], 3));
	assert_int_equal(atomic_load(&list.gave_way), 0);
	assert_true(http_connections_opened(&list, &one[3], 4));
	assert_int_equal(atomic_load(&list.gave_way), 1);
	http_connections_fini(&list);
}

static void one_client_does_not_take_all_places(void **state)
{
	struct http_connections list;
	struct http_connection one[5] = {{.fd = -1}};

	(void)state;
	http_connections_init(&list, 100);
	list.per_client = 2;
	list.most = 3;
	one[0].entry.ends.client_ip = one[1].entry.ends.client_ip = one[2].entry.ends.client_ip = 1;
	one[3].entry.ends.client_ip = 2;
	one[4].entry.ends.client_ip = 3;
	assert_true(http_connections_opened(&list, &one[0], 1));
	assert_true(http_connections_opened(&list, &one[1], 1));
	assert_false(http_connections_opened(&list, &one[2], 1));
	assert_true(http_connections_opened(&list, &one[3], 1));
	assert_false(http_connections_opened(&list, &one[4], 1)); /* there are three */
	http_connections_closed(&list, &one[0]);
	assert_true(http_connections_opened(&list, &one[2], 1));
	assert_int_equal(tcp_list_count(&list.list), 3);
	http_connections_fini(&list);
}

int main(void)
{
#define WITH_SITE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
	const struct CMUnitTest tests[] = {
		WITH_SITE(who_does_not_wait_for_answers_gets_them_in_order),
		WITH_SITE(a_slow_client_gets_all_of_it),
		WITH_SITE(a_report_may_come_in_chunks),
		WITH_SITE(a_report_is_asked_for_if_its_client_waits_for_that),
		WITH_SITE(a_large_upload_is_refused_before_it_comes),
		WITH_SITE(who_says_too_much_gets_his_answer),
		WITH_SITE(an_endless_upload_holds_up_nobody),
		WITH_SITE(a_long_answer_has_its_connection_to_the_end),
		WITH_SITE(a_report_that_drips_in_for_too_long_is_refused),
		WITH_SITE(a_body_that_never_comes_is_answered),
		WITH_SITE(who_says_no_more_is_counted_until_he_has_all_of_it),
		WITH_SITE(who_says_no_more_is_let_go_with_the_address),
		WITH_SITE(idle_threads_take_turns),
		WITH_SITE(who_comes_is_served_when_descriptors_run_out),
		cmocka_unit_test(who_asks_for_nothing_is_left_to_the_list),
		WITH_SITE(a_head_that_never_ends_is_refused),
		WITH_SITE(an_old_client_may_stay_if_it_says_so),
		cmocka_unit_test(who_is_refused_makes_nobody_give_way),
		cmocka_unit_test(one_client_does_not_take_all_places),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
