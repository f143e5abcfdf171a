/* The tasks that the cluster remembers for retries. */
#include "store/model/apply/task_record.h"
#include "tests/unit/store/model/model_kit.h"

static const Pxe__TaskRecord *find(const struct kit *kit, uint64_t number)
{
	const uint64_t id[2] = {number};

	return task_record_find(kit->model, (const uint8_t *)id);
}

static Pxe__Verdict note(struct kit *kit, uint64_t number, uint64_t attempt, const char *result)
{
	const uint64_t id[2] = {number};
	Pxe__TaskRecord task = PXE__TASK_RECORD__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	task.id = kit_bytes(id, sizeof id);
	task.attempt = attempt;
	task.result = kit_bytes(result, strlen(result));
	command.op_case = PXE__COMMAND__OP_TASK_RECORD;
	command.task_record = &task;
	return kit_apply(kit, &command);
}

static void the_first_attempt_and_its_first_result_stand(void **state)
{
	char too_long[TASK_RECORD_RESULT_MAX + 2] = "";
	struct kit kit;

	(void)state;
	memset(too_long, 'x', sizeof too_long - 1);
	kit_init(&kit);
	assert_int_equal(note(&kit, 1, 7, "early"), V(CONFLICT));
	assert_int_equal(note(&kit, 1, 7, ""), V(OK));
	assert_int_equal(note(&kit, 1, 8, ""), V(CONFLICT));
	assert_int_equal(note(&kit, 1, 8, "other"), V(CONFLICT));
	assert_int_equal(note(&kit, 1, 7, too_long), V(INVALID));
	assert_int_equal(note(&kit, 1, 7, "first"), V(OK));
	assert_int_equal(note(&kit, 1, 7, "again"), V(CONFLICT));
	assert_int_equal(note(&kit, 1, 7, ""), V(CONFLICT));
	assert_int_equal(find(&kit, 1)->attempt, 7);
	assert_memory_equal(find(&kit, 1)->result.data, "first", 5);
	kit_fini(&kit);
}

static void the_oldest_task_that_has_ended_is_forgotten_first(void **state)
{
	struct kit kit;

	(void)state;
	kit_init(&kit);
	for (uint64_t i = TASK_RECORDS_MAX; i > 0; i--) {
		kit_at(&kit, TASK_RECORDS_MAX - i);
		assert_int_equal(note(&kit, i, 1, ""), V(OK));
	}
	assert_int_equal(note(&kit, 1, 1, "newer"), V(OK));
	assert_int_equal(note(&kit, 2, 1, "older"), V(OK));
	assert_int_equal(note(&kit, 0, 1, ""), V(OK));
	assert_null(find(&kit, 2));
	assert_non_null(find(&kit, 1));
	assert_non_null(find(&kit, TASK_RECORDS_MAX));
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_attempt_and_its_first_result_stand),
		cmocka_unit_test(the_oldest_task_that_has_ended_is_forgotten_first),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
