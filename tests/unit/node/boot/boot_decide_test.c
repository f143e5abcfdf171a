/* Boot decisions as a table of text (client -> answer), and their explanations. */
#include "tests/unit/node/boot/boot_site.h"

static const char *const kind_names[] = {"none", "loader", "script", "http", "local"};

static void test_decisions(void **state)
{
	static const struct {
		const char *client, *answer; /* kind file; for none: a part of why */
	} table[] = {
		/* the iPXE chain by architecture */
		{"01 bios rom", "loader ipxe/undionly.kpxe"},
		{"01 - rom", "loader ipxe/undionly.kpxe"},
		{"01 uefi-x64 rom", "loader ipxe/snponly.efi"},
		{"01 9 rom", "loader ipxe/snponly.efi"},
		{"01 uefi-x64-http http", "http http://10.0.0.1:8080/ipxe/snponly.efi"},
		{"01 uefi-arm32 rom", "loader shell/arm32.efi"},
		{"01 uefi-arm64 rom", "none image ipxe has no file snponly-arm64.efi"},
		{"01 uefi-x86 rom", "none there is no built-in boot loader for uefi-x86"},
		{"01 4711 rom", "none there is no built-in boot loader for 4711"},
		/* the loop break */
		{"01 bios ipxe", "script http://10.0.0.1:8080/boot/52-54-00-aa-00-01.ipxe?arch=0"},
		{"01 - ipxe", "script http://10.0.0.1:8080/boot/52-54-00-aa-00-01.ipxe"},
		{"ee bios ipxe uuid",
			"script http://10.0.0.1:8080/boot/"
			"52-54-00-aa-00-ee.ipxe?uuid=4c4c4544-0051-3510-8052-b4c04f4d3132&arch=0"},
		{"03 bios rom", "loader ipxe/undionly.kpxe"},
		{"03 uefi-x64 ipxe",
			"script http://10.0.0.1:8080/boot/52-54-00-aa-00-03.ipxe?arch=7"},
		{"09 bios rom", "loader ipxe/undionly.kpxe"},
		{"0a bios rom", "loader ipxe/undionly.kpxe"},
		/* a profile's own programs */
		{"02 bios rom", "loader syslinux@9f86d081884c7d65/pxelinux.0"},
		{"02 bios ipxe", "loader syslinux@9f86d081884c7d65/pxelinux.0"},
		{"02 uefi-x64 rom", "loader syslinux@9f86d081884c7d65/grubx64.efi"},
		{"02 uefi-x64-http http", "http http://10.0.0.1:8080/syslinux/shimx64.efi"},
		{"02 uefi-arm64 rom", "none profile vendor has no boot loader for uefi-arm64"},
		{"0d bios rom", "loader syslinux@9f86d081884c7d65/my/ipxe.pxe"},
		{"0d bios ipxe", "loader syslinux@9f86d081884c7d65/my/ipxe.pxe"},
		/* where the profile comes from */
		{"05 bios rom @10.0.0.1", "loader pxelinux.0"},
		{"ff bios rom @10.0.0.1", "loader pxelinux.0"},
		{"05 bios rom", "none host n05 has no boot profile"},
		{"ff bios rom", "none unknown machine"},
		{"ff bios rom uuid", "loader ipxe/undionly.kpxe"},
		/* the local disk, nothing, and what is wrong */
		{"04 bios rom", "local "},
		{"04 bios ipxe", "local http://10.0.0.1:8080/boot/52-54-00-aa-00-04.ipxe?arch=0"},
		{"0b uefi-x64 rom", "local "},
		{"0c uefi-x64 rom", "none profile 'none' (from host n12) disables network boot"},
		{"06 bios rom", "none profile gone (from host n06) does not exist"},
		{"07 bios rom", "none host n07 is set to be ignored"},
		{"08 bios rom", "none profile empty has no kernel"},
		{"01 bios os", "none not a network boot client"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
		struct boot_client client;
		struct boot_decision d;
		char got[800];
		client_parse(table[i].client, &client);
		boot_decide(&site, &client, 0x0a000001, 8080, &d);
		snprintf(got, sizeof got, "%s %s", kind_names[d.kind],
			d.kind == BOOT_NONE ? d.why.text : d.file);
		if (d.kind == BOOT_NONE) {
			got[strlen(table[i].answer) < sizeof got ? strlen(table[i].answer) : 0] =
				'\0';
		}
		if (strcmp(got, table[i].answer) != 0)
			print_error("client %s\n", table[i].client);
		assert_string_equal(got, table[i].answer);
		assert_int_equal(d.server_ip, 0x0a000001);
		assert_int_equal(d.ignore, client.mac[5] == 7);
	}
}

static void expect_decision(const char *client_text, const char *answer)
{
	struct boot_client client;
	struct boot_decision d;
	char got[800];

	client_parse(client_text, &client);
	boot_decide(&site, &client, 0x0a000001, 80, &d);
	snprintf(got, sizeof got, "%s %s", kind_names[d.kind],
		d.kind == BOOT_NONE ? d.why.text : d.file);
	assert_string_equal(got, answer);
}

static void test_each_chain_has_its_program_for_each_architecture(void **state)
{
	Pxe__Profile *p = profile(11, "chained", "debian12", "linux");

	(void)state;
	host(1, "n01", "chained");
	image(3, "grub", true);
	image(4, "shim", true);
	p->chain = PXE__CHAIN__CHAIN_GRUB;
	expect_decision("01 uefi-x64 rom", "loader grub/grubx64.efi");
	expect_decision("01 uefi-x86 rom", "loader grub/grubia32.efi");
	expect_decision("01 uefi-arm64 rom", "loader grub/grubaa64.efi");
	p->chain = PXE__CHAIN__CHAIN_SHIM;
	expect_decision("01 uefi-x86 rom", "loader shim/shimia32.efi");
	p->chain = PXE__CHAIN__CHAIN_PXELINUX;
	expect_decision("01 uefi-x86 rom", "loader grub/grubia32.efi");
}

/* A signed GRUB speaks no HTTP: iPXE comes instead, and loads it by TFTP. */
static void test_uefi_http_boot_does_not_end_at_grubs_prompt(void **state)
{
	Pxe__Profile *p = profile(11, "chained", "debian12", "linux");

	(void)state;
	host(1, "n01", "chained");
	image(3, "grub", true);
	image(4, "shim", true);
	p->chain = PXE__CHAIN__CHAIN_GRUB;
	expect_decision("01 uefi-x64-http http", "http http://10.0.0.1/ipxe/snponly.efi");
	expect_decision("01 uefi-x64 ipxe", "loader grub/grubx64.efi");
	p->chain = PXE__CHAIN__CHAIN_SHIM;
	expect_decision("01 uefi-x64-http http",
		"none shim's GRUB has no network after UEFI HTTP Boot before version 2.12, and its "
		"version is unknown on this node: boot by PXE, "
		"or use signed iPXE and run pxectl "
		"profile set chained --chain ipxe");
	p->loaders = vendor_loaders; /* the operator knows better */
	p->n_loaders = 3;
	expect_decision("01 uefi-x64-http http", "http http://10.0.0.1/debian12/shimx64.efi");
}

static void test_port_80_is_not_written(void **state)
{
	struct boot_client client;
	struct boot_decision d;

	(void)state;
	client_parse("01 - ipxe", &client);
	boot_decide(&site, &client, 0x0a000001, 80, &d);
	assert_string_equal(d.file, "http://10.0.0.1/boot/52-54-00-aa-00-01.ipxe");
}

static void test_an_empty_source_boots_nothing(void **state)
{
	static const struct boot_source bare = {.profile = get_profile};
	struct boot_client client;
	struct boot_decision d;
	char *script;

	(void)state;
	client_parse("01 bios rom @10.0.0.1 uuid", &client);
	boot_decide(&bare, &client, 1, 80, &d);
	assert_int_equal(d.kind, BOOT_NONE);
	script = boot_script(&bare, &client, NULL, 0);
	assert_non_null(strstr(script, "echo Network boot: unknown machine"));
	free(script);
}

/* FIELD 38: an iPXE in ROM is sent through undionly only where the profile says so, and only once:
 * that one asks for broadcast replies. */
static void test_own_ipxe_comes_first_and_ends_the_loop(void **state)
{
	static const struct {
		const char *client;
		bool own, broadcast;
		enum boot_kind kind;
		const char *file;
	} row[] = {
		{"01 bios ipxe", true, false, BOOT_LOADER, "tftp://10.0.0.2/ipxe/undionly.kpxe"},
		{"01 bios ipxe", true, true, BOOT_SCRIPT,
			"http://10.0.0.2/boot/52-54-00-aa-00-01.ipxe?arch=0"},
		{"01 bios ipxe", false, false, BOOT_SCRIPT,
			"http://10.0.0.2/boot/52-54-00-aa-00-01.ipxe?arch=0"},
		{"01 bios rom", true, false, BOOT_LOADER, "ipxe/undionly.kpxe"},
		{"01 uefi-x64 ipxe", true, false, BOOT_SCRIPT,
			"http://10.0.0.2/boot/52-54-00-aa-00-01.ipxe?arch=7"},
		{"0d bios ipxe", false, true, BOOT_SCRIPT,
			"http://10.0.0.2/boot/52-54-00-aa-00-0d.ipxe?arch=0"},
		{"13 bios ipxe", true, false, BOOT_NONE, ""}, /* its loader is no undionly */
	};
	struct boot_client client;
	struct boot_decision decision;

	(void)state;
	for (size_t i = 0; i < sizeof row / sizeof row[0]; i++) {
		client_parse(row[i].client, &client);
		client.is_chainloaded = row[i].broadcast;
		profiles[0].own_ipxe = row[i].own;
		profiles[10].own_ipxe = row[i].own;
		boot_decide(&site, &client, 0x0a000002, 80, &decision);
		if (row[i].kind != BOOT_NONE) {
			assert_int_equal(decision.kind, row[i].kind);
			assert_string_equal(decision.file, row[i].file);
		} else {
			assert_null(strstr(decision.file, "tftp://"));
		}
	}
}

static void test_explanation_names_the_origin(void **state)
{
	struct boot_client client;
	Pxe__BootExplanation *e;
	bool program = false, unused = false;

	(void)state;
	/* The files of the subnet's tree are unknown, so it might hide a loader without a version. */
	client_parse("01 uefi-x64 rom @10.0.0.9", &client);
	e = boot_explain(&site, &client, 0x0a000001, 8080, nodes, 2);
	for (size_t i = 0; i < e->n_lines; i++) {
		program = program || (strcmp(e->lines[i]->value, "program") == 0 &&
					     strcmp(e->lines[i]->result,
						     "ipxe@9f86d081884c7d65/snponly.efi") == 0 &&
					     strcmp(e->lines[i]->from, "built in") == 0);
		unused = unused || (strcmp(e->lines[i]->value, "profile") == 0 &&
					   strcmp(e->lines[i]->result, "vendor") == 0 &&
					   strncmp(e->lines[i]->from, "subnet ", 7) == 0 &&
					   strstr(e->lines[i]->from, "(not used)") != NULL);
	}
	assert_true(program);
	assert_true(unused);
	assert_non_null(strstr(e->script, "kernel --timeout 4000 ${base}/debian12@"));
	pxe__boot_explanation__free_unpacked(e, NULL);
}

static bool explained(const Pxe__BootExplanation *e, const char *value, const char *result)
{
	for (size_t i = 0; i < e->n_lines; i++)
		if (strcmp(e->lines[i]->value, value) == 0 &&
			strstr(e->lines[i]->result, result) != NULL)
			return true;
	return false;
}

static void test_explanation_tells_groups_menus_and_missing_files(void **state)
{
	Pxe__PxeMenu menu = PXE__PXE_MENU__INIT;
	Pxe__PxeItem item[2] = {PXE__PXE_ITEM__INIT, PXE__PXE_ITEM__INIT};
	Pxe__PxeItem *items[2] = {&item[0], &item[1]};
	struct boot_client client;
	Pxe__BootExplanation *e;

	(void)state;
	client_parse("01 bios rom", &client);
	client.groups = "dell, phones";
	client.ignored = true;
	profiles[0].image = text("ipxe"); /* whose files are known: it has no kernel */
	e = boot_explain(&site, &client, 0x0a000001, 8080, nodes, 2);
	assert_true(explained(e, "groups", "dell, phones"));
	assert_true(explained(e, "problem", "groups is set to be ignored"));
	assert_true(explained(e, "problem", "image ipxe has no file linux"));
	assert_true(explained(e, "problem", "image ipxe has no file boot/initrd.img"));
	pxe__boot_explanation__free_unpacked(e, NULL);

	item[0].type = 32769;
	item[0].text = text("Install");
	item[0].profile = text("debian12");
	item[1].text = text("Old server");
	menu.items = items;
	menu.n_items = 2;
	menu.timeout_s = 5;
	profiles[0].menu = &menu;
	client_parse("01 bios rom", &client);
	e = boot_explain(&site, &client, 0x0a000001, 8080, nodes, 2);
	assert_false(explained(e, "groups", "") ||
		     explained(e, "problem", "groups is set to be ignored"));
	assert_true(explained(e, "program", "the ROM shows a menu of 2 items"));
	assert_true(explained(e, "menu item", "Install: debian12"));
	assert_true(explained(e, "menu item", "Old server: another boot server"));
	pxe__boot_explanation__free_unpacked(e, NULL);
}

static void expect_url6(const char *who, enum boot_kind kind, const char *file)
{
	struct boot_client client;
	struct boot_decision decision;

	client_parse(who, &client);
	boot_decide(&site, &client, IP6(0x20010db800000000, 2), 8080, &decision);
	assert_int_equal(decision.kind, kind);
	assert_string_equal(decision.file, file);
	assert_true(decision.next_server_ip == 0);
	assert_true(kind != BOOT_NONE || strstr(decision.why.text, "on an IPv4 server") != NULL);
}

static void test_ipv6_clients_get_complete_urls(void **state)
{
	(void)state;
	expect_url6("01 uefi-x64 rom", BOOT_LOADER, "tftp://[2001:db8::2]/ipxe/snponly.efi");
	expect_url6(
		"01 uefi-x64-http http", BOOT_HTTP, "http://[2001:db8::2]:8080/ipxe/snponly.efi");
	profiles[0].own_ipxe = true; /* it would be loaded again and again */
	expect_url6("01 bios ipxe", BOOT_SCRIPT,
		"http://[2001:db8::2]:8080/boot/52-54-00-aa-00-01.ipxe?arch=0");
}

static void test_ipv6_firmware_is_not_sent_to_an_ipv4_server(void **state)
{
	uint8_t next[IP_BYTES_MAX];

	(void)state;
	profiles[1].next_server_ip = msg_ip_field(0x0a000009, next);
	expect_url6("02 uefi-x64 rom", BOOT_NONE, "");
	profiles[1].next_server_ip = msg_ip_field(IP6(0x20010db800000000, 9), next);
	expect_url6("02 uefi-x64 rom", BOOT_LOADER, "tftp://[2001:db8::9]/grubx64.efi");
	own_http.path = text("http://10.0.0.9/shim.efi");
	expect_url6("02 uefi-x64-http http", BOOT_NONE, "");
	own_http.path = text("http://boot.example/shim.efi");
	expect_url6("02 uefi-x64-http http", BOOT_HTTP, "http://boot.example/shim.efi");
}

static void test_ipv6_scripts_do_not_depend_on_ipv4(void **state)
{
	static const char *const urls[] = {"http://[2001:db8::2]:80"};
	struct boot_client client;
	char *script;

	(void)state;
	client_parse("03 uefi-x64 ipxe @2001:db8::1", &client);
	hosts[2].ip.len = 0;
	client.is_autoexec = true;
	script = boot_script(&site, &client, urls, 1);
	assert_non_null(strstr(script, "\nifconf --configurator ipv6 ||\n"));
	assert_non_null(strstr(script, " ${ip6}\nchain http://[2001:db8::2]:80/x"));
	free(script);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_decisions, site_make),
		cmocka_unit_test_setup(
			test_each_chain_has_its_program_for_each_architecture, site_make),
		cmocka_unit_test_setup(test_uefi_http_boot_does_not_end_at_grubs_prompt, site_make),
		cmocka_unit_test_setup(test_port_80_is_not_written, site_make),
		cmocka_unit_test_setup(test_an_empty_source_boots_nothing, site_make),
		cmocka_unit_test_setup(test_own_ipxe_comes_first_and_ends_the_loop, site_make),
		cmocka_unit_test_setup(test_explanation_names_the_origin, site_make),
		cmocka_unit_test_setup(
			test_explanation_tells_groups_menus_and_missing_files, site_make),
		cmocka_unit_test_setup(test_ipv6_clients_get_complete_urls, site_make),
		cmocka_unit_test_setup(test_ipv6_firmware_is_not_sent_to_an_ipv4_server, site_make),
		cmocka_unit_test_setup(test_ipv6_scripts_do_not_depend_on_ipv4, site_make),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
