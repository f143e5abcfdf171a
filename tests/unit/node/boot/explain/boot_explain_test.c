/* Why a machine boots what it boots: what is filled in, what was armed, what is missing. */
#include "tests/unit/store/model/model_kit.h"

#include "node/boot/boot.h"

static const char *const nodes[] = {"http://10.0.0.2:80", "http://10.0.0.3:8080"};

static char *text(const char *t)
{
	return (char *)(uintptr_t)t;
}

struct site {
	struct kit kit;
	struct boot_source source;
	struct boot_client client;
	Pxe__Profile profile;
	char *initrd[2];
};

static void put_profile(struct site *site)
{
	Pxe__Put put = PXE__PUT__INIT;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &site->profile;
	kit_expect(&site->kit, kit_put(&site->kit, &put), V(OK), "");
}

/* Image "tiny" with vmlinuz, initrd.img and more.img; its version is 1111... */
static void push(struct kit *kit)
{
	static const char *const paths[] = {"initrd.img", "more.img", "vmlinuz"};
	uint8_t digest[32];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__ImageStage stage = PXE__IMAGE_STAGE__INIT;
	Pxe__ImageHeld held = PXE__IMAGE_HELD__INIT;
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageFile file[3], *files[3];
	memset(digest, 0x11, 32);
	for (size_t i = 0; i < 3; i++) {
		pxe__image_file__init(&file[i]);
		file[i].path = text(paths[i]);
		file[i].sha256 = kit_bytes(digest, 32);
		file[i].bytes = 1;
		files[i] = &file[i];
	}
	version.image = text("tiny");
	version.digest = kit_bytes(digest, 32);
	version.files = files;
	version.n_files = 3;
	stage.version = &version;
	command.op_case = PXE__COMMAND__OP_IMAGE_STAGE;
	command.image_stage = &stage;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
	held.image = text("tiny");
	held.digest = kit_bytes(digest, 32);
	held.member = 1;
	command.op_case = PXE__COMMAND__OP_IMAGE_HELD;
	command.image_held = &held;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
}

static int setup(void **state)
{
	struct site *site = calloc(1, sizeof(*site));
	uint8_t mac[6];
	Pxe__Host host = PXE__HOST__INIT;
	ProtobufCBinaryData macs[1];
	assert_non_null(site);
	kit_init(&site->kit);
	push(&site->kit);
	pxe__profile__init(&site->profile);
	site->profile.name = text("install");
	site->profile.image = text("tiny");
	site->profile.kernel = text("vmlinuz");
	site->initrd[0] = text("initrd.img");
	site->initrd[1] = text("more.img");
	site->profile.initrd = site->initrd;
	site->profile.n_initrd = 1;
	site->profile.args = text("host={{name}} url={{base_url}}/x");
	put_profile(site);
	kit_mac(1, mac);
	macs[0] = kit_bytes(mac, 6);
	host.name = text("n1");
	host.mac = macs;
	host.n_mac = 1;
	host.profile = text("install");
	kit_expect(&site->kit, kit_put_host(&site->kit, &host), V(OK), "");
	boot_source_of_model(site->kit.model, &site->source);
	site->source.self = 1;
	memcpy(site->client.mac, mac, 6);
	site->client.mac_bytes = 6;
	site->client.arch = UINT16_MAX;
	site->client.is_pxe = true;
	*state = site;
	return 0;
}

static int teardown(void **state)
{
	struct site *site = *state;
	kit_fini(&site->kit);
	free(site);
	return 0;
}

static bool explained(const Pxe__BootExplanation *e, const char *value, const char *result)
{
	for (size_t i = 0; i < e->n_lines; i++)
		if (strcmp(e->lines[i]->value, value) == 0 &&
			strstr(e->lines[i]->result, result) != NULL)
			return true;
	return false;
}

static void test_explanation_tells_variables_templates_and_the_next_boot(void **state)
{
	struct site *site = *state;
	Pxe__Template file = PXE__TEMPLATE__INIT, *files[1] = {&file};
	Pxe__Variable disk = PXE__VARIABLE__INIT, *vars[1] = {&disk};
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootExplanation *e;
	char *rendered;
	file.name = text("preseed.cfg");
	file.text = text("{{name}} {{vars.disk}}\n{{#vars.extra}}x{{/vars.extra}}");
	disk.name = text("disk");
	disk.value = text("/dev/sda");
	site->profile.templates = files;
	site->profile.n_templates = 1;
	site->profile.vars = vars;
	site->profile.n_vars = 1;
	site->profile.args = text("{{vars.gone}}");
	site->profile.chain = PXE__CHAIN__CHAIN_SHIM;
	put_profile(site);
	once.host = text("n1");
	once.profile = text("local");
	command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
	command.boot_once = &once;
	e = boot_explain(&site->source, &site->client, 0x0a000002, 80, nodes, 2);
	assert_true(explained(e, "chain", "shim, GRUB"));
	assert_true(explained(e, "template", "/t/02-00-00-00-00-01/preseed.cfg"));
	assert_true(explained(e, "{{vars.disk}}", "/dev/sda"));
	assert_true(explained(e, "{{vars.extra}}", "not set"));
	assert_true(explained(e, "problem", "{{vars.gone}} is not defined"));
	assert_false(explained(e, "next boot", ""));
	pxe__boot_explanation__free_unpacked(e, NULL);
	rendered = boot_explain_render(&site->source, &site->client, "preseed.cfg", nodes, 2);
	assert_string_equal(rendered, "n1 /dev/sda\n");
	free(rendered);
	rendered = boot_explain_render(&site->source, &site->client, "boot.ipxe", nodes, 2);
	assert_non_null(strstr(rendered, "#!ipxe\n"));
	free(rendered);
	assert_null(boot_explain_render(&site->source, &site->client, "other", nodes, 2));

	kit_expect(&site->kit, kit_apply(&site->kit, &command), V(OK), "");
	e = boot_explain(&site->source, &site->client, 0x0a000002, 80, nodes, 2);
	assert_true(explained(e, "next boot", "local: armed, try 0 of 1"));
	assert_true(explained(e, "profile", "local"));
	assert_true(explained(e, "profile", "install")); /* not used */
	pxe__boot_explanation__free_unpacked(e, NULL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

/* iPXE fills in "${...}", and cannot be told not to; for GRUB it is text like any other. */
static void test_explanation_tells_arguments_that_a_program_would_change(void **state)
{
	struct site *site = *state;
	Pxe__Variable note = PXE__VARIABLE__INIT, *vars[1] = {&note};
	Pxe__BootExplanation *e;
	note.name = text("note");
	note.value = text("${mac}");
	site->profile.vars = vars;
	site->profile.n_vars = 1;
	site->profile.args = text("a={{vars.note}} {{base_url}}");
	put_profile(site);
	e = boot_explain(&site->source, &site->client, 0x0a000002, 80, nodes, 2);
	assert_true(explained(
		e, "problem", "the kernel arguments use {{vars.note}}, whose value contains"));
	assert_null(strstr(e->script, "\nkernel "));
	pxe__boot_explanation__free_unpacked(e, NULL);
	note.value = text("it's");
	put_profile(site);
	e = boot_explain(&site->source, &site->client, 0x0a000002, 80, nodes, 2);
	assert_false(explained(e, "problem", "kernel arguments"));
	assert_non_null(strstr(e->script, " a=it's ${base} || "));
	pxe__boot_explanation__free_unpacked(e, NULL);
	site->profile.chain = PXE__CHAIN__CHAIN_GRUB;
	site->client.arch = 7;
	put_profile(site);
	e = boot_explain(&site->source, &site->client, 0x0a000002, 80, nodes, 2);
	assert_true(explained(e, "problem", "contain a single quote, which GRUB cannot pass on"));
	pxe__boot_explanation__free_unpacked(e, NULL);
}

/* The first item is booted at once. */
static void test_a_menu_with_nothing_to_choose_is_no_problem(void **state)
{
	struct site *site = *state;
	Pxe__PxeMenu menu = PXE__PXE_MENU__INIT;
	Pxe__PxeItem item = PXE__PXE_ITEM__INIT, *items[1] = {&item};
	Pxe__Loader loader = PXE__LOADER__INIT, *loaders[1] = {&loader};
	Pxe__BootExplanation *e;
	loader.arch = text("bios");
	loader.path = text("vmlinuz");
	pxe__profile__init(&site->profile);
	site->profile.name = text("own");
	site->profile.image = text("tiny");
	site->profile.loaders = loaders;
	site->profile.n_loaders = 1;
	put_profile(site);
	item.text = text("One");
	item.profile = text("own");
	menu.items = items;
	menu.n_items = 1;
	pxe__profile__init(&site->profile);
	site->profile.name = text("install");
	site->profile.menu = &menu;
	put_profile(site);
	site->client.arch = 0;
	e = boot_explain(&site->source, &site->client, 0x0a000002, 80, nodes, 2);
	assert_false(explained(e, "problem", ""));
	assert_true(explained(e, "program", "/vmlinuz"));
	pxe__boot_explanation__free_unpacked(e, NULL);
}

/* Known by its client identifier, with an address in each of two subnets. */
static void test_a_host_has_the_reservation_of_the_subnet_where_it_is(void **state)
{
	struct site *site = *state;
	Pxe__Host host = PXE__HOST__INIT;
	uint8_t ip[4], more_ip[4];
	ProtobufCBinaryData id = kit_bytes("marjorie", 8), more = {sizeof more_ip, more_ip};
	Pxe__BootExplanation *e;
	kit_expect(&site->kit, kit_subnet(&site->kit, "east", "10.1.0.0", 24, NULL), V(OK), "");
	kit_expect(&site->kit, kit_subnet(&site->kit, "west", "10.2.0.0", 24, NULL), V(OK), "");
	msg_ip4_put(kit_ip("10.1.0.7"), ip);
	msg_ip4_put(kit_ip("10.2.0.7"), more_ip);
	host.name = text("marge");
	host.client_id = &id;
	host.n_client_id = 1;
	host.ip = (ProtobufCBinaryData){sizeof ip, ip};
	host.more_ip = &more;
	host.n_more_ip = 1;
	kit_expect(&site->kit, kit_put_host(&site->kit, &host), V(OK), "");
	site->client.mac[5] = 99;
	site->client.client_id = id;
	site->client.ip = kit_ip("10.2.0.7");
	e = boot_explain(&site->source, &site->client, 0x0a000002, 80, nodes, 2);
	assert_true(explained(e, "host", "marge"));
	assert_true(explained(e, "address", "10.2.0.7"));
	assert_false(explained(e, "address", "10.1.0.7"));
	pxe__boot_explanation__free_unpacked(e, NULL);
}

static bool warns_of_ipv4(struct site *site, const char *args, ipaddr ip)
{
	static const char *const urls[] = {"http://node"};
	site->profile.args = text(args);
	put_profile(site);
	site->client.ip = ip;
	Pxe__BootExplanation *e = boot_explain(&site->source, &site->client, ip + 1, 80, urls, 1);
	bool warns = explained(e, "problem", "configures IPv4");
	pxe__boot_explanation__free_unpacked(e, NULL);
	return warns;
}

static void test_arguments_that_require_ipv4_are_a_problem_without_it(void **state)
{
	const ipaddr ip6 = IP6(0x20010db800000000, 77);
	assert_true(warns_of_ipv4(*state, "quiet ip=dhcp", ip6));
	assert_true(warns_of_ipv4(*state, "ip={{ip}}::{{gateway}} quiet", ip6));
	assert_false(warns_of_ipv4(*state, "ip=dhcp6 noip=dhcp", ip6));
	assert_false(warns_of_ipv4(*state, "quiet ip=dhcp", 0x0a000005));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_explanation_tells_variables_templates_and_the_next_boot),
		TEST(test_explanation_tells_arguments_that_a_program_would_change),
		TEST(test_a_menu_with_nothing_to_choose_is_no_problem),
		TEST(test_a_host_has_the_reservation_of_the_subnet_where_it_is),
		TEST(test_arguments_that_require_ipv4_are_a_problem_without_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
