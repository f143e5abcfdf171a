/* What the audit may keep of a value. */
#include "node/manage/admin/server/admin_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void expect(const char *key, const char *value, const char *kept)
{
	char text[ADMIN_VALUE_BYTES];

	assert_string_equal(admin_value_public(key, value, text), kept != NULL ? kept : value);
}

static void ordinary_values_are_kept(void **state)
{
	(void)state;
	expect("bmc", "redfish://10.0.9.7/Blade2", NULL);
	expect("uuid", "4c4c4544-0051-3510-8052-b4c04f4d3132", NULL);
	expect("vars.disk", "/dev/nvme0n1", NULL);
	expect("vars.keyboard", "de", NULL);
	expect("vars.mirror", "http://mirror.example:8080/debian", NULL);
	expect("options.ntp-servers", "10.0.0.2, 10.0.0.3", NULL);
	expect("args", "console=ttyS0 keymap=us url={{base_url}}/t/{{mac}}/preseed.cfg", NULL);
	expect("vars.password", "", "");
}

static void a_secret_is_known_by_its_name_or_its_form(void **state)
{
	static const char *const names[] = {"vars.root_password_hash", "vars.ssh_key",
		"vars.ApiToken", "vars.BMC_PW", "vars.adminpw", "vars.wifi_psk",
		"vars.registration_code"};
	static const char *const values[] = {"$6$abc$def", "$y$j9T$abc$def",
		"http://ann:hunter2@proxy.example:3128",
		"-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl\n",
		"https://example.org/config?token=hunter2", "eyJhbGciOi.eyJzdWIi.c2ln",
		"https://hooks.example/services/T0/B0/abcdefghijklmnopqrstuvwx",
		"https://example.org/config?t=hunter2", "xy-a1b2c3d4e5f6g7h8i9j0",
		"0f343b0931126a20f133d67c2b018a3b"};

	(void)state;
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		expect(names[i], "hunter2", ADMIN_SECRET);
	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++)
		expect("vars.x", values[i], ADMIN_SECRET);
	expect("options.ipxe", "bf:03:61:62:63", ADMIN_SECRET);
	expect("nbp.ipxe", "http://ann:hunter2@boot.example/menu.ipxe", ADMIN_SECRET);
}

static void kernel_arguments_lose_only_their_secrets(void **state)
{
	(void)state;
	expect("args", "quiet k3s.token=hunter2 ro", "quiet k3s.token=(secret) ro");
	expect("args+", "netroot=iscsi:ann:hunter2@10.0.0.9::::iqn ro", "netroot=(secret) ro");
	expect("args", "ro rootpw=\"two words\" quiet", "ro rootpw=(secret)");
	expect("args", "inst.ks=http://example.org/ks?t=hunter2 ro", "inst.ks=(secret) ro");
	expect("args", "ro http://ann:hunter2=x@example.org/", "ro (secret)");
	expect("args", "ro --password hunter2", "ro (secret)");
}

static void of_scripts_and_long_texts_only_the_size_is_kept(void **state)
{
	char text[2001] = "";

	(void)state;
	expect("script", "#!ipxe\nshell\n", "(13 bytes)");
	expect("templates.user-data", "{text: hunter2}", "(15 bytes)");
	expect("vars.motd", "two\nlines", "(9 bytes)");
	memset(text, 'x', sizeof text - 1);
	expect("args", text, "(2000 bytes)");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ordinary_values_are_kept),
		cmocka_unit_test(a_secret_is_known_by_its_name_or_its_form),
		cmocka_unit_test(kernel_arguments_lose_only_their_secrets),
		cmocka_unit_test(of_scripts_and_long_texts_only_the_size_is_kept),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
