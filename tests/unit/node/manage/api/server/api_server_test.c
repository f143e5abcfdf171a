/* The API's port while its certificate changes: it stays open, and so do the connections. */
#include "node/keys/cert/cert_holder.h"
#include "node/manage/api/server/api_server.h"
#include "tests/unit/free_port.h"
#include "tests/unit/node/manage/api/caller.h"

#include <time.h>

struct door {
	uint16_t port;
	struct api_keys *keys;
	struct api_feed *feed;
	struct api_local *local;
	struct api_server *server;
	char first[CERT_PEM_BYTES], second[CERT_PEM_BYTES]; /* authorities */
	struct caller *last;                                /* is there until all is over */
};

static const struct cert_names one_name = {1, {"pxe1"}}, two_names = {2, {"pxe1", "10.20.0.5"}};

/* ---- */

/* Once: who is refused is let go. */
static void expect_answer(struct caller *caller)
{
	static const char request[] = "GET /nothing HTTP/1.1\r\nHost: pxe1\r\n\r\n";
	char answer[4096] = "";
	size_t used = 0;

	assert_int_equal(gnutls_record_send(caller->session, request, sizeof request - 1),
		sizeof request - 1);
	while (strstr(answer, "\r\n\r\n{") == NULL || answer[used - 1] != '}') {
		ssize_t got = gnutls_record_recv(
			caller->session, answer + used, sizeof answer - 1 - used);
		if (got < 0 && !gnutls_error_is_fatal((int)got))
			continue;
		assert_true(got > 0);
		used += (size_t)got;
		answer[used] = '\0';
	}
	assert_non_null(strstr(answer, "HTTP/1.1 401 "));
}

/* ---- */

static int setup(void **state)
{
	struct door *door = calloc(1, sizeof *door);
	struct api_server_config config = {0};

	assert_non_null(door);
	assert_int_equal(cert_make_authority("lab", NULL, (uint64_t)time(NULL), door->first), 0);
	assert_int_equal(cert_make_authority("lab", NULL, (uint64_t)time(NULL), door->second), 0);
	door->port = config.port = free_port();
	door->keys = config.keys = api_keys_new();
	door->feed = config.feed = api_feed_new(door->keys, 1000);
	door->local = config.local = api_local_new("/nonexistent", "/nonexistent", door->keys);
	door->server = api_server_new(&config);
	*state = door;
	return 0;
}

static int teardown(void **state)
{
	struct door *door = *state;

	api_feed_close(door->feed);
	api_server_free(door->server);
	if (door->last != NULL)
		caller_close(door->last);
	api_feed_free(door->feed);
	api_local_free(door->local);
	api_keys_free(door->keys);
	free(door);
	return 0;
}

static void certify(struct door *door, const char *authority, const struct cert_names *names)
{
	api_server_certify(door->server, strdup(authority), names, (uint64_t)time(NULL));
}

static void begin(struct door *door)
{
	int fd;

	certify(door, door->first, &one_name);
	while (!caller_connect(door->port, &fd))
		usleep(1000);
	close(fd);
}

static void test_who_is_connected_goes_on_when_the_certificate_changes(void **state)
{
	struct door *door = *state;
	struct caller *early, *later;
	int error;

	begin(door);
	early = caller_open(door->port, door->first, "pxe1", &error);
	assert_int_equal(error, 0);
	assert_false(caller_trusts(door->port, door->first, "10.20.0.5"));
	certify(door, door->first, &two_names);
	while (!caller_trusts(door->port, door->first, "10.20.0.5")) /* each is let in */
		;
	later = caller_open(door->port, door->first, "pxe1", &error);
	assert_int_equal(error, 0);
	certify(door, door->second, &two_names);
	while (!caller_trusts(door->port, door->second, "pxe1"))
		;
	assert_false(caller_trusts(door->port, door->first, "pxe1"));
	expect_answer(early);
	expect_answer(later);
	caller_close(early);
	caller_close(later);
	door->last = caller_open(door->port, door->second, "pxe1", &error);
	certify(door, door->first, &one_name);
}

static void test_a_malformed_authority_changes_nothing(void **state)
{
	struct door *door = *state;
	struct cert_holder certs;
	struct cert_held *first;

	cert_holder_init(&certs);
	assert_true(cert_holder_renew(&certs, door->first, &one_name, (uint64_t)time(NULL)));
	first = certs.newest;
	assert_false(cert_holder_renew(&certs, "none", &one_name, (uint64_t)time(NULL)));
	assert_ptr_equal(certs.newest, first);
	cert_holder_fini(&certs);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_who_is_connected_goes_on_when_the_certificate_changes, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			test_a_malformed_authority_changes_nothing, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
