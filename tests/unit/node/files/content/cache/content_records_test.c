/* A cached record is shared until it changes, and is never older than the disk. */
#include "node/files/content/cache/content_records.h"
#include "tests/unit/node/files/content/content_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void put_clock(struct fixture *f, const char *key, uint64_t revision)
{
	Pxe__Clock clock = PXE__CLOCK__INIT;

	clock.revision = revision;
	fixture_put_key(f, (const uint8_t *)key, strlen(key), &clock.base);
	fixture_sync(f);
}

static struct content_record *get_clock(struct content_records *records, const char *key)
{
	return content_records_get(
		records, &pxe__clock__descriptor, (const uint8_t *)key, strlen(key));
}

static uint64_t revision_of(const struct content_record *record)
{
	return ((const Pxe__Clock *)content_record_message(record))->revision;
}

/* 0: the key is absent. */
static void expect_clock(struct content_records *records, const char *key, uint64_t revision)
{
	for (unsigned i = 0; i < 2; i++) {
		struct content_record *record = get_clock(records, key);

		assert_int_equal(record != NULL ? revision_of(record) : 0, revision);
		content_record_release(record);
	}
}

static void test_each_change_is_seen_at_once(void **state)
{
	(void)state;
	for (uint32_t format = KV_FORMAT_1; format <= KV_FORMAT_3; format++) {
		struct fixture *f = fixture_open(1);
		struct content_records *records = content_records_new(f->kv, CONTENT_RECORDS_BYTES);

		kv_set_format(f->kv, format);
		expect_clock(records, "a", 0);
		for (uint64_t revision = 1; revision < 5; revision++) {
			put_clock(f, "a", revision);
			expect_clock(records, "a", revision);
		}
		kv_state_remove(f->kv, (const uint8_t *)"a", 1);
		fixture_sync(f);
		expect_clock(records, "a", 0);
		put_clock(f, "a", 4);
		expect_clock(records, "a", 4);
		kv_state_clear(f->kv);
		fixture_sync(f);
		expect_clock(records, "a", 0);
		content_records_free(records);
		fixture_close(f);
	}
}

static void test_a_copy_outlasts_other_writes_and_its_share_outlasts_the_cache(void **state)
{
	(void)state;
	struct fixture *f = fixture_open(1);
	struct content_records *records = content_records_new(f->kv, 2000);

	kv_set_format(f->kv, KV_FORMAT_3);
	put_clock(f, "a", 1);
	struct content_record *first = get_clock(records, "a");

	put_clock(f, "b", 2);
	struct content_record *same = get_clock(records, "a");

	for (char key[] = "b"; key[0] < 'z'; key[0]++)
		content_record_release(get_clock(records, key));
	struct content_record *reread = get_clock(records, "a");

	assert_ptr_equal(same, first);
	assert_ptr_not_equal(reread, first);
	content_records_free(records);
	assert_int_equal(revision_of(first), 1);
	content_record_release(first);
	content_record_release(same);
	content_record_release(reread);
	fixture_close(f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_change_is_seen_at_once),
		cmocka_unit_test(
			test_a_copy_outlasts_other_writes_and_its_share_outlasts_the_cache),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
