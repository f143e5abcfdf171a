/* What waits to be removed from DNS outlasts the process, as text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/outbound/dns/dns_memory.h"

#define IP    0x0a140201u
#define NOW_S 1000

static void removed_names_come_back_as_removed(void **state)
{
	struct dns_plan plan;
	char *text;
	(void)state;

	dns_plan_init(&plan);
	dns_plan_set(&plan, IP, "n1.lab.example", 1, 60, NOW_S);
	dns_plan_set(&plan, IP + 1, "n2.lab.example", 1, 60, NOW_S);
	text = dns_memory_text(&plan);
	assert_string_equal(text, "");
	free(text);
	dns_plan_drop(&plan, IP, NOW_S);
	text = dns_memory_text(&plan);
	assert_non_null(strstr(text, "n1.lab.example\n"));
	assert_non_null(strstr(text, "10.20.2.1\n"));
	assert_null(strstr(text, "n2"));
	dns_plan_fini(&plan);

	dns_plan_init(&plan);
	dns_memory_read(&plan, text, NOW_S);
	free(text);
	assert_int_equal(plan.gone, 2);
	assert_non_null(dns_plan_next(&plan, NOW_S));
	dns_plan_fini(&plan);
}

static void removals_keep_their_family(void **state)
{
	const ipaddr ip = IP6(0x20010db800200000, 5);
	struct dns_plan plan;
	(void)state;

	dns_plan_init(&plan);
	dns_plan_set(&plan, ip, "n1.lab.example", 1, 60, NOW_S);
	dns_plan_drop(&plan, ip, NOW_S);
	char *text = dns_memory_text(&plan);
	assert_string_equal(text,
		"n1.lab.example AAAA\n2001:db8:20::5\n"
		"n1.lab.example AAAA = 2001:db8:20::5 \n2001:db8:20::5 = n1.lab.example \n");
	dns_plan_fini(&plan);

	dns_plan_init(&plan);
	dns_memory_read(&plan, text, NOW_S);
	free(text);
	assert_int_equal(plan.gone, 2);
	assert_non_null(dns_plan_name(&plan, "n1.lab.example", true));
	assert_non_null(dns_plan_address(&plan, ip));
	dns_plan_fini(&plan);
}

static void what_makes_no_sense_is_left_out(void **state)
{
	char text[] =
		"n1.lab.example\nno name!\n\n10.20.2.1\n10.20.2.300.\nx.\n"
		"n1.lab.example = , x 2001:db8::1 10.20.2.1,10.20.2.2 \n10.20.2.1 = a..b\n = \n";
	struct dns_plan plan;
	(void)state;

	dns_plan_init(&plan);
	dns_memory_read(&plan, text, NOW_S);
	assert_int_equal(plan.gone, 2);
	assert_string_equal(dns_plan_name(&plan, "n1.lab.example", false)->entry.history,
		"10.20.2.1,10.20.2.2 ");
	assert_null(dns_plan_address(&plan, IP)->entry.history);
	dns_plan_fini(&plan);
}

static void wait_in_worker(uv_work_t *work)
{
	uv_sem_wait(work->data);
}

/* The name server changes while the file is being written. */
static void what_is_being_written_is_remembered(void **state)
{
	char directory[] = "/tmp/dns-memory-XXXXXX", path[100];
	struct dns_memory *memory;
	struct dns_plan plan;
	uv_work_t work;
	uv_loop_t loop;
	uv_sem_t go;
	(void)state;

	assert_int_equal(setenv("UV_THREADPOOL_SIZE", "1", 1), 0);
	assert_non_null(mkdtemp(directory));
	assert_int_equal(uv_loop_init(&loop) + uv_sem_init(&go, 0), 0);
	work.data = &go;
	assert_int_equal(uv_queue_work(&loop, &work, wait_in_worker, NULL), 0);
	memory = dns_memory_new(&loop, directory);
	dns_plan_init(&plan);
	dns_memory_read(&plan, (char[]){"n1.lab.example\n"}, NOW_S);
	for (uint64_t now_ms = 100000; now_ms < 200000; now_ms += 20000)
		dns_memory_tick(memory, &plan, now_ms);
	dns_plan_fini(&plan);
	dns_plan_init(&plan);
	dns_memory_recall(memory, &plan, NOW_S);
	assert_int_equal(plan.gone, 1);
	uv_sem_post(&go);
	assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
	dns_memory_free(memory, &plan);
	dns_plan_fini(&plan);
	assert_int_equal(uv_loop_close(&loop), 0);
	uv_sem_destroy(&go);
	snprintf(path, sizeof path, "%s/dns-gone", directory);
	assert_int_equal(unlink(path) + rmdir(directory), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(removed_names_come_back_as_removed),
		cmocka_unit_test(what_is_being_written_is_remembered),
		cmocka_unit_test(what_makes_no_sense_is_left_out),
		cmocka_unit_test(removals_keep_their_family),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
