/* Nodes exchange beacons through a switch whose ports limit the size of frames. */
#include "node/failover/reach/reach_peers.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NODES_MAX 3

struct node {
	uint16_t mtu, port_mtu;
	bool reaches_gateway;
	struct reach_peers peers;
	struct reach_verdict verdict;
};

struct segment {
	struct node node[NODES_MAX]; /* the id is the index plus 1 */
	unsigned count;
	bool is_saturated; /* all ports */
	uint64_t now_ms;
};

static struct segment segment_of(unsigned count, uint16_t mtu)
{
	struct segment segment = {.count = count};
	for (unsigned i = 0; i < count; i++) {
		uint64_t others[NODES_MAX];
		size_t other_count = 0;
		for (unsigned j = 0; j < count; j++)
			if (j != i)
				others[other_count++] = j + 1;
		segment.node[i].mtu = segment.node[i].port_mtu = mtu;
		reach_peers_set(&segment.node[i].peers, others, other_count);
	}
	return segment;
}

static void send_round(struct segment *segment, unsigned from, const struct reach_peer *peer)
{
	const struct node *sender = &segment->node[from];
	struct node *receiver = &segment->node[peer->id - 1];
	struct node_beacon beacon = {
		.from = from + 1, .mtu = sender->mtu, .proven_bytes = sender->verdict.proven_bytes};
	const uint8_t mac[6] = {2};
	reach_peer_address(peer, segment->now_ms, &beacon);
	for (beacon.size = 0; beacon.size <= NODE_SIZES; beacon.size++) {
		unsigned bytes = beacon.size < NODE_SIZES ? beacon.sent_bytes[beacon.size]
							  : NODE_FRAME_BYTES;
		uint8_t body[NODE_FRAME_BYTES];
		struct node_beacon received;
		node_beacon_encode(&beacon, body);
		assert_false(node_beacon_decode(body, 20, &received));
		assert_true(node_beacon_decode(body, sizeof body, &received));
		if (bytes > 0 && bytes <= sender->port_mtu && bytes <= receiver->port_mtu)
			reach_peers_on_beacon(&receiver->peers, &received, mac, segment->now_ms);
	}
}

static void run_10_s(struct segment *segment)
{
	for (unsigned round = 0; round < 10000 / REACH_ROUND_MS; round++) {
		segment->now_ms += REACH_ROUND_MS;
		for (unsigned i = 0; i < segment->count; i++) {
			struct node *node = &segment->node[i];
			uint16_t echo_bytes = node->verdict.doubted_bytes;
			for (unsigned id = 1; segment->is_saturated && id <= segment->count; id++)
				reach_peers_excuse(&node->peers, id);
			node->verdict = reach_peers_judge(&node->peers, i + 1,
				node->reaches_gateway && echo_bytes <= node->port_mtu ? echo_bytes
										      : 0,
				segment->now_ms);
			for (size_t j = 0; j < node->peers.count; j++)
				send_round(segment, i, &node->peers.peer[j]);
		}
	}
}

static void expect(struct segment *segment, uint16_t lost_bytes, uint64_t suspect)
{
	run_10_s(segment);
	for (unsigned i = 0; i < segment->count; i++) {
		assert_int_equal(segment->node[i].verdict.lost_bytes, lost_bytes);
		assert_int_equal(segment->node[i].verdict.suspect, suspect);
	}
}

static void three_nodes_agree_on_the_port_and_on_its_repair(void **state)
{
	(void)state;
	struct segment segment = segment_of(3, 9000);
	expect(&segment, 0, 0);
	segment.node[1].port_mtu = 1500;
	expect(&segment, 9000, 2);
	segment.node[1].port_mtu = 1400;
	expect(&segment, 1500, 2);
	segment.node[1].port_mtu = 9000;
	expect(&segment, 0, 0);
}

static void two_nodes_need_the_gateway_to_find_the_port(void **state)
{
	(void)state;
	struct segment segment = segment_of(2, 1500);
	segment.node[0].port_mtu = 1400;
	expect(&segment, 1500, 0);
	segment.node[0].reaches_gateway = segment.node[1].reaches_gateway = true;
	expect(&segment, 1500, 1);
}

static void different_mtus_and_a_dead_peer_are_no_finding(void **state)
{
	(void)state;
	struct segment segment = segment_of(3, 9000);
	segment.node[2].mtu = segment.node[2].port_mtu = 1500;
	expect(&segment, 0, 0);
	segment.node[0].port_mtu = 0;
	expect(&segment, 0, 0);
}

static void full_ports_neither_cause_a_finding_nor_end_one(void **state)
{
	(void)state;
	struct segment segment = segment_of(3, 1500);
	segment.is_saturated = true;
	segment.node[1].port_mtu = 1400;
	expect(&segment, 0, 0);
	segment.is_saturated = false;
	expect(&segment, 1500, 2);
	segment.is_saturated = true;
	expect(&segment, 1500, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(three_nodes_agree_on_the_port_and_on_its_repair),
		cmocka_unit_test(two_nodes_need_the_gateway_to_find_the_port),
		cmocka_unit_test(different_mtus_and_a_dead_peer_are_no_finding),
		cmocka_unit_test(full_ports_neither_cause_a_finding_nor_end_one),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
