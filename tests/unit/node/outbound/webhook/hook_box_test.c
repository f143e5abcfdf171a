/* Events wait for webhooks until they were taken, whoever leads; what fails is tried later and later,
 * and holds up nobody else. */
#include "node/outbound/webhook/hook_box.h"

#include "node/outbound/webhook/hook_kind.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const struct hook_wish both[] = {
	{"ops", 63, 1, false}, {"chat", 4, 1, false}}; /* all; nodes */

static int setup(void **state)
{
	struct hook_box *box = hook_box_new();

	hook_box_set(box, both, 2);
	*state = box;
	return 0;
}

static int teardown(void **state)
{
	hook_box_free(*state);
	return 0;
}

static struct hook_event *add(
	struct hook_box *box, Pxe__EventKind kind, uint64_t number, uint64_t now_ms)
{
	Pxe__Event event = PXE__EVENT__INIT;
	char node[] = "pxe1";

	event.node = node;
	event.kind = kind;
	event.number = number;
	event.at_ms = 1000 + number;
	return hook_box_add(box, &event, now_ms);
}

static struct hook_event *add_down(struct hook_box *box, uint64_t number, uint64_t now_ms)
{
	return add(box, PXE__EVENT_KIND__EVENT_NODE_DOWN, number, now_ms);
}

/* Sent and answered; the event's number, 0: none was due. */
static uint64_t send(struct hook_box *box, const char *name, const char *problem, uint64_t now_ms)
{
	struct hook *hook = hook_box_find(box, name);
	const struct hook_event *event = hook_box_next(box, hook, now_ms);
	uint64_t number = event != NULL ? event->number : 0;

	if (event != NULL)
		hook_box_answered(box, hook, problem, now_ms);
	return number;
}

static void test_groups_say_who_gets_what(void **state)
{
	assert_int_equal(hook_kind_parse("all"), 127);
	assert_int_equal(hook_kind_parse("nodes,alarms"),
		hook_kind_group(PXE__EVENT_KIND__EVENT_NODE_UP) |
			hook_kind_group(PXE__EVENT_KIND__EVENT_ALARM));
	assert_int_equal(hook_kind_parse(""), 0);
	assert_int_equal(hook_kind_parse("nodes,"), 0);
	assert_int_equal(hook_kind_parse("nodes,moon"), 0);
	assert_int_equal(hook_kind_group((Pxe__EventKind)100000), 0);
	assert_null(add(*state, PXE__EVENT_KIND__EVENT_DHCP_ACK, 1, 0));
	assert_non_null(add(*state, PXE__EVENT_KIND__EVENT_ALARM, 2, 0));
	assert_int_equal(send(*state, "chat", NULL, 0), 0);
	assert_int_equal(send(*state, "ops", NULL, 0), 2);
}

static void test_events_go_in_order_one_at_a_time_and_once(void **state)
{
	struct hook *ops = hook_box_find(*state, "ops");

	add_down(*state, 1, 0);
	add_down(*state, 2, 0);
	add_down(*state, 1, 0); /* another node told of it, too */
	assert_int_equal(ops->waiting, 2);
	assert_int_equal(hook_box_next(*state, ops, 0)->number, 1);
	assert_null(hook_box_next(*state, ops, 0));
	assert_int_equal(hook_box_answered(*state, ops, NULL, 0)->number, 1);
	assert_int_equal(send(*state, "ops", NULL, 0), 2);
	assert_int_equal(send(*state, "ops", NULL, 0), 0);
	add_down(*state, 1, 0);
	assert_int_equal(send(*state, "ops", NULL, 0), 0);
	assert_int_equal(ops->delivered, 2);
}

static void test_who_fails_is_asked_later_and_later_and_others_are_not(void **state)
{
	uint64_t now_ms = 0;
	char text[400];

	add_down(*state, 1, 0);
	for (unsigned i = 1; i <= 20; i++) {
		uint64_t pause_ms = hook_box_pause_ms(i);
		assert_int_equal(send(*state, "ops", "the receiver returned HTTP 500", now_ms), 1);
		assert_int_equal(send(*state, "ops", NULL, now_ms + pause_ms - 1), 0);
		now_ms += pause_ms;
	}
	assert_int_equal(hook_box_pause_ms(1), 1000);
	assert_int_equal(hook_box_pause_ms(3), 4000);
	assert_int_equal(hook_box_pause_ms(20), 300000);
	assert_int_equal(send(*state, "chat", NULL, now_ms), 1);
	hook_box_trouble(*state, HOOK_LONG_MS - 1, text, sizeof text);
	assert_string_equal(text, "");
	hook_box_trouble(*state, 60000, text, sizeof text);
	assert_string_equal(text,
		"webhook ops has been failing for 1m: the receiver returned HTTP 500; 1 event is queued");
	assert_int_equal(send(*state, "ops", NULL, now_ms), 1);
	hook_box_trouble(*state, now_ms + 60000, text, sizeof text);
	assert_string_equal(text, "");
}

static void test_what_is_refused_holds_up_nothing_else(void **state)
{
	struct hook *ops = hook_box_find(*state, "ops");
	uint64_t now_ms = 0;

	for (uint64_t i = 1; i <= 3; i++)
		add_down(*state, i, 0);
	for (unsigned i = 0; i < 20; i++) {
		assert_int_equal(hook_box_next(*state, ops, now_ms)->number, 1);
		hook_box_refused(*state, ops);
		hook_box_answered(*state, ops, "the receiver returned HTTP 400", now_ms);
		assert_true(ops->next_ms > now_ms && ops->next_ms <= now_ms + HOOK_REFUSED_MS);
		now_ms = ops->next_ms;
		if (i == 0) {
			assert_int_equal(send(*state, "ops", NULL, now_ms), 2);
			assert_int_equal(send(*state, "ops", NULL, now_ms), 3);
		}
	}
	add_down(*state, 4, now_ms);
	assert_int_equal(send(*state, "ops", NULL, now_ms), 4);
	assert_int_equal(send(*state, "ops", NULL, now_ms), 1);
	assert_int_equal(ops->waiting, 0);
}

static void test_a_new_url_is_tried_at_once(void **state)
{
	struct hook_wish wishes[] = {{"ops", 63, 1, false}, {"chat", 4, 1, false}};

	add_down(*state, 1, 0);
	assert_int_equal(send(*state, "ops", "no connection", 0), 1);
	hook_box_set(*state, wishes, 2); /* another secret has changed */
	assert_int_equal(send(*state, "ops", NULL, 1), 0);
	wishes[0].target = 2;
	hook_box_set(*state, wishes, 2);
	assert_int_equal(send(*state, "ops", NULL, 1), 1);
}

static void test_nobody_is_warned_when_nothing_waits(void **state)
{
	struct hook_event *event = add_down(*state, 1, 0);
	char text[400];

	assert_int_equal(send(*state, "ops", "the receiver returned HTTP 500", 0), 1);
	hook_box_trouble(*state, HOOK_LONG_MS, text, sizeof text);
	assert_string_not_equal(text, "");
	hook_box_done(*state, event, "ops"); /* the leader of before had sent it */
	hook_box_trouble(*state, HOOK_LONG_MS, text, sizeof text);
	assert_string_equal(text, "");
}

static void test_the_next_leader_has_what_is_left(void **state)
{
	struct hook_box *next = *state;
	struct hook_event *untold[8];

	add_down(next, 1, 0);
	add_down(next, 2, 0);
	hook_box_done(next, hook_box_get(next, "pxe1", 1001, 1), "ops"); /* as the leader said */
	assert_int_equal(hook_box_untold(next, HOOK_TOLD_MS - 1, untold, 8), 0);
	assert_int_equal(hook_box_untold(next, HOOK_TOLD_MS, untold, 8), 2);
	untold[0]->tell_ms = UINT64_MAX; /* it knows */
	assert_int_equal(hook_box_untold(next, 9000, untold, 8), 1);
	assert_int_equal(untold[0]->number, 2);
	hook_box_tell_again(next, 9500);
	assert_int_equal(hook_box_untold(next, 9500, untold, 8), 2);
	hook_box_new_leader(next, 10000);
	assert_int_equal(hook_box_untold(next, 10000, untold, 8), 2);
	assert_int_equal(send(next, "ops", NULL, 10000), 2);
	assert_int_equal(send(next, "chat", NULL, 10000), 1);
}

static void test_a_full_box_drops_what_was_taken_then_the_oldest_and_counts_it(void **state)
{
	struct hook *ops = hook_box_find(*state, "ops"), *chat = hook_box_find(*state, "chat");
	char text[400];

	for (uint64_t i = 1; i <= HOOK_BOX_EVENTS; i++) {
		hook_box_trouble(*state, 0, text, sizeof text);
		assert_int_equal(text[0] != '\0', i > HOOK_MANY + 1);
		add_down(*state, i, 0);
	}
	assert_int_equal(hook_box_next(*state, ops, 0)->number, 1);
	hook_box_done(*state, hook_box_get(*state, "pxe1", 1003, 3), "ops");
	hook_box_done(*state, hook_box_get(*state, "pxe1", 1003, 3), "chat");
	add_down(*state, HOOK_BOX_EVENTS + 1, 0);
	assert_int_equal(ops->dropped, 0);
	assert_null(hook_box_get(*state, "pxe1", 1003, 3));
	add_down(*state, HOOK_BOX_EVENTS + 2, 0); /* the first, which is under way */
	assert_int_equal(ops->dropped, 1);
	assert_int_equal(chat->dropped, 1);
	assert_int_equal(ops->waiting, HOOK_BOX_EVENTS);
	hook_box_trouble(*state, 0, text, sizeof text);
	assert_string_equal(
		text, "webhook ops responds too slowly: 40000 events are queued, 1 was dropped");
	assert_null(add_down(*state, 1, 0)); /* told by a node that has it still */
	assert_int_equal(ops->dropped, 1);
	assert_null(hook_box_answered(*state, ops, NULL, 0));
	assert_int_equal(send(*state, "ops", NULL, 0), 2);
}

static void test_sent_events_are_remembered_only_for_a_while(void **state)
{
	const struct hook_box *box = *state;
	const uint64_t last = (uint64_t)2 * HOOK_BOX_SENT;

	for (uint64_t i = 1; i <= last; i++) {
		add(*state, PXE__EVENT_KIND__EVENT_SCRIPT, i, 0);
		assert_int_equal(send(*state, "ops", NULL, 0), i);
	}
	assert_int_equal(box->count, HOOK_BOX_SENT + 1);
	assert_null(hook_box_get(*state, "pxe1", 1001, 1));
	add(*state, PXE__EVENT_KIND__EVENT_SCRIPT, last - HOOK_BOX_SENT, 0);
	assert_int_equal(send(*state, "ops", NULL, 0), 0);
}

static void test_a_new_webhook_gets_events_from_then_on(void **state)
{
	const struct hook_wish wishes[] = {{"late", 63, 1, false}, {"ops", 63, 1, false}};

	add_down(*state, 1, 0);
	hook_box_set(*state, wishes, 2); /* in the place of chat */
	assert_null(hook_box_find(*state, "chat"));
	add_down(*state, 2, 0);
	assert_int_equal(send(*state, "late", NULL, 0), 2);
	assert_int_equal(send(*state, "ops", NULL, 0), 1);
}

static void test_power_has_a_group_and_stays_in_machines(void **state)
{
	uint32_t power = hook_kind_group(PXE__EVENT_KIND__EVENT_POWER);

	(void)state;
	assert_int_equal(hook_kind_parse("power"), power);
	assert_true((hook_kind_parse("machines") & power) != 0);
	assert_int_equal(hook_kind_group(PXE__EVENT_KIND__EVENT_MACHINE_NEW) & power, 0);
}

static void test_a_requested_pause_extends_the_backoff_up_to_a_limit(void **state)
{
	struct hook_box *box = *state;
	struct hook *hook = hook_box_find(box, "ops");

	add_down(box, 1, 0);
	assert_int_equal(send(box, "ops", "429", 0), 1);
	hook_box_defer(hook, 0, 0);
	assert_int_equal(send(box, "ops", NULL, 999), 0);
	hook_box_defer(hook, 60000, 0);
	assert_int_equal(send(box, "ops", NULL, 59999), 0);
	assert_int_equal(send(box, "ops", "429", 60000), 1);
	hook_box_defer(hook, UINT64_MAX, 60000);
	assert_int_equal(send(box, "ops", NULL, 60000 + HOOK_DEFER_MAX_MS - 1), 0);
	assert_int_equal(send(box, "ops", NULL, 60000 + HOOK_DEFER_MAX_MS), 1);
}

static void test_events_of_a_disabled_webhook_wait_for_another_target(void **state)
{
	static const struct hook_wish gone = {"ops", 63, 1, true}, replaced = {"ops", 63, 2, false};
	struct hook_box *box = *state;
	char text[500];

	hook_box_set(box, &gone, 1);
	add_down(box, 1, 0);
	hook_box_new_leader(box, 0);
	assert_int_equal(send(box, "ops", NULL, HOOK_DEFER_MAX_MS), 0);
	hook_box_trouble(box, 0, text, sizeof text);
	assert_non_null(strstr(text, "webhook ops is disabled"));
	hook_box_set(box, &replaced, 1);
	assert_int_equal(send(box, "ops", NULL, 0), 1);
}

int main(void)
{
#define WITH_BOX(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
	const struct CMUnitTest tests[] = {
		WITH_BOX(test_sent_events_are_remembered_only_for_a_while),
		WITH_BOX(test_groups_say_who_gets_what),
		WITH_BOX(test_events_go_in_order_one_at_a_time_and_once),
		WITH_BOX(test_who_fails_is_asked_later_and_later_and_others_are_not),
		WITH_BOX(test_what_is_refused_holds_up_nothing_else),
		WITH_BOX(test_a_new_url_is_tried_at_once),
		WITH_BOX(test_nobody_is_warned_when_nothing_waits),
		WITH_BOX(test_the_next_leader_has_what_is_left),
		WITH_BOX(test_a_full_box_drops_what_was_taken_then_the_oldest_and_counts_it),
		WITH_BOX(test_a_new_webhook_gets_events_from_then_on),
		cmocka_unit_test_setup_teardown(
			test_power_has_a_group_and_stays_in_machines, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_requested_pause_extends_the_backoff_up_to_a_limit, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_events_of_a_disabled_webhook_wait_for_another_target, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
