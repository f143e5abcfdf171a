#include "proto/wire/disk/disk_map.h"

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

/* The size that a first sector with this one entry asks for, after `text` was put at `offset`. */
static uint64_t table_bytes(uint8_t type, uint8_t start, size_t offset, const char *text)
{
	uint8_t head[8192] = {
		[446] = 0x80, [450] = type, [454] = start, [458] = 100, [510] = 0x55, 0xaa};
	uint64_t bytes;

	for (size_t i = 0; text[i] != '\0'; i++)
		head[offset + i] = (uint8_t)text[i];
	unsigned sector_bytes = disk_map_geometry(head, &bytes);
	assert_int_equal(sector_bytes, bytes > 0 ? 512 : 0);
	return bytes;
}

static void test_the_boot_sector_of_a_file_system_is_no_partition_table(void **state)
{
	(void)state;
	assert_int_equal(table_bytes(0x83, 1, 0, ""), 101 * 512);
	assert_int_equal(table_bytes(0x83, 1, 474, "Boot error\r\n"), 0);
	assert_int_equal(table_bytes(0x06, 0, 54, "FAT16"), 0);
	assert_int_equal(table_bytes(0x0c, 0, 82, "FAT32"), 0);
	assert_int_equal(table_bytes(0xee, 1, 0, ""), 0); /* the GPT is missing */
	/* GRUB keeps the parameters of a former file system, and a hybrid ISO begins at sector 0. */
	assert_int_equal(table_bytes(0x83, 1, 54, "FAT16"), 101 * 512);
	assert_int_equal(table_bytes(0x17, 0, 0, ""), 100 * 512);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_a_complete_map_is_accepted),
		cmocka_unit_test(test_a_frame_must_fit_its_buffer),
		cmocka_unit_test(test_the_boot_sector_of_a_file_system_is_no_partition_table),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
