/* What monitoring is told: healthy or not, and each reason. */
#include "proto/finding/health.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static char ok[] = "ok", down[] = "down", healthy[] = "healthy", degraded[] = "degraded",
	    no_quorum[] = "no quorum", removed[] = "removed",
	    names[3][8] = {"pxe1", "pxe2", "pxe3"}, problem[] = "nobody answers for it",
	    advice[] = "2 voters: add a third";
static uint8_t service_ip[4] = {10, 0, 0, 5};

/* Three sound nodes with a service address, and one warning that is only advice. */
struct site {
	Pxe__Status status;
	Pxe__NodeStatus node[3], *nodes[3];
	Pxe__ServiceAddress address, *service[1];
	Pxe__Diagnostic warning, *warnings[1];
	struct findings reasons;
	bool ready;
};

static int setup(void **state)
{
	struct site *s = calloc(1, sizeof *s);

	assert_non_null(s);
	pxe__status__init(&s->status);
	for (size_t i = 0; i < 3; i++) {
		pxe__node_status__init(&s->node[i]);
		s->node[i].name = names[i];
		s->node[i].state = ok;
		s->nodes[i] = &s->node[i];
	}
	pxe__service_address__init(&s->address);
	s->address.ip = (ProtobufCBinaryData){4, service_ip};
	s->service[0] = &s->address;
	pxe__diagnostic__init(&s->warning);
	s->warning.text = s->warning.fact = advice;
	s->warnings[0] = &s->warning;
	s->status.health = healthy;
	s->status.node = names[0];
	s->status.voters = 3;
	s->status.voters_up = 3;
	s->status.nodes = s->nodes;
	s->status.n_nodes = 3;
	s->status.service = s->service;
	s->status.n_service = 1;
	s->status.diagnostics = s->warnings;
	s->status.n_diagnostics = 1;
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct site *s = *state;

	finding_clear(&s->reasons);
	free(s);
	return 0;
}

static void judge(struct site *s)
{
	finding_clear(&s->reasons);
	s->ready = health_of(&s->status, &s->reasons);
}

static void a_healthy_cluster_has_no_reason_whatever_it_is_advised(void **state)
{
	struct site *s = *state;

	judge(s);
	assert_int_equal(s->reasons.count, 0);
	assert_true(s->ready); /* although Status.ready is unset, as by an older node */
}

static void each_thing_that_degrades_is_a_reason(void **state)
{
	struct site *s = *state;

	s->status.health = degraded;
	s->node[1].state = down;
	s->node[1].silent_ms = 240000;
	s->node[2].differs = true;
	s->address.problem = problem;
	s->status.no_space = true;
	judge(s);
	assert_int_equal(s->reasons.count, 4);
	assert_string_equal(s->reasons.item[0].diag.text, "node pxe2 is down for 4m");
	assert_string_equal(
		s->reasons.item[1].diag.text, "the state of pxe3 differs from the other nodes'");
	assert_string_equal(
		s->reasons.item[2].diag.text, "service address 10.0.0.5: nobody answers for it");
	assert_non_null(strstr(s->reasons.item[3].diag.text, "no space: the disks of a majority"));
	assert_false(s->ready);
}

static void a_problem_is_a_reason_but_leaves_the_nodes_ready(void **state)
{
	struct site *s = *state;
	char text[] = "profile p cannot boot";
	Pxe__Problem boot = PXE__PROBLEM__INIT, *problems[] = {&boot};

	boot.text = text;
	s->status.problems = problems;
	s->status.n_problems = 1;
	s->status.health = degraded;
	s->status.ready = true;
	judge(s);
	assert_true(s->ready);
	assert_int_equal(s->reasons.count, 1);
	assert_string_equal(s->reasons.item[0].diag.text, text);

	s->status.ready = false;
	s->node[1].state = down;
	judge(s);
	assert_false(s->ready);
	assert_int_equal(s->reasons.count, 2);
	assert_string_equal(s->reasons.item[1].diag.text, text);
}

static void a_lost_quorum_is_the_first_reason(void **state)
{
	struct site *s = *state;

	s->status.health = no_quorum;
	s->status.voters_up = 1;
	s->node[1].state = s->node[2].state = down;
	s->node[1].silent_ms = s->node[2].silent_ms = 60000;
	judge(s);
	assert_int_equal(s->reasons.count, 3);
	assert_string_equal(s->reasons.item[0].diag.text, "no quorum: 1 of 3 voters are up");
}

/* What a removed node knows of the others is old. */
static void what_has_no_words_here_is_told_by_the_warnings(void **state)
{
	struct site *s = *state;

	s->status.health = removed;
	s->node[1].state = down;
	judge(s);
	assert_int_equal(s->reasons.count, 1);
	assert_string_equal(s->reasons.item[0].diag.text, advice);
	s->status.n_diagnostics = 0;
	judge(s);
	assert_int_equal(s->reasons.count, 1);
	assert_string_equal(s->reasons.item[0].diag.text, "pxe1 reports the cluster as removed");
}

static void the_summary_has_whole_facts_and_no_remedies(void **state)
{
	struct site *s = *state;
	Pxe__Problem lost = PXE__PROBLEM__INIT, *problems[] = {&lost};
	char text[SUMMARY_BYTES];

	lost.fact = (char[]){"profile a cannot boot: it lacks 'Vol. 2.iso'"};
	lost.text = (char[]){"profile a cannot boot: it lacks 'Vol. 2.iso'. Push it"};
	s->status.health = degraded;
	s->status.ready = true;
	s->status.problems = problems;
	s->status.n_problems = 1;
	(void)summary_of_cluster(&s->status, text);
	assert_non_null(
		strstr(text, "degraded: profile a cannot boot: it lacks 'Vol. 2.iso'. 0 of 3"));
	s->status.left_behind = true;
	(void)summary_of_cluster(&s->status, text);
	assert_non_null(strstr(text, "the cluster continues without it; profile a"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_healthy_cluster_has_no_reason_whatever_it_is_advised, setup, teardown),
		cmocka_unit_test_setup_teardown(
			each_thing_that_degrades_is_a_reason, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_problem_is_a_reason_but_leaves_the_nodes_ready, setup, teardown),
		cmocka_unit_test_setup_teardown(
			the_summary_has_whole_facts_and_no_remedies, setup, teardown),
		cmocka_unit_test_setup_teardown(a_lost_quorum_is_the_first_reason, setup, teardown),
		cmocka_unit_test_setup_teardown(
			what_has_no_words_here_is_told_by_the_warnings, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
