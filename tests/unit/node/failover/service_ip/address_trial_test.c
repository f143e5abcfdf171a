/* When a node tries whether its network carries another hardware address than its own. */
#include "node/failover/service_ip/address_trial.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct address_trial_input at(uint64_t now_ms)
{
	return (struct address_trial_input){
		.now_ms = now_ms, .has_link = true, .can_ask = true, .all_live = true};
}

static void an_answer_ends_it_until_the_next_one(void **state)
{
	(void)state;
	struct address_trial trial = {0};
	struct address_trial_input input = at(1000);
	assert_true(address_trial_step(&trial, &input));
	input = at(1050);
	assert_false(address_trial_step(&trial, &input));
	assert_false(trial.is_known);
	input.heard = true;
	assert_false(address_trial_step(&trial, &input));
	assert_true(trial.is_known && trial.passed);
	input = at(1050 + ADDRESS_TRIAL_REST_MS - 1);
	assert_false(address_trial_step(&trial, &input));
	input = at(1050 + ADDRESS_TRIAL_REST_MS);
	assert_true(address_trial_step(&trial, &input));
	assert_true(trial.passed); /* until it turns out otherwise */
}

/* Asks until it gives up; when that was. */
static uint64_t ask_in_vain(struct address_trial *trial, uint64_t now_ms)
{
	unsigned asked = 0;
	for (;; now_ms += 50) {
		struct address_trial_input input = at(now_ms);
		unsigned before = trial->asks;
		asked += address_trial_step(trial, &input);
		if (before == ADDRESS_TRIAL_ASKS && trial->asks == 0)
			break;
	}
	assert_int_equal(asked, ADDRESS_TRIAL_ASKS);
	return now_ms;
}

static void silence_is_an_answer_too_and_may_change(void **state)
{
	(void)state;
	struct address_trial trial = {0};
	uint64_t now_ms = ask_in_vain(&trial, 1000);
	assert_true(trial.is_known && !trial.passed);
	struct address_trial_input input = at(now_ms + ADDRESS_TRIAL_REST_MS);
	assert_true(address_trial_step(&trial, &input));
	input.now_ms += 1;
	input.heard = true;
	assert_false(address_trial_step(&trial, &input));
	assert_true(trial.passed);
	(void)ask_in_vain(&trial, input.now_ms + ADDRESS_TRIAL_REST_MS);
	assert_true(trial.is_known && !trial.passed);
}

static void the_first_time_each_node_has_its_turn_while_all_live(void **state)
{
	(void)state;
	struct address_trial trial = {0};
	struct address_trial_input input = at(1000);
	input.turn = 2;
	assert_false(address_trial_step(&trial, &input));
	input.now_ms = 1000 + 2 * ADDRESS_TRIAL_TURN_MS - 1;
	assert_false(address_trial_step(&trial, &input));
	input.now_ms += 1;
	input.all_live = false; /* the one before has gone over it? */
	assert_false(address_trial_step(&trial, &input));
	input.now_ms += 100000;
	assert_false(address_trial_step(&trial, &input));
	input.all_live = true;
	assert_false(address_trial_step(&trial, &input));
	input.now_ms += 2 * ADDRESS_TRIAL_TURN_MS;
	assert_true(address_trial_step(&trial, &input));
	input.now_ms += 1;
	input.heard = true;
	assert_false(address_trial_step(&trial, &input));
	/* What has passed once may be tried again while others are down. */
	input.now_ms += ADDRESS_TRIAL_REST_MS;
	input.heard = input.all_live = false;
	assert_true(address_trial_step(&trial, &input));
}

/* A trial begins, and the link is gone before an answer; when that was. */
static uint64_t lose_link(struct address_trial *trial, uint64_t now_ms)
{
	struct address_trial_input input = at(now_ms);
	assert_true(address_trial_step(trial, &input));
	input.now_ms += 50;
	input.has_link = false;
	assert_false(address_trial_step(trial, &input));
	assert_true(trial->is_known && !trial->passed);
	return input.now_ms;
}

static void a_port_that_is_closed_over_it_twice_is_not_asked_again(void **state)
{
	(void)state;
	struct address_trial trial = {0};
	uint64_t again_ms = lose_link(&trial, 1000) + ADDRESS_TRIAL_LOSS_MS;
	struct address_trial_input input = at(again_ms - 1);
	assert_false(address_trial_step(&trial, &input));
	input = at(again_ms);
	input.all_live = false; /* another one may have lost its link over it just now */
	assert_false(address_trial_step(&trial, &input));
	input = at(lose_link(&trial, again_ms + 1) + 100 * ADDRESS_TRIAL_LOSS_MS);
	assert_false(address_trial_step(&trial, &input));
}

static void a_link_that_was_lost_by_chance_counts_no_more_once_it_passed(void **state)
{
	(void)state;
	struct address_trial trial = {0};
	struct address_trial_input input = at(lose_link(&trial, 1000) + ADDRESS_TRIAL_LOSS_MS);
	assert_true(address_trial_step(&trial, &input));
	input.heard = true;
	assert_false(address_trial_step(&trial, &input));
	assert_true(trial.passed);
	assert_int_equal(trial.losses, 0);
	/* Where it has passed before, it was a cable. */
	input = at(input.now_ms + ADDRESS_TRIAL_REST_MS);
	assert_true(address_trial_step(&trial, &input));
	input.has_link = false;
	assert_false(address_trial_step(&trial, &input));
	assert_true(trial.passed);
	assert_int_equal(trial.losses, 0);
}

static void with_nobody_to_ask_what_was_known_stands(void **state)
{
	(void)state;
	struct address_trial trial = {.is_known = true, .passed = true};
	struct address_trial_input input = at(1000);
	input.can_ask = input.all_live = false;
	assert_false(address_trial_step(&trial, &input));
	input.can_ask = true;
	assert_true(address_trial_step(&trial, &input));
	input.now_ms += ADDRESS_TRIAL_ASK_MS;
	input.can_ask = false; /* it died just then */
	assert_false(address_trial_step(&trial, &input));
	assert_true(trial.passed && trial.asks == 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_answer_ends_it_until_the_next_one),
		cmocka_unit_test(silence_is_an_answer_too_and_may_change),
		cmocka_unit_test(the_first_time_each_node_has_its_turn_while_all_live),
		cmocka_unit_test(a_port_that_is_closed_over_it_twice_is_not_asked_again),
		cmocka_unit_test(a_link_that_was_lost_by_chance_counts_no_more_once_it_passed),
		cmocka_unit_test(with_nobody_to_ask_what_was_known_stands),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
