/* Which connections of the HTTP server last, and which must go; what is told of them. */
#include "node/files/http/http_connections.h"
#include "tests/unit/node/files/http/http_site.h"

#include <poll.h>

/* Without a limit of time, unlike http_ask(): who waits for the end must see it. */
static int connect_raw(const struct http_server *server)
{
	struct sockaddr_in to = {.sin_family = AF_INET,
		.sin_port = htons(http_server_port(server)),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
	return fd;
}

static void wait_connections(struct http_server *server, uint64_t count)
{
	struct http_stats stats;

	do {
		usleep(1000);
		http_server_get_stats(server, &stats);
	} while (stats.connections != count);
}

static void send_text(int fd, const char *text)
{
	assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), (ssize_t)strlen(text));
}

/* The server's end is shut: read until it is. */
static void assert_ended(int fd)
{
	char byte;

	while (recv(fd, &byte, 1, 0) > 0) {
	}
	close(fd);
}

#define PLACES 8

/* Places are taken by who never asks: whoever comes is served, and only one of them had to go. */
static void test_the_longest_idle_gives_way_when_places_run_short(void **state)
{
	struct site *s = *state;
	const ipaddr ip = INADDR_LOOPBACK;
	const struct http_config config = {
		.requests = s->f->requests, .address = ip, .places = PLACES};
	struct http_server *server = NULL;
	struct http_stats stats;
	char error[256], url[64];
	int fds[PLACES];
	CURL *curl = curl_easy_init();
	struct reply r;

	assert_int_equal(http_server_open(&config, &server, error, sizeof error), 0);
	for (size_t i = 0; i < PLACES; i++) {
		fds[i] = connect_raw(server);
		wait_connections(server, i + 1);
	}
	assert_false(http_server_is_short(server));
	snprintf(url, sizeof url, "http://127.0.0.1:%u/img/boot/linux.efi",
		http_server_port(server));
	site_fetch_with(curl, url, NULL, &r);
	curl_easy_cleanup(curl);
	assert_int_equal(r.status, 200);
	assert_int_equal(r.bytes, SITE_FILE_BYTES);
	free(r.body);
	assert_ended(fds[0]);
	wait_connections(server, PLACES - 1);
	http_server_get_stats(server, &stats);
	assert_int_equal(stats.gave_way, 1);
	assert_true(http_server_is_short(server));
	for (size_t i = 1; i < PLACES; i++)
		close(fds[i]);
	http_server_close(server);
}

static bool is_ended(int fd)
{
	char byte;

	return recv(fd, &byte, 1, MSG_DONTWAIT) == 0;
}

/* Who is being served never has to go, however long that takes. */
static void test_a_download_never_gives_way(void **state)
{
	struct http_connections list;
	struct http_connection one[4] = {{.fd = 0}};
	int other[4];

	(void)state;
	http_connections_init(&list, 3);
	for (size_t i = 0; i < 4; i++) {
		int pair[2];
		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
		one[i].fd = pair[0];
		other[i] = pair[1];
	}
	for (size_t i = 0; i < 3; i++)
		assert_true(http_connections_opened(&list, &one[i], 1000 + i));
	http_connections_enter(&one[0], HTTP_SERVED, 1010);
	http_connections_enter(&one[1], HTTP_RESTING, 1020);
	http_connections_enter(&one[2], HTTP_ASKING, 1015);
	assert_true(http_connections_opened(&list, &one[3], 1030));
	assert_true(is_ended(other[2]));
	assert_false(is_ended(other[0]) || is_ended(other[1]) || is_ended(other[3]));
	http_connections_expire(&list, 1020 + 120000);
	assert_true(is_ended(other[3]));
	assert_false(is_ended(other[0]) || is_ended(other[1]));
	http_connections_expire(&list, 1021 + 120000);
	assert_true(is_ended(other[1]));
	assert_false(is_ended(other[0]));
	for (size_t i = 0; i < 4; i++) {
		http_connections_closed(&list, &one[i]);
		close(one[i].fd);
		close(other[i]);
	}
	assert_int_equal(list.list.count, 0);
	http_connections_fini(&list);
}

#define LARGE_BYTES (24u << 20) /* more than the kernel takes at once */

/* What is told of a download that ends early is what the client got. */
static void test_a_broken_download_tells_what_was_sent(void **state)
{
	struct site *s = *state;
	uint8_t *bytes = site_pattern(LARGE_BYTES), sha256[32], digest[32];
	char answer[65536];
	size_t got = 0, count = 0;
	int fd = connect_raw(s->server);

	fixture_blob(s->f->blobs, bytes, LARGE_BYTES, sha256);
	free(bytes);
	fixture_version(s->f, "big", 0x12, "disk.img", sha256, LARGE_BYTES, true, 1, digest);
	fixture_image(s->f, "big", digest);
	fixture_sync(s->f);
	send_text(fd, "GET /big/disk.img HTTP/1.1\r\nHost: x\r\n\r\n");
	while (got < 1000000) {
		ssize_t more = recv(fd, answer, sizeof answer, 0);
		assert_true(more > 0);
		got += (size_t)more;
	}
	close(fd);
	while (count < 2) {
		usleep(1000);
		pthread_mutex_lock(&s->lock);
		count = s->event_count;
		pthread_mutex_unlock(&s->lock);
	}
	assert_int_equal(s->events[0].bytes, LARGE_BYTES);
	assert_int_equal(s->events[1].kind, PXE__EVENT_KIND__EVENT_HTTP_FAILED);
	assert_true(s->events[1].bytes >= 1000000 && s->events[1].bytes < LARGE_BYTES);
}

/* A header that drips keeps no connection, nor does one that never asks again. */
static void test_headers_have_a_time_in_all(void **state)
{
	struct site *s = *state;
	struct http_stats stats;
	char answer[2048] = "";
	size_t used = 0;
	int drips = connect_raw(s->server), rests = connect_raw(s->server);
	struct timespec now;

	send_text(drips, "GET / HTTP/1.1\r\nHost: x\r\nX-A: ");
	send_text(rests, "GET / HTTP/1.1\r\nHost: x\r\n\r\n");
	while (strstr(answer, "boot server\n") == NULL) {
		ssize_t got = recv(rests, answer + used, sizeof answer - 1 - used, 0);
		assert_true(got > 0);
		used += (size_t)got;
	}
	wait_connections(s->server, 2);
	clock_gettime(CLOCK_MONOTONIC, &now);
	uint64_t now_ms = (uint64_t)now.tv_sec * 1000;
	http_server_tick(s->server, now_ms + 15000);
	assert_ended(drips);
	wait_connections(s->server, 1);
	http_server_tick(s->server, now_ms + 125000);
	assert_ended(rests);
	http_server_get_stats(s->server, &stats);
	assert_int_equal(stats.overdue, 2);
}

static void ask_and_read(int fd)
{
	static const char request[] = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
	char answer[1024];

	assert_int_equal(send(fd, request, sizeof request - 1, MSG_NOSIGNAL), sizeof request - 1);
	assert_true(recv(fd, answer, sizeof answer, 0) > 0);
	assert_int_equal(memcmp(answer, "HTTP/1.1 200 ", 13), 0);
}

/* Half a request holds a place only for a short while, whether its client stays or has gone; a
 * connection that has asked may rest for longer. */
static void test_half_a_request_is_let_go_and_a_resting_connection_is_not(void **state)
{
	struct site *s = *state;
	int resting = connect_raw(s->server), stays = connect_raw(s->server),
	    gone = connect_raw(s->server);
	struct timespec now;

	ask_and_read(resting);
	assert_true(send(stays, "GET / HT", 8, MSG_NOSIGNAL) == 8);
	assert_true(send(gone, "GET / HT", 8, MSG_NOSIGNAL) == 8);
	close(gone);
	wait_connections(s->server, 2);
	clock_gettime(CLOCK_MONOTONIC, &now);
	http_server_tick(s->server, (uint64_t)now.tv_sec * 1000 + 15000);
	assert_ended(stays);
	wait_connections(s->server, 1);
	ask_and_read(resting);
	close(resting);
}

static void wait_active_service(const struct site *s, uint64_t wanted)
{
	struct http_stats stats;

	for (unsigned i = 0; i < 1000; i++) {
		http_server_get_stats(s->server, &stats);
		if (stats.active_service == wanted)
			return;
		poll(NULL, 0, 10);
	}
	fail_msg("active_service is %llu, not %llu", (unsigned long long)stats.active_service,
		(unsigned long long)wanted);
}

/* A client that does not read keeps its answer under way. */
static void test_answers_from_service_addresses_are_counted(void **state)
{
	static const char get[] = "GET /img/boot/linux.efi HTTP/1.1\r\nHost: x\r\n\r\n";
	struct site *s = *state;
	uint8_t loopback[4] = {127, 0, 0, 1}, *large = calloc(1, 32u << 20), sha256[32];
	ProtobufCBinaryData service = {4, loopback};
	Pxe__Settings settings = PXE__SETTINGS__INIT;
	struct http_stats stats;
	int fd;

	fixture_blob(s->f->blobs, large, 32u << 20, sha256);
	fixture_version(s->f, "img", 0x22, "boot/linux.efi", sha256, 32u << 20, true, 1, s->digest);
	fixture_image(s->f, "img", s->digest);
	fixture_sync(s->f);
	fd = connect_raw(s->server);
	assert_int_equal(send(fd, get, strlen(get), 0), strlen(get));
	do { /* under way, and not from a service address */
		poll(NULL, 0, 10);
		http_server_get_stats(s->server, &stats);
	} while (stats.files == 0);
	assert_int_equal(stats.active, 1);
	assert_int_equal(stats.active_service, 0);
	close(fd);
	settings.service_ip = &service;
	settings.n_service_ip = 1;
	fixture_put(s->f, RECORD_SETTINGS, NULL, 0, &settings.base);
	fixture_sync(s->f);
	fd = connect_raw(s->server);
	assert_int_equal(send(fd, get, strlen(get), 0), strlen(get));
	wait_active_service(s, 1);
	close(fd);
	wait_active_service(s, 0);
	/* Nor does one whose address went to another node, though its client says nothing. */
	fd = connect_raw(s->server);
	assert_int_equal(send(fd, get, strlen(get), 0), strlen(get));
	wait_active_service(s, 1);
	http_server_leave(s->server, 0x7f000001);
	wait_active_service(s, 0);
	close(fd);
	free(large);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_the_longest_idle_gives_way_when_places_run_short),
		cmocka_unit_test(test_a_download_never_gives_way),
		TEST(test_a_broken_download_tells_what_was_sent),
		TEST(test_headers_have_a_time_in_all),
		TEST(test_half_a_request_is_let_go_and_a_resting_connection_is_not),
		TEST(test_answers_from_service_addresses_are_counted),
	};
	return cmocka_run_group_tests(tests, site_curl_start, site_curl_end);
}
