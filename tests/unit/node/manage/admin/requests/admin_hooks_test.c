/* Webhooks are added by several people at a time, and by requests that come twice. */
#include "tests/unit/node/manage/admin/vault_rig.h"

#include "node/outbound/webhook/hook_box.h"
#include "node/outbound/webhook/hook_text.h"

/* Not waited for. The secret is 32 bytes. */
static void send_add(struct vault_rig *rig, const char *name, uint8_t id)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__WebhookAdd add = PXE__WEBHOOK_ADD__INIT;
	Pxe__Webhook webhook = PXE__WEBHOOK__INIT;
	uint8_t secret[HOOK_SECRET_BYTES] = {1}, request_id[16] = {id, 1};
	char url[] = "http://127.0.0.1:9/", events[] = "all";

	webhook.name = (char *)(uintptr_t)name; /* only read */
	webhook.url = url;
	webhook.events = events;
	webhook.secret = (ProtobufCBinaryData){sizeof secret, secret};
	add.webhook = &webhook;
	request.request_id = (ProtobufCBinaryData){sizeof request_id, request_id};
	request.body_case = PXE__ADMIN_REQUEST__BODY_WEBHOOK_ADD;
	request.webhook_add = &add;
	send_request(rig->node, rig->socket, &request);
}

static void send_remove(struct vault_rig *rig, char *name, uint8_t id)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__WebhookRemove removal = PXE__WEBHOOK_REMOVE__INIT;
	uint8_t request_id[16] = {id, 2};

	removal.name = name;
	request.request_id = (ProtobufCBinaryData){sizeof request_id, request_id};
	request.body_case = PXE__ADMIN_REQUEST__BODY_WEBHOOK_REMOVE;
	request.webhook_remove = &removal;
	send_request(rig->node, rig->socket, &request);
}

static void expect(struct vault_rig *rig, Pxe__AdminStatus status, const char *text)
{
	Pxe__AdminReply *reply = read_reply(rig->node, rig->socket);

	if (reply->status != status || strstr(reply->message, text) == NULL)
		fail_msg("%d '%s', not %d '%s'", (int)reply->status, reply->message, (int)status,
			text);
	pxe__admin_reply__free_unpacked(reply, NULL);
}

/* Of `count` requests that were sent at once, only the last is refused. Its reply may come first,
 * because the others are held until their changes are served. */
static void expect_last_refused(
	struct vault_rig *rig, unsigned count, Pxe__AdminStatus status, const char *text)
{
	uint64_t last = 0, refused = 0;
	unsigned refusals = 0;

	for (unsigned i = 0; i < count; i++) {
		Pxe__AdminReply *reply = read_reply(rig->node, rig->socket);

		last = reply->sequence > last ? reply->sequence : last;
		if (reply->status != PXE__ADMIN_STATUS__ADMIN_OK) {
			assert_int_equal(reply->status, status);
			assert_non_null(strstr(reply->message, text));
			refused = reply->sequence;
			refusals++;
		}
		pxe__admin_reply__free_unpacked(reply, NULL);
	}
	assert_int_equal(refusals, 1);
	assert_int_not_equal(last, 0);
	assert_int_equal(refused, last);
}

static void of_many_that_are_added_at_once_none_is_too_many(void **state)
{
	struct vault_rig rig;
	char name[16];

	vault_rig_open(&rig, *state, NULL);
	for (uint8_t i = 0; i <= HOOK_BOX_HOOKS; i++) {
		snprintf(name, sizeof name, "hook%u", i);
		send_add(&rig, name, i);
	}
	expect_last_refused(
		&rig, HOOK_BOX_HOOKS + 1, PXE__ADMIN_STATUS__ADMIN_REFUSED, "limit of 16 webhooks");
	vault_rig_close(&rig);
}

static void of_two_with_one_name_the_first_stays(void **state)
{
	struct vault_rig rig;

	vault_rig_open(&rig, *state, NULL);
	send_add(&rig, "ops", 1);
	send_add(&rig, "ops", 2);
	expect_last_refused(&rig, 2, PXE__ADMIN_STATUS__ADMIN_CONFLICT, "give --replace");
	vault_rig_close(&rig);
}

static void a_request_that_comes_again_is_told_what_became_of_it(void **state)
{
	struct vault_rig rig;
	char name[] = "ops";

	vault_rig_open(&rig, *state, NULL);
	for (unsigned i = 0; i < 2; i++) {
		send_add(&rig, name, 1);
		expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	}
	for (unsigned i = 0; i < 2; i++) {
		send_remove(&rig, name, 1);
		expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	}
	send_remove(&rig, name, 2);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND, "there is no webhook 'ops'");
	vault_rig_close(&rig);
}

static void who_comes_before_the_key_of_secrets_is_to_ask_again(void **state)
{
	struct vault_rig rig;
	Pxe__AdminReply *reply;
	char text[256];

	vault_rig_open_keyless(&rig, *state, NULL);
	send_add(&rig, "ops", 1);
	reply = read_reply(rig.node, rig.socket);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_REFUSED);
	assert_true(reply->again);
	pxe__admin_reply__free_unpacked(reply, NULL);
	vault_rig_propose(&rig, vault_next(rig.vault, 1, text, sizeof text));
	send_add(&rig, "ops", 1);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	vault_rig_close(&rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			of_many_that_are_added_at_once_none_is_too_many, setup, teardown),
		cmocka_unit_test_setup_teardown(
			of_two_with_one_name_the_first_stays, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_request_that_comes_again_is_told_what_became_of_it, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_comes_before_the_key_of_secrets_is_to_ask_again, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
