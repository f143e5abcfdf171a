/* With HTTPS on: what DHCP replies carry, and which URLs scripts use. */
#include "node/boot/boot_https.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_pxe_kit.h"

#define UEFI "PXEClient:Arch:00007:UNDI:003016"

static struct boot_tls tls;
static const char *const nodes[] = {
	"http://10.0.0.11:8081", "http://10.0.0.12:8082", "http://10.0.0.13:8083"};

/* option_175: what the site sets for the whole cluster; may be empty. */
static void set_https(struct rig *rig, Pxe__DhcpMode mode, ProtobufCBinaryData option_175)
{
	Pxe__Settings settings;
	Pxe__Option option = PXE__OPTION__INIT, *options[] = {&option};
	Pxe__Put put = PXE__PUT__INIT;
	uint8_t server_ip[4];

	rig_settings_fill(&settings, mode, server_ip);
	settings.https = PXE__TOGGLE__TOGGLE_YES;
	option.code = DHCP4_IPXE;
	option.data = option_175;
	settings.options = options;
	settings.n_options = option_175.len > 0;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	put.level = state_level_max();
	rig_put(rig, &put);
}

/* Three nodes, of which the second does not serve HTTPS. */
static int setup(void **state)
{
	pxe_setup(state);
	struct rig *rig = *state;

	rig_join(rig, 2);
	rig_join(rig, 3);
	set_https(rig, PXE__DHCP_MODE__DHCP_ON, (ProtobufCBinaryData){0, NULL});
	tls = (struct boot_tls){.port = 443, .ready_count = 2, .ready = {1, 3}};
	memset(tls.authority_sha256, 0xa5, sizeof tls.authority_sha256);
	rig->view.tls = &tls;
	return 0;
}

static void ask_firmware(struct ask *ask, const char *vendor_class, uint16_t arch)
{
	const uint8_t limit[] = {1472 >> 8, 1472 & 0xff};

	pxe_ask_rom(ask, vendor_class, arch);
	ask_option(ask, DHCP4_MAX_MESSAGE_BYTES, limit, sizeof limit);
}

/* Sub-option 175.90 of the last reply; empty if it has none. */
static struct dhcp4_sub_value roots_of(const struct rig *rig)
{
	struct dhcp4_sub_value all, roots = {NULL, 0};

	if (dhcp4_option(&rig->reply, DHCP4_IPXE, &all.data, &all.size))
		(void)dhcp4_sub_find(DHCP4_SUB_VENDOR, all.data, all.size, DHCP4_IPXE_TRUST,
			&roots.data, &roots.size);
	return roots;
}

static void expect_roots(const struct rig *rig, const void *second, size_t second_bytes)
{
	struct dhcp4_sub_value roots = roots_of(rig);

	assert_int_equal(roots.size, 64);
	assert_memory_equal(roots.data, tls.authority_sha256, 32);
	assert_memory_equal(roots.data + 32, second, second_bytes);
}

static void firmware_gets_the_authority_and_ipxe_keeps_its_own_root(void **state)
{
	struct rig *rig = *state;
	struct ask ask;

	ask_firmware(&ask, UEFI, 7);
	assert_true(rig_ask(rig, &ask));
	pxe_expect_file(rig, "ipxe/snponly.efi", "10.0.0.11", IP(10, 0, 0, 11));
	expect_roots(rig, "\x9f\xaf\x71\x7b", 4);
	tls.port = 0;
	assert_true(rig_ask(rig, &ask));
	assert_false(dhcp4_has(&rig->reply, DHCP4_IPXE));
}

static void a_small_reply_has_no_fingerprint(void **state)
{
	struct rig *rig = *state;
	struct ask ask;

	pxe_ask_rom(&ask, UEFI, 7);
	assert_true(rig_ask(rig, &ask));
	assert_false(dhcp4_has(&rig->reply, DHCP4_IPXE));
}

static void a_root_of_the_site_replaces_that_of_ipxe(void **state)
{
	struct rig *rig = *state;
	uint8_t site[2 + 32] = {DHCP4_IPXE_TRUST, 32, 1, 2, 3};
	struct ask ask;

	set_https(rig, PXE__DHCP_MODE__DHCP_ON, (ProtobufCBinaryData){sizeof site, site});
	ask_firmware(&ask, UEFI, 7);
	assert_true(rig_ask(rig, &ask));
	expect_roots(rig, site + 2, 32);
}

static void a_proxy_sends_the_fingerprint_from_port_4011(void **state)
{
	struct rig *rig = *state;
	struct ask ask;

	set_https(rig, PXE__DHCP_MODE__DHCP_PROXY, (ProtobufCBinaryData){0, NULL});
	ask_firmware(&ask, UEFI, 7);
	assert_true(rig_ask(rig, &ask));
	assert_false(dhcp4_has(&rig->reply, DHCP4_IPXE));
	pxe_ask_boot_server(&ask, DHCP4_REQUEST, IP(10, 0, 0, 11), 0, 0);
	assert_true(rig_ask(rig, &ask));
	expect_roots(rig, "\x9f\xaf\x71\x7b", 4);
}

static void only_an_ipxe_with_https_gets_the_first_script(void **state)
{
	struct rig *rig = *state;
	const uint8_t features[] = {
		DHCP4_IPXE_VERSION, 3, 1, 21, 1, DHCP4_IPXE_HTTP, 1, 1, DHCP4_IPXE_HTTPS, 1, 1};
	struct ask ask;

	ask_firmware(&ask, UEFI, 7);
	ask_option(&ask, DHCP4_IPXE, features, sizeof features);
	assert_true(rig_ask(rig, &ask));
	assert_non_null(strstr(rig->reply.header.file, ".ipxe?arch=7&tls=try"));
	ask_firmware(&ask, UEFI, 7);
	ask_option(&ask, DHCP4_IPXE, features, sizeof features - 3);
	assert_true(rig_ask(rig, &ask));
	assert_non_null(strstr(rig->reply.header.file, ".ipxe?arch=7"));
	assert_null(strstr(rig->reply.header.file, "tls"));
}

static void enrol(struct rig *rig, Pxe__Toggle of_host)
{
	uint8_t mac[6];
	ProtobufCBinaryData macs[] = {{sizeof mac, mac}};
	char *groups[] = {pxe_text("rack")};
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	group.name = groups[0];
	group.https_boot = PXE__TOGGLE__TOGGLE_YES;
	put.level = state_level_max();
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	rig_put(rig, &put);
	rig_mac(1, mac);
	host.name = pxe_text("n1");
	host.n_mac = host.n_groups = 1;
	host.mac = macs;
	host.groups = groups;
	host.https_boot = of_host;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	rig_put(rig, &put);
}

static void expect_http_boot(struct rig *rig, const char *url)
{
	struct ask ask;

	ask_firmware(&ask, "HTTPClient:Arch:00016:UNDI:003001", 16);
	assert_true(rig_ask(rig, &ask));
	pxe_expect_text(rig, DHCP4_BOOT_FILE, url, true);
}

static void only_enrolled_firmware_gets_an_https_url_and_only_of_a_ready_node(void **state)
{
	struct rig *rig = *state;

	expect_http_boot(rig, "http://10.0.0.11:8081/ipxe/snponly.efi");
	enrol(rig, PXE__TOGGLE__TOGGLE_NO);
	expect_http_boot(rig, "http://10.0.0.11:8081/ipxe/snponly.efi");
	enrol(rig, PXE__TOGGLE__TOGGLE_UNSET);
	expect_http_boot(rig, "https://10.0.0.11/ipxe/snponly.efi");
	tls = (struct boot_tls){.port = 8443, .ready_count = 1, .ready = {3}};
	expect_http_boot(rig, "https://10.0.0.13:8443/ipxe/snponly.efi");
	tls.ready_count = 0;
	expect_http_boot(rig, "http://10.0.0.11:8081/ipxe/snponly.efi");
}

/* ---- scripts */

typedef char *script_fn(const struct boot_source *source, const struct boot_client *client,
	const char *const *base_urls, size_t base_url_count);

static char *script_of(const struct rig *rig, script_fn *write, const char *profile, bool by_https)
{
	struct boot_client client = {.mac = {0x52, 0x54, 0, 0, 0, 1},
		.mac_bytes = 6,
		.arch = 7,
		.is_pxe = true,
		.is_ipxe = true,
		.by_https = by_https,
		.boot = "1a2b",
		.subnet_ip = IP(10, 0, 0, 100)};
	struct boot_source source;

	snprintf(client.profile, sizeof client.profile, "%s", profile);
	boot_source_of_model(rig->model, &source);
	source.tls = &tls;
	return write(&source, &client, nodes, 3);
}

static void expect_in(const char *script, const char *part)
{
	if (strstr(script, part) == NULL)
		fail_msg("no\n%s\nin\n%s", part, script);
}

#define CHAIN "chain --timeout 4000 --autofree --replace "
#define SELF  "/boot/52-54-00-00-00-01.ipxe?profile=debian12&arch=7&boot=1a2b"

static void the_first_script_tries_each_ready_node_and_then_http(void **state)
{
	char *script = script_of(*state, boot_script_first, "debian12", false);

	expect_in(script, ":start\nset crosscert none: ||\n" CHAIN "https://10.0.0.11" SELF
			  " ||\n" CHAIN "https://10.0.0.13" SELF " ||\n"
			  "clear crosscert ||\necho HTTPS failed: trying HTTP\n:try0\n");
	expect_in(script, "set node1 http://10.0.0.12:8082\n");
	expect_in(script, "${base}" SELF " || goto failed\n");
	assert_null(strstr(script, "vmlinuz"));
	free(script);
	tls.ready_count = 0;
	assert_null(script_of(*state, boot_script_first, "debian12", false));
}

static void a_script_by_https_loads_by_https_and_gives_the_system_plain_urls(void **state)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	char *initrds[] = {pxe_text("vmlinuz")}, *script;

	profile.name = pxe_text("p");
	profile.image = pxe_text("debian12");
	profile.kernel = initrds[0];
	profile.n_initrd = 1;
	profile.initrd = initrds;
	profile.args = pxe_text("phone={{phone_home}}");
	pxe_put_profile(*state, &profile);
	script = script_of(*state, boot_script, "p", true);
	expect_in(script, "clear crosscert ||\n");
	expect_in(
		script, "set node0 http://10.0.0.11:8081\nset node1 http://10.0.0.13:8083\n:start");
	expect_in(script, "kernel --timeout 4000 https://10.0.0.13/debian12@");
	expect_in(script, "vmlinuz https://10.0.0.13/debian12@");
	expect_in(script, " phone=${base}/phone-home/");
	assert_null(strstr(script, " ${base}/"));
	free(script);
	script = script_of(*state, boot_script, "p", false);
	assert_null(strstr(script, "https"));
	free(script);
}

static void a_machine_that_waits_goes_on_when_https_is_turned_off(void **state)
{
	char *script = script_of(*state, boot_script, "wait", true);

	expect_in(script, CHAIN "https://10.0.0.11/boot/52-54-00-00-00-01.ipxe?arch=7");
	expect_in(script, CHAIN "http://10.0.0.11:8081/boot/52-54-00-00-00-01.ipxe?tls=try&");
	free(script);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, pxe_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(firmware_gets_the_authority_and_ipxe_keeps_its_own_root),
		TEST(a_small_reply_has_no_fingerprint),
		TEST(a_root_of_the_site_replaces_that_of_ipxe),
		TEST(a_proxy_sends_the_fingerprint_from_port_4011),
		TEST(only_an_ipxe_with_https_gets_the_first_script),
		TEST(only_enrolled_firmware_gets_an_https_url_and_only_of_a_ready_node),
		TEST(the_first_script_tries_each_ready_node_and_then_http),
		TEST(a_script_by_https_loads_by_https_and_gives_the_system_plain_urls),
		TEST(a_machine_that_waits_goes_on_when_https_is_turned_off),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
