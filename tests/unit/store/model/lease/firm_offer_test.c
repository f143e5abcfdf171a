/* Offers in a cluster of two voters, which an isolated node may grant [R10]. */
#include "tests/unit/store/model/model_kit.h"

#define OFFERED_IP 0x0a00000cu
#define OFFER_MS   10000
#define PROMISE_MS 120000 /* the lease time and the MCLT */

static void offer_at_level(struct kit *kit, uint32_t level, uint8_t voters)
{
	kit_init_at(kit, level);
	assert_int_equal(kit_subnet(kit, "lab", "10.0.0.0", 24, "10.0.0.1"), V(OK));
	assert_int_equal(kit_pool(kit, "lab-1", "lab", "10.0.0.10", "10.0.0.19"), V(OK));
	for (uint8_t id = 2; id <= voters; id++)
		kit_join(kit, id, PXE__MEMBER_ROLE__MEMBER_FULL);
	assert_int_equal(kit_offer(kit, 1, OFFERED_IP), V(OK));
}

static void offer_in_pair(struct kit *kit)
{
	offer_at_level(kit, state_level_max(), 2);
}

static bool is_extendable(const struct kit *kit)
{
	struct lease lease;
	return model_lease_of_ip(kit->model, OFFERED_IP, &lease) &&
	       model_lease_is_extendable(kit->model, &lease);
}

static bool other_client_binds_at(struct kit *kit, uint64_t ms)
{
	kit_at(kit, ms);
	return kit_bind(kit, 2, OFFERED_IP, 0, true) == V(OK);
}

static void settle_at(struct kit *kit, uint64_t ms)
{
	kit_at(kit, ms);
	assert_int_equal(kit_settle(kit, ms), V(OK));
}

static void test_offers_are_firm_only_with_two_voters(void **state)
{
	(void)state;
	for (uint32_t level = STATE_LEVEL_MIN; level <= state_level_max(); level++) {
		for (uint8_t voters = 1; voters <= 3; voters++) {
			struct kit kit;
			bool is_firm = voters == 2;
			offer_at_level(&kit, level, voters);
			assert_int_equal(is_extendable(&kit), is_firm);
			assert_int_equal(other_client_binds_at(&kit, OFFER_MS), !is_firm);
			kit_fini(&kit);
		}
	}
}

static void test_an_unsettled_offer_is_kept_for_its_whole_promise(void **state)
{
	(void)state;
	struct kit kit;
	offer_in_pair(&kit);
	assert_false(other_client_binds_at(&kit, PROMISE_MS + MODEL_REST_MS - 1));
	assert_true(other_client_binds_at(&kit, PROMISE_MS + MODEL_REST_MS));
	kit_fini(&kit);
}

static void test_an_offer_is_free_when_its_end_is_settled(void **state)
{
	(void)state;
	struct kit kit;
	offer_in_pair(&kit);
	settle_at(&kit, OFFER_MS - 1);
	assert_true(is_extendable(&kit));
	settle_at(&kit, OFFER_MS);
	assert_false(is_extendable(&kit));
	assert_int_equal(kit_state(&kit, OFFERED_IP), S(GRACE));
	assert_false(other_client_binds_at(&kit, OFFER_MS));
	settle_at(&kit, OFFER_MS + 1);
	assert_true(other_client_binds_at(&kit, OFFER_MS + 1));
	kit_fini(&kit);
}

static void test_a_merged_offer_keeps_its_promise(void **state)
{
	(void)state;
	struct kit kit;
	offer_in_pair(&kit);
	kit_at(&kit, 15000);
	assert_int_equal(kit_merge(&kit, 2, 1, OFFERED_IP, 0, kit.now_ms + 5000, false), V(OK));
	settle_at(&kit, 16000);
	assert_int_equal(kit_state(&kit, OFFERED_IP), S(BOUND));
	assert_false(other_client_binds_at(&kit, PROMISE_MS));
	kit_fini(&kit);
}

static void test_an_offer_that_ends_early_is_kept_until_that_is_settled(void **state)
{
	(void)state;
	for (unsigned way = 0; way < 2; way++) {
		struct kit kit;
		offer_in_pair(&kit);
		kit_at(&kit, 1000);
		assert_int_equal(way == 0 ? kit_release(&kit, 1, OFFERED_IP, true)
					  : kit_bind(&kit, 1, OFFERED_IP + 1, 0, true),
			V(OK));
		assert_false(is_extendable(&kit));
		assert_false(other_client_binds_at(&kit, 2000));
		settle_at(&kit, 2000);
		assert_true(other_client_binds_at(&kit, 2000));
		kit_fini(&kit);
	}
}

static void test_a_quarantine_keeps_the_promise_of_an_offer(void **state)
{
	(void)state;
	struct kit kit;
	offer_in_pair(&kit);
	kit_at(&kit, 5000);
	assert_int_equal(kit_decline(&kit, 1, OFFERED_IP, true), V(OK));
	assert_int_equal(model_unsettled_ms(kit.model), kit.now_ms);
	assert_false(other_client_binds_at(&kit, 70000));
	settle_at(&kit, 70000);
	assert_true(other_client_binds_at(&kit, 70000));
	kit_fini(&kit);
}

static void test_settling_an_offer_does_not_shorten_an_earlier_lease_promise(void **state)
{
	(void)state;
	struct kit kit;
	offer_in_pair(&kit);
	assert_int_equal(kit_bind(&kit, 1, OFFERED_IP, 0, true), V(OK));
	kit_at(&kit, 101000);
	assert_int_equal(kit_offer(&kit, 1, OFFERED_IP), V(OK));
	settle_at(&kit, 101001 + OFFER_MS);
	assert_true(is_extendable(&kit));
	assert_false(other_client_binds_at(&kit, 101000 + PROMISE_MS));
	kit_fini(&kit);
}

static void test_no_offer_is_granted_while_unknown_leases_may_be_active(void **state)
{
	(void)state;
	struct kit kit;
	offer_in_pair(&kit);
	assert_int_equal(kit_recover(&kit, 1, 1, true, 600), V(OK));
	assert_false(is_extendable(&kit));
	assert_int_not_equal(kit_bind(&kit, 1, OFFERED_IP, 0, false), V(OK));
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_offers_are_firm_only_with_two_voters),
		cmocka_unit_test(test_an_unsettled_offer_is_kept_for_its_whole_promise),
		cmocka_unit_test(test_an_offer_is_free_when_its_end_is_settled),
		cmocka_unit_test(test_a_merged_offer_keeps_its_promise),
		cmocka_unit_test(test_an_offer_that_ends_early_is_kept_until_that_is_settled),
		cmocka_unit_test(test_a_quarantine_keeps_the_promise_of_an_offer),
		cmocka_unit_test(test_settling_an_offer_does_not_shorten_an_earlier_lease_promise),
		cmocka_unit_test(test_no_offer_is_granted_while_unknown_leases_may_be_active),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
