/* A program that is run: what it prints, how it ends, and that the loop does not wait for it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/outbound/power/program.h"

#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>

static const char *const environment[] = {"PATH=/usr/bin:/bin", "WORD=secret", NULL};

struct seen {
	int calls, exit_code;
	char text[PROGRAM_TEXT_BYTES];
};

static void on_done(void *ctx, int exit_code, const char *text)
{
	struct seen *seen = ctx;

	seen->calls++;
	seen->exit_code = exit_code;
	strcpy(seen->text, text);
}

static struct seen run(const char *script, unsigned time_ms)
{
	const char *const args[] = {"sh", "-c", script, NULL};
	struct seen seen = {0};
	uv_loop_t loop;

	uv_loop_init(&loop);
	assert_non_null(program_run(&loop, args, environment, time_ms, on_done, &seen));
	assert_int_equal(seen.calls, 0);
	uv_run(&loop, UV_RUN_DEFAULT);
	assert_int_equal(uv_loop_close(&loop), 0);
	assert_int_equal(seen.calls, 1);
	return seen;
}

static void its_words_and_its_end_are_told(void **state)
{
	struct seen seen = run("echo $WORD; exit 3", 60000);

	(void)state;
	assert_string_equal(seen.text, "secret\n");
	assert_int_equal(seen.exit_code, 3);
	assert_string_equal(run("echo wrong >&2", 60000).text, "wrong\n");
	seen = run("yes | head -c 100000; echo end", 60000);
	assert_int_equal(seen.exit_code, 0);
	assert_int_equal(strlen(seen.text), PROGRAM_TEXT_BYTES - 1);
}

static void one_that_is_not_there_is_told(void **state)
{
	const char *const args[] = {"no-such-program", NULL};
	struct seen seen = {0};
	uv_loop_t loop;

	(void)state;
	uv_loop_init(&loop);
	assert_non_null(program_run(&loop, args, environment, 60000, on_done, &seen));
	assert_int_equal(seen.calls, 0);
	uv_run(&loop, UV_RUN_DEFAULT);
	assert_int_equal(uv_loop_close(&loop), 0);
	assert_int_equal(seen.exit_code, PROGRAM_MISSING);
}

static void who_does_not_end_is_ended(void **state)
{
	struct seen seen = run("exec sleep 1000", 50);

	(void)state;
	assert_int_equal(seen.exit_code, -1);
	assert_string_equal(seen.text, "no response in time");
}

static void find_process(uv_handle_t *handle, void *ret_is_running)
{
	if (handle->type == UV_PROCESS)
		*(bool *)ret_is_running = uv_is_active(handle) != 0;
}

static void expire_timer(uv_handle_t *handle, void *unused)
{
	(void)unused;
	if (handle->type == UV_TIMER) {
		uv_timer_set_repeat((uv_timer_t *)handle, 1);
		assert_int_equal(uv_timer_again((uv_timer_t *)handle), 0);
	}
}

/* The program has exited, and its child keeps the output open. The time limit is made to expire
 * after the exit, however slow the machine is. */
static void what_it_started_is_not_waited_for(void **state)
{
	const char *const args[] = {"sh", "-c", "sleep 1000 & echo $!", NULL};
	struct seen seen = {0};
	uv_loop_t loop;
	int other;

	(void)state;
	uv_loop_init(&loop);
	assert_non_null(program_run(&loop, args, environment, 600000, on_done, &seen));
	for (bool is_running = true; is_running; uv_walk(&loop, find_process, &is_running))
		uv_run(&loop, UV_RUN_ONCE);
	uv_walk(&loop, expire_timer, NULL);
	uv_run(&loop, UV_RUN_DEFAULT);
	assert_int_equal(uv_loop_close(&loop), 0);
	assert_int_equal(seen.calls, 1);
	other = (int)strtol(seen.text, NULL, 10);
	assert_int_equal(seen.exit_code, 0);
	assert_true(other > 1);
	assert_int_equal(kill(other, SIGKILL), 0);
}

static void nobody_is_told_of_one_that_was_stopped(void **state)
{
	const char *const args[] = {"sleep", "1000", NULL};
	struct seen seen = {0};
	uv_loop_t loop;

	(void)state;
	uv_loop_init(&loop);
	program_stop(program_run(&loop, args, environment, 60000, on_done, &seen));
	uv_run(&loop, UV_RUN_DEFAULT);
	assert_int_equal(uv_loop_close(&loop), 0);
	assert_int_equal(seen.calls, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(its_words_and_its_end_are_told),
		cmocka_unit_test(one_that_is_not_there_is_told),
		cmocka_unit_test(who_does_not_end_is_ended),
		cmocka_unit_test(what_it_started_is_not_waited_for),
		cmocka_unit_test(nobody_is_told_of_one_that_was_stopped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
