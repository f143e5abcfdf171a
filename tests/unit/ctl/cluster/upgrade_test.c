/* What the status says of the state's level: when it is raised, and who holds it back. */
#include "ctl/cluster/cmd_upgrade.h"

#include "proto/rule/rule_level.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define HOUR_MS 3600000u

static char name[2][8] = {"pxe1", "pxe2"}, older[] = "0.8.0", newer[] = "0.9.0";

struct site {
	Pxe__Status status;
	Pxe__NodeStatus node[2], *nodes[2];
	char *held[2];
	Pxe__LevelHold holds[2];
	char text[640];
};

/* Two nodes of a new version, the state as the old one left it. */
static const char *text_of(struct site *s, uint32_t next, size_t held_count)
{
	pxe__status__init(&s->status);
	for (size_t i = 0; i < 2; i++) {
		pxe__node_status__init(&s->node[i]);
		s->node[i].name = name[i];
		s->node[i].version = newer;
		s->node[i].level_max = 9;
		s->nodes[i] = &s->node[i];
	}
	s->status.nodes = s->nodes;
	s->status.n_nodes = 2;
	s->status.cluster = name[0];
	s->status.level = 8;
	s->status.level_next = next;
	s->status.cluster_ms = 5 * HOUR_MS;
	s->status.level_at_ms = held_count == 0 ? 26 * HOUR_MS : 0;
	s->status.level_held_by = s->held;
	s->status.level_holds = s->holds;
	s->status.n_level_held_by = s->status.n_level_holds = held_count;
	return cmd_upgrade_text(&s->status, s->text, sizeof s->text);
}

static void it_says_until_when_one_can_go_back(void **state)
{
	struct site s;
	(void)state;
	assert_string_equal(text_of(&s, 9, 0),
		"to feature level 9 automatically in 21h; until then a downgrade to 0.8.0 is "
		"possible; to finish now: pxectl cluster upgrade");
	s.status.cluster_ms = 27 * HOUR_MS;
	assert_non_null(strstr(
		cmd_upgrade_text(&s.status, s.text, sizeof s.text), "level 9 automatically soon"));
	s.status.cluster = (char[]){""}; /* a new node that has no state yet */
	assert_string_equal(cmd_upgrade_text(&s.status, s.text, sizeof s.text), "");
}

static void it_names_who_holds_it_back(void **state)
{
	char old[] = "pxe2 has 0.8.0", setting[] = "hold-upgrade=yes";
	struct site s = {.held = {old, setting},
		.holds = {PXE__LEVEL_HOLD__LEVEL_HOLD_NODE, PXE__LEVEL_HOLD__LEVEL_HOLD_SETTING}};
	(void)state;
	assert_string_equal(text_of(&s, 9, 2),
		"to feature level 9 is blocked: pxe2 has 0.8.0; a downgrade to 0.8.0 is possible");
	s.held[0] = setting;
	s.holds[0] = PXE__LEVEL_HOLD__LEVEL_HOLD_SETTING;
	assert_string_equal(text_of(&s, 9, 1),
		"to feature level 9 is blocked: hold-upgrade=yes; a downgrade to 0.8.0 is "
		"possible; to finish now: pxectl cluster upgrade");
}

static void an_old_node_tells_what_the_others_know(void **state)
{
	struct site s;
	(void)state;
	text_of(&s, 0, 0);
	s.node[1].version = older;
	s.node[1].level_max = 8;
	assert_string_equal(cmd_upgrade_text(&s.status, s.text, sizeof s.text),
		"to feature level 9 is blocked: pxe2 has 0.8.0; a downgrade to 0.8.0 is possible");
}

static void the_highest_level_needs_no_upgrade_and_an_old_one_needs_a_conversion(void **state)
{
	struct site s;
	(void)state;
	text_of(&s, 0, 0);
	s.status.level = 9;
	assert_string_equal(cmd_upgrade_text(&s.status, s.text, sizeof s.text), "");
	s.status.level = 7;
	assert_string_equal(cmd_upgrade_text(&s.status, s.text, sizeof s.text),
		"from feature level 7 is required: the cluster converts its state once all nodes run 0.9.0 or newer");
}

static void levels_are_known_by_their_release(void **state)
{
	(void)state;
	assert_string_equal(rule_level_release(8), "0.8.0");
	assert_string_equal(rule_level_needs(9), "0.9.0 or newer");
	assert_string_equal(rule_level_needs(1000), "a newer version");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_says_until_when_one_can_go_back),
		cmocka_unit_test(it_names_who_holds_it_back),
		cmocka_unit_test(an_old_node_tells_what_the_others_know),
		cmocka_unit_test(
			the_highest_level_needs_no_upgrade_and_an_old_one_needs_a_conversion),
		cmocka_unit_test(levels_are_known_by_their_release),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
