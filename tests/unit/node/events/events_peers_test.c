/* The exchange of events between two nodes: batches, and gaps that the receiver must notice. */
#include "node/events/events.h"
#include "node/events/events_peers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define SENDER_ID 7

struct rig {
	uv_loop_t loop;
	struct events *sending, *receiving;
	struct events_peers *sender, *receiver;
	bool is_cut;
	size_t batches, sent, arrived, acks;
};

static uint64_t now_ms(void *ctx)
{
	(void)ctx;
	return 1000;
}

static void broadcast(void *ctx, const Pxe__Event *event)
{
	const struct rig *rig = ctx;

	events_peers_add(rig->sender, event);
}

static void carry(void *ctx, const Pxe__Events *batch, size_t count)
{
	struct rig *rig = ctx;

	rig->batches++;
	rig->sent += count;
	if (!rig->is_cut)
		events_peers_on_batch(rig->receiver, SENDER_ID, batch);
}

static void discard(void *ctx, const Pxe__Events *batch, size_t count)
{
	(void)ctx, (void)batch, (void)count;
}

static void on_event(void *ctx, const Pxe__Event *event)
{
	struct rig *rig = ctx;

	assert_string_equal(event->node, "pxe1");
	rig->arrived++;
	rig->acks += event->kind == PXE__EVENT_KIND__EVENT_DHCP_ACK;
}

static void post(struct rig *rig, size_t count)
{
	const struct event event = {.kind = PXE__EVENT_KIND__EVENT_DHCP_DISCOVER};

	for (size_t i = 0; i < count; i++)
		events_post(rig->sending, &event);
}

static void run_until_sent(struct rig *rig, size_t total)
{
	while (rig->sent < total)
		uv_run(&rig->loop, UV_RUN_ONCE);
}

static void run_until_next_batch(struct rig *rig)
{
	for (size_t before = rig->batches; rig->batches == before;)
		uv_run(&rig->loop, UV_RUN_ONCE);
}

/* One event has arrived; what came before the first message counts as one gap. */
static int setup(void **state)
{
	struct rig *rig = calloc(1, sizeof *rig);
	struct events_config config = {.loop = &rig->loop,
		.node = "pxe1",
		.ctx = rig,
		.now_ms = now_ms,
		.broadcast = broadcast};

	assert_int_equal(uv_loop_init(&rig->loop), 0);
	rig->sending = events_open(&config);
	rig->receiving = events_open(&config);
	rig->sender = events_peers_open(
		&(struct events_peers_config){&rig->loop, rig->sending, rig, carry, on_event});
	rig->receiver = events_peers_open(
		&(struct events_peers_config){&rig->loop, rig->receiving, rig, discard, on_event});
	post(rig, 1);
	run_until_sent(rig, 1);
	assert_int_equal(events_gaps(rig->receiving), 1);
	*state = rig;
	return 0;
}

static int teardown(void **state)
{
	struct rig *rig = *state;

	events_peers_close(rig->sender);
	events_peers_close(rig->receiver);
	events_close(rig->sending);
	events_close(rig->receiving);
	uv_run(&rig->loop, UV_RUN_DEFAULT);
	assert_int_equal(uv_loop_close(&rig->loop), 0);
	free(rig);
	return 0;
}

static void a_full_queue_arrives_whole_in_few_messages(void **state)
{
	struct rig *rig = *state;

	post(rig, EVENTS_QUEUED_MAX);
	run_until_sent(rig, 1 + EVENTS_QUEUED_MAX);
	assert_int_equal(rig->arrived, 1 + EVENTS_QUEUED_MAX);
	assert_in_range(rig->batches, 2, EVENTS_QUEUED_MAX / 100);
	assert_int_equal(events_gaps(rig->receiving), 1);
	assert_int_equal(events_peers_missed(rig->receiver), 0);
}

static void every_ack_arrives_and_omitted_details_are_no_gap(void **state)
{
	struct rig *rig = *state;
	struct event posted = {.stage = PXE__BOOT_STAGE__STAGE_SYSTEM};

	for (size_t i = 0; i < 2 * 5000; i++) {
		posted.kind = i % 2 == 0 ? PXE__EVENT_KIND__EVENT_DHCP_REQUEST
					 : PXE__EVENT_KIND__EVENT_DHCP_ACK;
		events_post(rig->sending, &posted);
	}
	while (rig->acks < 5000)
		uv_run(&rig->loop, UV_RUN_ONCE);
	assert_in_range(rig->arrived, 1 + 5000 + 200, 2 * 5000);
	assert_int_equal(events_peers_omitted(rig->sender), 1 + 2 * 5000 - rig->arrived);
	assert_int_equal(events_gaps(rig->receiving), 1);
	assert_int_equal(events_peers_missed(rig->receiver), 0);
}

static void a_lost_message_is_noticed_although_no_event_follows(void **state)
{
	struct rig *rig = *state;

	rig->is_cut = true;
	post(rig, 3);
	run_until_sent(rig, 4);
	rig->is_cut = false;
	run_until_next_batch(rig);
	assert_int_equal(events_gaps(rig->receiving), 2);
	assert_int_equal(events_peers_missed(rig->receiver), 3);
}

static void events_that_the_queue_drops_are_a_gap_on_both_nodes(void **state)
{
	struct rig *rig = *state;

	post(rig, EVENTS_QUEUED_MAX + 5);
	run_until_sent(rig, 1 + EVENTS_QUEUED_MAX);
	post(rig, 1);
	run_until_sent(rig, 2 + EVENTS_QUEUED_MAX);
	assert_int_equal(events_dropped(rig->sending), 5);
	assert_int_equal(events_gaps(rig->sending), 1);
	assert_int_equal(events_gaps(rig->receiving), 2);
	assert_int_equal(events_peers_missed(rig->receiver), 5);
}

static void a_node_that_skips_events_or_restarts_is_noticed(void **state)
{
	static const struct {
		uint64_t newest, gaps, missed;
	} steps[] = {{1, 1, 0}, {8, 2, 7}, {8, 2, 7}, {0, 3, 7}, {0, 3, 7}};
	struct rig *rig = *state;
	Pxe__Events batch = PXE__EVENTS__INIT;

	for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
		batch.newest = steps[i].newest;
		events_peers_on_batch(rig->receiver, SENDER_ID, &batch);
		assert_int_equal(events_gaps(rig->receiving), steps[i].gaps);
		assert_int_equal(events_peers_missed(rig->receiver), steps[i].missed);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_full_queue_arrives_whole_in_few_messages),
		TEST(every_ack_arrives_and_omitted_details_are_no_gap),
		TEST(a_lost_message_is_noticed_although_no_event_follows),
		TEST(events_that_the_queue_drops_are_a_gap_on_both_nodes),
		TEST(a_node_that_skips_events_or_restarts_is_noticed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
