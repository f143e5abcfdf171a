/* What is asked of whom when a blob comes from several sources, and that its bytes are written in
 * order whatever they do. */
#include "node/files/images/fetch/pieces.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define BEGIN 1000
#define END   (BEGIN + 10 * PIECES_BYTES + 5)

static int setup(void **state)
{
	*state = malloc(PIECES_MEMORY);
	return *state == NULL;
}

static int teardown(void **state)
{
	free(*state);
	return 0;
}

static struct pieces_range ask(struct pieces *pieces, uint64_t now_ms)
{
	struct pieces_range range = {0};

	assert_true(pieces_next(pieces, now_ms, &range));
	pieces_ask(pieces, &range, now_ms);
	return range;
}

static void expect_range(struct pieces_range range, uint64_t from, uint64_t to)
{
	assert_int_equal(range.from, from);
	assert_int_equal(range.to, to);
}

static void test_each_is_asked_for_the_next_piece_until_memory_is_full(void **state)
{
	struct pieces pieces;
	struct pieces_range none;

	pieces_init(&pieces, BEGIN, END, *state);
	for (uint64_t i = 0; i < PIECES_MAX; i++) {
		expect_range(
			ask(&pieces, 1), BEGIN + i * PIECES_BYTES, BEGIN + (i + 1) * PIECES_BYTES);
	}
	assert_false(pieces_next(&pieces, 1, &none));
	pieces_wrote(&pieces, PIECES_BYTES, 2);
	expect_range(ask(&pieces, 2), BEGIN + PIECES_MEMORY, BEGIN + PIECES_MEMORY + PIECES_BYTES);
	assert_false(pieces_next(&pieces, 2, &none));
	/* One that never brings anything is late, though nobody knows yet how long a piece takes. */
	expect_range(ask(&pieces, 10000), BEGIN + PIECES_BYTES, BEGIN + 2 * PIECES_BYTES);
}

static void test_what_one_did_not_bring_is_asked_of_another(void **state)
{
	struct pieces pieces;
	struct pieces_range first, second;
	uint8_t data[100] = {0};
	size_t next;

	pieces_init(&pieces, BEGIN, END, *state);
	first = ask(&pieces, 1);
	second = ask(&pieces, 1);
	assert_int_equal(pieces_take(&pieces, second.from, data, 100, &next), 100);
	assert_int_equal(pieces_take(&pieces, first.from, data, 100, &next), 0);
	assert_int_equal(next, 100);
	pieces_wrote(&pieces, 100, 2);
	pieces_end(&pieces, &second, 5, false);
	expect_range(ask(&pieces, 3), second.from + 100, second.to);
	pieces_end(&pieces, &first, 5, false);
	expect_range(ask(&pieces, 3), first.from + 100, first.to);
}

static void test_a_late_first_piece_is_asked_of_a_second_one(void **state)
{
	struct pieces pieces;
	struct pieces_range range[PIECES_MAX], none;

	pieces_init(&pieces, BEGIN, END, *state);
	for (size_t i = 0; i < PIECES_MAX; i++)
		range[i] = ask(&pieces, 1000);
	for (size_t i = 1; i < PIECES_MAX; i++) {
		uint8_t *data = calloc(1, PIECES_BYTES);
		size_t next;
		assert_int_equal(pieces_take(&pieces, range[i].from, data, PIECES_BYTES, &next),
			PIECES_BYTES);
		pieces_end(&pieces, &range[i], 200, true);
		free(data);
	}
	pieces_wrote(&pieces, 7, 1100);
	assert_false(pieces_next(&pieces, 1400, &none));
	expect_range(ask(&pieces, 2000), BEGIN + 7, BEGIN + PIECES_BYTES);
	assert_false(pieces_next(&pieces, 9000, &none)); /* nor of a third */
	/* When that one fails, another is asked; when the first does as well, it is open to all. */
	pieces_end(&pieces, &(struct pieces_range){BEGIN + 7, BEGIN + PIECES_BYTES}, 1, false);
	expect_range(ask(&pieces, 9000), BEGIN + 7, BEGIN + PIECES_BYTES);
}

/* ---- sources that do anything */

struct world {
	struct pieces pieces;
	uint32_t seed;
	uint64_t now_ms, written;
	struct asked {
		bool active;
		struct pieces_range range;
		uint64_t at;
	} asked[4];
};

static uint32_t chance(struct world *w, uint32_t below)
{
	w->seed = w->seed * 1664525 + 1013904223;
	return (uint32_t)(((uint64_t)w->seed * below) >> 32);
}

static uint8_t byte_at(uint64_t at)
{
	return (uint8_t)((at * UINT64_C(0x9e3779b97f4a7c15)) >> 40);
}

static void write_out(struct world *w, const uint8_t *data, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		if (data[i] != byte_at(w->written + i))
			fail_msg("byte %llu is wrong", (unsigned long long)(w->written + i));
	w->written += bytes;
	pieces_wrote(&w->pieces, bytes, w->now_ms);
	assert_int_equal(w->pieces.written, w->written);
}

static void deliver(struct world *w, struct asked *asked, size_t bytes)
{
	static uint8_t data[1 << 20];
	size_t at = 0, used, next;
	const uint8_t *waiting;

	for (size_t i = 0; i < bytes; i++)
		data[i] = byte_at(asked->at + i);
	while (at < bytes) {
		used = pieces_take(&w->pieces, asked->at, data + at, bytes - at, &next);
		if (used == 0)
			write_out(w, data + at, used = next);
		at += used;
		asked->at += used;
		while ((waiting = pieces_waiting(&w->pieces, &next)) != NULL)
			write_out(w, waiting, next);
	}
}

static void step(struct world *w, struct asked *asked)
{
	uint64_t left = asked->range.to - asked->at;
	uint32_t bytes = 1 + chance(w, 1 << 20);

	w->now_ms += chance(w, 50);
	if (!asked->active) {
		asked->active = pieces_next(&w->pieces, w->now_ms, &asked->range);
		if (asked->active)
			pieces_ask(&w->pieces, &asked->range, w->now_ms);
		asked->at = asked->range.from;
		return;
	}
	if (left > 0 && chance(w, 20) > 0) {
		deliver(w, asked, bytes < left ? bytes : (size_t)left);
		return;
	}
	pieces_end(&w->pieces, &asked->range, 1 + chance(w, 100), left == 0);
	asked->active = false;
}

static void test_whatever_sources_do_each_byte_is_written_once_in_order(void **state)
{
	for (uint32_t seed = 0; seed < 12; seed++) {
		struct world w = {.seed = seed, .written = BEGIN};
		uint64_t end = END - chance(&w, 2) * 5 - chance(&w, 3) * PIECES_BYTES;
		pieces_init(&w.pieces, BEGIN, end, *state);
		for (unsigned i = 0; w.written < end; i++) {
			assert_true(i < 100000);
			/* The first is slow. */
			step(&w, &w.asked[chance(&w, 10) == 0 ? 0 : 1 + chance(&w, 3)]);
		}
		for (size_t i = 0; i < 4; i++)
			if (w.asked[i].active)
				pieces_end(&w.pieces, &w.asked[i].range, 1, false);
		assert_false(pieces_next(&w.pieces, w.now_ms, &w.asked[0].range));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_is_asked_for_the_next_piece_until_memory_is_full),
		cmocka_unit_test(test_what_one_did_not_bring_is_asked_of_another),
		cmocka_unit_test(test_a_late_first_piece_is_asked_of_a_second_one),
		cmocka_unit_test(test_whatever_sources_do_each_byte_is_written_once_in_order),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
