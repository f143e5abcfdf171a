/* The hash table that grows bucket by bucket: every item is found while it does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "proto/base/hash_table.h"

#define ITEMS 5000u

struct item {
	uint32_t hash;
	bool is_in;
};

static uint32_t next_random(uint64_t *seed)
{
	*seed = *seed * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (uint32_t)(*seed >> 33);
}

static bool is_found(const struct hash_table *table, const struct item *item)
{
	const struct item *next;
	size_t cursor = 0;
	unsigned times = 0;
	while ((next = hash_table_next(table, item->hash, &cursor)) != NULL) {
		assert_int_equal(next->hash, item->hash);
		times += next == item;
	}
	assert_in_range(times, 0, 1);
	return times == 1;
}

static void check(const struct hash_table *table, const struct item *items)
{
	for (unsigned i = 0; i < ITEMS; i++)
		assert_int_equal(is_found(table, &items[i]), items[i].is_in);
}

/* `mask` makes hashes alike: long rows in a few buckets. */
static void come_and_go(uint64_t seed, uint32_t mask)
{
	static struct item items[ITEMS];
	struct hash_table table = {.count = 0};
	size_t count = 0;
	for (unsigned i = 0; i < ITEMS; i++)
		items[i] = (struct item){.hash = next_random(&seed) | mask};
	for (unsigned step = 0; step < 4 * ITEMS; step++) {
		struct item *item = &items[next_random(&seed) % ITEMS];
		if (item->is_in && next_random(&seed) % 3 == 0) {
			hash_table_remove(&table, item->hash, item);
			item->is_in = false;
			count--;
		} else if (!item->is_in) {
			hash_table_put(&table, item->hash, item);
			item->is_in = true;
			count++;
		}
		assert_int_equal(table.count, count);
		if (step % 499 == 0)
			check(&table, items);
	}
	check(&table, items);
	hash_table_fini(&table);
}

static void items_are_found_while_the_table_grows(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 3; seed++) {
		come_and_go(seed, 0);
		come_and_go(seed, 0x3f0);
	}
}

/* There are as many buckets as items. */
static void rows_stay_short(void **state)
{
	(void)state;
	static struct item items[ITEMS];
	struct hash_table table = {.count = 0};
	for (unsigned i = 0; i < ITEMS; i++) {
		items[i].hash = i * 0x9e3779b1u;
		hash_table_put(&table, items[i].hash, &items[i]);
		assert_int_equal(table.bucket_count, i + 1);
	}
	for (size_t i = 0; i < table.bucket_count; i++) {
		unsigned row = 0;
		for (uint32_t at = table.buckets[i]; at != 0; at = table.nodes[at - 1].next)
			row++;
		assert_in_range(row, 0, 4);
	}
	hash_table_fini(&table);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(items_are_found_while_the_table_grows),
		cmocka_unit_test(rows_stay_short),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
