/* A client asks for an address that it believes to be its own: it gets an ACK, a NAK [P4] or
 * silence (RFC 2131 §4.3.2). */
#include "tests/unit/node/lease/dhcp4/dhcp4_fresh_rig.h"

static void init_reboot_of_a_known_client_is_acked(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	rig_pass(rig, 1000 * RIG_LEASE_S / 2);
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .xid = 4, .requested = ip};
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	assert_false(rig->effects.proposal.bind.create);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_ACK);
}

static void init_reboot_of_an_unknown_client_gets_silence(void **state) /* RFC 2131 §4.3.2 */
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .requested = IP(10, 0, 0, 150)};
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_UNKNOWN), 1);
	/* The same when only the log can tell. */
	rig->view.fresh = false;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_NOT_FOUND);
	rig_expect_silence(rig);
	/* And outside the pools: another server may know it. */
	ask.requested = IP(10, 0, 0, 20);
	rig_send(rig, &ask);
	rig_commit(rig);
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_NAK_SENT), 0);
}

/* RFC 2131 §4.3.2: with a record of the client, a wrong notion of its address is told at once. */
static void init_reboot_for_another_address_than_the_clients_own_gets_a_nak(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .requested = IP(10, 0, 0, 20)};
	uint32_t own = rig_lease(rig, 1);
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_NAK);
	ask.requested = own == IP(10, 0, 0, 150) ? IP(10, 0, 0, 151) : IP(10, 0, 0, 150);
	ask.xid = 2;
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_NAK);
	assert_int_equal(rig->effects.reply.where, DHCP_TO_EVERYBODY);
	/* The same when only the log can tell. */
	rig->view.fresh = false;
	ask.xid = 3;
	rig_send(rig, &ask);
	assert_false(rig->effects.has_reply);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_NAK);
	/* Who answers its OFFER is not mistaken. */
	rig->view.fresh = true;
	ask.server = RIG_SERVER_IP;
	rig_send(rig, &ask);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_ACK);
}

/* [P4]: a node that was alone may have given it to this client, and has not told yet. */
static void init_reboot_for_an_address_of_a_nodes_reserve_gets_no_nak(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1};
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__ReserveGive give = PXE__RESERVE_GIVE__INIT;
	struct model_result result;
	rig_join(rig, 2);
	(void)rig_lease(rig, 1);
	give.owner = 2;
	give.subnet = (char *)(uintptr_t) "lab";
	give.count = 30;
	command.op_case = PXE__COMMAND__OP_RESERVE_GIVE;
	command.reserve_give = &give;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	for (uint32_t ip = IP(10, 0, 0, 100); ask.requested == 0; ip++)
		ask.requested = model_block_of(rig->model, ip) != NULL ? ip : 0;
	rig_send(rig, &ask);
	if (rig->effects.has_proposal)
		rig_commit(rig);
	assert_false(rig->effects.has_reply);
}

/* [P4]: a leader whose machine slept counts from an earlier time than those who follow it. */
static void init_reboot_for_an_older_lease_is_judged_by_the_leaders_time(void **state)
{
	struct rig *rig = *state;
	uint32_t older = rig_lease(rig, 1);
	struct ask ask = {.type = DHCP4_REQUEST,
		.client = 1,
		.server = RIG_SERVER_IP,
		.requested = older == IP(10, 0, 0, 150) ? IP(10, 0, 0, 151) : IP(10, 0, 0, 150)};
	rig_pass(rig, 1000 * RIG_LEASE_S / 2);
	rig_send(rig, &ask);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_ACK);
	uint64_t ahead_ms = 1000 * RIG_LEASE_S * 3 / 4;
	rig->view.now_ms += ahead_ms;
	ask = (struct ask){.type = DHCP4_REQUEST, .client = 1, .xid = 7, .requested = older};
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	rig->view.now_ms -= ahead_ms;
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_ACK);
}

static void init_reboot_on_the_wrong_network_is_naked_only_on_fresh_state(void **state) /* [P4] */
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .requested = IP(192, 168, 7, 9)};
	rig->view.has_quorum = false;
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	rig->view.has_quorum = true;
	rig->view.fresh = false;
	rig_send(rig, &ask);
	assert_false(rig->effects.has_reply);
	rig->view.fresh = true;
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_NAK);
	/* FIELD 15: to everybody, for the client cannot have a right address. */
	assert_int_equal(rig->effects.reply.where, DHCP_TO_EVERYBODY);
	assert_int_equal(rig->reply.header.yiaddr, 0);
	assert_int_equal(rig->reply.header.siaddr, 0);
	assert_int_equal(rig->reply.header.ciaddr, 0);
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), RIG_SERVER_IP);
	assert_false(dhcp4_has(&rig->reply, DHCP4_LEASE_SECONDS));
	assert_false(dhcp4_has(&rig->reply, DHCP4_SUBNET_MASK));
	assert_true(dhcp4_has(&rig->reply, DHCP4_MESSAGE_TEXT));
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_NAK, NULL));
}

static void address_of_another_client_is_naked_by_the_verdict(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	struct ask ask = {.type = DHCP4_REQUEST, .client = 2, .requested = ip};
	rig_send(rig, &ask);
	assert_false(rig->effects.has_reply);
	assert_true(rig->effects.has_proposal);
	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_IN_USE);
	rig_expect_reply(rig, DHCP4_NAK);

	ask.server = RIG_SERVER_IP;
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_NAK);
	/* The holder's lease is untouched. */
	struct lease lease;
	assert_true(model_lease_of_ip(rig->model, ip, &lease));
	assert_int_equal(lease.client[6], 1);
}

static void reserved_address_of_another_host_is_naked(void **state)
{
	struct rig *rig = *state;
	rig_host(rig, "n07", 7, IP(10, 0, 0, 17), false);
	struct ask ask = {.type = DHCP4_REQUEST, .client = 2, .requested = IP(10, 0, 0, 17)};
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_NAK);
}

static void a_known_host_that_reboots_with_an_old_address_is_sent_to_its_reservation(void **state)
{
	struct rig *rig = *state;
	rig_host(rig, "n07", 7, IP(10, 0, 0, 17), false);
	struct ask ask = {.type = DHCP4_REQUEST, .client = 7, .requested = IP(10, 0, 0, 150)};
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_NAK);
}

static void relayed_nak_has_the_broadcast_flag(void **state) /* RFC 2131 §4.3.2 */
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST,
		.client = 1,
		.giaddr = IP(10, 0, 0, 1),
		.requested = IP(192, 168, 0, 5)};
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_NAK);
	assert_int_equal(rig->effects.reply.where, DHCP_TO_RELAY);
	assert_true(rig->reply.header.flags & DHCP4_FLAG_BROADCAST);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(init_reboot_of_a_known_client_is_acked),
		TEST(init_reboot_of_an_unknown_client_gets_silence),
		TEST(init_reboot_for_another_address_than_the_clients_own_gets_a_nak),
		TEST(init_reboot_for_an_address_of_a_nodes_reserve_gets_no_nak),
		TEST(init_reboot_for_an_older_lease_is_judged_by_the_leaders_time),
		TEST(init_reboot_on_the_wrong_network_is_naked_only_on_fresh_state),
		TEST(address_of_another_client_is_naked_by_the_verdict),
		TEST(reserved_address_of_another_host_is_naked),
		TEST(a_known_host_that_reboots_with_an_old_address_is_sent_to_its_reservation),
		TEST(relayed_nak_has_the_broadcast_flag),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
