/* One path among the many of a version, looked up in the list on disk. */
#include "node/files/images/version_list.h"
#include "tests/unit/node/files/content/content_fixture.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define FILES 3000

/* Names of very different length, in the order of their bytes. */
static int name_of(unsigned number, char name[MANIFEST_PATH_MAX + 1])
{
	return snprintf(
		name, MANIFEST_PATH_MAX + 1, "d%04u/%0*u", number, (int)(number % 249) + 1, 7u);
}

static void make(struct fixture *f, Pxe__ImageVersion *version, uint8_t digest[32])
{
	char *text = malloc(FILES * MANIFEST_LINE_MAX), name[MANIFEST_PATH_MAX + 1];
	size_t used = 0;

	for (unsigned i = 0; i < FILES; i++) {
		(void)name_of(i, name);
		used += (size_t)sprintf(text + used, "%064u  %u  %s\n", i, i, name);
	}
	fixture_blob(f->blobs, text, used, digest);
	free(text);
	version->digest = (ProtobufCBinaryData){32, digest};
	version->list_files = FILES;
	version->list_bytes = used;
}

static void test_each_path_is_found_and_no_other(void **state)
{
	struct fixture *f = fixture_open(1);
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	char name[MANIFEST_PATH_MAX + 1];
	uint8_t digest[32];
	uint64_t size;

	(void)state;
	make(f, &version, digest);
	for (unsigned i = 0; i < FILES; i++) {
		int bytes = name_of(i, name);
		assert_int_equal(version_list_has(f->blobs, &version, name, &size), 1);
		assert_int_equal(size, i);
		name[bytes - 1]++;
		assert_int_equal(version_list_has(f->blobs, &version, name, &size), 0);
		name[bytes - 1] = '\0';
		assert_int_equal(version_list_has(f->blobs, &version, name, &size), 0);
	}
	assert_int_equal(version_list_has(f->blobs, &version, "", &size), 0);
	assert_int_equal(version_list_has(f->blobs, &version, "z", &size), 0);
	digest[0]++;
	assert_int_equal(version_list_has(f->blobs, &version, "z", &size), -ENOENT);
	fixture_close(f);
}

static void test_case_is_ignored_where_only_one_file_is_meant(void **state)
{
	static const char *const paths[] = {"B.B00", "BOOT/Linux", "BOOT/initrd.x", "Boot/initrd",
		"README", "b.b0", "boot/a", "readme"};
	static const struct {
		const char *path;
		int index;
	} asked[] = {{"b.b00", 0}, {"boot/linux", 1}, {"BOOT/INITRD", 3}, {"B.B0", 5},
		{"README", 4}, {"readme", 7}, {"ReadMe", -1}, {"boot", -1}, {"boot/linux2", -1}};
	struct fixture *f = fixture_open(1);
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	uint8_t digest[32];
	char text[1024];
	uint64_t size;

	(void)state;
	for (; version.list_files < sizeof paths / sizeof paths[0]; version.list_files++) {
		version.list_bytes +=
			(unsigned)sprintf(text + version.list_bytes, "%064u  %u  %s\n", 0u,
				(unsigned)version.list_files, paths[version.list_files]);
	}
	fixture_blob(f->blobs, text, version.list_bytes, digest);
	version.digest = (ProtobufCBinaryData){32, digest};
	for (size_t i = 0; i < sizeof asked / sizeof asked[0]; i++) {
		assert_int_equal(version_list_has(f->blobs, &version, asked[i].path, &size),
			asked[i].index >= 0);
		if (asked[i].index >= 0)
			assert_int_equal(size, asked[i].index);
	}
	fixture_close(f);
}

/* What is no list answers nothing, and is read anew. */
static void test_a_damaged_list_is_suspect(void **state)
{
	static const char text[] = "these are\nno lines of a list\n";
	struct fixture *f = fixture_open(1);
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	uint8_t digest[32], suspects[BLOB_SUSPECTS_MAX][32];
	uint64_t size;

	(void)state;
	fixture_blob(f->blobs, text, sizeof text - 1, digest);
	version.digest = (ProtobufCBinaryData){32, digest};
	version.list_files = 2;
	version.list_bytes = sizeof text - 1;
	assert_int_equal(version_list_has(f->blobs, &version, "lines", &size), -EIO);
	version.list_bytes++;
	assert_int_equal(version_list_has(f->blobs, &version, "lines", &size), -EIO);
	assert_int_equal(blob_take_suspects(f->blobs, suspects), 1);
	assert_memory_equal(suspects[0], digest, 32);
	fixture_close(f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_path_is_found_and_no_other),
		cmocka_unit_test(test_case_is_ignored_where_only_one_file_is_meant),
		cmocka_unit_test(test_a_damaged_list_is_suspect),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
