/* What two nodes hold is kept whole: found damaged, healed, waited for, and removed when nobody names
 * it any more. */
#include "tests/unit/node/support/image_pair.h"

#include <curl/curl.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void damage(struct fixture *f, const uint8_t sha256[32])
{
	fixture_damage(f, sha256, 1000);
}

static bool second_is_healed(void *ctx)
{
	const struct cluster *c = ctx;
	struct image_puller_stats stats;

	image_puller_get_stats(c->node[1].puller, &stats);
	return stats.damaged == 1 && stats.fetched == 2 && stats.held == 1;
}

/* One blob is rotten, one is gone: a restart finds both and fetches them again. */
static void test_a_damaged_store_heals(void **state)
{
	struct cluster *c = *state;
	struct push p;

	pair_puller_start(&c->node[0], 0);
	pair_puller_start(&c->node[1], 0);
	push_make(&p, c, &c->node[0], "debian12", 1);
	push_all(&p);
	run_until(c, push_is_published, &p);
	pair_puller_stop(&c->node[1]);
	damage(c->node[1].f, p.sha256[0]);
	assert_int_equal(blob_remove(c->node[1].f->blobs, p.sha256[1]), 0);
	pair_puller_start(&c->node[1], 0);
	run_until(c, second_is_healed, c);
	push_expect_served(&p);
	push_fini(&p);
}

struct check {
	unsigned versions, missing, damaged;
	bool done;
};

static void on_verified(void *ctx, const struct image_puller_verified *verified, bool more)
{
	struct check *check = ctx;

	check->versions += verified != NULL;
	check->missing += verified != NULL ? (unsigned)verified->missing_count : 0;
	check->damaged += verified != NULL ? (unsigned)verified->damaged_count : 0;
	if (verified != NULL && verified->damaged_count > 0)
		assert_string_equal(verified->damaged[0], "boot/vmlinuz");
	check->done = !more;
}

static bool check_done(void *ctx)
{
	return ((struct check *)ctx)->done;
}

/* While it has not got them again, the node is no holder. */
static void test_verifying_finds_damage_and_heals(void **state)
{
	struct cluster *c = *state;
	struct check check = {0};
	struct push p, other;

	pair_puller_start(&c->node[0], 0);
	pair_puller_start(&c->node[1], 0);
	assert_int_equal(
		image_puller_verify(c->node[1].puller, "none", on_verified, &check), -ENOENT);
	push_make(&p, c, &c->node[0], "debian12", 1);
	push_make(&other, c, &c->node[0], "other", 2);
	push_all(&p);
	push_all(&other);
	run_until(c, push_is_on_both, &p);
	run_until(c, push_is_on_both, &other);
	damage(c->node[1].f, p.sha256[0]);
	assert_int_equal(blob_remove(c->node[1].f->blobs, p.sha256[1]), 0);
	uint16_t port = http_server_port(c->node[0].http);
	http_server_close(c->node[0].http); /* nobody can give them now */
	c->node[0].http = NULL;
	assert_int_equal(image_puller_verify(c->node[1].puller, NULL, on_verified, &check), 0);
	assert_int_equal(image_puller_verify(c->node[1].puller, NULL, on_verified, &check), -EBUSY);
	run_until(c, check_done, &check);
	assert_int_equal(check.versions, 2);
	assert_int_equal(check.damaged, 1);
	assert_int_equal(check.missing, 1);
	run_until(c, push_has_one_holder, &p);
	assert_true(push_is_on_both(&other));
	pair_http_start(&c->node[0], port);
	run_until(c, push_is_on_both, &p);
	push_expect_served(&p);
	push_fini(&p);
	push_fini(&other);
}

static bool second_found_one(void *ctx)
{
	const struct cluster *c = ctx;
	struct image_puller_stats stats;

	image_puller_get_stats(c->node[1].puller, &stats);
	return stats.damaged == 1;
}

static bool second_is_healed_again(void *ctx)
{
	const struct push *p = ctx;

	return blob_exists(p->cluster->node[1].f->blobs, p->sha256[0], NULL) &&
	       blob_verify(p->cluster->node[1].f->blobs, p->sha256[0]) == 0 && push_is_on_both(ctx);
}

/* Nobody waits for the weekly reading. */
static void test_a_blob_that_could_not_be_sent_is_read_and_fetched_anew(void **state)
{
	struct cluster *c = *state;
	struct push p;

	c->node[1].verify_after_ms = 24u * 3600 * 1000;
	pair_puller_start(&c->node[0], 0);
	pair_puller_start(&c->node[1], 0);
	push_make(&p, c, &c->node[0], "debian12", 1);
	push_all(&p);
	run_until(c, push_is_on_both, &p);
	damage(c->node[1].f, p.sha256[0]);
	blob_suspect(c->node[1].f->blobs, p.sha256[0]);
	blob_suspect(c->node[1].f->blobs, p.sha256[1]); /* and this one is sound */
	run_until(c, second_found_one, c);
	run_until(c, second_is_healed_again, &p);
	push_expect_served(&p);
	push_fini(&p);
}

static bool second_found_rot(void *ctx)
{
	const struct cluster *c = ctx;
	struct image_puller_stats stats;

	image_puller_get_stats(c->node[1].puller, &stats);
	return stats.damaged == 1 && stats.fetched == 3 && stats.held == 1;
}

static void test_rot_is_found_by_reading_again(void **state)
{
	struct cluster *c = *state;
	struct push p;

	c->node[1].verify_after_ms = 20;
	pair_puller_start(&c->node[0], 0);
	pair_puller_start(&c->node[1], 0);
	push_make(&p, c, &c->node[0], "debian12", 1);
	push_all(&p);
	run_until(c, push_is_on_both, &p);
	damage(c->node[1].f, p.sha256[0]);
	run_until(c, second_found_rot, c);
	run_until(c, push_is_on_both, &p);
	push_expect_served(&p);
	push_fini(&p);
}

static bool first_failed(void *ctx)
{
	struct image_puller_stats stats;

	image_puller_get_stats(((struct cluster *)ctx)->node[1].puller, &stats);
	return stats.failed >= 2;
}

/* The holder is away when we want to fetch: we try again until it is back. */
static void test_an_absent_holder_is_waited_for(void **state)
{
	struct cluster *c = *state;
	uint16_t port = http_server_port(c->node[0].http);
	struct push p;

	push_make(&p, c, &c->node[0], "debian12", 1);
	push_all(&p);
	http_server_close(c->node[0].http);
	c->node[0].http = NULL;
	pair_puller_start(&c->node[1], 0);
	run_until(c, first_failed, c);
	assert_false(push_is_published(&p));
	pair_http_start(&c->node[0], port);
	run_until(c, push_is_published, &p);
	push_fini(&p);
}

static bool removed_three(void *ctx)
{
	struct image_puller_stats stats;

	image_puller_get_stats(((struct cluster *)ctx)->node[0].puller, &stats);
	return stats.removed >= 3;
}

static void delete_image(struct cluster *c, const char *name)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Delete remove = PXE__DELETE__INIT;

	remove.kind = PXE__OBJECT_KIND__OBJECT_IMAGE;
	remove.name = fixture_text(name);
	command.op_case = PXE__COMMAND__OP_REMOVE;
	command.remove = &remove;
	pair_propose(c, &command);
}

static void load_record(
	struct cluster *c, const uint8_t *key, size_t key_bytes, const ProtobufCMessage *message)
{
	uint8_t value[1024];
	size_t bytes = protobuf_c_message_pack(message, value);

	assert_int_equal(model_load(c->model, key, key_bytes, value, bytes), 0);
	pair_put(c, key, key_bytes, value, bytes);
}

/* More than any disk has. */
static void load_huge(struct cluster *c)
{
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageFile file = PXE__IMAGE_FILE__INIT, *files = &file;
	Pxe__Image image = PXE__IMAGE__INIT;
	uint8_t digest[32] = {7}, sha256[32] = {8}, key[RECORD_KEY_MAX];
	uint64_t holder = 1;

	image.name = version.image = fixture_text("huge");
	image.current_digest.data = version.digest.data = digest;
	image.current_digest.len = version.digest.len = 32;
	file.path = fixture_text("disk.img");
	file.bytes = version.bytes = UINT64_C(1) << 50;
	file.sha256.data = sha256;
	file.sha256.len = 32;
	version.files = &files;
	version.n_files = 1;
	version.published = true;
	version.holders = &holder;
	version.n_holders = 1;
	load_record(c, key, record_key(RECORD_IMAGE, "huge", 4, key), &image.base);
	load_record(c, key, record_key_version("huge", digest, key), &version.base);
}

static bool second_tried_twice(void *ctx)
{
	struct image_puller_stats stats;

	image_puller_get_stats(((struct cluster *)ctx)->node[1].puller, &stats);
	return stats.failed >= 2;
}

static bool second_has_room(void *ctx)
{
	struct image_puller_stats stats;

	image_puller_get_stats(((struct cluster *)ctx)->node[1].puller, &stats);
	return stats.need_bytes == 0;
}

static void test_an_image_without_room_is_told_of_once_and_when_that_is_over(void **state)
{
	struct cluster *c = *state;
	struct image_puller_stats stats;

	load_huge(c);
	pair_puller_start(&c->node[1], 0);
	run_until(c, second_tried_twice, c);
	image_puller_get_stats(c->node[1].puller, &stats);
	assert_true(stats.need_bytes == UINT64_C(1) << 50);
	assert_int_equal(c->node[1].alarms, 1);
	assert_non_null(strstr(c->node[1].alarm, "not enough disk space for image huge on n2: "));
	assert_non_null(strstr(c->node[1].alarm, " needed, "));
	assert_non_null(strstr(c->node[1].alarm, "pxectl image gc"));
	delete_image(c, "huge");
	run_until(c, second_has_room, c);
	assert_int_equal(c->node[1].alarms, 2);
	assert_string_equal(
		c->node[1].alarm, "there is enough disk space again for image huge on n2");
}

/* What no version names goes; what a version or a push names stays. Pins are an hour: the intake of
 * the push must be another node's. */
static void test_what_nobody_names_is_removed(void **state)
{
	struct cluster *c = *state;
	struct push gone, kept, begun;
	uint8_t stray[32];

	pair_puller_start(&c->node[0], 50);
	pair_puller_start(&c->node[1], 0);
	push_make(&gone, c, &c->node[1], "gone", 1);
	push_make(&kept, c, &c->node[1], "kept", 2);
	push_make(&begun, c, &c->node[0], "begun", 3);
	push_all(&gone);
	push_all(&kept);
	run_until(c, push_is_published, &gone);
	run_until(c, push_is_published, &kept);
	assert_int_equal(push_begin(&begun), 0);
	push_file(&begun, 0);
	fixture_blob(c->node[0].f->blobs, "stray", 5, stray);
	delete_image(c, "gone");
	run_until(c, removed_three, c);
	assert_false(blob_exists(c->node[0].f->blobs, stray, NULL));
	assert_false(blob_exists(c->node[0].f->blobs, gone.sha256[0], NULL));
	assert_false(blob_exists(c->node[0].f->blobs, gone.sha256[1], NULL));
	assert_true(blob_exists(c->node[0].f->blobs, begun.sha256[0], NULL));
	for (size_t i = 0; i < 3; i++) {
		assert_true(blob_exists(
			c->node[0].f->blobs, kept.sha256[i], NULL)); /* the empty file is shared */
	}
	push_fini(&gone);
	push_fini(&kept);
	push_fini(&begun);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_a_damaged_store_heals, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(
			test_verifying_finds_damage_and_heals, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(
			test_a_blob_that_could_not_be_sent_is_read_and_fetched_anew, pair_setup,
			pair_teardown),
		cmocka_unit_test_setup_teardown(
			test_rot_is_found_by_reading_again, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(
			test_an_absent_holder_is_waited_for, pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(
			test_an_image_without_room_is_told_of_once_and_when_that_is_over,
			pair_setup, pair_teardown),
		cmocka_unit_test_setup_teardown(
			test_what_nobody_names_is_removed, pair_setup, pair_teardown),
	};
	int failed;

	curl_global_init(CURL_GLOBAL_DEFAULT);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	curl_global_cleanup();
	return failed;
}
