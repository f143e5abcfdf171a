/* A DECLINE ends the lease that its client means, and none that it has been given since [P2]. */
#include "node/lease/dhcp/tables/dhcp_acked.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_rig.h"

struct site {
	struct rig node, other; /* of one cluster */
	struct ask decline;
};

static int setup(void **state)
{
	struct site *site = calloc(1, sizeof *site);
	assert_non_null(site);
	rig_init(&site->node);
	rig_init_peer(&site->other, &site->node, 1);
	site->decline = (struct ask){.type = DHCP4_DECLINE,
		.client = 1,
		.requested = rig_lease(&site->node, 1),
		.server = RIG_SERVER_IP};
	*state = site;
	return 0;
}

static int teardown(void **state)
{
	struct site *site = *state;
	rig_fini(&site->other);
	rig_fini(&site->node);
	free(site);
	return 0;
}

static void pass(struct site *site, uint64_t ms)
{
	rig_pass(&site->node, ms);
	rig_pass(&site->other, ms);
}

/* Half of its lease is over: the log renews it. */
static void renew(struct site *site, uint32_t xid)
{
	struct ask ask = {
		.type = DHCP4_REQUEST, .client = 1, .ciaddr = site->decline.requested, .xid = xid};
	rig_send(&site->other, &ask);
	assert_true(site->other.effects.has_proposal);
	rig_commit(&site->other);
	rig_expect_reply(&site->other, DHCP4_ACK);
}

static Pxe__LeaseState state_of(const struct site *site)
{
	struct lease lease;
	assert_true(model_lease_of_ip(site->node.model, site->decline.requested, &lease));
	return lease_state_at(&lease, site->node.view.now_ms);
}

/* The DECLINE lies in the log of a leader that was cut off just then, while the client asks again
 * and is given the same address by the others; that log counts in the end. */
static void one_that_lay_in_a_log_leaves_the_newer_lease(void **state)
{
	struct site *site = *state;
	pass(site, 5000);
	rig_send(&site->node, &site->decline);
	assert_int_equal(site->node.effects.proposal.command.op_case, PXE__COMMAND__OP_DECLINE);
	pass(site, 1000u * RIG_LEASE_S / 2);
	renew(site, 9);
	pass(site, 60000);
	assert_int_equal(rig_commit(&site->node), PXE__VERDICT__VERDICT_CONFLICT);
	pass(site, 1000u * RIG_LEASE_S / 2);
	renew(site, 10);
}

/* Not late at all, but the client was faster. */
static void one_that_the_next_lease_overtook_means_the_last_one(void **state)
{
	struct site *site = *state;
	pass(site, 1000u * RIG_LEASE_S / 2);
	rig_send(&site->node, &site->decline);
	pass(site, 100);
	renew(site, 9);
	pass(site, 100);
	assert_int_equal(rig_commit(&site->node), PXE__VERDICT__VERDICT_CONFLICT);
	assert_int_equal(state_of(site), PXE__LEASE_STATE__LEASE_BOUND);
}

/* Another node may have acknowledged the lease from its state since: the log does not show that. */
static void one_that_was_held_up_means_nothing(void **state)
{
	struct site *site = *state;
	pass(site, 5000);
	rig_send(&site->node, &site->decline);
	pass(site, MODEL_RELEASE_MS + 1);
	assert_int_equal(rig_commit(&site->node), PXE__VERDICT__VERDICT_CONFLICT);
	assert_int_equal(state_of(site), PXE__LEASE_STATE__LEASE_BOUND);
	site->decline.xid = 2; /* the client finds the address in use once more */
	rig_send(&site->node, &site->decline);
	pass(site, MODEL_RELEASE_MS);
	assert_int_equal(rig_commit(&site->node), PXE__VERDICT__VERDICT_OK);
	assert_int_equal(state_of(site), PXE__LEASE_STATE__LEASE_DECLINED);
}

static void one_that_waited_at_a_node_does_not_get_to_the_log(void **state)
{
	struct site *site = *state;
	struct rig *node = &site->node;
	pass(site, 5000);
	node->view.fresh = false; /* it does not know how late it is */
	rig_send(node, &site->decline);
	rig_expect_silence(node);
	pass(site, DHCP_WORD_MS);
	assert_true(dhcp_engine_tick(node->engine, &node->view, &node->effects));
	rig_note_effects(node);
	rig_expect_silence(node);
	assert_int_equal(rig_count(node, DHCP_COUNT_DROP_LATE), 1);
	node->view.has_quorum = false;
	node->view.waiting = true;
	site->decline.xid = 2;
	rig_send(node, &site->decline);
	rig_expect_silence(node);
	assert_int_equal(dhcp_engine_waiting(node->engine), 1);
	pass(site, MODEL_RELEASE_MS);
	node->view.has_quorum = node->view.fresh = true;
	node->view.waiting = false;
	assert_true(dhcp_engine_tick(node->engine, &node->view, &node->effects));
	rig_note_effects(node);
	rig_expect_silence(node);
	assert_int_equal(rig_count(node, DHCP_COUNT_DROP_LATE), 2);
}

/* Clients say both once, and a node under load has often yet to apply what was decided just now. */
static void one_that_met_an_old_state_waits_a_moment_for_the_new_one(void **state)
{
	static const struct {
		enum dhcp4_type type;
		Pxe__Command__OpCase op;
	} each[] = {{DHCP4_DECLINE, PXE__COMMAND__OP_DECLINE},
		{DHCP4_RELEASE, PXE__COMMAND__OP_RELEASE}};
	struct site *site = *state;
	struct rig *node = &site->node;
	pass(site, 5000);
	for (size_t i = 0; i < 2; i++) {
		struct ask ask = site->decline;
		ask.type = each[i].type;
		ask.xid = 10 + (uint32_t)i;
		ask.ciaddr = ask.type == DHCP4_RELEASE ? ask.requested : 0;
		node->view.fresh = false;
		rig_send(node, &ask);
		rig_expect_silence(node);
		assert_false(node->effects.has_proposal);
		pass(site, 20);
		node->view.fresh = true;
		node->view.word_ms = node->view.boot_ms;
		assert_true(dhcp_engine_tick(node->engine, &node->view, &node->effects));
		rig_note_effects(node);
		assert_true(node->effects.has_proposal);
		assert_int_equal(node->effects.proposal.command.op_case, each[i].op);
	}
}

/* The other node has acknowledged a renewal, which this one applies only after the DECLINE. */
static void decline_before_the_lease_is_applied(struct site *site, uint64_t after_ms)
{
	struct rig *node = &site->node;
	pass(site, 1000u * RIG_LEASE_S / 2);
	rig_pass(node, after_ms);
	node->view.word_ms = 0;
	rig_send(node, &site->decline);
	renew(site, 9);
}

static void confirm_state(struct rig *node)
{
	if (node->effects.has_proposal)
		return;
	rig_pass(node, 1);
	node->view.word_ms = node->view.boot_ms;
	assert_true(dhcp_engine_tick(node->engine, &node->view, &node->effects));
	rig_note_effects(node);
}

static void one_that_overtook_its_lease_is_honoured(void **state)
{
	struct site *site = *state;
	decline_before_the_lease_is_applied(site, 10);
	confirm_state(&site->node);
	assert_int_equal(rig_commit(&site->node), PXE__VERDICT__VERDICT_OK);
	assert_int_equal(state_of(site), PXE__LEASE_STATE__LEASE_DECLINED);
}

static void one_in_the_millisecond_of_its_lease_is_honoured(void **state)
{
	struct site *site = *state;
	rig_send(&site->node, &site->decline);
	assert_int_equal(rig_commit(&site->node), PXE__VERDICT__VERDICT_OK);
	assert_int_equal(state_of(site), PXE__LEASE_STATE__LEASE_DECLINED);
}

static void the_next_discover_waits_for_it_and_gets_another_address(void **state)
{
	struct site *site = *state;
	struct rig *node = &site->node;
	decline_before_the_lease_is_applied(site, 10);
	rig_send(node, &(struct ask){.type = DHCP4_DISCOVER, .client = 1, .xid = 3});
	rig_expect_silence(node);
	confirm_state(node);
	assert_int_equal(rig_commit(node), PXE__VERDICT__VERDICT_OK);
	rig_pass(node, DHCP_RETRY_MS);
	assert_true(dhcp_engine_tick(node->engine, &node->view, &node->effects));
	rig_note_effects(node);
	node->view.word_ms = UINT64_MAX;
	assert_int_equal(rig_commit(node), PXE__VERDICT__VERDICT_OK);
	rig_expect_reply(node, DHCP4_OFFER);
	assert_int_not_equal(node->reply.header.yiaddr, site->decline.requested);
}

/* The client asks once more for what it has, and is answered from the state; then it declines. */
static void tell_and_decline(struct site *site, struct rig *at)
{
	struct ask again = {.type = DHCP4_REQUEST,
		.client = 1,
		.xid = 5,
		.requested = site->decline.requested,
		.server = RIG_SERVER_IP};
	rig_send(&site->node, &again);
	assert_false(site->node.effects.has_proposal);
	rig_expect_reply(&site->node, DHCP4_ACK);
	pass(site, 1000);
	rig_send(at, &site->decline);
	assert_int_equal(rig_commit(at), PXE__VERDICT__VERDICT_OK);
	pass(site, DHCP_ACKED_MS);
	model_begin(site->node.model, site->node.view.now_ms, NULL);
	(void)dhcp_engine_tick(site->node.engine, &site->node.view, &site->node.effects);
	rig_note_effects(&site->node);
}

/* [R9]: who told the client does not know whether that was before. */
static void one_that_another_node_heard_leaves_the_promise(void **state)
{
	struct site *site = *state;
	tell_and_decline(site, &site->other);
	assert_true(site->node.effects.has_proposal);
	assert_int_equal(rig_commit(&site->node), PXE__VERDICT__VERDICT_RESERVE);
	rig_settle(&site->node);
	pass(site, 1000u * 601);
	assert_int_equal(state_of(site), PXE__LEASE_STATE__LEASE_DECLINED);
}

static void one_that_came_after_all_that_was_told_ends_the_lease(void **state)
{
	struct site *site = *state;
	tell_and_decline(site, &site->node);
	assert_false(site->node.effects.has_proposal);
	rig_settle(&site->node);
	assert_int_equal(state_of(site), PXE__LEASE_STATE__LEASE_DECLINED);
	pass(site, 1000u * 601);
	assert_int_equal(state_of(site), PXE__LEASE_STATE__LEASE_FREE);
}

/* Client 2 declines whatever it gets, with a new identifier each time. Returns how often. */
static unsigned decline_all(struct rig *rig)
{
	for (unsigned count = 0;; count++) {
		struct ask ask = {
			.type = DHCP4_DISCOVER, .client = 2, .xid = (uint32_t)rig->view.now_ms};

		ask_option(&ask, 61, &ask.xid, sizeof ask.xid);
		if (!rig_ask(rig, &ask))
			return count;
		ask.type = DHCP4_REQUEST;
		ask.requested = rig->reply.header.yiaddr;
		ask.server = RIG_SERVER_IP;
		assert_true(rig_ask(rig, &ask));
		rig_pass(rig, 1000);
		ask.type = DHCP4_DECLINE;
		rig_send(rig, &ask);
		assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	}
}

static void a_client_that_declines_everything_is_slowed_down(void **state)
{
	struct rig *rig = &((struct site *)*state)->node;
	Pxe__Subnet subnet = *model_subnet(rig->model, "lab");
	Pxe__Put put = PXE__PUT__INIT;

	subnet.identify = PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &subnet;
	rig_put(rig, &put);
	assert_int_equal(decline_all(rig), 8);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_DECLINING), 1);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, NULL));
	assert_int_not_equal(rig_lease(rig, 3), 0);
	rig_pass(rig, 60000);
	assert_int_equal(decline_all(rig), 1);
	rig_pass(rig, model_quarantine_ms(rig->model));
	assert_int_equal(decline_all(rig), 8);
}

static void a_client_over_its_limit_gets_its_reservation(void **state)
{
	struct rig *rig = &((struct site *)*state)->node;

	assert_int_equal(decline_all(rig), 8);
	rig_host(rig, "db", 2, IP(10, 0, 0, 50), false);
	assert_int_equal(rig_lease(rig, 2), IP(10, 0, 0, 50));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_client_that_declines_everything_is_slowed_down),
		TEST(a_client_over_its_limit_gets_its_reservation),
		TEST(one_that_lay_in_a_log_leaves_the_newer_lease),
		TEST(one_that_the_next_lease_overtook_means_the_last_one),
		TEST(one_that_was_held_up_means_nothing),
		TEST(one_that_waited_at_a_node_does_not_get_to_the_log),
		TEST(one_that_met_an_old_state_waits_a_moment_for_the_new_one),
		TEST(one_that_overtook_its_lease_is_honoured),
		TEST(one_in_the_millisecond_of_its_lease_is_honoured),
		TEST(the_next_discover_waits_for_it_and_gets_another_address),
		TEST(one_that_another_node_heard_leaves_the_promise),
		TEST(one_that_came_after_all_that_was_told_ends_the_lease),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
