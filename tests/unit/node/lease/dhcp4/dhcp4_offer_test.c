/* What a DISCOVER gets: the address that its client has or will have, from the log, or without it
 * from fresh state [R9]. */
#include "tests/unit/node/lease/dhcp4/dhcp4_fresh_rig.h"

static void discover_of_new_client_proposes_and_offers_after_the_outcome(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 0x11};
	rig_send(rig, &ask);
	assert_false(rig->effects.has_reply);
	assert_true(rig->effects.has_proposal);
	assert_int_equal(rig->effects.proposal.command.op_case, PXE__COMMAND__OP_OFFER);
	assert_string_equal(rig->effects.proposal.offer.subnet, "lab");
	assert_int_equal(dhcp_engine_pending(rig->engine), 1);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_DISCOVER, NULL));

	assert_int_equal(rig_commit(rig), PXE__VERDICT__VERDICT_OK);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(dhcp_engine_pending(rig->engine), 0);
	uint32_t ip = rig->reply.header.yiaddr;
	assert_in_range(ip, IP(10, 0, 0, 100), IP(10, 0, 0, 199));
	assert_int_equal(rig->reply.header.op, DHCP4_BOOTREPLY);
	assert_int_equal(rig->reply.header.xid, 0x11);
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), RIG_SERVER_IP);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S);
	/* FIELD 10: T1 and T2 also in an OFFER. */
	assert_int_equal(rig_u32(rig, DHCP4_RENEWAL_SECONDS), RIG_LEASE_S / 2);
	assert_int_equal(rig_u32(rig, DHCP4_REBINDING_SECONDS), RIG_LEASE_S * 7 / 8);
	assert_int_equal(rig_ip4(rig, DHCP4_SUBNET_MASK), 0xffffff00);
	assert_int_equal(rig_ip4(rig, DHCP4_ROUTERS), IP(10, 0, 0, 1));
	assert_int_equal(rig_ip4(rig, DHCP4_DNS_SERVERS), IP(10, 0, 0, 3));
	assert_int_equal(rig_ip4(rig, DHCP4_NTP_SERVERS), IP(10, 0, 0, 4));
	assert_int_equal(rig_ip4(rig, DHCP4_BROADCAST_ADDRESS), IP(10, 0, 0, 255));
	assert_int_equal(rig_ip4(rig, DHCP4_LOG_SERVERS), IP(10, 0, 0, 5));
	uint16_t mtu = 0;
	assert_true(dhcp4_u16(&rig->reply, DHCP4_INTERFACE_MTU, &mtu));
	assert_int_equal(mtu, 9000);
	char domain[64] = "";
	assert_true(dhcp4_string(&rig->reply, DHCP4_DOMAIN_NAME, domain, sizeof domain));
	assert_string_equal(domain, "lab.example.org");
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_OFFER, NULL));
}

static void known_binding_is_offered_without_the_log_while_fresh(void **state) /* [R9] */
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	rig_pass(rig, 1000 * RIG_LEASE_S / 2);
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 99};
	rig_send(rig, &ask);
	assert_false(rig->effects.has_proposal);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.yiaddr, ip);
	assert_int_equal(rig_count(rig, DHCP_COUNT_FROM_STATE), 1);

	rig->view.fresh = false;
	ask.xid = 100;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	assert_false(rig->effects.has_reply);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.yiaddr, ip);
}

static void an_offer_about_to_run_out_goes_through_the_log_again(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	assert_true(rig_ask(rig, &ask));
	uint32_t ip = rig->reply.header.yiaddr;
	ask.xid++;
	rig_send(rig, &ask);
	assert_false(rig->effects.has_proposal);
	rig_expect_reply(rig, DHCP4_OFFER);
	rig_pass(rig, RIG_OFFER_S * 1000 - DHCP_OFFER_LEFT_MS + 1);
	ask.xid++;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	rig_commit(rig);
	assert_int_equal(rig->reply.header.yiaddr, ip);
}

static void a_known_binding_that_left_the_pools_is_not_offered_from_state(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	rig_pool(rig, "lab", "lab", IP(10, 0, 0, 50), IP(10, 0, 0, 60));
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 5};
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_not_equal(rig->reply.header.yiaddr, ip);
}

static void a_known_binding_gives_way_to_a_new_reservation(void **state)
{
	struct rig *rig = *state;
	rig_lease(rig, 7);
	rig_host(rig, "n07", 7, IP(10, 0, 0, 17), false);
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 7, .xid = 5};
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.yiaddr, IP(10, 0, 0, 17));
}

static void reservation_is_offered_with_the_hosts_name(void **state)
{
	struct rig *rig = *state;
	rig_host(rig, "n07", 7, IP(10, 0, 0, 17), false);
	assert_int_equal(rig_lease(rig, 7), IP(10, 0, 0, 17));
	char name[64] = "";
	assert_true(dhcp4_string(&rig->reply, DHCP4_HOST_NAME, name, sizeof name));
	assert_string_equal(name, "n07");
}

static void retransmission_during_a_proposal_does_not_propose_twice(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 1};
	rig_send(rig, &ask);
	uint8_t command[sizeof rig->command];
	size_t command_bytes = rig->command_bytes;
	uint64_t ticket = rig->ticket;
	memcpy(command, rig->command, command_bytes);
	ask.xid = 2;
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_MERGED), 1);
	assert_int_equal(dhcp_engine_pending(rig->engine), 1);
	/* The answer is for what the client sent last. */
	memcpy(rig->command, command, command_bytes);
	rig->command_bytes = command_bytes;
	rig->ticket = ticket;
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.xid, 2);
}

static void duplicate_verdict_is_answered_from_the_model(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	assert_true(rig_ask(rig, &ask));
	uint32_t ip = rig->reply.header.yiaddr;
	rig->view.fresh = false;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	struct model_result result = {.verdict = PXE__VERDICT__VERDICT_DUPLICATE};
	dhcp_engine_on_outcome(
		rig->engine, &rig->view, rig->ticket, DHCP_OUTCOME_APPLIED, &result, &rig->effects);
	rig_note_effects(rig);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.yiaddr, ip);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(discover_of_new_client_proposes_and_offers_after_the_outcome),
		TEST(known_binding_is_offered_without_the_log_while_fresh),
		TEST(an_offer_about_to_run_out_goes_through_the_log_again),
		TEST(a_known_binding_that_left_the_pools_is_not_offered_from_state),
		TEST(a_known_binding_gives_way_to_a_new_reservation),
		TEST(reservation_is_offered_with_the_hosts_name),
		TEST(retransmission_during_a_proposal_does_not_propose_twice),
		TEST(duplicate_verdict_is_answered_from_the_model),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
