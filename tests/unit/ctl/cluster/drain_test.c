/* When a node that drains may be stopped, and how the status tells where a service address is. */
#include "ctl/cluster/drain.h"
#include "proto/finding/finding.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static char ok[] = "ok", down[] = "down", healthy[] = "healthy", learner[] = "learner",
	    no_quorum[] = "no quorum", names[3][8] = {"pxe1", "pxe2", "pxe3"},
	    tftp[] = "tftp_active", http[] = "http_active";
static uint8_t service_ip[4] = {10, 0, 0, 5};

/* Three sound nodes; pxe1 has the service address, pxe2 leads. */
struct site {
	Pxe__Status status;
	Pxe__NodeStatus node[3], *nodes[3];
	Pxe__Counter counter[2], *counters[2];
	ProtobufCBinaryData held[1];
	Pxe__ServiceAddress address, *service[1];
	char *held_by[2], *from[1];
	char text[DRAIN_TEXT_BYTES];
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
		s->node[i].can_hold = true;
		s->nodes[i] = &s->node[i];
	}
	for (size_t i = 0; i < 2; i++) {
		pxe__counter__init(&s->counter[i]);
		s->counter[i].name = i == 0 ? tftp : http;
		s->counters[i] = &s->counter[i];
	}
	s->held[0] = (ProtobufCBinaryData){4, service_ip};
	s->node[0].held_ip = s->held;
	s->node[0].n_held_ip = 1;
	pxe__service_address__init(&s->address);
	s->address.ip = s->held[0];
	s->address.holder_id = 1;
	s->address.holder = names[0];
	s->address.taken = true;
	s->address.since_ms = 1000;
	s->address.held_by = s->held_by;
	s->address.from = s->from;
	s->held_by[0] = names[0];
	s->address.n_held_by = 1;
	s->service[0] = &s->address;
	s->status.health = healthy;
	s->status.leader = names[1];
	s->status.cluster_ms = 61000;
	s->status.nodes = s->nodes;
	s->status.n_nodes = 3;
	s->status.counters = s->counters;
	s->status.n_counters = 2;
	s->status.service = s->service;
	s->status.n_service = 1;
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	free(*state);
	return 0;
}

static void it_is_safe_without_lead_address_and_transfers(void **state)
{
	struct site *s = *state;
	s->node[0].n_held_ip = 0;
	assert_true(drain_is_safe(&s->status, "pxe1", false, s->text));
	assert_string_equal(s->text, "");
}

static void each_thing_that_it_has_is_waited_for_and_named(void **state)
{
	struct site *s = *state;
	assert_false(drain_is_safe(&s->status, "pxe1", false, s->text));
	assert_string_equal(s->text, "it owns 10.0.0.5");
	s->status.leader = names[0];
	s->counter[0].value = 1;
	s->counter[1].value = 2;
	assert_false(drain_is_safe(&s->status, "pxe1", false, s->text));
	assert_string_equal(s->text, "it is the leader; it owns 10.0.0.5; 3 transfers are running");
	s->status.leader = names[1];
	s->node[0].n_held_ip = 0;
	s->counter[0].value = 0;
	s->counter[1].value = 1;
	assert_false(drain_is_safe(&s->status, "pxe1", false, s->text));
	assert_string_equal(s->text, "1 transfer is running");
}

/* It serves until it stops; so what it has is no reason to wait, if that was accepted. */
static void who_cannot_be_relieved_is_waited_for_unless_forced(void **state)
{
	struct site *s = *state;
	s->status.leader = names[0];
	s->node[0].no_successor = (char[]){"pxe2 is draining, pxe3 is down"};
	assert_false(drain_is_safe(&s->status, "pxe1", false, s->text));
	assert_string_equal(s->text,
		"it is the leader; it owns 10.0.0.5, and no other node can take over: pxe2 is "
		"draining, pxe3 is down");
	assert_true(drain_is_safe(&s->status, "pxe1", true, s->text));
	assert_string_equal(s->text, "");
	s->counter[1].value = 1;
	assert_false(drain_is_safe(&s->status, "pxe1", true, s->text));
	assert_string_equal(s->text, "1 transfer is running");
	s->node[0].no_successor[0] = '\0'; /* pxe3 is back, and takes over */
	assert_false(drain_is_safe(&s->status, "pxe1", true, s->text));
	assert_string_equal(s->text, "it is the leader; it owns 10.0.0.5; 1 transfer is running");
}

static void an_idle_node_is_not_safe_while_the_others_need_it(void **state)
{
	struct site *s = *state;
	s->node[0].n_held_ip = 0;
	s->node[2].state = down;
	assert_false(drain_is_safe(&s->status, "pxe1", false, s->text));
	assert_string_equal(s->text, "the other nodes cannot commit changes without it");
	assert_true(drain_is_safe(&s->status, "pxe1", true, s->text));
	s->node[2].state = ok;
	s->node[0].no_successor = (char[]){"pxe2 is draining, pxe3 is a witness"};
	assert_false(drain_is_safe(&s->status, "pxe1", false, s->text));
	assert_string_equal(
		s->text, "no other node can take over: pxe2 is draining, pxe3 is a witness");
}

static void answers_that_the_kernel_still_sends_are_waited_for(void **state)
{
	struct site *s = *state;
	s->node[0].n_held_ip = 0;
	s->node[0].busy = 2;
	assert_int_equal(drain_transfers(&s->status, "pxe1"), 2);
	assert_false(drain_is_safe(&s->status, "pxe1", false, s->text));
	s->counter[1].value = 2;
	assert_int_equal(drain_transfers(&s->status, "pxe1"), 2);
}

static void a_transfer_from_a_service_address_counts_once(void **state)
{
	struct site *s = *state;
	s->node[0].busy = 1;
	s->counter[0].value = 1;
	assert_int_equal(drain_transfers(&s->status, "pxe1"), 1);
	s->counter[1].value = 1; /* and one from the node's own */
	assert_int_equal(drain_transfers(&s->status, "pxe1"), 2);
}

/* Each of them may be stopped, but not both. */
static void two_of_three_that_drain_break_the_majority_together(void **state)
{
	struct site *s = *state;
	assert_false(drain_breaks_with(&s->status, "pxe1", s->text));
	s->node[1].draining = true;
	assert_true(drain_breaks_with(&s->status, "pxe1", s->text));
	assert_string_equal(s->text, "pxe2");
	s->node[2].draining = true;
	assert_true(drain_breaks_with(&s->status, "pxe1", s->text));
	assert_string_equal(s->text, "pxe2, pxe3");
	s->node[2].state = down; /* without pxe1 there is none already */
	assert_false(drain_breaks_with(&s->status, "pxe1", s->text));
	assert_string_equal(s->text, "");
	s->node[2].state = ok;
	s->node[2].draining = false;
	s->node[1].raft_role = learner; /* one that has no vote is not missed, two voters are */
	assert_false(drain_breaks_with(&s->status, "pxe1", s->text));
}

static void the_status_tells_where_an_address_is(void **state)
{
	struct site *s = *state;
	char text[128];
	assert_string_equal(finding_service_state(&s->status, &s->address, text, sizeof text),
		"on pxe1 for 1m");
	s->address.taken = false;
	s->address.n_held_by = 0;
	s->from[0] = names[2];
	s->address.n_from = 1;
	assert_string_equal(finding_service_state(&s->status, &s->address, text, sizeof text),
		"moving from pxe3 to pxe1");
	s->address.n_from = 0;
	assert_string_equal(finding_service_state(&s->status, &s->address, text, sizeof text),
		"assigned to pxe1");
	s->status.health = no_quorum;
	assert_string_equal(finding_service_state(&s->status, &s->address, text, sizeof text),
		"was on pxe1 when the quorum was lost");
	s->status.health = healthy;
	s->address.holder_id = 0;
	assert_string_equal(finding_service_state(&s->status, &s->address, text, sizeof text),
		"without an owner for 1m");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			it_is_safe_without_lead_address_and_transfers, setup, teardown),
		cmocka_unit_test_setup_teardown(
			each_thing_that_it_has_is_waited_for_and_named, setup, teardown),
		cmocka_unit_test_setup_teardown(
			who_cannot_be_relieved_is_waited_for_unless_forced, setup, teardown),
		cmocka_unit_test_setup_teardown(
			an_idle_node_is_not_safe_while_the_others_need_it, setup, teardown),
		cmocka_unit_test_setup_teardown(
			answers_that_the_kernel_still_sends_are_waited_for, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_transfer_from_a_service_address_counts_once, setup, teardown),
		cmocka_unit_test_setup_teardown(
			two_of_three_that_drain_break_the_majority_together, setup, teardown),
		cmocka_unit_test_setup_teardown(
			the_status_tells_where_an_address_is, setup, teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
