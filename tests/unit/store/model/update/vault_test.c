/* Secrets as the state keeps them: sealed bytes, under a key for the members alone. */
#include "tests/unit/store/model/model_kit.h"

/* A data key of this generation for these members, three at most; 0: no more. */
static Pxe__Verdict put_key(struct kit *kit, uint64_t generation, const uint64_t *ids)
{
	static uint8_t box[80];
	Pxe__VaultCopy copy[3], *copies[3];
	Pxe__Vault vault = PXE__VAULT__INIT;
	Pxe__VaultKey key = PXE__VAULT_KEY__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	for (size_t i = 0; i < 3 && ids[i] != 0; i++) {
		pxe__vault_copy__init(&copy[i]);
		copy[i].public_key = model_member(kit->model, ids[i])->public_key;
		copy[i].box = kit_bytes(box, sizeof(box));
		copies[vault.n_copies++] = &copy[i];
	}
	vault.copies = copies;
	vault.generation = generation;
	key.vault = &vault;
	command.op_case = PXE__COMMAND__OP_VAULT_KEY;
	command.vault_key = &key;
	return kit_apply(kit, &command);
}

static Pxe__Verdict share(struct kit *kit, uint64_t generation, uint64_t id)
{
	static uint8_t box[80];
	Pxe__VaultCopy copy = PXE__VAULT_COPY__INIT;
	Pxe__VaultShare share = PXE__VAULT_SHARE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	copy.public_key = model_member(kit->model, id)->public_key;
	copy.box = kit_bytes(box, sizeof(box));
	share.generation = generation;
	share.copy = &copy;
	command.op_case = PXE__COMMAND__OP_VAULT_SHARE;
	command.vault_share = &share;
	return kit_apply(kit, &command);
}

/* like: its other fields. */
static Pxe__Verdict put_secret_like(struct kit *kit, const char *name, uint64_t generation,
	size_t bytes, const Pxe__SecretPut *like)
{
	static uint8_t box[MODEL_SECRET_BYTES_MAX + MODEL_SECRET_SEAL_BYTES + 1];
	Pxe__Secret secret = PXE__SECRET__INIT;
	Pxe__SecretPut put = *like;
	Pxe__Command command = PXE__COMMAND__INIT;
	secret.name = (char *)(uintptr_t)name;
	secret.generation = generation;
	secret.box = kit_bytes(box, bytes + MODEL_SECRET_SEAL_BYTES);
	put.secret = &secret;
	command.op_case = PXE__COMMAND__OP_SECRET_PUT;
	command.secret_put = &put;
	return kit_apply(kit, &command);
}

static Pxe__Verdict put_secret(
	struct kit *kit, const char *name, uint64_t generation, size_t bytes, uint64_t only)
{
	Pxe__SecretPut like = PXE__SECRET_PUT__INIT;
	like.only_generation = only;
	return put_secret_like(kit, name, generation, bytes, &like);
}

static Pxe__Verdict remove_secret(struct kit *kit, const char *name)
{
	Pxe__SecretRemove remove = PXE__SECRET_REMOVE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	remove.name = (char *)(uintptr_t)name;
	command.op_case = PXE__COMMAND__OP_SECRET_REMOVE;
	command.secret_remove = &remove;
	return kit_apply(kit, &command);
}

static void of_two_leaders_one_makes_the_key(void **state)
{
	(void)state;
	struct kit kit;
	kit_init_three(&kit);
	assert_int_equal(put_key(&kit, 1, (uint64_t[]){1, 2, 0}), V(OK));
	kit_expect(&kit, put_key(&kit, 1, (uint64_t[]){2, 0}), V(CONFLICT), "newer data key");
	assert_int_equal(model_vault(kit.model)->n_copies, 2);
	assert_int_equal(share(&kit, 1, 3), V(OK));
	assert_int_equal(share(&kit, 1, 3), V(OK)); /* two shared it at a time */
	assert_int_equal(model_vault(kit.model)->n_copies, 3);
	kit_expect(&kit, share(&kit, 2, 3), V(CONFLICT), "newer data key");
	kit_fini(&kit);
}

static void who_is_removed_gets_no_key(void **state)
{
	(void)state;
	struct kit kit;
	kit_init_three(&kit);
	assert_int_equal(put_key(&kit, 1, (uint64_t[]){1, 2, 0}), V(OK));
	assert_true(model_vault_is_tight(kit.model));
	assert_int_equal(kit_leave(&kit, "pxe2", false), V(OK));
	assert_int_equal(kit_leave(&kit, "pxe3", true), V(OK));
	assert_false(model_vault_is_tight(kit.model));
	kit_expect(&kit, put_key(&kit, 2, (uint64_t[]){1, 2, 0}), V(CONFLICT),
		"membership has changed");
	kit_expect(&kit, share(&kit, 1, 3), V(CONFLICT), "membership has changed");
	assert_int_equal(put_key(&kit, 2, (uint64_t[]){1, 0}), V(OK));
	assert_true(model_vault_is_tight(kit.model));
	kit_fini(&kit);
}

static void nothing_new_is_sealed_with_an_old_key(void **state)
{
	(void)state;
	struct kit kit;
	kit_init(&kit);
	kit_expect(&kit, put_secret(&kit, "a/b", 1, 5, 0), V(CONFLICT), "run the command again");
	assert_int_equal(put_key(&kit, 1, (uint64_t[]){1, 0}), V(OK));
	assert_int_equal(put_secret(&kit, "a/b", 1, 5, 0), V(OK));
	assert_int_equal(put_key(&kit, 2, (uint64_t[]){1, 0}), V(OK));
	kit_expect(&kit, put_secret(&kit, "a/b", 1, 5, 0), V(CONFLICT), "run the command again");
	/* Sealed anew, unless an operator has just set it. */
	assert_int_equal(put_secret(&kit, "a/b", 2, 6, 1), V(OK));
	kit_expect(&kit, put_secret(&kit, "a/b", 2, 7, 1), V(CONFLICT), "run the command again");
	assert_int_equal(model_secret(kit.model, "a/b")->box.len, MODEL_SECRET_SEAL_BYTES + 6);
	assert_int_equal(remove_secret(&kit, "a/b"), V(OK));
	kit_expect(&kit, remove_secret(&kit, "a/b"), V(NOT_FOUND), "no such secret");
	kit_fini(&kit);
}

static void names_sizes_and_their_number_are_limited(void **state)
{
	(void)state;
	struct kit kit;
	char name[MODEL_SECRET_NAME_MAX + 2];
	kit_init(&kit);
	assert_int_equal(put_key(&kit, 1, (uint64_t[]){1, 0}), V(OK));
	kit_expect(&kit, put_secret(&kit, "", 1, 1, 0), V(INVALID), "name");
	kit_expect(&kit, put_secret(&kit, "a b", 1, 1, 0), V(INVALID), "name");
	memset(name, 'n', sizeof(name));
	name[sizeof(name) - 1] = '\0';
	kit_expect(&kit, put_secret(&kit, name, 1, 1, 0), V(INVALID), "name");
	kit_expect(&kit, put_secret(&kit, "a", 1, MODEL_SECRET_BYTES_MAX + 1, 0), V(INVALID),
		"more than 4096 bytes");
	assert_int_equal(put_secret(&kit, name + 1, 1, MODEL_SECRET_BYTES_MAX, 0), V(OK));
	for (unsigned i = 1; i < MODEL_SECRETS_MAX; i++) {
		snprintf(name, sizeof(name), "s/%u", i);
		assert_int_equal(put_secret(&kit, name, 1, 1, 0), V(OK));
	}
	kit_expect(&kit, put_secret(&kit, "more", 1, 1, 0), V(LIMIT), "1100 secrets");
	assert_int_equal(put_secret(&kit, "s/1", 1, 2, 0), V(OK));
	kit_fini(&kit);
}

/* Returns how many of so many hosts got a login. */
static unsigned put_logins(struct kit *kit, unsigned hosts)
{
	char host[16], name[MODEL_POWER_SECRET_BYTES];
	unsigned stored = 0;
	assert_int_equal(put_key(kit, 1, (uint64_t[]){1, 0}), V(OK));
	for (unsigned n = 1; n <= hosts; n++) {
		snprintf(host, sizeof(host), "n%u", n);
		assert_int_equal(kit_host(kit, host, n, 0, NULL), V(OK));
		model_power_secret_name(host, name);
		stored += put_secret(kit, name, 1, 1, 0) == V(OK);
	}
	return stored;
}

static void every_host_has_room_for_a_login(void **state)
{
	(void)state;
	struct kit kit;
	kit_init(&kit);
	assert_int_equal(put_logins(&kit, MODEL_SECRETS_MAX + 1), MODEL_SECRETS_MAX + 1);
	assert_int_equal(put_secret(&kit, "webhook/ops", 1, 1, 0), V(OK));
	kit_expect(&kit, put_secret(&kit, "power/other", 1, 1, 0), V(LIMIT), "1100 secrets");
	kit_fini(&kit);
}

static void a_kind_has_a_limit_and_a_name_may_have_to_be_new(void **state)
{
	(void)state;
	struct kit kit;
	Pxe__SecretPut add = PXE__SECRET_PUT__INIT, set = PXE__SECRET_PUT__INIT;
	add.only_new = true;
	add.kind_max = set.kind_max = 2;
	kit_init(&kit);
	assert_int_equal(put_key(&kit, 1, (uint64_t[]){1, 0}), V(OK));
	assert_int_equal(put_secret(&kit, "web/a", 1, 1, 0), V(OK)); /* of another kind */
	assert_int_equal(put_secret_like(&kit, "webhook/a", 1, 1, &add), V(OK));
	kit_expect(&kit, put_secret_like(&kit, "webhook/a", 1, 1, &add), V(EXISTS),
		"there is a webhook of that name");
	assert_int_equal(put_secret_like(&kit, "webhook/b", 1, 1, &add), V(OK));
	kit_expect(&kit, put_secret_like(&kit, "webhook/c", 1, 1, &add), V(LIMIT),
		"limit of 2 webhooks");
	assert_int_equal(put_secret_like(&kit, "webhook/b", 1, 1, &set), V(OK));
	assert_int_equal(remove_secret(&kit, "webhook/a"), V(OK));
	assert_int_equal(put_secret_like(&kit, "webhook/c", 1, 1, &set), V(OK));
	kit_fini(&kit);
}

static Pxe__Verdict power(
	struct kit *kit, uint64_t origin, const char *host, Pxe__PowerAction action)
{
	static uint64_t seq;
	Pxe__HostPower power = PXE__HOST_POWER__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	command.origin = origin;
	command.incarnation = 7;
	command.seq = ++seq;
	power.host = (char *)(uintptr_t)host;
	power.action = action;
	command.op_case = PXE__COMMAND__OP_HOST_POWER;
	command.host_power = &power;
	return kit_apply(kit, &command);
}

static void a_host_takes_the_login_of_its_controller_along(void **state)
{
	(void)state;
	struct kit kit;
	kit_init(&kit);
	assert_int_equal(put_key(&kit, 1, (uint64_t[]){1, 0}), V(OK));
	kit_expect(&kit, kit_host(&kit, "n1", 1, 0, NULL), V(OK), "");
	kit_expect(&kit, kit_host(&kit, "n2", 2, 0, NULL), V(OK), "");
	assert_int_equal(put_secret(&kit, "power/n1", 1, 5, 0), V(OK));
	assert_int_equal(put_secret(&kit, "power/n2", 1, 5, 0), V(OK));
	kit_expect(&kit, kit_delete(&kit, PXE__OBJECT_KIND__OBJECT_HOST, "n1", false), V(OK), "");
	assert_null(model_secret(kit.model, "power/n1"));
	assert_non_null(model_secret(kit.model, "power/n2"));
	kit_fini(&kit);
}

/* opened_bytes: of the login that the proposing node saw. generation 0: it could not open it. */
static Pxe__Verdict rename_host(struct kit *kit, const char *host, const char *name,
	size_t opened_bytes, uint64_t generation)
{
	static const uint8_t opened[64], sealed[64] = {1};
	Pxe__HostRename rename = PXE__HOST_RENAME__INIT;
	Pxe__Secret login = PXE__SECRET__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	rename.host = (char *)(uintptr_t)host;
	rename.name = (char *)(uintptr_t)name;
	rename.old_login = kit_bytes(opened, MODEL_SECRET_SEAL_BYTES + opened_bytes);
	login.generation = generation;
	login.box = kit_bytes(sealed, rename.old_login.len);
	rename.login = generation != 0 ? &login : NULL;
	command.op_case = PXE__COMMAND__OP_HOST_RENAME;
	command.host_rename = &rename;
	return kit_apply(kit, &command);
}

static void a_renamed_host_keeps_the_current_login(void **state)
{
	(void)state;
	struct kit kit;
	kit_init(&kit);
	assert_int_equal(put_key(&kit, 1, (uint64_t[]){1, 0}), V(OK));
	kit_expect(&kit, kit_host(&kit, "n1", 1, 0, NULL), V(OK), "");
	assert_int_equal(put_secret(&kit, "power/n1", 1, 5, 0), V(OK));
	assert_int_equal(put_key(&kit, 2, (uint64_t[]){1, 0}), V(OK));
	kit_expect(&kit, rename_host(&kit, "n1", "n2", 4, 2), V(CONFLICT), "has just changed");
	kit_expect(&kit, rename_host(&kit, "n1", "n2", 5, 1), V(CONFLICT), "has just changed");
	assert_null(model_host(kit.model, "n2"));
	assert_int_equal(rename_host(&kit, "n1", "n2", 5, 0), V(OK));
	assert_int_equal(model_secret(kit.model, "power/n2")->generation, 1);
	assert_int_equal(rename_host(&kit, "n2", "n3", 5, 2), V(OK));
	assert_int_equal(model_secret(kit.model, "power/n3")->box.data[0], 1);
	assert_null(model_secret(kit.model, "power/n1"));
	assert_null(model_secret(kit.model, "power/n2"));
	kit_assert_disk_is(&kit.disk, kit.model);
	kit_fini(&kit);
}

static void one_node_is_to_switch_a_machine(void **state)
{
	(void)state;
	struct kit kit;
	kit_init(&kit);
	kit_expect(&kit, kit_host(&kit, "n1", 1, 0, NULL), V(OK), "");
	uint64_t revision = model_revision(kit.model);
	assert_int_equal(power(&kit, 1, "n1", PXE__POWER_ACTION__POWER_CYCLE), V(OK));
	assert_int_equal(kit.result.id, 1);
	assert_int_equal(model_revision(kit.model), revision);
	kit_expect(
		&kit, power(&kit, 1, "n1", PXE__POWER_ACTION__POWER_STATUS), V(INVALID), "on, off");
	kit_expect(
		&kit, power(&kit, 1, "n3", PXE__POWER_ACTION__POWER_ON), V(NOT_FOUND), "host n3");
	kit_expect(&kit, power(&kit, 1, "n 3", PXE__POWER_ACTION__POWER_ON), V(INVALID), "host");
	kit_fini(&kit);
}

/* Without a text: the request itself. */
static Pxe__Verdict power_with_id(struct kit *kit, uint64_t origin, const char *text)
{
	static uint64_t seq;
	uint8_t id[16] = {9};
	Pxe__PowerResult result = PXE__POWER_RESULT__INIT;
	Pxe__HostPower power = PXE__HOST_POWER__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	command.origin = origin;
	command.incarnation = 7;
	command.seq = ++seq;
	command.op_case = PXE__COMMAND__OP_HOST_POWER;
	command.host_power = &power;
	if (text == NULL) {
		power.host = (char *)(uintptr_t) "n1";
		power.action = PXE__POWER_ACTION__POWER_ON;
		command.request_id = (ProtobufCBinaryData){sizeof id, id};
	} else {
		result.text = (char *)(uintptr_t)text;
		power.ended_request_id = (ProtobufCBinaryData){sizeof id, id};
		power.result = &result;
	}
	return kit_apply(kit, &command);
}

static void the_first_result_of_the_acting_node_is_kept(void **state)
{
	(void)state;
	const uint8_t id[16] = {9};
	struct kit kit;
	kit_init(&kit);
	kit_expect(&kit, kit_host(&kit, "n1", 1, 0, NULL), V(OK), "");
	assert_int_equal(power_with_id(&kit, 1, "early"), V(NOT_FOUND));
	assert_int_equal(power_with_id(&kit, 1, NULL), V(OK));
	assert_false(kit.result.was_known);
	assert_int_equal(power_with_id(&kit, 1, NULL), V(OK));
	assert_true(kit.result.was_known);
	assert_int_equal(power_with_id(&kit, 2, "foreign"), V(NOT_FOUND));
	assert_int_equal(power_with_id(&kit, 1, "first\n"), V(OK));
	assert_int_equal(power_with_id(&kit, 1, "second"), V(OK));
	assert_string_equal(model_request(kit.model, id)->power->text, "first?");
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(of_two_leaders_one_makes_the_key),
		cmocka_unit_test(who_is_removed_gets_no_key),
		cmocka_unit_test(nothing_new_is_sealed_with_an_old_key),
		cmocka_unit_test(names_sizes_and_their_number_are_limited),
		cmocka_unit_test(every_host_has_room_for_a_login),
		cmocka_unit_test(a_kind_has_a_limit_and_a_name_may_have_to_be_new),
		cmocka_unit_test(a_host_takes_the_login_of_its_controller_along),
		cmocka_unit_test(a_renamed_host_keeps_the_current_login),
		cmocka_unit_test(one_node_is_to_switch_a_machine),
		cmocka_unit_test(the_first_result_of_the_acting_node_is_kept),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
