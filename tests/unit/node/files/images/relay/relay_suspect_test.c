/* A file that this node has and cannot read to its end is suspect, and comes from another node. */
#include "tests/unit/node/files/images/relay_client.h"

static void fetch_whole(struct node *n)
{
	struct relay_want want;
	uint64_t received;
	char error[160];

	open_gates(n, BYTES);
	want_of(n, &want);
	assert_int_equal(relays_fetch(n->relays, &want, NULL, &received, error, sizeof error), 0);
}

/* The disk loses all but the blob's first page. */
static void cut_blob(struct node *n)
{
	int fd = fixture_blob_file(n->f, n->sha256);

	assert_int_equal(ftruncate(fd, 4096), 0);
	close(fd);
}

static void await_suspect(struct node *n)
{
	uint8_t sha256[BLOB_SUSPECTS_MAX][32];
	size_t count;

	for (unsigned i = 0; (count = blob_take_suspects(n->f->blobs, sha256)) == 0; i++) {
		if (i > WATCH_MS)
			fail_msg(LATE_TEST);
		usleep(1000);
	}
	assert_int_equal(count, 1);
	assert_memory_equal(sha256[0], n->sha256, 32);
	/* and not again at once */
	blob_suspect(n->f->blobs, n->sha256);
	assert_int_equal(blob_take_suspects(n->f->blobs, sha256), 0);
}

static void test_tftp_suspects_a_file_that_it_cannot_read(void **state)
{
	struct node *n = *state;
	struct tftp_client c;

	fetch_whole(n);
	tftp_start(&c, n);
	assert_false(tftp_receive(&c, 14000));
	cut_blob(n);
	assert_false(tftp_receive(&c, UINT64_MAX));
	assert_true(c.failed);
	await_suspect(n);
	close(c.fd);
	free(c.got);
}

/* A client whose window is small: most of the file is not read before it takes more. */
static int slow_client(struct node *n)
{
	static const char request[] = "GET /img/k HTTP/1.1\r\nHost: x\r\n\r\n";
	struct sockaddr_in server = {.sin_family = AF_INET,
		.sin_addr.s_addr = htonl(LOOPBACK),
		.sin_port = htons(http_server_port(n->http))};
	const struct timeval patience = {.tv_sec = 20};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), small = 8192;
	char piece[512];

	setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof small);
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
	assert_int_equal(connect(fd, (struct sockaddr *)&server, sizeof server), 0);
	assert_int_equal(send(fd, request, sizeof request - 1, 0), sizeof request - 1);
	assert_true(recv(fd, piece, sizeof piece, 0) > 0);
	return fd;
}

static void test_http_suspects_a_file_that_it_cannot_read(void **state)
{
	struct node *n = *state;
	char piece[65536];
	int fd;

	fetch_whole(n);
	fd = slow_client(n);
	cut_blob(n);
	while (recv(fd, piece, sizeof piece, 0) > 0) {
	}
	await_suspect(n);
	close(fd);
}

/* To read all of a file again for each client that breaks off would be too much. */
static void test_a_client_that_leaves_makes_no_file_suspect(void **state)
{
	struct node *n = *state;
	const struct linger at_once = {.l_onoff = 1};
	uint8_t sha256[BLOB_SUSPECTS_MAX][32];
	struct http_stats stats;
	int fd;

	fetch_whole(n);
	fd = slow_client(n);
	setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
	close(fd);
	do {
		usleep(1000);
		http_server_get_stats(n->http, &stats);
	} while (stats.active > 0);
	assert_int_equal(stats.failed, 1);
	assert_int_equal(blob_take_suspects(n->f->blobs, sha256), 0);
}

static void test_a_file_of_another_size_is_suspect_and_comes_from_another_node(void **state)
{
	struct node *n = *state;
	struct client c;

	fetch_whole(n);
	cut_blob(n);
	client_start(&c, n, NULL);
	expect_whole(&c);
	await_suspect(n);
	await_blob(n);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_tftp_suspects_a_file_that_it_cannot_read, node_setup, node_teardown),
		cmocka_unit_test_setup_teardown(
			test_http_suspects_a_file_that_it_cannot_read, node_setup, node_teardown),
		cmocka_unit_test_setup_teardown(
			test_a_client_that_leaves_makes_no_file_suspect, node_setup, node_teardown),
		cmocka_unit_test_setup_teardown(
			test_a_file_of_another_size_is_suspect_and_comes_from_another_node,
			node_setup, node_teardown),
	};
	int failed;

	curl_global_init(CURL_GLOBAL_DEFAULT);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	curl_global_cleanup();
	return failed;
}
