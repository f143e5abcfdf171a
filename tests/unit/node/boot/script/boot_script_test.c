/* The generated iPXE scripts, word by word. */
#include "tests/unit/node/boot/boot_site.h"

static uint8_t reserved[4] = {10, 0, 0, 77};

static void expect_script(const char *client_text, size_t node_count, const char *expected)
{
	struct boot_client client;
	char *script;

	client_parse(client_text, &client);
	script = boot_script(&site, &client, nodes, node_count);
	assert_string_equal(script, expected);
	free(script);
}

static void expect_script_part(const char *client_text, const char *part)
{
	struct boot_client client;
	char *script;

	client_parse(client_text, &client);
	script = boot_script(&site, &client, nodes, 2);
	if (strstr(script, part) == NULL)
		fail_msg("'%s' is not in:\n%s", part, script);
	free(script);
}

static void test_script_tries_every_node(void **state)
{
	(void)state;
	expect_script("01 bios ipxe", 2,
		"#!ipxe\n"
		"# host n01, profile debian12 from host n01\n"
		"echo Booting debian12 (debian12@9f86d081884c7d65)\n"
		"set round:int32 0\n"
		"set node0 http://10.0.0.1:8080\n"
		"set node1 http://10.0.0.2:8080\n"
		":start\n"
		":try0\n"
		"set base ${node0}\n"
		"imgfree\n"
		"kernel --timeout 4000 ${base}/debian12@9f86d081884c7d65/linux initrd=initrd.img "
		"console=ttyS0 url=${base}/t/52:54:00:aa:00:01 || goto try1\n"
		":try0i0\n"
		"set base ${node0}\n"
		"initrd --timeout 4000 --name initrd.img "
		"${base}/debian12@9f86d081884c7d65/boot/initrd.img || goto try1\n"
		"boot || goto refused\n"
		"exit 1\n"
		":try1\n"
		"set base ${node1}\n"
		"imgfree\n"
		"kernel --timeout 4000 ${base}/debian12@9f86d081884c7d65/linux initrd=initrd.img "
		"console=ttyS0 url=${base}/t/52:54:00:aa:00:01 || goto failed\n"
		":try1i0\n"
		"set base ${node1}\n"
		"initrd --timeout 4000 --name initrd.img "
		"${base}/debian12@9f86d081884c7d65/boot/initrd.img || goto failed\n"
		"boot || goto refused\n"
		"exit 1\n"
		":refused\n"
		"echo The kernel did not start: not bootable or too little memory\n"
		"imgfetch --timeout 4000 ${base}/@failed/52-54-00-aa-00-01/"
		"the+kernel+did+not+start:+not+bootable+or+too+little+memory && goto giveup ||\n"
		"sleep 1\n"
		"exit 1\n"
		":failed\n"
		"echo Could not boot from http://10.0.0.1:8080 http://10.0.0.2:8080\n"
		"inc round\n"
		"iseq ${round} 11 && goto giveup ||\n"
		"sleep 5\n"
		"goto start\n"
		":giveup\n"
		"echo Giving up: trying the next boot device\n"
		"sleep 5\n"
		"exit 1\n");
}

/* The kernel's arguments must not name the address that has failed. */
static void test_with_a_service_address_an_initrd_that_fails_takes_the_kernel_along(void **state)
{
	static uint8_t ip[4] = {10, 0, 0, 1};
	ProtobufCBinaryData service = {4, ip};

	(void)state;
	settings.service_ip = &service;
	settings.n_service_ip = 1;
	expect_script_part("01 bios ipxe",
		"console=ttyS0 url=${base}/t/52:54:00:aa:00:01 || goto try1\n"
		":try0i0\n"
		"set base ${node0}\n"
		"initrd --timeout 4000 --name initrd.img "
		"${base}/debian12@9f86d081884c7d65/boot/initrd.img || goto try1\n"
		"boot || goto refused\n"
		"exit 1\n"
		":try1\n"
		"set base ${node1}\n");
	expect_script_part("01 bios ipxe",
		":try1i0\n"
		"set base ${node1}\n"
		"initrd --timeout 4000 --name initrd.img "
		"${base}/debian12@9f86d081884c7d65/boot/initrd.img || goto failed\n"
		"boot || goto refused\n"
		"exit 1\n"
		":refused\n");
}

static void test_script_carries_nothing_hostile(void **state)
{
	(void)state;
	/* A line end in a name, blanks and '$' in paths, two initrds of one name, a line end in the
	 * arguments. */
	expect_script("0e bios ipxe", 1,
		"#!ipxe\n"
		"# host n?14, profile twins from host n?14\n"
		"echo Booting twins (debian12@9f86d081884c7d65)\n"
		"set round:int32 0\n"
		"set node0 http://10.0.0.1:8080\n"
		":start\n"
		":try0\n"
		"set base ${node0}\n"
		"imgfree\n"
		"kernel --timeout 4000 ${base}/debian12@9f86d081884c7d65/a%20b/vm%24linuz "
		"initrd=1-initrd.img initrd=2-initrd.img initrd=rescue_firmware.cpio quiet reboot "
		"${uuid} || goto failed\n"
		":try0i0\n"
		"set base ${node0}\n"
		"initrd --timeout 4000 --name 1-initrd.img "
		"${base}/debian12@9f86d081884c7d65/boot/initrd.img || goto failed\n"
		":try0i1\n"
		"set base ${node0}\n"
		"initrd --timeout 4000 --name 2-initrd.img "
		"${base}/debian12@9f86d081884c7d65/extra/initrd.img || goto failed\n"
		":try0i2\n"
		"set base ${node0}\n"
		"initrd --timeout 4000 --name rescue_firmware.cpio "
		"${base}/debian12@9f86d081884c7d65/rescue%20firmware.cpio || goto failed\n"
		"boot || goto refused\n"
		"exit 1\n"
		":refused\n"
		"echo The kernel did not start: not bootable or too little memory\n"
		"imgfetch --timeout 4000 ${base}/@failed/52-54-00-aa-00-0e/"
		"the+kernel+did+not+start:+not+bootable+or+too+little+memory && goto giveup ||\n"
		"sleep 1\n"
		"exit 1\n"
		":failed\n"
		"echo Could not boot from http://10.0.0.1:8080\n"
		"inc round\n"
		"iseq ${round} 11 && goto giveup ||\n"
		"sleep 5\n"
		"goto start\n"
		":giveup\n"
		"echo Giving up: trying the next boot device\n"
		"sleep 5\n"
		"exit 1\n");
}

/* A word that begins with '-' is an option of the command, and a backslash at the end of a line
 * joins the next one to it. */
static void test_texts_of_a_menu_end_no_script(void **state)
{
	Pxe__PxeMenu menu = PXE__PXE_MENU__INIT;
	Pxe__PxeItem item[2] = {PXE__PXE_ITEM__INIT, PXE__PXE_ITEM__INIT};
	Pxe__PxeItem *items[2] = {&item[0], &item[1]};

	(void)state;
	menu.prompt = text("-- ${net0/mac} #1 && C:\\");
	menu.timeout_s = 10;
	menu.items = items;
	menu.n_items = 2;
	item[0].text = text("D:\\");
	item[1].text = text("a#b; $5 & more");
	item[0].profile = item[1].profile = text("debian12");
	profiles[0].menu = &menu;
	expect_script_part("01 bios ipxe", "\nmenu ${nothing} -- _{net0/mac} _1 _& C:\\ \nitem ");
	expect_script_part("01 bios ipxe", " D:\\ \nitem ");
	expect_script_part("01 bios ipxe", " a#b; $5 & more\nchoose ");
}

static void test_own_script_has_its_variables(void **state)
{
	(void)state;
	hosts[2].ip.data = reserved;
	hosts[2].ip.len = 4;
	expect_script("03 bios ipxe", 2,
		"#!ipxe\n"
		"# host n03, profile discover from host n03\n"
		"set pxe_booted ${netX/ifname} ||\n"
		"ifopen ||\n"
		"iseq ${netX/ifname} ${pxe_booted} && goto pxe_ready ||\n"
		"ifclose ${pxe_booted} ||\n"
		"set pxe_round:int32 0\n"
		":pxe_wait\n"
		"ifopen ${pxe_booted} ||\n"
		"imgfetch --timeout 4000 --name pxe_probe http://10.0.0.1:8080/ "
		"&& imgfree pxe_probe && goto pxe_ready ||\n"
		"imgfetch --timeout 4000 --name pxe_probe http://10.0.0.2:8080/ "
		"&& imgfree pxe_probe && goto pxe_ready ||\n"
		"sleep 1 ||\n"
		"inc pxe_round\n"
		"iseq ${pxe_round} 7 || goto pxe_wait\n"
		":pxe_ready\n"
		"\necho n03 52:54:00:aa:00:03 10.0.0.77\n"
		"chain http://10.0.0.1:8080/x ${net0/mac}\n\n");
}

/* The loader may be a script. */
static void test_all_cards_are_opened_for_an_own_loader(void **state)
{
	(void)state;
	expect_script_part("02 bios ipxe", "\nifopen ||\n");
	own_bios.path = text("http://192.0.2.1/menu");
	expect_script_part("02 bios ipxe", "\n:pxe_ready\nchain http://192.0.2.1/menu ||\n");
}

static void expect_problem(const char *client_text, const char *profile_name, const char *part)
{
	struct boot_client client;
	char *script;

	client_parse(client_text, &client);
	hosts[0].profile = text(profile_name);
	script = boot_script(&site, &client, nodes, 2);
	if (strstr(script, part) == NULL)
		print_error("%s\n", script);
	assert_non_null(strstr(script, part));
	assert_int_equal(strncmp(script, "#!ipxe\n", 7), 0);
	assert_non_null(strstr(script, "\nexit 1\n"));
	assert_null(strstr(script, "kernel $"));
	free(script);
}

static void test_scripts_that_cannot_be_made_say_why(void **state)
{
	(void)state;
	expect_problem(
		"01 bios ipxe", "broken", "# error: script, line 2: {{nmae}} is not defined");
	expect_problem(
		"01 bios ipxe", "hash", "kernel arguments contain '#b', which iPXE cannot pass on");
	expect_problem("01 bios ipxe", "unpublished", "image staged has no published version yet");
	expect_problem("01 bios ipxe", "again", "has nothing else to start");
	expect_problem("01 bios ipxe", "gone", "does not exist");
	expect_problem("ff bios ipxe", "gone", "unknown machine");
	expect_problem("01 bios ipxe", "disk", "Booting from the local disk");
}

static void test_a_missing_kernel_is_named(void **state)
{
	(void)state;
	profiles[0].image = text("ipxe");
	expect_problem("01 bios ipxe", "debian12",
		"image ipxe has no file linux, which profile debian12 requires");
}

static void test_own_program_is_chained(void **state)
{
	struct boot_client client;
	char *script;

	(void)state;
	client_parse("02 bios ipxe", &client);
	script = boot_script(&site, &client, nodes, 2);
	assert_non_null(strstr(script,
		"imgselect --timeout 4000 "
		"${base}/syslinux@9f86d081884c7d65/pxelinux.0 || goto try1\nboot ||\nexit 1\n"));
	free(script);
}

/* memtest.bin has no EFI header; an own GRUB is there to start the kernel. */
static void test_uefi_starts_the_own_program_instead_of_a_kernel_without_initrd(void **state)
{
	Pxe__Profile *p = profile(11, "memtest", "syslinux", "memtest.bin");

	(void)state;
	p->loaders = vendor_loaders;
	p->n_loaders = 3;
	p->args = text("console=ttyS0");
	host(2, "n02", "memtest");
	own_efi.path = text("memtest.efi");
	own_http.path = text("memtest.efi");
	expect_script_part("02 uefi-x64 ipxe",
		"kernel --timeout 4000 ${base}/syslinux@9f86d081884c7d65/memtest.efi console=ttyS0 "
		"|| goto try1\n");
	expect_script_part("02 uefi-x64-http ipxe", "/memtest.efi console=ttyS0 ");
	expect_script_part("02 bios ipxe", "/memtest.bin console=ttyS0 ");
	expect_script_part("02 uefi-arm64 ipxe", "/memtest.bin console=ttyS0 ");
	own_efi.path = text("grubx64.efi");
	expect_script_part("02 uefi-x64 ipxe", "/memtest.bin console=ttyS0 ");
	own_efi.path = text("tools.efi");
	p->initrd = initrds;
	p->n_initrd = 1;
	expect_script_part("02 uefi-x64 ipxe", "/memtest.bin initrd=initrd.img console=ttyS0 ");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_script_tries_every_node, site_make),
		cmocka_unit_test_setup(
			test_with_a_service_address_an_initrd_that_fails_takes_the_kernel_along,
			site_make),
		cmocka_unit_test_setup(test_script_carries_nothing_hostile, site_make),
		cmocka_unit_test_setup(test_texts_of_a_menu_end_no_script, site_make),
		cmocka_unit_test_setup(test_own_script_has_its_variables, site_make),
		cmocka_unit_test_setup(test_all_cards_are_opened_for_an_own_loader, site_make),
		cmocka_unit_test_setup(test_scripts_that_cannot_be_made_say_why, site_make),
		cmocka_unit_test_setup(test_a_missing_kernel_is_named, site_make),
		cmocka_unit_test_setup(test_own_program_is_chained, site_make),
		cmocka_unit_test_setup(
			test_uefi_starts_the_own_program_instead_of_a_kernel_without_initrd,
			site_make),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
