/* Images of so many files that their list is a file itself. */
#include "tests/unit/node/support/image_pair.h"

#include "proto/codec/manifest.h"

#include <curl/curl.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void on_listed(void *ctx, int error, const char *message, const uint8_t (*missing)[32],
	size_t missing_count, uint64_t next)
{
	assert_int_equal(next, 0);
	push_on_begun(ctx, error, message, missing, missing_count);
}

static int ask_list(struct push *p)
{
	p->done = false;
	image_intake_list(p->node->intake, &p->version, 0, on_listed, p);
	run_until(p->cluster, push_is_answered, p);
	return p->error;
}

/* The version's record without its files, and the text that holds them, which the caller frees. */
static char *make_list(struct push *p)
{
	size_t bytes;
	char *text;

	assert_int_equal(manifest_text(&p->version, &text, &bytes), 0);
	p->version.bytes = p->file[0].bytes + p->file[1].bytes;
	p->version.list_files = 3;
	p->version.list_bytes = bytes;
	p->version.files = NULL;
	p->version.n_files = 0;
	return text;
}

static void push_list(struct push *p, const char *text)
{
	assert_int_equal(ask_list(p), 0);
	assert_int_equal(p->missing_count, 1);
	assert_memory_equal(p->missing[0], p->digest, 32);
	assert_int_equal(push_commit(p), -ENOENT);
	p->done = false;
	image_intake_data(p->node->intake, p->digest, 0, (const uint8_t *)text,
		p->version.list_bytes, true, push_on_data, p);
	run_until(p->cluster, push_is_answered, p);
	assert_int_equal(p->error, 0);
	assert_int_equal(ask_list(p), 0);
	assert_int_equal(p->missing_count, 2); /* the empty file needs no bytes */
	assert_int_equal(push_commit(p), -ENOENT);
	push_file(p, 0);
	push_file(p, 1);
	assert_int_equal(ask_list(p), 0);
	assert_int_equal(p->missing_count, 0);
	assert_int_equal(push_commit(p), 0);
}

static bool second_collected(void *ctx)
{
	struct image_puller_stats stats;

	image_puller_get_stats(((struct cluster *)ctx)->node[1].puller, &stats);
	return stats.removed > 0;
}

static bool second_has_list(void *ctx)
{
	const struct push *p = ctx;

	return blob_exists(p->cluster->node[1].f->blobs, p->digest, NULL);
}

/* Of the first file, at the second node. */
static enum content_kind kind_at_second(const struct push *p)
{
	const struct content_request request = {.path = "large/boot/vmlinuz"};
	struct content content;
	enum content_kind kind;

	assert_int_equal(request_route(p->cluster->node[1].f->requests, &request, &content), 0);
	kind = content.kind;
	if (kind == CONTENT_ELSEWHERE)
		assert_non_null(strstr(content.file.redirect_url, "/boot/vmlinuz"));
	content_fini(&content);
	return kind;
}

static bool second_serves(void *ctx)
{
	return kind_at_second(ctx) == CONTENT_FILE;
}

/* It is served as any other. What its list names stays for as long as the version does; a list that
 * is damaged is fetched anew, and removes nothing meanwhile. */
static void test_files_may_stand_in_a_list(void **state)
{
	struct cluster *c = *state;
	struct push p;
	uint8_t stray[32];
	char *text;

	pair_puller_start(&c->node[0], 0);
	pair_puller_start(&c->node[1], 50);
	push_make(&p, c, &c->node[0], "large", 1);
	text = make_list(&p);
	push_list(&p, text);
	run_until(c, push_is_published, &p);
	push_expect_served(&p);
	fixture_blob(c->node[1].f->blobs, "stray", 5, stray);
	run_until(c, second_collected, c);
	assert_false(blob_exists(c->node[1].f->blobs, stray, NULL));
	push_expect_served(&p);
	fixture_damage(c->node[1].f, p.digest, 66); /* the size of its first file */
	assert_int_equal(kind_at_second(&p), CONTENT_ELSEWHERE);
	run_until(c, second_serves, &p);
	push_expect_served(&p);
	pair_puller_stop(&c->node[1]);
	assert_int_equal(blob_remove(c->node[1].f->blobs, p.digest), 0);
	pair_puller_start(&c->node[1], 50);
	run_until(c, second_has_list, &p);
	push_expect_served(&p);
	free(text);
	push_fini(&p);
}

/* As after a restore, which brings no files of images. */
static void test_a_list_that_nobody_has_holds_nothing_back(void **state)
{
	struct cluster *c = *state;
	struct push p;
	uint8_t stray[32];
	char *text;

	pair_puller_start(&c->node[0], 0);
	pair_puller_start(&c->node[1], 0);
	push_make(&p, c, &c->node[0], "large", 1);
	text = make_list(&p);
	push_list(&p, text);
	run_until(c, push_is_published, &p);
	for (size_t i = 0; i < 2; i++) {
		pair_puller_stop(&c->node[i]);
		assert_int_equal(blob_remove(c->node[i].f->blobs, p.digest), 0);
	}
	fixture_blob(c->node[1].f->blobs, "stray", 5, stray);
	pair_puller_start(&c->node[0], 0);
	pair_puller_start(&c->node[1], 50);
	run_until(c, second_collected, c);
	assert_false(blob_exists(c->node[1].f->blobs, stray, NULL));
	free(text);
	push_fini(&p);
}

static void test_a_list_that_is_none_is_refused(void **state)
{
	struct cluster *c = *state;
	struct push p;
	char *text;

	push_make(&p, c, &c->node[0], "large", 1);
	text = make_list(&p);
	text[70] = 'x'; /* in the size of the first file */
	fixture_blob(c->node[0].f->blobs, text, p.version.list_bytes, p.digest);
	assert_int_equal(ask_list(&p), -EINVAL);
	assert_non_null(strstr(p.message, "not valid"));
	assert_int_equal(push_commit(&p), -EINVAL);
	p.version.list_files = MANIFEST_MANY_MAX + 1;
	assert_int_equal(ask_list(&p), -EINVAL);
	assert_non_null(strstr(p.message, "at most"));
	free(text);
	push_fini(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_files_may_stand_in_a_list, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(
			test_a_list_that_nobody_has_holds_nothing_back, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(
			test_a_list_that_is_none_is_refused, pair_setup, pair_teardown),
	};
	int failed;

	curl_global_init(CURL_GLOBAL_DEFAULT);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	curl_global_cleanup();
	return failed;
}
