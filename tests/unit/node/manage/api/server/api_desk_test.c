/* Questions of the API's threads to a real node: answered as those of pxectl, so many and no more. */
#include "node/manage/admin/server/admin_impl.h"
#include "node/manage/api/server/api_desk.h"
#include "tests/unit/node/manage/admin/admin_rig.h"

struct question {
	struct api_ask ask;
	bool is_done;
};

static void on_done(struct api_ask *ask)
{
	((struct question *)ask->ctx)->is_done = true;
}

static void fill(struct question *question, const uint8_t key[32])
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__StatusQuery query = PXE__STATUS_QUERY__INIT;

	memset(question, 0, sizeof *question);
	request.body_case = PXE__ADMIN_REQUEST__BODY_STATUS;
	request.status = &query;
	request.level = state_level_max();
	question->ask.request_bytes = pxe__admin_request__get_packed_size(&request);
	question->ask.request = malloc(question->ask.request_bytes + 1);
	assert_non_null(question->ask.request);
	pxe__admin_request__pack(&request, question->ask.request);
	memcpy(question->ask.key, key, 32);
	question->ask.on_done = on_done;
	question->ask.ctx = question;
}

static Pxe__AdminStatus outcome(struct node *node, struct question *question)
{
	struct api_part last;

	for (unsigned i = 0; !question->is_done && i < WAIT_MS; i++)
		turn(node);
	assert_true(question->is_done);
	assert_int_equal(question->ask.end, API_END_ANSWERED);
	assert_true(api_replies_last(&question->ask.replies, &last));
	api_ask_fini(&question->ask);
	return last.status;
}

static void add_viewer(struct node *node, uint8_t public_key[32])
{
	Pxe__Operator record = PXE__OPERATOR__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	void *socket = dial_ipc(node);
	char name[] = "vera";

	record.name = name;
	record.public_key = (ProtobufCBinaryData){32, public_key};
	record.role = PXE__KEY_ROLE__KEY_VIEWER;
	put.object_case = PXE__PUT__OBJECT_OPERATOR_KEY;
	put.operator_key = &record;
	put_object(node, socket, &put);
	zmq_close(socket);
}

static void end(struct node *node, struct api_desk *desk)
{
	api_desk_close(desk);
	api_desk_free(desk);
	turn(node);
}

static void test_the_node_answers_by_the_key_s_rights(void **state)
{
	struct node *node = *state;
	uint8_t vera[32] = {7}, stranger[32] = {8};
	struct question question;
	struct api_desk *desk;

	add_viewer(node, vera);
	desk = api_desk_open(&node->loop, node->admin);
	fill(&question, vera);
	assert_true(api_desk_ask(desk, &question.ask));
	assert_int_equal(outcome(node, &question), PXE__ADMIN_STATUS__ADMIN_OK);
	fill(&question, stranger);
	assert_true(api_desk_ask(desk, &question.ask));
	assert_int_equal(outcome(node, &question), PXE__ADMIN_STATUS__ADMIN_NOT_ALLOWED);
	end(node, desk);
}

static void test_so_many_may_wait_and_all_end_when_it_closes(void **state)
{
	static struct question questions[API_ASKS_MAX + 1];
	const uint8_t key[32] = {8};
	struct node *node = *state;
	struct api_desk *desk;

	desk = api_desk_open(&node->loop, node->admin);
	for (size_t i = 0; i <= API_ASKS_MAX; i++) {
		fill(&questions[i], key);
		assert_int_equal(api_desk_ask(desk, &questions[i].ask), i < API_ASKS_MAX);
	}
	api_desk_close(desk);
	for (size_t i = 0; i < API_ASKS_MAX; i++) {
		assert_true(questions[i].is_done);
		assert_int_equal(questions[i].ask.end, API_END_CLOSED);
		api_ask_fini(&questions[i].ask);
	}
	assert_false(api_desk_ask(desk, &questions[API_ASKS_MAX].ask));
	api_ask_fini(&questions[API_ASKS_MAX].ask);
	api_desk_free(desk);
	turn(node);
}

static void test_what_waited_too_long_is_not_asked(void **state)
{
	struct node *node = *state;
	const uint8_t key[32] = {8};
	struct question question;
	struct api_desk *desk;

	desk = api_desk_open(&node->loop, node->admin);
	fill(&question, key);
	assert_true(api_desk_ask(desk, &question.ask));
	question.ask.since_ms -= API_QUEUE_MS + 1000;
	for (unsigned i = 0; !question.is_done && i < WAIT_MS; i++)
		turn(node);
	assert_true(question.is_done);
	assert_int_equal(question.ask.end, API_END_NOT_ASKED);
	api_ask_fini(&question.ask);
	end(node, desk);
}

/* Lists may fill all that is held; whether a change was made is told. */
static void test_a_small_answer_always_has_room(void **state)
{
	struct node *node = *state;
	uint8_t vera[32] = {7};
	struct question full = {0}, question;
	struct api_desk *desk;

	add_viewer(node, vera);
	desk = api_desk_open(&node->loop, node->admin);
	/* The desk counts down what a question gives back: so it counts as full. */
	full.ask.desk = desk;
	full.ask.replies.bytes = (size_t)0 - API_REPLIES_MAX;
	api_ask_fini(&full.ask);
	fill(&question, vera);
	assert_true(api_desk_ask(desk, &question.ask));
	assert_int_equal(outcome(node, &question), PXE__ADMIN_STATUS__ADMIN_OK);
	end(node, desk);
}

/* So many of the node's replies are replaced by "no quorum". */
static struct {
	admin_web_cb *deliver;
	unsigned refusals;
} election;

static bool refuse_during_election(void *desk, uint64_t number, const void *data, size_t bytes)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	uint8_t packed[16];

	if (election.refusals == 0)
		return election.deliver(desk, number, data, bytes);
	election.refusals--;
	reply.status = PXE__ADMIN_STATUS__ADMIN_NO_QUORUM;
	return election.deliver(desk, number, packed, pxe__admin_reply__pack(&reply, packed));
}

static void test_a_request_outlasts_an_election_but_not_a_lost_quorum(void **state)
{
	struct node *node = *state;
	uint8_t vera[32] = {7};
	struct question question;

	add_viewer(node, vera);
	struct api_desk *desk = api_desk_open(&node->loop, node->admin);
	election.deliver = node->admin->on_web;
	admin_set_web(node->admin, refuse_during_election, desk);
	for (unsigned refusals = 1; refusals <= 1000; refusals *= 1000) {
		election.refusals = refusals;
		fill(&question, vera);
		assert_true(api_desk_ask(desk, &question.ask));
		assert_int_equal(outcome(node, &question),
			refusals == 1 ? PXE__ADMIN_STATUS__ADMIN_OK
				      : PXE__ADMIN_STATUS__ADMIN_NO_QUORUM);
	}
	end(node, desk);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_node_answers_by_the_key_s_rights),
		cmocka_unit_test(test_so_many_may_wait_and_all_end_when_it_closes),
		cmocka_unit_test(test_what_waited_too_long_is_not_asked),
		cmocka_unit_test(test_a_small_answer_always_has_room),
		cmocka_unit_test(test_a_request_outlasts_an_election_but_not_a_lost_quorum),
	};
	return cmocka_run_group_tests(tests, setup, teardown);
}
