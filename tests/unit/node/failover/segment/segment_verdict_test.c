/* Nodes on several segments, each deciding for itself from what the others have published. */
#include "node/failover/segment/segment_verdict.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NODES   3
#define ROUNDS  10
#define ON_LINK SEGMENT_ON_LINK
#define BOTH    (SEGMENT_ON_LINK | SEGMENT_GATEWAY)

struct node {
	struct segment_memory memory;
	uint64_t now_ms;
	struct segment_report report;
	uint32_t evidence;
	char segment; /* 0: not a member */
	bool is_down, is_drained, lacks_link;
};

static void decide(struct node nodes[NODES], size_t self, size_t addresses)
{
	struct node *node = &nodes[self];
	struct segment_input input = {.now_ms = node->now_ms += 500,
		.self = self + 1,
		.has_link = !node->lacks_link,
		.is_drained = node->is_drained,
		.evidence = node->evidence};

	for (uint32_t slot = 0; slot < addresses; slot++)
		input.service_ip[slot] = 0x0a000005 + slot;
	for (size_t i = 0; i < NODES; i++) {
		if (i == self || nodes[i].segment == 0)
			continue;
		struct segment_peer *peer = &input.peer[input.peer_count++];
		peer->id = i + 1;
		if (!nodes[i].is_down)
			peer->report = nodes[i].report;
		if (!nodes[i].is_down)
			peer->contact = nodes[i].segment == node->segment ? SEGMENT_ANSWERS
									  : SEGMENT_SILENT;
	}
	node->report = segment_verdict(&input, &node->memory);
}

/* A digit for each node: its barred slots; '-' if it does not run. */
static void expect(struct node nodes[NODES], size_t addresses, const char *barred)
{
	char found[NODES + 1] = "---";

	for (size_t step = 0; step < (size_t)ROUNDS * NODES; step++) {
		size_t i = step % NODES;
		if (nodes[i].segment == 0 || nodes[i].is_down)
			continue;
		decide(nodes, i, addresses);
		found[i] = (char)('0' + nodes[i].report.barred_slots);
	}
	assert_string_equal(found, barred);
}

static void let_links_settle(struct node nodes[NODES])
{
	for (size_t i = 0; i < NODES; i++)
		nodes[i].now_ms += SEGMENT_LINK_NEW_MS;
}

static void one_segment_bars_no_node_whatever_its_subnet(void **state)
{
	struct node nodes[NODES] = {
		{.segment = 'a', .evidence = ON_LINK}, {.segment = 'a'}, {.segment = 'a'}};

	(void)state;
	expect(nodes, 1, "000");
	nodes[0].is_down = true;
	expect(nodes, 1, "-00");
}

static void without_service_addresses_a_split_is_only_reported(void **state)
{
	struct node nodes[NODES] = {{.segment = 'a'}, {.segment = 'b'}};

	(void)state;
	expect(nodes, 0, "00-");
	assert_int_equal(nodes[1].report.unheard, 1);
}

static void evidence_beats_number_and_age(void **state)
{
	struct node nodes[NODES] = {{.segment = 'a', .evidence = ON_LINK},
		{.segment = 'a', .evidence = SEGMENT_GATEWAY}, {.segment = 'b', .evidence = BOTH}};

	(void)state;
	expect(nodes, 1, "110");
}

static void a_node_shares_the_evidence_of_its_side(void **state)
{
	struct node nodes[NODES] = {{.segment = 'a', .evidence = SEGMENT_GATEWAY}, {.segment = 'b'},
		{.segment = 'b', .evidence = ON_LINK}};

	(void)state;
	expect(nodes, 1, "100");
}

static void equal_evidence_leaves_it_to_the_weight(void **state)
{
	struct node nodes[NODES] = {{.segment = 'a'}, {.segment = 'b'}, {.segment = 'c'}};

	(void)state;
	expect(nodes, 1, "011");
	let_links_settle(nodes);
	nodes[0].lacks_link = true;
	decide(nodes, 0, 1);
	nodes[0].lacks_link = false;
	expect(nodes, 1, "101");
	nodes[2].segment = 'a';
	expect(nodes, 1, "010");
	nodes[0].is_drained = nodes[2].is_drained = true;
	expect(nodes, 1, "101");
	nodes[1].is_down = true;
	expect(nodes, 1, "0-0");
}

/* Its link is up before its daemon starts, and spanning tree still blocks its switch port. */
static void a_rebooted_node_takes_nothing_from_one_that_kept_running(void **state)
{
	struct node nodes[NODES] = {{.segment = 'a'}, {.segment = 'a'}};

	(void)state;
	expect(nodes, 1, "00-");
	let_links_settle(nodes);
	nodes[0] = (struct node){.segment = 'b', .now_ms = nodes[0].now_ms};
	expect(nodes, 1, "10-");
	nodes[0].segment = 'a';
	expect(nodes, 1, "00-");
}

static void each_address_stays_on_its_own_segment(void **state)
{
	struct node nodes[NODES] = {{.segment = 'a', .evidence = ON_LINK},
		{.segment = 'b', .evidence = ON_LINK << SEGMENT_EVIDENCE_BITS}};

	(void)state;
	expect(nodes, 2, "21-");
}

static void a_loss_on_evidence_outlasts_the_winner_and_its_gateway(void **state)
{
	struct node nodes[NODES] = {
		{.segment = 'a', .evidence = ON_LINK}, {.segment = 'b', .evidence = BOTH}};

	(void)state;
	expect(nodes, 1, "10-");
	nodes[1].evidence = ON_LINK;
	expect(nodes, 1, "10-");
	nodes[1].is_down = true;
	expect(nodes, 1, "1--");
}

static void a_loss_ends_with_new_evidence_contact_or_the_winners_removal(void **state)
{
	(void)state;
	for (unsigned way = 0; way < 3; way++) {
		struct node nodes[NODES] = {
			{.segment = 'a', .evidence = ON_LINK}, {.segment = 'b', .evidence = BOTH}};
		expect(nodes, 1, "10-");
		if (way == 0) {
			nodes[1].is_down = true;
			nodes[0].evidence = BOTH;
		} else if (way == 1) {
			nodes[1] = (struct node){.segment = 'a', .evidence = ON_LINK};
		} else {
			nodes[1].segment = 0;
		}
		expect(nodes, 1, way == 1 ? "00-" : "0--");
	}
}

static void a_peer_that_notices_no_split_takes_nothing_away(void **state)
{
	struct segment_memory memory = {0};
	const struct segment_input input = {.now_ms = 1,
		.self = 2,
		.has_link = true,
		.service_ip = {0x0a000005},
		.peer = {{1, SEGMENT_SILENT, {.weight = UINT64_MAX, .evidence = BOTH}}},
		.peer_count = 1};
	struct segment_report report = segment_verdict(&input, &memory);

	(void)state;
	assert_int_equal(report.barred_slots, 0);
	assert_int_equal(report.unheard, 1);
}

/* When a split ends, the peer may hear this side a moment before this node hears it. */
static void a_node_yields_after_a_delay_but_a_new_address_at_once(void **state)
{
	struct segment_memory memory = {.listed_ip = {0x0a000005}};
	struct segment_input input = {.now_ms = 10000,
		.self = 2,
		.has_link = true,
		.service_ip = {0x0a000005},
		.peer = {{1, SEGMENT_SILENT, {.weight = UINT64_MAX, .unheard = 2}}},
		.peer_count = 1};

	(void)state;
	assert_int_equal(segment_verdict(&input, &memory).barred_slots, 0);
	input.now_ms += SEGMENT_BEATEN_MS - 1;
	assert_int_equal(segment_verdict(&input, &memory).barred_slots, 0);
	input.now_ms++;
	assert_int_equal(segment_verdict(&input, &memory).barred_slots, 1);
	input.service_ip[1] = 0x0a000006;
	assert_int_equal(segment_verdict(&input, &memory).barred_slots, 3);
}

static void a_remote_node_owns_only_addresses_of_its_networks_even_alone(void **state)
{
	struct segment_memory memory = {0};
	const struct segment_input input = {.now_ms = 10000,
		.self = 2,
		.remote_from = 1,
		.has_link = true,
		.service_ip = {0x0a000005, 0x0a000305},
		.evidence = ON_LINK << SEGMENT_EVIDENCE_BITS,
		.peer = {{.id = 1, .contact = SEGMENT_APART}},
		.peer_count = 1};
	const struct segment_report report = segment_verdict(&input, &memory);

	(void)state;
	assert_true(report.is_remote);
	assert_int_equal(report.barred_slots, 1);
}

static void a_remote_peer_is_no_split_and_wins_only_the_addresses_of_its_networks(void **state)
{
	struct segment_memory memory = {0};
	struct segment_input input = {.now_ms = 10000,
		.self = 2,
		.has_link = true,
		.service_ip = {0x0a000005, 0x0a000305},
		.peer = {{1, SEGMENT_APART,
			{.weight = UINT64_MAX,
				.unheard = 2,
				.evidence = ON_LINK << SEGMENT_EVIDENCE_BITS}}},
		.peer_count = 1};
	const struct segment_report report = segment_verdict(&input, &memory);

	(void)state;
	assert_int_equal(report.unheard, 0);
	assert_int_equal(report.barred_slots, 2);
	input.peer[0].report = (struct segment_report){0};
	assert_int_equal(segment_verdict(&input, &memory).barred_slots, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_segment_bars_no_node_whatever_its_subnet),
		cmocka_unit_test(without_service_addresses_a_split_is_only_reported),
		cmocka_unit_test(evidence_beats_number_and_age),
		cmocka_unit_test(a_node_shares_the_evidence_of_its_side),
		cmocka_unit_test(equal_evidence_leaves_it_to_the_weight),
		cmocka_unit_test(a_rebooted_node_takes_nothing_from_one_that_kept_running),
		cmocka_unit_test(each_address_stays_on_its_own_segment),
		cmocka_unit_test(a_loss_on_evidence_outlasts_the_winner_and_its_gateway),
		cmocka_unit_test(a_loss_ends_with_new_evidence_contact_or_the_winners_removal),
		cmocka_unit_test(a_peer_that_notices_no_split_takes_nothing_away),
		cmocka_unit_test(a_node_yields_after_a_delay_but_a_new_address_at_once),
		cmocka_unit_test(a_remote_node_owns_only_addresses_of_its_networks_even_alone),
		cmocka_unit_test(
			a_remote_peer_is_no_split_and_wins_only_the_addresses_of_its_networks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
