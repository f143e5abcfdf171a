/* What steps of a boot mean, as proto/msg/boot_stages.c derives it. The web page displays the same cases
 * (tests/lab/monitoring/test_stages.py). */
#include "ctl/top/stages.h"

#include "proto/codec/msg_json_read.h"
#include "proto/msg/boot_stages.h"
#include "proto/msg/msg_copy.h"
#include "tests/unit/beside.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define LATER_MS 30000 /* after its start each boot is looked at */

static const char *const ends[] = {[END_RUNNING] = "running",
	[END_UP] = "up",
	[END_FAILED] = "failed",
	[END_STALLED] = "stalled",
	[END_REPLACED] = "replaced",
	[END_DISK] = "disk"};

static Pxe__Boot *read_boot(const json_t *json)
{
	Pxe__Boot *boot = (Pxe__Boot *)edit_new(&pxe__boot__descriptor);
	char error[256] = "";

	if (msg_json_read(json, &boot->base, error, sizeof error) != 0)
		fail_msg("%s", error);
	return boot;
}

/* [["DHCP", 0, 2000], ...]; the page leaves out what took no time. */
static json_t *stages_json(const struct stages *stages)
{
	json_t *list = json_array();

	for (size_t i = 0; i < stages->part_count; i++)
		if (stages->part[i].from_ms < stages->part[i].to_ms)
			json_array_append_new(list,
				json_pack("[s, I, I]", stages_name(stages->part[i].stage),
					(json_int_t)(stages->part[i].from_ms - stages->from_ms),
					(json_int_t)(stages->part[i].to_ms - stages->from_ms)));
	return list;
}

static json_t *nodes_json(const struct stages *stages)
{
	json_t *list = json_array();

	for (size_t i = 0; i < stages->node_count; i++)
		json_array_append_new(list, json_string(stages->node[i]));
	return list;
}

/* [[0, "EVENT_DHCP_DISCOVER", "pxe1 pxe2"], ...] */
static json_t *lines_json(const Pxe__Boot *boot)
{
	json_t *list = json_array();
	struct story_line *lines;
	size_t count = story_read(boot, &lines);

	for (size_t i = 0; i < count; i++) {
		const ProtobufCEnumValue *kind = protobuf_c_enum_descriptor_get_value(
			&pxe__event_kind__descriptor, (int)lines[i].step->kind);
		char nodes[200] = "";
		for (size_t n = 0; n < lines[i].node_count; n++)
			snprintf(nodes + strlen(nodes), sizeof nodes - strlen(nodes), "%s%s",
				n > 0 ? " " : "", lines[i].node[n]);
		json_array_append_new(
			list, json_pack("[I, s, s]",
				      (json_int_t)(lines[i].first->at_ms - boot->started_ms),
				      kind->name, nodes));
	}
	free(lines);
	return list;
}

/* Takes `found`. */
static void expect(const json_t *one, const char *key, json_t *found)
{
	if (!json_equal(json_object_get(one, key), found))
		fail_msg("%s: its %s are %s, not %s",
			json_string_value(json_object_get(one, "what")), key,
			json_dumps(found, JSON_ENCODE_ANY),
			json_dumps(json_object_get(one, key), JSON_ENCODE_ANY));
	json_decref(found);
}

static void boots_are_read_as_the_web_page_reads_them(void **state)
{
	char *path = beside("unit/ctl/top/boots.json");
	json_t *cases = json_load_file(path, 0, NULL), *one;
	size_t at;

	(void)state;
	assert_true(json_array_size(cases) > 0);
	json_array_foreach(cases, at, one)
	{
		Pxe__Boot *boot = read_boot(json_object_get(one, "boot"));
		Pxe__Boot sent = *boot;
		struct boot_stages memory;
		struct stages stages;

		boot_stages_derive(&sent, &memory); /* as a node does */
		stages_read(&sent, boot->started_ms + LATER_MS, &stages);
		expect(one, "end", json_string(ends[stages.end]));
		expect(one, "stages", stages_json(&stages));
		expect(one, "nodes", nodes_json(&stages));
		expect(one, "lines", lines_json(boot));
		pxe__boot__free_unpacked(boot, NULL);
	}
	json_decref(cases);
	free(path);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(boots_are_read_as_the_web_page_reads_them),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
