/* Extensions of leases while the other nodes may have a quorum [R8]. */
#include "tests/unit/node/lease/dhcp4/dhcp4_isolated_rig.h"

/* A client with a committed lease, about to renew it with an isolated node. */
static struct ask renewal(struct node *node, unsigned client)
{
	regain_quorum(node);
	uint32_t ip = rig_lease(&node->rig, client);
	node->rig.view.others_suffice = true;
	isolate(node);
	pass(node, 60000);
	return (struct ask){
		.type = DHCP4_REQUEST, .client = client, .xid = 50, .ciaddr = ip, .unicast = true};
}

static void send_and_pass(struct node *node, const struct ask *ask, uint64_t ms)
{
	rig_send(&node->rig, ask);
	expect_nothing(node);
	pass(node, ms);
	assert_false(tick(node));
}

static void expect_ack_in(struct node *node, uint64_t ms, uint32_t xid)
{
	pass(node, ms - 1);
	assert_false(tick(node));
	pass(node, 1);
	assert_true(tick(node));
	make_durable(node, keep_journal(node));
	rig_expect_reply(&node->rig, DHCP4_ACK);
	assert_int_equal(node->rig.reply.header.xid, xid);
}

static void every_extension_waits_for_the_peers(void **state)
{
	struct node *node = *state;
	struct ask ask = renewal(node, 1);
	for (; ask.xid < 52; ask.xid++) {
		send_and_pass(node, &ask, 0);
		expect_ack_in(node, DHCP_WAKE_MS, ask.xid);
	}
}

static void a_retransmission_does_not_restart_the_wait(void **state)
{
	struct node *node = *state;
	struct ask ask = renewal(node, 1);
	send_and_pass(node, &ask, 1000);
	send_and_pass(node, &ask, 1000);
	ask.xid++;
	ask.secs = 2;
	send_and_pass(node, &ask, 0);
	expect_ack_in(node, DHCP_WAKE_MS - 2000, ask.xid);
}

static void a_new_exchange_restarts_the_wait(void **state)
{
	struct node *node = *state;
	struct ask ask = renewal(node, 1);
	send_and_pass(node, &ask, 2000);
	ask.xid++;
	send_and_pass(node, &ask, 0);
	expect_ack_in(node, DHCP_WAKE_MS, ask.xid);
}

static void a_fallback_lease_ends_the_wait_for_the_old_address(void **state)
{
	struct node *node = *state;
	struct ask restart = {.client = 1, .xid = 51};
	node_give(node, 1, 20);
	struct ask old = renewal(node, 1);
	struct lease lease;
	assert_true(model_lease_of_ip(node->rig.view.model, old.ciaddr, &lease));
	/* When the DISCOVER arrives, too little of the promise is left for an offer. */
	pass(node, lease.promised_ms - node->rig.view.now_ms - RESERVE_LEASE_MIN_S * 1000 - 1500);
	send_and_pass(node, &old, 2000);
	uint32_t fallback = discover(node, &restart);
	assert_int_not_equal(fallback, old.ciaddr);
	take(node, &restart, fallback);
	pass(node, DHCP_WAKE_MS);
	assert_false(tick(node));
}

static void the_wait_ends_when_the_quorum_returns(void **state)
{
	struct node *node = *state;
	struct ask ask = renewal(node, 1);
	send_and_pass(node, &ask, 100);
	regain_quorum(node);
	assert_true(tick(node));
	rig_expect_reply(&node->rig, DHCP4_ACK);
}

static void a_full_queue_keeps_the_extensions_that_are_waiting(void **state)
{
	struct node *node = *state;
	struct ask first = renewal(node, 1), second = renewal(node, 2);
	lose_quorum(node);
	for (unsigned client = 3; client < 2 + DHCP_WAITING_MAX; client++)
		rig_send(&node->rig, &(struct ask){.type = DHCP4_DISCOVER, .client = client});
	isolate(node);
	rig_send(&node->rig, &first);
	rig_send(&node->rig, &second);
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_NO_QUORUM), 1);
	while (tick(node))
		;
	expect_ack_in(node, DHCP_WAKE_MS, first.xid);
	assert_int_equal(node->rig.reply.header.yiaddr, first.ciaddr);
}

static void an_unmerged_extension_is_renewed_only_from_confirmed_state(void **state)
{
	struct node *node = *state;
	struct ask ask = renewal(node, 1);
	pass(node, RIG_LEASE_S * 1000 / 2);
	send_and_pass(node, &ask, 0);
	expect_ack_in(node, DHCP_WAKE_MS, ask.xid);
	regain_quorum(node);
	node->rig.view.word_ms = node->rig.view.boot_ms;
	send_and_pass(node, &ask, 1);
	node->rig.view.word_ms = node->rig.view.boot_ms;
	assert_true(tick(node));
	make_durable(node, keep_journal(node));
	rig_expect_reply(&node->rig, DHCP4_ACK);
}

static void a_fallback_lease_waits_only_while_its_merge_has_no_outcome(void **state)
{
	struct node *node = *state;
	struct ask ask = {.client = 1, .xid = 7};
	struct reserve_task task;
	node_give(node, 1, 20);
	node->rig.view.others_suffice = true;
	isolate(node);
	take(node, &ask, discover(node, &ask));
	take(node, &ask, ask.requested);
	node_writes(node, &task);
	node_sync(node);
	assert_int_equal(node_task(node, &task), RESERVE_DUTY_PROPOSE);
	send_and_pass(node, &ask, 0);
	expect_ack_in(node, DHCP_WAKE_MS, ask.xid);
}

/* The other voter could not acknowledge an offer that it has not applied [R10]. */
static void the_leader_of_two_offers_when_the_follower_knows_of_the_commit(void **state)
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	rig->view.leader = rig->view.self;
	for (unsigned client = 1; client <= 2; client++) {
		rig->view.word_ms = rig->view.boot_ms;
		assert_false(rig_ask(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = client}));
		assert_true(rig->effects.wants_word);
		pass(node, DHCP_WORD_MS - 1);
		assert_false(tick(node));
		if (client == 1)
			rig->view.word_ms = rig->view.boot_ms;
		else
			pass(node, 1); /* the follower has failed */
		assert_true(tick(node));
		rig_expect_reply(rig, DHCP4_OFFER);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_leader_of_two_offers_when_the_follower_knows_of_the_commit),
		TEST(every_extension_waits_for_the_peers),
		TEST(a_retransmission_does_not_restart_the_wait),
		TEST(a_new_exchange_restarts_the_wait),
		TEST(a_fallback_lease_ends_the_wait_for_the_old_address),
		TEST(the_wait_ends_when_the_quorum_returns),
		TEST(a_full_queue_keeps_the_extensions_that_are_waiting),
		TEST(an_unmerged_extension_is_renewed_only_from_confirmed_state),
		TEST(a_fallback_lease_waits_only_while_its_merge_has_no_outcome),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
