/* Under load, the small downloads of a client are combined, and no step of a boot is. */
#include "node/events/events_downloads.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define CLIENT_IP 0x0a000001u
#define OTHER_IP  0x0a000002u
/* The downloads of a lone client that are reported before any is combined. */
#define UNCOMBINED (EVENTS_DOWNLOADS_SINGLE - 1 + EVENTS_DOWNLOADS_IN_A_ROW)

struct rig {
	struct events_downloads downloads;
	struct event last, before_last;
	unsigned reported;
	uint64_t bytes;
};

static void on_report(void *ctx, const struct event *event)
{
	struct rig *rig = ctx;

	rig->before_last = rig->last;
	rig->last = *event;
	rig->reported++;
	rig->bytes += event->bytes;
}

static int setup(void **state)
{
	struct rig *rig = calloc(1, sizeof *rig);

	rig->downloads.report = on_report;
	rig->downloads.ctx = rig;
	*state = rig;
	return 0;
}

static int teardown(void **state)
{
	free(*state);
	return 0;
}

static struct event package(ipaddr ip)
{
	return (struct event){.kind = PXE__EVENT_KIND__EVENT_HTTP_DONE,
		.stage = PXE__BOOT_STAGE__STAGE_FILE,
		.at_once = true,
		.ip = ip,
		.mac = {2},
		.mac_bytes = 6,
		.bytes = 10,
		.text = "/debian/a.deb",
		.profile = "install"};
}

static void download(struct rig *rig, ipaddr ip, unsigned count)
{
	const struct event event = package(ip);

	for (unsigned i = 0; i < count; i++)
		events_downloads_add(&rig->downloads, &event);
}

static void without_load_each_download_is_reported(void **state)
{
	struct rig *rig = *state;

	for (unsigned period = 1; period <= 3; period++) {
		download(rig, CLIENT_IP, EVENTS_DOWNLOADS_SINGLE);
		assert_int_equal(rig->reported, period * EVENTS_DOWNLOADS_SINGLE);
		events_downloads_end_period(&rig->downloads);
	}
	assert_string_equal(rig->last.text, "/debian/a.deb");
}

static void a_busy_client_causes_one_event_per_period(void **state)
{
	struct rig *rig = *state;

	download(rig, CLIENT_IP, UNCOMBINED);
	for (unsigned period = 1; period <= 3; period++) {
		download(rig, CLIENT_IP, 1000);
		events_downloads_end_period(&rig->downloads);
		assert_int_equal(rig->reported, UNCOMBINED + period);
		assert_string_equal(rig->last.text, "/debian/a.deb and 999 more files");
		assert_int_equal(rig->last.bytes, 10 * 1000);
		assert_true(rig->last.at_once);
	}
	events_downloads_end_period(&rig->downloads);
	download(rig, CLIENT_IP, 2);
	assert_int_equal(rig->reported, UNCOMBINED + 3 + 2);
}

/* Otherwise they would follow the machine's next DISCOVER, and count as steps of its next boot. */
static void the_files_of_a_boot_loader_are_not_delayed_by_other_clients(void **state)
{
	struct rig *rig = *state;

	for (unsigned period = 1; period <= 3; period++) {
		download(rig, CLIENT_IP + period + 1, 1000);
		const unsigned before = rig->reported;

		download(rig, OTHER_IP, 10);
		assert_int_equal(rig->reported, before + 10);
		events_downloads_end_period(&rig->downloads);
	}
}

static void other_events_follow_the_sum_of_their_client_at_once(void **state)
{
	struct rig *rig = *state;
	struct event others[11];

	for (size_t i = 0; i < 11; i++)
		others[i] = package(CLIENT_IP);
	others[0].stage = PXE__BOOT_STAGE__STAGE_LOADER;
	others[1].stage = PXE__BOOT_STAGE__STAGE_SCRIPT;
	others[2].stage = PXE__BOOT_STAGE__STAGE_KERNEL;
	others[3].stage = PXE__BOOT_STAGE__STAGE_INITRD;
	others[4].stage = PXE__BOOT_STAGE__STAGE_TEMPLATE;
	others[5].kind = PXE__EVENT_KIND__EVENT_HTTP_FAILED;
	others[6].kind = PXE__EVENT_KIND__EVENT_PHONE_HOME;
	others[7].at_once = false; /* its start has been reported, so its end must be too */
	others[8].ticket.armed_ms = 1;
	others[9].mac[5] = 1; /* another machine behind the same address */
	strcpy(others[10].profile, "rescue");
	for (size_t i = 0; i < 11; i++) {
		download(rig, CLIENT_IP, 100);
		others[i].bytes = i;
		events_downloads_add(&rig->downloads, &others[i]);
		assert_int_equal(rig->last.bytes, i);
		assert_non_null(strstr(rig->before_last.text, " more files"));
	}
}

static void no_byte_is_lost_with_more_clients_than_slots(void **state)
{
	struct rig *rig = *state;

	for (unsigned round = 0; round < 40; round++)
		for (unsigned i = 0; i < 3 * EVENTS_DOWNLOADS_SLOTS; i++)
			download(rig, CLIENT_IP + i, 1);
	events_downloads_end_period(&rig->downloads);
	assert_int_equal(rig->bytes, 10 * 40 * 3 * EVENTS_DOWNLOADS_SLOTS);
}

static void a_long_path_leaves_room_for_the_number(void **state)
{
	struct rig *rig = *state;
	struct event event = package(CLIENT_IP);

	memset(event.text, 'a', sizeof event.text - 1);
	for (unsigned i = 0; i < UNCOMBINED + 2; i++)
		events_downloads_add(&rig->downloads, &event);
	events_downloads_end_period(&rig->downloads);
	assert_string_equal(strchr(rig->last.text, ' '), " and 1 more file");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(without_load_each_download_is_reported),
		TEST(a_busy_client_causes_one_event_per_period),
		TEST(the_files_of_a_boot_loader_are_not_delayed_by_other_clients),
		TEST(other_events_follow_the_sum_of_their_client_at_once),
		TEST(no_byte_is_lost_with_more_clients_than_slots),
		TEST(a_long_path_leaves_room_for_the_number),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
