/* What paths of a root file system mean: what is left out, which files are kernels, which names are
 * none. */
#include "ctl/image/root/root_path.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void test_what_is_made_at_each_boot_is_left_out(void **state)
{
	static const struct {
		const char *path;
		bool is_folder;
		enum root_fate fate;
	} cases[] = {
		{"proc", true, ROOT_KEPT},
		{"proc/1", true, ROOT_LEFT_OUT},
		{"processes/1", true, ROOT_KEPT},
		{"dev/null", false, ROOT_LEFT_OUT},
		{"srv/dev/null", false, ROOT_KEPT},
		{"boot", true, ROOT_KEPT},
		{"boot/grub/grub.cfg", false, ROOT_LEFT_OUT},
		{"var/cache/apt/archives", true, ROOT_KEPT},
		{"var/cache/apt/archives/a.deb", false, ROOT_LEFT_OUT},
		{"var/cache/man/index.db", false, ROOT_KEPT},
		{"etc/machine-id", false, ROOT_LEFT_OUT},
		{"etc/ssh/ssh_host_ed25519_key", false, ROOT_SECRET},
		{"etc/ssh/ssh_host_ed25519_key.pub", false, ROOT_LEFT_OUT},
		{"etc/ssh/sshd_config", false, ROOT_KEPT},
		{".dockerenv", false, ROOT_LEFT_OUT},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		assert_int_equal(root_path_fate(cases[i].path, cases[i].is_folder), cases[i].fate);
	assert_true(root_path_is_void("proc"));
	assert_false(root_path_is_void("boot")); /* kernels are there */
}

static void test_kernels_are_known_by_the_names_of_distributions(void **state)
{
	static const struct {
		const char *path, *version;
		enum root_part part;
	} cases[] = {
		{"boot/vmlinuz-6.1.0-30-amd64", "6.1.0-30-amd64", ROOT_KERNEL},
		{"boot/initrd.img-6.1.0-30-amd64", "6.1.0-30-amd64", ROOT_INITRD},
		{"boot/initramfs-5.14.0.el9.x86_64.img", "5.14.0.el9.x86_64", ROOT_INITRD},
		{"usr/lib/modules/5.14.0.el9.x86_64/vmlinuz", "5.14.0.el9.x86_64", ROOT_KERNEL},
		{"lib/modules/5.14.0.el9.x86_64/config", "5.14.0.el9.x86_64", ROOT_CONFIG},
	};
	static const char *const others[] = {"boot/vmlinuz", "boot/vmlinuz-", "vmlinuz-6.1",
		"usr/lib/modules/6.1/kernel/config", "boot/efi/vmlinuz-6.1"};
	char version[ROOT_VERSION_BYTES], huge[2 * ROOT_VERSION_BYTES];
	enum root_part part;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_true(root_path_part(cases[i].path, &part, version));
		assert_int_equal(part, cases[i].part);
		assert_string_equal(version, cases[i].version);
	}
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		assert_false(root_path_part(others[i], &part, version));
	memset(huge, '1', sizeof huge);
	memcpy(huge, "boot/vmlinuz-", 13);
	huge[sizeof huge - 1] = '\0';
	assert_false(root_path_part(huge, &part, version));
}

static void test_names_lose_what_does_not_matter_and_may_not_lead_out(void **state)
{
	static const char *const cases[][2] = {{"./", ""}, {".", ""}, {"/", ""}, {"./etc/", "etc"},
		{"/etc//ssh/./x", "etc/ssh/x"}, {"a..b/...", "a..b/..."}, {"a\\b", "a\\b"}};
	static const char *const bad[] = {"..", "../x", "a/../b", "a/..", "/.."};
	char path[16];

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_true(root_path_plain(cases[i][0], path, sizeof path));
		assert_string_equal(path, cases[i][1]);
	}
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		assert_false(root_path_plain(bad[i], path, sizeof path));
	assert_true(root_path_plain("123456789012345", path, sizeof path));
	assert_false(root_path_plain("1234567890123456", path, sizeof path));
	assert_false(root_path_plain("12345678/9012345678", path, sizeof path));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_what_is_made_at_each_boot_is_left_out),
		cmocka_unit_test(test_kernels_are_known_by_the_names_of_distributions),
		cmocka_unit_test(test_names_lose_what_does_not_matter_and_may_not_lead_out),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
