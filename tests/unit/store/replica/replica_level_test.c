/* tests/unit/store/replica/replica_level_test.c: the level of the state goes up when every member has
 * known the next one for a day, and not before; who does not know it applies nothing more. */
#include "tests/unit/store/replica/support/cluster.h"

#include "store/replica/replica_impl.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define HOUR_MS (UINT64_C(3600) * 1000)

/* All machines' clocks, moved together. */
static uint64_t passed_ms;

static uint64_t boot_ms(void *ctx)
{
	(void)ctx;
	return replica_env_system()->now_boot_ms(NULL) + passed_ms;
}

static uint64_t wall_ms(void *ctx)
{
	(void)ctx;
	return replica_env_system()->now_wall_ms(NULL) + passed_ms;
}

static bool synchronised(void *ctx)
{
	(void)ctx;
	return true;
}

static uint64_t chance(void *ctx)
{
	(void)ctx;
	return replica_env_system()->random(NULL);
}

static const struct replica_env env = {NULL, boot_ms, wall_ms, synchronised, chance, NULL};

static struct duty_level level_of(const struct cluster_node *node)
{
	struct duty_level level;
	replica_get_level(node->replica, &level);
	return level;
}

/* Two nodes at the previous release's level, restarted by programs that know these. */
static void open_two(struct cluster *cluster, uint32_t first, uint32_t second)
{
	const uint32_t level[2] = {first, second};
	passed_ms = 0;
	cluster_level_max = STATE_LEVEL_MIN;
	cluster_open(cluster);
	cluster_grow(cluster, 2);
	for (unsigned i = 0; i < 2; i++) {
		node_stop(&cluster->node[i]);
		cluster->node[i].level_max = level[i];
		cluster->node[i].env = &env;
		cluster_restart(cluster, i);
		cluster_wait_equal(cluster);
	}
	cluster_level_max = 0;
}

static bool all_are_raised(struct cluster *cluster, void *ctx)
{
	const uint32_t *level = ctx;
	for (unsigned i = 0; i < cluster->count; i++)
		if (model_state_level(replica_model(cluster->node[i].replica)) != *level)
			return false;
	return true;
}

static bool is_known(struct cluster *cluster, void *ctx)
{
	(void)cluster;
	return level_of(ctx).raise_at_ms != 0;
}

static bool is_held(struct cluster *cluster, void *ctx)
{
	(void)cluster;
	return level_of(ctx).held_count == 1;
}

static void raised_after_a_day_and_not_before(void **state)
{
	struct cluster cluster;
	uint32_t next = state_level_max();
	(void)state;
	open_two(&cluster, next, next);
	struct cluster_node *leader = cluster_leader(&cluster);
	cluster_wait(&cluster, is_known, leader, "the leader to know that both are ready");
	struct duty_level level = level_of(leader);
	assert_int_equal(level.now, STATE_LEVEL_MIN);
	assert_int_equal(level.next, next);
	assert_in_range(
		level.raise_at_ms - replica_now_ms(leader->replica), 23 * HOUR_MS, 24 * HOUR_MS);
	for (unsigned hour = 1; hour <= 23; hour += 11) {
		passed_ms = hour * HOUR_MS;
		cluster_turn_for(&cluster, 200);
		cluster_wait_leader(&cluster);
		cluster_must_bind(&cluster, &cluster.node[0], hour);
	}
	uint32_t first = STATE_LEVEL_MIN;
	assert_true(all_are_raised(&cluster, &first));
	passed_ms = 25 * HOUR_MS;
	cluster_wait(&cluster, all_are_raised, &next, "the level to go up");
	for (unsigned i = 0; i < 2; i++)
		assert_int_equal(cluster.node[i].raised, next);
	cluster_wait_equal(&cluster);
	cluster_close(&cluster);
}

static void who_does_not_know_it_or_is_down_holds_it_up(void **state)
{
	struct cluster cluster;
	(void)state;
	open_two(&cluster, state_level_max(), STATE_LEVEL_MIN);
	struct cluster_node *ready = &cluster.node[0];
	cluster_wait(&cluster, is_held, ready, "the old one to be named");
	struct duty_level level = level_of(ready);
	assert_int_equal(level.held[0].member, 2);
	assert_false(level.held[0].is_down);
	assert_int_equal(level.raise_at_ms, 0);
	node_stop(&cluster.node[1]);
	cluster_turn_for(&cluster, 1000);
	assert_true(level_of(ready).held[0].is_down);
	cluster_close(&cluster);
}

/* For its first moments a process cannot tell when it began, and it has just been upgraded. */
static void who_has_just_begun_holds_it_up(void **state)
{
	struct cluster cluster;
	(void)state;
	open_two(&cluster, state_level_max(), state_level_max());
	struct cluster_node *leader = cluster_leader(&cluster);
	cluster_wait(&cluster, is_known, leader, "the leader to know that both are ready");
	replica_find_member(leader->replica, 3 - leader->id)->status.life_ms = 0;
	struct duty_level level = level_of(leader);
	assert_int_equal(level.held_count, 0);
	assert_int_equal(level.raise_at_ms, 0);
	cluster_close(&cluster);
}

static bool is_unfit(struct cluster *cluster, void *ctx)
{
	const struct cluster_node *node = ctx;
	(void)cluster;
	return node->unfit > 0;
}

static void who_meets_it_in_the_log_stops_there_and_goes_on_with_a_newer_program(void **state)
{
	struct cluster cluster;
	struct model_result result;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__LevelRaise raise = PXE__LEVEL_RAISE__INIT;
	uint32_t next = state_level_max();
	(void)state;
	open_two(&cluster, next, STATE_LEVEL_MIN);
	struct cluster_node *old = &cluster.node[1];
	raise.level = next;
	command.op_case = PXE__COMMAND__OP_LEVEL_RAISE;
	command.level_raise = &raise;
	assert_int_equal(
		cluster_do(&cluster, &cluster.node[0], &command, &result), REPLICA_APPLIED);
	cluster_wait(&cluster, is_unfit, old, "the old program to give up");
	assert_non_null(strstr(old->alarm, "install"));
	assert_int_equal(model_state_level(replica_model(old->replica)), STATE_LEVEL_MIN);
	cluster_turn_for(&cluster, 300);
	assert_int_equal(old->unfit, 1);
	node_stop(old);
	old->level_max = next;
	cluster_restart(&cluster, 1);
	cluster_wait(&cluster, all_are_raised, &next, "it to go on where it stopped");
	cluster_wait_equal(&cluster);
	cluster_close(&cluster);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(raised_after_a_day_and_not_before),
		cmocka_unit_test(who_does_not_know_it_or_is_down_holds_it_up),
		cmocka_unit_test(who_has_just_begun_holds_it_up),
		cmocka_unit_test(
			who_meets_it_in_the_log_stops_there_and_goes_on_with_a_newer_program),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
