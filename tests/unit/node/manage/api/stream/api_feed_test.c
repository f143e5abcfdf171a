/* Who watches by HTTP: goes on where it was, at any node, and is told when something is missing. */
#include "node/manage/api/stream/api_feed.h"
#include "proto/cred/token.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_rig.h"

#include <stdio.h>
#include <stdlib.h>

#define START_MS 1000

static uint8_t key[32] = {7};

struct watching {
	struct rig cluster; /* that knows the key */
	struct api_keys *keys;
	struct api_feed *feed;
	unsigned woken;
	bool has_left; /* the clients of all its watchers */
};

static void put_key(struct watching *rig, char *name, uint8_t public_key[32], uint64_t expires_ms)
{
	Pxe__Operator record = PXE__OPERATOR__INIT;
	Pxe__Put put = PXE__PUT__INIT;

	record.name = name;
	record.public_key = (ProtobufCBinaryData){32, public_key};
	record.role = PXE__KEY_ROLE__KEY_VIEWER;
	record.expires_ms = expires_ms;
	put.object_case = PXE__PUT__OBJECT_OPERATOR_KEY;
	put.operator_key = &record;
	rig_put(&rig->cluster, &put);
}

static int setup(void **state)
{
	struct watching *rig = calloc(1, sizeof *rig);
	char name[] = "vera";

	assert_non_null(rig);
	rig_init(&rig->cluster);
	put_key(rig, name, key, 0);
	rig->keys = api_keys_new();
	api_keys_set(rig->keys, rig->cluster.model, RIG_START_MS);
	rig->feed = api_feed_new(rig->keys, START_MS);
	*state = rig;
	return 0;
}

static int teardown(void **state)
{
	struct watching *rig = *state;

	api_feed_free(rig->feed);
	api_keys_free(rig->keys);
	rig_fini(&rig->cluster);
	free(rig);
	return 0;
}

static void on_ready(void *ctx)
{
	((struct watching *)ctx)->woken++;
}

static bool has_left(void *ctx)
{
	return ((struct watching *)ctx)->has_left;
}

static struct api_watcher *watch(struct watching *rig, const char *filter, const char *last_id)
{
	const struct api_watch how = {.key = key,
		.filter = filter,
		.last_id = last_id,
		.on_ready = on_ready,
		.has_left = has_left,
		.ctx = rig};

	return api_watcher_new(rig->feed, &how);
}

static void post(struct api_feed *feed, uint64_t node, uint64_t at_ms, uint64_t number,
	Pxe__EventKind kind, const char *text)
{
	Pxe__Event event = PXE__EVENT__INIT;

	event.at_ms = at_ms;
	event.number = number;
	event.kind = kind;
	event.text = (char *)(uintptr_t)text;
	(void)api_feed_post(feed, &event, event.at_ms, node, "n07");
}

/* All that it gets now; the last id in ret_id, if wanted. */
static char *read_all(struct api_watcher *watcher, char ret_id[API_MARK_BYTES])
{
	static char text[1 << 20];
	size_t used = 0;
	ssize_t got;

	while ((got = api_watcher_read(watcher, text + used, API_FEED_READ_MIN)) > 0)
		used += (size_t)got;
	text[used] = '\0';
	for (const char *at = strstr(text, "id: "); ret_id != NULL && at != NULL;
		at = strstr(at + 1, "\nid: ") != NULL ? strstr(at + 1, "\nid: ") + 1 : NULL)
		snprintf(ret_id, API_MARK_BYTES, "%.*s", (int)strcspn(at + 4, "\n"), at + 4);
	return text;
}

static void test_a_watcher_goes_on_at_another_node(void **state)
{
	struct watching *rig = *state;
	struct api_feed *other = api_feed_new(rig->keys, START_MS);
	struct api_watcher *watcher = watch(rig, "", NULL);
	char id[API_MARK_BYTES], *text;

	/* The nodes hear of each other's events in different orders. */
	post(rig->feed, 1, 2000, 1, PXE__EVENT_KIND__EVENT_DHCP_ACK, "one");
	post(rig->feed, 2, 1999, 8, PXE__EVENT_KIND__EVENT_SCRIPT, "two");
	api_feed_turn(rig->feed, 1);
	text = read_all(watcher, id);
	assert_non_null(strstr(text, "retry: "));
	assert_non_null(strstr(text, "event: machine\ndata: {\"at_ms\": 2000"));
	assert_non_null(strstr(text, "two"));
	api_watcher_free(watcher);
	post(other, 2, 1999, 8, PXE__EVENT_KIND__EVENT_SCRIPT, "two");
	post(other, 2, 1999, 9, PXE__EVENT_KIND__EVENT_SCRIPT, "three");
	post(other, 1, 2000, 1, PXE__EVENT_KIND__EVENT_DHCP_ACK, "one");
	post(other, 3, 1500, 1, PXE__EVENT_KIND__EVENT_NODE_DOWN, "four");
	api_feed_turn(other, 1);
	struct watching elsewhere = {.feed = other};
	watcher = watch(&elsewhere, "", id);
	text = read_all(watcher, id);
	assert_null(strstr(text, "one"));
	assert_null(strstr(text, "two"));
	assert_non_null(strstr(text, "three"));
	assert_non_null(strstr(text, "event: cluster\n"));
	assert_null(strstr(text, "reset"));
	api_watcher_free(watcher);
	api_feed_free(other);
}

static void test_what_nobody_knows_any_more_is_told(void **state)
{
	static const char *const ids[] = {"", "x", "1-2", "1-900-1", "1-2000-1.2-5"};
	struct watching *rig = *state;
	struct api_watcher *slow = watch(rig, "", NULL), *watcher;
	char id[API_MARK_BYTES];

	for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
		watcher = watch(rig, "", ids[i]);
		assert_non_null(strstr(read_all(watcher, NULL), "event: reset\n"));
		api_watcher_free(watcher);
	}
	post(rig->feed, 1, 2000, 1, PXE__EVENT_KIND__EVENT_DHCP_ACK, "first");
	api_feed_turn(rig->feed, 1);
	assert_null(strstr(read_all(slow, id), "reset"));
	for (uint64_t i = 2; i <= API_FEED_EVENTS + 3; i++) {
		post(rig->feed, 1, 2000, i, PXE__EVENT_KIND__EVENT_DHCP_ACK, "more");
		if (i % 1000 == 0)
			api_feed_turn(rig->feed, i);
	}
	api_feed_turn(rig->feed, 2);
	assert_non_null(strstr(read_all(slow, NULL), "event: reset\n"));
	watcher = watch(rig, "", id);
	assert_non_null(strstr(read_all(watcher, NULL), "event: reset\n"));
	api_watcher_free(watcher);
	/* More than the box takes between two turns. */
	for (uint64_t i = 0; i < API_FEED_BOX + 1; i++)
		post(rig->feed, 1, 3000, i, PXE__EVENT_KIND__EVENT_DHCP_ACK, "flood");
	api_feed_turn(rig->feed, 3);
	assert_non_null(strstr(read_all(slow, NULL), "event: reset\n"));
	api_watcher_free(slow);
}

static void test_a_filter_is_a_host_or_a_hardware_address(void **state)
{
	struct watching *rig = *state;
	struct api_watcher *mine = watch(rig, "n0*", NULL), *others = watch(rig, "n08", NULL);

	post(rig->feed, 1, 2000, 1, PXE__EVENT_KIND__EVENT_DHCP_ACK, "of n07");
	post(rig->feed, 1, 2000, 2, PXE__EVENT_KIND__EVENT_QUORUM_LOST, "of all");
	api_feed_turn(rig->feed, 1);
	assert_non_null(strstr(read_all(mine, NULL), "of n07"));
	char *text = read_all(others, NULL);
	assert_null(strstr(text, "of n07"));
	assert_non_null(strstr(text, "of all"));
	api_watcher_free(mine);
	api_watcher_free(others);
}

static void test_who_sleeps_is_woken_for_news_and_now_and_then(void **state)
{
	struct watching *rig = *state;
	struct api_watcher *watcher = watch(rig, "", NULL);

	(void)read_all(watcher, NULL);
	assert_true(api_watcher_wait(watcher));
	api_feed_turn(rig->feed, 1);
	assert_int_equal(rig->woken, 0);
	post(rig->feed, 1, 2000, 1, PXE__EVENT_KIND__EVENT_DHCP_ACK, "news");
	api_feed_turn(rig->feed, 2);
	assert_int_equal(rig->woken, 1);
	assert_false(api_watcher_wait(watcher)); /* it has not read them */
	assert_non_null(strstr(read_all(watcher, NULL), "news"));
	assert_true(api_watcher_wait(watcher));
	api_feed_turn(rig->feed, 2 + API_FEED_ALIVE_MS);
	assert_int_equal(rig->woken, 2);
	assert_true(strncmp(read_all(watcher, NULL), ":\nid: 1-2000-1\n\n", 16) == 0);
	assert_true(api_watcher_wait(watcher));
	api_feed_close(rig->feed);
	assert_int_equal(rig->woken, 2); /* not by the loop, which closes it */
	api_feed_turn(rig->feed, 3 + API_FEED_ALIVE_MS);
	assert_int_equal(rig->woken, 3);
	assert_false(api_watcher_wait(watcher));
	assert_int_equal(
		api_watcher_read(watcher, (char[API_FEED_READ_MIN]){0}, API_FEED_READ_MIN), -1);
	api_watcher_free(watcher);
}

/* As when a request's headers take most of its connection's memory. */
static void test_a_small_buffer_gets_events_in_pieces(void **state)
{
	struct watching *rig = *state;
	struct api_watcher *watcher = watch(rig, "", NULL), *large = watch(rig, "", NULL);
	char pieces[4096];
	size_t used = 0;
	ssize_t got;

	post(rig->feed, 1, 2000, 1, PXE__EVENT_KIND__EVENT_DHCP_ACK, "one");
	post(rig->feed, 1, 2000, 2, PXE__EVENT_KIND__EVENT_DHCP_ACK, "two");
	api_feed_turn(rig->feed, 1);
	while ((got = api_watcher_read(watcher, pieces + used, 7)) > 0)
		used += (size_t)got;
	assert_int_equal(got, 0);
	pieces[used] = '\0';
	assert_non_null(strstr(pieces, "two"));
	assert_string_equal(pieces, read_all(large, NULL));
	api_watcher_free(watcher);
	api_watcher_free(large);
}

static void test_watching_ends_with_the_key(void **state)
{
	struct watching *rig = *state;
	struct api_watcher *watcher = watch(rig, "", NULL);
	struct model *none = model_new();
	char buffer[API_FEED_READ_MIN];

	(void)read_all(watcher, NULL);
	assert_true(api_watcher_wait(watcher));
	api_keys_set(rig->keys, none, RIG_START_MS);
	api_feed_turn(rig->feed, 1);
	assert_int_equal(rig->woken, 1);
	assert_int_equal(api_watcher_read(watcher, buffer, sizeof buffer), -1);
	api_watcher_free(watcher);
	model_free(none);
}

/* The cluster knows its public half alone. */
static void test_a_token_is_its_key(void **state)
{
	struct watching *rig = *state;
	struct token token = {.kind = TOKEN_OF_KEY, .secret = {1, 2, 3}, .expires_s = UINT32_MAX};
	char name[] = "tool", header[TOKEN_TEXT_BYTES + 8] = "Bearer ";
	struct known_key whose = {0};
	struct keyfile pair;
	uint8_t found[32];

	assert_true(token_key(&token, &pair));
	(void)token_format(&token, header + 7);
	assert_null(api_keys_read(header, found));
	assert_memory_equal(found, pair.public_key, 32);
	assert_int_equal(api_keys_look(rig->keys, found), API_KEY_UNKNOWN);
	put_key(rig, name, found, RIG_START_MS + 1000);
	api_keys_set(rig->keys, rig->cluster.model, RIG_START_MS);
	assert_int_equal(api_keys_find(rig->keys, found, &whose), API_KEY_GOOD);
	assert_string_equal(whose.name, "tool");
	assert_int_equal(whose.expires_ms, RIG_START_MS + 1000);
	api_keys_set(rig->keys, rig->cluster.model, RIG_START_MS + 1000);
	assert_int_equal(api_keys_look(rig->keys, found), API_KEY_EXPIRED);
	header[30] = header[30] == 'A' ? 'B' : 'A';
	assert_non_null(strstr(api_keys_read(header, found), "mistyped"));
	memset(token.secret, 0, sizeof token.secret);
	(void)token_format(&token, header + 7);
	assert_non_null(strstr(api_keys_read(header, found), "contains no key"));
	token.kind = 0;
	(void)token_format(&token, header + 7);
	assert_non_null(strstr(api_keys_read(header, found), "not an access token"));
	assert_non_null(strstr(api_keys_read(NULL, found), "Authorization: Bearer TOKEN"));
	assert_non_null(strstr(api_keys_read("Basic eDp5", found), "Authorization: Bearer"));
}

static void test_there_are_so_many_watchers_and_no_more(void **state)
{
	static struct api_watcher *all[API_WATCHERS_MAX];
	struct watching *rig = *state;

	for (size_t i = 0; i < API_WATCHERS_MAX; i++) {
		all[i] = watch(rig, "", NULL);
		assert_non_null(all[i]);
	}
	assert_null(watch(rig, "", NULL));
	for (size_t i = 0; i < API_WATCHERS_MAX; i++)
		api_watcher_free(all[i]);
}

static void test_who_has_left_gives_up_its_place(void **state)
{
	static struct api_watcher *all[API_WATCHERS_MAX];
	struct watching *rig = *state;
	struct watching leaving = {.feed = rig->feed};
	struct api_watcher *gone = watch(&leaving, "", NULL);
	char text[API_FEED_READ_MIN];

	assert_true(api_watcher_wait(gone));
	for (size_t i = 1; i < API_WATCHERS_MAX; i++)
		all[i] = watch(rig, "", NULL);
	leaving.has_left = true;
	all[0] = watch(rig, "", NULL);
	assert_non_null(all[0]);
	api_feed_turn(rig->feed, 1);
	assert_int_equal(leaving.woken, 1);
	assert_int_equal(api_watcher_read(gone, text, sizeof text), -1);
	/* It had one place, and gives it up once. */
	assert_null(watch(rig, "", NULL));
	api_watcher_free(gone);
	assert_null(watch(rig, "", NULL));
	for (size_t i = 0; i < API_WATCHERS_MAX; i++) {
		assert_true(api_watcher_read(all[i], text, sizeof text) > 0);
		api_watcher_free(all[i]);
	}
}

static void test_power_events_have_their_own_name_and_obey_the_filter(void **state)
{
	struct watching *rig = *state;
	struct api_watcher *own = watch(rig, "n07", NULL), *other = watch(rig, "n08", NULL);
	const char *text;

	post(rig->feed, 1, 2000, 1, PXE__EVENT_KIND__EVENT_POWER, "switched off");
	api_feed_turn(rig->feed, 1);
	text = read_all(own, NULL);
	assert_non_null(strstr(text, "\n\nevent: cluster\ndata: {")); /* without an id */
	assert_non_null(strstr(text, "event: power\n"));
	assert_null(strstr(read_all(other, NULL), "EVENT_POWER"));
	api_watcher_free(own);
	api_watcher_free(other);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			test_a_watcher_goes_on_at_another_node, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_what_nobody_knows_any_more_is_told, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_filter_is_a_host_or_a_hardware_address, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_who_sleeps_is_woken_for_news_and_now_and_then, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_a_small_buffer_gets_events_in_pieces, setup, teardown),
		cmocka_unit_test_setup_teardown(test_watching_ends_with_the_key, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_token_is_its_key, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_there_are_so_many_watchers_and_no_more, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_who_has_left_gives_up_its_place, setup, teardown),
		cmocka_unit_test_setup_teardown(
			test_power_events_have_their_own_name_and_obey_the_filter, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
