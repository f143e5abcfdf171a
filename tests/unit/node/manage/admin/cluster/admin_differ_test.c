/* Which settings a change changes. */
#include "node/manage/admin/server/admin_impl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void expect(const Pxe__Subnet *a, const Pxe__Subnet *b, const char *wanted)
{
	char text[40];

	admin_differ(&a->base, &b->base, text, sizeof text);
	assert_string_equal(text, wanted);
	admin_differ(&b->base, &a->base, text, sizeof text);
	assert_string_equal(text, wanted);
}

static void test_settings_that_differ_are_named_as_people_type_them(void **state)
{
	Pxe__Subnet a = PXE__SUBNET__INIT, b = PXE__SUBNET__INIT;
	uint8_t dns[2][4] = {{10, 20, 0, 2}, {10, 20, 0, 3}};
	ProtobufCBinaryData list[2] = {{4, dns[0]}, {4, dns[1]}};

	(void)state;
	a.name = b.name = (char[]){"lab"};
	a.domain = b.domain = (char[]){"lab.example"};
	expect(&a, &b, "");
	b.lease_s = 3600;
	expect(&a, &b, "lease");
	a.dns_ip = b.dns_ip = list;
	a.n_dns_ip = 1;
	b.n_dns_ip = 2;
	expect(&a, &b, "dns, lease");
	b.domain = (char[]){"lab.example.org"};
	b.gateway_ip = list[0];
	b.profile = (char[]){"local"};
	b.shared_network = (char[]){"office"};
	b.lease_max_s = 7200;
	char text[24];
	admin_differ(&a.base, &b.base, text, sizeof text);
	assert_string_equal(text + strlen(text) - 5, ", ...");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_settings_that_differ_are_named_as_people_type_them),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
