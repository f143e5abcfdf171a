/* Hosts and variables whose names differ only in letter case. */
#include "tests/unit/store/model/model_kit.h"

/* The group `rack` with these two variables. */
static Pxe__Verdict put_variables(struct kit *kit, const char *first, const char *second)
{
	char name[] = "rack";
	Pxe__Variable vars[2] = {PXE__VARIABLE__INIT, PXE__VARIABLE__INIT};
	Pxe__Variable *list[2] = {&vars[0], &vars[1]};
	Pxe__Group group = PXE__GROUP__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;

	vars[0].name = (char *)(uintptr_t)first;
	vars[1].name = (char *)(uintptr_t)second;
	group.name = name;
	group.vars = list;
	group.n_vars = 2;
	put.object_case = PXE__PUT__OBJECT_GROUP;
	put.group = &group;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	return kit_apply(kit, &command);
}

/* Replaces a word of four letters in all records, and loads them again. */
static void replace_stored(struct kit *kit, const char *word, const char *other)
{
	for (struct kit_row *row = kit->disk.rows; row < kit->disk.rows + kit->disk.count; row++) {
		void *at;

		if ((at = memmem(row->key, row->key_bytes, word, 4)) != NULL)
			memcpy(at, other, 4);
		if ((at = memmem(row->value, row->value_bytes, word, 4)) != NULL)
			memcpy(at, other, 4);
	}
	model_free(kit->model);
	kit->model = kit_load(&kit->disk);
}

static void test_a_new_pair_is_refused(void **state)
{
	struct kit kit;
	(void)state;
	kit_init(&kit);
	assert_int_equal(kit_host(&kit, "web1", 1, 0, NULL), V(OK));
	kit_expect(&kit, kit_host(&kit, "WEB1", 2, 0, NULL), V(CONFLICT), "host web1 exists");
	assert_int_equal(kit_delete(&kit, PXE__OBJECT_KIND__OBJECT_HOST, "web1", false), V(OK));
	assert_int_equal(kit_host(&kit, "WEB1", 2, 0, NULL), V(OK));
	kit_expect(&kit, put_variables(&kit, "slot", "SLOT"), V(INVALID), "slot and SLOT differ");
	assert_int_equal(put_variables(&kit, "SLOT", "disk"), V(OK));
	kit_fini(&kit);
}

static void test_pairs_from_before_the_upgrade_can_still_be_changed(void **state)
{
	struct kit kit;
	(void)state;
	kit_init_bare(&kit);
	assert_int_equal(kit_host(&kit, "web1", 1, 0, NULL), V(OK));
	assert_int_equal(kit_host(&kit, "web2", 2, 0, NULL), V(OK));
	assert_int_equal(put_variables(&kit, "slot", "SLOX"), V(OK));
	replace_stored(&kit, "web2", "WEB1");
	replace_stored(&kit, "SLOX", "SLOT");
	assert_int_equal(kit_host(&kit, "WEB1", 2, 4, NULL), V(OK));
	assert_int_equal(put_variables(&kit, "SLOT", "slot"), V(OK));
	kit_expect(&kit, kit_host(&kit, "Web1", 3, 0, NULL), V(CONFLICT), "host WEB1 exists");
	kit_expect(&kit, put_variables(&kit, "slot", "Slot"), V(INVALID), "letter case");
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_new_pair_is_refused),
		cmocka_unit_test(test_pairs_from_before_the_upgrade_can_still_be_changed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
