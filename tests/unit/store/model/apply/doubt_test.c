/* A recovery: what the survivor's log says and nobody knows to be committed gives nobody an
 * address. */
#include "tests/unit/store/model/model_kit.h"

#include "store/model/state/internal.h"

#define IP(last) (0x0a000000u + (last))

#define UNKNOWN_MS 601000 /* after the start: until then leases may run that nobody knows */

/* Clients 1 to 4 have .11 to .14 for certain, host n07 has .17 reserved, node 1 a block of one
 * address: .19. All that comes next is in doubt. */
static struct model *certain(struct kit *kit)
{
	kit_init_three(kit);
	for (unsigned client = 1; client <= 4; client++)
		assert_int_equal(kit_bind(kit, client, IP(10 + client), 0, true), V(OK));
	assert_int_equal(kit_host(kit, "n07", 7, 0, "10.0.0.17"), V(OK));
	assert_int_equal(kit_give(kit, 1, 1), V(OK));
	return kit_load(&kit->disk);
}

static void recover_now(struct kit *kit, struct model *known, uint32_t unknown_s)
{
	assert_int_equal(kit_recover(kit, 1, 1, false, unknown_s), V(OK));
	model_doubt(kit->model, known, &kit->sink);
	model_free(known);
}

static void recover(struct kit *kit, struct model *known)
{
	kit_at(kit, 1000);
	recover_now(kit, known, 600);
}

static struct lease lease_of(const struct kit *kit, uint32_t ip)
{
	struct lease lease;
	assert_true(model_lease_of_ip(kit->model, ip, &lease));
	return lease;
}

static void test_what_was_certain_stays(void **state)
{
	(void)state;
	struct kit kit;
	struct model *known = certain(&kit);
	kit_at(&kit, 500);
	assert_int_equal(kit_bind(&kit, 2, IP(12), 0, false), V(OK)); /* renewed, perhaps */
	recover(&kit, known);
	assert_int_equal(lease_of(&kit, IP(11)).state, S(BOUND));
	assert_int_equal(lease_of(&kit, IP(11)).expires_ms, KIT_START_MS + 100000);
	assert_int_equal(lease_of(&kit, IP(12)).state, S(BOUND));
	assert_int_equal(lease_of(&kit, IP(12)).expires_ms, KIT_START_MS + 100500);
	assert_int_equal(model_block_of(kit.model, IP(19))->free_at_ms, 0);
	assert_int_equal(kit_offer(&kit, 7, 0), V(OK));
	assert_int_equal(kit.result.lease.ip, IP(17));
	kit_fini(&kit);
}

static void test_a_lease_that_nobody_else_may_know_binds_nobody(void **state)
{
	(void)state;
	struct kit kit;
	struct model *known = certain(&kit);
	assert_int_equal(kit_bind(&kit, 8, IP(15), 0, true), V(OK));
	assert_int_equal(kit_release(&kit, 3, IP(13), false), V(OK)); /* it may have come back */
	recover(&kit, known);
	for (unsigned last = 13; last <= 15; last += 2) {
		assert_int_equal(lease_of(&kit, IP(last)).state, S(OFFERED));
		assert_int_equal(lease_of(&kit, IP(last)).expires_ms, KIT_START_MS + UNKNOWN_MS);
		assert_int_equal(lease_of(&kit, IP(last)).promised_ms, KIT_START_MS + UNKNOWN_MS);
		assert_int_not_equal(kit_bind(&kit, 9, IP(last), 0, true), V(OK));
	}
	assert_int_equal(model_unsettled_ms(kit.model), 0); /* no goodbye ends that sooner */
	assert_int_equal(kit_bind(&kit, 8, IP(15), 0, true), V(OK)); /* who has it keeps it */
	kit_fini(&kit);
}

static void test_a_new_block_is_nobodys(void **state)
{
	(void)state;
	struct kit kit;
	struct model *known = certain(&kit);
	assert_int_equal(kit_give(&kit, 1, 1), V(OK));
	recover(&kit, known);
	assert_int_equal(model_block_of(kit.model, IP(18))->free_at_ms, KIT_START_MS + UNKNOWN_MS);
	assert_int_equal(model_block_of(kit.model, IP(19))->free_at_ms, 0);
	kit_fini(&kit);
}

static void test_a_new_reservation_waits(void **state)
{
	(void)state;
	struct kit kit;
	struct model *known = certain(&kit);
	assert_int_equal(kit_host(&kit, "n08", 8, 0, "10.0.0.16"), V(OK));
	assert_int_equal(kit_host(&kit, "n07", 9, 0, "10.0.0.17"), V(OK)); /* another machine */
	recover(&kit, known);
	for (unsigned client = 8; client <= 9; client++)
		kit_expect(&kit, kit_offer(&kit, client, 0), V(POOL_FULL), "");
	kit_at(&kit, UNKNOWN_MS + 3000);
	assert_int_equal(kit_settle(&kit, UNKNOWN_MS + 2000), V(OK));
	for (unsigned client = 8; client <= 9; client++) {
		assert_int_equal(kit_offer(&kit, client, 0), V(OK));
		assert_int_equal(kit.result.lease.ip, IP(client == 8 ? 16 : 17));
	}
	kit_fini(&kit);
}

/* Once the committed lease is over, the lost majority may have given the address away. */
static void test_a_renewal_is_certain_only_while_the_committed_lease_holds_the_address(void **state)
{
	(void)state;
	for (unsigned is_over = 0; is_over < 2; is_over++) {
		struct kit kit;
		struct model *known = certain(&kit);
		uint64_t free_at_ms = lease_table_find(&known->leases, IP(12))->free_at_ms;
		kit_at(&kit, 90000);
		assert_int_equal(kit_bind(&kit, 2, IP(12), 0, false), V(OK));
		kit_at(&kit, free_at_ms - KIT_START_MS - 1 + is_over);
		recover_now(&kit, known, 600);
		assert_int_equal(lease_of(&kit, IP(12)).state, is_over ? S(OFFERED) : S(BOUND));
		assert_int_equal(lease_of(&kit, IP(11)).expires_ms, KIT_START_MS + 100000);
		kit_fini(&kit);
	}
}

static void test_a_committed_offer_does_not_make_its_lease_certain(void **state)
{
	(void)state;
	struct kit kit;
	model_free(certain(&kit));
	assert_int_equal(kit_offer(&kit, 8, IP(15)), V(OK));
	assert_int_equal(kit_offer(&kit, 9, IP(16)), V(OK));
	struct model *known = kit_load(&kit.disk);
	assert_int_equal(kit_bind(&kit, 8, IP(15), 0, true), V(OK));
	recover(&kit, known);
	assert_int_equal(lease_of(&kit, IP(15)).state, S(OFFERED));
	assert_int_equal(lease_of(&kit, IP(16)).expires_ms, KIT_START_MS + 10000);
	kit_fini(&kit);
}

static void test_a_lease_is_not_certain_because_another_client_had_the_address(void **state)
{
	(void)state;
	struct kit kit;
	struct model *known = certain(&kit);
	assert_int_equal(kit_release(&kit, 3, IP(13), false), V(OK));
	kit_at(&kit, 10000);
	assert_int_equal(kit_settle(&kit, 10000), V(OK));
	kit_at(&kit, 20000);
	assert_int_equal(kit_bind(&kit, 8, IP(13), 0, true), V(OK));
	struct lease before = lease_of(&kit, IP(13));
	recover_now(&kit, known, 600);
	struct lease after = lease_of(&kit, IP(13));
	assert_int_equal(after.state, S(OFFERED));
	assert_memory_equal(after.client, before.client, before.client_len);
	kit_fini(&kit);
}

static void test_an_uncommitted_decline_leaves_the_address_to_its_client(void **state)
{
	(void)state;
	struct kit kit;
	struct model *known = certain(&kit);
	struct lease before = lease_of(&kit, IP(12));
	assert_int_equal(kit_decline(&kit, 2, IP(12), false), V(OK));
	assert_int_equal(kit_decline(&kit, 8, IP(15), true), V(OK));
	recover(&kit, known);
	struct lease after = lease_of(&kit, IP(12));
	assert_int_equal(after.state, S(OFFERED));
	assert_int_equal(after.client_len, before.client_len);
	assert_int_equal(after.mac_len, before.mac_len);
	assert_memory_equal(after.client, before.client, before.client_len);
	assert_int_equal(lease_of(&kit, IP(15)).state, S(OFFERED));
	kit_fini(&kit);
}

static void test_nothing_is_in_doubt_if_no_unknown_lease_can_run(void **state)
{
	(void)state;
	struct kit kit;
	struct model *known = certain(&kit);
	assert_int_equal(kit_bind(&kit, 8, IP(15), 0, true), V(OK));
	recover_now(&kit, known, 0);
	assert_int_equal(lease_of(&kit, IP(15)).state, S(BOUND));
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_what_was_certain_stays),
		cmocka_unit_test(test_a_lease_that_nobody_else_may_know_binds_nobody),
		cmocka_unit_test(test_a_new_block_is_nobodys),
		cmocka_unit_test(test_a_new_reservation_waits),
		cmocka_unit_test(
			test_a_renewal_is_certain_only_while_the_committed_lease_holds_the_address),
		cmocka_unit_test(test_a_committed_offer_does_not_make_its_lease_certain),
		cmocka_unit_test(
			test_a_lease_is_not_certain_because_another_client_had_the_address),
		cmocka_unit_test(test_an_uncommitted_decline_leaves_the_address_to_its_client),
		cmocka_unit_test(test_nothing_is_in_doubt_if_no_unknown_lease_can_run),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
