/* What the state and the members' word mean for a node that may hold service addresses. */
#include "node/failover/service_ip/hold_input.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SELF 2u

struct rig {
	struct model *model;
	struct replica_view view;
	struct hold_input input;
	uint64_t seq;
};

static void no_put(
	void *ctx, const uint8_t *key, size_t key_bytes, const uint8_t *value, size_t value_bytes)
{
	(void)ctx, (void)key, (void)key_bytes, (void)value, (void)value_bytes;
}

static void no_remove(void *ctx, const uint8_t *key, size_t key_bytes)
{
	(void)ctx, (void)key, (void)key_bytes;
}

static const struct model_sink sink = {.put = no_put, .remove = no_remove};

static void apply(struct rig *rig, uint64_t origin, Pxe__Command *command)
{
	struct model_result result;
	command->origin = origin;
	command->incarnation = 1;
	command->seq = ++rig->seq;
	model_apply(rig->model, command, &sink, &result);
	if (result.verdict != PXE__VERDICT__VERDICT_OK)
		fail_msg("%s", result.detail);
}

static uint8_t ip_bytes[2][4] = {{10, 0, 0, 10}, {10, 0, 0, 11}};

static void place(struct rig *rig, unsigned which, uint64_t holder)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__PlaceMove move = PXE__PLACE_MOVE__INIT;
	move.ip = (ProtobufCBinaryData){4, ip_bytes[which]};
	move.holder = holder;
	move.serial = model_place(rig->model, ip_bytes[which], 4)->serial;
	command.op_case = PXE__COMMAND__OP_PLACE_MOVE;
	command.place_move = &move;
	apply(rig, 1, &command);
}

static void take(struct rig *rig, unsigned which, uint64_t holder)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__PlaceTaken taken = PXE__PLACE_TAKEN__INIT;
	taken.ip = (ProtobufCBinaryData){4, ip_bytes[which]};
	taken.serial = model_place(rig->model, ip_bytes[which], 4)->serial;
	command.op_case = PXE__COMMAND__OP_PLACE_TAKEN;
	command.place_taken = &taken;
	apply(rig, holder, &command);
}

/* Members 1 and 3 say that they have applied all placements, and what they have. */
static void say(struct rig *rig, uint64_t id, uint32_t held_slots)
{
	struct replica_member_view *member = &rig->view.member[id - 1];
	member->status.place_serial = model_place_serial(rig->model);
	member->status.held_slots = held_slots;
}

static void look(struct rig *rig)
{
	hold_input_of(rig->model, &rig->view, "", &rig->input);
}

static void join(struct rig *rig, const char *name, uint64_t id, Pxe__MemberRole role)
{
	uint8_t key[32] = {(uint8_t)id};
	uint8_t value[256], record[16] = {'m'};
	Pxe__Member member = PXE__MEMBER__INIT;
	member.id = id;
	member.name = (char *)(uintptr_t)name;
	member.role = role;
	member.public_key = (ProtobufCBinaryData){32, key};
	record[8] = (uint8_t)id;
	size_t bytes = pxe__member__pack(&member, value);
	assert_int_equal(model_load(rig->model, record, 9, value, bytes), 0);
}

static int setup(void **state)
{
	struct rig *rig = calloc(1, sizeof *rig);
	Pxe__Settings settings = PXE__SETTINGS__INIT;
	Pxe__Member first = PXE__MEMBER__INIT;
	ProtobufCBinaryData ips[2] = {{4, ip_bytes[0]}, {4, ip_bytes[1]}};
	uint8_t key[32] = {1};
	assert_non_null(rig);
	rig->model = model_new();
	first.id = 1;
	first.name = (char *)(uintptr_t) "pxe1";
	first.public_key = (ProtobufCBinaryData){32, key};
	settings.cluster = (char *)(uintptr_t) "lab";
	model_bootstrap(rig->model, &settings, &first, 1, 1000, &sink);
	join(rig, "pxe2", SELF, PXE__MEMBER_ROLE__MEMBER_FULL);
	join(rig, "pxe3", 3, PXE__MEMBER_ROLE__MEMBER_FULL);
	join(rig, "pxe4", 4, PXE__MEMBER_ROLE__MEMBER_WITNESS);
	model_begin(rig->model, 2000, &sink);
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	settings.service_ip = ips;
	settings.n_service_ip = 2;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	apply(rig, 1, &command);
	rig->view = (struct replica_view){.self = SELF, .fresh_age_ms = 70, .member_count = 3};
	for (unsigned i = 0; i < 3; i++) {
		rig->view.member[i].id = i + 1;
		pxe__peer_status__init(&rig->view.member[i].status);
	}
	*state = rig;
	return 0;
}

static int teardown(void **state)
{
	struct rig *rig = *state;
	model_free(rig->model);
	free(rig);
	return 0;
}

static void the_placement_is_told_by_slot(void **state)
{
	struct rig *rig = *state;
	place(rig, 0, 3);
	place(rig, 1, SELF);
	look(rig);
	const struct hold_place *one = &rig->input.place[0], *two = &rig->input.place[1];
	assert_int_equal(one->ip_bytes, 4);
	assert_memory_equal(one->ip, ip_bytes[0], 4);
	assert_memory_equal(two->ip, ip_bytes[1], 4);
	assert_false(one->mine);
	assert_true(two->mine);
	assert_true(two->serial > one->serial);
	assert_int_equal(rig->input.place[2].ip_bytes, 0);
	assert_int_equal(rig->input.fresh_age_ms, 70);
	assert_true(rig->input.may_hold);
}

static void a_new_address_is_clear_when_every_full_member_says_so(void **state)
{
	struct rig *rig = *state;
	place(rig, 0, SELF);
	say(rig, 1, 0);
	look(rig);
	assert_false(rig->input.place[0].clear); /* member 3 has not applied it */
	say(rig, 3, 0);
	look(rig);
	assert_true(rig->input.place[0].clear); /* and the witness is not asked */
}

static void only_who_may_have_it_is_asked(void **state)
{
	struct rig *rig = *state;
	place(rig, 0, 1);
	take(rig, 0, 1);
	place(rig, 0, SELF);
	look(rig);
	assert_false(rig->input.place[0].clear);
	say(rig, 1, 1u << 0);
	look(rig);
	assert_false(rig->input.place[0].clear); /* it has it still */
	say(rig, 1, 1u << 1);
	look(rig);
	assert_true(rig->input.place[0].clear); /* that is another address */
}

static void word_of_before_the_placement_counts_for_nothing(void **state)
{
	struct rig *rig = *state;
	place(rig, 0, 1);
	take(rig, 0, 1);
	say(rig, 1, 0); /* it has not added it yet */
	place(rig, 0, SELF);
	look(rig);
	assert_false(rig->input.place[0].clear);
}

static void nobody_speaks_for_a_member_that_is_gone(void **state)
{
	struct rig *rig = *state;
	place(rig, 0, 3);
	take(rig, 0, 3);
	place(rig, 0, SELF);
	rig->view.member_count = 2;
	say(rig, 1, 0);
	look(rig);
	assert_false(rig->input.place[0].clear);
}

/* A stand-in gives up an address that is served. A dead node's last status still lists it. */
static void a_dead_holder_does_not_serve_its_address(void **state)
{
	struct rig *rig = *state;
	place(rig, 0, 3);
	take(rig, 0, 3);
	say(rig, 3, 1u << 0);
	rig->view.member[2].live = true;
	look(rig);
	assert_true(rig->input.place[0].served);
	rig->view.member[2].live = false;
	look(rig);
	assert_false(rig->input.place[0].served);
}

static void a_node_whose_state_differs_may_hold_nothing(void **state)
{
	struct rig *rig = *state;
	rig->view.member[0].fitness = fitness_of(CONDITION_BIT(STATE_DIFFERS));
	look(rig);
	assert_false(rig->input.may_hold);
}

static void who_is_no_full_member_may_hold_nothing(void **state)
{
	struct rig *rig = *state;
	rig->view.self = 9;
	look(rig);
	assert_false(rig->input.may_hold);
	rig->view.self = 4;
	rig->view.member[0].fitness =
		fitness_of(fitness_conditions_of_member(model_member(rig->model, 4)));
	look(rig);
	assert_false(rig->input.may_hold);
}

static void what_was_not_looked_at_is_not_sworn_to(void **state)
{
	struct rig *rig = *state;
	uint64_t serial = model_place_serial(rig->model);
	assert_int_equal(hold_input_told(rig->model, serial, 2), 2);
	assert_int_equal(hold_input_told(rig->model, UINT64_MAX, 0), 3); /* no look yet */
	place(rig, 0, 3);
	assert_int_equal(hold_input_told(rig->model, serial, 0), 3);
	assert_int_equal(hold_input_told(rig->model, model_place_serial(rig->model), 0), 0);
}

#define INPUT_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		INPUT_TEST(the_placement_is_told_by_slot),
		INPUT_TEST(a_new_address_is_clear_when_every_full_member_says_so),
		INPUT_TEST(only_who_may_have_it_is_asked),
		INPUT_TEST(word_of_before_the_placement_counts_for_nothing),
		INPUT_TEST(nobody_speaks_for_a_member_that_is_gone),
		INPUT_TEST(a_dead_holder_does_not_serve_its_address),
		INPUT_TEST(a_node_whose_state_differs_may_hold_nothing),
		INPUT_TEST(who_is_no_full_member_may_hold_nothing),
		INPUT_TEST(what_was_not_looked_at_is_not_sworn_to),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
