/* A change of membership makes the cluster unhealthy only if a node fails meanwhile [P11]. */
#include "node/manage/admin/cluster/admin_successor.h"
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
	admin_node_state_fill(kit->model, view, &view->member[2], &texts, &node);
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

static void set_conditions(struct replica_view *view, unsigned index, uint64_t conditions)
{
	view->member[index].fitness = fitness_of(conditions);
}

/* No list of conditions has to be kept beside their table. */
static void every_condition_that_keeps_machines_away_makes_a_node_unhealthy(void **state)
{
	(void)state;
	struct kit kit;
	struct replica_view view;
	kit_init_three(&kit);
	make_view(&view);
	for (enum condition bit = 0; bit < CONDITIONS_MAX; bit++) {
		const struct condition_row *row = fitness_row(bit);
		const char *expected = bit == CONDITION_REMOVED    ? "removed"
				       : bit == CONDITION_STOPPING ? "stopping"
								   : "not serving";

		if ((row->effects & FITNESS_ABSENT) == 0 || bit == CONDITION_WITNESS ||
			bit == CONDITION_REMOTE)
			continue;
		set_conditions(&view, 2, UINT64_C(1) << bit);
		expect_third(&kit, &view, expected, false);
		/* Being remote is no fault, and excuses none. */
		set_conditions(&view, 2, UINT64_C(1) << bit | CONDITION_BIT(REMOTE));
		expect_third(&kit, &view, expected, false);
	}
	set_conditions(&view, 2, CONDITION_BIT(REMOTE));
	expect_third(&kit, &view, "ok", true);
	set_conditions(&view, 2, CONDITION_BIT(WITNESS));
	expect_third(&kit, &view, "ok", true);
	set_conditions(&view, 2, CONDITION_BIT(WITNESS) | CONDITION_BIT(FORKED));
	expect_third(&kit, &view, "not serving", false);
	kit_fini(&kit);
}

/* "" means that the first node has a successor. */
static void expect_reasons(const struct kit *kit, const struct replica_view *view,
	const Pxe__Place *place, const char *reasons)
{
	char text[200];
	struct strbuf why = strbuf_over(text, sizeof text);
	const struct admin_work work = {.from = 1, .place = place};

	assert_int_equal(admin_has_successor(kit->model, view, work, &why), reasons[0] == '\0');
	assert_string_equal(text, reasons);
}

/* It is not enough that one node is sound and another one can own the address. */
static void the_successor_of_an_address_must_also_be_fit(void **state)
{
	(void)state;
	struct kit kit;
	struct replica_view view;
	Pxe__Place place = PXE__PLACE__INIT;
	place.ip = (ProtobufCBinaryData){4, (uint8_t[]){10, 0, 0, 5}};
	kit_init_three(&kit);
	make_view(&view);
	view.member[1].status.can_hold = view.member[2].status.can_hold = true;
	view.member[1].status.barred_slots = 1;
	expect_reasons(&kit, &view, &place, "");
	set_conditions(&view, 2, CONDITION_BIT(NO_ROUTE) | CONDITION_BIT(ON_TRIAL));
	expect_reasons(&kit, &view, NULL, "");
	expect_reasons(&kit, &view, &place,
		"pxe2 cannot own 10.0.0.5 (it is on another segment), pxe3 is not serving (no_route, on_trial)");
	view.member[1].live = false;
	set_conditions(&view, 2, CONDITION_BIT(DRAINING));
	expect_reasons(&kit, &view, NULL, "pxe2 is down, pxe3 is draining");
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_joining_node_is_healthy_while_it_stores_changes),
		cmocka_unit_test(a_leaving_node_is_healthy_unless_its_vote_is_missing),
		cmocka_unit_test(every_condition_that_keeps_machines_away_makes_a_node_unhealthy),
		cmocka_unit_test(the_successor_of_an_address_must_also_be_fit),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
