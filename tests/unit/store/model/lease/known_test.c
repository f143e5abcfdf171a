/* An operator ends the time in which leases may run that the state does not know. */
#include "tests/unit/store/model/model_kit.h"

#define IP(last)  (0x0a000000u + (last))
#define UNKNOWN_S 3600

/* Of a cluster of three the first is left. */
static void recover(struct kit *kit, bool from_backup)
{
	kit_init_three(kit);
	assert_int_equal(kit_give(kit, 1, 2), V(OK)); /* .19, .18 */
	assert_int_equal(kit_give(kit, 3, 2), V(OK)); /* .17, .16 */
	assert_int_equal(kit_recover(kit, 1, 1, from_backup, UNKNOWN_S), V(OK));
	kit_at(kit, 1000);
}

static void new_machines_get_addresses_again(void **state)
{
	(void)state;
	for (unsigned from_backup = 0; from_backup < 2; from_backup++) {
		struct kit kit;
		recover(&kit, from_backup == 1);
		assert_int_equal(kit_offer(&kit, 5, IP(12)), V(POOL_FULL));
		assert_int_equal(kit_known(&kit, model_unknown_until_ms(kit.model)), V(OK));
		assert_int_equal(model_unknown_until_ms(kit.model), kit.now_ms);
		assert_int_equal(model_restored_ms(kit.model), 0);
		assert_int_equal(kit_offer(&kit, 5, IP(12)), V(OK));
		assert_int_equal(kit.result.lease.ip, IP(12));
		kit_fini(&kit);
	}
}

/* Nobody promises for a recovery that came after he looked. */
static void it_is_said_of_one_recovery(void **state)
{
	(void)state;
	struct kit kit;
	recover(&kit, true);
	uint64_t seen_ms = model_unknown_until_ms(kit.model);
	assert_int_equal(kit_recover(&kit, 1, 2, true, UNKNOWN_S), V(OK));
	kit_expect(&kit, kit_known(&kit, seen_ms), V(CONFLICT), "recovered again");
	assert_int_equal(kit_offer(&kit, 5, IP(12)), V(POOL_FULL));
	assert_int_equal(kit_known(&kit, model_unknown_until_ms(kit.model)), V(OK));
	kit_expect(&kit, kit_known(&kit, model_unknown_until_ms(kit.model)), V(CONFLICT),
		"nothing to wait for");
	kit_fini(&kit);
}

/* Members that are there may know of another machine that it was fixed to [R5]. */
static void a_reservation_made_since_waits_for_the_members_alone(void **state)
{
	(void)state;
	struct kit kit;
	recover(&kit, true);
	assert_int_equal(kit_host(&kit, "n03", 3, 0, "10.0.0.12"), V(OK));
	assert_int_equal(kit_known(&kit, model_unknown_until_ms(kit.model)), V(OK));
	assert_true(model_is_on_hold(kit.model, IP(12)));
	kit_at(&kit, 2000);
	assert_int_equal(kit_settle(&kit, 2000), V(OK));
	assert_false(model_is_on_hold(kit.model, IP(12)));
	assert_int_equal(kit_offer(&kit, 3, 0), V(OK));
	assert_int_equal(kit.result.lease.ip, IP(12));
	kit_fini(&kit);
}

static void what_lost_members_held_is_free(void **state)
{
	(void)state;
	struct kit kit;
	recover(&kit, false);
	assert_int_equal(kit_known(&kit, model_unknown_until_ms(kit.model)), V(OK));
	assert_int_equal(kit_sweep(&kit, 0), V(OK));
	assert_null(model_block_of(kit.model, IP(17)));
	assert_non_null(model_block_of(kit.model, IP(19)));
	kit_fini(&kit);
}

/* The survivor may have leased from the block while it was alone, and not merged that yet. */
static void a_doubted_block_of_the_survivor_stays_held(void **state)
{
	(void)state;
	struct kit kit;
	kit_init_three(&kit);
	struct model *known = kit_load(&kit.disk);
	assert_int_equal(kit_give(&kit, 1, 1), V(OK)); /* .19 */
	assert_int_equal(kit_give(&kit, 3, 1), V(OK)); /* .18 */
	assert_int_equal(kit_recover(&kit, 1, 1, false, UNKNOWN_S), V(OK));
	model_doubt(kit.model, known, &kit.sink);
	model_free(known);
	uint64_t until_ms = model_unknown_until_ms(kit.model);
	kit_at(&kit, 1000);
	assert_int_equal(kit_known(&kit, until_ms), V(OK));
	assert_true(model_sweep_due(kit.model, kit.now_ms));
	assert_int_equal(kit_sweep(&kit, 0), V(OK));
	assert_null(model_block_of(kit.model, IP(18)));
	assert_non_null(model_block_of(kit.model, IP(19)));
	assert_false(model_sweep_due(kit.model, until_ms - 1));
	assert_true(model_sweep_due(kit.model, until_ms));
	kit_fini(&kit);
}

static void a_block_that_is_free_already_keeps_its_time(void **state)
{
	(void)state;
	struct kit kit;
	kit_init_three(&kit);
	assert_int_equal(kit_give(&kit, 3, 1), V(OK));
	assert_int_equal(kit_leave(&kit, "pxe3", true), V(OK));
	uint64_t free_at_ms = model_block_of(kit.model, IP(19))->free_at_ms;
	kit_at(&kit, free_at_ms - KIT_START_MS + 1000);
	assert_int_equal(kit_recover(&kit, 1, 1, false, UNKNOWN_S), V(OK));
	assert_int_equal(kit_known(&kit, model_unknown_until_ms(kit.model)), V(OK));
	assert_int_equal(model_block_of(kit.model, IP(19))->free_at_ms, free_at_ms);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_machines_get_addresses_again),
		cmocka_unit_test(it_is_said_of_one_recovery),
		cmocka_unit_test(a_reservation_made_since_waits_for_the_members_alone),
		cmocka_unit_test(what_lost_members_held_is_free),
		cmocka_unit_test(a_doubted_block_of_the_survivor_stays_held),
		cmocka_unit_test(a_block_that_is_free_already_keeps_its_time),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
