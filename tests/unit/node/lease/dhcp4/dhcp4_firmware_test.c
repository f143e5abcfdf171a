/* Firmware that is recognised by what it says: the features of an iPXE, and option 97 of a Raspberry Pi. */
#include "proto/wire/dhcp/dhcp4_names.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_pxe_kit.h"

#define UNDIONLY "tftp://10.0.0.11/ipxe/undionly.kpxe"
#define SNPONLY  "tftp://10.0.0.11/ipxe/snponly.efi"
#define SCRIPT   "http://10.0.0.11:8081/boot/"

#define VERSION "\xeb\x03\x01\x15\x01"
#define HTTP    "\x13\x01\x01"
#define TFTP    "\x15\x01\x01"
#define BZIMAGE "\x18\x01\x01"
#define EFI     "\x24\x01\x01"
#define MENU    "\x27\x01\x01"

struct rom {
	uint16_t arch;
	const char *user_class; /* NULL: none */
	const char *features;
	const char *loader;
};

static const struct rom limited[] = {{0, "iPXE", VERSION TFTP, UNDIONLY},
	{0, "iPXE", VERSION TFTP HTTP MENU, UNDIONLY}, {7, "iPXE", VERSION TFTP EFI MENU, SNPONLY},
	{0, "gPXE", VERSION TFTP HTTP BZIMAGE, UNDIONLY}, {0, NULL, TFTP HTTP BZIMAGE, UNDIONLY}};
static const struct rom full = {0, "iPXE", VERSION TFTP HTTP BZIMAGE MENU, NULL};

static int setup_proxy(void **state)
{
	pxe_setup(state);
	rig_mode(*state, PXE__DHCP_MODE__DHCP_PROXY);
	return 0;
}

static void set_profile(struct rig *rig, const char *profile)
{
	rig_subnet(rig, "lab", IP(10, 0, 0, 0), profile);
}

static struct ask ask_of(const struct rom *rom, unsigned client, uint32_t xid)
{
	struct ask ask;

	pxe_ask_rom(&ask, "PXEClient", rom->arch);
	ask.client = client;
	ask.xid = xid;
	ask.flags = 0;
	if (rom->user_class != NULL)
		ask_text(&ask, DHCP4_USER_CLASS, rom->user_class);
	ask_text(&ask, DHCP4_IPXE, rom->features);
	return ask;
}

/* `file` is the beginning of the boot file's name. */
static void expect(struct rig *rig, struct ask ask, const char *file)
{
	rig_pass(rig, 3000);
	assert_true(rig_ask(rig, &ask));
	if (strncmp(rig->reply.header.file, file, strlen(file)) != 0)
		fail_msg("client %u, xid %u: '%s', not '%s'", ask.client, (unsigned)ask.xid,
			rig->reply.header.file, file);
}

static void a_limited_rom_gets_the_loader_with_every_profile(void **state) /* FIELD 38 */
{
	static const char *const profiles[] = {"debian12", "menu", "wait", "local"};
	struct rig *rig = *state;

	for (size_t i = 0; i < sizeof profiles / sizeof profiles[0]; i++) {
		set_profile(rig, profiles[i]);
		for (unsigned k = 0; k < sizeof limited / sizeof limited[0]; k++)
			expect(rig, ask_of(&limited[k], k + 1, 1), limited[k].loader);
		expect(rig, ask_of(&full, 9, 1), SCRIPT);
	}
}

static void a_rom_without_menus_gets_the_loader_only_for_a_menu(void **state)
{
	const struct rom rom = {0, "iPXE", VERSION TFTP HTTP BZIMAGE, NULL};
	struct rig *rig = *state;

	expect(rig, ask_of(&rom, 1, 1), SCRIPT);
	set_profile(rig, "menu");
	expect(rig, ask_of(&rom, 1, 2), UNDIONLY);
}

static void a_limited_loader_does_not_get_itself_for_ever(void **state)
{
	struct rig *rig = *state;
	struct ask ask = ask_of(&limited[1], 9, 1);

	ask.flags = DHCP4_FLAG_BROADCAST;
	expect(rig, ask, SCRIPT);
	for (unsigned k = 0; k < sizeof limited / sizeof limited[0]; k++) {
		for (uint32_t xid = 1; xid <= 4; xid++) { /* the fourth is a new boot */
			for (unsigned sent = 0; sent < 3; sent++)
				expect(rig, ask_of(&limited[k], k + 1, xid),
					xid == 3 ? SCRIPT : limited[k].loader);
		}
	}
}

static void a_loop_ends_although_the_transaction_id_repeats(void **state)
{
	struct rig *rig = *state;

	for (unsigned round = 1; round <= 3; round++) {
		expect(rig, ask_of(&limited[2], 1, 1), round == 3 ? SCRIPT : SNPONLY);
		rig_pass(rig, DHCP_CHAINLOAD_EXCHANGE_MS);
	}
	for (unsigned round = 1; round <= 3; round++) {
		struct ask ask = ask_of(&limited[2], 2, 1);

		for (ask.secs = 4; ask.secs <= 8; ask.secs += 4) /* as iPXE counts */
			expect(rig, ask, round == 3 ? SCRIPT : SNPONLY);
	}
}

static void quick_restarts_are_not_a_loop(void **state)
{
	struct rig *rig = *state;

	for (uint32_t xid = 1; xid < 10; xid += 2) {
		expect(rig, ask_of(&limited[0], 1, xid), UNDIONLY);
		expect(rig, ask_of(&full, 1, xid + 1), SCRIPT);
	}
}

static void a_rom_without_http_and_without_a_loader_is_reported(void **state)
{
	const struct rom rom = {DHCP4_ARCH_UEFI_X86, "iPXE", VERSION TFTP EFI, NULL};
	struct rig *rig = *state;
	struct ask ask = ask_of(&rom, 1, 1);
	const char *text;

	assert_true(rig_ask(rig, &ask));
	assert_string_equal(rig->reply.header.file, "");
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_OFFER, &text));
	assert_non_null(strstr(text, "without HTTP"));
}

static void a_raspberry_pi_is_recognised_by_option_97(void **state) /* FIELD 25 */
{
	static const struct {
		const char option[18];
		bool is_pi;
	} cases[] = {{"\0RPi4\x11\x31\xc0\0\x11\x22\x33\x44\1\2\3\4", true},
		{"\0RPi5\x70\x41\xd0\0\x11\x22\x33\x44\1\2\3\4", true},
		{"\0rack\x70\x41\xd0\0\0\0\0\1\1\2\3\4", true}, /* it has the MAC address */
		{"\0rack\x70\x41\xd0\0\0\0\0\2\1\2\3\4", false},
		{"\0\0\0\0\0\0\0\0\0\0\0\0\1\0\0\0\0", false}};
	static const char *const files[] = {"config.txt", "vmlinuz"};
	const uint64_t holders[] = {1};
	Pxe__Profile profile = PXE__PROFILE__INIT;
	struct rig *rig = *state;
	const uint8_t *menu;
	size_t bytes;

	rig_image(rig, "pi5", files, 2, holders, 1);
	profile.name = profile.image = pxe_text("pi5");
	profile.kernel = pxe_text("vmlinuz");
	pxe_put_profile(rig, &profile);
	set_profile(rig, "pi5");
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = (uint32_t)i + 1};

		ask_text(&ask, DHCP4_VENDOR_CLASS, "PXEClient:Arch:00000:UNDI:002001");
		pxe_ask_arch(&ask, 0, -1);
		ask_option(&ask, DHCP4_CLIENT_UUID, cases[i].option, 17);
		expect(rig, ask, cases[i].is_pi ? "pi5@" : "ipxe/undionly.kpxe");
		assert_int_equal(
			pxe_vendor(rig, DHCP4_PXE_BOOT_MENU, &menu, &bytes), cases[i].is_pi);
	}
}

static struct ask ask_with_interface(const char *vendor_class, uint16_t arch)
{
	struct ask ask;

	pxe_ask_rom(&ask, vendor_class, arch);
	ask_option(&ask, DHCP4_CLIENT_NDI, "\1\3\x10", 3);
	return ask;
}

static void firmware_with_its_own_vendor_class_boots(void **state) /* FIELD 46b */
{
	struct rig *rig = *state;
	struct ask ask = ask_with_interface("NVIDIA/BF/PXE", 11);

	assert_true(rig_ask(rig, &ask));
	pxe_expect_text(rig, DHCP4_VENDOR_CLASS, "PXEClient", false);
	pxe_ask_boot_server(&ask, DHCP4_REQUEST, rig->view.serve_ip, 0, 0);
	expect(rig, ask, "ipxe/snponly-arm64.efi");

	ask = ask_with_interface("NVIDIA/BF/PXE", 19);
	ask.giaddr = IP(10, 0, 0, 1);
	expect(rig, ask, "http://10.0.0.11:8081/ipxe");
	pxe_expect_text(rig, DHCP4_VENDOR_CLASS, "HTTPClient", false);
}

static void other_clients_with_an_architecture_get_no_boot_file(void **state) /* FIELD 46b */
{
	struct rig *rig = *state;
	struct ask asks[4] = {ask_with_interface("U-Boot.armv8", 22)};

	pxe_ask_rom(&asks[1], "NVIDIA/BF/OOB", 11);
	asks[2] = asks[3] = (struct ask){.type = DHCP4_DISCOVER};
	ask_option(&asks[2], DHCP4_CLIENT_NDI, "\1\3\x10", 3);
	ask_option(&asks[3], DHCP4_CLIENT_NDI, "\1\3\x10", 3);
	pxe_ask_arch(&asks[3], 7, -1);
	ask_option(&asks[3], DHCP4_PARAMETER_LIST, "\1\3\6\x0c", 4);
	for (unsigned i = 0; i < 4; i++) {
		asks[i].client = i + 1;
		assert_true(rig_ask(rig, &asks[i]));
		pxe_expect_no_boot(rig);
	}
}

#define WHOLE(name) cmocka_unit_test_setup_teardown(name, pxe_setup, pxe_teardown)
#define PROXY(name)                                                                                \
	{                                                                                          \
#name "_in_proxy_mode", name, setup_proxy, pxe_teardown, NULL                      \
	}

int main(void)
{
	const struct CMUnitTest tests[] = {
		WHOLE(a_limited_rom_gets_the_loader_with_every_profile),
		PROXY(a_limited_rom_gets_the_loader_with_every_profile),
		WHOLE(a_rom_without_menus_gets_the_loader_only_for_a_menu),
		WHOLE(a_limited_loader_does_not_get_itself_for_ever),
		PROXY(a_limited_loader_does_not_get_itself_for_ever),
		WHOLE(a_loop_ends_although_the_transaction_id_repeats),
		WHOLE(firmware_with_its_own_vendor_class_boots),
		PROXY(firmware_with_its_own_vendor_class_boots),
		WHOLE(other_clients_with_an_architecture_get_no_boot_file),
		WHOLE(quick_restarts_are_not_a_loop),
		WHOLE(a_rom_without_http_and_without_a_loader_is_reported),
		WHOLE(a_raspberry_pi_is_recognised_by_option_97),
		PROXY(a_raspberry_pi_is_recognised_by_option_97),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
