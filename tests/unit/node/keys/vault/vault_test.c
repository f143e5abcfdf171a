/* Nodes share secrets: who is a member opens them, who was removed opens nothing new. */
#include "node/keys/vault/vault.h"

#include "tests/unit/store/model/model_kit.h"

struct nodes {
	struct kit kit;
	struct vault *vault[3]; /* of members 1, 2, 3 */
	uint8_t public_key[3][32], secret_key[3][32];
};

static const struct model *model_of(void *ctx)
{
	return ((struct nodes *)ctx)->kit.model;
}

/* The kit's members have keys that nobody has the other half of. */
static void give_key(struct nodes *nodes, unsigned i)
{
	uint8_t key[RECORD_KEY_MAX], value[512];
	size_t key_bytes = record_key_u64(RECORD_MEMBER, i + 1, key);
	Pxe__Member member = *model_member(nodes->kit.model, i + 1);
	crypto_box_keypair(nodes->public_key[i], nodes->secret_key[i]);
	member.public_key = kit_bytes(nodes->public_key[i], 32);
	size_t bytes = pxe__member__pack(&member, value);
	assert_int_equal(model_load(nodes->kit.model, key, key_bytes, value, bytes), 0);
	kit_disk_put(&nodes->kit.disk, key, key_bytes, value, bytes);
}

static void start(struct nodes *nodes, unsigned i)
{
	const struct vault_config config = {.self = i + 1,
		.public_key = nodes->public_key[i],
		.secret_key = nodes->secret_key[i],
		.ctx = nodes,
		.model = model_of};
	vault_free(nodes->vault[i]);
	nodes->vault[i] = vault_new(&config);
}

static void open_nodes(struct nodes *nodes)
{
	*nodes = (struct nodes){.vault = {NULL}};
	kit_init_three(&nodes->kit);
	for (unsigned i = 0; i < 3; i++) {
		give_key(nodes, i);
		start(nodes, i);
	}
}

static void close_nodes(struct nodes *nodes)
{
	for (unsigned i = 0; i < 3; i++)
		vault_free(nodes->vault[i]);
	kit_fini(&nodes->kit);
}

static Pxe__Verdict apply(struct nodes *nodes, Pxe__Command *command)
{
	assert_true(model_command_is_sound(command));
	Pxe__Verdict verdict = kit_apply(&nodes->kit, command);
	pxe__command__free_unpacked(command, NULL);
	return verdict;
}

/* All nodes do what is to be done, until nothing is; how many commands that took. */
static unsigned settle(struct nodes *nodes, uint64_t leader)
{
	char text[128];
	unsigned count = 0;
	for (unsigned i = 0; i < 3;) {
		Pxe__Command *command = vault_next(nodes->vault[i], leader, text, sizeof(text));
		i = command == NULL ? i + 1 : 0;
		if (command != NULL)
			assert_int_equal(apply(nodes, command), V(OK));
		count += command != NULL;
		assert_true(count < 50);
	}
	return count;
}

static void set(struct nodes *nodes, unsigned i, const char *name, const char *text)
{
	Pxe__Command *command;
	assert_int_equal(vault_seal(nodes->vault[i], name, text, strlen(text), &command), 0);
	assert_null(memmem(command->secret_put->secret->box.data,
		command->secret_put->secret->box.len, text, strlen(text)));
	assert_int_equal(apply(nodes, command), V(OK));
}

/* Negative errno, or whether the text is this one. */
static int is(struct nodes *nodes, unsigned i, const char *name, const char *text)
{
	uint8_t data[VAULT_SECRET_MAX];
	size_t bytes = 0;
	int error = vault_open(nodes->vault[i], name, data, &bytes);
	return error != 0 ? error : bytes == strlen(text) && memcmp(data, text, bytes) == 0;
}

static void each_member_opens_what_one_has_sealed(void **state)
{
	(void)state;
	struct nodes nodes;
	Pxe__Command *command;
	open_nodes(&nodes);
	assert_int_equal(vault_seal(nodes.vault[0], "a/b", "x", 1, &command), -EAGAIN);
	assert_int_equal(settle(&nodes, 2), 1);
	set(&nodes, 0, "power/n07", "correct horse");
	for (unsigned i = 0; i < 3; i++) {
		assert_int_equal(is(&nodes, i, "power/n07", "correct horse"), 1);
		assert_int_equal(is(&nodes, i, "power/n08", ""), -ENOENT);
	}
	set(&nodes, 2, "power/n07", "battery");
	start(&nodes, 1); /* also after a restart */
	assert_int_equal(is(&nodes, 1, "power/n07", "battery"), 1);
	close_nodes(&nodes);
}

static void who_joins_gets_the_key_from_whoever_has_it(void **state)
{
	(void)state;
	struct nodes nodes;
	open_nodes(&nodes);
	settle(&nodes, 1);
	set(&nodes, 0, "a/b", "text");
	give_key(&nodes, 2); /* as a new node */
	start(&nodes, 2);
	assert_int_equal(is(&nodes, 2, "a/b", "text"), -EAGAIN);
	assert_int_equal(vault_lost(nodes.vault[2], NULL, 0), 0);
	assert_false(vault_is_lost(nodes.vault[2], "a/b"));
	settle(&nodes, 3); /* and it leads already */
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(is(&nodes, i, "a/b", "text"), 1);
	close_nodes(&nodes);
}

static void who_was_removed_reads_nothing_new(void **state)
{
	(void)state;
	struct nodes nodes;
	open_nodes(&nodes);
	settle(&nodes, 1);
	set(&nodes, 0, "a/b", "before");
	assert_int_equal(kit_leave(&nodes.kit, "pxe3", true), V(OK));
	assert_int_equal(settle(&nodes, 1), 2); /* a new key, and the secret anew */
	assert_int_equal(model_secret(nodes.kit.model, "a/b")->generation,
		model_vault(nodes.kit.model)->generation);
	set(&nodes, 1, "a/c", "after");
	assert_int_equal(is(&nodes, 2, "a/b", "before"), -EAGAIN);
	assert_int_equal(is(&nodes, 2, "a/c", "after"), -EAGAIN);
	for (unsigned i = 0; i < 2; i++) {
		start(&nodes, i);
		assert_int_equal(is(&nodes, i, "a/b", "before"), 1);
		assert_int_equal(is(&nodes, i, "a/c", "after"), 1);
	}
	close_nodes(&nodes);
}

/* The others have just joined, and one of them leads already. */
static void who_leaves_with_the_only_key_shares_it_first(void **state)
{
	(void)state;
	struct nodes nodes;
	char text[128];
	open_nodes(&nodes);
	settle(&nodes, 1);
	set(&nodes, 0, "a/b", "before");
	for (unsigned i = 1; i < 3; i++) {
		give_key(&nodes, i);
		start(&nodes, i);
	}
	assert_int_equal(kit_leave(&nodes.kit, "pxe1", false), V(OK));
	assert_true(model_vault_hangs_on(nodes.kit.model, model_member(nodes.kit.model, 1)));
	assert_null(vault_next(nodes.vault[1], 2, text, sizeof(text)));
	settle(&nodes, 2);
	assert_false(model_vault_hangs_on(nodes.kit.model, model_member(nodes.kit.model, 1)));
	set(&nodes, 1, "a/c", "after");
	for (unsigned i = 1; i < 3; i++) {
		assert_int_equal(is(&nodes, i, "a/b", "before"), 1);
		assert_int_equal(is(&nodes, i, "a/c", "after"), 1);
	}
	assert_int_equal(is(&nodes, 0, "a/c", "after"), -EAGAIN);
	close_nodes(&nodes);
}

/* Two removals in a row, before anything could be sealed anew. */
static void old_keys_stay_as_long_as_they_are_needed(void **state)
{
	(void)state;
	struct nodes nodes;
	char text[128];
	open_nodes(&nodes);
	settle(&nodes, 1);
	set(&nodes, 0, "a/b", "first");
	assert_int_equal(kit_leave(&nodes.kit, "pxe3", true), V(OK));
	assert_int_equal(apply(&nodes, vault_next(nodes.vault[0], 1, text, sizeof(text))), V(OK));
	assert_non_null(strstr(text, "removed"));
	set(&nodes, 0, "a/c", "second");
	assert_int_equal(kit_leave(&nodes.kit, "pxe2", true), V(OK));
	assert_int_equal(apply(&nodes, vault_next(nodes.vault[0], 1, text, sizeof(text))), V(OK));
	start(&nodes, 0);
	assert_int_equal(is(&nodes, 0, "a/b", "first"), 1);
	assert_int_equal(is(&nodes, 0, "a/c", "second"), 1);
	assert_int_equal(settle(&nodes, 1), 2);
	assert_int_equal(is(&nodes, 0, "a/b", "first"), 1);
	close_nodes(&nodes);
}

/* New machines, with the records of a backup. */
static void without_any_key_secrets_are_named_to_be_set_again(void **state)
{
	(void)state;
	struct nodes nodes;
	const char *names[1];
	open_nodes(&nodes);
	settle(&nodes, 1);
	set(&nodes, 0, "a/b", "text");
	set(&nodes, 0, "a/c", "text");
	for (unsigned i = 0; i < 3; i++) {
		give_key(&nodes, i);
		start(&nodes, i);
	}
	settle(&nodes, 1);
	assert_int_equal(is(&nodes, 1, "a/b", "text"), -ENOKEY);
	assert_int_equal(vault_lost(nodes.vault[1], names, 1), 2);
	assert_string_equal(names[0], "a/b");
	assert_true(vault_is_lost(nodes.vault[1], "a/b"));
	assert_false(vault_is_lost(nodes.vault[1], "a/d"));
	set(&nodes, 1, "a/b", "again");
	assert_int_equal(is(&nodes, 0, "a/b", "again"), 1);
	assert_int_equal(vault_lost(nodes.vault[1], names, 1), 1);
	assert_false(vault_is_lost(nodes.vault[1], "a/b"));
	close_nodes(&nodes);
}

/* A node that can write records cannot give one secret for another. */
static void a_secret_opens_under_its_own_name_alone(void **state)
{
	(void)state;
	struct nodes nodes;
	Pxe__Command *command;
	open_nodes(&nodes);
	settle(&nodes, 1);
	assert_int_equal(vault_seal(nodes.vault[0], "a/b", "text", 4, &command), 0);
	command->secret_put->secret->name[2] = 'c';
	assert_int_equal(apply(&nodes, command), V(OK));
	assert_int_equal(is(&nodes, 0, "a/c", "text"), -ENOKEY);
	close_nodes(&nodes);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_member_opens_what_one_has_sealed),
		cmocka_unit_test(who_joins_gets_the_key_from_whoever_has_it),
		cmocka_unit_test(who_was_removed_reads_nothing_new),
		cmocka_unit_test(who_leaves_with_the_only_key_shares_it_first),
		cmocka_unit_test(old_keys_stay_as_long_as_they_are_needed),
		cmocka_unit_test(without_any_key_secrets_are_named_to_be_set_again),
		cmocka_unit_test(a_secret_opens_under_its_own_name_alone),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
