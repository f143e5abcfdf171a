/* Events: in order, from several threads, bounded, to watchers and other nodes. */
#include "node/events/events.h"
#include "node/events/events_downloads.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define PER_THREAD 200u

struct seen {
	unsigned watched, told, by_thread[4];
	uint64_t last_number;
	bool in_order;
};

static uint64_t now_ms(void *ctx)
{
	(void)ctx;
	return 1234567;
}

static void on_event(void *ctx, const Pxe__Event *event)
{
	struct seen *seen = ctx;
	unsigned thread = event->mac.len == 6 ? event->mac.data[0] : 0;

	seen->watched++;
	seen->in_order = seen->in_order && event->number > seen->last_number;
	if (thread < 4) { /* events of one thread keep their order */
		seen->in_order = seen->in_order && event->bytes == seen->by_thread[thread];
		seen->by_thread[thread]++;
	}
	seen->last_number = event->number;
	assert_int_equal(event->at_ms, 1234567);
	assert_string_equal(event->node, "pxe1");
}

static void on_told(void *ctx, const Pxe__Event *event)
{
	struct seen *seen = ctx;

	(void)event;
	seen->told++;
}

struct rig {
	uv_loop_t loop;
	struct seen seen;
	struct events *events;
};

static int setup(void **state)
{
	struct rig *r = calloc(1, sizeof *r);
	struct events_config config = {.loop = &r->loop,
		.node = "pxe1",
		.ctx = &r->seen,
		.now_ms = now_ms,
		.broadcast = on_told};

	r->seen.in_order = true;
	assert_int_equal(uv_loop_init(&r->loop), 0);
	r->events = events_open(&config);
	*state = r;
	return 0;
}

static int teardown(void **state)
{
	struct rig *r = *state;

	events_close(r->events);
	uv_run(&r->loop, UV_RUN_DEFAULT);
	assert_int_equal(uv_loop_close(&r->loop), 0);
	free(r);
	return 0;
}

static void post(struct events *events, Pxe__EventKind kind, uint8_t thread, uint64_t number)
{
	struct event event = {
		.kind = kind, .mac = {thread}, .mac_bytes = 6, .ip = 0x0a000001, .bytes = number};

	snprintf(event.host, sizeof event.host, "n%u", (unsigned)thread);
	events_post(events, &event);
}

struct poster {
	struct events *events;
	uint8_t thread;
};

static void *post_many(void *ctx)
{
	struct poster *poster = ctx;

	for (unsigned i = 0; i < PER_THREAD; i++)
		post(poster->events, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, poster->thread, i);
	return NULL;
}

static void test_threads_post_and_watchers_see_all_in_order(void **state)
{
	struct rig *r = *state;
	pthread_t threads[4];
	struct poster posters[4];
	uint64_t handle = events_watch(r->events, on_event, &r->seen);
	assert_true(handle != 0);
	for (uint8_t i = 0; i < 4; i++) {
		posters[i] = (struct poster){r->events, i};
		assert_int_equal(pthread_create(&threads[i], NULL, post_many, &posters[i]), 0);
	}
	while (r->seen.watched < 4 * PER_THREAD)
		uv_run(&r->loop, UV_RUN_NOWAIT);
	for (unsigned i = 0; i < 4; i++)
		pthread_join(threads[i], NULL);
	assert_true(r->seen.in_order);
	assert_int_equal(events_dropped(r->events), 0);
	events_unwatch(r->events, handle);
	post(r->events, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, 0, 0);
	uv_run(&r->loop, UV_RUN_NOWAIT);
	assert_int_equal(r->seen.watched, 4 * PER_THREAD);
}

static void test_a_full_queue_counts_what_it_drops(void **state)
{
	struct rig *r = *state;
	events_watch(r->events, on_event, &r->seen);
	for (unsigned i = 0; i < EVENTS_QUEUED_MAX + 500; i++)
		post(r->events, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, 1, i);
	while (r->seen.watched + events_dropped(r->events) < EVENTS_QUEUED_MAX + 500)
		uv_run(&r->loop, UV_RUN_NOWAIT);
	assert_true(r->seen.in_order); /* the oldest are kept */
	assert_int_equal(r->seen.watched, EVENTS_QUEUED_MAX);
	assert_int_equal(events_dropped(r->events), 500);
}

struct told {
	Pxe__EventKind kind[4];
	uint32_t took_ms[4];
	unsigned count;
};

static void on_transfer(void *ctx, const Pxe__Event *event)
{
	struct told *told = ctx;

	assert_true(told->count < 4);
	told->kind[told->count] = event->kind;
	told->took_ms[told->count++] = event->took_ms;
}

static void test_a_file_that_left_at_once_is_begun_and_done(void **state)
{
	struct rig *r = *state;
	const struct event done = {
		.kind = PXE__EVENT_KIND__EVENT_HTTP_DONE, .took_ms = 3, .at_once = true};
	struct told told = {.count = 0};
	events_watch(r->events, on_transfer, &told);
	for (unsigned i = 0; i < 2; i++)
		events_post(r->events, &done);
	while (told.count < 4)
		uv_run(&r->loop, UV_RUN_NOWAIT);
	for (unsigned i = 0; i < 4; i += 2) {
		assert_int_equal(told.kind[i], PXE__EVENT_KIND__EVENT_HTTP_START);
		assert_int_equal(told.took_ms[i], 0);
		assert_int_equal(told.kind[i + 1], PXE__EVENT_KIND__EVENT_HTTP_DONE);
		assert_int_equal(told.took_ms[i + 1], 3);
	}
}

struct downloaded {
	unsigned starts, ends;
	uint64_t bytes;
};

static void on_download(void *ctx, const Pxe__Event *event)
{
	struct downloaded *downloaded = ctx;

	if (event->kind == PXE__EVENT_KIND__EVENT_HTTP_START) {
		downloaded->starts++;
	} else {
		downloaded->ends++;
		downloaded->bytes += event->bytes;
	}
}

static void test_combined_downloads_are_delivered_without_a_further_event(void **state)
{
	struct rig *r = *state;
	const struct event done = {.kind = PXE__EVENT_KIND__EVENT_HTTP_DONE,
		.ip = 0x0a000001,
		.bytes = 1,
		.at_once = true};
	struct downloaded downloaded = {0};
	events_watch(r->events, on_download, &downloaded);
	for (unsigned i = 0; i < 2 * EVENTS_QUEUED_MAX; i++)
		events_post(r->events, &done);
	assert_int_equal(events_dropped(r->events), 0);
	while (downloaded.bytes < 2 * EVENTS_QUEUED_MAX)
		uv_run(&r->loop, UV_RUN_ONCE);
	assert_int_equal(downloaded.ends, EVENTS_DOWNLOADS_SINGLE + EVENTS_DOWNLOADS_IN_A_ROW);
	assert_int_equal(downloaded.starts, downloaded.ends);
}

/* The loop sleeps until there is something to do: nothing stays in the queue for lack of a call. */
static void test_events_behind_others_are_delivered_without_a_new_reason(void **state)
{
	struct rig *r = *state;
	events_watch(r->events, on_event, &r->seen);
	for (unsigned i = 0; i < 300; i++) {
		post(r->events, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, 1, i);
		if (i % 100 == 0)
			uv_run(&r->loop, UV_RUN_ONCE);
	}
	while (r->seen.watched < 300)
		uv_run(&r->loop, UV_RUN_ONCE);
	assert_true(r->seen.in_order);
}

/* However many there are, the loop looks after clients in between. */
static void test_a_turn_of_the_loop_delivers_only_some(void **state)
{
	struct rig *r = *state;
	events_watch(r->events, on_event, &r->seen);
	for (unsigned i = 0; i < 1000; i++)
		post(r->events, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, 1, i);
	for (unsigned before = 0; r->seen.watched < 1000; before = r->seen.watched) {
		uv_run(&r->loop, UV_RUN_NOWAIT);
		assert_in_range(r->seen.watched - before, 0, 300);
	}
}

static void test_foreign_events_go_to_watchers_only(void **state)
{
	struct rig *r = *state;
	Pxe__Event event = PXE__EVENT__INIT;
	Pxe__EventFacts facts = PXE__EVENT_FACTS__INIT;
	char node[] = "pxe1";
	events_watch(r->events, on_event, &r->seen);
	event.facts = &facts;
	event.node = node;
	event.at_ms = 1234567;
	event.number = 1;
	events_deliver_foreign(r->events, &event);
	assert_int_equal(r->seen.watched, 1);
	assert_int_equal(r->seen.told, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_threads_post_and_watchers_see_all_in_order),
		TEST(test_a_full_queue_counts_what_it_drops),
		TEST(test_a_file_that_left_at_once_is_begun_and_done),
		TEST(test_combined_downloads_are_delivered_without_a_further_event),
		TEST(test_events_behind_others_are_delivered_without_a_new_reason),
		TEST(test_a_turn_of_the_loop_delivers_only_some),
		TEST(test_foreign_events_go_to_watchers_only),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
