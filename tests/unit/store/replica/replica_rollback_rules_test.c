/* replica_rollback.c by itself: what a node records, persists and reports about reverted disks and
 * clones. The functions that it calls are replaced by stubs, so the test sets every time exactly.
 * replica_rollback_test.c has the same subject in a real cluster. */
#include "store/replica/replica_impl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define START_MS 100000
#define STORED   10
#define PEER     2
#define HOME     "10.0.0.1:7440"

static const char *const fact_names[] = {"owed", "torn", "had2", "journal_lost"};
enum { OWED, TORN, HAD, JOURNAL_LOST, FACTS };

static struct {
	uint64_t fact[FACTS]; /* the disk */
	unsigned writes, alarms, wakes, drains, sinkings;
	bool is_silent; /* the transport */
	bool leads, is_member;
	struct raft_peer peer;
	Pxe__Member self;
	size_t member_count;
} stub;

static uint64_t *fact(const char *name)
{
	size_t at = 0;
	while (at < FACTS - 1 && strcmp(fact_names[at], name) != 0)
		at++;
	assert_string_equal(fact_names[at], name);
	return &stub.fact[at];
}

void replica_disk_put_u64(struct kv *kv, const char *name, uint64_t value)
{
	(void)kv;
	stub.writes++;
	*fact(name) = value;
}

uint64_t replica_disk_get_u64(struct kv *kv, const char *name)
{
	(void)kv;
	return *fact(name);
}

void replica_alarm(struct replica *r, const char *code, const char *format, ...)
{
	(void)r;
	(void)code;
	(void)format;
	stub.alarms++;
}

void replica_wake(struct replica *r)
{
	(void)r;
	stub.wakes++;
}

void replica_raft_drain(struct replica *r)
{
	(void)r;
	stub.drains++;
}

const Pxe__Member *replica_self(const struct replica *r)
{
	return model_member(r->model, r->config.self);
}

bool replica_is_mute(const struct replica *r)
{
	return r->sunk.is_replaced || r->sunk.is_astray;
}

bool replica_repair_is_odd(const struct replica *r)
{
	(void)r;
	return false;
}

bool replica_move_is_reached(const struct replica *r)
{
	return r->member[0].heard;
}

void transport_set_epoch(struct transport *t, uint64_t epoch)
{
	assert_non_null(t);
	(void)epoch;
}

void transport_set_silent(struct transport *t, bool off)
{
	assert_non_null(t);
	stub.is_silent = off;
}

void raft_owe(struct raft *raft, uint64_t index)
{
	raft->owed = index;
}

const struct raft_peer *raft_peer(const struct raft *raft, uint64_t id)
{
	(void)raft;
	return stub.leads && id == PEER ? &stub.peer : NULL;
}

void raft_peer_sank(struct raft *raft, uint64_t id, uint64_t stored)
{
	(void)raft;
	assert_int_equal(id, PEER);
	stub.peer.match = stored;
	stub.sinkings++;
}

const Pxe__Member *model_member(const struct model *model, uint64_t id)
{
	(void)model;
	(void)id;
	return stub.is_member ? &stub.self : NULL;
}

size_t model_members(const struct model *model, const Pxe__Member **ret_members, size_t max)
{
	(void)model;
	(void)ret_members;
	(void)max;
	return stub.member_count;
}

/* A new process on the same disk. */
static void start(struct replica *r, const char *address)
{
	memset(r, 0, sizeof *r);
	r->now_ms = START_MS;
	r->raft.stored = r->applied.index = STORED;
	r->proposals.incarnation = 5;
	r->member[0].id = PEER;
	r->member[0].live = true;
	r->config.address = address;
	stub.is_silent = false;
	replica_rollback_boot(r);
	replica_rollback_recall(r, &r->member[0]);
	r->transport = (struct transport *)&stub;
	replica_rollback_connect(r);
}

static int setup(void **state)
{
	static char home[] = HOME;
	struct replica *r = malloc(sizeof *r);
	assert_non_null(r);
	memset(&stub, 0, sizeof stub);
	stub.self.peer_address = stub.self.name = home;
	stub.is_member = true;
	stub.member_count = 2;
	start(r, HOME);
	*state = r;
	return 0;
}

static int teardown(void **state)
{
	free(*state);
	return 0;
}

static void tick_after(struct replica *r, uint64_t ms)
{
	r->now_ms += ms;
	r->tickets.queued = r->tickets.urgent = r->status_due = false;
	replica_rollback_tick(r);
}

static Pxe__PeerStatus status_for_peer(const struct replica *r)
{
	Pxe__PeerStatus status = {.had = 99, .newer = 99};
	replica_rollback_fill(r, &r->member[0], &status);
	return status;
}

static void hear_applied(struct replica *r, uint64_t applied)
{
	r->member[0].status.applied = applied;
	replica_rollback_on_status(r, &r->member[0]);
}

/* ---- what the others had */

static void the_highest_index_of_a_peer_is_reported_back_to_it(void **state)
{
	struct replica *r = *state;
	hear_applied(r, 8);
	hear_applied(r, 3);
	hear_applied(r, RAFT_NUMBER_MAX + 1);
	assert_int_equal(status_for_peer(r).had, 8);
	hear_applied(r, RAFT_NUMBER_MAX);
	assert_int_equal(status_for_peer(r).had, RAFT_NUMBER_MAX);
	assert_int_equal(stub.sinkings + stub.alarms, 0);
}

static void a_leader_counts_what_a_peer_stored_as_far_as_it_is_committed(void **state)
{
	struct replica *r = *state;
	stub.leads = true;
	stub.peer.match = 6;
	r->raft.commit = 4;
	hear_applied(r, 1);
	assert_int_equal(status_for_peer(r).had, 4);
	r->raft.commit = 9;
	hear_applied(r, 1);
	assert_int_equal(status_for_peer(r).had, 6);
}

static void the_index_is_written_every_ten_seconds_and_when_the_peer_dies(void **state)
{
	struct replica *r = *state;
	hear_applied(r, 1);
	tick_after(r, 0);
	assert_true(r->tickets.queued);
	hear_applied(r, 2);
	tick_after(r, 9999);
	assert_int_equal(stub.fact[HAD], 1);
	tick_after(r, 1);
	assert_int_equal(stub.fact[HAD], 2);
	hear_applied(r, 3);
	r->member[0].live = false;
	tick_after(r, 1);
	hear_applied(r, 3);
	tick_after(r, 20000);
	assert_int_equal(stub.writes, 3);
	start(r, HOME);
	assert_int_equal(status_for_peer(r).had, 3);
}

static void a_peer_that_lost_entries_is_sent_them_again(void **state)
{
	struct replica *r = *state;
	r->member[0].status.owed = 9;
	r->member[0].status.stored = 4;
	hear_applied(r, 4);
	assert_int_equal(stub.peer.match, 4);
	assert_int_equal(stub.drains, 1);
}

/* ---- what this node had */

static void an_index_that_is_stored_or_absurd_or_being_installed_is_no_loss(void **state)
{
	struct replica *r = *state;
	replica_rollback_on_had(r, STORED);
	replica_rollback_on_had(r, RAFT_NUMBER_MAX + 1);
	r->raft.installing = true;
	replica_rollback_on_had(r, STORED + 1);
	tick_after(r, 10);
	assert_false(replica_rollback_is_silent(r));
	assert_int_equal(stub.writes + stub.alarms, 0);
	r->raft.installing = false;
	replica_rollback_on_had(r, RAFT_NUMBER_MAX);
	assert_true(replica_rollback_is_silent(r));
}

static void a_loss_is_written_at_once_and_reported_once(void **state)
{
	struct replica *r = *state;
	r->raft.leader = PEER;
	r->member[0].status.had = r->member[0].status.stored = STORED + 1;
	hear_applied(r, 0);
	assert_int_equal(replica_rollback_owed(r), STORED + 1);
	assert_true(r->tickets.queued && r->tickets.urgent && r->status_due);
	assert_true(stub.wakes == 1 && stub.drains == 1);
	replica_rollback_on_had(r, STORED + 2);
	replica_rollback_on_had(r, STORED + 2);
	assert_int_equal(stub.fact[OWED], STORED + 2);
	assert_int_equal(stub.fact[JOURNAL_LOST], 1);
	assert_int_equal(stub.writes, 2 * 2); /* these two facts, for each new index */
	assert_int_equal(stub.alarms, 1);
}

static void a_claim_without_a_receipt_counts_only_from_the_leader_and_within_its_log(void **state)
{
	struct replica *r = *state;
	replica_rollback_on_claim(r, PEER, STORED + 2, STORED + 1);
	replica_rollback_on_claim(r, PEER, STORED + 1, STORED + 1);
	r->raft.leader = PEER;
	replica_rollback_on_claim(r, PEER, STORED + 2, STORED + 1);
	assert_false(replica_rollback_is_silent(r));
	replica_rollback_on_claim(r, PEER, STORED + 1, STORED + 1);
	assert_true(replica_rollback_is_silent(r));
}

/* The peers that know of the loss may be down by then. */
static void a_loss_is_remembered_across_a_restart(void **state)
{
	struct replica *r = *state;
	replica_rollback_on_had(r, STORED + 1);
	tick_after(r, 5000);
	start(r, HOME);
	assert_int_equal(replica_rollback_owed(r), STORED + 1);
	tick_after(r, 10);
	r->applied.index++;
	tick_after(r, 10);
	assert_false(replica_rollback_is_silent(r));
	assert_int_equal(stub.fact[OWED], 0);
}

/* Another peer may know of more. */
static void a_node_that_caught_up_stays_silent_for_a_second_after_the_report(void **state)
{
	struct replica *r = *state;
	replica_rollback_on_had(r, STORED + 1);
	r->applied.index++;
	r->journal.is_lost = false; /* the cluster has committed that loss */
	tick_after(r, 999);
	assert_true(replica_rollback_is_silent(r));
	tick_after(r, 1);
	assert_false(replica_rollback_is_silent(r));
	assert_true(r->tickets.queued && r->status_due);
	tick_after(r, 10);
	assert_int_equal(stub.alarms, 2);
}

static void a_torn_node_is_silent_until_it_is_recovered(void **state)
{
	struct replica *r = *state;
	r->raft.torn = 7;
	tick_after(r, 10);
	assert_int_equal(replica_rollback_owed(r), UINT64_MAX);
	assert_true(r->tickets.queued && r->tickets.urgent && r->status_due);
	tick_after(r, 10);
	assert_int_equal(stub.alarms, 1);
	stub.fact[OWED] = STORED + 1;
	start(r, HOME);
	assert_int_equal(replica_rollback_owed(r), UINT64_MAX);
	replica_rollback_forget(NULL);
	start(r, HOME);
	assert_false(replica_rollback_is_silent(r));
}

/* ---- clones */

/* true: the status is ignored. */
static bool hear_after(struct replica *r, uint64_t ms, uint64_t incarnation)
{
	r->now_ms += ms;
	return replica_rollback_is_twin(r, &r->member[0], incarnation);
}

static void an_older_process_counts_only_after_a_second_without_the_newer(void **state)
{
	struct replica *r = *state;
	assert_false(hear_after(r, 0, 8));
	assert_true(hear_after(r, 999, 7));
	assert_false(hear_after(r, 1, 7));
	assert_int_equal(r->member[0].incarnation, 7);
	assert_true(hear_after(r, 999, 6));
}

/* Process 8 is heard, and process 7 from then on for `ms`. */
static void overlap(struct replica *r, uint64_t ms)
{
	assert_false(hear_after(r, 5000, 8));
	assert_true(hear_after(r, 0, 7));
	assert_false(hear_after(r, 500, 8));
	assert_true(hear_after(r, 0, 7));
	assert_true(hear_after(r, ms - 500, 7));
}

static void two_processes_that_overlap_for_a_second_are_reported_for_a_second(void **state)
{
	struct replica *r = *state;
	overlap(r, 1000);
	assert_false(hear_after(r, 999, 8));
	r->now_ms += 999;
	assert_int_equal(status_for_peer(r).newer, 8);
	r->now_ms++;
	assert_int_equal(status_for_peer(r).newer, 0);
}

static void late_statuses_of_a_restarted_node_are_no_clone(void **state)
{
	struct replica *r = *state;
	overlap(r, 999);
	assert_false(hear_after(r, 0, 8));
	assert_int_equal(status_for_peer(r).newer, 0);
	/* After a second of silence the overlap is counted anew. */
	assert_false(hear_after(r, 999, 8));
	assert_true(hear_after(r, 1, 7));
	assert_false(hear_after(r, 0, 8));
	assert_int_equal(status_for_peer(r).newer, 0);
	overlap(r, 1000);
	assert_false(hear_after(r, 1000, 8));
	assert_int_equal(status_for_peer(r).newer, 0);
	overlap(r, 1000);
	assert_false(hear_after(r, 0, 9));
	assert_int_equal(status_for_peer(r).newer, 0);
	r->now_ms = 1; /* just after the machine booted */
	assert_int_equal(status_for_peer(r).newer, 0);
}

static void the_older_process_continues_if_the_newer_is_fenced(void **state)
{
	struct replica *r = *state;
	r->status.fenced_copy_mac = 1;
	r->member[0].status.newer = r->proposals.incarnation + 1;
	hear_applied(r, 0);
	assert_false(replica_rollback_is_silent(r));
}

static void only_the_older_of_two_processes_falls_silent(void **state)
{
	struct replica *r = *state;
	r->member[0].status.newer = r->proposals.incarnation;
	hear_applied(r, 0);
	assert_false(replica_rollback_is_silent(r));
	r->member[0].status.newer++;
	hear_applied(r, 0);
	hear_applied(r, 0);
	assert_true(replica_rollback_is_silent(r) && stub.is_silent);
	assert_int_equal(stub.alarms, 1);
}

static void a_node_at_another_address_is_silent_until_a_peer_reaches_it(void **state)
{
	struct replica *r = *state;
	start(r, "10.0.0.9:7440");
	assert_true(replica_rollback_is_silent(r) && stub.is_silent);
	assert_int_equal(stub.alarms, 1);
	tick_after(r, 10);
	r->member[0].heard = true;
	tick_after(r, 10);
	assert_false(stub.is_silent);
	r->member[0].heard = false;
	tick_after(r, 10);
	assert_false(replica_rollback_is_silent(r) || stub.is_silent);
	assert_int_equal(stub.alarms, 1);
}

static void an_address_that_cannot_be_compared_silences_nobody(void **state)
{
	static const char *const addresses[] = {NULL, "0.0.0.0:7440", "[::]:7440"};
	struct replica *r = *state;
	for (size_t i = 0; i < sizeof addresses / sizeof addresses[0]; i++) {
		start(r, addresses[i]);
		assert_false(replica_rollback_is_silent(r));
	}
	stub.member_count = 1;
	start(r, "10.0.0.9:7440");
	assert_false(replica_rollback_is_silent(r));
	stub.member_count = 2;
	stub.is_member = false;
	start(r, "10.0.0.9:7440");
	assert_false(replica_rollback_is_silent(r));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_highest_index_of_a_peer_is_reported_back_to_it),
		TEST(a_leader_counts_what_a_peer_stored_as_far_as_it_is_committed),
		TEST(the_index_is_written_every_ten_seconds_and_when_the_peer_dies),
		TEST(a_peer_that_lost_entries_is_sent_them_again),
		TEST(an_index_that_is_stored_or_absurd_or_being_installed_is_no_loss),
		TEST(a_loss_is_written_at_once_and_reported_once),
		TEST(a_loss_is_remembered_across_a_restart),
		TEST(a_claim_without_a_receipt_counts_only_from_the_leader_and_within_its_log),
		TEST(a_node_that_caught_up_stays_silent_for_a_second_after_the_report),
		TEST(a_torn_node_is_silent_until_it_is_recovered),
		TEST(an_older_process_counts_only_after_a_second_without_the_newer),
		TEST(two_processes_that_overlap_for_a_second_are_reported_for_a_second),
		TEST(late_statuses_of_a_restarted_node_are_no_clone),
		TEST(the_older_process_continues_if_the_newer_is_fenced),
		TEST(only_the_older_of_two_processes_falls_silent),
		TEST(a_node_at_another_address_is_silent_until_a_peer_reaches_it),
		TEST(an_address_that_cannot_be_compared_silences_nobody),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
