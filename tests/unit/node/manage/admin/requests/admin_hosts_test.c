/* Runs a hosts_job against a real node. */
#include "proto/patch/hosts_job.h"
#include "proto/rule/field/field.h"
#include "tests/unit/node/manage/admin/admin_rig.h"

#include <sodium.h>

#define STATUS(name) PXE__ADMIN_STATUS__ADMIN_##name
#define HOSTS_MAX    3

struct client {
	struct node *node;
	void *socket;
	struct hosts_job *job;
	char outcomes[HOSTS_MAX + 1]; /* the first letter of each, by the host's number */
	unsigned plans;
	uint8_t request_id[16];
};

static void on_selected(void *ctx, const Pxe__Selected *selected)
{
	(void)ctx, (void)selected;
}

static int on_plan(void *ctx, const Pxe__HostsPlan *plan)
{
	struct client *client = ctx;

	(void)plan;
	client->plans++;
	return 0;
}

static void on_outcome(void *ctx, const char *host, const char *outcome, const char *text)
{
	(void)text;
	((struct client *)ctx)->outcomes[strtoul(host + 1, NULL, 10)] = outcome[0];
}

static void on_done(void *ctx, const char *host, const Pxe__AdminReply *reply,
	const Pxe__ChangeDone *done, const char *line)
{
	(void)ctx, (void)host, (void)reply, (void)done, (void)line;
}

static void on_error(
	void *ctx, const char *host, int code, const Pxe__Refusal *refusal, const char *text)
{
	(void)ctx, (void)host, (void)code, (void)refusal, (void)text;
}

static void on_text(void *ctx, const char *text)
{
	(void)ctx, (void)text;
}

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

static Pxe__AdminReply *send_change(struct client *client, ProtobufCMessage *body)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;

	request.request_id = (ProtobufCBinaryData){sizeof client->request_id, client->request_id};
	request.body_case = hosts_job_host(client->job) != NULL
				    ? PXE__ADMIN_REQUEST__BODY_CHANGE
				    : PXE__ADMIN_REQUEST__BODY_HOSTS_CHANGE;
	request.change = (void *)body;
	Pxe__AdminReply *reply = ask(client->node, client->socket, &request);

	while (reply->more) {
		pxe__admin_reply__free_unpacked(reply, NULL);
		reply = read_reply(client->node, client->socket);
	}
	return reply;
}

static bool step(struct client *client, bool should_stop)
{
	ProtobufCMessage *change = hosts_job_next(client->job, should_stop);

	if (change == NULL)
		return false;
	Pxe__AdminReply *reply = send_change(client, change);

	hosts_job_take(client->job, reply);
	randombytes_buf(client->request_id, sizeof client->request_id);
	pxe__admin_reply__free_unpacked(reply, NULL);
	return true;
}

static void lose_reply(struct client *client)
{
	pxe__admin_reply__free_unpacked(
		send_change(client, hosts_job_next(client->job, false)), NULL);
}

static void fail_request(struct client *client, Pxe__AdminStatus status)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;

	reply.status = status;
	assert_non_null(hosts_job_next(client->job, false));
	hosts_job_take(client->job, &reply);
}

/* Plans a patch, or a removal if `option` is NULL. */
static void plan(struct client *client, struct node *node, const char *selector, const char *option,
	const char *value)
{
	static const struct hosts_view view = {
		on_selected, on_plan, on_outcome, on_done, on_error, on_text, on_text};
	Pxe__HostsChange change = PXE__HOSTS_CHANGE__INIT;
	Pxe__HostEdit edit = PXE__HOST_EDIT__INIT;
	Pxe__Select select = PXE__SELECT__INIT;

	edit.option = (char *)(uintptr_t)option;
	edit.value = (char *)(uintptr_t)value;
	select.words = (char *[]){(char *)(uintptr_t)selector};
	select.n_words = 1;
	change.action = option != NULL ? HOSTS_ACTION(SET) : HOSTS_ACTION(REMOVE);
	change.patch = (Pxe__HostEdit *[]){&edit};
	change.n_patch = option != NULL;
	change.select = &select;
	*client = (struct client){.node = node,
		.socket = dial_ipc(node),
		.job = hosts_job_new(&change, &view, client)};
	assert_true(step(client, false));
}

static int finish(struct client *client, bool should_stop)
{
	while (step(client, should_stop)) {
	}
	const int code = hosts_job_finish(client->job);

	hosts_job_free(client->job);
	zmq_close(client->socket);
	return code;
}

static int run(struct node *node, const char *selector, const char *option, const char *value)
{
	struct client client;

	plan(&client, node, selector, option, value);
	return finish(&client, false);
}

static void a_patch_keeps_a_concurrent_change(void **state)
{
	struct client client;

	add_hosts(*state, 0, 2);
	plan(&client, *state, "n*", "var", "a=1");
	assert_int_equal(run(*state, "n1", "var", "b=2"), 0);
	add_hosts(*state, 2, 3);
	assert_int_equal(finish(&client, false), 0);
	assert_int_equal(client.plans, 2);
	assert_string_equal(client.outcomes, "ddd");
	assert_int_equal(host_of(*state, "n1")->n_vars, 2);
}

static void a_retried_patch_is_not_applied_again(void **state)
{
	struct client client;

	add_hosts(*state, 0, 3);
	plan(&client, *state, "n*", "lease", "1h");
	lose_reply(&client);
	assert_int_equal(run(*state, "n0", "lease", "2h"), 0);
	assert_int_equal(run(*state, "n2", NULL, NULL), 0);
	assert_int_equal(finish(&client, false), 0);
	assert_string_equal(client.outcomes, "ddd");
	assert_int_equal(host_of(*state, "n0")->lease_s, 7200);
	assert_int_equal(host_of(*state, "n1")->lease_s, 3600);
	assert_null(host_of(*state, "n2"));
}

static void a_retried_removal_spares_a_new_host_of_the_same_name(void **state)
{
	struct client client;

	add_hosts(*state, 0, 2);
	plan(&client, *state, "n*", NULL, NULL);
	lose_reply(&client);
	pxe__admin_reply__free_unpacked(
		put_host(*state, client.socket, "n0", 0, (uint8_t[16]){2}), NULL);
	assert_int_equal(finish(&client, false), 0);
	assert_string_equal(client.outcomes, "dd");
	assert_non_null(host_of(*state, "n0"));
}

static void a_lost_reply_leaves_one_host_unknown(void **state)
{
	struct client client;

	plan(&client, *state, "n[0-2]", NULL, NULL);
	fail_request(&client, STATUS(UNKNOWN_OUTCOME));
	assert_int_equal(finish(&client, false), STATUS(UNKNOWN_OUTCOME));
	assert_string_equal(client.outcomes, "unn");
}

static void a_new_lock_stops_a_removal(void **state)
{
	struct client client;

	add_hosts(*state, 0, 3);
	plan(&client, *state, "n*", NULL, NULL);
	assert_int_equal(run(*state, "n1", "var", "a=1"), 0);
	assert_int_equal(run(*state, "n2", "locked", "yes"), 0);
	assert_int_equal(finish(&client, false), STATUS(CONFLICT));
	assert_string_equal(client.outcomes, "ddf");
	assert_non_null(host_of(*state, "n2"));
}

static void a_stopped_job_removes_no_further_host(void **state)
{
	struct client client;

	add_hosts(*state, 0, 3);
	plan(&client, *state, "n*", NULL, NULL);
	assert_true(step(&client, false));
	assert_non_null(hosts_job_next(client.job, false)); /* a busy node does not take this one */
	assert_int_equal(finish(&client, true), STATUS(NO));
	assert_string_equal(client.outcomes, "dnn");
	assert_true(host_of(*state, "n0") == NULL && host_of(*state, "n1") != NULL);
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
		TEST(a_patch_keeps_a_concurrent_change),
		TEST(a_retried_patch_is_not_applied_again),
		TEST(a_retried_removal_spares_a_new_host_of_the_same_name),
		TEST(a_lost_reply_leaves_one_host_unknown),
		TEST(a_new_lock_stops_a_removal),
		TEST(a_stopped_job_removes_no_further_host),
		TEST(an_unknown_option_is_refused),
		cmocka_unit_test(no_option_of_a_host_names_a_file),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
