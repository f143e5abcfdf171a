/* Values of first_boot that cannot run are recognised, and ordinary scripts are left alone. */
#include "proto/rule/variable/first_boot.h"

#include "proto/base/array.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_file_names_and_other_formats_have_a_flaw(void **state)
{
	static const char *const values[] = {"./setup.sh", "setup.sh\r\n", "scripts/setup",
		"~/setup", "/root/setup.sh", "@setup", "sudo bash setup.sh --all",
		"$(cat setup.sh)", "https://example.org/setup?a=b",
		"#cloud-config\npackages: [chrony]", "\xef\xbb\xbf\n#cloud-config\r\n{}",
		"---\n- hosts: all", "{\"ignition\": {}}", "#!/bin/sh set -e date",
		"#!/bin/sh\\ndate", "#!bash\ndate", " ", "a=(1 2)",
		"#!/usr/bin/env bash\nif true; then"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(values); i++)
		if (!first_boot_flaw(values[i], NULL))
			fail_msg("accepted: %s", values[i]);
}

static void test_scripts_and_switches_have_none(void **state)
{
	static const char *const values[] = {"", "yes", "no", "none", "reboot", "sh",
		"date>>/etc/installed", "exec /root/setup.sh", "/usr/local/sbin/setup.sh",
		"cd /srv && ./setup.sh", "curl https://example.org/setup.sh | sh",
		"PATH=/srv/bin setup", "sh -c date", "{ date; } >/etc/installed",
		"#! /usr/bin/env python3\r\nprint(1)", "# comment\n\ndate"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(values); i++)
		if (first_boot_flaw(values[i], NULL))
			fail_msg("rejected: %s", values[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_file_names_and_other_formats_have_a_flaw),
		cmocka_unit_test(test_scripts_and_switches_have_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
