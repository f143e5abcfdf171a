/* The replies that make firmware cancel its network boot and continue with its disk. */
#include "proto/wire/dhcp/dhcp4_names.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_pxe_kit.h"

#define BIOS "PXEClient:Arch:00000:UNDI:002001"
#define UEFI "PXEClient:Arch:00007:UNDI:003016"
#define HTTP "HTTPClient:Arch:00016:UNDI:003001"
#define NODE IP(10, 0, 0, 11)

static int setup(void **state)
{
	pxe_setup(state);
	rig_subnet(*state, "lab", IP(10, 0, 0, 0), "local");
	return 0;
}

static void discover(struct rig *rig, const char *vendor_class, uint16_t arch)
{
	struct ask ask;
	pxe_ask_rom(&ask, vendor_class, arch);
	rig_pass(rig, 3000);
	rig_ask(rig, &ask);
}

static void select_offer(struct rig *rig, const char *vendor_class, uint16_t arch)
{
	struct ask ask;
	pxe_ask_rom(&ask, vendor_class, arch);
	ask.type = DHCP4_REQUEST;
	ask.requested = rig->reply.header.yiaddr;
	ask.server = rig_ip4(rig, DHCP4_SERVER_ID);
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
}

static void query_port_4011(struct rig *rig)
{
	struct ask ask;
	pxe_ask_rom(&ask, UEFI, DHCP4_ARCH_UEFI_X64);
	pxe_ask_boot_server(&ask, DHCP4_REQUEST, NODE, 0, 0);
	rig_send(rig, &ask);
}

static void expect_disk_menu(const struct rig *rig)
{
	const uint8_t *value;
	size_t size;
	assert_true(rig->effects.has_reply);
	pxe_expect_text(rig, DHCP4_VENDOR_CLASS, "PXEClient", false);
	pxe_expect_vendor(rig, DHCP4_PXE_DISCOVERY_CONTROL, "\3", 1);
	pxe_expect_vendor(rig, DHCP4_PXE_BOOT_MENU, "\0\0\12Local disk", 13);
	assert_true(pxe_vendor(rig, DHCP4_PXE_MENU_PROMPT, &value, &size));
	assert_int_equal(value[0], 0); /* the timeout */
	assert_false(dhcp4_has(&rig->reply, DHCP4_BOOT_FILE));
	assert_string_equal(rig->reply.header.file, "");
}

static void expect_last_event(const struct rig *rig, Pxe__EventKind kind, const char *text)
{
	const struct event *event = &rig->effects.event[rig->effects.event_count - 1];
	assert_int_equal(event->kind, kind);
	assert_string_equal(event->text, text);
	assert_string_equal(event->profile, "local");
}

static void put_host(struct rig *rig, bool locked)
{
	uint8_t mac[6], ip[] = {10, 0, 0, 150}, file[] = "own.cfg";
	Pxe__Option option = PXE__OPTION__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Host host = PXE__HOST__INIT;
	rig_mac(1, mac);
	host.name = pxe_text("n01");
	host.n_mac = 1;
	host.mac = &(ProtobufCBinaryData){sizeof mac, mac};
	host.ip = (ProtobufCBinaryData){sizeof ip, ip};
	host.locked = locked;
	option.code = DHCP4_BOOT_FILE;
	option.data = (ProtobufCBinaryData){sizeof file - 1, file};
	host.n_options = 1;
	host.options = &(Pxe__Option *){&option};
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	put.level = state_level_max();
	rig_put(rig, &put);
}

static void pxe_gets_a_menu_with_only_the_disk(void **state) /* FIELD 64 */
{
	struct rig *rig = *state;
	discover(rig, BIOS, DHCP4_ARCH_BIOS);
	expect_disk_menu(rig);
	discover(rig, UEFI, DHCP4_ARCH_UEFI_X64);
	expect_disk_menu(rig);
	select_offer(rig, UEFI, DHCP4_ARCH_UEFI_X64);
	expect_disk_menu(rig);
	expect_last_event(rig, PXE__EVENT_KIND__EVENT_DHCP_ACK, "");
}

static void http_boot_gets_a_url_that_it_rejects(void **state) /* FIELD 65 */
{
	struct rig *rig = *state;
	for (int is_proxy = 0; is_proxy < 2; is_proxy++) {
		rig_mode(rig, is_proxy ? PXE__DHCP_MODE__DHCP_PROXY : PXE__DHCP_MODE__DHCP_ON);
		discover(rig, HTTP, DHCP4_ARCH_X64_HTTP);
		rig_expect_reply(rig, DHCP4_OFFER);
		pxe_expect_text(rig, DHCP4_VENDOR_CLASS, "HTTPClient", false);
		pxe_expect_text(rig, DHCP4_BOOT_FILE, "local://10.0.0.11/boot-from-disk", true);
	}
}

static void u_boot_and_a_raspberry_pi_get_only_an_address(void **state)
{
	struct rig *rig = *state;
	discover(rig, "PXEClient:Arch:00022:UNDI:003000", DHCP4_ARCH_UBOOT_ARM64);
	pxe_expect_no_boot(rig);
	discover(rig, BIOS, DHCP4_ARCH_RPI);
	pxe_expect_no_boot(rig);
}

static void bootp_keeps_the_boot_options_of_its_host(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_BOOTP, .client = 1};
	const uint8_t filler[200] = {0}; /* the reply is no longer than the request */
	ask_option(&ask, 224, filler, sizeof filler);
	put_host(rig, false);
	assert_true(rig_ask(rig, &ask));
	pxe_expect_text(rig, DHCP4_BOOT_FILE, "own.cfg", false);
}

static void in_proxy_mode_uefi_gets_the_menu_from_port_4011(void **state) /* FIELD 30 */
{
	struct rig *rig = *state;
	rig_mode(rig, PXE__DHCP_MODE__DHCP_PROXY);
	discover(rig, BIOS, DHCP4_ARCH_BIOS);
	expect_disk_menu(rig);
	discover(rig, UEFI, DHCP4_ARCH_UEFI_X64);
	pxe_expect_text(rig, DHCP4_VENDOR_CLASS, "PXEClient", false);
	assert_false(dhcp4_has(&rig->reply, DHCP4_VENDOR_INFO));
	query_port_4011(rig);
	expect_disk_menu(rig);
	assert_int_equal(
		rig->reply.header.yiaddr, 0); /* or EDK II discards a reply without a file */
	expect_last_event(rig, PXE__EVENT_KIND__EVENT_DHCP_PROXY, "");
}

static void a_node_that_may_have_missed_an_arming_does_not_cancel(void **state)
{
	struct rig *rig = *state;
	rig->view.fresh = false;
	discover(rig, UEFI, DHCP4_ARCH_UEFI_X64);
	rig_expect_reply(rig, DHCP4_OFFER);
	pxe_expect_no_boot(rig);
	select_offer(rig, UEFI, DHCP4_ARCH_UEFI_X64); /* as if another node had made the offer */
	expect_disk_menu(rig);
	rig_mode(rig, PXE__DHCP_MODE__DHCP_PROXY);
	discover(rig, UEFI, DHCP4_ARCH_UEFI_X64);
	rig_expect_silence(rig);
	query_port_4011(rig);
	rig_expect_silence(rig);
}

static void a_locked_host_leaves_instead_of_its_installer(void **state)
{
	struct rig *rig = *state;
	Pxe__Profile profile = PXE__PROFILE__INIT;
	const char *text = "";
	profile.name = pxe_text("wipe");
	profile.image = pxe_text("debian12");
	profile.kernel = pxe_text("vmlinuz");
	profile.erases = PXE__ERASES__ERASES_YES;
	profile.every_boot = true;
	pxe_put_profile(rig, &profile);
	rig_subnet(rig, "lab", IP(10, 0, 0, 0), "wipe");
	put_host(rig, true);
	discover(rig, UEFI, DHCP4_ARCH_UEFI_X64);
	expect_disk_menu(rig);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_OFFER, &text));
	assert_non_null(strstr(text, "is locked"));
	select_offer(rig, UEFI, DHCP4_ARCH_UEFI_X64);
	expect_last_event(rig, PXE__EVENT_KIND__EVENT_DHCP_ACK, "");
	rig_mode(rig, PXE__DHCP_MODE__DHCP_PROXY);
	discover(rig, BIOS, DHCP4_ARCH_BIOS);
	expect_disk_menu(rig);
	assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, &text));
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_PROXY, &text));
	assert_non_null(strstr(text, "is locked"));
}

/* The host's own options, or another server, may name its boot file. */
static void expect_no_cancel(struct rig *rig)
{
	struct ask ask;
	const uint8_t wanted[] = {DHCP4_BOOT_FILE};
	pxe_ask_rom(&ask, UEFI, DHCP4_ARCH_UEFI_X64);
	ask_option(&ask, DHCP4_PARAMETER_LIST, wanted, sizeof wanted);
	rig_pass(rig, 3000);
	assert_true(rig_ask(rig, &ask));
	assert_false(dhcp4_has(&rig->reply, DHCP4_VENDOR_INFO));
	assert_true(dhcp4_has(&rig->reply, DHCP4_BOOT_FILE));
	rig_mode(rig, PXE__DHCP_MODE__DHCP_PROXY);
	discover(rig, UEFI, DHCP4_ARCH_UEFI_X64);
	rig_expect_silence(rig);
}

static void a_lock_does_not_cancel_the_boot_of_a_host_without_a_profile(void **state)
{
	struct rig *rig = *state;
	rig_subnet(rig, "lab", IP(10, 0, 0, 0), "");
	put_host(rig, true);
	expect_no_cancel(rig);
}

static void a_host_without_a_profile_boots_as_before_its_one_time_boot(void **state)
{
	struct rig *rig = *state;
	struct model_result result;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__BootOnce once = PXE__BOOT_ONCE__INIT;
	Pxe__BootCancel cancel = PXE__BOOT_CANCEL__INIT;
	rig_subnet(rig, "lab", IP(10, 0, 0, 0), "");
	put_host(rig, false);
	once.host = cancel.host = pxe_text("n01");
	once.profile = pxe_text("debian12");
	once.serial = 1; /* the record then outlasts the cancel */
	once.serial_is_new = true;
	command.op_case = PXE__COMMAND__OP_BOOT_ONCE;
	command.boot_once = &once;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	discover(rig, UEFI, DHCP4_ARCH_UEFI_X64);
	assert_string_equal(rig->reply.header.file, "ipxe/snponly.efi");
	command.op_case = PXE__COMMAND__OP_BOOT_CANCEL;
	command.boot_cancel = &cancel;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	expect_no_cancel(rig);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, pxe_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(pxe_gets_a_menu_with_only_the_disk),
		TEST(http_boot_gets_a_url_that_it_rejects),
		TEST(u_boot_and_a_raspberry_pi_get_only_an_address),
		TEST(bootp_keeps_the_boot_options_of_its_host),
		TEST(in_proxy_mode_uefi_gets_the_menu_from_port_4011),
		TEST(a_node_that_may_have_missed_an_arming_does_not_cancel),
		TEST(a_locked_host_leaves_instead_of_its_installer),
		TEST(a_lock_does_not_cancel_the_boot_of_a_host_without_a_profile),
		TEST(a_host_without_a_profile_boots_as_before_its_one_time_boot),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
