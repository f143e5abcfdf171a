/* A node asks other servers by HTTPS: one callback each, whom it believes, and what it says when there
 * is no answer. */
#include "node/outbound/http_client/outward.h"

#include "node/keys/cert/cert.h"
#include "tests/unit/free_port.h"

#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>
#include <microhttpd.h>
#include <netdb.h>
#include <semaphore.h>

#define LONG_BYTES 100000

/* ---- the server: what it does is the path's word */

struct server {
	struct MHD_Daemon *https, *http;
	uint16_t https_port, http_port;
	char ca_file[64];
	/* Who asks for /hold or /turn waits while it is shut; those of /turn are counted. */
	atomic_uint holding, most_holding;
	pthread_mutex_t lock;
	pthread_cond_t opened;
	bool shut;
};

static struct server server = {
	.lock = PTHREAD_MUTEX_INITIALIZER, .opened = PTHREAD_COND_INITIALIZER};

static void set_shut(bool shut)
{
	pthread_mutex_lock(&server.lock);
	server.shut = shut;
	pthread_cond_broadcast(&server.opened);
	pthread_mutex_unlock(&server.lock);
}

static enum MHD_Result answer(struct MHD_Connection *connection, unsigned status, const char *text)
{
	struct MHD_Response *response = MHD_create_response_from_buffer(
		strlen(text), (void *)(uintptr_t)text, MHD_RESPMEM_MUST_COPY);
	enum MHD_Result result;

	MHD_add_response_header(response, "X-Note", "seen");
	if (status == 302)
		MHD_add_response_header(response, "Location", "/hello");
	result = MHD_queue_response(connection, status, response);
	MHD_destroy_response(response);
	return result;
}

static enum MHD_Result hold(struct MHD_Connection *connection)
{
	pthread_mutex_lock(&server.lock);
	while (server.shut)
		pthread_cond_wait(&server.opened, &server.lock);
	pthread_mutex_unlock(&server.lock);
	return answer(connection, 200, "at last");
}

/* One that an earlier test gave up may be held yet: it is not among these. */
static enum MHD_Result take_turn(struct MHD_Connection *connection)
{
	unsigned now = atomic_fetch_add(&server.holding, 1) + 1;
	enum MHD_Result result;

	if (now > atomic_load(&server.most_holding))
		atomic_store(&server.most_holding, now);
	result = hold(connection);
	atomic_fetch_sub(&server.holding, 1);
	return result;
}

static enum MHD_Result on_request(void *ctx, struct MHD_Connection *connection, const char *url,
	const char *method, const char *version, const char *data, size_t *data_bytes, void **seen)
{
	static char text[LONG_BYTES + 1];
	char *body = *seen, *user, *password = NULL;
	const char *type = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Content-Type");

	(void)ctx;
	(void)version;
	if (body == NULL) {
		*seen = calloc(1, 200);
		return MHD_YES;
	}
	if (*data_bytes > 0) {
		strncat(body, data, *data_bytes);
		*data_bytes = 0;
		return MHD_YES;
	}
	if (strcmp(url, "/hold") == 0)
		return hold(connection);
	if (strcmp(url, "/turn") == 0)
		return take_turn(connection);
	if (strcmp(url, "/hang-up") == 0)
		return MHD_NO;
	if (strcmp(url, "/redirect") == 0)
		return answer(connection, 302, "");
	if (strcmp(url, "/long") == 0)
		return answer(connection, 200, memset(text, 'x', LONG_BYTES));
	if (strcmp(url, "/echo") != 0)
		return answer(connection, strcmp(url, "/hello") == 0 ? 200 : 404, "hello");
	user = MHD_basic_auth_get_username_password(connection, &password);
	snprintf(text, sizeof text, "%s %s %s %s:%s", method, type, body, user, password);
	free(user);
	free(password);
	return answer(connection, 201, text);
}

static void on_over(void *ctx, struct MHD_Connection *connection, void **seen,
	enum MHD_RequestTerminationCode code)
{
	(void)ctx;
	(void)connection;
	(void)code;
	free(*seen);
}

static struct MHD_Daemon *start(unsigned flags, uint16_t port, const char *cert, const char *key)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct MHD_Daemon *daemon = MHD_start_daemon(
		flags | MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_THREAD_PER_CONNECTION, port, NULL,
		NULL, on_request, NULL, MHD_OPTION_SOCK_ADDR, &address, MHD_OPTION_NOTIFY_COMPLETED,
		on_over, NULL, cert != NULL ? MHD_OPTION_HTTPS_MEM_CERT : MHD_OPTION_END, cert,
		MHD_OPTION_HTTPS_MEM_KEY, key, MHD_OPTION_END);

	assert_non_null(daemon);
	return daemon;
}

static int start_server(void **state)
{
	static const struct cert_names names = {1, {"127.0.0.1"}};
	char authority[CERT_PEM_BYTES], cert[CERT_PEM_BYTES], key[CERT_PEM_BYTES];
	uint64_t now_s = (uint64_t)time(NULL);
	FILE *file;

	(void)state;
	assert_int_equal(cert_make_authority("test", NULL, now_s, authority), 0);
	assert_int_equal(cert_issue(authority, &names, now_s, cert, key), 0);
	snprintf(server.ca_file, sizeof server.ca_file, "/tmp/outward_test.%d.pem", (int)getpid());
	file = fopen(server.ca_file, "w");
	assert_non_null(file);
	fputs(cert_public(authority), file);
	fclose(file);
	server.https_port = free_port();
	server.https = start(MHD_USE_TLS, server.https_port, cert, key);
	server.http_port = free_port();
	server.http = start(0, server.http_port, NULL, NULL);
	return 0;
}

static int stop_server(void **state)
{
	(void)state;
	MHD_stop_daemon(server.https);
	MHD_stop_daemon(server.http);
	return unlink(server.ca_file);
}

/* ---- a name server that says nothing, for one name */

static sem_t name_asked, name_told;

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
	struct addrinfo **ret_list)
{
	(void)service;
	(void)hints;
	(void)ret_list;
	if (strcmp(name, "slow.test") == 0) {
		sem_post(&name_asked);
		sem_wait(&name_told);
		sem_post(&name_asked);
	}
	return EAI_NONAME;
}

/* ---- the client */

struct asked {
	struct outward *client;
	unsigned calls, status;
	char error[300], body[300], note[20], pin[OUTWARD_PIN_BYTES];
	bool is_other_key;
	bool close_then;
};

static uv_loop_t loop;

static int open_client(void **state)
{
	struct outward *client;

	assert_int_equal(uv_loop_init(&loop), 0);
	assert_int_equal(outward_open(&loop, 2, &client), 0);
	*state = client;
	return 0;
}

static int close_client(void **state)
{
	outward_close(*state);
	uv_run(&loop, UV_RUN_DEFAULT);
	return uv_loop_close(&loop);
}

static void keep(char *ret, size_t bytes, const char *text)
{
	snprintf(ret, bytes, "%s", text != NULL ? text : "");
}

static void on_done(void *ctx, const struct outward_answer *got)
{
	struct asked *asked = ctx;

	asked->calls++;
	asked->status = got->status;
	keep(asked->error, sizeof asked->error, got->error);
	asked->is_other_key = got->is_other_key;
	keep(asked->body, sizeof asked->body, got->body);
	keep(asked->note, sizeof asked->note, outward_header(got, "x-note"));
	keep(asked->pin, sizeof asked->pin, got->pin);
	if (asked->close_then)
		outward_close(asked->client);
}

static uint64_t send_to(
	struct asked *asked, uint16_t port, const char *path, struct outward_request request)
{
	char url[100];

	snprintf(url, sizeof url, "%s://127.0.0.1:%u%s",
		port == server.http_port ? "http" : "https", port, path);
	if (request.url == NULL)
		request.url = url;
	request.on_done = on_done;
	request.ctx = asked;
	return outward_send(asked->client, &request);
}

static struct asked ask(
	struct outward *client, uint16_t port, const char *path, struct outward_request request)
{
	struct asked asked = {.client = client};

	assert_int_not_equal(send_to(&asked, port, path, request), 0);
	assert_int_equal(asked.calls, 0);
	while (asked.calls == 0)
		uv_run(&loop, UV_RUN_ONCE);
	assert_int_equal(asked.calls, 1);
	return asked;
}

static struct outward_request get(void)
{
	return (struct outward_request){.method = "GET", .ca_file = server.ca_file};
}

static void test_what_is_asked_arrives_and_the_answer_comes_back(void **state)
{
	const char *headers[] = {"Content-Type: application/json"};
	struct outward_request request = {.method = "PATCH",
		.ca_file = server.ca_file,
		.headers = headers,
		.header_count = 1,
		.body = "{\"a\": 1}",
		.body_bytes = 8,
		.user = "admin",
		.password = "s:ecret"};
	struct asked asked = ask(*state, server.https_port, "/echo", request);

	assert_string_equal(asked.error, "");
	assert_int_equal(asked.status, 201);
	assert_string_equal(asked.body, "PATCH application/json {\"a\": 1} admin:s:ecret");
	assert_string_equal(asked.note, "seen");
	request.method = "POST";
	request.body_bytes = 0;
	asked = ask(*state, server.https_port, "/echo", request);
	assert_string_equal(asked.body, "POST application/json  admin:s:ecret");
	asked = ask(*state, server.https_port, "/nowhere", get());
	assert_int_equal(asked.status, 404);
	assert_string_equal(asked.error, "");
}

static void test_redirects_are_not_followed(void **state)
{
	struct outward_request request = get();
	struct asked asked = ask(*state, server.https_port, "/redirect", request);

	assert_int_equal(asked.status, 302);
}

static void test_a_server_is_believed_by_authority_or_by_its_pinned_key(void **state)
{
	struct outward_request request = {0};
	struct asked asked = ask(*state, server.https_port, "/hello", request);
	char pin[OUTWARD_PIN_BYTES];

	assert_string_equal(asked.error, "");
	assert_int_equal(strlen(asked.pin), 8 + 44);
	memcpy(pin, asked.pin, sizeof pin);

	request.method = "GET";
	asked = ask(*state, server.https_port, "/hello", request); /* the system's authorities */
	assert_non_null(strstr(asked.error, "the server's certificate is not trusted: "));
	assert_int_equal(asked.status, 0);
	assert_string_equal(asked.body, "");

	request.pin = pin;
	asked = ask(*state, server.https_port, "/hello", request);
	assert_string_equal(asked.error, "");
	assert_string_equal(asked.body, "hello");

	/* Also while there is a connection that was right, and if case alone differs. */
	for (char *at = pin + 8;; at++) {
		if (isalpha((unsigned char)*at)) {
			*at ^= 0x20;
			break;
		}
	}
	asked = ask(*state, server.https_port, "/hello", request);
	assert_string_equal(asked.error, "the server's certificate does not match the pinned one");
	assert_true(asked.is_other_key);
	request.pin = NULL;
	asked = ask(*state, server.https_port, "/hello", request);
	assert_non_null(strstr(asked.error, "the server's certificate is not trusted: "));
}

static void test_plain_http_has_to_be_allowed(void **state)
{
	struct outward_request request = get();
	struct asked asked = ask(*state, server.http_port, "/hello", request);

	assert_string_equal(asked.error, "the URL must begin with https://");
	request.may_http = true;
	asked = ask(*state, server.http_port, "/hello", request);
	assert_string_equal(asked.body, "hello");
	request.url = "file:///etc/hostname";
	asked = ask(*state, 0, "", request);
	assert_string_equal(asked.error, "the URL must begin with https:// or http://");
	request.url = "https://";
	asked = ask(*state, 0, "", request);
	assert_non_null(strstr(asked.error, "the URL is malformed: "));
}

static void test_errors_are_in_words(void **state)
{
	const char *headers[] = {"X-A: 1\r\nX-B: 2"};
	struct outward_request request = get();
	struct asked asked = ask(*state, free_port(), "/hello", request);

	assert_string_equal(asked.error, "no connection: Connection refused");
	asked = ask(*state, server.https_port, "/hang-up", request);
	assert_string_equal(
		asked.error, "the server closed the connection before the response was complete");
	asked = ask(*state, server.https_port, "/long", request);
	assert_string_equal(asked.error, "the response is longer than 65536 bytes");
	request.only_status = true;
	asked = ask(*state, server.https_port, "/long", request);
	assert_string_equal(asked.error, "");
	assert_int_equal(asked.status, 200);
	asked = ask(*state, server.https_port, "/hang-up", request);
	assert_string_equal(
		asked.error, "the server closed the connection before the response was complete");
	request.only_status = false;
	request.answer_max = LONG_BYTES;
	asked = ask(*state, server.https_port, "/long", request);
	assert_string_equal(asked.error, "");
	set_shut(true);
	request.time_ms = 250;
	asked = ask(*state, server.https_port, "/hold", request);
	assert_string_equal(asked.error, "no response within 250 ms");
	set_shut(false);
	request.url = "https://unknown.test/";
	asked = ask(*state, 0, "", request);
	assert_string_equal(asked.error, "cannot resolve the host name");
	request.headers = headers;
	request.header_count = 1;
	asked = ask(*state, 0, "", request);
	assert_string_equal(asked.error, "header 1 has a control character");
}

static void test_some_run_at_once_and_others_wait_their_turn(void **state)
{
	struct asked asked[6] = {{0}};
	unsigned calls = 0;

	atomic_store(&server.most_holding, 0);
	set_shut(true);
	for (unsigned i = 0; i < 6; i++) {
		asked[i].client = *state;
		send_to(&asked[i], server.https_port, "/turn", get());
	}
	while (atomic_load(&server.holding) < 2)
		uv_run(&loop, UV_RUN_NOWAIT);
	set_shut(false);
	while (calls < 6) {
		uv_run(&loop, UV_RUN_ONCE);
		calls = 0;
		for (unsigned i = 0; i < 6; i++)
			calls += asked[i].calls;
	}
	for (unsigned i = 0; i < 6; i++)
		assert_string_equal(asked[i].body, "at last");
	assert_int_equal(atomic_load(&server.most_holding), 2);
}

static void test_who_is_cancelled_is_not_called_and_makes_room(void **state)
{
	struct asked held[3] = {{.client = *state}, {.client = *state}, {.client = *state}};
	uint64_t number[3];

	set_shut(true);
	for (unsigned i = 0; i < 3; i++)
		number[i] = send_to(&held[i], server.https_port, "/hold", get());
	for (unsigned i = 0; i < 3; i++)
		outward_cancel(*state, number[i]);
	outward_cancel(*state, 999); /* nobody */
	assert_string_equal(ask(*state, server.https_port, "/hello", get()).body, "hello");
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(held[i].calls, 0);
	set_shut(false);
}

static void test_too_many_are_refused(void **state)
{
	struct asked held = {.client = *state}, asked;

	set_shut(true);
	for (unsigned i = 0; i < OUTWARD_WAITING_MAX; i++)
		send_to(&held, server.https_port, "/hold", get());
	asked = ask(*state, server.https_port, "/hello", get());
	assert_string_equal(asked.error, "not sent: 4096 outgoing requests are already queued");
	assert_int_equal(held.calls, 0);
	set_shut(false);
}

/* The resolver is let go only when the client is closed: a close that waits for it would never end. */
static void test_closing_does_not_wait_for_a_name_server(void **state)
{
	struct asked slow = {.client = *state};
	struct outward_request request = get();

	sem_init(&name_asked, 0, 0);
	sem_init(&name_told, 0, 0);
	request.url = "https://slow.test/";
	request.time_ms = 100;
	assert_string_equal(ask(*state, 0, "", request).error, "no DNS response within 100 ms");
	request.time_ms = 0;
	send_to(&slow, 0, "", request);
	for (unsigned i = 0; i < 2; i++)
		sem_wait(&name_asked);
	outward_close(*state);
	*state = NULL;
	uv_run(&loop, UV_RUN_DEFAULT);
	assert_int_equal(slow.calls, 0);
	for (unsigned i = 0; i < 2; i++)
		sem_post(&name_told);
	for (unsigned i = 0; i < 2; i++)
		sem_wait(&name_asked);
}

static void test_a_callback_may_close_the_client(void **state)
{
	struct asked first = {.client = *state, .close_then = true}, second = {.client = *state};
	struct outward_request request = get();

	request.url = "nonsense://";
	send_to(&first, 0, "", request);
	send_to(&second, 0, "", request);
	uv_run(&loop, UV_RUN_DEFAULT);
	*state = NULL;
	assert_int_equal(first.calls, 1);
	assert_int_equal(second.calls, 0);
}

int main(void)
{
#define WITH_CLIENT(test) cmocka_unit_test_setup_teardown(test, open_client, close_client)
	const struct CMUnitTest tests[] = {
		WITH_CLIENT(test_what_is_asked_arrives_and_the_answer_comes_back),
		WITH_CLIENT(test_redirects_are_not_followed),
		WITH_CLIENT(test_a_server_is_believed_by_authority_or_by_its_pinned_key),
		WITH_CLIENT(test_plain_http_has_to_be_allowed),
		WITH_CLIENT(test_errors_are_in_words),
		WITH_CLIENT(test_some_run_at_once_and_others_wait_their_turn),
		WITH_CLIENT(test_who_is_cancelled_is_not_called_and_makes_room),
		WITH_CLIENT(test_too_many_are_refused),
		WITH_CLIENT(test_closing_does_not_wait_for_a_name_server),
		WITH_CLIENT(test_a_callback_may_close_the_client),
	};

	return cmocka_run_group_tests(tests, start_server, stop_server);
}
