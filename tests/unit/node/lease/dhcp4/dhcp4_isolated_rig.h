/* A DHCPv4 node that loses and regains the quorum. */
#ifndef TESTS_UNIT_DHCP4_ISOLATED_RIG_H
#define TESTS_UNIT_DHCP4_ISOLATED_RIG_H

#include "tests/unit/node/lease/reserve/reserve_rig.h"

static inline void refresh(struct node *node)
{
	node->rig.view.reserve = node->reserve;
	node->rig.view.reserve_view = node_view(node);
}

static inline void isolate(struct node *node)
{
	node->rig.view.has_quorum = false;
	node->rig.view.fresh = false;
	node->rig.view.waiting = false;
	node->rig.view.isolated = true;
	refresh(node);
}

static inline void lose_quorum(struct node *node)
{
	isolate(node);
	node->rig.view.isolated = false;
	node->rig.view.waiting = true;
}

static inline void regain_quorum(struct node *node)
{
	node->rig.view.has_quorum = true;
	node->rig.view.fresh = true;
	node->rig.view.waiting = false;
	node->rig.view.isolated = false;
	refresh(node);
}

static inline void pass(struct node *node, uint64_t ms)
{
	rig_pass(&node->rig, ms);
	refresh(node);
}

static inline int setup(void **state)
{
	int result = node_setup(state);
	refresh(*state);
	return result;
}

/* The journal's entry of the last effects is written; not yet durable. Returns its ticket. */
static inline uint64_t keep_journal(struct node *node)
{
	assert_true(node->rig.effects.has_journal);
	assert_false(node->rig.effects.has_reply);
	assert_false(node->rig.effects.has_proposal);
	node_write(node, &node->rig.effects.journal.write);
	return node->rig.effects.journal.ticket;
}

static inline void make_durable(struct node *node, uint64_t ticket)
{
	node_sync(node);
	refresh(node);
	dhcp_engine_on_durable(node->rig.engine, &node->rig.view, ticket, &node->rig.effects);
	rig_note_effects(&node->rig);
}

static inline bool tick(struct node *node)
{
	refresh(node);
	bool worked = dhcp_engine_tick(node->rig.engine, &node->rig.view, &node->rig.effects);
	rig_note_effects(&node->rig);
	return worked;
}

static inline void expect_nothing(struct node *node)
{
	rig_expect_silence(&node->rig);
	assert_false(node->rig.effects.has_journal);
}

/* REQUEST of an address, up to the write of its entry. Returns its ticket. */
static inline uint64_t request(struct node *node, struct ask *ask, uint32_t ip)
{
	ask->type = DHCP4_REQUEST;
	ask->requested = ip;
	ask->server = RIG_SERVER_IP;
	rig_send(&node->rig, ask);
	return keep_journal(node);
}

/* And up to the ACK. */
static inline void take(struct node *node, struct ask *ask, uint32_t ip)
{
	make_durable(node, request(node, ask, ip));
	rig_expect_reply(&node->rig, DHCP4_ACK);
	assert_int_equal(node->rig.reply.header.yiaddr, ip);
}

static inline uint32_t discover(struct node *node, struct ask *ask)
{
	ask->type = DHCP4_DISCOVER;
	rig_send(&node->rig, ask);
	expect_nothing(node); /* one turn for a node with the quorum */
	pass(node, DHCP_TURN_MS);
	assert_true(tick(node));
	rig_expect_reply(&node->rig, DHCP4_OFFER);
	return node->rig.reply.header.yiaddr;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, node_teardown)

#endif
