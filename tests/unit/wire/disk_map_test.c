#include "proto/wire/disk_map.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const char stored[] = "pxecluster-disk-1 2097664\n900 18446744073709551615\n17 0\n";

static bool decodes(const char *text, size_t bytes)
{
	char *copy = mem_dup(text, bytes);
	struct disk_map map;
	bool is_valid = disk_map_decode(copy, &map);

	free(copy);
	if (is_valid) {
		copy = disk_map_encode(&map);
		assert_string_equal(copy, text);
		free(copy);
	}
	free(map.chunks);
	return is_valid;
}

static void test_only_a_complete_map_is_accepted(void **state)
{
	(void)state;
	for (size_t bytes = 0; bytes < sizeof stored; bytes++)
		assert_int_equal(decodes(stored, bytes), bytes == strlen(stored));
}

static void test_a_frame_must_fit_its_buffer(void **state)
{
	static const char text[] = "pxecluster-disk-1 2097152\n2113537 1\n";

	(void)state;
	assert_false(decodes(text, strlen(text)));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_a_complete_map_is_accepted),
		cmocka_unit_test(test_a_frame_must_fit_its_buffer),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
