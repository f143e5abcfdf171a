/* What an isolated node of a pair leases, and when the cluster ends a pair's lease, at feature level 7
 * [R11]. reserve_retained_test.c has the later levels. */
#include "tests/unit/node/lease/reserve/reserve_rig.h"

#include "store/model/state/internal.h"

#define YEAR_MS (365 * 86400000ull)

static void agree(struct node *node, bool is_pair, bool proposes, uint64_t agreed_ms)
{
	uint64_t pair[] = {1, 2};
	Pxe__Agree step = PXE__AGREE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	struct model_result result;
	step.pair = pair;
	step.n_pair = is_pair ? 2 : 0;
	step.proposes = proposes;
	step.agreed_ms = agreed_ms;
	command.op_case = PXE__COMMAND__OP_AGREE;
	command.agree = &step;
	assert_int_equal(rig_apply(&node->rig, &command, &result), PXE__VERDICT__VERDICT_OK);
}

static int pair_setup(void **state)
{
	node_setup(state);
	((struct node *)*state)->rig.model->level = STATE_LEVEL_PAIRS;
	agree(*state, true, false, 0);
	return 0;
}

static bool has_ended(const struct node *node, ipaddr ip)
{
	struct lease lease;
	assert_true(model_lease_of_ip(node->rig.model, ip, &lease));
	return model_lease_state(node->rig.model, &lease, node->rig.view.now_ms) ==
	       PXE__LEASE_STATE__LEASE_FREE;
}

static void a_known_machine_gets_its_address_after_a_year(void **state)
{
	struct node *node = *state;
	const uint32_t ip = rig_lease(&node->rig, 1);
	rig_pass(&node->rig, YEAR_MS);
	assert_int_equal(node_lease(node, 1), ip);
	assert_int_equal(node->grant.lease_s, RIG_MCLT_S);
	assert_false(node_grant(node, 2, ip));
	assert_false(has_ended(node, ip));
}

static void an_extension_needs_no_clock(void **state)
{
	struct node *node = *state;
	const uint32_t ip = rig_lease(&node->rig, 1);
	struct reserve_view view = node_view(node);
	Pxe__ClientInfo who = who_is(node, 1);
	view.time_known = false;
	view.now_ms = 0;
	assert_true(reserve_grant(
		node->reserve, &view, &who, node_subnet(node), ip, 0, &node->grant, &node->write));
	assert_int_equal(node->grant.lease_s, RIG_MCLT_S);
}

static void the_merge_keeps_the_address(void **state)
{
	struct node *node = *state;
	const uint32_t ip = rig_lease(&node->rig, 1);
	rig_pass(&node->rig, YEAR_MS);
	node_lease(node, 1);
	node_settle(node);
	assert_int_equal(node_journal(node, NULL), 0);
	agree(node, true, true, 0);
	agree(node, true, false, node->rig.view.now_ms);
	assert_false(has_ended(node, ip));
}

static void a_lease_ends_only_after_a_proposal_was_confirmed(void **state)
{
	struct node *node = *state;
	const uint32_t ip = rig_lease(&node->rig, 1);
	rig_pass(&node->rig, YEAR_MS);
	const uint64_t proposed_ms = node->rig.view.now_ms;
	agree(node, true, false, proposed_ms);
	assert_false(has_ended(node, ip));
	agree(node, true, true, 0);
	assert_false(has_ended(node, ip));
	assert_false(node_grant(node, 1, ip));
	agree(node, true, false, proposed_ms);
	assert_true(has_ended(node, ip));
}

static void leases_wait_until_the_end_of_the_pair_is_confirmed(void **state)
{
	struct node *node = *state;
	const uint32_t ip = rig_lease(&node->rig, 1);
	agree(node, false, false, 0);
	rig_pass(&node->rig, YEAR_MS);
	assert_false(node_grant(node, 1, ip));
	assert_false(has_ended(node, ip));
	agree(node, false, true, 0);
	agree(node, false, false, node->rig.view.now_ms);
	assert_true(has_ended(node, ip));
	assert_int_equal(model_agreement(node->rig.model)->count, 0);
}

/* Even a fallback pool that is about to be refilled has that size. */
static void each_node_has_a_third_of_the_free_addresses(void **state)
{
	(void)state;
	for (uint32_t size = 5; size <= 150; size++) {
		struct node *node;
		uint64_t least, most;
		pair_setup((void **)&node);
		rig_subnet(&node->rig, "a", IP(10, 7, 0, 0), "");
		rig_pool(&node->rig, "a", "a", IP(10, 7, 0, 100), IP(10, 7, 0, 99) + size);
		const struct model *model = node->rig.model;
		model_reserve_limits(model,
			model_reserve_target(model, model_subnet(model, "a"), 1), &least, &most);
		assert_true(least * 3 >= size);
		node_teardown((void **)&node);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, pair_setup, node_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_known_machine_gets_its_address_after_a_year),
		TEST(an_extension_needs_no_clock),
		TEST(the_merge_keeps_the_address),
		TEST(a_lease_ends_only_after_a_proposal_was_confirmed),
		TEST(leases_wait_until_the_end_of_the_pair_is_confirmed),
		cmocka_unit_test(each_node_has_a_third_of_the_free_addresses),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
