/* The admin server: the level of the state, who holds it back, and raising it. */
#include "tests/unit/node/manage/admin/admin_rig.h"

#include "node/daemon/daemon_backup.h"
#include "node/manage/admin/server/admin_impl.h"
#include "proto/codec/backup.h"
#include "store/migrate/migrate.h"

static int setup_old(void **state)
{
	return setup_from(state, STATE_LEVEL_MIN);
}

static Pxe__AdminReply *change(struct node *node, void *socket, Pxe__Command *command)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__Change body = PXE__CHANGE__INIT;

	body.command = command;
	request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGE;
	request.change = &body;
	return ask(node, socket, &request);
}

static Pxe__AdminReply *raise_to(struct node *node, void *socket, uint32_t level)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;

	raise.level = level;
	command.op_case = PXE__COMMAND__OP_LEVEL_RAISE;
	command.level_raise = &raise;
	return change(node, socket, &command);
}

static void hold_level(struct node *node, void *socket, bool hold)
{
	Pxe__Settings settings = *model_settings(replica_model(node->replica));
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__AdminReply *reply;

	settings.hold_level = hold;
	put.level = state_level_max();
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	reply = change(node, socket, &command);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	pxe__admin_reply__free_unpacked(reply, NULL);
}

/* A member that was never heard. */
static void add_silent_member(struct node *node, void *socket)
{
	uint8_t id[16] = {70};
	char for_name[] = "pxe2";
	Pxe__AdminReply *made = make_token(node, socket, id, for_name);
	Pxe__JoinReply *reply;
	struct token token;
	struct keyfile joiner;

	assert_int_equal(token_parse(made->token->token, 0, &token), TOKEN_OK);
	pxe__admin_reply__free_unpacked(made, NULL);
	assert_int_equal(keyfile_generate("joiner", &joiner), 0);
	void *door = dial_tcp(node, node->join, &joiner);
	reply = join(node, door, &token, &joiner, STATE_LEVEL_MIN);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	pxe__join_reply__free_unpacked(reply, NULL);
	zmq_close(door);
}

static void test_the_status_tells_the_level_and_what_it_waits_for(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	Pxe__AdminReply *reply;

	hold_level(node, socket, true);
	reply = get_status(node, socket);
	assert_int_equal(reply->state->level, STATE_LEVEL_MIN);
	assert_int_equal(reply->state->level_next, state_level_max());
	assert_int_equal(reply->state->level_at_ms, 0);
	assert_int_equal(reply->state->n_level_held_by, 1);
	assert_string_equal(reply->state->level_held_by[0], "hold-upgrade=yes");
	assert_int_equal(reply->state->nodes[0]->level_max, state_level_max());
	pxe__admin_reply__free_unpacked(reply, NULL);
	hold_level(node, socket, false);
	reply = get_status(node, socket);
	assert_int_equal(reply->state->n_level_held_by, 0);
	assert_true(reply->state->level_at_ms > reply->state->cluster_ms);
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(socket);
}

static void test_an_operator_raises_the_level_at_once(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	Pxe__AdminReply *reply = raise_to(node, socket, state_level_max() + 1);

	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_REFUSED);
	assert_non_null(strstr(reply->message, "the highest that they all support is"));
	pxe__admin_reply__free_unpacked(reply, NULL);
	hold_level(node, socket, true); /* holds what happens by itself alone */
	reply = raise_to(node, socket, state_level_max());
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	pxe__admin_reply__free_unpacked(reply, NULL);
	reply = get_status(node, socket);
	assert_int_equal(reply->state->level, state_level_max());
	assert_int_equal(reply->state->level_next, 0);
	assert_int_equal(reply->state->n_level_held_by, 0);
	pxe__admin_reply__free_unpacked(reply, NULL);
	reply = raise_to(node, socket, state_level_max());
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_CONFLICT);
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(socket);
}

static void test_a_member_that_is_down_holds_the_level_and_is_named(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	Pxe__AdminReply *reply;

	add_silent_member(node, socket);
	reply = raise_to(node, socket, state_level_max());
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_REFUSED);
	assert_non_null(strstr(reply->message, "pxe2 is down"));
	pxe__admin_reply__free_unpacked(reply, NULL);
	reply = get_status(node, socket);
	assert_int_equal(reply->state->level, STATE_LEVEL_MIN);
	assert_string_equal(reply->state->level_held_by[0], "pxe2 is down");
	assert_int_equal(reply->state->nodes[1]->level_max, 0);
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(socket);
}

static void test_an_older_version_is_told_what_to_install_and_keeps_its_token(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	uint8_t id[16] = {71};
	char for_name[] = "";
	Pxe__AdminReply *made = make_token(node, socket, id, for_name);
	Pxe__JoinReply *reply;
	struct token token;
	struct keyfile joiner;

	assert_int_equal(token_parse(made->token->token, 0, &token), TOKEN_OK);
	pxe__admin_reply__free_unpacked(made, NULL);
	assert_int_equal(keyfile_generate("joiner", &joiner), 0);
	void *door = dial_tcp(node, node->join, &joiner);
	reply = join(node, door, &token, &joiner, state_level_max() - 1);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_REFUSED);
	assert_non_null(strstr(reply->message, rule_level_needs(state_level_max())));
	pxe__join_reply__free_unpacked(reply, NULL);
	reply = join(node, door, &token, &joiner, state_level_max());
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_OK);
	pxe__join_reply__free_unpacked(reply, NULL);
	zmq_close(door);
	zmq_close(socket);
}

static void test_what_the_level_does_not_have_is_refused_with_what_to_do(void **state)
{
	const struct state_level_flaw later = {.level = 9, .what = "--label"};
	struct admin_level level = {.state = {.now = 8, .next = 9, .raise_at_ms = 22 * 3600000}};
	char text[ADMIN_TEXT_BYTES];

	(void)state;
	assert_string_equal(admin_level_flaw_text(&later, &level, 3600000, text, sizeof text),
		"--label: run pxectl cluster upgrade first (automatic in 21h)");
	snprintf(level.held_by[0], sizeof level.held_by[0], "pxe2 has 0.8.0");
	level.held_count = level.members_held = 1;
	assert_string_equal(admin_level_flaw_text(&later, &level, 3600000, text, sizeof text),
		"--label needs 0.9.0 or newer on all nodes (pxe2 has 0.8.0)");
}

/* As a pxectl of a later version writes it. */
static void test_a_field_that_no_node_knows_does_not_get_into_the_log(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	uint8_t data[] = {1};
	char name[] = "n1";
	ProtobufCMessageUnknownField unknown = {
		.tag = 900, .wire_type = PROTOBUF_C_WIRE_TYPE_VARINT, .len = 1, .data = data};
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__AdminReply *reply;

	host.name = name;
	host.base.unknown_fields = &unknown;
	host.base.n_unknown_fields = 1;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	reply = change(node, socket, &command);
	assert_int_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_REFUSED);
	assert_non_null(strstr(reply->message, "pxectl is newer"));
	assert_int_equal(reply->level, STATE_LEVEL_MIN);
	pxe__admin_reply__free_unpacked(reply, NULL);
	assert_null(model_host(replica_model(node->replica), "n1"));
	zmq_close(socket);
}

static bool on_header(void *ctx, const Pxe__BackupHeader *header)
{
	*(Pxe__BackupHeader *)ctx = *header; /* its texts are not looked at */
	return true;
}

static void test_the_state_before_the_raise_is_kept_as_a_backup(void **state)
{
	struct node *node = *state;
	Pxe__BackupHeader header = PXE__BACKUP_HEADER__INIT;
	struct backup_reader reader = {.ctx = &header, .on_header = on_header};
	char path[128];
	static uint8_t data[1 << 20];
	size_t bytes;
	FILE *file = NULL;

	snprintf(path, sizeof path, "%s/before-level-9.pxb", node->directory);
	daemon_backup_before_level(&node->loop, node->replica, node->directory, 9);
	for (unsigned i = 0; file == NULL && i < WAIT_MS; i++) {
		turn(node);
		file = fopen(path, "r");
	}
	assert_non_null(file);
	bytes = fread(data, 1, sizeof data, file);
	fclose(file);
	backup_read_begin(&reader);
	assert_int_equal(backup_read(&reader, data, bytes), 0);
	assert_int_equal(backup_read_end(&reader), 0);
	assert_int_equal(header.level, STATE_LEVEL_MIN);
	assert_int_equal(header.revision, model_revision(replica_model(node->replica)));
}

static void test_the_previous_pxectl_may_pipeline_requests_without_a_level(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__PowerQuery query = PXE__POWER_QUERY__INIT;
	uint8_t data[64];

	request.body_case = PXE__ADMIN_REQUEST__BODY_POWER;
	request.power = &query;
	assert_true(zmq_send(socket, data, pxe__admin_request__pack(&request, data), 0) > 0);
	Pxe__AdminReply *reply = read_reply(node, socket);
	assert_int_not_equal(reply->status, PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED);
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(socket);
}

static void test_only_a_pxectl_before_the_previous_release_is_refused(void **state)
{
	struct node *node = *state;
	void *socket = dial_ipc(node);
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__StatusQuery query = PXE__STATUS_QUERY__INIT;
	uint8_t data[64];

	request.body_case = PXE__ADMIN_REQUEST__BODY_STATUS;
	request.status = &query;
	for (request.level = 0; request.level <= state_level_max() + 1; request.level++) {
		const bool is_old = request.level < STATE_LEVEL_MIN;

		assert_true(
			zmq_send(socket, data, pxe__admin_request__pack(&request, data), 0) > 0);
		Pxe__AdminReply *reply = read_reply(node, socket);
		assert_int_equal(reply->status, is_old ? PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED
						       : PXE__ADMIN_STATUS__ADMIN_OK);
		assert_int_equal(strstr(reply->message, "install pxectl") != NULL, is_old);
		pxe__admin_reply__free_unpacked(reply, NULL);
	}
	zmq_close(socket);
}

static void test_status_names_a_command_that_a_conversion_has_refused(void **state)
{
	struct node *node = *state;
	struct model *model = (struct model *)(uintptr_t)replica_model(node->replica);
	void *socket = dial_ipc(node);
	uint8_t id[16] = {71};
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Command command = PXE__COMMAND__INIT, *commands[] = {&command};
	Pxe__Batch batch = PXE__BATCH__INIT;
	size_t count = 0;

	command.request_id = (ProtobufCBinaryData){sizeof id, id};
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	batch.commands = commands;
	batch.n_commands = 1;
	migrate_batch(model, &(struct migrate_tail){.format = 7}, &batch, NULL);
	Pxe__AdminReply *reply = get_status(node, socket);

	for (size_t i = 0; i < reply->state->n_warnings; i++)
		count += strstr(reply->state->warnings[i],
				 "conversion of old data has refused 'put': ") != NULL;
	assert_int_equal(count, 1);
	pxe__admin_reply__free_unpacked(reply, NULL);
	zmq_close(socket);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_the_status_tells_the_level_and_what_it_waits_for, setup_old, teardown),
		cmocka_unit_test_setup_teardown(
			test_an_operator_raises_the_level_at_once, setup_old, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_member_that_is_down_holds_the_level_and_is_named, setup_old,
			teardown),
		cmocka_unit_test_setup_teardown(
			test_an_older_version_is_told_what_to_install_and_keeps_its_token, setup,
			teardown),
		cmocka_unit_test(test_what_the_level_does_not_have_is_refused_with_what_to_do),
		cmocka_unit_test_setup_teardown(
			test_the_previous_pxectl_may_pipeline_requests_without_a_level, setup,
			teardown),
		cmocka_unit_test_setup_teardown(
			test_only_a_pxectl_before_the_previous_release_is_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_field_that_no_node_knows_does_not_get_into_the_log, setup_old,
			teardown),
		cmocka_unit_test_setup_teardown(
			test_the_state_before_the_raise_is_kept_as_a_backup, setup_old, teardown),
		cmocka_unit_test_setup_teardown(
			test_status_names_a_command_that_a_conversion_has_refused, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
