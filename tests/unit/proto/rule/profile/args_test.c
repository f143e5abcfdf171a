/* Which kernel arguments each boot program hands over as they are written. */
#include "proto/rule/profile/args.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define CANNOT(program, what) "kernel arguments contain " what ", which " program " cannot pass on"
#define X40                   "#234567890123456789012345678901234567890"

static void test_arguments(void **state)
{
	static const struct {
		enum args_program program;
		const char *args, *error; /* NULL: they are handed over */
	} cases[] = {
		{ARGS_IPXE, "", NULL},
		{ARGS_IPXE, "  a;b a&&b a||b a#b ;; & |  ", NULL},
		{ARGS_IPXE, "\\ ' \" $", NULL},
		{ARGS_IPXE, "a ; b", CANNOT("iPXE", "';'")},
		{ARGS_IPXE, "a &&", CANNOT("iPXE", "'&&'")},
		{ARGS_IPXE, "|| a", CANNOT("iPXE", "'||'")},
		{ARGS_IPXE, "a #b c", CANNOT("iPXE", "'#b'")},
		{ARGS_IPXE, X40, CANNOT("iPXE", "'" X40 "'")},
		{ARGS_IPXE, X40 "1", CANNOT("iPXE", "'" X40 "'")}, /* a longer word is cut */
		{ARGS_GRUB, "a=\"b c\" ; # $", NULL},
		{ARGS_GRUB, "a\\b", CANNOT("GRUB", "a backslash")},
		{ARGS_GRUB, "a='b'", CANNOT("GRUB", "a single quote")},
		{ARGS_GRUB, "a=\"b", "a double quote in the kernel arguments is not closed"},
		{ARGS_PXELINUX, "\\ ' \" $ ; #", NULL},
		{ARGS_UBOOT, "a=\"b ; #", NULL},
		{ARGS_UBOOT, "a=$b", CANNOT("U-Boot", "a dollar sign")},
		{ARGS_UBOOT, "a\\b", CANNOT("U-Boot", "a backslash")},
		{ARGS_UBOOT, "a='b'", CANNOT("U-Boot", "a single quote")},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char error[120] = "";
		assert_int_equal(args_check(cases[i].program, cases[i].args, error, sizeof error),
			cases[i].error == NULL);
		assert_string_equal(error, cases[i].error != NULL ? cases[i].error : "");
	}
}

static void test_the_program_of_a_chain(void **state)
{
	(void)state;
	assert_int_equal(args_program_of(PXE__CHAIN__CHAIN_DEFAULT), ARGS_IPXE);
	assert_int_equal(args_program_of(PXE__CHAIN__CHAIN_IPXE), ARGS_IPXE);
	assert_int_equal(args_program_of(PXE__CHAIN__CHAIN_GRUB), ARGS_GRUB);
	assert_int_equal(args_program_of(PXE__CHAIN__CHAIN_SHIM), ARGS_GRUB);
	assert_int_equal(args_program_of(PXE__CHAIN__CHAIN_PXELINUX), ARGS_PXELINUX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_arguments),
		cmocka_unit_test(test_the_program_of_a_chain),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
