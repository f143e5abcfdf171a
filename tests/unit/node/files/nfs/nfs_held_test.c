/* Files that a node lacks and has no room for, read by one connection in turn while they come from
 * another node, by real HTTP. */
#include "node/files/http/http.h"
#include "node/files/nfs/nfs_held.h"
#include "tests/unit/node/files/content/content_fixture.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define FILES      (NFS_HELD_MAX + 2)
#define FILE_BYTES 100000u
#define ROUNDS     20u

struct site {
	struct fixture *here, *there;
	struct http_server *http;
	struct relays *relays;
	struct content_source *content;
	struct nfs_held held;
	struct nfs_answer answer[FILES];
};

/* More than any disk has: the node takes its own for full, for a while. */
static void fill_disk(struct site *s)
{
	struct relay_want huge = {.sha256 = {1}, .bytes = UINT64_C(1) << 50, .base_url_count = 1};
	uint64_t received;
	char error[160];
	snprintf(huge.base_urls[0], sizeof huge.base_urls[0], "http://127.0.0.1:%u",
		http_server_port(s->http));
	assert_int_equal(
		relays_fetch(s->relays, &huge, NULL, &received, error, sizeof error), -ENOSPC);
}

static int setup(void **state)
{
	struct site *s = calloc(1, sizeof *s);
	const ipaddr ip = 0x7f000001;
	char error[256] = "";
	static uint8_t bytes[FILE_BYTES];
	s->here = fixture_open(1);
	s->there = fixture_open(2);
	for (unsigned i = 0; i < FILES; i++) {
		memset(bytes, (int)i + 1, sizeof bytes);
		fixture_blob(s->there->blobs, bytes, sizeof bytes, s->answer[i].sha256);
		s->answer[i].file_bytes = sizeof bytes;
	}
	const struct http_config http = {.requests = s->there->requests, .address = ip};
	assert_int_equal(http_server_open(&http, &s->http, error, sizeof error), 0);
	fixture_member(
		s->here, 2, "n", (const uint8_t[4]){127, 0, 0, 1}, http_server_port(s->http));
	fixture_sync(s->here);
	const struct relays_config relays = {.blobs = s->here->blobs};
	s->relays = relays_new(&relays);
	const struct content_source_config content = {
		.kv = s->here->kv, .blobs = s->here->blobs, .relays = s->relays, .self = 1};
	assert_int_equal(content_source_open(&content, &s->content), 0);
	fill_disk(s);
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct site *s = *state;
	relays_stop(s->relays);
	nfs_held_close(&s->held);
	content_source_close(s->content);
	relays_free(s->relays);
	http_server_close(s->http);
	fixture_close(s->here);
	fixture_close(s->there);
	free(s);
	return 0;
}

/* Is it whole? Then its bytes are right. */
static bool is_read(struct site *s, unsigned file, uint64_t now_ms)
{
	uint8_t byte;
	int fd = nfs_held_get(&s->held, s->content, &s->answer[file], now_ms);
	if (fd < 0)
		return false;
	assert_int_equal(pread(fd, &byte, 1, FILE_BYTES - 1), 1);
	assert_int_equal(byte, file + 1);
	return true;
}

/* What is on its way has come, and went again if nobody holds it. */
static void await_rest(struct site *s)
{
	struct relays_stats stats;
	do {
		usleep(1000);
		relays_get_stats(s->relays, &stats);
	} while (stats.running > 0);
}

static void files_that_are_read_in_turn_all_come(void **state)
{
	struct site *s = *state;
	bool read[FILES] = {false};
	unsigned count = 0;
	for (unsigned i = 0; count < FILES && i < ROUNDS; i++) {
		for (unsigned file = 0; file < FILES; file++) {
			bool was_read = read[file];
			read[file] = was_read || is_read(s, file, i * FILES + file);
			count += read[file] && !was_read;
			await_rest(s);
		}
	}
	assert_int_equal(count, FILES);
}

static bool is_held(const struct site *s, unsigned file)
{
	bool held = false;
	for (unsigned i = 0; i < NFS_HELD_MAX; i++)
		held = held || memcmp(s->held.files[i].sha256, s->answer[file].sha256, 32) == 0;
	return held;
}

static void what_nobody_asks_for_any_more_is_let_go(void **state)
{
	struct site *s = *state;
	(void)is_read(s, 0, 0);
	(void)is_read(s, 1, NFS_HELD_MS);
	assert_true(is_held(s, 0));
	(void)is_read(s, 1, NFS_HELD_MS + 1);
	assert_false(is_held(s, 0));
	assert_true(is_held(s, 1));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			files_that_are_read_in_turn_all_come, setup, teardown),
		cmocka_unit_test_setup_teardown(
			what_nobody_asks_for_any_more_is_let_go, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
