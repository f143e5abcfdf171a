/* What a GRUB program can do, read from a real blob store. */
#include "node/files/content/cache/content_inspector.h"
#include "tests/unit/node/files/content/content_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const char network[] = "MZ\0blksize\0grub,5,Free Software Foundation,grub,2.12,https://";

static void test_the_version_and_the_tftp_module_are_found(void **state)
{
	static const char disc[] = "MZ\0tftp\0grub,4,Free Software Foundation,grub,2.06~rc1,";
	struct boot_grub_info info = boot_grub_info_of(network, sizeof network);

	(void)state;
	assert_true(info.major == 2 && info.minor == 12 && info.has_tftp);
	info = boot_grub_info_of(disc, sizeof disc);
	assert_true(info.major == 2 && info.minor == 6 && !info.has_tftp);
	info = boot_grub_info_of(network, sizeof network - sizeof "2,https://");
	assert_true(info.major == 2 && info.minor == 1);
	info = boot_grub_info_of("blksize", 7);
	assert_true(info.major == 0 && info.has_tftp);
}

static void test_a_file_is_unknown_until_it_is_here_and_is_then_read_once(void **state)
{
	struct fixture *f = fixture_open(1);
	struct boot_inspector *reader = content_inspector_new(f->blobs);
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageFile file = PXE__IMAGE_FILE__INIT, *files[] = {&file};
	uint8_t sha256[32], digest[32] = {7};
	struct boot_grub_info info = {0};
	char name[32];

	(void)state;
	fixture_sha(network, sizeof network, sha256);
	file.path = fixture_text("EFI/BOOT/GRUBX64.EFI");
	file.bytes = sizeof network;
	file.sha256 = (ProtobufCBinaryData){32, sha256};
	version.digest = (ProtobufCBinaryData){32, digest};
	version.files = files;
	version.n_files = 1;
	assert_true(reader->read_grub(reader->ctx, &version, "EFI/BOOT/grubx64.efi", &info) < 0);
	fixture_blob(f->blobs, network, sizeof network, sha256);
	assert_int_equal(
		reader->read_grub(reader->ctx, &version, "EFI/BOOT/grubx64.efi", &info), 1);
	assert_true(info.minor == 12 && info.has_tftp);

	fixture_damage(f, sha256, 4);
	assert_int_equal(
		reader->read_grub(reader->ctx, &version, "EFI/BOOT/grubx64.efi", &info), 1);
	assert_true(info.has_tftp);
	for (unsigned i = 0; i < 300; i++) { /* evicts it */
		snprintf(name, sizeof name, "%u/grubx64.efi", i);
		assert_int_equal(reader->read_grub(reader->ctx, &version, name, &info), 0);
	}
	assert_true(reader->read_grub(reader->ctx, &version, "EFI/BOOT/grubx64.efi", &info) < 0);
	content_inspector_free(reader);
	fixture_close(f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_version_and_the_tftp_module_are_found),
		cmocka_unit_test(test_a_file_is_unknown_until_it_is_here_and_is_then_read_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
