/* A machine that asks by BOOTP keeps its address for ever and never says so (RFC 1534): the cluster
 * promises that before the answer leaves, whatever the same machine was leased by DHCP [P1]. */
#include "tests/unit/node/lease/reserve/reserve_rig.h"

#define FIXED_IP IP(10, 0, 0, 150)
#define DAY_MS   (1000u * 86400)

static const struct ask bootp = {.type = DHCP4_BOOTP, .client = 7, .xid = 70};

static int setup(void **state)
{
	int result = node_setup(state);
	struct node *node = *state;
	rig_host(&node->rig, "n07", 7, FIXED_IP, false);
	return result;
}

static void refresh(struct node *node)
{
	node->rig.view.reserve = node->reserve;
	node->rig.view.reserve_view = node_view(node);
}

static void set_isolated(struct node *node, bool isolated)
{
	node->rig.view.has_quorum = !isolated;
	node->rig.view.fresh = !isolated;
	node->rig.view.isolated = isolated;
	refresh(node);
}

/* While a node is alone it waits a turn for one that is not. */
static bool ask_alone(struct node *node, const struct ask *ask)
{
	struct rig *rig = &node->rig;
	rig_send(rig, ask);
	rig_expect_silence(rig);
	rig_pass(rig, DHCP_TURN_MS);
	refresh(node);
	dhcp_engine_tick(rig->engine, &rig->view, &rig->effects);
	rig_note_effects(rig);
	if (!rig->effects.has_journal)
		return rig->effects.has_reply;
	uint64_t ticket = rig->effects.journal.ticket;
	node_write(node, &rig->effects.journal.write);
	node_sync(node);
	refresh(node);
	dhcp_engine_on_durable(rig->engine, &rig->view, ticket, &rig->effects);
	rig_note_effects(rig);
	return rig->effects.has_reply;
}

/* The reservation goes to another machine, and every node knows: who has the address keeps it. */
static void expect_kept_for_good(struct rig *rig)
{
	rig_host(rig, "n07", 7, FIXED_IP + 1, false);
	rig_host(rig, "n08", 8, FIXED_IP, false);
	rig_pass(rig, 30 * (uint64_t)DAY_MS);
	rig_settle(rig);
	rig_pass(rig, 10000);
	assert_int_not_equal(rig_lease(rig, 8), FIXED_IP);
}

static void expect_bootp(struct rig *rig)
{
	rig_expect_reply(rig, DHCP4_BOOTP);
	assert_int_equal(rig->reply.header.yiaddr, FIXED_IP);
}

/* The ROM leases the address by DHCP; what it loads asks by BOOTP. */
static void bootp_after_dhcp_is_promised_by_the_log(void **state)
{
	struct rig *rig = &((struct node *)*state)->rig;
	struct lease lease;
	assert_int_equal(rig_lease(rig, 7), FIXED_IP);
	rig_pass(rig, 60000);
	rig_send(rig, &bootp);
	assert_true(rig->effects.has_proposal && rig->effects.proposal.bind.bootp);
	rig_commit(rig);
	expect_bootp(rig);
	assert_true(model_lease_of_ip(rig->model, FIXED_IP, &lease));
	assert_int_equal(
		lease_state_at(&lease, rig->view.now_ms + DAY_MS), PXE__LEASE_STATE__LEASE_BOUND);
	expect_kept_for_good(rig);
}

/* The promise stands while the system renews by DHCP, for the time that is usual; nobody writes
 * more for it than for DHCP alone. */
static void dhcp_after_bootp_has_its_own_time_and_leaves_the_promise(void **state)
{
	struct rig *rig = &((struct node *)*state)->rig;
	assert_true(rig_ask(rig, &bootp));
	rig_pass(rig, 60000);
	assert_int_equal(rig_lease(rig, 7), FIXED_IP);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S);
	rig_pass(rig, 1000u * RIG_LEASE_S / 2);
	rig_send(rig, &bootp);
	expect_bootp(rig);
	assert_false(rig->effects.has_proposal);
	expect_kept_for_good(rig);
}

static void what_is_under_way_for_dhcp_does_not_answer_bootp(void **state)
{
	struct rig *rig = &((struct node *)*state)->rig;
	struct ask ask = {
		.type = DHCP4_REQUEST, .client = 7, .requested = FIXED_IP, .server = RIG_SERVER_IP};
	rig_send(rig, &ask);
	struct rig waiting = *rig;
	rig_send(rig, &bootp);
	rig_expect_silence(rig);
	rig->command_bytes = waiting.command_bytes;
	rig->ticket = waiting.ticket;
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_true(rig_ask(rig, &bootp)); /* it asks again */
	expect_bootp(rig);
	expect_kept_for_good(rig);
}

/* Given up, it is nobody's any more: the next answer needs a promise of its own. */
static void bootp_after_a_release_is_promised_anew(void **state)
{
	struct rig *rig = &((struct node *)*state)->rig;
	struct ask release = {.type = DHCP4_RELEASE, .client = 7, .ciaddr = FIXED_IP};
	assert_true(rig_ask(rig, &bootp));
	rig_pass(rig, 60000);
	rig_send(rig, &release);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	rig_pass(rig, 1000);
	rig_settle(rig);
	rig_pass(rig, 1000);
	assert_int_equal(rig_lease(rig, 7), FIXED_IP);
	rig_send(rig, &bootp);
	assert_true(rig->effects.has_proposal);
	rig_commit(rig);
	expect_bootp(rig);
	expect_kept_for_good(rig);
}

/* By itself a node promises MCLT at most. */
static void alone_bootp_needs_the_promise_of_the_cluster(void **state)
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	assert_int_equal(rig_lease(rig, 7), FIXED_IP);
	set_isolated(node, true);
	assert_false(ask_alone(node, &bootp));
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_ISOLATED), 1);
	set_isolated(node, false);
	rig_pass(rig, 60000);
	refresh(node);
	assert_true(rig_ask(rig, &bootp));
	set_isolated(node, true);
	struct ask again = {.type = DHCP4_BOOTP, .client = 7, .xid = 71};
	assert_true(ask_alone(node, &again));
	expect_bootp(rig);
}

/* The quorum is back, and the cluster does not know yet what the node leased meanwhile. */
static void what_the_node_gave_alone_is_too_short_for_bootp(void **state)
{
	struct node *node = *state;
	struct rig *rig = &node->rig;
	struct ask ask = {
		.type = DHCP4_REQUEST, .client = 7, .requested = FIXED_IP, .server = RIG_SERVER_IP};
	set_isolated(node, true);
	assert_true(ask_alone(node, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	set_isolated(node, false);
	rig_send(rig, &bootp);
	assert_false(rig->effects.has_journal);
	assert_true(rig->effects.has_proposal);
	rig_commit(rig);
	expect_bootp(rig);
	node_settle(node);
	refresh(node);
	expect_kept_for_good(rig);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, node_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(bootp_after_dhcp_is_promised_by_the_log),
		TEST(dhcp_after_bootp_has_its_own_time_and_leaves_the_promise),
		TEST(what_is_under_way_for_dhcp_does_not_answer_bootp),
		TEST(bootp_after_a_release_is_promised_anew),
		TEST(alone_bootp_needs_the_promise_of_the_cluster),
		TEST(what_the_node_gave_alone_is_too_short_for_bootp),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
