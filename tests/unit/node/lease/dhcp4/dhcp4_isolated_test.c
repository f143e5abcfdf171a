/* Service without the quorum: the node's own reserve, its journal, and requests that wait until it
 * is clear whether there is a quorum [P3] [R1] to [R3]. */
#include "tests/unit/node/lease/dhcp4/dhcp4_isolated_rig.h"

static void a_new_client_is_served_from_the_reserve(void **state) /* [P3] [R1] */
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	struct ask ask = {.client = 1, .xid = 7};
	node_give(node, 1, 20);
	isolate(node);
	uint32_t ip = discover(node, &ask);
	assert_int_equal(model_block_of(rig->model, ip)->owner, 1);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_MCLT_S);
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), RIG_SERVER_IP); /* [P4] */
	take(node, &ask, ip);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_MCLT_S);
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), RIG_SERVER_IP);
	assert_int_equal(rig_count(rig, DHCP_COUNT_ISOLATED_OFFER), 1);
	assert_int_equal(rig_count(rig, DHCP_COUNT_ISOLATED_ACK), 1);
	assert_int_equal(rig_count(rig, DHCP_COUNT_ACK_SENT), 1);
	assert_int_equal(rig_count(rig, DHCP_COUNT_PROPOSED), 0);
	assert_int_equal(dhcp_engine_pending(rig->engine), 0);
	/* Known from now on: the next packets of its boot are answered at once. */
	ask.xid++;
	take(node, &ask, ip);
}

static void a_request_without_an_address_takes_the_offer(void **state) /* FIELD 13 */
{
	struct node *node = *state;
	struct ask ask = {.client = 1, .xid = 7};
	node_give(node, 1, 20);
	isolate(node);
	uint32_t ip = discover(node, &ask);
	ask.unicast = true; /* so that the node need not wait for its turn */
	make_durable(node, request(node, &ask, 0));
	rig_expect_reply(&node->rig, DHCP4_ACK);
	assert_int_equal(node->rig.reply.header.yiaddr, ip);
}

static void no_ack_leaves_before_its_entry_is_durable(void **state) /* [R2] */
{
	struct node *node = *state;
	struct ask ask = {.client = 1, .xid = 7};
	node_give(node, 1, 20);
	isolate(node);
	uint32_t ip = discover(node, &ask);
	uint64_t ticket = request(node, &ask, ip);
	assert_int_not_equal(ticket, 0);
	/* The client asks again: one entry serves both. */
	ask.xid = 8;
	rig_send(&node->rig, &ask);
	expect_nothing(node);
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_MERGED), 1);
	assert_false(tick(node));
	make_durable(node, ticket);
	rig_expect_reply(&node->rig, DHCP4_ACK);
	assert_int_equal(node->rig.reply.header.xid, 8);
	/* And only once. */
	make_durable(node, ticket);
	expect_nothing(node);
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_LATE), 1);
}

static void a_slow_disk_shortens_the_time_told(void **state) /* [P1] */
{
	struct node *node = *state;
	struct ask ask = {.client = 1, .xid = 7};
	node_give(node, 1, 20);
	isolate(node);
	uint32_t ip = discover(node, &ask);
	uint64_t ticket = request(node, &ask, ip);
	pass(node, 7001);
	make_durable(node, ticket);
	rig_expect_reply(&node->rig, DHCP4_ACK);
	assert_int_equal(rig_u32(&node->rig, DHCP4_LEASE_SECONDS), RIG_MCLT_S - 8);
	ask.xid++;
	rig_send(&node->rig, &ask);
	ticket = keep_journal(node);
	pass(node, RIG_MCLT_S * 1000);
	make_durable(node, ticket);
	rig_expect_silence(&node->rig);
}

static void a_renewal_is_extended_to_the_promise_at_most(void **state) /* [R3] */
{
	struct node *node = *state;
	uint32_t ip = rig_lease(&node->rig, 1);
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .ciaddr = ip, .unicast = true};
	struct lease lease;
	assert_true(model_lease_of_ip(node->rig.model, ip, &lease));
	for (uint64_t left_ms = 3001; left_ms > 0; left_ms -= 1000) {
		pass(node, lease.promised_ms - left_ms - node->rig.view.now_ms);
		isolate(node);
		ask.xid++;
		rig_send(&node->rig, &ask);
		if (left_ms < 1000) {
			expect_nothing(node);
			break;
		}
		make_durable(node, keep_journal(node));
		rig_expect_reply(&node->rig, DHCP4_ACK);
		uint64_t told_ms = UINT64_C(1000) * rig_u32(&node->rig, DHCP4_LEASE_SECONDS);
		assert_true(node->rig.view.now_ms + told_ms <= lease.promised_ms);
		assert_int_equal(told_ms, left_ms / 1000 * 1000);
	}
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_ISOLATED), 1);
}

static void nobody_is_refused_aloud(void **state) /* [P4] */
{
	struct node *node = *state;
	uint32_t ip = rig_lease(&node->rig, 1);
	struct ask other = {.type = DHCP4_REQUEST, .client = 2, .requested = ip, .unicast = true};
	struct ask wrong = {.type = DHCP4_REQUEST,
		.client = 3,
		.requested = IP(192, 168, 7, 7),
		.unicast = true};
	struct ask chosen = {.type = DHCP4_REQUEST,
		.client = 4,
		.requested = IP(10, 0, 0, 177),
		.server = RIG_SERVER_IP,
		.unicast = true};
	const struct ask *all[] = {&other, &wrong, &chosen};
	node_give(node, 2, 20);
	isolate(node);
	for (size_t i = 0; i < 3; i++) {
		rig_send(&node->rig, all[i]);
		expect_nothing(node);
		assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_ISOLATED), i + 1);
	}
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_NAK_SENT), 0);
}

static void repeats_and_unicast_do_not_wait_a_turn(void **state)
{
	struct node *node = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 7};
	node_give(node, 1, 20);
	isolate(node);
	rig_send(&node->rig, &ask);
	expect_nothing(node);
	assert_int_equal(dhcp_engine_deferred(node->rig.engine), 1);
	pass(node, 100);
	rig_send(&node->rig, &ask);
	rig_expect_reply(&node->rig, DHCP4_OFFER);
	assert_int_equal(dhcp_engine_deferred(node->rig.engine), 0);
	ask = (struct ask){
		.type = DHCP4_DISCOVER, .client = 2, .giaddr = IP(10, 0, 0, 1), .unicast = true};
	rig_send(&node->rig, &ask);
	rig_expect_reply(&node->rig, DHCP4_OFFER);
}

static void who_hears_a_node_with_the_quorum_leaves_clients_to_it(void **state)
{
	struct node *node = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 7};
	node_give(node, 1, 20);
	isolate(node);
	node->rig.view.live_count = 2;
	node->rig.view.live[1] = 2;
	node->rig.view.last = true;
	for (unsigned client = 1; client < 10; client++) {
		ask.client = client;
		rig_send(&node->rig, &ask);
		expect_nothing(node);
	}
	pass(node, DHCP_WATCH_MS);
	assert_false(tick(node));
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_NOT_OURS), 9);
	/* Unless the client goes unheard. */
	rig_send(&node->rig, &ask);
	rig_expect_reply(&node->rig, DHCP4_OFFER);
}

static void a_release_changes_nothing_and_a_decline_is_kept(void **state)
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	struct ask ask = {.client = 1, .xid = 7};
	node_give(node, 1, 1);
	isolate(node);
	uint32_t ip = discover(node, &ask);
	take(node, &ask, ip);
	struct ask release = {.type = DHCP4_RELEASE, .client = 1, .ciaddr = ip, .unicast = true};
	rig_send(rig, &release);
	expect_nothing(node);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_ISOLATED_RELEASE), 1);
	assert_true(node_knows(node, 1, ip));
	struct ask decline = {.type = DHCP4_DECLINE, .client = 1, .requested = ip, .unicast = true};
	rig_send(rig, &decline);
	assert_int_equal(keep_journal(node), 0);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_DECLINE, NULL));
	assert_false(node_knows(node, 1, ip));
	assert_false(node_offer(node, 2, 0));
	regain_quorum(node);
	node_settle(node);
	struct lease lease;
	assert_true(model_lease_of_ip(rig->model, ip, &lease));
	assert_int_equal(lease.state, PXE__LEASE_STATE__LEASE_DECLINED);
}

static void a_declining_client_leaves_half_of_the_fallback_pool(void **state)
{
	struct node *node = *state;
	node_give(node, 1, 6);
	isolate(node);
	for (uint32_t xid = 1; xid <= 3; xid++) {
		struct ask ask = {.client = 1, .xid = xid};
		uint32_t ip = discover(node, &ask);
		take(node, &ask, ip);
		rig_send(&node->rig, &(struct ask){.type = DHCP4_DECLINE,
					     .client = 1,
					     .requested = ip,
					     .unicast = true});
		assert_int_equal(keep_journal(node), 0);
	}
	rig_send(&node->rig,
		&(struct ask){.type = DHCP4_DISCOVER, .client = 1, .xid = 9, .unicast = true});
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_DECLINING), 1);
	assert_true(node_offer(node, 2, 0));
}

static void after_a_restart_the_journal_is_honoured(void **state) /* [R2] */
{
	struct node *node = *state;
	struct ask ask = {.client = 1, .xid = 7};
	node_give(node, 1, 1);
	isolate(node);
	uint32_t ip = discover(node, &ask);
	request(node, &ask, ip); /* the ACK may have left, or not */
	node_restart(node);
	refresh(node);
	struct ask other = {.type = DHCP4_DISCOVER,
		.client = 2,
		.xid = 9,
		.unicast = true,
		.giaddr = IP(10, 0, 0, 1)};
	rig_send(&node->rig, &other);
	expect_nothing(node);
	dhcp_engine_free(node->rig.engine);
	node->rig.engine = dhcp_engine_new();
	ask.xid++;
	take(node, &ask, ip);
}

static void requests_wait_for_the_quorum_and_need_not_be_repeated(void **state) /* [P3] */
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	struct ask discover_ask = {.type = DHCP4_DISCOVER, .client = 2, .xid = 1};
	uint32_t ip = rig_lease(rig, 1);
	pass(node, RIG_LEASE_S * 1000 / 2);
	struct ask renew = {.type = DHCP4_REQUEST, .client = 1, .ciaddr = ip, .unicast = true};
	lose_quorum(node);
	rig_send(rig, &discover_ask);
	expect_nothing(node);
	rig_send(rig, &renew);
	expect_nothing(node);
	assert_int_equal(dhcp_engine_waiting(rig->engine), 2);
	assert_int_equal(rig_count(rig, DHCP_COUNT_WAITED), 2);
	pass(node, 150);
	assert_false(tick(node));
	/* A new leader. */
	regain_quorum(node);
	assert_true(tick(node));
	assert_true(rig->effects.has_proposal);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_true(tick(node));
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->reply.header.yiaddr, ip);
	assert_false(tick(node));
	assert_int_equal(dhcp_engine_waiting(rig->engine), 0);
}

static void what_waits_is_answered_as_soon_as_the_node_is_isolated(void **state) /* [P3] */
{
	struct node *node = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 2, .xid = 1};
	node_give(node, 1, 20);
	lose_quorum(node);
	rig_send(&node->rig, &ask);
	ask.xid = 2; /* newest counts */
	rig_send(&node->rig, &ask);
	assert_int_equal(dhcp_engine_waiting(node->rig.engine), 1);
	pass(node, 100);
	assert_false(tick(node));
	isolate(node);
	assert_true(tick(node));
	rig_expect_reply(&node->rig, DHCP4_OFFER);
	assert_int_equal(node->rig.reply.header.xid, 2);
	assert_false(tick(node));
}

static void nobody_waits_for_ever(void **state)
{
	struct node *node = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 2, .xid = 1};
	lose_quorum(node);
	rig_send(&node->rig, &ask);
	pass(node, DHCP_WAIT_MS - 1);
	assert_false(tick(node));
	assert_int_equal(dhcp_engine_waiting(node->rig.engine), 1);
	pass(node, 1);
	assert_false(tick(node));
	assert_int_equal(dhcp_engine_waiting(node->rig.engine), 0);
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_NO_QUORUM), 1);
}

static void the_oldest_waiting_gives_way_to_a_flood(void **state)
{
	struct node *node = *state;
	struct ask ask = {.type = DHCP4_DISCOVER};
	lose_quorum(node);
	for (unsigned i = 0; i < DHCP_WAITING_MAX + 10; i++) {
		ask.client = i;
		ask.xid = i;
		rig_send(&node->rig, &ask);
	}
	assert_int_equal(dhcp_engine_waiting(node->rig.engine), DHCP_WAITING_MAX);
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_NO_QUORUM), 10);
}

static void outcome(struct node *node, uint64_t ticket, enum dhcp_outcome what)
{
	refresh(node);
	dhcp_engine_on_outcome(
		node->rig.engine, &node->rig.view, ticket, what, NULL, &node->rig.effects);
	rig_note_effects(&node->rig);
}

static void what_the_log_did_not_take_is_tried_again(void **state) /* [P3] */
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 2, .xid = 1};
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	outcome(node, rig->ticket, DHCP_OUTCOME_NO_QUORUM);
	expect_nothing(node);
	assert_int_equal(dhcp_engine_pending(rig->engine), 0);
	assert_int_equal(dhcp_engine_waiting(rig->engine), 1);
	assert_false(tick(node)); /* not in the same breath */
	pass(node, DHCP_RETRY_MS);
	for (unsigned i = 0; DHCP_RETRY_MS * i < DHCP_WAIT_MS - 2 * DHCP_RETRY_MS; i++) {
		assert_true(tick(node));
		assert_true(rig->effects.has_proposal);
		outcome(node, rig->ticket, DHCP_OUTCOME_NO_QUORUM);
		pass(node, DHCP_RETRY_MS);
	}
	assert_true(tick(node));
	uint64_t ticket = rig->ticket;
	/* In the end the client is left to ask again itself. */
	pass(node, 2 * DHCP_RETRY_MS);
	outcome(node, ticket, DHCP_OUTCOME_NO_QUORUM);
	expect_nothing(node);
	assert_int_equal(dhcp_engine_waiting(rig->engine), 0);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_NO_QUORUM), 1);
}

static void a_busy_log_with_a_leader_is_no_reason_to_wait(void **state)
{
	struct node *node = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 2, .xid = 1};
	rig_send(&node->rig, &ask);
	outcome(node, node->rig.ticket, DHCP_OUTCOME_BUSY);
	expect_nothing(node);
	assert_int_equal(dhcp_engine_waiting(node->rig.engine), 0);
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_BUSY), 1);
}

static void a_proposal_under_way_when_the_quorum_goes_is_met_from_the_reserve(void **state)
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	uint32_t ip = rig_lease(rig, 1);
	node_give(node, 1, 20);
	pass(node, RIG_LEASE_S * 1000 / 2);
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 2, .xid = 1};
	struct ask renew = {.type = DHCP4_REQUEST, .client = 1, .ciaddr = ip, .unicast = true};
	rig_send(rig, &ask);
	uint64_t lost = rig->ticket;
	rig_send(rig, &renew);
	assert_int_equal(dhcp_engine_pending(rig->engine), 2);
	isolate(node);
	assert_true(tick(node));
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_true(tick(node));
	uint64_t ticket = keep_journal(node);
	assert_false(tick(node));
	make_durable(node, ticket);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->reply.header.yiaddr, ip);
	/* The outcome comes when nobody waits any more. */
	outcome(node, lost, DHCP_OUTCOME_UNKNOWN);
	expect_nothing(node);
	assert_int_equal(dhcp_engine_pending(rig->engine), 0);
}

static void an_outcome_without_a_leader_is_answered_from_the_reserve_if_isolated(void **state)
{
	struct node *node = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 2, .xid = 1};
	node_give(node, 1, 20);
	rig_send(&node->rig, &ask);
	isolate(node);
	outcome(node, node->rig.ticket, DHCP_OUTCOME_BUSY);
	rig_expect_reply(&node->rig, DHCP4_OFFER);
	assert_int_equal(dhcp_engine_pending(node->rig.engine), 0);
}

static void a_full_pool_leaves_the_nodes_own_reserve_to_declared_machines(void **state)
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	rig_host(rig, "n01", 1, 0, false);
	rig_host(rig, "n02", 2, 0, false);
	node_give(node, 1, 50);
	node_give(node, 2, 50);
	/* A stranger waits until the nodes have given back: a flood of them is to take no reserve.
	 */
	struct ask stranger = {.type = DHCP4_DISCOVER, .client = 3, .xid = 7};
	rig_send(rig, &stranger);
	rig_expect_silence(rig);
	rig_send(rig, &stranger);
	rig_expect_silence(rig);
	assert_int_equal(dhcp_engine_waiting(rig->engine), 1);
	for (unsigned client = 1; client <= 2; client++) {
		struct ask ask = {.type = DHCP4_DISCOVER, .client = client, .xid = 7};
		rig_send(rig, &ask);
		assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_POOL_FULL);
		rig_expect_reply(rig, DHCP4_OFFER);
		uint32_t ip = rig->reply.header.yiaddr;
		assert_int_equal(model_block_of(rig->model, ip)->owner, 1);
		take(node, &ask, ip);
		assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_MCLT_S);
	}
	assert_int_equal(rig_count(rig, DHCP_COUNT_FROM_RESERVE), 4);
	assert_int_equal(rig_count(rig, DHCP_COUNT_ISOLATED_ACK), 0);
	node_settle(node);
	assert_int_equal(model_lease_count(rig->model), 2);
}

static void an_own_address_is_free_again_when_its_host_takes_another(void **state)
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 7};
	uint32_t total, before, after, leased;
	rig_host(rig, "n01", 1, 0, false);
	node_give(node, 1, 50);
	node_give(node, 2, 50);
	assert_true(rig_ask(rig, &ask));
	reserve_usage(node->reserve, &rig->view.reserve_view, &total, &before, &leased);
	ask.type = DHCP4_REQUEST;
	ask.server = RIG_SERVER_IP;
	ask.requested = IP(10, 0, 0, 100);
	while (model_block_of(rig->model, ask.requested)->owner != 2)
		ask.requested++;
	rig_send(rig, &ask);
	reserve_usage(node->reserve, &rig->view.reserve_view, &total, &after, &leased);
	assert_int_equal(after, before + 1);
}

static void what_only_this_node_knows_it_renews_until_the_cluster_knows(void **state)
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	struct ask ask = {.client = 1, .xid = 7};
	node_give(node, 1, 20);
	isolate(node);
	uint32_t ip = discover(node, &ask);
	take(node, &ask, ip);
	regain_quorum(node);
	rig->view.live_count = 2; /* whoever's turn it is */
	rig->view.live[1] = 2;
	rig->view.last = true;
	pass(node, 1000);
	struct ask renew = {.type = DHCP4_REQUEST, .client = 1, .ciaddr = ip};
	rig_send(rig, &renew);
	make_durable(node, keep_journal(node));
	rig_expect_reply(rig, DHCP4_ACK);
	/* Merged: now it is the log's. */
	node_settle(node);
	rig->view.last = false;
	rig->view.live_count = 1;
	pass(node, 400000);
	renew.xid++;
	rig_send(rig, &renew);
	assert_false(rig->effects.has_journal);
	assert_true(rig->effects.has_proposal);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S);
}

/* The process stood still with the request in its hands. */
static void an_answer_that_took_long_tells_what_is_left_by_now(void **state) /* [P1] */
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	uint32_t ip = rig_lease(rig, 1);
	rig->view.live_count = 2;
	rig->view.live[1] = 2;
	rig->view.last = true;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .xid = 9, .ciaddr = ip};
	rig_send(rig, &ask);
	expect_nothing(node);
	pass(node, 7000);
	rig->view.live_count = 1;
	rig->view.last = false;
	assert_true(tick(node));
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S - 7);
}

/* An address in the reserve of whoever has one. */
static uint32_t reserved_ip(const struct rig *rig)
{
	uint32_t ip = IP(10, 0, 0, 100);
	while (model_block_of(rig->model, ip) == NULL)
		ip++;
	return ip;
}

static void an_address_in_another_nodes_reserve_is_answered_with_silence(void **state) /* [P4] */
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	node_give(node, 2, 20);
	struct ask ask = {.type = DHCP4_REQUEST,
		.client = 5,
		.requested = reserved_ip(rig),
		.server = RIG_SERVER_IP};
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_RESERVE);
	expect_nothing(node);
	assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, NULL));
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_REFUSED), 1);
}

/* It was free when the client was offered it. */
static void one_that_went_to_our_reserve_since_its_offer_is_leased(void **state) /* [P3] */
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	node_give(node, 1, 20);
	uint32_t ours = reserved_ip(rig);
	struct ask ask = {
		.type = DHCP4_REQUEST, .client = 5, .requested = ours, .server = RIG_SERVER_IP};
	rig_send(rig, &ask);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_RESERVE);
	make_durable(node, keep_journal(node));
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->reply.header.yiaddr, ours);
}

/* The machine was given another address for good since. */
static void one_that_the_client_is_not_to_have_any_more_is_not_leased(void **state) /* [P6] */
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	node_give(node, 1, 20);
	rig_host(rig, "h5", 5, IP(10, 0, 0, 50), false);
	struct ask ask = {.type = DHCP4_REQUEST,
		.client = 5,
		.requested = reserved_ip(rig),
		.server = RIG_SERVER_IP};
	rig_send(rig, &ask);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_RESERVE);
	expect_nothing(node);
}

static void recover(struct node *node)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Recover recover = PXE__RECOVER__INIT;
	struct model_result result;
	recover.survivor = 1;
	recover.epoch = model_epoch(node->rig.model) + 1;
	recover.unknown_s = RIG_LEASE_S;
	command.op_case = PXE__COMMAND__OP_RECOVER;
	command.recover = &recover;
	assert_int_equal(rig_apply(&node->rig, &command, &result), PXE__VERDICT__VERDICT_OK);
}

static void hear(struct node *node, bool in_use)
{
	struct rig *rig = &node->rig;
	const struct dhcp_heard heard = {.asked = true, .in_use = in_use, .mac = {2, 9}};
	assert_true(rig->effects.has_probe);
	dhcp_engine_on_probe(
		rig->engine, &rig->view, rig->effects.probe_ticket, &heard, &rig->effects);
	rig_note_effects(rig);
}

/* The others may have taken it for off, and have given its reserve away. */
static void since_a_recovery_the_reserve_is_asked_for_too(void **state) /* [P1] */
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 7};
	node_give(node, 1, 20);
	recover(node);
	isolate(node);
	rig->keeps_probes = true;
	rig_send(rig, &ask);
	pass(node, DHCP_TURN_MS);
	assert_true(tick(node));
	uint32_t taken = ip_v4(rig->effects.probe_ip);
	assert_int_equal(model_block_of(rig->model, taken)->owner, 1);
	hear(node, true);
	assert_int_equal(keep_journal(node), 0);
	/* It rests, and the client is offered another one. */
	node_sync(node);
	refresh(node);
	rig_send(rig, &ask);
	assert_int_not_equal(rig->effects.probe_ip, taken);
	hear(node, false);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_not_equal(rig->reply.header.yiaddr, taken);
	assert_int_equal(model_block_of(rig->model, rig->reply.header.yiaddr)->owner, 1);
}

static void a_removed_node_answers_nobody(void **state) /* [R7] */
{
	struct node *node = *state;
	struct ask ask = {.client = 1, .xid = 7};
	node_give(node, 1, 20);
	isolate(node);
	uint32_t ip = discover(node, &ask);
	take(node, &ask, ip);
	node->rig.view.isolated = false;
	node->rig.view.silence = DHCP_COUNT_DROP_NOT_SERVING;
	uint64_t dropped = rig_count(&node->rig, DHCP_COUNT_DROP_NOT_SERVING);
	ask.xid = 8;
	rig_send(&node->rig, &ask); /* not even what it gave itself */
	expect_nothing(node);
	assert_int_equal(rig_count(&node->rig, DHCP_COUNT_DROP_NOT_SERVING), dropped + 1);
	pass(node, 10000);
	assert_false(tick(node));
	expect_nothing(node);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_new_client_is_served_from_the_reserve),
		TEST(a_request_without_an_address_takes_the_offer),
		TEST(a_removed_node_answers_nobody),
		TEST(no_ack_leaves_before_its_entry_is_durable),
		TEST(a_slow_disk_shortens_the_time_told),
		TEST(a_renewal_is_extended_to_the_promise_at_most),
		TEST(nobody_is_refused_aloud),
		TEST(repeats_and_unicast_do_not_wait_a_turn),
		TEST(who_hears_a_node_with_the_quorum_leaves_clients_to_it),
		TEST(a_release_changes_nothing_and_a_decline_is_kept),
		TEST(a_declining_client_leaves_half_of_the_fallback_pool),
		TEST(after_a_restart_the_journal_is_honoured),
		TEST(requests_wait_for_the_quorum_and_need_not_be_repeated),
		TEST(what_waits_is_answered_as_soon_as_the_node_is_isolated),
		TEST(nobody_waits_for_ever),
		TEST(the_oldest_waiting_gives_way_to_a_flood),
		TEST(what_the_log_did_not_take_is_tried_again),
		TEST(a_busy_log_with_a_leader_is_no_reason_to_wait),
		TEST(a_proposal_under_way_when_the_quorum_goes_is_met_from_the_reserve),
		TEST(an_outcome_without_a_leader_is_answered_from_the_reserve_if_isolated),
		TEST(a_full_pool_leaves_the_nodes_own_reserve_to_declared_machines),
		TEST(an_own_address_is_free_again_when_its_host_takes_another),
		TEST(what_only_this_node_knows_it_renews_until_the_cluster_knows),
		TEST(an_answer_that_took_long_tells_what_is_left_by_now),
		TEST(an_address_in_another_nodes_reserve_is_answered_with_silence),
		TEST(one_that_went_to_our_reserve_since_its_offer_is_leased),
		TEST(one_that_the_client_is_not_to_have_any_more_is_not_leased),
		TEST(since_a_recovery_the_reserve_is_asked_for_too),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
