/* Pools that contain the addresses of relays. */
#include "tests/unit/node/lease/dhcp4/dhcp4_isolated_rig.h"
#include "tests/unit/node/lease/dhcp6/dhcp6_rig.h"

#define FAR(host) IP(10, 30, 0, host)

/* The pool is .2 to `last`, and the gateway .1. */
static struct rig *far_pool(void **state, unsigned last)
{
	struct node *node = *state;
	rig_subnet(&node->rig, "far", FAR(0), "");
	rig_pool(&node->rig, "far", "far", FAR(2), FAR(last));
	return &node->rig;
}

static struct ask relayed(enum dhcp4_type type, unsigned client, unsigned relay, uint32_t ip)
{
	return (struct ask){.type = type,
		.client = client,
		.giaddr = FAR(relay),
		.unicast = true,
		.requested = ip,
		.server = type == DHCP4_REQUEST ? RIG_SERVER_IP : 0};
}

/* Returns the address of the OFFER or ACK, or 0. */
static uint32_t ask_by(struct rig *rig, struct ask ask)
{
	rig_pass(rig, 10);
	return rig_ask(rig, &ask) ? rig->reply.header.yiaddr : 0;
}

static uint32_t lease_by(struct rig *rig, unsigned client, unsigned relay, uint32_t wanted)
{
	uint32_t ip = ask_by(rig, relayed(DHCP4_DISCOVER, client, relay, wanted));
	return ip != 0 ? ask_by(rig, relayed(DHCP4_REQUEST, client, relay, ip)) : 0;
}

/* The message changes no lease. */
static void show_relay(struct rig *rig, unsigned relay)
{
	struct ask ask = relayed(DHCP4_INFORM, 999, relay, 0);
	ask.ciaddr = FAR(250);
	(void)ask_by(rig, ask);
}

/* Returns a bit for each host number that the clients get. */
static unsigned exhaust(struct rig *rig, unsigned relay)
{
	unsigned leased = 0;
	for (unsigned client = 100; client < 120; client++) {
		uint32_t ip = lease_by(rig, client, relay, FAR(relay));
		leased |= ip != 0 ? 1u << (ip & 0xff) : 0;
	}
	return leased;
}

static void every_address_but_the_relays_is_leased(void **state)
{
	assert_int_equal(exhaust(far_pool(state, 9), 2), 0x3f8);
}

static void the_other_router_of_a_pair_is_remembered_and_reported(void **state)
{
	struct rig *rig = far_pool(state, 9);
	const char *text;
	show_relay(rig, 3);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_ALARM, &text));
	assert_non_null(strstr(text, "10.30.0.3"));
	assert_int_equal(exhaust(rig, 2), 0x3f0);
}

static void the_second_routers_copy_stops_the_offer_of_its_address(void **state)
{
	struct rig *rig = far_pool(state, 9);
	struct ask ask = relayed(DHCP4_DISCOVER, 1, 2, FAR(3));
	rig_send(rig, &ask);
	rig_commit_binding(rig);
	const uint64_t ticket = rig->effects.proposal.ticket;
	struct model_result result;
	assert_int_equal(
		rig_apply(rig, &rig->effects.proposal.command, &result), PXE__VERDICT__VERDICT_OK);
	ask = relayed(DHCP4_INFORM, 1, 3, 0);
	ask.ciaddr = FAR(250);
	(void)ask_by(rig, ask);
	dhcp_engine_on_outcome(
		rig->engine, &rig->view, ticket, DHCP_OUTCOME_APPLIED, &result, &rig->effects);
	assert_false(rig->effects.has_reply);
	assert_in_range(lease_by(rig, 1, 2, FAR(3)), FAR(4), FAR(9));
}

static void a_client_that_has_the_address_is_moved(void **state)
{
	struct rig *rig = far_pool(state, 9);
	assert_int_equal(lease_by(rig, 1, 1, FAR(3)), FAR(3));
	(void)ask_by(rig, relayed(DHCP4_REQUEST, 1, 3, FAR(3)));
	rig_expect_reply(rig, DHCP4_NAK);
	assert_in_range(lease_by(rig, 1, 2, FAR(3)), FAR(4), FAR(9));
}

static void a_lease_from_a_node_that_missed_a_claim_stands(void **state)
{
	struct rig *rig = far_pool(state, 9);
	struct dhcp_engine *informed = rig->engine;
	show_relay(rig, 3);
	rig->engine = dhcp_engine_new();
	assert_int_equal(ask_by(rig, relayed(DHCP4_DISCOVER, 1, 1, FAR(3))), FAR(3));
	dhcp_engine_free(rig->engine);
	rig->engine = informed;
	assert_int_equal(ask_by(rig, relayed(DHCP4_REQUEST, 1, 1, FAR(3))), FAR(3));
	struct ask renewal = {
		.type = DHCP4_REQUEST, .client = 1, .ciaddr = FAR(3), .unicast = true};
	assert_int_equal(ask_by(rig, renewal), FAR(3));
	assert_int_equal(lease_by(rig, 1, 1, 0), FAR(3));
}

static void each_relay_is_reported_once_although_alarms_are_limited(void **state)
{
	struct rig *rig = far_pool(state, 9);
	const char *text;
	show_relay(rig, 2);
	show_relay(rig, 3);
	assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_ALARM, &text));
	rig_pass(rig, 10 * 60 * 1000);
	show_relay(rig, 2);
	assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_ALARM, &text));
	show_relay(rig, 3);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_ALARM, &text));
	assert_non_null(strstr(text, "10.30.0.3"));
}

static void a_reservation_is_withheld_only_from_requests_of_that_relay(void **state)
{
	struct rig *rig = far_pool(state, 9);
	const char *text;
	rig_host(rig, "n1", 1, FAR(2), false);
	rig_settle(rig);
	assert_int_equal(ask_by(rig, relayed(DHCP4_DISCOVER, 1, 2, 0)), 0);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_ALARM, &text));
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_DHCP_REFUSED, &text));
	assert_non_null(strstr(text, "host n1 reserves 10.30.0.2"));
	assert_int_equal(lease_by(rig, 1, 1, 0), FAR(2));
	/* A forged request gets no NAK, and leaves the lease alone. */
	(void)ask_by(rig, relayed(DHCP4_REQUEST, 1, 2, FAR(2)));
	assert_false(rig->effects.has_reply || rig->effects.has_proposal);
	assert_false(rig_event(rig, PXE__EVENT_KIND__EVENT_ALARM, &text));
	assert_int_equal(ask_by(rig, relayed(DHCP4_REQUEST, 1, 1, FAR(2))), FAR(2));
}

static void false_relays_withhold_only_a_few_addresses(void **state)
{
	struct rig *rig = far_pool(state, 20);
	assert_int_equal(lease_by(rig, 1, 1, FAR(20)), FAR(20));
	for (unsigned relay = 2; relay <= 20; relay++)
		show_relay(rig, relay);
	assert_int_equal(ask_by(rig, relayed(DHCP4_REQUEST, 1, 1, FAR(20))), FAR(20));
	assert_int_equal(__builtin_popcount(exhaust(rig, 1)), 18 - 4);
}

static void false_relays_leave_half_of_a_small_pool(void **state)
{
	struct rig *rig = far_pool(state, 4);
	for (unsigned relay = 2; relay <= 4; relay++)
		show_relay(rig, relay);
	assert_int_equal(__builtin_popcount(exhaust(rig, 1)), 2);
}

static void a_fallback_pool_skips_the_relay(void **state)
{
	struct node *node = *state;
	struct rig *rig = far_pool(state, 200);
	node_give_in(node, "far", 1, 4);
	isolate(node);
	uint32_t ip = ask_by(rig, relayed(DHCP4_DISCOVER, 1, 1, 0));
	assert_non_null(model_block_of(rig->model, ip));
	struct ask ask = relayed(DHCP4_REQUEST, 1, ip & 0xff, ip);
	rig_send(rig, &ask);
	expect_nothing(node);
	uint32_t other = ask_by(rig, relayed(DHCP4_DISCOVER, 1, 1, ip));
	assert_true(other != ip && model_block_of(rig->model, other) != NULL);
}

static void the_link_address_of_dhcpv6_is_not_leased(void **state)
{
	struct rig *rig = far_pool(state, 9);
	rig_subnet6(rig, "far6", FAR6(0), "");
	rig_pool6(rig, "far6", FAR6(2), FAR6(3));
	struct ask6 ask = {
		.type = DHCP6_REQUEST, .client = 1, .relays = 1, .link = FAR6(2), .ip = {FAR6(2)}};
	assert_ip_equal(rig_ask6(rig, &ask), FAR6(3));
	ask.type = DHCP6_SOLICIT;
	ask.client = 2;
	assert_true(rig_ask6(rig, &ask) == 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_address_but_the_relays_is_leased),
		TEST(the_other_router_of_a_pair_is_remembered_and_reported),
		TEST(the_second_routers_copy_stops_the_offer_of_its_address),
		TEST(a_client_that_has_the_address_is_moved),
		TEST(a_lease_from_a_node_that_missed_a_claim_stands),
		TEST(each_relay_is_reported_once_although_alarms_are_limited),
		TEST(a_reservation_is_withheld_only_from_requests_of_that_relay),
		TEST(false_relays_withhold_only_a_few_addresses),
		TEST(false_relays_leave_half_of_a_small_pool),
		TEST(a_fallback_pool_skips_the_relay),
		TEST(the_link_address_of_dhcpv6_is_not_leased),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
