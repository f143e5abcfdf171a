/* What of an image must be sent, as far as that can be known before it is hashed. */
#include "ctl/image/transfer/image_room.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Of one length, files may be one and the same; what the cluster holds may be among them. */
static void test_only_lengths_of_their_own_count(void **state)
{
	Pxe__ObjectList versions = PXE__OBJECT_LIST__INIT;
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT, *all[] = {&version, &version};
	Pxe__ImageFile kernel = PXE__IMAGE_FILE__INIT, disk = PXE__IMAGE_FILE__INIT,
		       *files[] = {&kernel, &disk};
	const struct image_file_at list[] = {{.bytes = 700}, {.bytes = 30}, {.bytes = 8000000000},
		{.bytes = 700}, {.bytes = 5000}};

	(void)state;
	assert_int_equal(image_room_needed(&versions, list, 5), 8000005730);
	kernel.bytes = 5000;
	disk.bytes = 8000000000;
	version.files = files;
	version.n_files = 2;
	versions.image_versions = all;
	versions.n_image_versions = 2;
	assert_int_equal(image_room_needed(&versions, list, 5), 730);
	assert_int_equal(image_room_needed(&versions, list, 0), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_lengths_of_their_own_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
