/* What a server of before is told, as a site file that says the same: boots by asking, groups in the order
 * in which they override each other. */
#include "ctl/import/source/old.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const struct import_at line = {"old", 7};
static const struct old_field vendor_class = {60, 0}, user_class = {77, 0}, arch = {93, 0};

/* Every level stronger than the one before, as dhcpd has it. */
static const struct old_rules dhcpd = {
	.of_options = {0, 1, 2, 3, 4, 5, 6},
	.of_boot = {0, 1, 2, 3, 4, 5, 6},
	.first_class_wins = true,
};
/* Subnets and pools before classes, as Kea has it for options. */
static const struct old_rules kea = {
	.of_options = {0, 2, 3, 4, 1, 5, 6},
	.of_boot = {0, 1, 2, 3, 4, 5, 6},
	.first_class_wins = true,
};

static struct old *begin(const struct old_rules *rules)
{
	struct old *old = old_new(import_new(), "test", rules);
	struct old_scope *subnet = old_scope(old, OLD_SUBNET, "lab", line, NULL);

	subnet->network = 10u << 24;
	subnet->prefix = 24;
	return old;
}

static struct old_scope *class_of(struct old *old, const char *name, struct old_cond *when)
{
	struct old_scope *class = old_scope(old, OLD_CLASS, name, line, NULL);

	class->when = when;
	return class;
}

static struct old_cond *begins(struct old *old, struct old_field field, const char *text)
{
	return old_is(old, field, 0, text, strlen(text), true);
}

static void say_ntp(struct old *old, struct old_scope *scope, uint8_t last)
{
	const struct import_option option = {.code = 42};
	struct import_bytes *bytes = import_alloc(old->im, sizeof *bytes);

	bytes->size = 4;
	memcpy(bytes->data, (const uint8_t[]){10, 0, 0, last}, 4);
	old_say_option(old, scope, line, NULL, &option, bytes);
}

/* The site file; frees all. */
static char *end(struct old *old)
{
	struct import *im = old->im;
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	old_site(old);
	yaml_write(import_root(im), out);
	fclose(out);
	import_free(im);
	return text;
}

static void expect(char *text, const char *part)
{
	if (strstr(text, part) == NULL)
		print_error("%s\nis not in\n%s", part, text);
	assert_non_null(strstr(text, part));
}

static char *import_two_stages(const char *tftp_root)
{
	struct old *old = begin(&dhcpd);

	old->tftp_root = tftp_root;
	old_say_text(old, class_of(old, "ipxe", begins(old, user_class, "iPXE")), line, NULL,
		OLD_BOOT_FILE, "http://10.0.0.1/menu.ipxe");
	old_say_text(old, class_of(old, "uefi", begins(old, vendor_class, "PXEClient:Arch:00007")),
		line, NULL, OLD_BOOT_FILE, "ipxe.efi");
	old_say_text(old, class_of(old, "bios", begins(old, vendor_class, "PXEClient:Arch:00000")),
		line, NULL, OLD_BOOT_FILE, "undionly.kpxe");
	char *text = end(old);

	expect(text, "    bios: boot-menu.ipxe-2\n    uefi-x64: boot-menu.ipxe-2\n");
	expect(text, "groups: []\n");
	expect(text,
		"- name: boot-menu.ipxe\n    nbp:\n      ipxe: \"http://10.0.0.1/menu.ipxe\"\n");
	return text;
}

static void roms_get_ipxe_and_ipxe_its_script(void **state)
{
	char *text = import_two_stages("/");

	(void)state;
	expect(text,
		"    image: tftp\n    nbp:\n      bios: undionly.kpxe\n      uefi-x64: ipxe.efi\n"
		"      ipxe: \"http://10.0.0.1/menu.ipxe\"\n");
	assert_null(strstr(text, "script:"));
	free(text);
	text = import_two_stages(NULL);
	expect(text,
		"- name: boot-menu.ipxe-2\n    script: \"#!ipxe\\nchain http://10.0.0.1/menu.ipxe\\n\"\n");
	assert_null(strstr(text, "image"));
	free(text);
}

static void programs_by_architecture_are_one_profile(void **state)
{
	struct old *old = begin(&dhcpd);
	char *text;

	(void)state;
	old_say_text(old, old->global, line, old_is(old, arch, 0, "\0\7", 2, false), OLD_BOOT_FILE,
		"grubx64.efi");
	old_say_text(old, old->global, line, old_not(old, old_is(old, arch, 0, "\0\7", 2, false)),
		OLD_BOOT_FILE, "pxelinux.0");
	text = end(old);
	expect(text, "  boot: boot-pxelinux.0\n");
	expect(text,
		"    nbp:\n      any: pxelinux.0\n      uefi-x64: grubx64.efi\n      uefi-x64-http: pxelinux.0\n");
	free(text);
}

/* Later groups override earlier ones. */
static void the_class_that_wins_comes_last(void **state)
{
	struct old *old = begin(&dhcpd);
	char *text;

	(void)state;
	say_ntp(old, class_of(old, "a", begins(old, vendor_class, "Acme")), 1);
	say_ntp(old, class_of(old, "b", begins(old, vendor_class, "Ac")), 2);
	text = end(old);
	expect(text, "  - name: b\n    match:\n      vendor_class: [\"Ac*\"]\n");
	assert_true(strstr(text, "- name: b") < strstr(text, "- name: a"));
	free(text);
}

static struct old_scope *subnet_of(struct old *old, unsigned number)
{
	struct old_scope *subnet = old_scope(old, OLD_SUBNET, "", line, NULL);

	subnet->network = 10u << 24 | number << 8;
	subnet->prefix = 24;
	return subnet;
}

static void a_subnet_that_overrides_classes_gets_a_group(void **state)
{
	struct old *old = begin(&kea);
	char *text;

	(void)state;
	subnet_of(old, 1);
	say_ntp(old, class_of(old, "phones", begins(old, vendor_class, "Acme")), 1);
	say_ntp(old, old->first[OLD_SUBNET], 2);
	text = end(old);
	expect(text, "  - name: phones\n");
	expect(text,
		"  - name: lab\n    match:\n      subnet: [lab]\n    options:\n      ntp-servers: [10.0.0.2]\n");
	assert_true(strstr(text, "- name: phones") < strstr(text, "match:\n      subnet: [lab]"));
	free(text);
}

static void what_all_subnets_override_is_not_said(void **state)
{
	struct old *old = begin(&kea);
	char *text;

	(void)state;
	say_ntp(old, class_of(old, "phones", begins(old, vendor_class, "Acme")), 1);
	say_ntp(old, old->first[OLD_SUBNET], 2);
	text = end(old);
	expect(text, "    cidr: 10.0.0.0/24\n    ntp: [10.0.0.2]\n");
	expect(text, "groups: []\n");
	free(text);
}

/* A group for each would be more than a cluster takes. */
static void what_many_subnets_override_is_for_the_others(void **state)
{
	struct old *old = begin(&kea);
	char *text;

	(void)state;
	say_ntp(old, class_of(old, "phones", begins(old, vendor_class, "Acme")), 1);
	for (unsigned i = 1; i <= 300; i++)
		say_ntp(old, subnet_of(old, i), (uint8_t)i);
	subnet_of(old, 301);
	text = end(old);
	expect(text, "    cidr: 10.0.1.0/24\n    ntp: [10.0.0.1]\n");
	expect(text,
		"groups:\n  - name: phones-2\n    match:\n      vendor_class: [\"Acme*\"]\n"
		"      subnet: [lab, net-10.1.45.0]\n    options:\n      ntp-servers: [10.0.0.1]\nhosts");
	free(text);
}

/* All keys of a match have to hold. */
static void either_of_two_keys_takes_two_groups(void **state)
{
	struct old *old = begin(&dhcpd);
	struct old_cond *either = old_sent(old, arch);
	char *text;

	(void)state;
	old_also(old, &either, old_is(old, arch, 0, "\0\7", 2, false));
	old_also(old, &either, begins(old, vendor_class, "Acme"));
	old_also(old, &either, begins(old, vendor_class, "Emca"));
	say_ntp(old, class_of(old, "both", either), 1);
	text = end(old);
	expect(text,
		"match:\n      vendor_class: [\"PXEClient*\", \"HTTPClient*\", \"U-Boot*\"]\n");
	expect(text, "match:\n      arch: [uefi-x64]\n");
	expect(text, "match:\n      vendor_class: [\"Acme*\", \"Emca*\"]\n");
	free(text);
}

static void hosts_name_the_groups_that_they_stand_in(void **state)
{
	struct old *old = begin(&dhcpd);
	const struct import_at here = {"old", 9};
	struct old_scope *group = old_scope(old, OLD_GROUP, "", line, NULL);
	struct old_scope *host = old_scope(old, OLD_HOST, "n1", here, group);
	char *text;

	(void)state;
	say_ntp(old, group, 3);
	old_say_text(old, group, line, NULL, OLD_BOOT_FILE, "special.0");
	old_know(old, host, (struct old_field){0, 0}, "\x52\x54\0\0\0\1", 6);
	text = end(old);
	expect(text,
		"  - name: group-1\n    options:\n      ntp-servers: [10.0.0.3]\n    boot: boot-special.0\n");
	expect(text, "  - name: n1\n    mac: [\"52:54:00:00:00:01\"]\n    groups: [group-1]\n");
	free(text);
}

static void a_pool_of_a_guarded_subnet_is_for_who_meets_both(void **state)
{
	struct old *old = begin(&kea);
	struct old_scope *subnet = old->first[OLD_SUBNET];
	struct old_scope *pool = old_scope(old, OLD_POOL, "", line, subnet);
	char *text;

	(void)state;
	class_of(old, "phones", begins(old, vendor_class, "Acme"));
	class_of(old, "old", begins(old, vendor_class, "Acme 1"));
	subnet->when = old_in_class(old, "phones");
	pool->when = old_all(old, old_known(old), old_not(old, old_in_class(old, "old")));
	old_add_range(old, pool, subnet->network + 10, subnet->network + 20);
	text = end(old);
	expect(text, "        except: [old]\n        only: [phones-known]\n");
	expect(text,
		"  - name: phones-known\n    match:\n      vendor_class: [\"Acme*\"]\n      known: true\n");
	free(text);
}

static void a_pool_for_all_but_some_excepts_them(void **state)
{
	struct old *old = begin(&kea);
	struct old_scope *subnet = old->first[OLD_SUBNET];
	struct old_scope *pool = old_scope(old, OLD_POOL, "", line, subnet);
	char *text;

	(void)state;
	class_of(old, "others", old_not(old, begins(old, vendor_class, "Acme")));
	pool->when = old_in_class(old, "others");
	old_add_range(old, pool, subnet->network + 10, subnet->network + 20);
	text = end(old);
	expect(text, "        except: [vendor_class-Acme]\n");
	expect(text, "  - name: vendor_class-Acme\n    match:\n      vendor_class: [\"Acme*\"]\n");
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(roms_get_ipxe_and_ipxe_its_script),
		cmocka_unit_test(programs_by_architecture_are_one_profile),
		cmocka_unit_test(the_class_that_wins_comes_last),
		cmocka_unit_test(a_subnet_that_overrides_classes_gets_a_group),
		cmocka_unit_test(what_all_subnets_override_is_not_said),
		cmocka_unit_test(what_many_subnets_override_is_for_the_others),
		cmocka_unit_test(either_of_two_keys_takes_two_groups),
		cmocka_unit_test(hosts_name_the_groups_that_they_stand_in),
		cmocka_unit_test(a_pool_of_a_guarded_subnet_is_for_who_meets_both),
		cmocka_unit_test(a_pool_for_all_but_some_excepts_them),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
