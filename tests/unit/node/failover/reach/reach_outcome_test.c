/* A node judges itself by the probes of the others. */
#include "node/failover/reach/reach_reports.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define FAULT(name) PXE__SERVE_FAULT__SERVE_FAULT_##name

static const struct reach_result passes = {.passed = REACH_ALL}, fails = {REACH_HTTP, REACH_TFTP},
				 all_fail = {.failed = REACH_ALL}, none;

static struct reach_evidence beside_sound_node(struct reach_result service, struct reach_result own)
{
	return (struct reach_evidence){
		.seen = {.service = service, .own = own}, .elsewhere = passes};
}

static void expect(struct reach_outcome *outcome, struct reach_evidence evidence, unsigned rounds,
	Pxe__ServeFault fault, bool yields)
{
	while (rounds-- > 0)
		reach_outcome_step(outcome, &evidence);
	assert_int_equal(outcome->fault, fault);
	assert_int_equal(fitness_is(fitness_of(outcome->conditions), FITNESS_YIELDS), yields);
}

static void a_node_returns_when_its_own_address_serves_again(void **state)
{
	(void)state;
	struct reach_outcome outcome = {0};
	expect(&outcome, beside_sound_node(passes, passes), 1, FAULT(NONE), false);
	expect(&outcome, beside_sound_node(fails, fails), REACH_CONFIRM_ROUNDS - 1, FAULT(NONE),
		false);
	expect(&outcome, beside_sound_node(fails, fails), 1, FAULT(PROBES), true);
	expect(&outcome, beside_sound_node(none, fails), 10000, FAULT(PROBES), true);
	expect(&outcome, beside_sound_node(none, passes), 1, FAULT(NONE), false);
}

static void trials_of_a_service_address_become_rarer(void **state)
{
	(void)state;
	struct reach_outcome outcome = {0};
	const struct reach_evidence filtered = beside_sound_node(fails, passes),
				    idle = beside_sound_node(none, passes);
	for (unsigned trial = 0; trial < 4; trial++) {
		expect(&outcome, filtered, REACH_CONFIRM_ROUNDS, FAULT(SERVICE_ADDRESS), true);
		expect(&outcome, idle, (REACH_PAUSE_ROUNDS << trial) - 1, FAULT(SERVICE_ADDRESS),
			true);
		expect(&outcome, idle, REACH_TRIAL_ROUNDS / 2, FAULT(SERVICE_ADDRESS), false);
	}
	expect(&outcome, beside_sound_node(passes, passes), 1, FAULT(NONE), false);
}

static void probes_that_prove_nothing_cause_no_finding(void **state)
{
	(void)state;
	struct reach_outcome outcome = {0};
	const struct reach_evidence failing = beside_sound_node(fails, fails);
	struct reach_evidence alike = failing, busy = failing, booted = failing;
	alike.elsewhere = fails;
	busy.is_excused = true;
	booted.refuted = REACH_ALL;
	expect(&outcome, failing, 100, FAULT(NONE), false); /* they have never passed */
	expect(&outcome, beside_sound_node(passes, passes), 1, FAULT(NONE), false);
	expect(&outcome, alike, 100, FAULT(NONE), false);
	expect(&outcome, busy, 100, FAULT(NONE), false);
	expect(&outcome, booted, 1, FAULT(NONE), false);
	expect(&outcome, failing, 100, FAULT(NONE), false);
}

static void only_a_machine_shows_that_a_port_is_closed_to_all(void **state)
{
	(void)state;
	for (unsigned passed_rounds = 0; passed_rounds <= 1; passed_rounds++) {
		struct reach_outcome outcome = {0};
		struct reach_evidence closed = beside_sound_node(all_fail, all_fail),
				      missed = closed;
		missed.missed = REACH_ALL;
		expect(&outcome, beside_sound_node(passes, passes), passed_rounds, FAULT(NONE),
			false);
		expect(&outcome, closed, 100, FAULT(NONE), false);
		reach_outcome_step(&outcome, &missed);
		expect(&outcome, closed, REACH_CONFIRM_ROUNDS, FAULT(PROBES), true);
		expect(&outcome, beside_sound_node(none, passes), 1, FAULT(NONE), false);
		expect(&outcome, closed, 100, FAULT(NONE), false);
	}
}

static void a_missing_route_counts_only_if_another_node_has_it(void **state)
{
	(void)state;
	struct reach_outcome outcome = {0};
	struct reach_evidence evidence = {.path_fault = FAULT(NO_ROUTE)};
	expect(&outcome, evidence, 100, FAULT(NONE), false);
	evidence.other_has_path = true;
	expect(&outcome, evidence, REACH_CONFIRM_ROUNDS, FAULT(NO_ROUTE), true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_node_returns_when_its_own_address_serves_again),
		cmocka_unit_test(trials_of_a_service_address_become_rarer),
		cmocka_unit_test(probes_that_prove_nothing_cause_no_finding),
		cmocka_unit_test(only_a_machine_shows_that_a_port_is_closed_to_all),
		cmocka_unit_test(a_missing_route_counts_only_if_another_node_has_it),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
