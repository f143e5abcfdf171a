/* Arguments from another loader's configuration: their translation, and the warnings about the rest. */
#include "proto/rule/profile/args_copied.h"

#include "proto/base/array.h"
#include "proto/base/strbuf.h"
#include "proto/rule/warning/warning.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum kind { IPXE, GRUB, PXELINUX, OWN_PXELINUX, NO_INITRD, MBOOT };

/* `expected` is NULL if the arguments stay as they are, or get no warning. */
struct row {
	enum kind kind;
	const char *args, *expected;
};

static Pxe__Profile profile_of(const struct row *row)
{
	static char kernel[] = "boot/vmlinuz", mboot[] = "mboot.c32", initrd[] = "boot/initrd.img";
	static char *initrds[] = {initrd};
	static char bios[] = "bios", pxelinux[] = "pxelinux.0";
	static Pxe__Loader loader = PXE__LOADER__INIT, *loaders[] = {&loader};
	Pxe__Profile profile = PXE__PROFILE__INIT;

	profile.kernel = row->kind == MBOOT ? mboot : kernel;
	loader.arch = bios;
	loader.path = pxelinux;
	profile.loaders = loaders;
	profile.n_loaders = row->kind == OWN_PXELINUX;
	profile.initrd = initrds;
	profile.n_initrd = row->kind != NO_INITRD;
	profile.args = (char *)(uintptr_t)row->args;
	if (row->kind == GRUB)
		profile.chain = PXE__CHAIN__CHAIN_GRUB;
	if (row->kind == PXELINUX)
		profile.chain = PXE__CHAIN__CHAIN_PXELINUX;
	return profile;
}

static void syntax_with_a_certain_meaning_is_translated(void **state)
{
	static const struct row rows[] = {
		{IPXE, "initrd=main a initrd=x/a,b \\ initrd= ---  b", "a ---  b"},
		{IPXE, "rd.initrd=a x=\"a initrd=b \\ $ethaddr\" initrd=0x800,8M ${net0/mac} ${",
			NULL},
		{IPXE, "a=$net_default_mac/${net_default_ip} $ethaddr2", "a=M:M/IP $ethaddr2"},
		{IPXE, "ds=nocloud\\;s=u 'ds=a;b' ds=\"a;b\"", "ds=nocloud;s=u ds=a;b ds=a;b"},
		{IPXE, "IPAPPEND 2 sysappend 20 ipappend", "BOOTIF=01-M-M sysappend 20 ipappend"},
		{GRUB, "a=${mac:hexhyp} b=${netX/mac}", "a=M-M b=M:M"},
		{GRUB, "talos.config=u?m=${mac} ${net1/mac} $mac", NULL},
		{PXELINUX, "initrd=os/initrd.img a", "a"},
		{PXELINUX, "initrd=::/os/other initrd=/os/other initrd=a,b initrd=os@12/a", NULL},
		{OWN_PXELINUX, "initrd=gtk/initrd.img", NULL},
		{NO_INITRD, "initrd=a", NULL},
		{MBOOT, "initrd=a ${mac}", NULL},
	};

	(void)state;
	for (const struct row *row = rows; row < rows + ARRAY_COUNT(rows); row++) {
		const Pxe__Profile profile = profile_of(row);
		const struct args_boot boot = {&profile, row->kind == IPXE, "M:M", "M-M", "IP"};
		char *args = args_copied_translate(&boot, row->args);

		assert_string_equal(args, row->expected != NULL ? row->expected : row->args);
		free(args);
	}
}

static void collect(void *ctx, const struct warning *warning)
{
	strbuf_add(ctx, warning->message);
}

static void other_syntax_is_named(void **state)
{
	static const struct row rows[] = {
		{IPXE, "initrd=os/boot/initrd.img BOOT_IMAGE=/vmlinuz ds=a\\;b IPAPPEND 2 --- quiet",
			NULL},
		{IPXE, "a=${next-server} ${net1/mac} ${uuid:uristring} ${cmdline}", NULL},
		{IPXE, "r=u/$basearch memmap=4G$0x10 p=$y$j9T$abc q=$6$abc l=a\\x20b c=\"ls $x\"",
			NULL},
		{GRUB, "a=${mac:hexhyp} b=$net_default_mac", NULL},
		{MBOOT, "xen.gz --- vmlinuz", NULL},
		{IPXE, "initrd=initrd.img,firmware", "is ignored"},
		{IPXE, "initrd=gtk/initrd.img", "is ignored"},
		{NO_INITRD, "initrd=main", "has no initrd"},
		{PXELINUX, "initrd=a,b", "only if PXELINUX"},
		{IPXE, "APPEND quiet", "'APPEND'"},
		{GRUB, "/casper/vmlinuz quiet", "'/casper/vmlinuz'"},
		{IPXE, "BOOT_IMAGE=other", "--kernel"},
		{IPXE, "IPAPPEND 3", "ip={{ip}}"},
		{IPXE, "a=${base-url}/x", "{{image_url}}"},
		{GRUB, "a=${next-server}", "{{server}}"},
		{IPXE, "a=http://$http_server/x", "{{server}}"},
		{IPXE, "a=@@http_server@@", "Cobbler"},
		{IPXE, "a=<%= foreman_url %>", "Foreman"},
		{IPXE, "a='b c'", "double quotes"},
		{PXELINUX, "a=b\\&c", "backslash"},
		{GRUB, "a || goto failed", "'||'"},
	};

	(void)state;
	for (const struct row *row = rows; row < rows + ARRAY_COUNT(rows); row++) {
		const Pxe__Profile profile = profile_of(row);
		char text[WARNING_BYTES];
		struct strbuf out = strbuf_over(text, sizeof text);

		warning_check(
			&(struct warning_check){.report = collect, .ctx = &out}, &profile.base);
		if (row->expected != NULL ? strstr(text, row->expected) == NULL : text[0] != '\0')
			fail_msg("%s: '%s'", row->args, text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(syntax_with_a_certain_meaning_is_translated),
		cmocka_unit_test(other_syntax_is_named),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
