/* Fail-over of the client, against nodes that are played by a thread: silent, without the quorum,
 * with another key, not there. */
#include "ctl/boot/power_run.h"
#include "ctl/cli/command.h"
#include "ctl/client/client.h"
#include "proto/cred/keyfile.h"
#include "proto/rule/rule_level.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

#include <cmocka.h>

#define NODES 2

extern const struct command health_commands[];

enum manner {
	OBEYS,
	SILENT,
	NO_QUORUM,
	ELECTING, /* it has no quorum at the first request */
	READY_LATER,
	NEVER_READY,
	SILENT_THEN_NO_QUORUM, /* it has proposed the first attempt, and then lost the quorum */
	BUSY,
	NOT_FOUND,
	OLD_STATE, /* it obeys, at a feature level that is too low */
};

struct nodes {
	void *zmq, *doors[NODES];
	enum manner manner[NODES];
	char endpoint[NODES][64];
	unsigned asked[NODES]; /* without the InfoQuery, which every node answers */
	unsigned logins;       /* for power; the first one comes before the vault is ready */
	uint8_t id[NODES][16]; /* request id as it came */
	struct keyfile own, api;
	char directory[64], key[96], server_key[96];
	pthread_t thread;
	volatile bool stop;
};

static void answer(
	struct nodes *nodes, size_t i, zmq_msg_t *identity, const Pxe__AdminRequest *request)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;
	Pxe__NodeStatus self = PXE__NODE_STATUS__INIT, *list = &self;
	Pxe__Status status = PXE__STATUS__INIT;
	char name[] = "pxe1", ok[] = "ok", healthy[] = "healthy", no_quorum[] = "no quorum";
	char text[] = "no quorum: 1 of 3 voters answers", not_yet[] = "no key yet";
	Pxe__Member member = PXE__MEMBER__INIT, *members = &member;
	const bool is_info = request->body_case == PXE__ADMIN_REQUEST__BODY_INFO;
	const enum manner manner = is_info ? OBEYS : nodes->manner[i];
	uint8_t data[512];

	nodes->asked[i] += !is_info;
	if (request->request_id.len == 16)
		memcpy(nodes->id[i], request->request_id.data, 16);
	if (manner == SILENT || (manner == SILENT_THEN_NO_QUORUM && nodes->asked[i] == 1))
		return;
	reply.sequence = request->sequence;
	reply.level = STATE_LEVEL_MIN;
	if (nodes->manner[i] == OLD_STATE) {
		reply.level--;
		reply.members = &members;
		reply.n_members = 1;
	}
	if (request->body_case == PXE__ADMIN_REQUEST__BODY_STATUS) {
		const bool is_elected = manner == ELECTING && nodes->asked[i] > 2;

		status.node = self.name = name;
		self.state = ok;
		status.nodes = &list;
		status.n_nodes = 1;
		status.health = is_elected ? healthy : no_quorum;
		reply.body_case = PXE__ADMIN_REPLY__BODY_STATE;
		reply.state = &status;
	} else if (manner == BUSY) {
		reply.status = PXE__ADMIN_STATUS__ADMIN_REFUSED;
	} else if (manner == NOT_FOUND) {
		reply.status = PXE__ADMIN_STATUS__ADMIN_NOT_FOUND;
	} else if (manner == NO_QUORUM || manner == SILENT_THEN_NO_QUORUM ||
		   (manner == ELECTING && nodes->asked[i] == 1)) {
		reply.status = PXE__ADMIN_STATUS__ADMIN_NO_QUORUM;
		reply.message = text;
	} else if (manner == NEVER_READY ||
		   (request->body_case == PXE__ADMIN_REQUEST__BODY_POWER_LOGIN &&
			   ++nodes->logins == 1) ||
		   (manner == READY_LATER && nodes->asked[i] == 1)) {
		reply.status = PXE__ADMIN_STATUS__ADMIN_REFUSED;
		reply.message = not_yet;
		reply.again = true;
	} else {
		done.revision = 7;
		reply.body_case = PXE__ADMIN_REPLY__BODY_DONE;
		reply.done = &done;
	}
	zmq_msg_send(identity, nodes->doors[i], ZMQ_SNDMORE);
	zmq_send(nodes->doors[i], data, pxe__admin_reply__pack(&reply, data), 0);
}

static void *play(void *ctx)
{
	struct nodes *nodes = ctx;

	while (!nodes->stop) {
		zmq_pollitem_t items[NODES] = {{.socket = nodes->doors[0], .events = ZMQ_POLLIN},
			{.socket = nodes->doors[1], .events = ZMQ_POLLIN}};
		zmq_poll(items, NODES, 20);
		for (size_t i = 0; i < NODES; i++) {
			zmq_msg_t identity, body;
			zmq_msg_init(&identity);
			zmq_msg_init(&body);
			if (zmq_msg_recv(&identity, nodes->doors[i], ZMQ_DONTWAIT) >= 0 &&
				zmq_msg_recv(&body, nodes->doors[i], ZMQ_DONTWAIT) >= 0) {
				Pxe__AdminRequest *request = pxe__admin_request__unpack(
					NULL, zmq_msg_size(&body), zmq_msg_data(&body));
				if (request != NULL) {
					answer(nodes, i, &identity, request);
					pxe__admin_request__free_unpacked(request, NULL);
				}
			}
			zmq_msg_close(&identity);
			zmq_msg_close(&body);
		}
	}
	return NULL;
}

static void open_nodes(struct nodes *nodes, enum manner first, enum manner second)
{
	char error[256];
	int one = 1, zero = 0;

	memset(nodes, 0, sizeof *nodes);
	nodes->manner[0] = first;
	nodes->manner[1] = second;
	strcpy(nodes->directory, "/tmp/client-test-XXXXXX");
	assert_non_null(mkdtemp(nodes->directory));
	snprintf(nodes->key, sizeof nodes->key, "%s/own.key", nodes->directory);
	snprintf(nodes->server_key, sizeof nodes->server_key, "%s/api.key", nodes->directory);
	assert_int_equal(keyfile_generate("own", &nodes->own), 0);
	assert_int_equal(keyfile_generate("api", &nodes->api), 0);
	assert_int_equal(keyfile_save(nodes->key, &nodes->own, error, sizeof error), 0);
	assert_int_equal(keyfile_save(nodes->server_key, &nodes->api, error, sizeof error), 0);
	nodes->zmq = zmq_ctx_new();
	for (size_t i = 0; i < NODES; i++) {
		char bound[80];
		size_t bytes = sizeof bound;
		nodes->doors[i] = zmq_socket(nodes->zmq, ZMQ_ROUTER);
		zmq_setsockopt(nodes->doors[i], ZMQ_CURVE_SERVER, &one, sizeof one);
		zmq_setsockopt(nodes->doors[i], ZMQ_LINGER, &zero, sizeof zero);
		zmq_setsockopt(nodes->doors[i], ZMQ_CURVE_SECRETKEY, nodes->api.secret_key, 32);
		assert_int_equal(zmq_bind(nodes->doors[i], "tcp://127.0.0.1:*"), 0);
		assert_int_equal(
			zmq_getsockopt(nodes->doors[i], ZMQ_LAST_ENDPOINT, bound, &bytes), 0);
		snprintf(nodes->endpoint[i], sizeof nodes->endpoint[i], "%.40s",
			bound + strlen("tcp://"));
	}
	assert_int_equal(pthread_create(&nodes->thread, NULL, play, nodes), 0);
}

static void close_nodes(struct nodes *nodes)
{
	char path[128];

	nodes->stop = true;
	pthread_join(nodes->thread, NULL);
	for (size_t i = 0; i < NODES; i++)
		zmq_close(nodes->doors[i]);
	zmq_ctx_term(nodes->zmq);
	unlink(nodes->key);
	unlink(nodes->server_key);
	snprintf(path, sizeof path, "%s_secret", nodes->key);
	unlink(path);
	snprintf(path, sizeof path, "%s_secret", nodes->server_key);
	unlink(path);
	assert_int_equal(rmdir(nodes->directory), 0);
}

/* What was told is in *ret_told once client_close() was called and ctl.err closed (free()). */
static struct ctl person(
	struct nodes *nodes, unsigned timeout_ms, const char *server_key, char **ret_told)
{
	static size_t bytes;
	struct ctl ctl = {.directory = "/nonexistent",
		.key = nodes->key,
		.server_key = server_key != NULL ? server_key : nodes->server_key,
		.timeout_ms = timeout_ms};

	for (size_t i = 0; i < NODES; i++)
		ctl.endpoints[ctl.endpoint_count++] = nodes->endpoint[i];
	ctl.out = ctl.err = open_memstream(ret_told, &bytes);
	return ctl;
}

/* Remove a host through the nodes; what was told is in *ret_told (free()). */
static int change(struct nodes *nodes, unsigned timeout_ms, const char *server_key,
	struct client_done *ret_done, char **ret_told)
{
	struct ctl ctl = person(nodes, timeout_ms, server_key, ret_told);
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Delete removal = PXE__DELETE__INIT;
	char name[] = "n07";
	int result;

	removal.kind = PXE__OBJECT_KIND__OBJECT_HOST;
	removal.name = name;
	command.op_case = PXE__COMMAND__OP_REMOVE;
	command.remove = &removal;
	result = client_change(&ctl, &command, ret_done);
	client_close(ctl.client);
	fclose(ctl.err);
	return result;
}

static void test_the_first_node_that_is_up_is_asked_alone(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	char *told;
	open_nodes(&nodes, OBEYS, OBEYS);
	assert_int_equal(change(&nodes, 0, NULL, &done, &told), CTL_OK);
	assert_int_equal(done.revision, 7);
	assert_int_equal(nodes.asked[0] + nodes.asked[1], 1);
	assert_string_equal(told, "");
	free(told);
	close_nodes(&nodes);
}

static void test_a_silent_node_is_followed_by_the_next_with_the_same_id(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	uint8_t none[16] = {0};
	char *told;
	open_nodes(&nodes, SILENT, OBEYS);
	assert_int_equal(change(&nodes, 30000, NULL, &done, &told), CTL_OK);
	assert_int_equal(done.revision, 7);
	assert_int_equal(nodes.asked[0], 1);
	assert_int_equal(nodes.asked[1], 1);
	assert_memory_equal(nodes.id[0], nodes.id[1], 16);
	assert_memory_not_equal(nodes.id[0], none, 16);
	free(told);
	close_nodes(&nodes);
}

static void test_a_node_without_the_quorum_is_followed_by_the_next(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	char *told;
	open_nodes(&nodes, NO_QUORUM, OBEYS);
	assert_int_equal(change(&nodes, 30000, NULL, &done, &told), CTL_OK);
	assert_int_equal(nodes.asked[1], 1);
	assert_memory_equal(nodes.id[0], nodes.id[1], 16);
	free(told);
	close_nodes(&nodes);
}

static void test_no_quorum_anywhere_is_told_as_the_nodes_say(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	char *told;
	open_nodes(&nodes, NO_QUORUM, NO_QUORUM);
	assert_int_equal(change(&nodes, 0, NULL, &done, &told), CTL_NO_QUORUM);
	assert_true(nodes.asked[0] > 1 &&
		    nodes.asked[1] > 1); /* a leader might just have been chosen */
	assert_non_null(strstr(told, "no quorum: 1 of 3 voters answers"));
	free(told);
	close_nodes(&nodes);
}

static bool ignore_reply(void *ctx, const Pxe__AdminReply *reply)
{
	(void)ctx;
	(void)reply;
	return true;
}

static void test_a_push_waits_for_an_election_at_its_node(void **state)
{
	(void)state;
	const struct client_call call = {
		.sticky = true, .awaits_election = true, .on_reply = ignore_reply};
	Pxe__PushBegin begin = PXE__PUSH_BEGIN__INIT;

	for (int is_lasting = 0; is_lasting < 2; is_lasting++) {
		struct nodes nodes;
		char *told;
		open_nodes(&nodes, is_lasting ? NO_QUORUM : ELECTING, OBEYS);
		struct ctl ctl = person(&nodes, 0, NULL, &told);
		assert_int_equal(client_stream(&ctl, &begin.base, &call),
			is_lasting ? CTL_NO_QUORUM : CTL_OK);
		assert_true(nodes.asked[0] > 1 && nodes.asked[1] == 0);
		client_close(ctl.client);
		fclose(ctl.err);
		free(told);
		close_nodes(&nodes);
	}
}

static void test_a_node_that_is_about_to_be_ready_is_asked_again(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	char *told;
	open_nodes(&nodes, READY_LATER, READY_LATER);
	assert_int_equal(change(&nodes, 30000, NULL, &done, &told), CTL_OK);
	assert_int_equal(done.revision, 7);
	assert_string_equal(told, "");
	free(told);
	close_nodes(&nodes);
}

static void test_a_power_login_waits_until_the_node_is_ready(void **state)
{
	(void)state;
	Pxe__InfoQuery first = PXE__INFO_QUERY__INIT;
	Pxe__PowerLogin login = PXE__POWER_LOGIN__INIT;
	char host[] = "n07", *name = host, *told;
	const struct select_names names = {&name, 1};
	struct nodes nodes;
	open_nodes(&nodes, OBEYS, OBEYS);
	struct ctl ctl = person(&nodes, 30000, NULL, &told);
	ctl.endpoint_count = 1;
	assert_int_equal(
		client_request(&ctl, &first.base, CLIENT_ANY_REPLY, NULL), CTL_OK); /* connects */
	assert_int_equal(power_run(&ctl, &names, &(struct power_order){.login = &login}), CTL_OK);
	client_close(ctl.client);
	fclose(ctl.err);
	free(told);
	close_nodes(&nodes);
	assert_int_equal(nodes.logins, 2);
}

static void test_the_refusal_of_a_node_that_never_gets_ready_is_told(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	char *told;
	open_nodes(&nodes, NEVER_READY, NEVER_READY);
	assert_int_equal(change(&nodes, 30000, NULL, &done, &told), CTL_REFUSED);
	assert_non_null(strstr(told, "no key yet"));
	free(told);
	close_nodes(&nodes);
}

static void test_without_an_answer_the_outcome_is_unknown(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	char *told;
	open_nodes(&nodes, SILENT, SILENT);
	assert_int_equal(change(&nodes, 1000, NULL, &done, &told), CTL_UNKNOWN);
	assert_non_null(strstr(told, "Run it again, it is safe"));
	free(told);
	close_nodes(&nodes);
}

/* A site file that was applied, a certificate that was made anew: not only the simple changes. */
static void test_without_an_answer_any_change_is_unknown_and_a_question_is_not(void **state)
{
	(void)state;
	Pxe__Changes changes = PXE__CHANGES__INIT;
	Pxe__AuthorityQuery anew = PXE__AUTHORITY_QUERY__INIT, show = PXE__AUTHORITY_QUERY__INIT;
	const ProtobufCMessage *bodies[3] = {&changes.base, &anew.base, &show.base};
	const int expected[3] = {CTL_UNKNOWN, CTL_UNKNOWN, CTL_UNREACHABLE};
	struct nodes nodes;

	anew.renew = true;
	open_nodes(&nodes, SILENT, SILENT);
	for (size_t i = 0; i < 3; i++) {
		const Pxe__AdminReply *reply;
		char *told;
		struct ctl ctl = person(&nodes, 500, NULL, &told);
		assert_int_equal(
			client_request(&ctl, bodies[i], CLIENT_ANY_REPLY, &reply), expected[i]);
		assert_null(reply);
		client_close(ctl.client);
		fclose(ctl.err);
		free(told);
	}
	close_nodes(&nodes);
}

static void test_the_client_owns_replies_and_rejects_the_wrong_kind(void **state)
{
	(void)state;
	Pxe__InfoQuery query = PXE__INFO_QUERY__INIT;
	const Pxe__AdminReply *first, *reply;
	struct nodes nodes;
	char *told;
	open_nodes(&nodes, OBEYS, OBEYS);
	struct ctl ctl = person(&nodes, 30000, NULL, &told);
	assert_int_equal(
		client_request(&ctl, &query.base, PXE__ADMIN_REPLY__BODY_DONE, &first), CTL_OK);
	size_t mark = client_mark(&ctl);
	assert_int_equal(client_request(&ctl, &query.base, CLIENT_ANY_REPLY, &reply), CTL_OK);
	assert_int_equal(client_mark(&ctl), mark + 1);
	client_release(&ctl, mark);
	assert_int_equal(client_request(&ctl, &query.base, PXE__ADMIN_REPLY__BODY_STATE, &reply),
		CTL_REFUSED);
	assert_null(reply);
	assert_int_equal(client_mark(&ctl), mark);
	assert_int_equal(first->done->revision, 7);
	client_close(ctl.client);
	fclose(ctl.err);
	assert_string_equal(told, "pxectl: " CLIENT_MALFORMED "\n");
	free(told);
	close_nodes(&nodes);
}

static void test_silence_and_no_quorum_together_are_unknown(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	char *told;
	open_nodes(&nodes, SILENT, NO_QUORUM);
	assert_int_equal(change(&nodes, 30000, NULL, &done, &told), CTL_UNKNOWN);
	free(told);
	close_nodes(&nodes);
}

static void test_only_a_verdict_settles_an_unanswered_attempt(void **state)
{
	(void)state;
	static const struct {
		enum manner first, second;
		int exit_code;
	} cases[] = {
		{SILENT_THEN_NO_QUORUM, NO_QUORUM, CTL_UNKNOWN},
		{SILENT, BUSY, CTL_UNKNOWN},
		{SILENT, NOT_FOUND, CTL_NOT_FOUND},
		{BUSY, BUSY, CTL_REFUSED},
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct nodes nodes;
		struct client_done done;
		char *told;
		open_nodes(&nodes, cases[i].first, cases[i].second);
		assert_int_equal(change(&nodes, 30000, NULL, &done, &told), cases[i].exit_code);
		assert_int_equal(
			strstr(told, "unknown whether") != NULL, cases[i].exit_code == CTL_UNKNOWN);
		free(told);
		close_nodes(&nodes);
	}
}

static void test_another_clusters_key_is_named_as_the_cause(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	char *told;
	open_nodes(&nodes, OBEYS, OBEYS);
	assert_int_equal(change(&nodes, 30000, nodes.key, &done, &told), CTL_UNREACHABLE);
	assert_non_null(strstr(told, "is not a node of this cluster"));
	assert_int_equal(nodes.asked[0] + nodes.asked[1], 0);
	free(told);
	close_nodes(&nodes);
}

static void test_where_nobody_listens_is_told_at_once(void **state)
{
	(void)state;
	struct nodes nodes;
	struct client_done done;
	char *told;
	open_nodes(&nodes, OBEYS, OBEYS);
	snprintf(nodes.endpoint[0], sizeof nodes.endpoint[0], "127.0.0.1:1");
	snprintf(nodes.endpoint[1], sizeof nodes.endpoint[1], "127.0.0.1:2");
	assert_int_equal(change(&nodes, 30000, NULL, &done, &told), CTL_UNREACHABLE);
	assert_non_null(strstr(told, "127.0.0.1:1: connection refused"));
	assert_non_null(strstr(told, "127.0.0.1:2: connection refused"));
	free(told);
	close_nodes(&nodes);
}

static int run_health(enum manner manner)
{
	const struct invocation invocation = {.command = health_commands};
	struct nodes nodes;
	char *told;

	open_nodes(&nodes, manner, manner);
	struct ctl ctl = person(&nodes, 0, NULL, &told);
	const int result = health_commands[0].run(&ctl, &invocation);

	client_close(ctl.client);
	fclose(ctl.err);
	free(told);
	close_nodes(&nodes);
	return result;
}

static void test_health_waits_out_an_election_but_reports_a_lasting_loss(void **state)
{
	(void)state;
	assert_int_equal(run_health(ELECTING), CTL_OK);
	assert_int_equal(run_health(NO_QUORUM), CTL_NO);
}

static void test_an_old_state_gets_no_change_and_is_read_only_on_purpose(void **state)
{
	(void)state;
	Pxe__Changes changes = PXE__CHANGES__INIT;
	Pxe__StepDown step_down = PXE__STEP_DOWN__INIT;
	const Pxe__Status *status;
	struct nodes nodes;
	char *told;

	open_nodes(&nodes, OLD_STATE, OLD_STATE);
	struct ctl ctl = person(&nodes, 30000, NULL, &told);

	for (int reads = 0; reads < 2; reads++) {
		ctl.reads_old_state = reads;
		assert_int_equal(client_status(&ctl, &status), reads ? CTL_OK : CTL_REFUSED);
		const unsigned asked = nodes.asked[0] + nodes.asked[1];

		assert_int_equal(
			client_request(&ctl, &changes.base, CLIENT_ANY_REPLY, NULL), CTL_REFUSED);
		assert_int_equal(
			client_request(&ctl, &step_down.base, CLIENT_ANY_REPLY, NULL), CTL_REFUSED);
		assert_string_equal(client_refusal(&ctl)->code, "level_too_low");
		assert_int_equal(nodes.asked[0] + nodes.asked[1], asked);
	}
	client_close(ctl.client);
	fclose(ctl.err);
	assert_non_null(strstr(told, "Nothing was changed"));
	free(told);
	close_nodes(&nodes);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_first_node_that_is_up_is_asked_alone),
		cmocka_unit_test(test_a_silent_node_is_followed_by_the_next_with_the_same_id),
		cmocka_unit_test(test_a_node_without_the_quorum_is_followed_by_the_next),
		cmocka_unit_test(test_no_quorum_anywhere_is_told_as_the_nodes_say),
		cmocka_unit_test(test_a_push_waits_for_an_election_at_its_node),
		cmocka_unit_test(test_a_node_that_is_about_to_be_ready_is_asked_again),
		cmocka_unit_test(test_a_power_login_waits_until_the_node_is_ready),
		cmocka_unit_test(test_the_refusal_of_a_node_that_never_gets_ready_is_told),
		cmocka_unit_test(test_without_an_answer_the_outcome_is_unknown),
		cmocka_unit_test(
			test_without_an_answer_any_change_is_unknown_and_a_question_is_not),
		cmocka_unit_test(test_the_client_owns_replies_and_rejects_the_wrong_kind),
		cmocka_unit_test(test_silence_and_no_quorum_together_are_unknown),
		cmocka_unit_test(test_only_a_verdict_settles_an_unanswered_attempt),
		cmocka_unit_test(test_another_clusters_key_is_named_as_the_cause),
		cmocka_unit_test(test_where_nobody_listens_is_told_at_once),
		cmocka_unit_test(test_an_old_state_gets_no_change_and_is_read_only_on_purpose),
		cmocka_unit_test(test_health_waits_out_an_election_but_reports_a_lasting_loss),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
