/* Named files in an initramfs, plain ISOs, and a medium's own shim, over a real disk. */
#include "proto/rule/rule_level.h"
#include "tests/unit/node/files/content/content_fixture.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define MAC    "52-54-00-aa-00-02"
#define SCRIPT "boot/" MAC ".ipxe"
#define PINNED "disc@0707070707070707"

static const char stored[] = "the file of the disc";

static void put_disc(struct fixture *f)
{
	static const struct {
		const char *path;
		uint64_t bytes;
	} table[] = {{"EFI/BOOT/BOOTX64.EFI", sizeof stored}, {"EFI/BOOT/grub.cfg", sizeof stored},
		{"VMLINUZ", 100}, {"a", 4}, {"a=b", 4}, {"boot/grub/grub.cfg", sizeof stored},
		{"huge", (uint64_t)UINT32_MAX + 1}, {"initrd.img", 101}, {"largest", UINT32_MAX},
		{"pve.iso", 0x1234567}, {"tool.img", sizeof stored}}; /* in byte order, as stored */
	enum { COUNT = sizeof table / sizeof table[0] };
	Pxe__ImageVersion version = PXE__IMAGE_VERSION__INIT;
	Pxe__ImageFile file[COUNT], *files[COUNT];
	uint8_t key[RECORD_KEY_MAX], sha256[32], digest[32];

	fixture_blob(f->blobs, stored, sizeof stored, sha256);
	memset(digest, 7, sizeof digest);
	for (size_t i = 0; i < COUNT; i++) {
		pxe__image_file__init(&file[i]);
		file[i].path = fixture_text(table[i].path);
		file[i].bytes = table[i].bytes;
		file[i].sha256 = (ProtobufCBinaryData){32, sha256};
		files[i] = &file[i];
	}
	version.image = fixture_text("disc");
	version.digest = (ProtobufCBinaryData){32, digest};
	version.files = files;
	version.n_files = COUNT;
	version.published = true;
	fixture_put_key(f, key, record_key_version("disc", digest, key), &version.base);
	fixture_image(f, "disc", digest);
}

static int setup(void **state)
{
	static const uint8_t ip[] = {10, 0, 0, 5};
	uint8_t mac[] = {0x52, 0x54, 0, 0xaa, 0, 2}, own_ip[] = {10, 0, 0, 50}, key[RECORD_KEY_MAX];
	struct fixture *f = fixture_open(1);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Lease lease = PXE__LEASE__INIT;

	fixture_member(f, 1, "a", ip, 8080);
	put_disc(f);
	lease.mac = (ProtobufCBinaryData){6, mac};
	lease.state = PXE__LEASE_STATE__LEASE_BOUND;
	fixture_put(f, RECORD_LEASE, own_ip, 4, &lease.base);
	host.name = fixture_text("n02");
	host.profile = fixture_text("p");
	host.mac = &lease.mac;
	host.n_mac = 1;
	fixture_put(f, RECORD_HOST, "n02", 3, &host.base);
	kv_state_put(
		f->kv, key, record_key(RECORD_HOST_MAC, mac, 6, key), (const uint8_t *)"n02", 3);
	*state = f;
	return 0;
}

static int teardown(void **state)
{
	fixture_close(*state);
	return 0;
}

/* The host's profile. Its image is pinned by digits, as that of a one-time boot is. */
static void put_profile(struct fixture *f, Pxe__Profile *profile)
{
	static uint64_t revision;
	Pxe__Clock clock = PXE__CLOCK__INIT;

	profile->name = fixture_text("p");
	profile->image = fixture_text(PINNED);
	fixture_put(f, RECORD_PROFILE, "p", 1, &profile->base);
	clock.revision = ++revision;
	clock.level = STATE_LEVEL_MIN;
	clock.stamp_ms = 1000000;
	fixture_put(f, RECORD_CLOCK, NULL, 0, &clock.base);
	fixture_sync(f);
}

static void put_initrd(struct fixture *f, const char *entry)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Template note = PXE__TEMPLATE__INIT, bad = PXE__TEMPLATE__INIT;
	Pxe__Template *templates[] = {&note, &bad};
	char *initrds[] = {fixture_text("initrd.img"), fixture_text(entry)};

	note.name = fixture_text("note");
	note.text = fixture_text("I am {{name}}\n");
	bad.name = fixture_text("bad");
	bad.text = fixture_text("{{vars.unset}}");
	profile.kernel = fixture_text("vmlinuz");
	profile.initrd = initrds;
	profile.n_initrd = 2;
	profile.templates = templates;
	profile.n_templates = 2;
	put_profile(f, &profile);
}

static int open_path(
	struct fixture *f, const char *path, const char *query, struct content *content)
{
	const struct content_request request = {
		.path = path, .query = query, .client_ip = 0x0a000032, .local_ip = 0x0a000005};

	return request_route(f->requests, &request, content);
}

static void expect_text(struct fixture *f, const char *path, const char *query, const char *part)
{
	struct content content;

	assert_int_equal(open_path(f, path, query, &content), 0);
	assert_int_equal(content.kind, CONTENT_TEXT);
	if (strstr(content.text, part) == NULL)
		fail_msg("'%s' is not in:\n%s", part, content.text);
	content_fini(&content);
}

static void expect_kind(
	struct fixture *f, const char *path, const char *query, enum content_kind kind)
{
	struct content content;

	assert_int_equal(open_path(f, path, query, &content), 0);
	assert_int_equal(content.kind, kind);
	content_fini(&content);
}

static void test_each_loader_gets_the_parts_that_it_needs(void **state)
{
	struct fixture *f = *state;

	put_initrd(f, "pve.iso=/proxmox.iso");
	expect_text(f, SCRIPT, "arch=0", "/" PINNED "/pve.iso proxmox.iso || ");
	expect_text(f, SCRIPT, "arch=7",
		" initrd=initrd.img initrd=cpio-pad initrd=cpio-head initrd=proxmox.iso || ");
	expect_text(f, SCRIPT, "arch=7", "/@pad/" PINNED "/initrd.img || ");
	expect_text(f, "grub.cfg", NULL,
		"/'initrd.img' \"$node\"/@head/'" PINNED "/pve.iso=proxmox.iso' \"$node\"/" PINNED
		"/'pve.iso'; then");
	expect_text(f, "pxelinux.cfg/default", NULL,
		"/initrd.img,::/@head/" PINNED "/pve.iso=proxmox.iso,::/" PINNED "/pve.iso\n");
	expect_text(f, "extlinux.conf", NULL, "cannot add the named files of profile p");
	put_initrd(f, "note=vmlinuz");
	expect_text(
		f, SCRIPT, "arch=0", "--name 2-vmlinuz ${base}/@text/p/t/" MAC "/note vmlinuz ");
	expect_text(f, "grub.cfg", NULL, "/@cpio/'p/t/" MAC "/note=vmlinuz'; then");
}

static void test_a_file_with_an_equals_sign_stays_an_ordinary_initrd(void **state)
{
	struct fixture *f = *state;

	put_initrd(f, "a=b");
	expect_text(f, SCRIPT, "arch=7", " initrd=initrd.img initrd=a_b || ");
	expect_text(f, SCRIPT, "arch=0", "/" PINNED "/a%3Db || ");
}

static void test_what_cannot_arrive_is_reported_before_anything_is_loaded(void **state)
{
	struct fixture *f = *state;
	struct content content;

	put_initrd(f, "largest=x");
	expect_text(f, SCRIPT, "arch=0", "/largest x || ");
	put_initrd(f, "huge=x");
	expect_text(f, SCRIPT, "arch=0", "Network boot: huge of image disc is too large");
	expect_text(f, "grub.cfg", NULL, "smaller than 4 GiB");
	assert_int_equal(open_path(f, "@head/disc/huge=x", NULL, &content), -ENOENT);
	put_initrd(f, "missing=x");
	expect_text(f, SCRIPT, "arch=7", "Network boot: image disc has no file missing,");
	put_initrd(f, "bad=x");
	expect_text(f, "pxelinux.cfg/default", NULL, "Network boot: template bad, line 1");
}

static void test_a_header_ends_where_its_file_begins(void **state)
{
	static const char head[] =
		"070701"
		"00000000000081A4000000000000000000000001000000000123456700000000"
		"0000000000000000000000000000000C00000000"
		"proxmox.iso\0\0";
	static const char zeros[4096];
	struct fixture *f = *state;
	struct content content;

	put_initrd(f, "pve.iso=proxmox.iso");
	assert_int_equal(open_path(f, "@head/" PINNED "/pve.iso=proxmox.iso", NULL, &content), 0);
	assert_int_equal(content.bytes, 4096);
	assert_memory_equal(content.text, zeros, 4096 - sizeof head);
	assert_memory_equal(content.text + 4096 - sizeof head, head, sizeof head);
	assert_int_equal(content.stage, PXE__BOOT_STAGE__STAGE_INITRD);
	assert_string_equal(content.host, "n02");
	content_fini(&content);
	assert_int_equal(open_path(f, "@pad/" PINNED "/initrd.img", NULL, &content), 0);
	assert_int_equal(content.bytes, 7);
	assert_memory_equal(content.text, zeros, 7);
	content_fini(&content);
}

static void test_malformed_parts_are_not_found(void **state)
{
	static const char *const paths[] = {"@head/disc/pve.iso",
		"@head/disc/pve.iso=", "@head/disc/pve.iso=a b", "@head/disc/none=x", "@pad/disc",
		"@cpio/p/t/" MAC "/note", "@cpio/other/t/" MAC "/note=x", "@text/p&item=1/t/note",
		"@text/p"};
	struct fixture *f = *state;
	struct content content;

	put_initrd(f, "note=x");
	expect_text(f, "@text/p/t/note", NULL, "I am n02\n");
	for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
		assert_int_equal(open_path(f, paths[i], NULL, &content), -ENOENT);
}

static void put_once(struct fixture *f, Pxe__OnceState state)
{
	Pxe__Once once = PXE__ONCE__INIT;

	once.host = fixture_text("n02");
	once.profile = fixture_text("p");
	once.state = state;
	once.boot = fixture_text("0000beef");
	once.tries = state == PXE__ONCE_STATE__ONCE_CLAIMED;
	once.tries_max = 1;
	once.armed_ms = 500;
	once.claimed_ms = 1000;
	fixture_put(f, RECORD_ONCE, "n02", 3, &once.base);
	fixture_sync(f);
}

static void test_a_plain_iso_is_a_disk_and_claims_its_boot_once(void **state)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	struct fixture *f = *state;
	struct content content;

	profile.iso = fixture_text("tool.img");
	profile.chain = PXE__CHAIN__CHAIN_GRUB;
	put_profile(f, &profile);
	expect_text(
		f, SCRIPT, "arch=7", "\nsanhook --no-describe ${node0}/" PINNED "/tool.img || ");
	assert_int_equal(open_path(f, "disc/tool.img", NULL, &content), 0);
	assert_string_equal(content.media_type, "application/vnd.efi-iso");
	assert_true(content.is_disk);
	content_fini(&content);
	put_once(f, PXE__ONCE_STATE__ONCE_ARMED);
	expect_kind(f, "disc/tool.img", NULL, CONTENT_CLAIM);
	put_once(f, PXE__ONCE_STATE__ONCE_CLAIMED);
	expect_kind(f, "disc/tool.img", "arch=7", CONTENT_FILE);
}

static void test_the_grub_of_a_medium_gets_the_generated_configuration(void **state)
{
	static const char *const paths[] = {PINNED "/efi/boot/grub.cfg", "/EFI/BOOT/grub.cfg",
		"/boot/grub/grub.cfg", PINNED "/EFI/BOOT/grub.cfg-01-" MAC};
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Loader loader = PXE__LOADER__INIT, *loaders = &loader;
	struct fixture *f = *state;

	loader.arch = fixture_text("uefi-x64");
	loader.path = fixture_text("EFI/BOOT/BOOTX64.EFI");
	profile.loaders = &loaders;
	profile.n_loaders = 1;
	profile.kernel = fixture_text("vmlinuz");
	put_profile(f, &profile);
	expect_kind(f, paths[0], NULL, CONTENT_FILE);
	profile.chain = PXE__CHAIN__CHAIN_SHIM;
	put_profile(f, &profile);
	for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
		expect_text(f, paths[i], NULL, "Booting p (" PINNED ")");
	expect_kind(f, PINNED "/boot/grub/grub.cfg", NULL, CONTENT_FILE);
}

static void test_a_try_needs_a_quorum_for_its_answers_unless_its_permit_is_certain(void **state)
{
	Pxe__Template answers = PXE__TEMPLATE__INIT, *templates = &answers;
	Pxe__Profile profile = PXE__PROFILE__INIT;
	struct fixture *f = *state;

	answers.name = fixture_text("answers");
	answers.text = fixture_text("wget '{{permit_url}}'\nclearpart --all\n");
	profile.kernel = fixture_text("vmlinuz");
	profile.templates = &templates;
	profile.n_templates = 1;
	request_context_set_current(f->requests, false);
	put_once(f, PXE__ONCE_STATE__ONCE_CLAIMED);
	put_profile(f, &profile);
	expect_kind(f, "t/" MAC "/answers", NULL, CONTENT_CLAIM);
	profile.permit = fixture_text("always");
	put_profile(f, &profile);
	expect_text(f, "t/" MAC "/answers", NULL, "clearpart");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_each_loader_gets_the_parts_that_it_needs),
		TEST(test_a_file_with_an_equals_sign_stays_an_ordinary_initrd),
		TEST(test_what_cannot_arrive_is_reported_before_anything_is_loaded),
		TEST(test_a_header_ends_where_its_file_begins),
		TEST(test_malformed_parts_are_not_found),
		TEST(test_a_plain_iso_is_a_disk_and_claims_its_boot_once),
		TEST(test_the_grub_of_a_medium_gets_the_generated_configuration),
		TEST(test_a_try_needs_a_quorum_for_its_answers_unless_its_permit_is_certain),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
