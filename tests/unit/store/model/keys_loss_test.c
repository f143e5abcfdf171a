/* No key and no join token outlives a restore or a recovery, at any feature level. */
#include "tests/unit/store/model/model_kit.h"

#include "store/model/state/internal.h"

#define EXPIRES_MS (KIT_START_MS + 3600000)

static const uint8_t public_key[32] = {7};

static Pxe__Verdict put_key(struct kit *kit)
{
	char name[] = "alice";
	Pxe__Operator key = PXE__OPERATOR__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	key.name = name;
	key.public_key = kit_bytes(public_key, sizeof public_key);
	key.expires_ms = EXPIRES_MS;
	put.level = model_state_level(kit->model);
	put.object_case = PXE__PUT__OBJECT_OPERATOR_KEY;
	put.operator_key = &key;
	return kit_put(kit, &put);
}

static void add_token(struct kit *kit)
{
	static const uint8_t id[8] = {1}, hash[32] = {2};
	Pxe__Token token = PXE__TOKEN__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	token.id = kit_bytes(id, sizeof id);
	token.secret_hash = kit_bytes(hash, sizeof hash);
	token.expires_ms = EXPIRES_MS;
	put.object_case = PXE__PUT__OBJECT_TOKEN;
	put.token = &token;
	assert_int_equal(kit_put(kit, &put), V(OK));
}

static void check_loss(uint32_t level, bool is_restore)
{
	struct kit kit;

	kit_init_at(&kit, level);
	assert_int_equal(put_key(&kit), V(OK));
	add_token(&kit);
	assert_int_equal(kit_recover(&kit, 1, model_epoch(kit.model) + 1, is_restore, 600), V(OK));
	const Pxe__Operator *key = model_operator_of_key(kit.model, public_key);

	assert_null(internal_at(kit.model, RECORD_TOKEN, 0));
	assert_true(key->suspended);
	assert_int_equal(key->expires_ms, EXPIRES_MS);

	assert_int_equal(put_key(&kit), V(OK));
	key = model_operator_of_key(kit.model, public_key);
	assert_true(!key->suspended && key->expires_ms == EXPIRES_MS);
	kit_fini(&kit);
}

static void test_keys_are_refused_until_an_admin_stores_them_again(void **state)
{
	(void)state;
	for (uint32_t level = STATE_LEVEL_MIN; level <= state_level_max(); level++) {
		check_loss(level, false);
		check_loss(level, true);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_keys_are_refused_until_an_admin_stores_them_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
