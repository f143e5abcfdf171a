/* A state in one block: nodes of all versions send it to each other, so its bytes are fixed. */
#include "store/kv/kv_records.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static const uint8_t long_value[300] = {7};

static void put_two(struct kv_records *records)
{
	const struct kv_record first = {.key = (const uint8_t *)"ab", .key_bytes = 2};
	const struct kv_record second = {.key = (const uint8_t *)"c",
		.key_bytes = 1,
		.value = long_value,
		.value_bytes = sizeof long_value};

	assert_int_equal(kv_records_put(records, &first), 0);
	assert_int_equal(kv_records_put(records, &second), 0);
}

static void keys_and_values_stand_behind_their_lengths(void **state)
{
	static const uint8_t begins[] = {2, 'a', 'b', 0, 1, 'c', 0xac, 0x02, 7};
	struct kv_records records = {0};
	struct kv_record record;
	size_t cursor = 0;

	(void)state;
	put_two(&records);
	assert_memory_equal(records.block, begins, sizeof begins);
	assert_true(kv_records_next(&records, &cursor, &record));
	assert_int_equal(record.key_bytes, 2);
	assert_int_equal(record.value_bytes, 0);
	assert_true(kv_records_next(&records, &cursor, &record));
	assert_int_equal(record.key[0], 'c');
	assert_int_equal(record.value_bytes, sizeof long_value);
	assert_memory_equal(record.value, long_value, sizeof long_value);
	assert_false(kv_records_next(&records, &cursor, &record));
	assert_int_equal(cursor, records.used_bytes);
	kv_records_fini(&records);
}

static void a_block_that_ends_within_a_record_is_not_read_to_its_end(void **state)
{
	enum { FIRST_BYTES = 4 };
	struct kv_records whole = {0}, part = {0};
	struct kv_record record;

	(void)state;
	put_two(&whole);
	for (size_t bytes = 0; bytes < whole.used_bytes; bytes++) {
		size_t cursor = 0;

		while (kv_records_next(&part, &cursor, &record))
			;
		assert_int_equal(cursor, bytes < FIRST_BYTES ? 0 : FIRST_BYTES);
		assert_int_equal(kv_records_append(&part, whole.block + bytes, 1), 0);
	}
	kv_records_fini(&whole);
	kv_records_fini(&part);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keys_and_values_stand_behind_their_lengths),
		cmocka_unit_test(a_block_that_ends_within_a_record_is_not_read_to_its_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
