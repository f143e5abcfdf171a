/* Which settings a change changes. */
#include "node/manage/admin/server/admin_impl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void expect(const Pxe__Subnet *a, const Pxe__Subnet *b, uint32_t level, const char *wanted)
{
	char text[40];

	admin_differ(&a->base, &b->base, level, text, sizeof text);
	assert_string_equal(text, wanted);
	admin_differ(&b->base, &a->base, level, text, sizeof text);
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
	expect(&a, &b, 2, "");
	b.lease_s = 3600;
	expect(&a, &b, 2, "lease");
	a.dns_ip = b.dns_ip = list;
	a.n_dns_ip = 1;
	b.n_dns_ip = 2;
	expect(&a, &b, 2, "dns, lease");
	b.domain = (char[]){"lab.example.org"};
	b.gateway_ip = list[0];
	b.profile = (char[]){"local"};
	b.shared_network = (char[]){"office"};
	b.lease_max_s = 7200;
	char text[24];
	admin_differ(&a.base, &b.base, 2, text, sizeof text);
	assert_string_equal(text + strlen(text) - 5, ", ...");
}

/* A writer of level 1 says nothing of what it does not know: that stays. */
static void test_what_the_writer_does_not_know_is_not_named(void **state)
{
	Pxe__Subnet a = PXE__SUBNET__INIT, b = PXE__SUBNET__INIT;

	(void)state;
	a.renew_s = 60;
	b.lease_s = 60;
	expect(&a, &b, 2, "lease, renew");
	expect(&a, &b, 1, "lease");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_settings_that_differ_are_named_as_people_type_them),
		cmocka_unit_test(test_what_the_writer_does_not_know_is_not_named),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
