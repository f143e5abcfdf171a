/* Sends the requests of a change of many hosts to a real node. */
#include "proto/patch/patch_set.h"
#include "proto/rule/field/field.h"
#include "tests/unit/node/manage/admin/admin_rig.h"

#define STATUS(name) PXE__ADMIN_STATUS__ADMIN_##name

/* Adds n<first> to n<end - 1>. */
static void add_hosts(struct node *node, uint8_t first, uint8_t end)
{
	void *socket = dial_ipc(node);
	char name[8];

	for (uint8_t i = first; i < end; i++) {
		snprintf(name, sizeof name, "n%u", i);
		pxe__admin_reply__free_unpacked(
			put_host(node, socket, name, i, (uint8_t[16]){1, i}), NULL);
	}
	zmq_close(socket);
}

static const Pxe__Host *host_of(const struct node *node, const char *name)
{
	return model_host(replica_model(node->replica), name);
}

/* Requests a plan for the selector, or applies `plan` if that is not NULL. */
static Pxe__AdminReply *send_patch(struct node *node, const char *selector, Pxe__HostsPlan *plan,
	const char *option, const char *value)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__HostsChange change = PXE__HOSTS_CHANGE__INIT;
	Pxe__HostEdit edit = PXE__HOST_EDIT__INIT;
	Pxe__Select select = PXE__SELECT__INIT;
	void *socket = dial_ipc(node);

	edit.option = (char *)(uintptr_t)option;
	edit.value = (char *)(uintptr_t)value;
	select.words = (char *[]){(char *)(uintptr_t)selector};
	select.n_words = 1;
	change.action = HOSTS_ACTION(SET);
	change.patch = (Pxe__HostEdit *[]){&edit};
	change.n_patch = 1;
	change.select = plan == NULL ? &select : NULL;
	change.plan = plan;
	request.body_case = PXE__ADMIN_REQUEST__BODY_HOSTS_CHANGE;
	request.hosts_change = &change;
	Pxe__AdminReply *reply = ask(node, socket, &request);

	while (reply->more) {
		pxe__admin_reply__free_unpacked(reply, NULL);
		reply = read_reply(node, socket);
	}
	zmq_close(socket);
	return reply;
}

static Pxe__AdminStatus take_status(Pxe__AdminReply *reply)
{
	const Pxe__AdminStatus status = reply->status;

	pxe__admin_reply__free_unpacked(reply, NULL);
	return status;
}

static Pxe__AdminStatus commit(
	struct node *node, const Pxe__AdminReply *planned, const char *option, const char *value)
{
	return take_status(send_patch(node, NULL, planned->hosts_plan, option, value));
}

static Pxe__AdminStatus run(
	struct node *node, const char *selector, const char *option, const char *value)
{
	Pxe__AdminReply *planned = send_patch(node, selector, NULL, option, value);

	if (planned->status == STATUS(OK))
		planned->status = commit(node, planned, option, value);
	return take_status(planned);
}

/* Repeating a removal with the same `id` is a retry. */
static Pxe__AdminStatus remove_host(struct node *node, const char *name, uint8_t id)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__Change change = PXE__CHANGE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Delete removal = PXE__DELETE__INIT;
	void *socket = dial_ipc(node);

	removal.kind = PXE__OBJECT_KIND__OBJECT_HOST;
	removal.name = (char *)(uintptr_t)name;
	command.op_case = PXE__COMMAND__OP_REMOVE;
	command.remove = &removal;
	change.command = &command;
	request.request_id = (ProtobufCBinaryData){16, (uint8_t[16]){3, id}};
	request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGE;
	request.change = &change;
	const Pxe__AdminStatus status = take_status(ask(node, socket, &request));

	zmq_close(socket);
	return status;
}

static void an_outdated_plan_does_not_overwrite_a_concurrent_change(void **state)
{
	add_hosts(*state, 0, 2);
	Pxe__AdminReply *planned = send_patch(*state, "n*", NULL, "var", "a=1");

	assert_int_equal(run(*state, "n1", "var", "b=2"), STATUS(OK));
	assert_int_equal(commit(*state, planned, "var", "a=1"), STATUS(CONFLICT));
	assert_int_equal(host_of(*state, "n0")->n_vars, 0);
	assert_int_equal(run(*state, "n*", "var", "a=1"), STATUS(OK));
	assert_int_equal(host_of(*state, "n1")->n_vars, 2);
	assert_int_equal(take_status(planned), STATUS(OK));
}

static void a_retried_patch_is_not_applied_again(void **state)
{
	add_hosts(*state, 0, 3);
	Pxe__AdminReply *planned = send_patch(*state, "n*", NULL, "lease", "1h");

	assert_int_equal(commit(*state, planned, "lease", "1h"), STATUS(OK));
	assert_int_equal(run(*state, "n0", "lease", "2h"), STATUS(OK));
	assert_int_equal(remove_host(*state, "n2", 0), STATUS(OK));
	assert_int_equal(commit(*state, planned, "lease", "1h"), STATUS(OK));
	assert_int_equal(host_of(*state, "n0")->lease_s, 7200);
	assert_int_equal(host_of(*state, "n1")->lease_s, 3600);
	assert_null(host_of(*state, "n2"));
	assert_int_equal(take_status(planned), STATUS(OK));
}

static void a_retried_removal_spares_a_new_host_of_the_same_name(void **state)
{
	void *socket = dial_ipc(*state);

	add_hosts(*state, 0, 1);
	assert_int_equal(remove_host(*state, "n0", 0), STATUS(OK));
	assert_int_equal(
		take_status(put_host(*state, socket, "n0", 0, (uint8_t[16]){2})), STATUS(OK));
	assert_int_equal(remove_host(*state, "n0", 0), STATUS(OK));
	assert_non_null(host_of(*state, "n0"));
	zmq_close(socket);
}

static void an_unknown_option_is_refused(void **state)
{
	add_hosts(*state, 0, 1);
	assert_int_equal(run(*state, "n*", "colour", "red"), STATUS(INVALID));
	assert_int_equal(run(*state, "n*", "more_args", "quiet"), STATUS(INVALID));
}

/* A node has no function that reads the file of an option. */
static void no_option_of_a_host_names_a_file(void **state)
{
	(void)state;
	for (const struct field *field = NULL; (field = field_next(OF(HOST), field)) != NULL;)
		assert_true(field->type != FIELD_SCRIPT && field->type != FIELD_TEMPLATES);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_outdated_plan_does_not_overwrite_a_concurrent_change),
		TEST(a_retried_patch_is_not_applied_again),
		TEST(a_retried_removal_spares_a_new_host_of_the_same_name),
		TEST(an_unknown_option_is_refused),
		cmocka_unit_test(no_option_of_a_host_names_a_file),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
