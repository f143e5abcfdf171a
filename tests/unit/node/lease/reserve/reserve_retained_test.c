/* What an isolated server leases while leases end by agreement [R11]. Node 1 is that server. */
#include "tests/unit/node/lease/reserve/reserve_rig.h"

#include "store/model/lookup/lookup_ended.h"

#define YEAR_MS (365 * 86400000ull)

static void agree(struct node *node, bool is_present, bool proposes)
{
	uint64_t servers[] = {2, 1};
	Pxe__Agree step = PXE__AGREE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result;
	step.present = step.retaining = servers;
	step.n_present = is_present ? 2 : 1;
	step.n_retaining = 2;
	step.proposes = proposes;
	command.op_case = PXE__COMMAND__OP_AGREE;
	command.agree = &step;
	assert_int_equal(rig_apply(&node->rig, &command, &result), PXE__VERDICT__VERDICT_OK);
}

static void pass_a_year(struct node *node)
{
	Pxe__Sweep sweep = PXE__SWEEP__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result;
	rig_pass(&node->rig, YEAR_MS);
	command.op_case = PXE__COMMAND__OP_SWEEP;
	command.sweep = &sweep;
	assert_int_equal(rig_apply(&node->rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	assert_int_equal(model_lease_count(node->rig.model), 0);
}

static int setup(void **state)
{
	node_setup(state);
	agree(*state, true, false);
	return 0;
}

static void a_machine_that_was_off_gets_its_address_without_a_clock(void **state)
{
	struct node *node = *state;
	const uint32_t ip = rig_lease(&node->rig, 1);
	pass_a_year(node);
	struct reserve_view view = node_view(node);
	Pxe__ClientInfo who = who_is(node, 1);
	view.time_known = false;
	view.now_ms = 0;
	assert_true(
		reserve_offer(node->reserve, &view, node_client(node, &who), 0, 0, &node->grant));
	assert_int_equal(node->grant.ip, ip);
	assert_false(node_grant(node, 2, ip));
	assert_true(node_grant(node, 1, ip));
	assert_int_equal(node->grant.lease_s, RIG_MCLT_S);
}

static void the_merge_makes_it_a_lease_again(void **state)
{
	struct node *node = *state;
	struct lease lease;
	const uint32_t ip = rig_lease(&node->rig, 1);
	pass_a_year(node);
	assert_int_equal(node_lease(node, 1), ip);
	node_settle(node);
	assert_true(model_lease_of_ip(node->rig.model, ip, &lease));
	assert_int_equal(
		lease_state_at(&lease, node->rig.view.now_ms), PXE__LEASE_STATE__LEASE_BOUND);
}

static void a_lease_from_its_absence_ends_by_the_promise(void **state)
{
	struct node *node = *state;
	const uint32_t earlier_ip = rig_lease(&node->rig, 1);
	agree(node, false, false);
	rig_pass(&node->rig, 1);
	const uint32_t later_ip = rig_lease(&node->rig, 2);
	rig_pass(&node->rig, YEAR_MS);
	assert_true(node_grant(node, 1, earlier_ip));
	assert_false(node_grant(node, 2, later_ip));
	agree(node, true, false);
	assert_true(node_grant(node, 2, later_ip));
}

static void a_proposed_end_stops_only_new_extensions(void **state)
{
	struct node *node = *state;
	uint32_t ip[100];
	rig_host(&node->rig, "resident", 100, 0, false);
	for (unsigned i = 0; i < 100; i++) {
		ip[i] = rig_lease(&node->rig, i + 1);
		rig_pass(&node->rig, 1000);
	}
	pass_a_year(node);
	assert_true(node_grant(node, 1, ip[0]));
	agree(node, true, true);
	assert_true(node_grant(node, 1, ip[0]));
	assert_false(node_grant(node, 2, ip[1]));
	assert_true(node_grant(node, 100, ip[99]));
}

/* The node may not learn of its merge, and then continues to lease the address from its fallback pool. */
static void a_merge_of_an_absent_node_is_shared_with_it(void **state)
{
	struct node *node = *state;
	node_give(node, 1, 4);
	agree(node, false, false);
	rig_pass(&node->rig, 1000);
	const uint32_t ip = node_lease(node, 1);
	node_settle(node);
	rig_pass(&node->rig, YEAR_MS);
	assert_true(node_grant(node, 1, ip));
}

/* Even a fallback pool that is about to be refilled has that size. */
static void each_node_of_a_pair_has_a_third_of_the_free_addresses(void **state)
{
	(void)state;
	for (uint32_t size = 5; size <= 150; size++) {
		struct node *node;
		uint64_t least, most;
		setup((void **)&node);
		rig_subnet(&node->rig, "a", IP(10, 7, 0, 0), "");
		rig_pool(&node->rig, "a", "a", IP(10, 7, 0, 100), IP(10, 7, 0, 99) + size);
		const struct model *model = node->rig.model;
		model_reserve_limits(model,
			model_reserve_target(model, model_subnet(model, "a"), 1), &least, &most);
		assert_true(least * 3 >= size);
		node_teardown((void **)&node);
	}
}

static void an_address_that_has_left_the_pools_is_not_leased_again(void **state)
{
	struct node *node = *state;
	const uint32_t ip = rig_lease(&node->rig, 1);
	pass_a_year(node);
	rig_pool(&node->rig, "lab", "lab", IP(10, 0, 0, 200), IP(10, 0, 0, 220));
	assert_false(node_grant(node, 1, ip));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, node_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_machine_that_was_off_gets_its_address_without_a_clock),
		TEST(the_merge_makes_it_a_lease_again),
		TEST(a_lease_from_its_absence_ends_by_the_promise),
		TEST(a_proposed_end_stops_only_new_extensions),
		TEST(a_merge_of_an_absent_node_is_shared_with_it),
		TEST(an_address_that_has_left_the_pools_is_not_leased_again),
		cmocka_unit_test(each_node_of_a_pair_has_a_third_of_the_free_addresses),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
