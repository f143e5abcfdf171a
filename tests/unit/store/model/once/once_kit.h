/* A host and the profiles that the tests of one-time boots arm it with. */
#ifndef TESTS_UNIT_STORE_MODEL_ONCE_ONCE_KIT_H
#define TESTS_UNIT_STORE_MODEL_ONCE_ONCE_KIT_H

#include "tests/unit/store/model/boot_kit.h"

#define ASKS      "wget '{{permit_url}}&disk=sda'"
#define BLIND     "clearpart --all"
#define HOUR_MS   UINT64_C(3600000)
#define TOLD(how) PXE__CANCELLED__CANCELLED_##how

KIT void put_menu(struct kit *kit)
{
	const char *names[] = {"os", "blind", "live"};
	Pxe__PxeItem item[3], *items[] = {&item[0], &item[1], &item[2]};
	Pxe__Profile profile = PXE__PROFILE__INIT;
	Pxe__PxeMenu menu = PXE__PXE_MENU__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	for (size_t i = 0; i < 3; i++) {
		pxe__pxe_item__init(&item[i]);
		item[i].text = item[i].profile = text(names[i]);
	}
	menu.items = items;
	menu.n_items = 3;
	profile.name = text("choice");
	profile.menu = &menu;
	put.object_case = PXE__PUT__OBJECT_PROFILE;
	put.profile = &profile;
	put.level = state_level_max();
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
}

/* Host n1 is machine 1. */
KIT void init_at(struct kit *kit, uint32_t level)
{
	kit_init_at(kit, level);
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, ASKS);
	put_profile(kit, "blind", PXE__ENDS__ENDS_REPORT, BLIND);
	put_profile(kit, "quiet", PXE__ENDS__ENDS_ADDRESS, ASKS);
	put_profile(kit, "live", PXE__ENDS__ENDS_ADDRESS, "");
	put_menu(kit);
	kit_expect(kit, kit_host(kit, "n1", 1, 0, NULL), V(OK), "");
}

KIT int setup(void **state)
{
	*state = calloc(1, sizeof(struct kit));
	assert_non_null(*state);
	init_at(*state, state_level_max());
	return 0;
}

KIT void pass(struct kit *kit, uint64_t ms)
{
	kit_at(kit, kit->now_ms - KIT_START_MS + ms);
}

KIT const Pxe__Once *n1(const struct kit *kit)
{
	return model_once(kit->model, "n1");
}

#define EXPECT(phase)  assert_int_equal(once_phase(n1(kit)), ONCE_PHASE(phase))
#define MUST(verdict)  kit_expect(kit, verdict, V(OK), "")
#define NEVER(verdict) assert_int_not_equal(verdict, V(OK))

KIT void begin(struct kit *kit, const char *profile)
{
	pass(kit, 1000);
	MUST(arm(kit, "n1", profile, 3, 0));
	MUST(claim(kit, "n1", 1, "a"));
}

KIT Pxe__Cancelled cancel_n1(struct kit *kit)
{
	cancel(kit, "n1");
	return once_judge_cancel(
		n1(kit), model_once_event(kit->model, n1(kit), ONCE_ON_STOP).erases);
}

KIT void expect_stopped(struct kit *kit)
{
	Pxe__BootPermit other_disk = request_of(1, "k1", "sdb");

	NEVER(apply(kit, PXE__COMMAND__OP_BOOT_PERMIT, &other_disk));
	NEVER(permit(kit, 1, "k2"));
	NEVER(claim(kit, "n1", 1, "b"));
	NEVER(permit(kit, 1, "k3"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

#endif
