/* Boots as numbers: begun, finished and failed by profile. */
#include "node/tracking/timeline/timeline_count.h"

#include "tests/unit/node/tracking/timeline/stored_event.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define K(name) PXE__EVENT_KIND__EVENT_##name
#define S(name) PXE__BOOT_STAGE__STAGE_##name

static void count(void *ctx, const struct timeline_boot *boot, enum timeline_news news)
{
	timeline_counts_add(ctx, boot->profile, news, boot->rank);
}

static void tell(struct timeline *timeline, uint64_t at_ms, Pxe__EventKind kind,
	Pxe__BootStage stage, bool hands_over)
{
	static uint8_t mac[6] = {0x52, 0x54, 0, 0, 0, 1};
	char node[] = "pxe1", profile[] = "debian12";
	Pxe__Event event = PXE__EVENT__INIT;
	event.node = node;
	event.at_ms = at_ms;
	event.kind = kind;
	event.stage = stage;
	event.mac = (ProtobufCBinaryData){sizeof mac, mac};
	if (kind != K(DHCP_DISCOVER))
		event.profile = profile;
	(void)stored_event_step(timeline, &event, hands_over ? TIMELINE_HANDS_OVER : 0);
}

static const struct timeline_ticker nobody;

static uint64_t failed_at(const struct timeline_count *row, const char *stage)
{
	for (unsigned rank = 0; rank < TIMELINE_RANKS; rank++)
		if (strcmp(timeline_rank_name(rank), stage) == 0)
			return row->failed[rank];
	fail_msg("there is no stage %s", stage);
	return 0;
}

static uint64_t failures(const struct timeline_count *row)
{
	uint64_t sum = 0;
	for (unsigned rank = 0; rank < TIMELINE_RANKS; rank++)
		sum += row->failed[rank];
	return sum;
}

static struct timeline *watched(struct timeline_counts *counts)
{
	struct timeline *timeline = timeline_new();
	assert_non_null(timeline);
	memset(counts, 0, sizeof *counts);
	timeline_watch(timeline, count, counts);
	return timeline;
}

static void a_boot_counts_once_as_begun_and_as_finished(void **state)
{
	static struct timeline_counts counts;
	struct timeline *timeline = watched(&counts);
	(void)state;
	tell(timeline, 1000, K(DHCP_DISCOVER), S(NONE), false);
	assert_int_equal(counts.count, 0); /* its profile is not known */
	tell(timeline, 1001, K(DHCP_ACK), S(NONE), false);
	assert_int_equal(counts.count, 1);
	assert_string_equal(counts.row[0].profile, "debian12");
	assert_int_equal(counts.row[0].begun, 1);
	assert_int_equal(counts.row[0].finished, 0);
	tell(timeline, 2000, K(HTTP_DONE), S(KERNEL), false);
	tell(timeline, 9000, K(SYSTEM_UP), S(SYSTEM), false);
	tell(timeline, 9500, K(PHONE_HOME), S(NONE), false);
	assert_int_equal(counts.row[0].begun, 1);
	assert_int_equal(counts.row[0].finished, 1);
	assert_int_equal(failures(&counts.row[0]), 0);
	timeline_free(timeline);
}

static void a_boot_that_stands_still_counts_where_it_stopped(void **state)
{
	static struct timeline_counts counts;
	struct timeline *timeline = watched(&counts);
	(void)state;
	tell(timeline, 1000, K(DHCP_DISCOVER), S(NONE), false);
	tell(timeline, 1001, K(DHCP_ACK), S(NONE), false);
	tell(timeline, 2000, K(TFTP_START), S(LOADER), false);
	tell(timeline, 2100, K(TFTP_DONE), S(LOADER), false);
	timeline_tick(timeline, 2200, &nobody);
	assert_int_equal(failures(&counts.row[0]), 0);
	timeline_tick(timeline, 2200 + TIMELINE_LATE_MS, &nobody);
	timeline_tick(timeline, 2300 + TIMELINE_LATE_MS, &nobody);
	assert_int_equal(failed_at(&counts.row[0], "loader"), 1);
	assert_int_equal(failures(&counts.row[0]), 1);
	timeline_free(timeline);
}

/* As of a machine that panics and starts again; one that was told to start from its disk is well. */
static void a_machine_that_begins_anew_has_failed_unless_it_had_all(void **state)
{
	static struct timeline_counts counts;
	struct timeline *timeline = watched(&counts);
	(void)state;
	for (unsigned i = 0; i < 3; i++) {
		tell(timeline, 1000 + i * 5000, K(DHCP_DISCOVER), S(NONE), false);
		tell(timeline, 1001 + i * 5000, K(DHCP_ACK), S(NONE), false);
		tell(timeline, 2000 + i * 5000, K(HTTP_DONE), S(KERNEL), i == 1);
	}
	assert_int_equal(counts.row[0].begun, 3);
	assert_int_equal(failed_at(&counts.row[0], "kernel"), 1);
	assert_int_equal(failures(&counts.row[0]), 1);
	timeline_free(timeline);
}

static void silence_after_lost_events_is_no_failure(void **state)
{
	static struct timeline_counts counts;
	struct timeline *timeline = watched(&counts);
	(void)state;
	tell(timeline, 1000, K(DHCP_DISCOVER), S(NONE), false);
	tell(timeline, 2000, K(TFTP_DONE), S(LOADER), false);
	timeline_set_gaps(timeline, 1);
	timeline_tick(timeline, 3000 + TIMELINE_EARLY_MS, &nobody);
	tell(timeline, 40000, K(DHCP_DISCOVER), S(NONE), false);
	tell(timeline, 41000, K(TFTP_DONE), S(LOADER), false);
	timeline_set_gaps(timeline, 2);
	tell(timeline, 42000, K(DHCP_DISCOVER), S(NONE), false);
	tell(timeline, 43000, K(TFTP_DONE), S(LOADER), false);
	assert_int_equal(counts.row[0].begun, 3);
	assert_int_equal(failures(&counts.row[0]), 0);
	/* The third boot began after the last gap. */
	timeline_tick(timeline, 44000 + TIMELINE_EARLY_MS, &nobody);
	assert_int_equal(failures(&counts.row[0]), 1);
	timeline_free(timeline);
}

static void profiles_beyond_the_bound_share_the_last_row(void **state)
{
	static struct timeline_counts counts;
	char name[32];
	(void)state;
	for (unsigned i = 0; i < TIMELINE_COUNT_ROWS + 50; i++) {
		snprintf(name, sizeof name, "p%u", i);
		timeline_counts_add(&counts, name, TIMELINE_BEGUN, 0);
	}
	timeline_counts_add(&counts, "p0", TIMELINE_BEGUN, 0);
	assert_int_equal(counts.count, TIMELINE_COUNT_ROWS);
	assert_int_equal(counts.row[0].begun, 2);
	assert_string_equal(counts.row[TIMELINE_COUNT_ROWS - 2].profile, "p198");
	assert_string_equal(counts.row[TIMELINE_COUNT_ROWS - 1].profile, TIMELINE_COUNT_OTHER);
	assert_int_equal(counts.row[TIMELINE_COUNT_ROWS - 1].begun, 51);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_boot_counts_once_as_begun_and_as_finished),
		cmocka_unit_test(a_boot_that_stands_still_counts_where_it_stopped),
		cmocka_unit_test(a_machine_that_begins_anew_has_failed_unless_it_had_all),
		cmocka_unit_test(silence_after_lost_events_is_no_failure),
		cmocka_unit_test(profiles_beyond_the_bound_share_the_last_row),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
