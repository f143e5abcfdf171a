/* Copies of a node on a simulated segment that loses, delays, repeats and reflects frames. */
#include "node/failover/clone/clone.h"

#include "proto/base/hash.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define STEP_MS    10
#define FRAMES_MAX 4096

static struct {
	uint64_t now_ms, draws;
	uint8_t frame[FRAMES_MAX][NODE_FRAME_BYTES]; /* all that were ever sent */
	size_t count;
} segment;

static uint64_t draw(void)
{
	segment.draws++;
	return hash_mixed(&segment.draws, sizeof segment.draws, 0);
}

static struct clone start(bool has_recorded_card, uint64_t incarnation)
{
	return (struct clone){.key = {1},
		.own = {.has_recorded_card = has_recorded_card,
			.incarnation = incarnation,
			.mac = {2, 0, 0, 0, 0, (uint8_t)incarnation}}};
}

static bool deliver(struct clone *copy, size_t frame)
{
	return clone_receive(copy, segment.frame[frame], NODE_FRAME_BYTES, segment.now_ms);
}

/* The sender receives its own frames too, as on a bond or with a second card. */
static void run(struct clone *copies, size_t count, uint64_t ms, unsigned loss_percent)
{
	for (uint64_t step = 0; step < ms / STEP_MS; step++) {
		segment.now_ms += STEP_MS;
		for (size_t from = 0; from < count; from++) {
			if (segment.now_ms < clone_due_ms(&copies[from]))
				continue;
			assert_true(segment.count < FRAMES_MAX);
			clone_send(&copies[from], draw(), segment.now_ms,
				segment.frame[segment.count++]);
			for (size_t to = 0; to < count; to++)
				if (draw() % 100 >= loss_percent)
					(void)deliver(&copies[to], segment.count - 1);
		}
	}
}

static int reset(void **state)
{
	(void)state;
	segment.count = 0;
	return 0;
}

static void a_starting_copy_is_fenced_at_once_and_each_names_the_other(void **state)
{
	struct clone copies[] = {start(true, 1), start(true, 2)};

	(void)state;
	run(copies, 1, 500, 0);
	run(copies, 2, 50, 0);
	assert_true(!copies[0].own.is_fenced && copies[1].own.is_fenced);
	assert_true(copies[0].other.is_fenced);
	assert_memory_equal(copies[0].other.mac, copies[1].own.mac, 6);
	assert_memory_equal(copies[1].other.mac, copies[0].own.mac, 6);
	segment.count = 0;
	run(copies, 2, 100000, 0);
	assert_int_equal(segment.count, 200);
	assert_true(clone_is_heard(&copies[0], CLONE_GONE_MS, segment.now_ms));
	run(copies, 1, CLONE_GONE_MS, 0);
	assert_false(clone_is_heard(&copies[0], CLONE_GONE_MS, segment.now_ms));
}

static void the_recorded_card_wins_against_an_earlier_start(void **state)
{
	struct clone copies[] = {start(false, 1), start(true, 2)};

	(void)state;
	run(copies, 2, 100, 0);
	assert_true(copies[0].own.is_fenced && !copies[1].own.is_fenced);
}

static void the_serving_copy_can_restart_beside_a_fenced_one(void **state)
{
	struct clone copies[] = {start(true, 1), start(true, 2)};

	(void)state;
	run(copies, 2, 100, 0);
	copies[0] = start(true, 3);
	run(copies, 2, 3000, 0);
	assert_true(!copies[0].own.is_fenced && copies[1].own.is_fenced);
}

static void one_copy_of_a_running_process_is_fenced(void **state)
{
	struct clone copies[2] = {start(true, 1)};

	(void)state;
	run(copies, 1, 3000, 0);
	copies[1] = copies[0];
	run(copies, 2, 3000, 0);
	assert_true(copies[0].own.is_fenced != copies[1].own.is_fenced);
}

static void replayed_and_reflected_frames_are_no_evidence(void **state)
{
	struct clone earlier[] = {start(true, 1), start(true, 2)}, node = start(false, 3);

	(void)state;
	run(earlier, 2, 5000, 0);
	for (unsigned i = 0; i < 3000; i++) {
		assert_false(deliver(&node, draw() % segment.count));
		run(&node, 1, STEP_MS, 0);
	}
	assert_true(node.other_ms == 0 && !node.own.is_fenced);
}

static void changed_frames_and_those_of_other_nodes_are_no_evidence(void **state)
{
	struct clone node = start(false, 2), other = start(true, 1), stranger;
	uint8_t body[NODE_FRAME_BYTES];

	(void)state;
	run(&node, 1, STEP_MS, 0);
	assert_false(deliver(&other, 0));
	stranger = other;
	stranger.key[0]++;
	clone_send(&stranger, draw(), segment.now_ms, body);
	assert_false(clone_receive(&node, body, sizeof body, segment.now_ms));
	clone_send(&other, draw(), segment.now_ms, body);
	for (size_t bit = 0; bit < 8 * sizeof body; bit++) {
		assert_false(clone_receive(&node, body, bit / 8, segment.now_ms));
		body[bit / 8] ^= (uint8_t)(1u << bit % 8);
		assert_false(clone_receive(&node, body, sizeof body, segment.now_ms));
		body[bit / 8] ^= (uint8_t)(1u << bit % 8);
	}
	assert_true(clone_receive(&node, body, sizeof body, segment.now_ms));
}

static void exactly_one_copy_remains_on_any_network(void **state)
{
	for (unsigned history = 0; history < 300; history++) {
		struct clone copies[4];
		const size_t count = 2 + draw() % 3;
		unsigned serving = 0;

		reset(state);
		for (size_t i = 0; i < count; i++)
			copies[i] = start(draw() % 2 == 0, draw() % 2);
		for (unsigned i = 0; i < 100; i++) {
			struct clone *copy = &copies[draw() % count];

			run(copies, count, STEP_MS, history % 101);
			(void)deliver(copy, draw() % segment.count);
			copy->own.has_recorded_card |= draw() % 20 == 0;
		}
		run(copies, count, 3000, 0);
		for (size_t i = 0; i < count; i++)
			serving += !copies[i].own.is_fenced;
		assert_int_equal(serving, 1);
	}
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_starting_copy_is_fenced_at_once_and_each_names_the_other),
		TEST(the_recorded_card_wins_against_an_earlier_start),
		TEST(the_serving_copy_can_restart_beside_a_fenced_one),
		TEST(one_copy_of_a_running_process_is_fenced),
		TEST(replayed_and_reflected_frames_are_no_evidence),
		TEST(changed_frames_and_those_of_other_nodes_are_no_evidence),
		TEST(exactly_one_copy_remains_on_any_network),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
