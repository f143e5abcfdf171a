/* When a node has a service address: each step of one node. */
#include "node/failover/service_ip/hold.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* ---- one node ---- */

struct node {
	struct hold hold;
	struct hold_input input;
	struct hold_effect effects[HOLD_EFFECTS_MAX];
	size_t count;
};

static void set_place(struct node *node, unsigned slot, uint64_t serial, bool mine)
{
	struct hold_place *place = &node->input.place[slot];
	*place = (struct hold_place){
		.ip = {10, 0, 0, 10}, .ip_bytes = 4, .serial = serial, .mine = mine};
	place->ip[3] = (uint8_t)(10 + slot);
}

static int setup(void **state)
{
	struct node *node = calloc(1, sizeof *node);
	assert_non_null(node);
	node->hold = (struct hold){0};
	node->input.now_ms = 100000;
	node->input.self = 2;
	node->input.fresh_age_ms = 60;
	node->input.may_hold = true;
	*state = node;
	return 0;
}

static int teardown(void **state)
{
	free(*state);
	return 0;
}

/* One step after `ms`; ADD and REMOVE succeed at once. */
static void step(struct node *node, unsigned ms)
{
	node->input.now_ms += ms;
	node->count = hold_step(&node->hold, &node->input, node->effects);
	for (size_t i = 0; i < node->count; i++) {
		struct hold_effect *effect = &node->effects[i];
		if (effect->op == HOLD_ADD || effect->op == HOLD_REMOVE)
			assert_false(hold_on_done(&node->hold, effect, 0, node->input.now_ms));
	}
}

static unsigned count_of(const struct node *node, enum hold_op op)
{
	unsigned count = 0;
	for (size_t i = 0; i < node->count; i++)
		count += node->effects[i].op == op;
	return count;
}

/* Steps of 50 ms until `op` comes; returns after how many ms. */
static unsigned steps_until(struct node *node, enum hold_op op, unsigned max_ms)
{
	for (unsigned ms = 0; ms <= max_ms; ms += 50) {
		step(node, ms == 0 ? 0 : 50);
		if (count_of(node, op) > 0)
			return ms;
	}
	fail_msg("it did not come within %u ms", max_ms);
	return 0;
}

static void hold_one(struct node *node)
{
	set_place(node, 0, 7, true);
	node->input.place[0].clear = true;
	steps_until(node, HOLD_ADD, 1000);
}

static void it_waits_for_the_kernels_of_others(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	assert_true(steps_until(node, HOLD_PROBE, 5000) >= HOLD_WAIT_MS);
	assert_int_equal(hold_slots(&node->hold), 0);
	steps_until(node, HOLD_ADD, 1000);
	assert_int_equal(hold_slots(&node->hold), 1);
	step(node, 50);
	assert_int_equal(count_of(node, HOLD_ANNOUNCE), 1);
	assert_int_equal(count_of(node, HOLD_TAKEN), 1);
	assert_int_equal(node->effects[0].serial, 7);
}

static void it_takes_at_once_what_all_are_clear_of(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	node->input.place[0].clear = true;
	assert_int_equal(steps_until(node, HOLD_PROBE, 5000), 0);
	assert_true(steps_until(node, HOLD_ADD, 1000) <= 300);
}

static void it_does_not_wait_for_what_it_had_alone(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	node->input.place[0].taken = true;
	assert_true(steps_until(node, HOLD_ADD, 1000) <= 300);
	step(node, 50);
	assert_int_equal(count_of(node, HOLD_TAKEN), 0);
}

static void it_takes_nothing_on_old_news(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	node->input.place[0].clear = true;
	node->input.fresh_age_ms = HOLD_FRESH_MS + 1;
	for (unsigned ms = 0; ms < HOLD_BEHIND_MS; ms += 50) {
		step(node, 50);
		assert_int_equal(node->count, 0);
	}
	node->input.fresh_age_ms = 10;
	steps_until(node, HOLD_ADD, 1000);
}

static void it_asks_again_while_a_member_answers(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	node->input.place[0].clear = true;
	uint8_t ip[4] = {10, 0, 0, 10};
	for (unsigned i = 0; i < 40; i++) {
		step(node, 50);
		assert_int_equal(count_of(node, HOLD_ADD) + count_of(node, HOLD_CONFLICT), 0);
		if (count_of(node, HOLD_PROBE) > 0)
			hold_on_arp(&node->hold, ip, 4, HOLD_FROM_NODE, node->input.now_ms);
	}
	steps_until(node, HOLD_ADD, 1000);
}

static void a_stranger_is_told_once_and_not_fought(void **state)
{
	struct node *node = *state;
	unsigned conflicts = 0, probes = 0;
	set_place(node, 0, 7, true);
	node->input.place[0].clear = true;
	uint8_t ip[4] = {10, 0, 0, 10};
	for (unsigned i = 0; i < 200; i++) {
		step(node, 50);
		assert_int_equal(count_of(node, HOLD_ADD), 0);
		conflicts += count_of(node, HOLD_CONFLICT);
		probes += count_of(node, HOLD_PROBE);
		if (count_of(node, HOLD_PROBE) > 0)
			hold_on_arp(&node->hold, ip, 4, HOLD_FROM_FOREIGN_HOST, node->input.now_ms);
	}
	assert_int_equal(conflicts, 1);
	assert_in_range(probes, 5, 15); /* in 10 s */
	steps_until(node, HOLD_ADD, 2000);
	/* One that comes later is told, too, and the address stays. */
	hold_on_arp(&node->hold, ip, 4, HOLD_FROM_FOREIGN_HOST, node->input.now_ms);
	step(node, 50);
	assert_int_equal(count_of(node, HOLD_CONFLICT), 1);
	assert_int_equal(count_of(node, HOLD_REMOVE), 0);
	/* Not again while it goes on; but one that comes much later is news. */
	for (unsigned i = 0; i < 5; i++) {
		step(node, 1000);
		hold_on_arp(&node->hold, ip, 4, HOLD_FROM_FOREIGN_HOST, node->input.now_ms);
		step(node, 50);
		assert_int_equal(count_of(node, HOLD_CONFLICT), 0);
	}
	for (unsigned i = 0; i < HOLD_CALM_MS / 100 + 2; i++)
		step(node, 100);
	hold_on_arp(&node->hold, ip, 4, HOLD_FROM_FOREIGN_HOST, node->input.now_ms);
	step(node, 50);
	assert_int_equal(count_of(node, HOLD_CONFLICT), 1);
}

static void an_answer_is_of_one_address_alone(void **state)
{
	struct node *node = *state;
	uint8_t ip[4] = {10, 0, 0, 11};
	for (unsigned i = 0; i < 2; i++) {
		set_place(node, i, 7, true);
		node->input.place[i].clear = true;
	}
	for (unsigned i = 0; i < 20; i++) {
		step(node, 50);
		hold_on_arp(&node->hold, ip, 4, HOLD_FROM_FOREIGN_HOST, node->input.now_ms);
	}
	assert_int_equal(hold_slots(&node->hold), 1);
}

/* ---- without quorum ---- */

static const uint8_t first_ip[4] = {10, 0, 0, 10};

static void hear(struct node *node, uint32_t rank, bool holding)
{
	hold_on_probe(
		&node->hold, first_ip, 4, (struct hold_claim){rank, holding}, node->input.now_ms);
}

/* Steps through `ms`; returns how often `op` came. */
static unsigned run_for(struct node *node, unsigned ms, enum hold_op op)
{
	unsigned count = 0;
	for (unsigned i = 0; i < ms / 50; i++) {
		step(node, 50);
		count += count_of(node, op);
	}
	return count;
}

static struct hold_claim claim_of(const struct node *node)
{
	for (size_t i = 0; i < node->count; i++)
		if (node->effects[i].op == HOLD_PROBE)
			return node->effects[i].claim;
	fail_msg("no probe was sent");
	return (struct hold_claim){0};
}

/* The address is placed on another node, and this one has no quorum. */
static void lose_quorum(struct node *node)
{
	set_place(node, 0, 7, false);
	node->input.place[0].taken = true;
	node->input.fresh_age_ms = UINT64_MAX;
}

static void stand_in(struct node *node)
{
	lose_quorum(node);
	steps_until(node, HOLD_ADD, HOLD_BEHIND_MS + 300);
}

static void without_quorum_it_keeps_the_address_and_says_so(void **state)
{
	struct node *node = *state;
	hold_one(node);
	assert_int_equal(run_for(node, 5000, HOLD_PROBE), 0);
	node->input.fresh_age_ms = HOLD_FRESH_MS + 1;
	assert_int_equal(run_for(node, 60000, HOLD_REMOVE), 0);
	assert_int_equal(run_for(node, 1000, HOLD_ADD), 1000 / HOLD_RENEW_MS);
	steps_until(node, HOLD_PROBE, HOLD_RENEW_MS);
	assert_int_equal(claim_of(node).rank, HOLD_RANK_PLACED + 2);
	assert_true(claim_of(node).holding);
	node->input.fresh_age_ms = 10;
	assert_int_equal(run_for(node, 10000, HOLD_REMOVE), 0);
	assert_int_equal(run_for(node, 1000, HOLD_PROBE), 0);
}

static void an_isolated_node_takes_only_what_is_not_answered(void **state)
{
	struct node *node = *state;
	unsigned probes = 0;
	lose_quorum(node);
	assert_int_equal(steps_until(node, HOLD_PROBE, 5000), HOLD_BEHIND_MS);
	assert_int_equal(claim_of(node).rank, HOLD_RANK_OTHER + 2);
	assert_false(claim_of(node).holding);
	for (unsigned i = 0; i < 200; i++) {
		if (count_of(node, HOLD_PROBE) > 0)
			hold_on_arp(&node->hold, first_ip, 4, HOLD_FROM_FOREIGN_HOST,
				node->input.now_ms);
		step(node, 50);
		probes += count_of(node, HOLD_PROBE);
		assert_int_equal(count_of(node, HOLD_ADD) + count_of(node, HOLD_CONFLICT), 0);
	}
	assert_in_range(probes, 15, 20); /* in 10 s */
	steps_until(node, HOLD_ADD, 1000);
	steps_until(node, HOLD_ANNOUNCE, 50);
	node->input.place[0].taken = false;
	assert_int_equal(run_for(node, 2000, HOLD_TAKEN), 0);
}

static void it_yields_to_an_entitled_node_and_leaves_it_time(void **state)
{
	struct node *node = *state;
	stand_in(node);
	hear(node, HOLD_RANK_ENTITLED, false);
	step(node, 0);
	assert_int_equal(hold_slots(&node->hold), 0);
	assert_true(steps_until(node, HOLD_ADD, 5000) >= HOLD_WAIT_MS);
	assert_int_equal(run_for(node, 5000, HOLD_REMOVE), 0);
}

static void of_two_isolated_holders_the_better_rank_stays(void **state)
{
	struct node *node = *state;
	stand_in(node);
	hear(node, HOLD_RANK_PLACED + 3, false); /* a candidate does not displace a holder */
	hear(node, HOLD_RANK_OTHER + 3, true);
	assert_int_equal(run_for(node, 3000, HOLD_REMOVE), 0);
	hear(node, HOLD_RANK_OTHER + 1, true);
	step(node, 0);
	assert_int_equal(hold_slots(&node->hold), 0);
	assert_true(claim_of(node).holding); /* so that the winner announces the address */
}

static void of_two_isolated_candidates_the_better_rank_goes_first(void **state)
{
	struct node *node = *state;
	lose_quorum(node);
	for (unsigned i = 0; i < 100; i++) {
		hear(node, HOLD_RANK_OTHER + 1, false);
		step(node, 50);
	}
	assert_int_equal(hold_slots(&node->hold), 0);
	for (unsigned i = 0; i < 20; i++) {
		hear(node, HOLD_RANK_OTHER + 3, false);
		step(node, 50);
	}
	assert_int_equal(hold_slots(&node->hold), 1);
}

static void an_entitled_holder_answers_a_rival(void **state)
{
	struct node *node = *state;
	hold_one(node);
	assert_int_equal(run_for(node, 5000, HOLD_ANNOUNCE), HOLD_ANNOUNCES);
	hear(node, HOLD_RANK_PLACED + 1, false);
	assert_int_equal(run_for(node, 1000, HOLD_PROBE), 1); /* it confirms that it holds */
	hear(node, HOLD_RANK_PLACED + 1, true);
	step(node, 50);
	assert_int_equal(claim_of(node).rank, HOLD_RANK_ENTITLED);
	assert_int_equal(count_of(node, HOLD_ANNOUNCE), 1);
	assert_int_equal(run_for(node, 5000, HOLD_ANNOUNCE), HOLD_ANNOUNCES - 1);
	assert_int_equal(hold_slots(&node->hold), 1);
}

static void old_probes_do_not_justify_taking_an_address(void **state)
{
	struct node *node = *state;
	lose_quorum(node);
	steps_until(node, HOLD_PROBE, 5000);
	assert_int_equal(run_for(node, 100, HOLD_PROBE), HOLD_PROBES - 1);
	step(node, 1000); /* the process was stopped */
	assert_int_equal(count_of(node, HOLD_ADD), 0);
	steps_until(node, HOLD_ADD, 300);
	step(node, 1000); /* and again, for as long as the kernel keeps an address */
	assert_int_equal(count_of(node, HOLD_ADD), 0);
	assert_int_equal(hold_slots(&node->hold), 0);
}

static void a_stand_in_serves_until_the_placed_node_does(void **state)
{
	struct node *node = *state;
	stand_in(node);
	node->input.fresh_age_ms = 10;
	set_place(node, 0, 8, false);
	assert_int_equal(run_for(node, HOLD_WAIT_MS, HOLD_REMOVE), 0);
	node->input.place[0].served = true;
	steps_until(node, HOLD_REMOVE, 0);
}

static void a_stand_in_does_not_stay_for_ever(void **state)
{
	struct node *node = *state;
	stand_in(node);
	node->input.fresh_age_ms = 10;
	assert_int_equal(steps_until(node, HOLD_REMOVE, 10000), HOLD_HANDOVER_MS);
	assert_int_equal(run_for(node, 10000, HOLD_PROBE), 0);
}

static void a_stand_in_that_is_placed_keeps_the_address(void **state)
{
	struct node *node = *state;
	stand_in(node);
	node->input.fresh_age_ms = 10;
	set_place(node, 0, 8, true);
	steps_until(node, HOLD_TAKEN, HOLD_TOLD_MS);
	assert_int_equal(node->effects[node->count - 1].serial, 8);
	assert_int_equal(run_for(node, 10000, HOLD_REMOVE), 0);
}

/* ---- the kernel ---- */

/* The machine was suspended: now_ms went on, the clock by which the kernel drops addresses did not.
 */
static void an_address_counts_as_held_until_it_was_removed(void **state)
{
	struct node *node = *state;
	hold_one(node);
	node->input.place[0].taken = true;
	node->input.now_ms += 60000;
	assert_int_equal(hold_slots(&node->hold), 1);
	node->input.fresh_age_ms = 60000;
	step(node, 50);
	assert_int_equal(count_of(node, HOLD_REMOVE), 1);
	assert_int_equal(hold_slots(&node->hold), 0);
	node->input.fresh_age_ms = 10;
	steps_until(node, HOLD_PROBE, 0); /* another node may have taken it meanwhile */
	steps_until(node, HOLD_ADD, 300);
	node->input.now_ms += 60000;
	set_place(node, 0, 8, false);
	assert_int_equal(hold_slots(&node->hold), 1);
	step(node, 50);
	assert_int_equal(count_of(node, HOLD_REMOVE), 1);
	assert_int_equal(hold_slots(&node->hold), 0);
}

/* The step's ADD, which the kernel refuses. Returns whether a REMOVE is asked for. */
static bool refuse(struct node *node, unsigned ms)
{
	node->input.now_ms += ms;
	node->count = hold_step(&node->hold, &node->input, node->effects);
	assert_int_equal(count_of(node, HOLD_ADD), 1);
	assert_int_equal(node->effects[0].op, HOLD_ADD);
	return hold_on_done(&node->hold, &node->effects[0], -105, node->input.now_ms);
}

static void a_renewal_that_is_refused_is_tried_again_while_the_kernel_has_it(void **state)
{
	struct node *node = *state;
	hold_one(node);
	assert_false(refuse(node, HOLD_RENEW_MS));
	assert_int_equal(hold_slots(&node->hold), 1);
	assert_false(refuse(node, HOLD_RENEW_MS));
	assert_int_equal(steps_until(node, HOLD_ADD, 1000), HOLD_RENEW_MS);
	step(node, 50);
	assert_int_equal(hold_slots(&node->hold), 1);
}

static void one_that_the_kernel_has_dropped_is_not_told_to_be_here(void **state)
{
	struct node *node = *state;
	hold_one(node);
	for (unsigned tries = 0; !refuse(node, HOLD_RENEW_MS); tries++)
		assert_true(tries < 10);
	node->input.now_ms += HOLD_TOLD_MS;
	for (unsigned probes = 0; probes <= HOLD_PROBES; probes++) {
		node->count = hold_step(&node->hold, &node->input, node->effects);
		assert_int_equal(count_of(node, probes < HOLD_PROBES ? HOLD_PROBE : HOLD_ADD), 1);
		assert_int_equal(count_of(node, HOLD_TAKEN), 0);
		node->input.now_ms += HOLD_PROBE_MS;
	}
}

static void an_address_that_is_refused_is_removed_and_tried_again(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	node->input.place[0].clear = true;
	for (unsigned i = 0; i < HOLD_PROBES; i++)
		assert_int_equal(steps_until(node, HOLD_PROBE, HOLD_PROBE_MS) % 50, 0);
	assert_true(refuse(node, HOLD_PROBE_MS));
	assert_int_equal(hold_slots(&node->hold), 1); /* it may be there all the same */
	struct hold_effect remove = node->effects[0];
	remove.op = HOLD_REMOVE;
	hold_on_done(&node->hold, &remove, 0, node->input.now_ms);
	assert_int_equal(hold_slots(&node->hold), 0);
	assert_int_equal(steps_until(node, HOLD_ADD, 1000), HOLD_RENEW_MS);
	assert_int_equal(hold_slots(&node->hold), 1);
}

static void one_that_could_renew_nothing_for_long_is_behind(void **state)
{
	struct node *node = *state;
	step(node, 50);
	node->input.fresh_age_ms = HOLD_FRESH_MS + 1;
	step(node, 50);
	uint64_t from_ms = node->input.now_ms;
	assert_false(hold_is_behind(&node->hold, from_ms + HOLD_BEHIND_MS - 1));
	assert_true(hold_is_behind(&node->hold, from_ms + HOLD_BEHIND_MS));
	step(node, HOLD_BEHIND_MS);
	assert_true(hold_is_behind(&node->hold, node->input.now_ms));
	node->input.fresh_age_ms = HOLD_FRESH_MS;
	step(node, 50);
	assert_false(hold_is_behind(&node->hold, node->input.now_ms + HOLD_BEHIND_MS));
}

/* One that is renewed later than another keeps that other one for longer. */
static void all_are_renewed_together(void **state)
{
	struct node *node = *state;
	hold_one(node);
	for (unsigned i = 0; i < 3; i++)
		step(node, 50);
	set_place(node, 1, 8, true);
	node->input.place[1].clear = true;
	while (node->hold.slot[1].state != HOLD_HELD)
		step(node, 50);
	for (unsigned i = 0; i < 40; i++) {
		step(node, 50);
		unsigned adds = count_of(node, HOLD_ADD);
		assert_true(i < 10 || adds == 0 || adds == 2);
	}
}

static void a_renewal_that_came_too_late_is_taken_back(void **state)
{
	struct node *node = *state;
	hold_one(node);
	node->input.now_ms += HOLD_RENEW_MS;
	size_t count = hold_step(&node->hold, &node->input, node->effects);
	assert_true(count > 0 && node->effects[0].op == HOLD_ADD);
	/* The process stood still before the call. */
	uint64_t after_ms = node->input.now_ms + HOLD_FRESH_MS + HOLD_CLOCK_MS;
	assert_true(hold_on_done(&node->hold, &node->effects[0], 0, after_ms));
	struct hold_effect remove = node->effects[0];
	remove.op = HOLD_REMOVE;
	assert_int_equal(hold_slots(&node->hold), 1);
	hold_on_done(&node->hold, &remove, 0, after_ms);
	assert_int_equal(hold_slots(&node->hold), 0);
}

static void an_add_that_was_decided_too_long_ago_is_left_out(void **state)
{
	struct node *node = *state;
	hold_one(node);
	node->input.now_ms += HOLD_RENEW_MS;
	size_t count = hold_step(&node->hold, &node->input, node->effects);
	assert_true(count > 0 && node->effects[0].op == HOLD_ADD);
	const struct hold_effect *add = &node->effects[0];
	uint64_t last_ms =
		node->input.now_ms - node->input.fresh_age_ms + HOLD_FRESH_MS + HOLD_CLOCK_MS;
	assert_true(hold_is_in_time(&node->hold, add, node->input.now_ms));
	assert_true(hold_is_in_time(&node->hold, add, last_ms));
	assert_false(hold_is_in_time(&node->hold, add, last_ms + 1));
	struct hold_effect other = *add;
	other.ip[3]++; /* the slot has another address by now */
	assert_false(hold_is_in_time(&node->hold, &other, node->input.now_ms));
	/* Left out, it is decided on anew, while the address is there and when it is gone. */
	node->input.now_ms = last_ms;
	assert_int_equal(steps_until(node, HOLD_ADD, HOLD_RENEW_MS), 0);
	node->input.now_ms += 1000 * HOLD_LIFETIME_S + HOLD_LATE_MS;
	count = hold_step(&node->hold, &node->input, node->effects);
	assert_true(count > 0 && node->effects[0].op == HOLD_ADD);
	assert_int_equal(steps_until(node, HOLD_ADD, 0), 0);
}

static void what_is_placed_elsewhere_goes_at_once(void **state)
{
	struct node *node = *state;
	hold_one(node);
	set_place(node, 0, 8, false);
	step(node, 10);
	assert_int_equal(count_of(node, HOLD_REMOVE), 1);
	assert_int_equal(hold_slots(&node->hold), 0);
	step(node, 10);
	assert_int_equal(node->count, 0);
}

static void it_holds_nothing_when_it_may_not(void **state)
{
	struct node *node = *state;
	hold_one(node);
	node->input.may_hold = false;
	step(node, 10);
	assert_int_equal(count_of(node, HOLD_REMOVE), 1);
	for (unsigned i = 0; i < 100; i++) {
		step(node, 50);
		assert_int_equal(node->count, 0);
	}
}

static void placed_elsewhere_and_back_is_a_new_placement(void **state)
{
	struct node *node = *state;
	hold_one(node);
	node->input.place[0].taken = true;
	step(node, 50);
	set_place(node, 0, 9, true);
	step(node, 10);
	assert_int_equal(count_of(node, HOLD_REMOVE), 1);
	assert_true(steps_until(node, HOLD_ADD, 5000) >= HOLD_WAIT_MS);
}

static void a_removal_that_fails_is_tried_again_and_not_denied(void **state)
{
	struct node *node = *state;
	hold_one(node);
	set_place(node, 0, 8, false);
	for (unsigned i = 0; i < 5; i++) {
		node->input.now_ms += 50;
		size_t count = hold_step(&node->hold, &node->input, node->effects);
		assert_int_equal(count, 1);
		assert_int_equal(node->effects[0].op, HOLD_REMOVE);
		hold_on_done(&node->hold, &node->effects[0], -5, node->input.now_ms);
		assert_int_equal(hold_slots(&node->hold), 1);
	}
}

static void what_an_earlier_life_left_is_removed(void **state)
{
	struct node *node = *state;
	uint8_t ip[4] = {10, 0, 0, 10};
	hold_on_found(&node->hold, 0, ip, 4);
	assert_int_equal(hold_slots(&node->hold), 1);
	set_place(node, 0, 8, false);
	step(node, 10);
	assert_int_equal(count_of(node, HOLD_REMOVE), 1);
	assert_int_equal(hold_slots(&node->hold), 0);
}

static void a_slot_with_another_address_first_loses_the_old_one(void **state)
{
	struct node *node = *state;
	hold_one(node);
	set_place(node, 0, 9, true);
	node->input.place[0].ip[3] = 99;
	node->input.place[0].clear = true;
	step(node, 10);
	assert_int_equal(node->count, 1);
	assert_int_equal(node->effects[0].op, HOLD_REMOVE);
	assert_int_equal(node->effects[0].ip[3], 10);
	steps_until(node, HOLD_ADD, 1000);
	assert_int_equal(node->effects[0].ip[3], 99);
}

static void a_member_that_claims_it_is_answered(void **state)
{
	struct node *node = *state;
	uint8_t ip[4] = {10, 0, 0, 10};
	hold_one(node);
	for (unsigned i = 0; i < 100; i++)
		step(node, 50);
	assert_int_equal(count_of(node, HOLD_ANNOUNCE), 0);
	hold_on_arp(&node->hold, ip, 4, HOLD_FROM_NODE, node->input.now_ms);
	step(node, 50);
	assert_int_equal(count_of(node, HOLD_ANNOUNCE), 1);
	hold_on_arp(&node->hold, ip, 4, HOLD_FROM_NODE, node->input.now_ms);
	step(node, 50);
	assert_int_equal(count_of(node, HOLD_ANNOUNCE), 0); /* once a second at most */
}

/* Each probe gets a reply from `sender`. Returns whether the address is added within `ms`. */
static bool adds_despite(struct node *node, enum hold_sender sender, unsigned ms)
{
	for (unsigned i = 0; i < ms / 50; i++) {
		step(node, 50);
		if (count_of(node, HOLD_ADD) > 0)
			return true;
		if (count_of(node, HOLD_PROBE) > 0)
			hold_on_arp(&node->hold, first_ip, 4, sender, node->input.now_ms);
	}
	return false;
}

static void a_cached_reply_does_not_delay_the_assigned_node(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	assert_true(adds_despite(node, HOLD_FROM_NODE, HOLD_WAIT_MS + 250));
	assert_int_equal(run_for(node, 60000, HOLD_ANNOUNCE), HOLD_ANNOUNCES + HOLD_INSISTS);
}

static void a_reply_from_an_unknown_mac_address_is_never_ignored(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	assert_false(adds_despite(node, HOLD_FROM_UNKNOWN, 10000));
}

static void an_isolated_node_ignores_replies_that_no_holder_confirms(void **state)
{
	struct node *node = *state;
	lose_quorum(node);
	for (unsigned i = 0; i < 10; i++) {
		hear(node, HOLD_RANK_PLACED + 1, true);
		assert_false(adds_despite(node, HOLD_FROM_NODE, 1000));
	}
	assert_true(adds_despite(node, HOLD_FROM_NODE, 2000));
}

static void a_pair_waits_only_for_a_holder_that_probes(void **state)
{
	struct node *node = *state;
	node->input.is_pair = true;
	lose_quorum(node);
	for (unsigned i = 0; i < 20; i++) {
		hear(node, HOLD_RANK_PLACED + 1, true);
		assert_false(adds_despite(node, HOLD_FROM_NODE, HOLD_RENEW_MS));
	}
}

static void a_cached_reply_does_not_delay_the_survivor_of_a_pair(void **state)
{
	struct node *node = *state;
	node->input.is_pair = true;
	set_place(node, 0, 7, false);
	step(node, 0);
	node->input.fresh_age_ms = UINT64_MAX;
	assert_true(adds_despite(node, HOLD_FROM_NODE, HOLD_BEHIND_MS + 250));
}

static void nothing_is_taken_on_a_silent_link(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	node->input.silent_ms = UINT64_MAX;
	assert_int_equal(run_for(node, 10000, HOLD_ADD), 0);
	lose_quorum(node);
	node->input.silent_ms = HOLD_BEHIND_MS;
	assert_int_equal(run_for(node, 10000, HOLD_ADD), 0);
	node->input.silent_ms = 0;
	steps_until(node, HOLD_ADD, 300);
}

static void the_leader_gets_time_to_assign_an_address_to_its_stand_in(void **state)
{
	struct node *node = *state;
	set_place(node, 0, 7, true);
	node->input.place[0].taken = node->input.place[0].stood_in = true;
	assert_true(steps_until(node, HOLD_PROBE, 5000) >= HOLD_WAIT_MS);
}

static void a_node_that_hears_nothing_releases_its_address_until_a_frame_arrives(void **state)
{
	struct node *node = *state;
	hold_one(node);
	node->input.place[0].taken = true;
	node->input.fresh_age_ms = UINT64_MAX;
	for (unsigned ms = 0; ms < 10000; ms += 50) {
		node->input.silent_ms = HOLD_FRESH_MS + ms;
		step(node, 50);
		assert_int_equal(hold_slots(&node->hold), ms < HOLD_BEHIND_MS);
	}
	node->input.silent_ms = 0;
	steps_until(node, HOLD_ADD, 300);
	for (; node->input.silent_ms < 10000; node->input.silent_ms += 50) {
		step(node, 50);
		assert_int_equal(hold_slots(&node->hold), 1);
	}
}

static void an_isolated_node_that_takes_three_addresses_sends_few_arp_packets(void **state)
{
	struct node *node = *state;
	unsigned sent[20] = {0}, replies = 0; /* in the steps of the last second */
	node->input.fresh_age_ms = UINT64_MAX;
	for (unsigned i = 0; i < 3; i++)
		set_place(node, i, 7, false);
	for (unsigned at = 0; at < 400; at++) {
		unsigned sum = 0;
		step(node, 50);
		sent[at % 20] = count_of(node, HOLD_ANNOUNCE);
		for (size_t i = 0; i < node->count; i++) {
			const struct hold_effect *effect = &node->effects[i];
			sent[at % 20] += effect->op == HOLD_PROBE && !effect->is_claim_only;
			replies += effect->is_reply;
		}
		for (unsigned i = 0; i < 20; i++)
			sum += sent[i];
		assert_in_range(sum, at < 300 ? 0 : 3, at < 300 ? 8 : 3);
	}
	assert_int_equal(replies, 3 * HOLD_ANNOUNCES / 2);
}

static void an_isolated_node_spreads_the_arp_probes_of_eight_addresses(void **state)
{
	struct node *node = *state;
	unsigned last_ms[8] = {0};
	node->input.fresh_age_ms = UINT64_MAX;
	for (unsigned i = 0; i < 8; i++)
		set_place(node, i, 7, false);
	for (unsigned ms = 0; ms < 20000; ms += 50) {
		unsigned sent = 0;
		step(node, 50);
		for (size_t i = 0; i < node->count; i++) {
			if (node->effects[i].op == HOLD_PROBE && !node->effects[i].is_claim_only) {
				last_ms[node->effects[i].slot] = ms;
				sent++;
			}
		}
		if (ms < 10000)
			continue;
		assert_in_range(sent, 0, 2);
		for (unsigned i = 0; i < 8; i++)
			assert_in_range(ms - last_ms[i], 0, 1000);
	}
}

#define HOLD_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		HOLD_TEST(it_waits_for_the_kernels_of_others),
		HOLD_TEST(it_takes_at_once_what_all_are_clear_of),
		HOLD_TEST(it_does_not_wait_for_what_it_had_alone),
		HOLD_TEST(it_takes_nothing_on_old_news),
		HOLD_TEST(a_cached_reply_does_not_delay_the_assigned_node),
		HOLD_TEST(a_reply_from_an_unknown_mac_address_is_never_ignored),
		HOLD_TEST(an_isolated_node_ignores_replies_that_no_holder_confirms),
		HOLD_TEST(a_pair_waits_only_for_a_holder_that_probes),
		HOLD_TEST(a_cached_reply_does_not_delay_the_survivor_of_a_pair),
		HOLD_TEST(nothing_is_taken_on_a_silent_link),
		HOLD_TEST(a_node_that_hears_nothing_releases_its_address_until_a_frame_arrives),
		HOLD_TEST(an_isolated_node_that_takes_three_addresses_sends_few_arp_packets),
		HOLD_TEST(an_isolated_node_spreads_the_arp_probes_of_eight_addresses),
		HOLD_TEST(the_leader_gets_time_to_assign_an_address_to_its_stand_in),
		HOLD_TEST(it_asks_again_while_a_member_answers),
		HOLD_TEST(a_stranger_is_told_once_and_not_fought),
		HOLD_TEST(an_answer_is_of_one_address_alone),
		HOLD_TEST(without_quorum_it_keeps_the_address_and_says_so),
		HOLD_TEST(an_isolated_node_takes_only_what_is_not_answered),
		HOLD_TEST(it_yields_to_an_entitled_node_and_leaves_it_time),
		HOLD_TEST(of_two_isolated_holders_the_better_rank_stays),
		HOLD_TEST(of_two_isolated_candidates_the_better_rank_goes_first),
		HOLD_TEST(an_entitled_holder_answers_a_rival),
		HOLD_TEST(old_probes_do_not_justify_taking_an_address),
		HOLD_TEST(a_stand_in_serves_until_the_placed_node_does),
		HOLD_TEST(a_stand_in_does_not_stay_for_ever),
		HOLD_TEST(a_stand_in_that_is_placed_keeps_the_address),
		HOLD_TEST(an_address_counts_as_held_until_it_was_removed),
		HOLD_TEST(a_renewal_that_is_refused_is_tried_again_while_the_kernel_has_it),
		HOLD_TEST(one_that_the_kernel_has_dropped_is_not_told_to_be_here),
		HOLD_TEST(an_address_that_is_refused_is_removed_and_tried_again),
		HOLD_TEST(one_that_could_renew_nothing_for_long_is_behind),
		HOLD_TEST(all_are_renewed_together),
		HOLD_TEST(a_renewal_that_came_too_late_is_taken_back),
		HOLD_TEST(an_add_that_was_decided_too_long_ago_is_left_out),
		HOLD_TEST(what_is_placed_elsewhere_goes_at_once),
		HOLD_TEST(it_holds_nothing_when_it_may_not),
		HOLD_TEST(placed_elsewhere_and_back_is_a_new_placement),
		HOLD_TEST(a_removal_that_fails_is_tried_again_and_not_denied),
		HOLD_TEST(what_an_earlier_life_left_is_removed),
		HOLD_TEST(a_slot_with_another_address_first_loses_the_old_one),
		HOLD_TEST(a_member_that_claims_it_is_answered),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
