/* Every pair of conditions on two nodes: if either can serve a machine, one does [P11]. */
#include "store/fitness/fitness.h"

#include "proto/base/array.h"
#include "tests/unit/beside.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* The IPv4 machines that would boot from a node if it served. */
enum { LOCAL = 1, RELAYED = 2, BOTH = LOCAL | RELAYED };

/* Written from what each fault does to machines, without regard to the ranks. Every condition that a
 * detector sets needs an entry. */
static const struct {
	const char *code;
	unsigned boots;
} facts[] = {{"fit", BOTH}, {"draining", BOTH}, {"no_quorum", BOTH}, {"isolated", BOTH},
	{"remote", RELAYED}, {"split_segment", BOTH}, {"no_service_address", BOTH},
	{"on_trial", BOTH}, {"recovering", BOTH}, {"writes_stall", BOTH}, {"packet_loss", BOTH},
	{"no_route", LOCAL}, {"rp_filter", LOCAL}, {"firewall_ip6", BOTH},
	{"probes_fail_ip6", BOTH}, {"reads_hang", 0}, {"read_errors", 0}, {"no_descriptors", 0},
	{"firewall", 0}, {"frames_lost", 0}, {"enslaved", 0}, {"address_filter", 0},
	{"probes_fail", 0}, {"no_address", 0}, {"no_link", 0}, {"no_interface", 0},
	{"off_segment", 0}, {"starting", 0}, {"stopping", 0}, {"removing", 0},
	{"address_changed", 0}, {"key_refused", 0}, {"port_in_use", 0}, {"removed", 0},
	{"left_behind", 0}, {"clone", 0}, {"moved", 0}, {"state_differs", 0}, {"rolled_back", 0},
	{"forked", 0}, {"healing", 0}, {"converting", 0}, {"witness", 0}};

static uint64_t conditions_named(const char *code)
{
	for (unsigned bit = 0; bit < CONDITIONS_MAX; bit++)
		if (fitness_row(bit)->code != NULL && strcmp(fitness_row(bit)->code, code) == 0)
			return UINT64_C(1) << bit;
	assert_string_equal(code, "fit");
	return 0;
}

static struct fitness decided(uint64_t own, uint64_t other)
{
	struct fitness_others others = FITNESS_NO_OTHERS;

	fitness_others_add(&others, fitness_of(other));
	return fitness_of(own | fitness_decide(own, others));
}

static bool yields(uint64_t own, uint64_t other)
{
	const struct fitness node = decided(own, other);

	return FITNESS_HAS(node, WITHDRAWN) || FITNESS_HAS(node, STANDS_ASIDE);
}

static void every_condition_has_its_facts(void **state)
{
	uint64_t covered = CONDITIONS_DECIDED | CONDITION_BIT(UNKNOWN);

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(facts); i++)
		covered |= conditions_named(facts[i].code);
	assert_int_equal(covered, fitness_of(UINT64_MAX).conditions);
}

static unsigned served(struct fitness node, unsigned boots)
{
	return fitness_is(node, FITNESS_NO_DHCP) ? 0 : boots;
}

static void check_pair(size_t a, size_t b, uint64_t a_also, uint64_t b_also)
{
	const uint64_t first = conditions_named(facts[a].code) | a_also;
	const uint64_t second = conditions_named(facts[b].code) | b_also;
	const struct fitness one = decided(first, second), other = decided(second, first);

	if ((served(one, facts[a].boots) | served(other, facts[b].boots)) !=
		(facts[a].boots | facts[b].boots))
		fail_msg("%s and %s leave a machine unserved", facts[a].code, facts[b].code);
	/* A node from which nothing boots must attract no machine while the other one could serve it. */
	if (facts[a].boots == 0 && facts[b].boots != 0 &&
		(fitness_takes_share(one) || fitness_is_in_service(one) ||
			!fitness_is(one, FITNESS_ABSENT | FITNESS_NO_OWNER)))
		fail_msg("%s beside %s is worse than off", facts[a].code, facts[b].code);
	/* A decision must not change a rank, or two nodes could yield in turn forever. */
	assert_int_equal(one.rank, fitness_of(first).rank);
	assert_false(yields(first, second) && yields(second, first));
}

static void if_any_node_can_serve_a_machine_one_does(void **state)
{
	(void)state;
	for (size_t a = 0; a < ARRAY_COUNT(facts); a++)
		for (size_t b = 0; b < ARRAY_COUNT(facts); b++)
			for (unsigned drained = 0; drained < 4; drained++)
				check_pair(a, b, CONDITION_IF(drained & 1, DRAINING),
					CONDITION_IF(drained & 2, DRAINING));
}

static void the_decisions_are_those_of_the_table(void **state)
{
	char *path = beside("unit/store/fitness/decisions.txt"), line[1024];
	uint64_t listed = 0;

	(void)state;
	FILE *table = fopen(path, "r");

	free(path);
	assert_non_null(table);
	while (fgets(line, sizeof line, table) != NULL) {
		if (line[0] == '#' || line[0] == '\n')
			continue;
		const uint64_t own = conditions_named(strtok(line, ":"));

		assert_string_equal(strtok(NULL, " \n"), "fit");
		listed |= own;
		uint64_t columns = 0;

		for (const char *code; (code = strtok(NULL, " \n")) != NULL;)
			columns |= conditions_named(code);
		for (size_t i = 0; i < ARRAY_COUNT(facts); i++) {
			const uint64_t other = conditions_named(facts[i].code);

			if (yields(own, other) != ((other & ~columns) == 0))
				fail_msg(
					"%s beside %s differs from the table", line, facts[i].code);
		}
	}
	fclose(table);
	assert_false(yields(fitness_of(UINT64_MAX).conditions & ~listed & ~CONDITIONS_DECIDED, 0));
}

static void a_drained_node_takes_machines_only_as_a_last_resort(void **state)
{
	const uint64_t drained = CONDITION_BIT(DRAINING);

	(void)state;
	assert_false(fitness_takes_machines(decided(drained, 0)));
	assert_false(fitness_takes_machines(decided(drained, CONDITION_BIT(NO_QUORUM))));
	assert_true(fitness_takes_machines(decided(drained, CONDITION_BIT(NO_ROUTE))));
	assert_true(fitness_takes_machines(decided(drained, CONDITION_BIT(ON_TRIAL))));
	assert_true(fitness_takes_machines(decided(drained, CONDITION_BIT(WITNESS))));
}

static void a_successor_is_no_worse_than_the_drained_node(void **state)
{
	const struct fitness fit = fitness_of(0), closed = fitness_of(CONDITION_BIT(FIREWALL_IP6));

	(void)state;
	assert_true(fitness_can_succeed(fitness_of(CONDITION_BIT(ISOLATED)), fit.rank));
	assert_true(fitness_can_succeed(closed, closed.rank));
	assert_false(fitness_can_succeed(closed, fit.rank));
	assert_false(fitness_can_succeed(fitness_of(CONDITION_BIT(ON_TRIAL)), fit.rank));
	assert_false(fitness_can_succeed(fitness_of(CONDITION_BIT(NO_LINK)), fit.rank));
}

static void no_node_counts_on_a_condition_that_it_does_not_know(void **state)
{
	const uint64_t later = UINT64_C(1) << (CONDITIONS_MAX - 1);

	(void)state;
	assert_false(fitness_takes_machines(fitness_of(later)));
	assert_false(yields(CONDITION_BIT(FIREWALL), later));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_condition_has_its_facts),
		cmocka_unit_test(if_any_node_can_serve_a_machine_one_does),
		cmocka_unit_test(the_decisions_are_those_of_the_table),
		cmocka_unit_test(a_drained_node_takes_machines_only_as_a_last_resort),
		cmocka_unit_test(a_successor_is_no_worse_than_the_drained_node),
		cmocka_unit_test(no_node_counts_on_a_condition_that_it_does_not_know),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
