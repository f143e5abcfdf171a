/* An unattended installer is a usual profile only with Profile.every_boot [P10]. */
#include "proto/rule/profile/erases.h"
#include "tests/unit/store/model/boot_kit.h"

#define KICKSTART "inst.ks=http://10.0.0.1/ks.cfg"

static int setup(void **state)
{
	*state = calloc(1, sizeof(struct kit));
	assert_non_null(*state);
	return 0;
}

static Pxe__Verdict put_os(struct kit *kit, const char *args, bool every_boot)
{
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	profile.name = profile.kernel = profile.image = text("os");
	profile.args = text(args);
	profile.every_boot = every_boot;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	put.level = state_level_max();
	return kit_put(kit, &put);
}

static Pxe__Verdict put_user(struct kit *kit, const char *profile, const char *more_args)
{
	ProtobufCBinaryData mac = mac_of(1);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	host.name = text("n1");
	host.mac = &mac;
	host.n_mac = 1;
	host.profile = text(profile);
	host.more_args = text(more_args);
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	put.level = state_level_max();
	return kit_put(kit, &put);
}

static Pxe__Verdict load_and_permit(struct kit *kit)
{
	Pxe__BootClaim load = PXE__BOOT_CLAIM__INIT;

	load.mac = mac_of(1);
	load.usual_profile = text("os");
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &load), V(OK), "");
	return permit(kit, 1, "k1");
}

static void neither_the_host_nor_the_profile_can_bring_it_about(void **state)
{
	struct kit *kit = *state;

	kit_init_bare(kit);
	kit_expect(kit, put_os(kit, "quiet", false), V(OK), "");
	kit_expect(kit, put_user(kit, "os", KICKSTART), V(INVALID), "usual profile of host n1");
	kit_expect(kit, put_user(kit, "os", ""), V(OK), "");
	kit_expect(kit, put_os(kit, KICKSTART, false), V(INVALID), "--every-boot");
	kit_expect(kit, put_os(kit, KICKSTART, true), V(OK), "");
	kit_expect(kit, load_and_permit(kit), V(OK), "");
	kit_expect(kit, put_os(kit, KICKSTART, false), V(OK), "");
	kit_expect(kit, load_and_permit(kit), V(DENIED), "--every-boot");
	kit_expect(kit, put_user(kit, "local", ""), V(OK), "");
	kit_expect(kit, put_user(kit, "os", ""), V(INVALID), "pxectl boot once");
}

static void a_request_by_name_gets_no_permit(void **state)
{
	struct kit *kit = *state;

	kit_init_bare(kit);
	kit_expect(kit, put_os(kit, KICKSTART, false), V(OK), "");
	kit_expect(kit, put_user(kit, "menu", ""), V(OK), "");
	kit_expect(kit, load_and_permit(kit), V(DENIED), "--every-boot");
}

static void the_upgrade_ends_the_permits_but_blocks_no_other_change(void **state)
{
	struct kit *kit = *state;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	kit_init_at(kit, STATE_LEVEL_MIN);
	kit_expect(kit, put_os(kit, KICKSTART, false), V(OK), "");
	kit_expect(kit, put_user(kit, "os", ""), V(OK), "");
	kit_expect(kit, load_and_permit(kit), V(OK), "");
	raise.level = STATE_LEVEL_EVERY_BOOT;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_LEVEL_RAISE, &raise), V(OK), "");
	kit_expect(kit, load_and_permit(kit), V(DENIED), "--every-boot");
	kit_expect(kit, put_user(kit, "os", "quiet"), V(OK), "");
	kit_expect(kit, put_os(kit, KICKSTART " quiet", false), V(OK), "");
	kit_expect(kit, put_os(kit, KICKSTART, true), V(OK), "");
	kit_expect(kit, load_and_permit(kit), V(OK), "");
}

static void menus_and_trees_of_the_site_need_no_arming(void **state)
{
	Pxe__Loader loader = PXE__LOADER__INIT, *loaders[] = {&loader};
	Pxe__Profile script = PXE__PROFILE__INIT, tree = PXE__PROFILE__INIT;

	(void)state;
	script.script = text("#!ipxe\n# choose nothing\nkernel linux " KICKSTART "\n");
	assert_true(installer_needs_arming(&script, NULL));
	script.script = text("#!ipxe\nchoose os || exit\nkernel linux " KICKSTART "\n");
	assert_false(installer_needs_arming(&script, NULL));
	script.ends = PXE__ENDS__ENDS_REPORT;
	assert_true(installer_needs_arming(&script, NULL));

	loader.path = text("pxelinux.0");
	tree.image = text("site");
	tree.loaders = loaders;
	tree.n_loaders = 1;
	tree.erases = ERASES(YES);
	assert_false(installer_needs_arming(&tree, NULL));
	loader.path = text("http://10.0.0.9/setup.efi");
	assert_true(installer_needs_arming(&tree, NULL));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(neither_the_host_nor_the_profile_can_bring_it_about),
		TEST(a_request_by_name_gets_no_permit),
		TEST(the_upgrade_ends_the_permits_but_blocks_no_other_change),
		cmocka_unit_test(menus_and_trees_of_the_site_need_no_arming),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
