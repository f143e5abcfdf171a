/* Boot catalogues in a small image that the test builds. lab/images/test_isos.py has real ISOs. */
#include "proto/wire/dhcp/dhcp4_names.h"
#include "proto/wire/disk/el_torito.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum {
	BLOCK = 2048,
	SECTOR = 512,
	CATALOGUE = 19 * BLOCK,
	DEFAULT_ENTRY = CATALOGUE + 32,
	UEFI_ENTRY = CATALOGUE + 96,
	FAT = 21 * BLOCK,
	TABLE = FAT + SECTOR,
	ROOT = FAT + 2 * SECTOR,
	BOOT_DIRECTORY = ROOT + 2 * SECTOR,
	IMAGE_BYTES = FAT + 8 * SECTOR,
};

static uint8_t image[IMAGE_BYTES];
static unsigned read_count;

static bool on_read(void *ctx, uint64_t offset, void *ret_data, size_t bytes)
{
	(void)ctx;
	read_count++;
	if (offset + bytes > sizeof image)
		return false;
	memcpy(ret_data, image + offset, bytes);
	return true;
}

static struct el_torito read_image(void)
{
	read_count = 0;
	return el_torito_read(&(struct efi_fat_input){on_read, NULL});
}

#define PUT(offset, text) memcpy(image + (offset), text, sizeof(text) - 1)

/* A native BIOS entry, and a UEFI entry with BOOTX64.EFI in FAT12. */
static int make_image(void **state)
{
	(void)state;
	memset(image, 0, sizeof image);
	PUT((size_t)16 * BLOCK, "\1CD001\1");
	PUT((size_t)17 * BLOCK, "\0CD001\1EL TORITO SPECIFICATION");
	image[17 * BLOCK + 71] = CATALOGUE / BLOCK;
	image[CATALOGUE] = 1;
	PUT(CATALOGUE + 30, "\x55\xaa");
	PUT(DEFAULT_ENTRY, "\x88\0\0\0\0\0\4\0\x14");
	PUT(CATALOGUE + 64, "\x91\xef\1");
	PUT(UEFI_ENTRY, "\x88\0\0\0\0\0\1\0\x15");
	PUT(FAT + 11, "\0\2\1\1\0\1\x10\0\x08\0\xf8\1");
	PUT(ROOT, "EFI        \x10");
	image[ROOT + 26] = 2;
	PUT(ROOT + SECTOR, "BOOT       \x10");
	image[ROOT + SECTOR + 26] = 3;
	PUT(BOOT_DIRECTORY, "BOOTX64 EFI\x20");
	return 0;
}

static void expect(const char *wanted)
{
	struct el_torito disc = read_image();
	char text[EL_TORITO_TEXT_BYTES];

	assert_string_equal(el_torito_text(&disc, text), wanted);
}

static void test_the_entries_and_their_programs_name_the_firmware(void **state)
{
	struct el_torito disc = read_image();

	(void)state;
	assert_int_equal(disc.bios, EL_TORITO_BIOS_NATIVE);
	assert_int_equal(disc.end_bytes, IMAGE_BYTES);
	assert_true(el_torito_supports(&disc, DHCP4_ARCH_UEFI_EBC));
	assert_false(el_torito_supports(&disc, DHCP4_ARCH_UEFI_X86));
	expect("bios, uefi-x64");
	image[DEFAULT_ENTRY + 1] = 2;
	disc = read_image();
	assert_int_equal(disc.bios, EL_TORITO_BIOS_EMULATED);
	assert_int_equal(disc.end_bytes, 20 * BLOCK + 1440 * 1024);
	image[DEFAULT_ENTRY] = 0; /* not bootable */
	expect("uefi-x64");
	image[BOOT_DIRECTORY] = 0xe5; /* deleted */
	expect("");
	image[FAT + 13] = 0; /* not FAT */
	expect("uefi");
	image[CATALOGUE + 65] = 0; /* for a BIOS, which boots only the default entry */
	expect("");
}

static void test_a_file_that_is_no_iso_may_boot_unless_it_is_compressed(void **state)
{
	struct el_torito disc;

	(void)state;
	memset(image, 0, sizeof image);
	disc = read_image();
	assert_true(!disc.is_iso && el_torito_supports(&disc, DHCP4_ARCH_BIOS));
	PUT(0, "\3757zXZ");
	disc = read_image();
	assert_false(el_torito_supports(&disc, DHCP4_ARCH_BIOS));
}

static void test_a_directory_that_never_ends_is_left(void **state)
{
	(void)state;
	memset(image + BOOT_DIRECTORY + 32, 0xe5, SECTOR - 32);
	image[TABLE + 4] = 0x30; /* cluster 3 follows itself */
	expect("bios, uefi-x64");
	assert_in_range(read_count, 100, 200);
}

static void test_any_changed_byte_is_survived(void **state)
{
	static const uint8_t values[] = {0x00, 0x01, 0x0f, 0x80, 0x88, 0xff};

	(void)state;
	for (size_t at = CATALOGUE; at < BOOT_DIRECTORY + 64; at++) {
		uint8_t before = image[at];
		for (size_t i = 0; i < sizeof values; i++) {
			image[at] = values[i];
			assert_true(read_image().is_iso);
			assert_in_range(read_count, 3, 200);
		}
		image[at] = before;
	}
}

#define TEST(name) cmocka_unit_test_setup(name, make_image)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_the_entries_and_their_programs_name_the_firmware),
		TEST(test_a_file_that_is_no_iso_may_boot_unless_it_is_compressed),
		TEST(test_a_directory_that_never_ends_is_left),
		TEST(test_any_changed_byte_is_survived),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
