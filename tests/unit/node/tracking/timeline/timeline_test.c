/* Boots, put together from events; and the files that keep them. */
#include "node/tracking/timeline/timeline.h"
#include "node/tracking/timeline/timeline_history.h"
#include "node/tracking/timeline/timeline_service.h"
#include "proto/msg/msg_ip.h"
#include "tests/unit/node/tracking/timeline/stored_event.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define K(name) PXE__EVENT_KIND__EVENT_##name
#define S(name) PXE__BOOT_STAGE__STAGE_##name

static uint64_t number;

/* One event; borrowed fields are static. */
static const struct timeline_boot *tell_of(struct timeline *timeline, unsigned client,
	const char *node, uint64_t at_ms, Pxe__EventKind kind, Pxe__BootStage stage,
	const char *text)
{
	Pxe__Event event = PXE__EVENT__INIT;
	uint8_t mac[6] = {
		0x52, 0x54, 0, (uint8_t)(client >> 16), (uint8_t)(client >> 8), (uint8_t)client};
	uint8_t ip[4] = {10, 0, (uint8_t)(client >> 8), (uint8_t)client};
	char node_text[16], event_text[300], profile[] = "debian12";
	snprintf(node_text, sizeof node_text, "%s", node);
	snprintf(event_text, sizeof event_text, "%s", text);
	event.node = node_text;
	event.text = event_text;
	event.at_ms = at_ms;
	event.kind = kind;
	event.stage = stage;
	event.number = ++number;
	event.mac = (ProtobufCBinaryData){sizeof mac, mac};
	if (kind != K(DHCP_DISCOVER)) {
		event.ip = (ProtobufCBinaryData){sizeof ip, ip};
		event.profile = profile;
	}
	if (kind == K(HTTP_START) || kind == K(HTTP_DONE))
		event.mac.len = 0; /* only the address is known */
	return stored_event_step(timeline, &event, 0);
}

static const struct timeline_boot *tell(struct timeline *timeline, uint64_t at_ms,
	Pxe__EventKind kind, Pxe__BootStage stage, const char *text)
{
	return tell_of(timeline, 1, "pxe1", at_ms, kind, stage, text);
}

static unsigned steps_of(const struct timeline *timeline, const struct timeline_boot *boot)
{
	unsigned count = 0;
	uint64_t at_ms = 0;
	for (const struct timeline_step *step = timeline_first(timeline, boot); step != NULL;
		step = timeline_next(timeline, step)) {
		assert_true(step->at_ms >= at_ms);
		at_ms = step->at_ms;
		count++;
	}
	return count;
}

static bool count_boot(void *ctx, const struct timeline_boot *boot)
{
	(void)boot;
	(*(unsigned *)ctx)++;
	return true;
}

static unsigned boots_of(const struct timeline *timeline)
{
	unsigned count = 0;
	timeline_each(timeline, count_boot, &count);
	return count;
}

/* Firmware, the iPXE that it loads, the kernel, the system: one boot. */
static void boot_all(struct timeline *timeline, uint64_t at_ms)
{
	tell(timeline, at_ms, K(DHCP_DISCOVER), S(NONE), "");
	tell(timeline, at_ms + 1, K(DHCP_OFFER), S(NONE), "ipxe/undionly.kpxe");
	tell(timeline, at_ms + 2, K(DHCP_REQUEST), S(NONE), "");
	tell(timeline, at_ms + 3, K(DHCP_ACK), S(NONE), "ipxe/undionly.kpxe");
	tell(timeline, at_ms + 4, K(TFTP_START), S(LOADER), "ipxe/undionly.kpxe");
	tell(timeline, at_ms + 900, K(TFTP_DONE), S(LOADER), "ipxe/undionly.kpxe");
	tell(timeline, at_ms + 3000, K(DHCP_DISCOVER), S(NONE), "iPXE");
	tell(timeline, at_ms + 3001, K(DHCP_ACK), S(NONE), "http://10.0.0.1/boot.ipxe");
	tell(timeline, at_ms + 3100, K(SCRIPT), S(SCRIPT), "boot.ipxe");
	tell(timeline, at_ms + 3200, K(HTTP_START), S(KERNEL), "debian12/vmlinuz");
	tell(timeline, at_ms + 4000, K(HTTP_DONE), S(KERNEL), "debian12/vmlinuz");
	tell(timeline, at_ms + 4100, K(HTTP_DONE), S(INITRD), "debian12/initrd.img");
}

/* pxe1 answers DHCP. pxe3 serves the loader and, at 2000 ms, the script. Returns the number of boots
 * after a DISCOVER of iPXE that arrives last. */
static unsigned boots_after_discover(const char *node, uint64_t at_ms, bool is_second)
{
	struct timeline *timeline = timeline_new();

	tell(timeline, 1000, K(DHCP_DISCOVER), S(NONE), "");
	tell_of(timeline, 1, "pxe3", 1100, K(TFTP_DONE), S(LOADER), "ipxe/snponly.efi");
	if (is_second)
		tell(timeline, 1900, K(DHCP_DISCOVER), S(NONE), "iPXE");
	tell_of(timeline, 1, "pxe3", 2000, K(TFTP_START), S(SCRIPT), "boot.ipxe");
	tell_of(timeline, 1, node, at_ms, K(DHCP_DISCOVER), S(NONE), "iPXE");
	unsigned count = boots_of(timeline);
	timeline_free(timeline);
	return count;
}

static void a_discover_that_another_nodes_step_overtook_is_no_restart(void **state)
{
	(void)state;
	assert_int_equal(boots_after_discover("pxe1", 2000, false), 1);
	assert_int_equal(boots_after_discover("pxe1", 2000 + TIMELINE_SKEW_MS, false), 1);
	assert_int_equal(boots_after_discover("pxe1", 2001 + TIMELINE_SKEW_MS, false), 2);
	assert_int_equal(boots_after_discover("pxe3", 2000, false), 2);
	assert_int_equal(boots_after_discover("pxe1", 2000, true), 2);
}

static void a_discover_that_waited_in_a_slow_node_is_no_restart(void **state)
{
	struct timeline *timeline = timeline_new();
	Pxe__Event late = PXE__EVENT__INIT;
	uint8_t mac[6] = {0x52, 0x54, 0, 0, 0, 1};

	(void)state;
	tell(timeline, 1000, K(DHCP_DISCOVER), S(NONE), "");
	tell(timeline, 1100, K(TFTP_DONE), S(LOADER), "ipxe/snponly.efi");
	late.kind = K(DHCP_DISCOVER);
	late.mac = (ProtobufCBinaryData){sizeof mac, mac};
	late.at_ms = 1600;
	late.took_ms = 600;
	stored_event_step(timeline, &late, 0);
	assert_int_equal(boots_of(timeline), 1);
	late.at_ms = 2600;
	stored_event_step(timeline, &late, 0);
	assert_int_equal(boots_of(timeline), 2);
	timeline_free(timeline);
}

static void a_boot_goes_from_discover_to_the_systems_report(void **state)
{
	struct timeline *timeline = timeline_new();
	const struct timeline_boot *boot;
	(void)state;
	boot_all(timeline, 1000);
	boot = tell(timeline, 20000, K(SYSTEM_UP), S(SYSTEM), "");
	assert_non_null(boot);
	assert_int_equal(boot->verdict.state, PXE__BOOT_STATE__BOOT_UP);
	boot = tell(timeline, 30000, K(PHONE_HOME), S(NONE), "ok");
	assert_non_null(boot);
	assert_int_equal(boot->verdict.state, PXE__BOOT_STATE__BOOT_REPORTED);
	assert_int_equal(boot->started_ms, 1000);
	assert_int_equal(boot->newest_ms, 30000);
	assert_string_equal(boot->profile, "debian12");
	assert_int_equal(boot->ip, 0x0a000001);
	assert_int_equal(steps_of(timeline, boot), 14);
	assert_int_equal(boots_of(timeline), 1);
	timeline_free(timeline);
}

/* A one-shot boot is over when its system is up: the host's own profile applies from then on. */
static void what_the_system_does_leaves_the_profile_that_was_booted(void **state)
{
	struct timeline *timeline = timeline_new();
	Pxe__Event event = PXE__EVENT__INIT;
	uint8_t mac[6] = {0x52, 0x54, 0, 0, 0, 1};
	char node[] = "pxe1", profile[] = "local";
	static const Pxe__EventKind kinds[] = {K(PHONE_HOME), K(HTTP_DONE), K(DHCP_ACK)};
	static const Pxe__BootStage stages[] = {S(NONE), S(TEMPLATE), S(SYSTEM)};
	const struct timeline_boot *boot = NULL, *changed;
	(void)state;
	boot_all(timeline, 1000);
	event.node = node;
	event.profile = profile;
	event.mac = (ProtobufCBinaryData){sizeof mac, mac};
	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		event.kind = kinds[i];
		event.stage = stages[i];
		event.at_ms = 20000 + i;
		event.number = ++number;
		changed = stored_event_step(timeline, &event, 0);
		boot = changed != NULL ? changed : boot;
		assert_non_null(boot);
		assert_string_equal(boot->profile, "debian12");
	}
	tell(timeline, 90000, K(DHCP_DISCOVER), S(NONE), "");
	event.kind = K(SCRIPT);
	event.stage = S(SCRIPT);
	event.at_ms = 91000;
	event.number = ++number;
	changed = stored_event_step(timeline, &event, 0);
	assert_non_null(changed);
	assert_string_equal(changed->profile, "local");
	timeline_free(timeline);
}

static void firmware_that_begins_again_replaces_what_ran(void **state)
{
	struct timeline *timeline = timeline_new();
	const struct timeline_boot *boot, *again;
	(void)state;
	boot = tell(timeline, 1000, K(DHCP_DISCOVER), S(NONE), "");
	again = tell(timeline, 5000, K(DHCP_DISCOVER), S(NONE), ""); /* it repeats itself */
	assert_ptr_equal(boot, again);
	tell(timeline, 5100, K(DHCP_ACK), S(NONE), "x");
	tell(timeline, 6000, K(TFTP_DONE), S(LOADER), "ipxe/undionly.kpxe");
	again = tell(timeline, 9000, K(DHCP_DISCOVER), S(NONE), "");
	assert_ptr_not_equal(boot, again);
	assert_int_equal(boot->verdict.state, PXE__BOOT_STATE__BOOT_REPLACED);
	assert_int_equal(again->verdict.state, PXE__BOOT_STATE__BOOT_RUNNING);
	/* Long silence begins a boot, too. */
	assert_ptr_not_equal(
		again, tell(timeline, 9001 + TIMELINE_AGAIN_MS, K(DHCP_DISCOVER), S(NONE), ""));
	assert_int_equal(boots_of(timeline), 3);
	timeline_free(timeline);
}

static void steps_of_other_nodes_join_in_order_of_time_and_once(void **state)
{
	struct timeline *timeline = timeline_new();
	const struct timeline_boot *boot;
	Pxe__Event twice = PXE__EVENT__INIT;
	char node[] = "pxe2";
	uint8_t mac[6] = {0x52, 0x54, 0, 0, 0, 1};
	(void)state;
	boot_all(timeline, 1000);
	boot = tell_of(timeline, 1, "pxe2", 1500, K(TFTP_FAILED), S(LOADER), "late");
	assert_non_null(boot);
	assert_int_equal(steps_of(timeline, boot), 13); /* in order: steps_of() looks */
	assert_int_equal(boot->newest_ms, 5100);
	assert_int_equal(boot->nodes, 3);
	twice.node = node;
	twice.at_ms = 1500;
	twice.number = number;
	twice.kind = K(TFTP_FAILED);
	twice.mac = (ProtobufCBinaryData){6, mac};
	assert_null(stored_event_step(timeline, &twice, 0));
	assert_int_equal(steps_of(timeline, boot), 13);
	timeline_free(timeline);
}

static void a_system_that_renews_is_no_boot(void **state)
{
	struct timeline *timeline = timeline_new();
	(void)state;
	assert_null(tell(timeline, 1000, K(DHCP_REQUEST), S(SYSTEM), ""));
	assert_null(tell(timeline, 1000, K(DHCP_ACK), S(SYSTEM), ""));
	assert_null(tell(timeline, 1000, K(SYSTEM_UP), S(SYSTEM), ""));
	boot_all(timeline, 2000);
	assert_non_null(tell(timeline, 20000, K(SYSTEM_UP), S(SYSTEM), ""));
	assert_int_equal(tell(timeline, 90000, K(SYSTEM_UP), S(SYSTEM), "")->newest_ms, 20000);
	assert_int_equal(boots_of(timeline), 1);
	timeline_free(timeline);
}

static void old_boots_make_room_and_one_boot_takes_no_more_than_its_steps(void **state)
{
	struct timeline *timeline = timeline_new();
	const struct timeline_boot *boot = NULL;
	(void)state;
	for (unsigned i = 0; i < 3 * TIMELINE_BOOTS; i++) {
		tell_of(timeline, i, "pxe1", 1000 + i, K(DHCP_DISCOVER), S(NONE), "");
		boot = tell_of(timeline, i, "pxe1", 1001 + i, K(DHCP_ACK), S(NONE), "x");
	}
	assert_int_equal(boots_of(timeline), TIMELINE_BOOTS);
	assert_non_null(timeline_boot_of_ip(timeline, boot->ip));
	for (unsigned i = 0; i < 1000; i++)
		boot = tell(timeline, 100000, K(TFTP_DONE), S(FILE), "boot/grub/x.mod");
	assert_int_equal(steps_of(timeline, boot), TIMELINE_STEPS - 8);
	boot = tell(timeline, 200000, K(PHONE_HOME), S(NONE), "ok");
	assert_int_equal(steps_of(timeline, boot), TIMELINE_STEPS - 7);
	for (unsigned i = 0; i < TIMELINE_POOL / 100; i++) { /* more steps than the pool has */
		for (unsigned j = 0; j < 150; j++) {
			boot = tell_of(timeline, 50000 + i, "pxe1", 300000 + j, K(TFTP_DONE),
				S(FILE), "x");
			assert_non_null(boot);
		}
		assert_int_equal(steps_of(timeline, boot), 150);
	}
	assert_true(boots_of(timeline) <= TIMELINE_POOL / 150 + 1);
	timeline_free(timeline);
}

/* ---- files */

static void make_event(Pxe__Event *event, char *text, uint64_t at_ms)
{
	pxe__event__init(event);
	event->at_ms = at_ms;
	event->kind = K(SYSLOG);
	event->text = text;
}

static bool count_event(void *ctx, const Pxe__Event *event)
{
	unsigned *seen = ctx;
	assert_int_equal(event->at_ms, *seen + 1);
	(*seen)++;
	return true;
}

static void write_events(struct timeline_history *history, unsigned from, unsigned to)
{
	struct event_bytes bytes = {0};
	char text[] = "a line";
	for (unsigned i = from; i <= to; i++) {
		Pxe__Event event;
		make_event(&event, text, i);
		assert_true(event_bytes_add(&bytes, &event));
	}
	assert_int_equal(timeline_history_write(history, bytes.data, bytes.bytes), 0);
	event_bytes_fini(&bytes);
}

static void history_is_there_after_a_restart_and_a_torn_tail_is_cut_off(void **state)
{
	char directory[] = "/tmp/timeline.XXXXXX", path[64], text[256];
	struct timeline_history *history;
	unsigned seen = 0;
	int fd;
	(void)state;
	assert_non_null(mkdtemp(directory));
	assert_int_equal(timeline_history_open(directory, &history, text, sizeof text), 0);
	write_events(history, 1, 10);
	timeline_history_close(history);
	snprintf(path, sizeof path, "%s/events.00000000", directory);
	fd = open(path, O_WRONLY | O_APPEND);
	assert_true(fd >= 0);
	assert_int_equal(write(fd, "\x40half", 5), 5); /* of 64 bytes */
	close(fd);
	assert_int_equal(timeline_history_open(directory, &history, text, sizeof text), 0);
	write_events(history, 11, 12);
	assert_int_equal(timeline_history_each(history, NULL, count_event, &seen), 0);
	assert_int_equal(seen, 12);
	timeline_history_close(history);
	unlink(path);
	rmdir(directory);
}

static void files_are_bounded(void **state)
{
	char directory[] = "/tmp/timeline.XXXXXX", path[64], text[256];
	static char line[3001];
	struct timeline_history *history;
	struct event_bytes bytes = {0};
	struct stat stat_buffer;
	unsigned there = 0;
	Pxe__Event event;
	(void)state;
	memset(line, 'x', sizeof line - 1);
	assert_non_null(mkdtemp(directory));
	assert_int_equal(timeline_history_open(directory, &history, text, sizeof text), 0);
	make_event(&event, line, 1);
	while (bytes.bytes < 1000000)
		assert_true(event_bytes_add(&bytes, &event));
	for (unsigned i = 0; i < 50; i++)
		assert_int_equal(timeline_history_write(history, bytes.data, bytes.bytes), 0);
	event_bytes_fini(&bytes);
	timeline_history_close(history);
	for (unsigned i = 0; i < 20; i++) {
		snprintf(path, sizeof path, "%s/events.%08u", directory, i);
		if (stat(path, &stat_buffer) == 0) {
			there++;
			assert_true(stat_buffer.st_size <= HISTORY_SEGMENT_BYTES);
			unlink(path);
		}
	}
	assert_int_equal(there, HISTORY_SEGMENTS);
	assert_int_equal(rmdir(directory), 0);
}

static void expect_taken(const char *pattern, char *host, bool is_taken)
{
	struct timeline_filter *filter = timeline_filter_new(NULL, pattern, &host, host != NULL);

	assert_int_equal(
		timeline_filter_takes(filter, (ProtobufCBinaryData){6, (uint8_t[6]){2}}, "n07"),
		is_taken);
	timeline_filter_free(filter);
}

static void filters_take_machines_and_names(void **state)
{
	(void)state;
	expect_taken("", NULL, true);
	expect_taken("03:00:00:00:00:00", NULL, false);
	expect_taken("02:00:00:00:00:00", NULL, true);
	expect_taken("n1*", NULL, false);
	expect_taken("n0*", NULL, true);
	expect_taken("@", (char[]){"n0"}, false);
	expect_taken("@", (char[]){"n07"}, true);
}

#define IP4_OF_ONE 0x0a000001
#define IP6_OF_ONE IP6(0x20010db800000000, 1)

/* An event of the machine that tell() is about. `arch` 0: none. */
static const struct timeline_boot *tell_by(struct timeline *timeline, ipaddr ip, uint64_t at_ms,
	Pxe__EventKind kind, uint32_t arch, const char *text)
{
	Pxe__Event event = PXE__EVENT__INIT;
	uint8_t mac[6] = {0x52, 0x54, 0, 0, 0, 1}, bytes[IP_BYTES_MAX];
	event.at_ms = at_ms;
	event.kind = kind;
	event.arch = arch;
	event.text = (char *)(uintptr_t)text;
	event.mac = (ProtobufCBinaryData){sizeof mac, mac};
	event.ip = msg_ip_field(ip, bytes);
	return stored_event_step(timeline, &event, 0);
}

static void a_boot_by_both_families_is_one_boot(void **state)
{
	struct timeline *timeline = timeline_new();
	const struct timeline_boot *boot;
	(void)state;
	tell_by(timeline, 0, 1000, K(DHCP_DISCOVER), 8, "");
	tell(timeline, 1100, K(TFTP_DONE), S(LOADER), "ipxe/snponly.efi");
	tell_by(timeline, IP6_ANY, 1200, K(DHCP_DISCOVER), 0, ""); /* UEFI's IPv6 driver */
	tell(timeline, 1300, K(SCRIPT), S(SCRIPT), "boot.ipxe");   /* it exits */
	tell_by(timeline, IP6_ANY, 2000, K(DHCP_DISCOVER), 8, "");
	tell_by(timeline, IP6_OF_ONE, 2100, K(TFTP_DONE), 0, "ipxe/snponly.efi");
	tell_by(timeline, 0, 3000, K(DHCP_DISCOVER), 8, "iPXE");
	tell_by(timeline, IP6_ANY, 3001, K(DHCP_DISCOVER), 8, "iPXE");
	boot = tell_by(timeline, IP6_OF_ONE, 3100, K(SCRIPT), 0, "boot.ipxe");
	assert_int_equal(boots_of(timeline), 1);
	assert_ptr_equal(timeline_boot_of_ip(timeline, IP4_OF_ONE), boot);
	assert_ptr_equal(timeline_boot_of_ip(timeline, IP6_OF_ONE), boot);
	tell_by(timeline, 0, 4000, K(DHCP_DISCOVER), 8, ""); /* a restart */
	assert_int_equal(boots_of(timeline), 2);
	timeline_free(timeline);
}

static void a_system_adds_its_address_of_the_other_family_once(void **state)
{
	struct timeline *timeline = timeline_new();
	const struct timeline_boot *boot;
	(void)state;
	boot_all(timeline, 1000);
	boot = tell(timeline, 20000, K(SYSTEM_UP), S(SYSTEM), "");
	tell(timeline, 20100, K(PHONE_HOME), S(NONE), "ok");
	assert_ptr_equal(tell_by(timeline, IP6_OF_ONE, 21000, K(SYSTEM_UP), 0, ""), boot);
	assert_true(boot->ip == IP4_OF_ONE && boot->ip6 == IP6_OF_ONE);
	assert_int_equal(boot->verdict.state, PXE__BOOT_STATE__BOOT_REPORTED);
	const unsigned steps = boot->step_count;
	assert_int_equal(
		tell_by(timeline, IP6_OF_ONE, 22000, K(SYSTEM_UP), 0, "")->step_count, steps);
	timeline_free(timeline);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_the_system_does_leaves_the_profile_that_was_booted),
		cmocka_unit_test(a_discover_that_another_nodes_step_overtook_is_no_restart),
		cmocka_unit_test(a_discover_that_waited_in_a_slow_node_is_no_restart),
		cmocka_unit_test(a_boot_goes_from_discover_to_the_systems_report),
		cmocka_unit_test(firmware_that_begins_again_replaces_what_ran),
		cmocka_unit_test(steps_of_other_nodes_join_in_order_of_time_and_once),
		cmocka_unit_test(a_system_that_renews_is_no_boot),
		cmocka_unit_test(old_boots_make_room_and_one_boot_takes_no_more_than_its_steps),
		cmocka_unit_test(history_is_there_after_a_restart_and_a_torn_tail_is_cut_off),
		cmocka_unit_test(files_are_bounded),
		cmocka_unit_test(filters_take_machines_and_names),
		cmocka_unit_test(a_boot_by_both_families_is_one_boot),
		cmocka_unit_test(a_system_adds_its_address_of_the_other_family_once),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
