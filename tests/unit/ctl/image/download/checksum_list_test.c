/* Lists of checksums in the forms that publishers use, and the choice of a file's entry. */
#include "ctl/image/download/checksum.h"

#include "proto/base/array.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* The checksums of "abc", from FIPS 180-4. */
#define ABC_256 "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define ABC_512                                                                                    \
	"ddaf35a193617abacc417349ae20413112e6fa4e89a97ea20a9eeee64b55d39a"                         \
	"2192992a274fc1a836ba3c23a3feebbd454d4423643ce80e2a9ac94fa54ca49f"
#define UPPER_256 "BA7816BF8F01CFEA414140DE5DAE2223B00361A396177A9CB410FF61F20015AD"
#define MD5       "900150983cd24fb0d6963f7d28e17f72"
#define OTHER     MD5 MD5

static void both_algorithms_give_the_standard_results(void **state)
{
	(void)state;
	assert_string_equal(checksum_of_data(CHECKSUM_SHA256, "abc", 3).hex, ABC_256);
	assert_string_equal(checksum_of_data(CHECKSUM_SHA512, "abc", 3).hex, ABC_512);
}

static void each_published_form_gives_its_entry(void **state)
{
	static const struct {
		const char *text, *name, *hex;
	} forms[] = {
		{ABC_256 "  a.iso\n", "a.iso", ABC_256},
		{ABC_512 " *a b.iso", "a b.iso", ABC_512},
		{UPPER_256 "\t./netboot/a.iso \r\n", "netboot/a.iso", ABC_256},
		{ABC_256 "  2024 a.iso", "2024 a.iso", ABC_256},
		{"\\" ABC_256 "  a\\\\b", "a\\b", ABC_256},
		{"# a.iso: 3 bytes\nSHA256 (a (1).iso) = " ABC_256, "a (1).iso", ABC_256},
		{"SHA2-512(a.iso)= " ABC_512, "a.iso", ABC_512},
		{"MD5 (a.iso) = " MD5 "\nSHA3-256 (a.iso) = " OTHER "\nSHA256 (a.iso) = " ABC_256,
			"a.iso", ABC_256},
		{"-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n" ABC_256 "  a.iso\n"
		 "-----BEGIN PGP SIGNATURE-----\n",
			"a.iso", ABC_256},
		{"MD5Sum:\n " MD5 " 3 main/a\nSHA256:\n " ABC_256 "     3 main/a\n", "main/a",
			ABC_256},
		{"# BLAKE2B HASH\n" OTHER OTHER "  a.iso\n# SHA512 HASH\n" ABC_512 "  a.iso\n",
			"a.iso", ABC_512},
		{ABC_256, "", ABC_256},
		{ABC_256 "  -", "", ABC_256},
		{"sha256:" ABC_256, "", ABC_256},
		{"SHA-512: " ABC_512, "", ABC_512},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(forms); i++) {
		struct checksum_list list = checksum_list_parse(forms[i].text);

		if (list.count != 1)
			fail_msg("%zu entries in '%s'", list.count, forms[i].text);
		assert_string_equal(list.entries[0].name, forms[i].name);
		assert_string_equal(list.entries[0].checksum.hex, forms[i].hex);
		checksum_list_fini(&list);
	}
}

static void other_algorithms_and_lengths_give_no_entry(void **state)
{
	static const char *const texts[] = {
		MD5 "  a.iso", ABC_256 "0  a.iso", "sha512:" ABC_256, "BLAKE2b (a.iso) = " ABC_512};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
		struct checksum_list list = checksum_list_parse(texts[i]);

		assert_int_equal(list.count, 0);
		assert_int_equal(list.unsupported_line, 1);
		checksum_list_fini(&list);
	}
}

static void the_entry_with_the_longest_common_path_is_found(void **state)
{
	static const struct {
		const char *path;
		enum checksum_match match;
		unsigned line;
	} searches[] = {
		{"/images/netboot/mini.iso", CHECKSUM_FOUND, 2},
		{"netboot/gtk/mini.iso", CHECKSUM_FOUND, 1},
		{"/home/mini.iso", CHECKSUM_AMBIGUOUS, 1},
		{"/twice", CHECKSUM_FOUND, 4},
		{"conflict", CHECKSUM_AMBIGUOUS, 6},
		{"ini.iso", CHECKSUM_MISSING, 0},
		{"not-twice", CHECKSUM_MISSING, 0},
		{"", CHECKSUM_MISSING, 0},
	};
	struct checksum_list list = checksum_list_parse(
		OTHER "  ./netboot/gtk/mini.iso\n" ABC_256 "  ./netboot/mini.iso\n" ABC_512
		      "  twice\n" ABC_256 "  twice\n" ABC_256 " *twice\n" ABC_256
		      "  conflict\n" OTHER "  conflict\n");

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(searches); i++) {
		const struct checksum_entry *entry = NULL;

		assert_int_equal(
			checksum_list_find(&list, searches[i].path, &entry), searches[i].match);
		assert_int_equal(entry != NULL ? entry->line : 0, searches[i].line);
	}
	checksum_list_fini(&list);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_algorithms_give_the_standard_results),
		cmocka_unit_test(each_published_form_gives_its_entry),
		cmocka_unit_test(other_algorithms_and_lengths_give_no_entry),
		cmocka_unit_test(the_entry_with_the_longest_common_path_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
