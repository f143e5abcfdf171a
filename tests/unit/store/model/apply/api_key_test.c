/* The API's key changes; those of before are good for a time. */
#include "tests/unit/store/model/model_kit.h"

/* The first one: model_kit.h */
static const uint8_t keys[MODEL_API_KEYS_MAX + 1][32] = {{2}, {11}, {12}, {13}, {14}, {15}, {16},
	{17}, {18}, {19}, {20}, {21}, {22}, {23}, {24}, {25}, {26}};

static void make_vault(struct kit *kit, uint64_t generation)
{
	static uint8_t box[80];
	Pxe__VaultCopy copy = PXE__VAULT_COPY__INIT, *copies[1] = {&copy};
	Pxe__Vault vault = PXE__VAULT__INIT;
	Pxe__VaultKey key = PXE__VAULT_KEY__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	copy.public_key = model_member(kit->model, 1)->public_key;
	copy.box = kit_bytes(box, sizeof(box));
	vault.generation = generation;
	vault.copies = copies;
	vault.n_copies = 1;
	key.vault = &vault;
	command.op_case = PXE__COMMAND__OP_VAULT_KEY;
	command.vault_key = &key;
	assert_int_equal(kit_apply(kit, &command), V(OK));
}

static Pxe__Verdict change(
	struct kit *kit, unsigned from, unsigned to, uint64_t until_ms, bool removal)
{
	static uint8_t box[MODEL_SECRET_SEAL_BYTES + 32];
	char name[2][MODEL_API_SECRET_BYTES];
	Pxe__Secret secret[2], *secrets[2] = {&secret[0], &secret[1]};
	Pxe__ApiKeyChange wanted = PXE__API_KEY_CHANGE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	for (unsigned i = 0; i < 2; i++) {
		pxe__secret__init(&secret[i]);
		model_api_secret_name(keys[i == 0 ? from : to], name[i]);
		secret[i].name = name[i];
		secret[i].generation = model_vault(kit->model)->generation;
		secret[i].box = kit_bytes(box, sizeof(box));
	}
	wanted.from_public_key = kit_bytes(keys[from], 32);
	wanted.public_key = kit_bytes(keys[to], 32);
	wanted.secrets = secrets;
	wanted.n_secrets = 2;
	wanted.old_until_ms = until_ms;
	wanted.removal = removal;
	command.op_case = PXE__COMMAND__OP_API_KEY_CHANGE;
	command.api_key_change = &wanted;
	return kit_apply(kit, &command);
}

static Pxe__Verdict end(struct kit *kit, bool all)
{
	Pxe__ApiKeyEnd wanted = PXE__API_KEY_END__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	wanted.all = all;
	command.op_case = PXE__COMMAND__OP_API_KEY_END;
	command.api_key_end = &wanted;
	return kit_apply(kit, &command);
}

static bool has_secret(const struct kit *kit, unsigned key)
{
	char name[MODEL_API_SECRET_BYTES];
	model_api_secret_name(keys[key], name);
	return model_secret(kit->model, name) != NULL;
}

static void old_keys_end_in_their_time(void **state)
{
	(void)state;
	struct kit kit;
	kit_init(&kit);
	make_vault(&kit, 1);
	assert_int_equal(change(&kit, 0, 1, kit.now_ms + 5000, false), V(OK));
	assert_memory_equal(model_settings(kit.model)->api_public_key.data, keys[1], 32);
	kit_expect(
		&kit, change(&kit, 0, 2, kit.now_ms + 9000, false), V(CONFLICT), "another request");
	assert_int_equal(change(&kit, 1, 2, kit.now_ms + 9000, false), V(OK));
	assert_int_equal(model_api_keys(kit.model)->n_old, 2);
	kit_expect(&kit, end(&kit, false), V(NOT_FOUND), "no older API key");
	kit_at(&kit, 5000);
	assert_int_equal(end(&kit, false), V(OK));
	assert_int_equal(model_api_keys(kit.model)->n_old, 1);
	assert_false(has_secret(&kit, 0));
	assert_true(has_secret(&kit, 1));
	assert_int_equal(end(&kit, true), V(OK));
	assert_false(has_secret(&kit, 1));
	assert_true(has_secret(&kit, 2));
	kit_fini(&kit);
}

static void keys_are_limited(void **state)
{
	(void)state;
	const unsigned last = MODEL_API_KEYS_MAX - 1;
	struct kit kit;
	kit_init(&kit);
	make_vault(&kit, 1);
	for (unsigned i = 0; i < last; i++)
		assert_int_equal(change(&kit, i, i + 1, kit.now_ms + 9000, false), V(OK));
	kit_expect(&kit, change(&kit, last, last + 1, kit.now_ms + 9000, false), V(LIMIT),
		"--end-old");
	/* A removal cannot wait: the oldest one ends, the others end sooner. */
	assert_int_equal(change(&kit, last, last + 1, kit.now_ms + 100, true), V(OK));
	const Pxe__ApiKeys *now = model_api_keys(kit.model);
	assert_int_equal(now->n_old, last);
	for (unsigned i = 0; i < last; i++)
		assert_int_equal(now->old[i]->until_ms, kit.now_ms + 100);
	assert_false(has_secret(&kit, 0));
	kit_fini(&kit);
}

static void ten_removals_in_a_day_end_no_key_early(void **state)
{
	(void)state;
	const uint64_t day_ms = 86400000;
	struct kit kit;
	kit_init(&kit);
	make_vault(&kit, 1);
	uint64_t first_ms = kit.now_ms + day_ms;
	for (unsigned i = 0; i < 10; i++) {
		kit_at(&kit, i * 1000);
		assert_int_equal(change(&kit, i, i + 1, kit.now_ms + day_ms, true), V(OK));
	}
	const Pxe__ApiKeys *now = model_api_keys(kit.model);
	assert_int_equal(now->n_old, 10);
	assert_memory_equal(now->old[9]->public_key.data, keys[0], 32);
	assert_true(now->old[9]->until_ms >= first_ms);
	assert_true(has_secret(&kit, 0));
	kit_fini(&kit);
}

static void who_leaves_knows_the_key(void **state)
{
	(void)state;
	struct kit kit;
	kit_init_three(&kit);
	assert_null(model_api_keys(kit.model));
	assert_int_equal(kit_leave(&kit, "pxe3", false), V(OK));
	assert_true(model_api_keys(kit.model)->known_outside);
	make_vault(&kit, 1);
	assert_int_equal(change(&kit, 0, 1, kit.now_ms + 9000, true), V(OK));
	assert_false(model_api_keys(kit.model)->known_outside);
	assert_true(model_api_keys(kit.model)->by_removal);
	assert_int_equal(kit_leave(&kit, "pxe3", true), V(OK)); /* it is the same one */
	assert_int_equal(kit_gone(&kit, 3), V(OK));
	assert_false(model_api_keys(kit.model)->known_outside);
	/* After a recovery likewise; a restored cluster has a key of its own. */
	assert_int_equal(kit_recover(&kit, 1, 1, false, 60), V(OK));
	assert_true(model_api_keys(kit.model)->known_outside);
	assert_int_equal(kit_recover(&kit, 1, 2, true, 60), V(OK));
	assert_null(model_api_keys(kit.model));
	assert_false(has_secret(&kit, 0) || has_secret(&kit, 1));
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(old_keys_end_in_their_time),
		cmocka_unit_test(keys_are_limited),
		cmocka_unit_test(ten_removals_in_a_day_end_no_key_early),
		cmocka_unit_test(who_leaves_knows_the_key),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
