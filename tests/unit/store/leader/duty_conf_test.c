/* The configuration follows the model's members, and who is to lead next. */
#include "store/leader/duty_conf.h"
#include "tests/unit/store/leader/sight.h"

static struct duty_conf_step look(struct sight *sight)
{
	struct duty_conf_step step;
	sight->commands.count = 0;
	duty_conf(&sight->view, 0, &step, &sight->commands);
	return step;
}

/* "1 2 3l": the voters, and learners. */
static void expect_next(const struct duty_conf_step *step, const char *expected)
{
	char text[64] = "";
	assert_true(step->has_next);
	for (unsigned i = 0; i < step->next.count; i++)
		snprintf(text + strlen(text), sizeof text - strlen(text), "%s%u%s",
			i == 0 ? "" : " ", (unsigned)step->next.member[i].id,
			step->next.member[i].voter ? "" : "l");
	assert_string_equal(text, expected);
}

static void expect_nothing(const struct sight *sight, const struct duty_conf_step *step)
{
	assert_false(step->has_next || step->is_in_the_way || step->should_hand_over);
	assert_int_equal(sight->commands.count, 0);
}

static void a_new_member_learns_first_and_votes_when_it_has_caught_up(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	sight.conf.count = 2;
	struct duty_conf_step step = look(&sight);
	expect_next(&step, "1 2 3l");
	sight.conf = step.next;
	sight.raft[2].match = SIGHT_LAST - 65;
	step = look(&sight);
	expect_nothing(&sight, &step);
	sight.raft[2].match = SIGHT_LAST - 64;
	step = look(&sight);
	expect_next(&step, "1 2 3");
	sight.conf = step.next;
	step = look(&sight);
	expect_nothing(&sight, &step);
	sight_fini(&sight);
}

static void only_the_drained_server_of_a_pair_gives_up_its_vote(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	sight.view.members_index = SIGHT_LAST;
	sight.status[1].applied = SIGHT_LAST;
	assert_int_equal(kit_mode(&sight.kit, "pxe2", PXE__MEMBER_MODE__MEMBER_MODE_DRAIN), V(OK));
	struct duty_conf_step step = look(&sight);
	expect_nothing(&sight, &step);
	assert_int_equal(kit_mode(&sight.kit, "pxe3", PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE), V(OK));
	sight.conf.member[2].voter = false;
	sight.status[1].applied = SIGHT_LAST - 1; /* it may still acknowledge results alone */
	step = look(&sight);
	expect_nothing(&sight, &step);
	sight.status[1].applied = SIGHT_LAST;
	step = look(&sight);
	expect_next(&step, "1 2l 3l");
	sight.conf = step.next;
	step = look(&sight);
	expect_nothing(&sight, &step);
	assert_int_equal(
		kit_mode(&sight.kit, "pxe2", PXE__MEMBER_MODE__MEMBER_MODE_UNDRAIN), V(OK));
	step = look(&sight);
	expect_next(&step, "1 2 3l");
	sight_fini(&sight);
}

static void a_standby_keeps_its_vote_while_that_is_needed(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	assert_int_equal(kit_mode(&sight.kit, "pxe3", PXE__MEMBER_MODE__MEMBER_MODE_DEMOTE), V(OK));
	sight_silent(&sight, 2, 1000);
	struct duty_conf_step step = look(&sight);
	expect_nothing(&sight, &step);
	sight_silent(&sight, 2, 0);
	step = look(&sight);
	expect_next(&step, "1 2 3l");
	sight_fini(&sight);
}

static void one_that_leaves_goes_when_it_owes_nothing_and_then_its_record(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	sight_at(&sight, 1000);
	assert_int_equal(kit_leave(&sight.kit, "pxe3", false), V(OK));
	struct duty_conf_step step = look(&sight);
	expect_nothing(&sight, &step); /* it does not know yet that it leaves */
	sight_at(&sight, 2000);
	sight.status[2].journal = 1;
	step = look(&sight);
	expect_nothing(&sight, &step);
	sight.status[2].journal = 0;
	step = look(&sight);
	expect_next(&step, "1 2");
	sight.conf = step.next;
	step = look(&sight);
	assert_false(step.has_next);
	assert_int_equal(sight.commands.count, 1);
	assert_int_equal(sight.commands.command[0].op, PXE__COMMAND__OP_MEMBER_GONE);
	assert_int_equal(sight.commands.command[0].member_gone.id, 3);
	/* Not again at once. */
	sight.commands.count = 0;
	duty_conf(&sight.view, sight.view.now_ms - 999, &step, &sight.commands);
	assert_int_equal(sight.commands.count, 0);
	sight_fini(&sight);
}

/* The data key of the vault is for this member alone. */
static void give_vault(struct sight *sight, uint64_t id)
{
	static uint8_t box[80];
	Pxe__VaultCopy copy = PXE__VAULT_COPY__INIT, *copies[1] = {&copy};
	Pxe__Vault vault = PXE__VAULT__INIT;
	Pxe__VaultKey key = PXE__VAULT_KEY__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	copy.public_key = model_member(sight->kit.model, id)->public_key;
	copy.box = kit_bytes(box, sizeof(box));
	vault.generation = 1;
	vault.copies = copies;
	vault.n_copies = 1;
	key.vault = &vault;
	command.op_case = PXE__COMMAND__OP_VAULT_KEY;
	command.vault_key = &key;
	assert_int_equal(kit_apply(&sight->kit, &command), V(OK));
}

static void one_with_the_only_key_of_the_secrets_stays_until_it_has_shared_it(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	give_vault(&sight, 3);
	assert_int_equal(kit_leave(&sight.kit, "pxe3", false), V(OK));
	sight_at(&sight, 2000);
	struct duty_conf_step step = look(&sight);
	expect_nothing(&sight, &step);
	assert_int_equal(kit_leave(&sight.kit, "pxe3", true), V(OK)); /* it is off */
	step = look(&sight);
	expect_next(&step, "1 2");
	sight_fini(&sight);
}

static void one_that_is_off_goes_by_force_heard_or_not(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	sight_silent(&sight, 2, 60000);
	sight_silent(&sight, 3, 60000);
	assert_int_equal(kit_leave(&sight.kit, "pxe3", false), V(OK));
	struct duty_conf_step step = look(&sight);
	expect_nothing(&sight, &step);
	assert_int_equal(kit_leave(&sight.kit, "pxe3", true), V(OK));
	step = look(&sight);
	expect_next(&step, "1 2");
	sight_fini(&sight);
}

static void a_leader_that_is_to_go_or_drains_hands_over(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	assert_int_equal(kit_mode(&sight.kit, "pxe1", PXE__MEMBER_MODE__MEMBER_MODE_DRAIN), V(OK));
	struct duty_conf_step step = look(&sight);
	assert_true(step.should_hand_over && !step.is_in_the_way && !step.has_next);
	assert_int_equal(kit_leave(&sight.kit, "pxe1", false), V(OK));
	step = look(&sight);
	assert_true(step.is_in_the_way && !step.has_next);
	sight_fini(&sight);
}

static void the_heir_is_the_most_caught_up_that_hears_us_and_leads_well(void **state)
{
	(void)state;
	struct sight sight;
	sight_init(&sight);
	sight.raft[1].match = SIGHT_LAST - 1;
	assert_int_equal(duty_conf_heir(&sight.view, DUTY_HEIR_GOOD), 3);
	sight.status[2].short_of_room = true;
	assert_int_equal(duty_conf_heir(&sight.view, DUTY_HEIR_GOOD), 2);
	assert_int_equal(duty_conf_heir(&sight.view, DUTY_HEIR_SERVES), 3);
	sight.raft[2].heard_at_ms -= 300; /* its statuses come, its answers do not */
	assert_int_equal(duty_conf_heir(&sight.view, DUTY_HEIR_SERVES), 2);
	/* One that is to leave leads for a moment only. */
	assert_int_equal(kit_leave(&sight.kit, "pxe2", false), V(OK));
	assert_int_equal(duty_conf_heir(&sight.view, DUTY_HEIR_SERVES), 0);
	assert_int_equal(duty_conf_heir(&sight.view, DUTY_HEIR_ANY), 2);
	sight.status[1].differs = true;
	assert_int_equal(duty_conf_heir(&sight.view, DUTY_HEIR_ANY), 0);
	sight_fini(&sight);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_member_learns_first_and_votes_when_it_has_caught_up),
		cmocka_unit_test(only_the_drained_server_of_a_pair_gives_up_its_vote),
		cmocka_unit_test(a_standby_keeps_its_vote_while_that_is_needed),
		cmocka_unit_test(one_that_leaves_goes_when_it_owes_nothing_and_then_its_record),
		cmocka_unit_test(one_with_the_only_key_of_the_secrets_stays_until_it_has_shared_it),
		cmocka_unit_test(one_that_is_off_goes_by_force_heard_or_not),
		cmocka_unit_test(a_leader_that_is_to_go_or_drains_hands_over),
		cmocka_unit_test(the_heir_is_the_most_caught_up_that_hears_us_and_leads_well),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
