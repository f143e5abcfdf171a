/* A follower may skip ticks only while none of them could do anything. */
#include "store/replica/replica_impl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define IDLE_START_MS 100000

static struct replica idler;

static uint64_t idler_now_ms(void *ctx)
{
	(void)ctx;
	return idler.now_ms;
}

/* It has just heard its leader and a second follower. */
static struct replica *idle_follower(void)
{
	static const struct replica_env env = {
		.now_boot_ms = idler_now_ms, .now_wall_ms = idler_now_ms};
	struct replica *r = memset(&idler, 0, sizeof idler);

	r->config.env = &env;
	r->now_ms = r->fresh_ms = r->raft.heard_leader_ms = IDLE_START_MS;
	r->raft.config.election_ms = REPLICA_ELECTION_MS;
	r->seen.quorum = r->time.known = true;
	for (unsigned i = 0; i < 2; i++)
		r->member[i] = (struct replica_member){
			.id = i + 2, .live = true, .heard = true, .heard_ms = r->now_ms};
	assert_true(replica_is_idle(r));
	return r;
}

static void punctual_messages_keep_it_idle(void **state)
{
	(void)state;
	idle_follower()->now_ms += REPLICA_IDLE_TICK_MS + REPLICA_TICK_MS;
	assert_true(replica_is_idle(&idler));
}

static void it_wakes_a_whole_tick_before_a_timeout(void **state)
{
	(void)state;
	idle_follower()->raft.heard_leader_ms -= REPLICA_ELECTION_MS - REPLICA_IDLE_TICK_MS;
	assert_false(replica_is_idle(&idler));
	idle_follower()->member[1].heard_ms -= REPLICA_DEAD_MS - REPLICA_IDLE_TICK_MS;
	assert_false(replica_is_idle(&idler));
}

static void it_tests_a_disk_that_has_had_no_write_for_seconds(void **state)
{
	const struct replica_signs signs = {0};
	struct replica *r = idle_follower();

	(void)state;
	r->model = model_new();
	r->tickets.submitted_ms = r->now_ms;
	replica_check_progress(r, &signs);
	assert_false(r->tickets.queued);
	r->tickets.submitted_ms -= 3000;
	replica_check_progress(r, &signs);
	assert_true(r->tickets.queued && r->tickets.urgent);
	model_free(r->model);
}

static void it_wakes_when_a_member_stops_or_returns(void **state)
{
	(void)state;
	idle_follower()->member[1].status.stopping = true;
	assert_false(replica_is_idle(&idler));
	idle_follower()->member[1].live = false;
	assert_false(replica_is_idle(&idler));
	idler.member[1].heard_ms -= REPLICA_SILENCE_MS;
	assert_true(replica_is_idle(&idler));
}

static void it_wakes_for_work_downloads_and_lost_packets(void **state)
{
	(void)state;
	idle_follower()->proposals.outstanding = 1;
	assert_false(replica_is_idle(&idler));
	idle_follower()->behind.since_ms = IDLE_START_MS - REPLICA_BEHIND_MS;
	assert_false(replica_is_idle(&idler));
	idle_follower()->status_due = true;
	assert_false(replica_is_idle(&idler));
	idle_follower()->member[1].status.downloads = 1;
	assert_false(replica_is_idle(&idler));
	idle_follower()->member[0].link.retransmitted = 1;
	assert_false(replica_is_idle(&idler));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(punctual_messages_keep_it_idle),
		cmocka_unit_test(it_wakes_a_whole_tick_before_a_timeout),
		cmocka_unit_test(it_tests_a_disk_that_has_had_no_write_for_seconds),
		cmocka_unit_test(it_wakes_when_a_member_stops_or_returns),
		cmocka_unit_test(it_wakes_for_work_downloads_and_lost_packets),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
