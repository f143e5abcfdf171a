/* What a receiver gets is signed as Standard Webhooks says; a webhook is kept whole, and sealed. */
#include "node/outbound/webhook/hook_text.h"

#include "tests/unit/store/model/model_kit.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

static void test_id_time_and_body_are_signed(void **state)
{
	char node[] = "pxe1.lab", text[] = "host \"n01\" added", signed_text[1000], expected[80];
	const char *id = "pxe1_lab-1766304000123-57";
	uint8_t secret[HOOK_SECRET_BYTES] = {1, 2, 3}, mac[32];
	Pxe__Event event = PXE__EVENT__INIT;
	struct hook_post post;
	(void)state;

	event.node = node;
	event.text = text;
	event.at_ms = 1766304000123;
	event.number = 57;
	event.kind = PXE__EVENT_KIND__EVENT_CONFIG_CHANGED;
	hook_text_post(&event, event.at_ms, secret, 1766304001, &post);
	assert_non_null(strstr(post.body, "\"EVENT_CONFIG_CHANGED\""));
	assert_non_null(strstr(post.body, "\"host \\\"n01\\\" added\""));
	assert_string_equal(post.header[1] + strlen("webhook-id: "), id);
	assert_string_equal(post.header[2], "webhook-timestamp: 1766304001");
	snprintf(signed_text, sizeof(signed_text), "%s.1766304001.%s", id, post.body);
	gnutls_hmac_fast(
		GNUTLS_MAC_SHA256, secret, sizeof(secret), signed_text, strlen(signed_text), mac);
	memcpy(expected, "webhook-signature: v1,", 23);
	sodium_bin2base64(
		expected + 22, sizeof(expected) - 22, mac, 32, sodium_base64_VARIANT_ORIGINAL);
	assert_string_equal(post.header[3], expected);
	free(post.body);
}

static const struct model *model_of(void *ctx)
{
	return ((struct kit *)ctx)->model;
}

static void apply(struct kit *kit, Pxe__Command *command)
{
	assert_true(model_command_is_sound(command));
	assert_int_equal(kit_apply(kit, command), V(OK));
	pxe__command__free_unpacked(command, NULL);
}

static void test_a_webhook_comes_out_of_the_vault_as_it_went_in(void **state)
{
	struct hook_target target = {.events = "nodes,alarms", .secret = {9}}, found;
	uint8_t public_key[32], secret_key[32], key[RECORD_KEY_MAX], value[512];
	struct kit kit;
	struct vault *vault;
	Pxe__Command *command;
	Pxe__Member member;
	size_t bytes, key_bytes = record_key_u64(RECORD_MEMBER, 1, key);
	char news[200];
	(void)state;

	kit_init(&kit);
	crypto_box_keypair(public_key, secret_key);
	member = *model_member(kit.model, 1);
	member.public_key = kit_bytes(public_key, 32);
	bytes = pxe__member__pack(&member, value);
	assert_int_equal(model_load(kit.model, key, key_bytes, value, bytes), 0);
	kit_disk_put(&kit.disk, key, key_bytes, value, bytes);
	vault = vault_new(&(struct vault_config){.self = 1,
		.public_key = public_key,
		.secret_key = secret_key,
		.ctx = &kit,
		.model = model_of});
	assert_int_equal(hook_text_open(vault, "ops", &found), -ENOENT);
	command = vault_next(vault, 1, news, sizeof(news));
	assert_non_null(command);
	apply(&kit, command);
	memset(target.url, 'x', HOOK_URL_MAX);
	assert_int_equal(hook_text_seal(vault, "ops", &target, &command), 0);
	apply(&kit, command);
	assert_int_equal(hook_text_open(vault, "ops", &found), 0);
	assert_string_equal(found.url, target.url);
	assert_string_equal(found.events, target.events);
	assert_memory_equal(found.secret, target.secret, HOOK_SECRET_BYTES);
	assert_int_equal(vault_seal(vault, "webhook/old", "x", 2, &command), 0);
	apply(&kit, command);
	assert_int_equal(hook_text_open(vault, "old", &found), -EBADMSG);
	vault_free(vault);
	kit_fini(&kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_id_time_and_body_are_signed),
		cmocka_unit_test(test_a_webhook_comes_out_of_the_vault_as_it_went_in),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
