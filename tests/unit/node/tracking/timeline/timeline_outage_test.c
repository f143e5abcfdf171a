/* Which sequences of events amount to a step that no machine of a link passes [P11]. */
#include "node/tracking/timeline/timeline_outage.h"
#include "proto/base/array.h"
#include "proto/msg/msg_ip.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define LINK4      0x0a000000u
#define LINK6      IP6(0x20010db800200000, 0)
#define BOOTS      "doaldoAsk"
#define NONE_FOUND TRIES_STEPS

/* One character of a story. '4' and '6' select the family. */
static const struct line {
	char key;
	Pxe__EventKind kind;
	Pxe__BootStage stage, names;
	unsigned traits;
} lines[] = {
	{'d', .kind = EVENT_KIND(DHCP_DISCOVER)},
	{'u', .kind = EVENT_KIND(DHCP_DISCOVER)}, /* no pool admits the machine */
	{'o', EVENT_KIND(DHCP_OFFER), .names = EVENT_STAGE(LOADER)},
	{'n', .kind = EVENT_KIND(DHCP_OFFER)},
	{'x', .kind = EVENT_KIND(DHCP_REQUEST)}, /* to another server */
	{'a', EVENT_KIND(DHCP_ACK), .names = EVENT_STAGE(LOADER)},
	{'A', EVENT_KIND(DHCP_ACK), .names = EVENT_STAGE(SCRIPT)},
	{'p', EVENT_KIND(DHCP_PROXY), .names = EVENT_STAGE(LOADER)},
	{'b', .kind = EVENT_KIND(DHCP_OBSERVED)},
	{'[', EVENT_KIND(TFTP_START), .stage = EVENT_STAGE(LOADER)},
	{'l', EVENT_KIND(TFTP_DONE), .stage = EVENT_STAGE(LOADER)},
	{'f', EVENT_KIND(TFTP_DONE), .stage = EVENT_STAGE(FILE)},
	{'s', EVENT_KIND(SCRIPT), .stage = EVENT_STAGE(SCRIPT)},
	{'w', EVENT_KIND(SCRIPT), EVENT_STAGE(SCRIPT), .traits = TIMELINE_WAITS},
	{'m', EVENT_KIND(SCRIPT), EVENT_STAGE(SCRIPT), .traits = TIMELINE_MENU},
	{'q', .kind = EVENT_KIND(QUEUED)},
	{'(', EVENT_KIND(HTTP_START), .stage = EVENT_STAGE(KERNEL)},
	{'k', EVENT_KIND(HTTP_DONE), .stage = EVENT_STAGE(KERNEL)},
	{'S', EVENT_KIND(SYSTEM_UP), .stage = EVENT_STAGE(SYSTEM)},
};

struct rack {
	struct timeline *timeline;
	uint64_t now_ms;
	ipaddr link4;
	struct timeline_outage found;
};

static struct rack rack_new(void)
{
	return (struct rack){
		.timeline = timeline_new(), .now_ms = UINT64_C(1) << 40, .link4 = LINK4};
}

static void post(struct rack *rack, uint8_t machine, ipaddr link, const struct line *line)
{
	uint8_t ip[IP_BYTES_MAX], link_ip[IP_BYTES_MAX];
	char file[] = "file";
	Pxe__EventFacts facts = PXE__EVENT_FACTS__INIT;
	Pxe__Event event = PXE__EVENT__INIT;

	event.facts = &facts;
	event.at_ms = rack->now_ms += 30;
	event.kind = line->kind;
	event.stage = line->stage;
	event.arch = timeline_event_is_dhcp(line->kind);
	event.mac = (ProtobufCBinaryData){1, &machine};
	if (line->key != 'p')
		event.ip = msg_ip_field(link + machine, ip);
	if (strchr("don", line->key) != NULL)
		facts.link_ip = msg_ip_field(link, link_ip);
	facts.to_other_server = line->key == 'x';
	if (line->names != EVENT_STAGE(NONE)) {
		facts.file = file;
		event.boot_node_id = 1;
		event.boot_stage = line->names;
	}
	(void)timeline_step(rack->timeline, &event, line->traits);
}

static void play(struct rack *rack, uint8_t machine, const char *story)
{
	for (ipaddr link = rack->link4; *story != '\0'; story++) {
		if (*story == '4' || *story == '6')
			link = *story == '6' ? LINK6 : rack->link4;
		for (size_t i = 0; i < ARRAY_COUNT(lines); i++)
			if (lines[i].key == *story)
				post(rack, machine, link, &lines[i]);
	}
}

static void repeat(struct rack *rack, uint8_t machines, unsigned tries, const char *story)
{
	for (; tries > 0; tries--, rack->now_ms += 90000)
		for (uint8_t machine = 1; machine <= machines; machine++)
			play(rack, machine, story);
}

static void keep_outage(void *ctx, const struct timeline_outage *outage)
{
	struct rack *rack = ctx;

	assert_int_equal(rack->found.step, NONE_FOUND);
	rack->found = *outage;
}

static enum tries_step blocked_step(struct rack *rack)
{
	rack->found.step = NONE_FOUND;
	timeline_outage_each(rack->timeline, rack->now_ms, keep_outage, rack);
	return rack->found.step;
}

static void each_step_is_reported_until_a_machine_passes_it(void **state)
{
	static const struct {
		const char *story;
		enum tries_step step;
	} rows[] = {{"d", TRIES_OFFER}, {"do", TRIES_REQUEST}, {"doa", TRIES_LOADER},
		{"doadoa", TRIES_LOADER}, {"doaSf", TRIES_LOADER}, {"dpb", TRIES_LOADER},
		{"6doa", TRIES_LOADER}, {"doaldoA", TRIES_SCRIPT}, {"doaldoAs", TRIES_KERNEL},
		{"doalfdoAs(", TRIES_KERNEL}, {"doaldoAms", TRIES_KERNEL}, {"dpb[S", TRIES_LOADER}};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
		const bool is6 = rows[i].story[0] == '6';
		struct rack rack = rack_new();

		repeat(&rack, 4, 1, BOOTS);
		repeat(&rack, 4, TRIES_NEEDED - 1, rows[i].story);
		assert_int_equal(blocked_step(&rack), NONE_FOUND);
		repeat(&rack, 4, 1, rows[i].story);
		assert_int_equal(blocked_step(&rack), rows[i].step);
		assert_int_equal(rack.found.machines, 4);
		assert_true(rack.found.link_ip == (is6 ? LINK6 : LINK4));
		play(&rack, 9, is6 ? "6" BOOTS : BOOTS);
		assert_int_equal(blocked_step(&rack), NONE_FOUND);
		timeline_free(rack.timeline);
	}
}

static void machines_of_which_nothing_is_expected_are_no_evidence(void **state)
{
	static const char *const stories[] = {BOOTS, "u", "dn", "dox", "dxo", "dp", "dpbS", "doal",
		"doaf", "doaldoAw", "doaldoAq", "doaldoA6doA4sk", "6d4doaldoAsk", "dpb", "dpb[l",
		"doaldoAm", "doaldoAmsk"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(stories); i++) {
		struct rack rack = rack_new();

		repeat(&rack, 6, 6, stories[i]);
		if (blocked_step(&rack) != NONE_FOUND)
			fail_msg("%s", stories[i]);
		timeline_free(rack.timeline);
	}
}

static void new_machines_count_if_they_follow_the_proxy_offer(void **state)
{
	struct rack rack = rack_new();

	(void)state;
	repeat(&rack, 3, TRIES_NEEDED - 1, "dpb[[");
	assert_int_equal(blocked_step(&rack), NONE_FOUND);
	repeat(&rack, 3, 1, "dpb[");
	assert_int_equal(blocked_step(&rack), TRIES_LOADER);
	repeat(&rack, 3, 1, "dpb[l");
	repeat(&rack, 3, TRIES_NEEDED, "dpbS");
	assert_int_equal(blocked_step(&rack), NONE_FOUND);
	timeline_free(rack.timeline);
}

static void two_machines_and_a_try_in_progress_are_too_few(void **state)
{
	struct rack rack = rack_new();

	(void)state;
	repeat(&rack, 2, 9, "doa");
	repeat(&rack, 3, 2, "doa");
	play(&rack, 3, "doa");
	assert_int_equal(blocked_step(&rack), NONE_FOUND);
	rack.now_ms += 10000;
	assert_int_equal(blocked_step(&rack), TRIES_LOADER);
	timeline_free(rack.timeline);
}

static void silence_and_lost_events_end_an_outage_but_other_links_do_not(void **state)
{
	struct rack rack = rack_new();

	(void)state;
	repeat(&rack, 3, 3, "doa");
	timeline_set_gaps(rack.timeline, 1);
	assert_int_equal(blocked_step(&rack), NONE_FOUND);
	repeat(&rack, 3, 1, "doa");
	rack.link4 += 256;
	play(&rack, 9, BOOTS);
	assert_int_equal(blocked_step(&rack), TRIES_LOADER);
	rack.now_ms += TRIES_KEPT_MS;
	assert_int_equal(blocked_step(&rack), NONE_FOUND);
	rack.link4 = LINK4;
	repeat(&rack, 3, 1, "doa");
	assert_int_equal(blocked_step(&rack), NONE_FOUND);
	timeline_free(rack.timeline);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_step_is_reported_until_a_machine_passes_it),
		cmocka_unit_test(machines_of_which_nothing_is_expected_are_no_evidence),
		cmocka_unit_test(new_machines_count_if_they_follow_the_proxy_offer),
		cmocka_unit_test(two_machines_and_a_try_in_progress_are_too_few),
		cmocka_unit_test(silence_and_lost_events_end_an_outage_but_other_links_do_not),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
