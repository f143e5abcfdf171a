/* tests/unit/store/model/apply/state_level_test.c: the level of the state: raised by a command, for all nodes
 * at once, and what it changes. */
#include "tests/unit/store/model/model_kit.h"

static Pxe__Verdict raise_to(struct kit *kit, uint32_t level)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	raise.level = level;
	command.op_case = PXE__COMMAND__OP_LEVEL_RAISE;
	command.level_raise = &raise;
	return kit_apply(kit, &command);
}

/* A request that is refused: there is no such host. */
static Pxe__Verdict refused_request(struct kit *kit, uint8_t id)
{
	uint8_t bytes[16] = {id};
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Delete remove = PXE__DELETE__INIT;
	remove.kind = PXE__OBJECT_KIND__OBJECT_HOST;
	remove.name = (char *)(uintptr_t) "nobody";
	command.op_case = PXE__COMMAND__OP_REMOVE;
	command.remove = &remove;
	command.request_id = kit_bytes(bytes, sizeof bytes);
	return kit_apply(kit, &command);
}

static const char *stored_words(const struct kit *kit, uint8_t id)
{
	uint8_t bytes[16] = {id};
	return model_request(kit->model, bytes)->detail;
}

static void a_cluster_begins_at_the_level_it_is_given(void **state)
{
	(void)state;
	struct kit old, new;
	kit_init_at(&old, STATE_LEVEL_MIN);
	kit_init_bare(&new);
	assert_int_equal(model_state_level(old.model), STATE_LEVEL_MIN);
	assert_int_equal(model_state_level(new.model), state_level_max());
	kit_fini(&old);
	kit_fini(&new);
}

static void the_level_is_raised_once_and_stays(void **state)
{
	(void)state;
	struct kit kit;
	kit_init_at(&kit, STATE_LEVEL_MIN);
	uint64_t revision = model_revision(kit.model);
	assert_int_equal(raise_to(&kit, state_level_max()), V(OK));
	assert_int_equal(model_state_level(kit.model), state_level_max());
	assert_true(model_revision(kit.model) > revision);
	assert_int_equal(raise_to(&kit, state_level_max()), V(CONFLICT));
	assert_int_equal(raise_to(&kit, STATE_LEVEL_MIN), V(CONFLICT));
	assert_int_equal(raise_to(&kit, state_level_max() + 1), V(UNSUPPORTED));
	assert_int_equal(model_state_level(kit.model), state_level_max());
	kit_fini(&kit); /* what was stored is loaded, and compared */
}

static void the_words_of_a_refusal_are_not_stored(void **state)
{
	(void)state;
	struct kit kit;
	kit_init_bare(&kit);
	assert_int_equal(refused_request(&kit, 2), V(NOT_FOUND));
	assert_string_equal(stored_words(&kit, 2), "");
	assert_string_not_equal(kit.result.detail, "");
	kit_fini(&kit);
}

static void a_retry_hears_why_it_was_refused(void **state)
{
	(void)state;
	struct kit kit;
	char words[sizeof kit.result.detail];
	kit_init_bare(&kit);
	refused_request(&kit, 1);
	snprintf(words, sizeof words, "%s", kit.result.detail);
	assert_int_equal(refused_request(&kit, 1), V(NOT_FOUND));
	assert_string_equal(kit.result.detail, words);
	/* A node that has begun anew since knows the verdict, and says what to do. */
	struct kit again = {.model = kit_load(&kit.disk), .now_ms = kit.now_ms};
	again.sink = kit_sink(&again.disk);
	kit_dump(again.model, &again.disk);
	assert_int_equal(refused_request(&again, 1), V(NOT_FOUND));
	assert_non_null(strstr(again.result.detail, "again"));
	kit_fini(&again);
	kit_fini(&kit);
}

static void a_state_says_that_it_was_restored(void **state)
{
	(void)state;
	struct kit kit;
	kit_init_bare(&kit);
	assert_int_equal(kit_recover(&kit, 1, 1, false, 60), V(OK));
	assert_int_equal(model_restored_ms(kit.model), 0);
	kit_at(&kit, 1000);
	assert_int_equal(kit_recover(&kit, 1, 2, true, 60), V(OK));
	assert_int_equal(model_restored_ms(kit.model), KIT_START_MS + 1000);
	kit_at(&kit, 61000);
	assert_int_equal(kit_recover(&kit, 1, 3, false, 60), V(OK));
	assert_int_equal(model_restored_ms(kit.model), 0);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_cluster_begins_at_the_level_it_is_given),
		cmocka_unit_test(the_level_is_raised_once_and_stays),
		cmocka_unit_test(the_words_of_a_refusal_are_not_stored),
		cmocka_unit_test(a_retry_hears_why_it_was_refused),
		cmocka_unit_test(a_state_says_that_it_was_restored),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
