/* tests/unit/store/replica/replica_repair_test.c: a state that differs from the others' is replaced by
 * theirs, whoever has it, and never do all stop.
 *
 * A difference is planted as a fault of a program would make it: one node applies a command that
 * the log does not hold, in memory, digest and disk.
 */
#include "tests/unit/store/replica/support/cluster.h"

#include "store/replica/replica_impl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

static void plant(struct cluster_node *node, uint32_t number)
{
	struct replica *r = node->replica;
	struct bind_command bind;
	static struct model_result result;
	bind_command_init(&bind, number);
	bind.command.origin = 0;
	model_apply(r->model, &bind.command, &r->applied.sink, &result);
	assert_int_equal(result.verdict, PXE__VERDICT__VERDICT_OK);
}

/* Entries make digests, and digests are compared. */
static void go_on(struct cluster *cluster, struct cluster_node *through, uint32_t number)
{
	cluster_must_bind(cluster, through, number);
}

static struct cluster_node *other_than(struct cluster *cluster, const struct cluster_node *node)
{
	for (unsigned i = 0; i < cluster->count; i++)
		if (cluster->node[i].running && &cluster->node[i] != node)
			return &cluster->node[i];
	return NULL;
}

static bool is_repaired(struct cluster *cluster, void *ctx)
{
	const struct cluster_node *node = ctx;
	struct replica_view view;
	(void)cluster;
	replica_get_view(node->replica, &view);
	return node->replica->repair.last_ms != 0 && !replica_is_suspended(&view);
}

static bool is_off(struct cluster *cluster, void *ctx)
{
	const struct cluster_node *node = ctx;
	(void)cluster;
	return node->replica->repair.state == REPLICA_REPAIR_OFF;
}

static bool serves(const struct cluster_node *node)
{
	struct replica_view view;
	replica_get_view(node->replica, &view);
	return !replica_is_suspended(&view);
}

static void open_three(struct cluster *cluster)
{
	cluster_open(cluster);
	cluster_grow(cluster, 3);
	cluster_wait_leader(cluster);
	go_on(cluster, &cluster->node[0], 1);
}

static void a_follower_that_differs_takes_the_others_state(void **state)
{
	struct cluster cluster;
	(void)state;
	open_three(&cluster);
	struct cluster_node *leader = cluster_leader(&cluster), *odd = other_than(&cluster, leader);
	plant(odd, 77);
	go_on(&cluster, leader, 2);
	cluster_wait(&cluster, is_repaired, odd, "the follower to take the others' state");
	cluster_wait_equal(&cluster);
	struct lease lease;
	assert_false(model_lease_of_ip(replica_model(odd->replica), bind_ip(77), &lease));
	assert_true(model_lease_of_ip(replica_model(odd->replica), bind_ip(2), &lease));
	go_on(&cluster, odd, 3);
	/* What it has on disk is that state, too. */
	unsigned index = (unsigned)(odd - cluster.node);
	node_stop(odd);
	cluster_restart(&cluster, index);
	cluster_wait_equal(&cluster);
	assert_true(serves(odd));
	cluster_close(&cluster);
}

static void a_leader_that_differs_steps_down_and_takes_it(void **state)
{
	struct cluster cluster;
	(void)state;
	open_three(&cluster);
	struct cluster_node *odd = cluster_leader(&cluster);
	plant(odd, 77);
	go_on(&cluster, other_than(&cluster, odd), 2);
	cluster_wait(&cluster, is_repaired, odd, "the old leader to take the others' state");
	cluster_wait_equal(&cluster);
	struct lease lease;
	for (unsigned i = 0; i < 3; i++) {
		assert_false(model_lease_of_ip(
			replica_model(cluster.node[i].replica), bind_ip(77), &lease));
		assert_int_equal(
			cluster.node[i].replica->repair.last_ms != 0, &cluster.node[i] == odd);
	}
	cluster_close(&cluster);
}

/* Nobody has a majority: the leader's state counts, and it never stops. */
static void where_all_differ_the_leaders_state_counts(void **state)
{
	struct cluster cluster;
	(void)state;
	open_three(&cluster);
	struct cluster_node *leader = cluster_leader(&cluster);
	for (unsigned i = 0; i < 3; i++)
		plant(&cluster.node[i], 70 + i);
	go_on(&cluster, leader, 2);
	for (unsigned i = 0; i < 3; i++) {
		if (&cluster.node[i] != leader)
			cluster_wait(&cluster, is_repaired, &cluster.node[i],
				"a follower to take the leader's state");
	}
	cluster_wait_equal(&cluster);
	assert_int_equal(leader->replica->repair.last_ms, 0);
	struct lease lease;
	uint32_t planted = bind_ip(70 + (uint32_t)(leader - cluster.node));
	for (unsigned i = 0; i < 3; i++)
		assert_true(
			model_lease_of_ip(replica_model(cluster.node[i].replica), planted, &lease));
	cluster_close(&cluster);
}

/* A follower was repaired, and its state differs once more. */
static struct cluster_node *odd_again(struct cluster *cluster, struct cluster_node *leader)
{
	struct cluster_node *odd = other_than(cluster, leader);
	plant(odd, 77);
	go_on(cluster, leader, 2);
	cluster_wait(cluster, is_repaired, odd, "the first repair");
	cluster_wait_equal(cluster);
	plant(odd, 78);
	go_on(cluster, leader, 3);
	return odd;
}

static void a_second_time_within_the_hour_it_stays_off(void **state)
{
	struct cluster cluster;
	(void)state;
	open_three(&cluster);
	struct cluster_node *leader = cluster_leader(&cluster), *odd = odd_again(&cluster, leader);
	cluster_wait(&cluster, is_off, odd, "the node to stay off");
	assert_false(serves(odd));
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(serves(&cluster.node[i]), &cluster.node[i] != odd);
	/* A new life does not make its state right. */
	node_stop(odd);
	cluster_restart(&cluster, (unsigned)(odd - cluster.node));
	go_on(&cluster, leader, 4);
	cluster_wait(&cluster, is_off, odd, "the node to stay off after a restart");
	go_on(&cluster, odd, 5); /* it votes, and hands on what it is asked for */
	cluster_close(&cluster);
}

static bool is_odd(struct cluster *cluster, void *ctx)
{
	const struct cluster_node *node = ctx;
	(void)cluster;
	return node->replica != NULL && replica_repair_is_odd(node->replica);
}

/* Nobody can give it the right state, and what it takes for free may be another's [P1]. */
static void alone_and_after_a_restart_it_stays_silent(void **state)
{
	struct cluster cluster;
	(void)state;
	open_three(&cluster);
	struct cluster_node *leader = cluster_leader(&cluster), *odd = odd_again(&cluster, leader);
	cluster_wait(&cluster, is_odd, odd, "the second difference");
	cluster_turn_for(&cluster, 200); /* the disk knows */
	for (unsigned i = 0; i < 3; i++)
		node_stop(&cluster.node[i]);
	cluster_restart(&cluster, (unsigned)(odd - cluster.node));
	cluster_turn_for(&cluster, 200);
	assert_false(serves(odd));
	/* The others are back, and serve; it does not. */
	for (unsigned i = 0; i < 3; i++)
		if (&cluster.node[i] != odd)
			cluster_restart(&cluster, i);
	go_on(&cluster, leader, 4);
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(serves(&cluster.node[i]), &cluster.node[i] != odd);
	cluster_close(&cluster);
}

static bool is_written(struct cluster *cluster, void *ctx)
{
	const struct cluster_node *node = ctx;
	(void)cluster; /* a fast disk may have it before anybody looks */
	return node->replica->install.ticket != 0 || replica_disk_get_u64(node->kv, "repair") != 0;
}

/* Power may fail right then: with the right state it must not take itself for odd a second time. */
static void the_unit_that_brings_the_right_state_says_that_it_is_right(void **state)
{
	const struct timespec nap = {.tv_nsec = 1000000};
	struct cluster cluster;
	(void)state;
	open_three(&cluster);
	struct cluster_node *leader = cluster_leader(&cluster), *odd = other_than(&cluster, leader);
	plant(odd, 77);
	go_on(&cluster, leader, 2);
	cluster_wait(&cluster, is_written, odd,
		"the others' state to be on its way to the disk, or there");
	while (replica_disk_get_u64(odd->kv, "repair") == 0)
		nanosleep(&nap, NULL); /* the disk has it; the node has not heard of that */
	assert_int_equal(replica_disk_get_u64(odd->kv, "odd"), 0);
	cluster_wait(&cluster, is_repaired, odd, "the node to hear of it");
	cluster_wait_equal(&cluster);
	cluster_close(&cluster);
}

static bool tells_what_it_has(struct cluster *cluster, void *ctx)
{
	const struct cluster_node *odd = ctx;
	bool same = true;
	for (unsigned i = 0; i < cluster->count; i++) {
		const struct replica *r = cluster->node[i].replica;
		const struct replica_member *member = replica_find_member(r, odd->id);
		for (unsigned j = 0; member != NULL && j < REPLICA_TOLD && j < member->told_count;
			j++) {
			const struct replica_digest *own =
				replica_digest_at(r, member->told[j].index);
			same = same && (own == NULL || memcmp(own->digest, member->told[j].digest,
							       DIGEST_BYTES) == 0);
		}
	}
	return same;
}

/* Else a change of leaders makes that the right state, and whoever has it is the odd one. */
static void what_an_odd_node_told_does_not_count_when_it_has_another_state(void **state)
{
	struct cluster cluster;
	(void)state;
	open_three(&cluster);
	struct cluster_node *leader = cluster_leader(&cluster), *odd = other_than(&cluster, leader);
	plant(odd, 77);
	go_on(&cluster, leader, 2);
	cluster_wait(&cluster, is_repaired, odd, "the follower to take the others' state");
	cluster_wait_equal(&cluster);
	cluster_turn_for(&cluster, 300); /* all have heard of it */
	assert_true(tells_what_it_has(&cluster, odd));
	cluster_close(&cluster);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_follower_that_differs_takes_the_others_state),
		cmocka_unit_test(a_leader_that_differs_steps_down_and_takes_it),
		cmocka_unit_test(where_all_differ_the_leaders_state_counts),
		cmocka_unit_test(a_second_time_within_the_hour_it_stays_off),
		cmocka_unit_test(alone_and_after_a_restart_it_stays_silent),
		cmocka_unit_test(the_unit_that_brings_the_right_state_says_that_it_is_right),
		cmocka_unit_test(what_an_odd_node_told_does_not_count_when_it_has_another_state),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
