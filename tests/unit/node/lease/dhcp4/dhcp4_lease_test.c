/* A lease from its REQUEST to its end: chosen, renewed, released, declined (RFC 2131 §4.3), and
 * which ACK needs no log [R9]. */
#include "tests/unit/node/lease/dhcp4/dhcp4_fresh_rig.h"

static void selecting_binds_through_the_log(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 1};
	assert_true(rig_ask(rig, &ask));
	uint32_t ip = rig->reply.header.yiaddr;
	ask.type = DHCP4_REQUEST;
	ask.requested = ip;
	ask.server = RIG_SERVER_IP;
	rig_send(rig, &ask);
	assert_false(rig->effects.has_reply);
	assert_int_equal(rig->effects.proposal.command.op_case, PXE__COMMAND__OP_BIND);
	assert_true(rig->effects.proposal.bind.create);
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->reply.header.yiaddr, ip);
	assert_int_equal(rig->reply.header.ciaddr, 0);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S);
	struct lease lease;
	assert_true(model_lease_of_ip(rig->model, ip, &lease));
	assert_int_equal(lease.state, PXE__LEASE_STATE__LEASE_BOUND);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_ACK, NULL));
}

static void selecting_another_server_gets_silence(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 1};
	assert_true(rig_ask(rig, &ask));
	ask.type = DHCP4_REQUEST;
	ask.requested = rig->reply.header.yiaddr;
	ask.server = IP(10, 0, 0, 77);
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_OTHER_SERVER), 1);
}

static void request_repeated_in_the_first_quarter_is_acked_without_the_log(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .server = RIG_SERVER_IP};
	ask.requested = rig_lease(rig, 1);
	rig_pass(rig, 1000 * RIG_LEASE_S / 4 - 1000);
	ask.xid = 7;
	rig_send(rig, &ask);
	assert_false(rig->effects.has_proposal);
	rig_expect_reply(rig, DHCP4_ACK);
	/* The remaining time, not a whole lease: nothing was extended. */
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S - RIG_LEASE_S / 4 + 1);
	rig_pass(rig, 1000);
	ask.xid = 8;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	assert_false(rig->effects.has_reply);
	rig_commit(rig);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S);
}

static void a_new_name_is_committed_but_a_retransmission_does_not_wait(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .server = RIG_SERVER_IP};
	ask.requested = rig_lease(rig, 1);
	ask_text(&ask, DHCP4_HOST_NAME, "n07");
	rig_pass(rig, 2000);
	ask.xid = 6;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	rig_pass(rig, 2000);
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_ACK);
}

/* Else DNS would not hear of it before the lease is renewed. */
static void a_new_name_goes_to_the_log_where_names_go_to_dns(void **state)
{
	struct rig *rig = *state;
	uint8_t server_ip[] = {10, 0, 0, 7};
	Pxe__Settings settings = *model_settings(rig->model);
	Pxe__Put put = PXE__PUT__INIT;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .server = RIG_SERVER_IP};
	ask.requested = rig_lease(rig, 1);
	ask_text(&ask, DHCP4_HOST_NAME, "n07");
	rig_pass(rig, 2000);
	settings.dns_update_ip = (ProtobufCBinaryData){4, server_ip};
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	put.level = state_level_max();
	rig_put(rig, &put);
	ask.xid = 7;
	rig_send(rig, &ask);
	assert_true(rig->effects.has_proposal);
	rig_commit(rig);
	rig_pass(rig, 2000);
	ask.xid = 8; /* it is known by now */
	rig_send(rig, &ask);
	assert_false(rig->effects.has_proposal);
	rig_expect_reply(rig, DHCP4_ACK);
}

static void request_in_the_first_quarter_needs_fresh_state(void **state) /* [R9] */
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .server = RIG_SERVER_IP};
	ask.requested = rig_lease(rig, 1);
	rig->view.fresh = false;
	rig_send(rig, &ask);
	assert_false(rig->effects.has_reply);
	assert_true(rig->effects.has_proposal);
}

static void ack_counts_from_the_arrival_of_the_request(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	assert_true(rig_ask(rig, &ask));
	ask.type = DHCP4_REQUEST;
	ask.requested = rig->reply.header.yiaddr;
	ask.server = RIG_SERVER_IP;
	rig_send(rig, &ask);
	rig_pass(rig, 3000); /* the log takes its time; the lease is stamped then */
	rig_commit(rig);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S);
}

static void the_clients_wish_for_a_lease_time_goes_to_the_log(void **state)
{
	struct rig *rig = *state;
	uint8_t wish[4] = {0, 0, 2, 88}; /* 600 s */
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	ask_option(&ask, DHCP4_LEASE_SECONDS, wish, sizeof wish);
	assert_true(rig_ask(rig, &ask));
	uint32_t offered_s = rig_u32(rig, DHCP4_LEASE_SECONDS);
	ask.type = DHCP4_REQUEST;
	ask.requested = rig->reply.header.yiaddr;
	ask.server = RIG_SERVER_IP;
	rig_send(rig, &ask);
	assert_int_equal(rig->effects.proposal.bind.lease_s, 600);
	rig_commit(rig);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), offered_s);
}

static void renewing_by_unicast_is_answered_to_ciaddr(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	rig_pass(rig, 1000 * RIG_LEASE_S / 2);
	struct ask ask = {.type = DHCP4_REQUEST,
		.client = 1,
		.xid = 3,
		.ciaddr = ip,
		.unicast = true,
		.from = ip,
		.to = RIG_SERVER_IP};
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->effects.reply.where, DHCP_TO_ADDRESS);
	assert_int_equal(rig->effects.reply.ip, ip);
	assert_int_equal(rig->effects.reply.port, DHCP4_CLIENT_PORT);
	assert_int_equal(rig->effects.reply.source_ip, RIG_SERVER_IP);
	assert_int_equal(rig->reply.header.ciaddr, ip);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S);
}

static void rebinding_by_broadcast_extends(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	rig_pass(rig, 1000 * RIG_LEASE_S * 7 / 8);
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .ciaddr = ip, .from = ip};
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	/* It asked everybody, so it is on our link: no ARP before the answer. */
	assert_int_equal(rig->effects.reply.where, DHCP_TO_HARDWARE);
	assert_int_equal(rig->effects.reply.ip, ip);
	assert_int_equal(rig_u32(rig, DHCP4_LEASE_SECONDS), RIG_LEASE_S);
}

static void request_without_any_address_means_the_own_binding(void **state) /* FIELD 13 */
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_REQUEST, .client = 1, .server = RIG_SERVER_IP};
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	uint32_t ip = rig_lease(rig, 1);
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->reply.header.yiaddr, ip);
}

/* DISCOVER, then a REQUEST that names no address. Returns the address of both replies. */
static uint32_t take_offer_blindly(struct rig *rig, unsigned client, uint32_t server)
{
	struct ask ask = {.type = DHCP4_DISCOVER, .client = client};
	rig_pass(rig, 1000);
	rig_settle(rig);
	assert_true(rig_ask(rig, &ask));
	uint32_t ip = rig->reply.header.yiaddr;
	ask = (struct ask){.type = DHCP4_REQUEST, .client = client, .server = server};
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->reply.header.yiaddr, ip);
	return ip;
}

static void request_without_any_address_gets_what_was_offered(void **state) /* FIELD 13 */
{
	struct rig *rig = *state;
	rig_lease(rig, 1);
	rig_host(rig, "reserved", 1, IP(10, 0, 0, 60), false);
	assert_int_equal(take_offer_blindly(rig, 1, RIG_SERVER_IP), IP(10, 0, 0, 60));
	rig_host(rig, "reserved", 1, 0, false);
	assert_in_range(take_offer_blindly(rig, 1, 0), IP(10, 0, 0, 100), IP(10, 0, 0, 199));
	rig_lease(rig, 2);
	rig_pool(rig, "lab", "lab", IP(10, 0, 0, 200), IP(10, 0, 0, 209));
	assert_in_range(
		take_offer_blindly(rig, 2, RIG_SERVER_IP), IP(10, 0, 0, 200), IP(10, 0, 0, 209));
}

static void ciaddr_beside_option_50_is_not_believed(void **state) /* FIELD 8 */
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	struct ask ask = {.type = DHCP4_REQUEST,
		.client = 1,
		.requested = ip,
		.server = RIG_SERVER_IP,
		.ciaddr = IP(10, 9, 9, 9)};
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->effects.reply.where, DHCP_TO_HARDWARE);
	assert_int_equal(rig->effects.reply.ip, ip);
	assert_int_equal(rig->reply.header.ciaddr, 0);
}

static void release_ends_the_lease_without_an_answer(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	rig_pass(rig, 1);
	/* FIELD 14: without a server identifier, too. */
	struct ask ask = {.type = DHCP4_RELEASE,
		.client = 1,
		.ciaddr = ip,
		.unicast = true,
		.from = ip,
		.to = RIG_SERVER_IP};
	assert_false(rig_ask(rig, &ask));
	assert_int_equal(rig_count(rig, DHCP_COUNT_RELEASE), 1);
	struct lease lease;
	if (model_lease_of_ip(rig->model, ip, &lease))
		assert_int_not_equal(
			lease_state_at(&lease, rig->view.now_ms), PXE__LEASE_STATE__LEASE_BOUND);
}

static void release_by_a_stranger_is_dropped(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	struct ask ask = {.type = DHCP4_RELEASE, .client = 2, .ciaddr = ip, .unicast = true};
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	/* Nor is it believed by a node that lags: what is late is worse than nothing. */
	rig->view.fresh = false;
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	struct lease lease;
	assert_true(model_lease_of_ip(rig->model, ip, &lease));
	assert_int_equal(lease_state_at(&lease, rig->view.now_ms), PXE__LEASE_STATE__LEASE_BOUND);
}

static void decline_quarantines_and_the_client_gets_another(void **state)
{
	struct rig *rig = *state;
	uint32_t ip = rig_lease(rig, 1);
	struct ask ask = {
		.type = DHCP4_DECLINE, .client = 1, .requested = ip, .server = RIG_SERVER_IP};
	rig_pass(rig, 1000); /* it asks by ARP first */
	assert_false(rig_ask(rig, &ask));
	struct lease lease;
	assert_true(model_lease_of_ip(rig->model, ip, &lease));
	assert_int_equal(lease.state, PXE__LEASE_STATE__LEASE_DECLINED);
	assert_int_not_equal(rig_lease(rig, 1), ip);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(selecting_binds_through_the_log),
		TEST(selecting_another_server_gets_silence),
		TEST(request_repeated_in_the_first_quarter_is_acked_without_the_log),
		TEST(a_new_name_is_committed_but_a_retransmission_does_not_wait),
		TEST(a_new_name_goes_to_the_log_where_names_go_to_dns),
		TEST(request_in_the_first_quarter_needs_fresh_state),
		TEST(ack_counts_from_the_arrival_of_the_request),
		TEST(the_clients_wish_for_a_lease_time_goes_to_the_log),
		TEST(renewing_by_unicast_is_answered_to_ciaddr),
		TEST(rebinding_by_broadcast_extends),
		TEST(request_without_any_address_means_the_own_binding),
		TEST(request_without_any_address_gets_what_was_offered),
		TEST(ciaddr_beside_option_50_is_not_believed),
		TEST(release_ends_the_lease_without_an_answer),
		TEST(release_by_a_stranger_is_dropped),
		TEST(decline_quarantines_and_the_client_gets_another),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
