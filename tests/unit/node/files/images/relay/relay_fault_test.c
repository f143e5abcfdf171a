/* While a file comes from other nodes, these die or send wrong bytes, or the fetch is killed: no
 * client takes wrong bytes for the file, and what is right is not fetched again. */
#include "tests/unit/node/files/images/relay_client.h"

#include <errno.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

/* Which of the two is asked first is the node's choice. */
static void test_the_next_node_goes_on_where_one_died(void **state)
{
	struct node *n = *state;
	struct client c;
	unsigned requests[HOLDERS];
	uint64_t from[HOLDERS];

	n->source[0].dies = n->source[1].dies = true;
	open_gates(n, HALF);
	source_open_gate(&n->source[1], BYTES);
	client_start(&c, n, "0-");
	client_await(&c, HALF);
	expect_whole(&c);
	source_get(&n->source[0], &requests[0], &from[0]);
	source_get(&n->source[1], &requests[1], &from[1]);
	assert_int_equal(requests[1], 1);
	assert_int_equal(from[1], requests[0] > 0 ? HALF : 0);
	await_blob(n);
}

static void test_wrong_bytes_never_look_like_a_whole_file(void **state)
{
	struct node *n = *state;
	struct relays_stats stats;
	struct client c;

	n->source[0].lies = n->source[1].lies = true;
	open_gates(n, BYTES);
	client_start(&c, n, NULL);
	client_end(&c);
	assert_int_equal(c.code, CURLE_PARTIAL_FILE);
	assert_true(c.bytes < BYTES);
	free(c.got);
	assert_false(blob_exists(n->f->blobs, n->sha256, NULL));
	await_rest(n, &stats);
	assert_int_equal(stats.wrong, HOLDERS); /* each was asked */
	/* the truth is taken as soon as somebody tells it */
	n->source[0].lies = n->source[1].lies = false;
	client_start(&c, n, NULL);
	expect_whole(&c);
}

static void test_the_last_byte_waits_for_the_proof(void **state)
{
	struct node *n = *state;
	struct relay_want want;
	struct relay *relay;
	struct client c;
	uint64_t ready;

	n->hold = true;
	n->source[0].lies = n->source[1].lies = true;
	open_gates(n, BYTES);
	client_start(&c, n, NULL);
	await_proof(n);
	client_await(&c, BYTES - 1);
	want_of(n, &want);
	relay = relay_open(n->relays, &want); /* that very one */
	assert_non_null(relay);
	assert_int_equal(relay_ready(relay, &ready), 0);
	assert_int_equal(ready, BYTES - 1);
	let_prove(n);
	client_end(&c);
	assert_int_equal(c.code, CURLE_PARTIAL_FILE);
	assert_int_equal(c.bytes, BYTES - 1);
	assert_int_equal(relay_ready(relay, &ready), -EBADMSG);
	relay_close(relay);
	free(c.got);
}

static void test_after_wrong_bytes_the_same_fetch_asks_the_next_node(void **state)
{
	struct node *n = *state;
	struct relays_stats stats;
	struct relay_want want;
	uint64_t received, from;
	unsigned requests;
	char error[160];

	n->source[0].lies = true;
	open_gates(n, BYTES);
	want_of(n, &want);
	assert_int_equal(relays_fetch(n->relays, &want, NULL, &received, error, sizeof error), 0);
	assert_int_equal(received, 2 * BYTES);
	source_get(&n->source[0], &requests, &from);
	assert_int_equal(requests, 1);
	source_get(&n->source[1], &requests, &from);
	assert_int_equal(requests, 1);
	assert_int_equal(from, 0);
	await_blob(n);
	relays_get_stats(n->relays, &stats);
	assert_int_equal(stats.wrong, 1);
	assert_int_equal(stats.running, 0);
}

/* Half of it came from a liar that died: the honest one is asked again, for all of it. */
static void test_a_node_is_not_blamed_for_the_bytes_of_another(void **state)
{
	struct node *n = *state;
	struct relay_want want;
	uint64_t received, from;
	unsigned requests;
	char error[160];

	n->source[0].lies = n->source[0].dies = true;
	source_open_gate(&n->source[0], HALF);
	source_open_gate(&n->source[1], BYTES);
	want_of(n, &want);
	assert_int_equal(relays_fetch(n->relays, &want, NULL, &received, error, sizeof error), 0);
	assert_int_equal(received, 2 * BYTES);
	source_get(&n->source[0], &requests, &from);
	assert_int_equal(requests, 1);
	source_get(&n->source[1], &requests, &from);
	assert_int_equal(requests, 2);
	assert_int_equal(from, 0);
	await_blob(n);
}

static void test_who_has_wrong_bytes_is_broken_off_and_who_asks_then_gets_the_file(void **state)
{
	struct node *n = *state;
	struct client early, late;
	unsigned requests;
	uint64_t from;

	n->hold = true;
	n->source[0].lies = n->source[1].lies = true;
	open_gates(n, BYTES);
	client_start(&early, n, NULL);
	await_proof(n);
	source_get(&n->source[0], &requests, &from);
	n->source[requests > 0 ? 1 : 0].lies = false; /* that is still to be asked */
	open_gates(n, HALF);
	let_prove(n);
	client_end(&early);
	assert_int_equal(early.code, CURLE_PARTIAL_FILE);
	client_start(&late, n, NULL); /* the fetch goes on */
	client_await(&late, HALF);
	open_gates(n, BYTES);
	expect_whole(&late);
	assert_int_equal(requests_in_all(n), 2);
	free(early.got);
}

/* What a killed process left is not fetched again. */
static void test_a_killed_fetch_goes_on_where_it_was(void **state)
{
	struct node *n = *state;
	struct relay_want want;
	uint64_t received, from = 0;
	unsigned requests;
	char error[160];
	struct stat part = {0};
	char path[400];
	int status, used;
	pid_t child;

	open_gates(n, HALF);
	want_of(n, &want);
	used = snprintf(path, sizeof path, "%s/blobs/incoming/", n->f->dir);
	for (size_t i = 0; i < 32; i++)
		used += snprintf(path + used, sizeof path - (size_t)used, "%02x", n->sha256[i]);
	snprintf(path + used, sizeof path - (size_t)used, ".part");
	child = fork();
	if (child == 0) {
		(void)relays_fetch(n->relays, &want, NULL, &received, error, sizeof error);
		_exit(1);
	}
	assert_true(child > 0);
	for (unsigned i = 0; stat(path, &part) != 0 || part.st_size < HALF; i++) {
		if (i > WATCH_MS) {
			kill(child, SIGKILL);
			fail_msg(LATE_TEST);
		}
		usleep(1000);
	}
	kill(child, SIGKILL);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	open_gates(n, BYTES);
	assert_int_equal(relays_fetch(n->relays, &want, NULL, &received, error, sizeof error), 0);
	assert_int_equal(received, BYTES - HALF);
	for (size_t i = 0; from == 0 && i < HOLDERS; i++)
		source_get(&n->source[i], &requests, &from);
	assert_int_equal(from, HALF);
	await_blob(n);
}

static void test_tftp_ends_with_an_error_when_the_bytes_are_wrong(void **state)
{
	struct node *n = *state;
	struct tftp_client c;

	n->source[0].lies = n->source[1].lies = true;
	open_gates(n, BYTES);
	tftp_start(&c, n);
	assert_false(tftp_receive(&c, UINT64_MAX));
	assert_true(c.failed);
	assert_true(c.bytes < BYTES);
	close(c.fd);
	free(c.got);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_the_next_node_goes_on_where_one_died, node_setup, node_teardown),
		cmocka_unit_test_setup_teardown(
			test_wrong_bytes_never_look_like_a_whole_file, node_setup, node_teardown),
		cmocka_unit_test_setup_teardown(
			test_the_last_byte_waits_for_the_proof, node_setup, node_teardown),
		cmocka_unit_test_setup_teardown(
			test_after_wrong_bytes_the_same_fetch_asks_the_next_node, node_setup,
			node_teardown),
		cmocka_unit_test_setup_teardown(test_a_node_is_not_blamed_for_the_bytes_of_another,
			node_setup, node_teardown),
		cmocka_unit_test_setup_teardown(
			test_who_has_wrong_bytes_is_broken_off_and_who_asks_then_gets_the_file,
			node_setup, node_teardown),
		cmocka_unit_test_setup_teardown(
			test_a_killed_fetch_goes_on_where_it_was, node_setup, node_teardown),
		cmocka_unit_test_setup_teardown(
			test_tftp_ends_with_an_error_when_the_bytes_are_wrong, node_setup,
			node_teardown),
	};
	int failed;

	curl_global_init(CURL_GLOBAL_DEFAULT);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	curl_global_cleanup();
	return failed;
}
