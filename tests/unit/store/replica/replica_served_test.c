/* replica_served.c by itself: for which nodes a change waits, and for how long.
 * The functions that it calls are replaced by stubs, so the test sets every time exactly. */
#include "store/replica/replica_impl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define START_INDEX 10
#define PEERS       2

static struct {
	unsigned flushes, statuses[PEERS], done;
} stub;

uint64_t replica_see_time(struct replica *r)
{
	return r->now_ms;
}

void replica_wake(struct replica *r)
{
	(void)r;
}

uint64_t replica_disk_served(const struct replica *r)
{
	return r->tickets.applied;
}

void replica_write_behind_flush(struct replica *r)
{
	stub.flushes += r->tickets.state_index < r->applied.index;
	r->tickets.state_index = r->applied.index;
}

void replica_member_send_status(struct replica *r, const struct replica_member *member)
{
	stub.statuses[member - r->member]++;
}

static void on_served(void *ctx)
{
	(void)ctx;
	stub.done++;
}

/* Three nodes that all serve START_INDEX. */
static int setup(void **state)
{
	struct replica *r = calloc(1, sizeof *r);
	assert_non_null(r);
	memset(&stub, 0, sizeof stub);
	r->now_ms = 5000;
	r->applied.index = r->tickets.state_index = r->tickets.applied = START_INDEX;
	for (unsigned i = 0; i < PEERS; i++) {
		r->member[i].id = 2 + i;
		r->member[i].live = r->member[i].has_status = true;
		r->member[i].status.served = START_INDEX;
	}
	*state = r;
	return 0;
}

static int teardown(void **state)
{
	replica_served_close(*state);
	free(*state);
	return 0;
}

/* Returns how many waits have finished so far. */
static unsigned turn(struct replica *r)
{
	replica_served_store(r);
	replica_served_turn_end(r);
	return stub.done;
}

static unsigned change(struct replica *r)
{
	r->applied.index++;
	replica_when_served(r, on_served, NULL);
	return turn(r);
}

/* A change that this node and the first peer serve at once, but not the second peer. */
static unsigned change_without_second(struct replica *r)
{
	change(r);
	r->tickets.applied = r->member[0].status.served = r->applied.index;
	return turn(r);
}

static void a_change_waits_for_this_disk_and_for_every_peer(void **state)
{
	struct replica *r = *state;
	assert_int_equal(change(r), 0);
	assert_int_equal(stub.flushes, 1);
	r->member[0].status.served = r->member[1].status.served = r->applied.index;
	assert_int_equal(turn(r), 0);
	r->tickets.applied = r->applied.index;
	assert_int_equal(turn(r), 1);

	assert_int_equal(change_without_second(r), 1);
	r->member[1].status.served = r->applied.index;
	assert_int_equal(turn(r), 2);
	assert_int_equal(turn(r), 2);
	for (unsigned i = 0; i < PEERS; i++)
		assert_int_equal(stub.statuses[i], 2); /* one for each change */
}

static void a_later_change_does_not_delay_an_earlier_one(void **state)
{
	struct replica *r = *state;
	change_without_second(r);
	change_without_second(r);
	r->member[1].status.served = START_INDEX + 1;
	assert_int_equal(turn(r), 1);
}

static void the_wait_for_a_peer_ends_when_it_is_no_longer_live(void **state)
{
	struct replica *r = *state;
	assert_int_equal(change_without_second(r), 0);
	r->member[1].live = false;
	assert_int_equal(turn(r), 1);
}

static void a_peer_of_an_earlier_release_is_neither_asked_nor_awaited(void **state)
{
	struct replica *r = *state;
	r->member[1].status.served = 0;
	assert_int_equal(change_without_second(r), 1);
	assert_int_equal(stub.statuses[1], 0);
}

static void a_removed_peer_is_not_awaited(void **state)
{
	struct replica *r = *state;
	r->member[1].gone_ms = r->now_ms;
	assert_int_equal(change_without_second(r), 1);
}

static void a_lagging_peer_delays_one_change_and_counts_again_when_it_has_caught_up(void **state)
{
	struct replica *r = *state;
	change_without_second(r);
	r->now_ms += REPLICA_SERVED_MS - 1;
	assert_int_equal(turn(r), 0);
	r->now_ms++;
	assert_int_equal(turn(r), 1);
	assert_int_equal(change_without_second(r), 2);

	/* It makes progress, but stays behind. */
	r->now_ms += REPLICA_SERVED_MS;
	r->member[1].status.served = START_INDEX + 1;
	assert_int_equal(change_without_second(r), 3);

	r->member[1].status.served = r->applied.index;
	assert_int_equal(change_without_second(r), 3);
}

static void a_stalled_disk_of_this_node_delays_a_change_no_longer_than_a_peer(void **state)
{
	struct replica *r = *state;
	change(r);
	r->member[0].status.served = r->member[1].status.served = r->applied.index;
	r->now_ms += REPLICA_SERVED_MS;
	assert_int_equal(turn(r), 1);
}

static void an_awaited_node_writes_at_once_and_reports_each_step(void **state)
{
	struct replica *r = *state;
	r->member[0].served_sent = START_INDEX;
	r->member[0].status.awaited = START_INDEX + 2;
	for (unsigned step = 1; step <= 3; step++) {
		unsigned expected = step <= 2 ? step : 2;
		r->applied.index++;
		turn(r);
		assert_int_equal(stub.flushes, expected);
		assert_int_equal(stub.statuses[0], step - 1);
		r->tickets.applied = r->applied.index;
		turn(r);
		assert_int_equal(stub.statuses[0], expected);
	}
	assert_int_equal(stub.statuses[1], 0);
}

static void entries_that_nobody_awaits_cause_no_write_and_no_message(void **state)
{
	struct replica *r = *state;
	change_without_second(r);
	r->member[1].status.served = r->applied.index;
	assert_int_equal(turn(r), 1);
	r->applied.index += 100;
	turn(r);
	assert_int_equal(stub.flushes, 1);
	assert_int_equal(stub.statuses[0] + stub.statuses[1], PEERS);
}

static void closing_finishes_each_wait_once(void **state)
{
	struct replica *r = *state;
	r->member[1].live = false;
	assert_int_equal(change_without_second(r), 1);
	change(r);
	replica_served_close(r);
	assert_int_equal(stub.done, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_change_waits_for_this_disk_and_for_every_peer),
		TEST(a_later_change_does_not_delay_an_earlier_one),
		TEST(the_wait_for_a_peer_ends_when_it_is_no_longer_live),
		TEST(a_peer_of_an_earlier_release_is_neither_asked_nor_awaited),
		TEST(a_removed_peer_is_not_awaited),
		TEST(a_lagging_peer_delays_one_change_and_counts_again_when_it_has_caught_up),
		TEST(a_stalled_disk_of_this_node_delays_a_change_no_longer_than_a_peer),
		TEST(an_awaited_node_writes_at_once_and_reports_each_step),
		TEST(entries_that_nobody_awaits_cause_no_write_and_no_message),
		TEST(closing_finishes_each_wait_once),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
