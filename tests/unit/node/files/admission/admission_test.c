/* Who starts, waits or moves. The flows have no sockets, so they last until they are closed. */
#include "node/files/admission/admission.h"

#include "node/files/admission/admission_limit.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NOW_MS 1000000
#define BYTES  UINT64_C(100000000)
#define PEER   7

static struct admission *node_with(struct admission_cluster cluster)
{
	struct admission *admission = admission_new();

	admission_tick(admission, &cluster, NOW_MS);
	return admission;
}

static struct admission_request machine(unsigned number)
{
	return (struct admission_request){.key = number,
		.ip = 0x0a000000 + number,
		.network_ip = 0x0a000000 + (number & ~0xffu),
		.prefix_len = 24,
		.bytes = BYTES,
		.host = "",
		.peers = {PEER}};
}

static enum admission_verdict ask(struct admission *admission, struct admission_request request)
{
	return admission_ask(admission, &request, NOW_MS).verdict;
}

static void count(void *wakes)
{
	++*(unsigned *)wakes;
}

static void hold(struct admission *admission, struct admission_request request, unsigned *wakes)
{
	assert_int_equal(ask(admission, request), ADMISSION_WAIT);
	admission_hold(admission, request.key, count, wakes, NOW_MS);
}

static void download(struct admission *admission, unsigned number, uint64_t bytes)
{
	struct admission_flow *flow = NULL;

	admission_flow_begin(admission, &flow, -1, machine(number).ip, bytes);
	admission_flow_sent(admission, flow, NOW_MS);
	admission_flow_close(admission, flow);
}

static void a_slot_lasts_for_all_files_and_then_passes_on_in_order(void **state)
{
	struct admission *admission = node_with((struct admission_cluster){.fixed_slots = 1});
	struct admission_request senior = machine(3), agent = machine(4);
	unsigned wakes[3] = {0};

	(void)state;
	senior.waited_ms = UINT64_MAX;
	agent.has_begun = true;
	agent.waited_ms = 1;
	assert_int_equal(ask(admission, machine(1)), ADMISSION_START);
	assert_int_equal(ask(admission, machine(1)), ADMISSION_START); /* as TFTP clients do */
	hold(admission, machine(2), &wakes[2]);
	hold(admission, senior, &wakes[1]);
	hold(admission, agent, &wakes[0]);
	download(admission, 1, BYTES / 10);
	assert_memory_equal(wakes, ((unsigned[]){0, 0, 0}), sizeof wakes);
	download(admission, 1, BYTES - BYTES / 10);
	assert_memory_equal(wakes, ((unsigned[]){1, 0, 0}), sizeof wakes);
	assert_int_equal(ask(admission, machine(5)), ADMISSION_WAIT);
	admission_release(admission, agent.key, &wakes[0]); /* it has hung up */
	assert_memory_equal(wakes, ((unsigned[]){1, 1, 0}), sizeof wakes);
	assert_int_equal(ask(admission, senior), ADMISSION_START);
	admission_free(admission);
}

static void machines_that_vanish_leave_nothing_behind(void **state)
{
	const struct admission_cluster cluster = {.fixed_slots = 1};
	struct admission *admission = node_with(cluster);
	unsigned wakes = 0;

	(void)state;
	assert_int_equal(ask(admission, machine(1)), ADMISSION_START);
	hold(admission, machine(2), &wakes);
	for (unsigned ms = 0; ms < 10000; ms += 250)
		admission_tick(admission, &cluster, NOW_MS + ms);
	assert_int_equal(wakes, 1);
	assert_int_equal(admission_get_load(admission).backlog_bytes, 0);
	assert_int_equal(ask(admission, machine(3)), ADMISSION_START);
	admission_free(admission);
}

static void a_full_node_shares_its_queue_with_an_idle_one(void **state)
{
	struct admission *admission =
		node_with((struct admission_cluster){.peers = {{.id = PEER}}});
	unsigned verdicts[3] = {0};

	(void)state;
	for (unsigned i = 1; i <= 100; i++)
		verdicts[ask(admission, machine(i))]++;
	assert_int_equal(verdicts[ADMISSION_START], ADMISSION_LIMIT_FIRST);
	assert_in_range(verdicts[ADMISSION_MOVE], 47, 50);
	for (unsigned i = 101; i <= 120; i++) {
		struct admission_request request = machine(i);

		request.was_moved = i % 2 == 0;
		request.peers[0] = request.was_moved ? PEER : 0;
		assert_int_equal(ask(admission, request), ADMISSION_WAIT);
	}
	admission_free(admission);
}

static void light_load_starts_at_once_unless_its_requests_are_delayed(void **state)
{
	(void)state;
	for (unsigned is_delayed = 0; is_delayed < 2; is_delayed++) {
		struct admission *admission =
			node_with((struct admission_cluster){.fixed_slots = 0});
		struct admission_flow *flow = NULL;
		unsigned started = 1;

		admission_flow_begin(admission, &flow, -1, machine(200).ip, BYTES);
		for (unsigned i = 1; i <= 50; i++) {
			struct admission_request request = machine(i);

			request.round_trip_us = is_delayed ? 10000 : 200;
			started += ask(admission, request) == ADMISSION_START;
		}
		assert_int_equal(
			started, is_delayed ? ADMISSION_LIMIT_FIRST : ADMISSION_LIGHT_LOAD);
		admission_flow_close(admission, flow);
		admission_free(admission);
	}
}

static void a_burst_does_not_crowd_a_port_that_may_be_the_slowest(void **state)
{
	struct admission *admission =
		node_with((struct admission_cluster){.peers = {{.id = PEER}}});
	unsigned started = 0;

	(void)state;
	for (unsigned i = 1; i <= 50; i++) {
		struct admission_request request = machine(i);

		request.round_trip_us = 200;
		started += ask(admission, request) == ADMISSION_START;
	}
	assert_int_equal(started, ADMISSION_LIGHT_FIRST);
	admission_free(admission);
}

static void another_subnet_does_not_wait_behind_a_slow_one(void **state)
{
	struct admission *admission = node_with((struct admission_cluster){.fixed_slots = 0});

	(void)state;
	for (unsigned i = 1; i <= 50; i++)
		(void)ask(admission, machine(i));
	assert_int_equal(ask(admission, machine(0x101)), ADMISSION_START);
	assert_int_equal(ask(admission, machine(0x102)), ADMISSION_WAIT);
	admission_free(admission);
}

static void clients_that_cannot_wait_starve_no_machine(void **state)
{
	struct admission *admission = node_with((struct admission_cluster){.fixed_slots = 0});
	struct admission_flow *flows[50] = {NULL};

	(void)state;
	for (unsigned i = 0; i < 50; i++)
		admission_flow_begin(admission, &flows[i], -1, machine(100 + i).ip, BYTES);
	assert_int_equal(ask(admission, machine(1)), ADMISSION_START);
	for (unsigned i = 0; i < 50; i++)
		admission_flow_close(admission, flows[i]);
	assert_int_equal(admission_get_load(admission).downloads, 0);
	admission_free(admission);
}

static void a_tool_that_reads_scripts_does_not_wait_but_machines_behind_nat_do(void **state)
{
	struct admission *admission = node_with((struct admission_cluster){.fixed_slots = 2});
	struct admission_request request = machine(2);
	struct admission_flow *flow = NULL;

	(void)state;
	admission_flow_begin(admission, &flow, -1, machine(1).ip, BYTES);
	for (; request.key < 100; request.key++)
		assert_int_equal(ask(admission, request), ADMISSION_START);
	admission_flow_close(admission, flow);
	flow = NULL;
	admission_flow_begin(admission, &flow, -1, request.ip, BYTES);
	assert_int_equal(ask(admission, request), ADMISSION_START);
	request.key++;
	assert_int_equal(ask(admission, request), ADMISSION_WAIT);
	admission_flow_close(admission, flow);
	admission_free(admission);
}

static void a_thousand_flows_take_turns_in_being_measured(void **state)
{
	const struct admission_cluster cluster = {.fixed_slots = 0};
	struct admission *admission = node_with(cluster);
	struct admission_flow *flows[1000] = {NULL};

	(void)state;
	for (unsigned i = 0; i < 1000; i++) {
		admission_flow_begin(admission, &flows[i], -1, machine(i).ip, BYTES);
		admission_flow_sent(admission, flows[i], NOW_MS);
	}
	admission_tick(admission, &cluster, NOW_MS + 250);
	assert_int_equal(admission_get_load(admission).downloads, 750);
	for (unsigned ms = 500; ms <= 2000; ms += 250)
		admission_tick(admission, &cluster, NOW_MS + ms);
	assert_int_equal(admission_get_load(admission).downloads, 0);
	for (unsigned i = 0; i < 1000; i++)
		admission_flow_close(admission, flows[i]);
	admission_free(admission);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_slot_lasts_for_all_files_and_then_passes_on_in_order),
		cmocka_unit_test(machines_that_vanish_leave_nothing_behind),
		cmocka_unit_test(a_full_node_shares_its_queue_with_an_idle_one),
		cmocka_unit_test(light_load_starts_at_once_unless_its_requests_are_delayed),
		cmocka_unit_test(a_burst_does_not_crowd_a_port_that_may_be_the_slowest),
		cmocka_unit_test(another_subnet_does_not_wait_behind_a_slow_one),
		cmocka_unit_test(clients_that_cannot_wait_starve_no_machine),
		cmocka_unit_test(
			a_tool_that_reads_scripts_does_not_wait_but_machines_behind_nat_do),
		cmocka_unit_test(a_thousand_flows_take_turns_in_being_measured),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
