/* A change of membership makes the cluster unhealthy only if a node fails meanwhile [P11]. */
#include "node/manage/admin/server/admin_wait.h"
#include "node/manage/admin/status/admin_node_state.h"
#include "store/model/state/internal.h"
#include "tests/unit/store/model/model_kit.h"

static void make_view(struct replica_view *view)
{
	*view = (struct replica_view){.self = 1, .leader = 1, .member_count = 3};
	for (unsigned i = 0; i < view->member_count; i++) {
		view->member[i] =
			(struct replica_member_view){.id = i + 1, .voter = true, .live = true};
		pxe__peer_status__init(&view->member[i].status);
		view->member[i].status.serving = true;
	}
}

static void expect_third(
	const struct kit *kit, const struct replica_view *view, const char *state, bool is_healthy)
{
	Pxe__NodeStatus node = PXE__NODE_STATUS__INIT;
	struct admin_node_texts texts;
	admin_node_state_fill(kit->model, view, &view->member[2], false, &texts, &node);
	assert_string_equal(node.state, state);
	assert_int_equal(node_class_of(&node).is_healthy, is_healthy);
}

static void a_joining_node_is_healthy_while_it_stores_changes(void **state)
{
	(void)state;
	struct kit kit;
	struct replica_view view;
	kit_init_three(&kit);
	make_view(&view);
	view.member[2].voter = false;
	expect_third(&kit, &view, "joining", true);
	view.member[2].lag_ms = NODE_BEHIND_MS;
	expect_third(&kit, &view, "behind", false);
	kit_fini(&kit);
}

static void a_leaving_node_is_healthy_unless_its_vote_is_missing(void **state)
{
	(void)state;
	struct kit kit;
	struct replica_view view;
	kit_init_three(&kit);
	make_view(&view);
	assert_int_equal(kit_leave(&kit, "pxe3", false), V(OK));
	expect_third(&kit, &view, "removing", true);
	view.member[2].status.fault = PXE__NODE_FAULT__NODE_FAULT_WRITES;
	expect_third(&kit, &view, "stalled", false);
	view.member[2].live = false;
	view.member[2].heard_ms_ago = UINT64_MAX;
	expect_third(&kit, &view, "down", false);
	view.member[2].voter = false;
	expect_third(&kit, &view, "removing", true);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_joining_node_is_healthy_while_it_stores_changes),
		cmocka_unit_test(a_leaving_node_is_healthy_unless_its_vote_is_missing),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
