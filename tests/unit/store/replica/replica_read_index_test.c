/* replica_read_index.c by itself: when a node asks its peers to confirm its state, and which answer counts.
 * The functions that it calls are replaced by stubs, so the test sets every time exactly. */
#include "store/replica/replica_impl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define START_MS 1000
#define PEER     2

static struct {
	unsigned majority;
	bool leads;
	uint64_t confirmed_ms;
	unsigned wakes, soons, prompts, drains, asks, words;
	uint64_t peer; /* of the last prompt or ask */
} stub;

const struct raft_conf *raft_conf_in_force(const struct raft *raft, uint64_t *ret_index)
{
	if (ret_index != NULL)
		*ret_index = 0;
	return &raft->conf[0].conf;
}

unsigned raft_conf_majority(const struct raft_conf *conf)
{
	(void)conf;
	return stub.majority;
}

uint64_t raft_confirmed_ms(const struct raft *raft)
{
	(void)raft;
	return stub.confirmed_ms;
}

void raft_prompt(struct raft *raft, uint64_t now_ms, uint64_t id)
{
	(void)raft;
	(void)now_ms;
	stub.prompts++;
	stub.peer = id;
}

bool replica_leads(const struct replica *r)
{
	(void)r;
	return stub.leads;
}

uint64_t replica_see_time(struct replica *r)
{
	return r->now_ms;
}

void replica_wake(struct replica *r)
{
	(void)r;
	stub.wakes++;
}

void replica_loop_soon(struct replica_loop *loop)
{
	(void)loop;
	stub.soons++;
}

void replica_raft_drain(struct replica *r)
{
	(void)r;
	stub.drains++;
}

void replica_member_ask(struct replica *r, uint64_t leader)
{
	(void)r;
	stub.asks++;
	stub.peer = leader;
}

static void on_word(void *ctx)
{
	(void)ctx;
	stub.words++;
}

/* A follower of PEER in a cluster of three. */
static int setup(void **state)
{
	struct replica *r = calloc(1, sizeof *r);
	assert_non_null(r);
	memset(&stub, 0, sizeof stub);
	stub.majority = 2;
	r->now_ms = START_MS;
	r->raft.role = RAFT_FOLLOWER;
	r->raft.leader = PEER;
	r->config.on_word = on_word;
	*state = r;
	return 0;
}

static int teardown(void **state)
{
	free(*state);
	return 0;
}

static void lead(struct replica *r)
{
	r->raft.role = RAFT_LEADER;
	r->applied.index = r->raft.commit = 7;
	stub.leads = true;
}

static void turn_at(struct replica *r, uint64_t now_ms)
{
	r->now_ms = now_ms;
	replica_read_index_turn_end(r);
}

static void a_leader_is_confirmed_only_by_a_majority(void **state)
{
	struct replica *r = *state;
	r->fresh_ms = 800;
	stub.confirmed_ms = 900;
	assert_int_equal(replica_read_index_ms(r), 800);
	lead(r);
	assert_int_equal(replica_read_index_ms(r), 900);
	stub.majority = 3;
	assert_int_equal(replica_read_index_ms(r), 900);
	stub.majority = 1;
	assert_int_equal(replica_read_index_ms(r), UINT64_MAX);
}

static void a_leader_that_lags_behind_its_log_is_not_confirmed(void **state)
{
	struct replica *r = *state;
	lead(r);
	stub.confirmed_ms = 900;
	r->raft.commit++;
	assert_int_equal(replica_read_index_ms(r), 0);
	r->applied.index++;
	stub.leads = false; /* no entry of its term is committed yet */
	assert_int_equal(replica_read_index_ms(r), 0);
}

static void nothing_is_sent_unless_a_request_waits(void **state)
{
	struct replica *r = *state;
	r->fresh_ms = START_MS;
	turn_at(r, START_MS + 1);
	assert_int_equal(stub.asks + stub.soons + stub.words, 0);
}

/* An echo of the request's own millisecond could answer a message from before the request. */
static void a_follower_asks_once_and_only_after_the_clock_has_advanced(void **state)
{
	struct replica *r = *state;
	assert_int_equal(replica_ask_word(r), START_MS);
	assert_int_equal(stub.wakes, 1);
	turn_at(r, START_MS);
	assert_int_equal(stub.soons, 1);
	assert_int_equal(stub.asks, 0);
	turn_at(r, START_MS + 1);
	turn_at(r, START_MS + 2);
	assert_int_equal(stub.asks, 1);
	assert_int_equal(stub.peer, PEER);
	assert_int_equal(stub.prompts, 0);
}

static void only_a_confirmation_from_after_the_request_counts(void **state)
{
	struct replica *r = *state;
	(void)replica_ask_word(r);
	r->fresh_ms = START_MS;
	turn_at(r, START_MS + 1);
	assert_int_equal(stub.words, 0);
	r->fresh_ms = START_MS + 1;
	turn_at(r, START_MS + 2);
	turn_at(r, START_MS + 3);
	assert_int_equal(stub.words, 1);
}

static void a_later_request_neither_delays_the_first_nor_shares_its_answer(void **state)
{
	struct replica *r = *state;
	(void)replica_ask_word(r);
	turn_at(r, START_MS + 1);
	(void)replica_ask_word(r);
	r->fresh_ms = START_MS + 1;
	turn_at(r, START_MS + 2);
	turn_at(r, START_MS + 3);
	assert_int_equal(stub.words, 1);
	assert_int_equal(stub.asks, 2);
	r->fresh_ms = START_MS + 2;
	turn_at(r, START_MS + 4);
	assert_int_equal(stub.words, 2);
}

static void a_request_that_is_confirmed_anyway_sends_nothing(void **state)
{
	struct replica *r = *state;
	r->config.on_word = NULL;
	(void)replica_ask_word(r);
	r->fresh_ms = START_MS + 1;
	turn_at(r, START_MS + 2);
	assert_int_equal(stub.asks, 0);
}

static void a_follower_without_a_leader_asks_nobody(void **state)
{
	struct replica *r = *state;
	r->raft.leader = 0;
	(void)replica_ask_word(r);
	turn_at(r, START_MS + 1);
	assert_int_equal(stub.asks + stub.prompts, 0);
}

static void a_leader_prompts_all_peers(void **state)
{
	struct replica *r = *state;
	lead(r);
	stub.peer = PEER;
	(void)replica_ask_word(r);
	turn_at(r, START_MS + 1);
	assert_int_equal(stub.prompts, 1);
	assert_int_equal(stub.peer, 0);
	assert_int_equal(stub.drains, 1);
	assert_int_equal(stub.asks, 0);
}

static void a_leader_answers_the_follower_that_asks(void **state)
{
	struct replica *r = *state;
	struct replica_member member = {.id = PEER};
	lead(r);
	replica_read_index_on_status(r, &member);
	assert_int_equal(stub.prompts, 0);
	member.status.asks = true;
	replica_read_index_on_status(r, &member);
	assert_int_equal(stub.prompts, 1);
	assert_int_equal(stub.peer, PEER);
	assert_int_equal(stub.drains, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_leader_is_confirmed_only_by_a_majority),
		TEST(a_leader_that_lags_behind_its_log_is_not_confirmed),
		TEST(nothing_is_sent_unless_a_request_waits),
		TEST(a_follower_asks_once_and_only_after_the_clock_has_advanced),
		TEST(only_a_confirmation_from_after_the_request_counts),
		TEST(a_later_request_neither_delays_the_first_nor_shares_its_answer),
		TEST(a_request_that_is_confirmed_anyway_sends_nothing),
		TEST(a_follower_without_a_leader_asks_nobody),
		TEST(a_leader_prompts_all_peers),
		TEST(a_leader_answers_the_follower_that_asks),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
