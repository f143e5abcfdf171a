/* What a leader gives the nodes for times without the quorum, and what it takes for settled. */
#include "tests/unit/store/leader/sight.h"

static uint64_t give(struct sight *sight)
{
	sight->commands.count = 0;
	return duty_reserve_give(&sight->view, &sight->commands);
}

static unsigned settle(struct sight *sight)
{
	sight->commands.count = 0;
	duty_reserve_settle(&sight->view, 0, &sight->commands);
	return sight->commands.count;
}

/* An address of a client that has another one by now: held until all know. */
static void make_unsettled(struct sight *sight)
{
	assert_int_equal(kit_bind(&sight->kit, 1, kit_ip("10.0.0.12"), 0, true), V(OK));
	sight_at(sight, 1000);
	assert_int_equal(kit_release(&sight->kit, 1, kit_ip("10.0.0.12"), false), V(OK));
	assert_int_equal(model_unsettled_ms(sight->kit.model), KIT_START_MS + 1000);
}

static void each_in_turn_is_given_its_share_once_a_second(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	const Pxe__Subnet *lab = model_subnet(sight.kit.model, "lab");
	for (uint64_t id = 1; id <= 3; id++) {
		assert_int_equal(give(&sight), id);
		assert_int_equal(sight.commands.count, 1);
		assert_int_equal(sight.commands.command[0].reserve_give.owner, id);
		assert_int_equal(sight.commands.command[0].reserve_give.count,
			model_reserve_target(sight.kit.model, lab, id));
		sight_peer(&sight, id)->given_ms = sight.view.now_ms;
	}
	assert_int_equal(give(&sight), 0);
	sight.view.now_ms += 199;
	assert_int_equal(give(&sight), 0);
	sight.view.now_ms += 1;
	assert_int_equal(give(&sight), 1);
	/* Two that are due again do not keep the third one waiting. */
	sight_peer(&sight, 1)->given_ms = sight.view.now_ms;
	sight_peer(&sight, 2)->given_ms = sight.view.now_ms + 100;
	sight_peer(&sight, 3)->given_ms = sight.view.now_ms - 1;
	sight.view.now_ms += 400;
	assert_int_equal(give(&sight), 3);
	sight_fini(&sight);
}

static void who_has_enough_gets_no_more(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	assert_int_equal(kit_give(&sight.kit, 1, 1), V(OK));
	assert_int_equal(give(&sight), 1);
	assert_int_equal(sight.commands.count, 0);
	sight_fini(&sight);
}

static void nobody_is_given_any_where_another_server_serves(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	Pxe__Settings settings = *model_settings(sight.kit.model);
	Pxe__Put put = PXE__PUT__INIT;
	settings.dhcp = PXE__DHCP_MODE__DHCP_OFF;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	assert_int_equal(kit_put(&sight.kit, &put), V(OK));
	assert_int_equal(give(&sight), 1);
	assert_int_equal(sight.commands.count, 0);
	sight_fini(&sight);
}

static void only_one_that_is_there_and_stays_is_given_any(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	sight_peer(&sight, 1)->given_ms = sight.view.now_ms;
	sight.status[1].isolated = true;
	assert_int_equal(give(&sight), 3);
	sight.status[2].settled_ms = 0; /* has not read its journal */
	assert_int_equal(give(&sight), 0);
	sight.status[1].isolated = false;
	assert_int_equal(give(&sight), 2);
	sight_silent(&sight, 2, 350);
	assert_int_equal(give(&sight), 0);
	sight_fini(&sight);
}

static void what_all_know_is_settled_up_to_what_the_last_one_knows(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	make_unsettled(&sight);
	sight_at(&sight, 1500);
	sight.status[2].settled_ms = KIT_START_MS + 1001;
	assert_int_equal(settle(&sight), 1);
	assert_int_equal(sight.commands.command[0].settle.settled_ms, KIT_START_MS + 1001);
	sight.status[2].settled_ms = KIT_START_MS + 1000;
	sight_silent(&sight, 3, 60000);
	assert_int_equal(settle(&sight), 0);
	sight_fini(&sight);
}

static void at_rest_a_settle_makes_the_stamp_that_all_wait_for(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	make_unsettled(&sight);
	assert_int_equal(settle(&sight), 1);
	assert_int_equal(
		sight.commands.command[0].settle.settled_ms, model_settled_ms(sight.kit.model));
	assert_true(sight.commands.command[0].settle.lives_ms == UINT64_MAX);
	/* Not five times a second, and not for one who does not follow. */
	sight.commands.count = 0;
	duty_reserve_settle(&sight.view, sight.view.now_ms - 199, &sight.commands);
	assert_int_equal(sight.commands.count, 0);
	sight.status[1].journal = 1;
	assert_int_equal(settle(&sight), 0);
	sight_fini(&sight);
}

static void an_outstanding_firm_offer_causes_no_log_entries(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	assert_int_equal(kit_mode(&sight.kit, "pxe3", PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE), V(OK));
	assert_int_equal(kit_offer(&sight.kit, 1, 0), V(OK));
	uint64_t end_ms = sight.kit.result.lease.expires_ms;
	sight.view.cluster_ms = end_ms - 1;
	assert_int_equal(settle(&sight), 0);
	sight.view.cluster_ms = end_ms;
	assert_int_equal(settle(&sight), 1);
	sight_fini(&sight);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_in_turn_is_given_its_share_once_a_second),
		cmocka_unit_test(who_has_enough_gets_no_more),
		cmocka_unit_test(nobody_is_given_any_where_another_server_serves),
		cmocka_unit_test(only_one_that_is_there_and_stays_is_given_any),
		cmocka_unit_test(what_all_know_is_settled_up_to_what_the_last_one_knows),
		cmocka_unit_test(at_rest_a_settle_makes_the_stamp_that_all_wait_for),
		cmocka_unit_test(an_outstanding_firm_offer_causes_no_log_entries),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
