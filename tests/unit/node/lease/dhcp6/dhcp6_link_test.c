/* The mode of a link with several subnets, and one client on several paths [P6]. */
#include "node/lease/dhcp/tables/dhcp_copies.h"
#include "tests/client_packets.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_pxe_kit.h"
#include "tests/unit/node/lease/dhcp6/dhcp6_rig.h"

#define STATEFUL  PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATEFUL
#define STATELESS PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATELESS
#define OFF       PXE__SUBNET_DHCP6__SUBNET_DHCP6_OFF

#define PRIVATE_IP      IP6(0xfe80000000000000, 0x1234567812345678)
#define NODE_LINK_LOCAL IP6(0xfe80000000000000, 0x11)
#define FAR(client)     FAR6(0x525400000000 + (client))

static int setup(void **state)
{
	int result = pxe_setup(state);
	rig_subnet6(*state, "lab6", LAB6(0), "");
	rig_subnet6(*state, "far6", FAR6(0), "");
	rig_node_ip6(*state, RIG_NODE6);
	return result;
}

/* ---- the mode */

/* Puts the subnet on the nodes' link. */
static void set_mode(struct rig *rig, const char *name, Pxe__SubnetDhcp6 mode)
{
	static char office[] = "office";
	Pxe__Subnet subnet = *model_subnet(rig->model, name);
	subnet.shared_network = office;
	subnet.dhcpv6 = mode;
	rig_put_subnet(rig, &subnet);
}

static void add_arch(struct dhcp6_builder *builder)
{
	dhcp6_build_u16(builder, DHCP6_CLIENT_ARCH, 7);
}

static void one_stateful_subnet_makes_the_link_stateful(void **state)
{
	struct rig *rig = *state;
	const Pxe__SubnetDhcp6 modes[] = {STATELESS, OFF};
	set_mode(rig, "far6", STATEFUL);
	for (unsigned i = 0; i < 2; i++) {
		const struct ask6 ways[] = {
			{.client = 3 * i + 1},
			{.client = 3 * i + 2, .more = add_arch},
			{.client = 3 * i + 3, .relays = 1, .link = LAB6(1)},
		};
		set_mode(rig, "lab6", modes[i]);
		for (size_t k = 0; k < 3; k++)
			assert_true(rig_lease6(rig, ways[k]) == FAR(ways[k].client));
	}
}

static void a_stateless_subnet_beside_one_that_is_off_is_served(void **state)
{
	struct rig *rig = *state;
	set_mode(rig, "lab6", OFF);
	set_mode(rig, "far6", STATELESS);
	rig_send6(rig, &(struct ask6){.type = DHCP6_INFORMATION_REQUEST, .client = 1});
	assert_true(rig->effects.has_reply);
	assert_true(rig_lease6(rig, (struct ask6){.client = 1}) == 0);
	assert_true(rig_lease6(rig, (struct ask6){.client = 1, .more = add_arch}) == FAR(1));
}

static void only_firmware_falls_back_to_a_stateless_subnet(void **state)
{
	struct rig *rig = *state;
	set_mode(rig, "lab6", STATELESS);
	set_mode(rig, "far6", STATEFUL);
	rig_pool6(rig, "far6", FAR6(0x100), FAR6(0x100));
	assert_true(rig_lease6(rig, (struct ask6){.client = 1}) == FAR6(0x100));
	assert_true(rig_lease6(rig, (struct ask6){.client = 2}) == 0);
	assert_true(rig_lease6(rig, (struct ask6){.client = 3, .more = add_arch}) == DERIVED(3));
}

static void systems_leave_a_subnet_that_is_no_longer_stateful(void **state)
{
	struct rig *rig = *state;
	const Pxe__SubnetDhcp6 modes[] = {STATELESS, OFF};
	for (unsigned client = 1; client <= 2; client++)
		assert_true(rig_lease6(rig, (struct ask6){.client = client}) == DERIVED(client));
	set_mode(rig, "far6", STATEFUL);
	for (unsigned client = 1; client <= 2; client++) {
		const struct ask6 renew = {
			.type = DHCP6_RENEW, .client = client, .ip = {DERIVED(client)}};
		set_mode(rig, "lab6", modes[client - 1]);
		assert_true(rig_ask6(rig, &renew) == FAR(client));
	}
}

/* ---- paths */

static void send_as(struct rig *rig, const struct ask6 *ask, struct dhcp_input input)
{
	uint8_t packet[DHCP_INPUT_MAX];
	rig_send6_bytes(rig, input, packet, rig_packet6(ask, packet, sizeof packet));
	if (rig->effects.has_proposal)
		rig_commit(rig);
}

/* From the leased address. Only a message to the link-local address is read with its frame. */
static void send_unicast(struct rig *rig, const struct ask6 *ask, ipaddr to)
{
	struct dhcp_input input = rig_input6(rig, ask->client, false);
	input.source_ip = ask->ip[0];
	input.destination_ip = to;
	input.unicast = true;
	input.has_mac = to == NODE_LINK_LOCAL;
	send_as(rig, ask, input);
}

/* By multicast from PRIVATE_IP. */
static void send_original(struct rig *rig, const struct ask6 *ask)
{
	struct dhcp_input input = rig_input6(rig, ask->client, false);
	input.source_ip = PRIVATE_IP;
	send_as(rig, ask, input);
}

static void send_relayed(struct rig *rig, struct ask6 ask, ipaddr link, ipaddr peer)
{
	ask.relays = 1;
	ask.link = link;
	ask.peer = peer;
	send_as(rig, &ask, rig_input6(rig, ask.client, true));
}

static void send_copy(struct rig *rig, const struct ask6 *ask)
{
	send_relayed(rig, *ask, LAB6(1), PRIVATE_IP);
}

static void expect_renewed(const struct rig *rig, ipaddr ip)
{
	assert_ip_equal(rig_address6(rig, DHCP6_REPLY, 0).ip, ip);
	assert_int_equal(rig_address6(rig, DHCP6_REPLY, 0).valid_seconds, RIG_LEASE_S);
	assert_true(rig_address6(rig, DHCP6_REPLY, 1).ip == 0);
	assert_int_equal(model_lease_count(rig->model), 1);
}

static void a_unicast_renewal_on_the_link_goes_by_its_frame(void **state)
{
	struct rig *rig = *state;
	const struct ask6 renew = {.type = DHCP6_RENEW, .client = 1, .iaid = 9, .ip = {DERIVED(1)}};
	rig_lease6(rig, (struct ask6){.client = 1});
	rig_pass(rig, RIG_LEASE_S * 500);
	send_unicast(rig, &renew, NODE_LINK_LOCAL);
	expect_renewed(rig, DERIVED(1));
	assert_int_equal(rig->effects.reply.where, DHCP_TO_HARDWARE);
}

static void messages_for_all_servers_are_discarded_if_unicast(void **state) /* FIELD6 21 */
{
	static const enum dhcp6_type types[] = {
		DHCP6_SOLICIT, DHCP6_CONFIRM, DHCP6_REBIND, DHCP6_INFORMATION_REQUEST};
	struct rig *rig = *state;
	rig_lease6(rig, (struct ask6){.client = 1});
	for (unsigned i = 0; i < 4; i++) {
		const struct ask6 ask = {.type = types[i], .client = 1, .ip = {DERIVED(1)}};
		send_unicast(rig, &ask, NODE_LINK_LOCAL);
		rig_expect_silence(rig);
		send_unicast(rig, &ask, RIG_NODE6);
		rig_expect_silence(rig);
		assert_int_equal(rig_count6(rig, DHCP_COUNT_DROP_UNICAST), 2 * (i + 1));
		send_relayed(rig, ask, LAB6(1), 0);
		assert_true(rig->effects.has_reply);
	}
}

static void a_unicast_renewal_without_a_frame_goes_by_its_lease(void **state)
{
	struct rig *rig = *state;
	const struct ask6 renew = {.type = DHCP6_RENEW, .client = 1, .ip = {FAR(1)}};
	rig_lease6(rig, (struct ask6){.client = 1, .relays = 1, .link = FAR6(1)});
	rig_pass(rig, RIG_LEASE_S * 500);
	send_unicast(rig, &renew, RIG_NODE6);
	expect_renewed(rig, FAR(1));
	rig_pass(rig, RIG_LEASE_S * 500);
	send_relayed(rig, renew, FAR6(1), FAR(1));
	expect_renewed(rig, FAR(1));
}

static void a_duid_takes_no_address_of_another_machine(void **state) /* [P1] */
{
	struct rig *rig = *state;
	const uint8_t duid[] = {0, DHCP6_DUID_EN, 0, 0, 0, 1, 7};
	struct ask6 ask = {.client = 1, .duid = {duid, sizeof duid}, .ip = {FAR(1)}};
	struct lease lease;
	ask.type = DHCP6_REQUEST;
	send_relayed(rig, ask, FAR6(1), 0);
	rig_pass(rig, RIG_LEASE_S * 500);
	ask.client = 2; /* a clone */
	const struct {
		enum dhcp6_type type;
		ipaddr link, peer;
	} tries[] = {
		{DHCP6_RENEW, FAR6(1), 0},
		{DHCP6_REQUEST, FAR6(1), PRIVATE_IP},
		{DHCP6_SOLICIT, FAR6(1), PRIVATE_IP},
	};
	for (size_t i = 0; i < sizeof tries / sizeof tries[0]; i++) {
		ask.type = tries[i].type;
		send_relayed(rig, ask, tries[i].link, tries[i].peer);
		ipaddr ip = rig_address6(rig, rig->effects.reply.type, 0).ip;
		assert_true(ip != 0 && ip != FAR(1));
	}
	ask.type = DHCP6_RENEW;
	send_relayed(rig, ask, LAB6(1), FAR(1)); /* from another link */
	rig_expect_silence(rig);
	ask.iaid++; /* the address alone is not enough */
	send_relayed(rig, ask, FAR6(1), FAR(1));
	rig_expect_silence(rig);
	assert_true(model_lease_of_ip(rig->model, FAR(1), &lease));
	assert_int_equal(lease.expires_ms, rig->view.now_ms + RIG_LEASE_S * 500);
}

static void a_relays_copy_is_dropped_in_either_order(void **state)
{
	struct rig *rig = *state;
	const enum dhcp6_type types[] = {DHCP6_SOLICIT, DHCP6_REQUEST, DHCP6_RENEW, DHCP6_REBIND};
	struct ask6 ask = {.client = 1};
	for (size_t i = 0; i < 4; i++) {
		ask.type = types[i];
		for (unsigned transmission = 0; transmission < 4; transmission++) {
			ask.xid += i % 2; /* some clients change it */
			ask.elapsed = (uint16_t)(transmission * 100);
			send_copy(rig, &ask);
			rig_expect_silence(rig);
			send_original(rig, &ask);
			ask.ip[0] = rig_address6(rig, rig->effects.reply.type, 0).ip;
			assert_ip_equal(ask.ip[0], DERIVED(1));
			send_copy(rig, &ask);
			rig_expect_silence(rig);
			rig_pass(rig, 1000);
		}
	}
	assert_int_equal(rig_count6(rig, DHCP_COUNT_DROP_COPY), 32);
	assert_int_equal(model_lease_count(rig->model), 1);
}

static void a_client_on_an_isolated_port_is_served_through_the_relay(void **state)
{
	struct rig *rig = *state;
	struct ask6 ask = {.type = DHCP6_SOLICIT, .client = 1};
	for (unsigned copy = 0; copy < 4; copy++) { /* two transmissions through two relays */
		send_copy(rig, &ask);
		rig_expect_silence(rig);
		rig_pass(rig, copy % 2 == 0 ? DHCP_COPIES_GAP_MS - 1 : 1000);
	}
	send_copy(rig, &ask);
	ask.ip[0] = rig_address6(rig, DHCP6_ADVERTISE, 0).ip;
	ask.type = DHCP6_REQUEST;
	send_copy(rig, &ask);
	expect_renewed(rig, ask.ip[0]);
	rig_pass(rig, RIG_LEASE_S * 500);
	ask.type = DHCP6_RENEW;
	send_copy(rig, &ask);
	expect_renewed(rig, ask.ip[0]);
}

static void a_copy_is_no_retransmission(void **state)
{
	struct rig *rig = *state;
	const struct ask6 ask = {.type = DHCP6_SOLICIT, .client = 1};
	rig->view.live[rig->view.live_count++] = 2;
	rig->view.last = true;
	send_relayed(rig, ask, LAB6(1), 0);
	rig_send6(rig, &ask);
	rig_expect_silence(rig);
	rig_send6(rig, &ask);
	assert_true(rig->effects.has_reply);
}

static void the_copy_of_a_decline_does_not_hide_it(void **state)
{
	struct rig *rig = *state;
	struct ask6 ask = {.type = DHCP6_DECLINE, .client = 1, .ip = {DERIVED(1)}};
	rig_lease6(rig, ask);
	rig->view.live[rig->view.live_count++] = 2; /* it is to commit the DECLINE */
	rig->view.last = true;
	send_original(rig, &ask);
	send_copy(rig, &ask);
	rig->view.live_count--;
	ask.type = DHCP6_SOLICIT;
	rig_send6(rig, &ask);
	assert_false(rig->effects.has_reply);
	assert_true(rig->effects.has_proposal);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, pxe_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_stateful_subnet_makes_the_link_stateful),
		TEST(a_stateless_subnet_beside_one_that_is_off_is_served),
		TEST(only_firmware_falls_back_to_a_stateless_subnet),
		TEST(systems_leave_a_subnet_that_is_no_longer_stateful),
		TEST(a_unicast_renewal_on_the_link_goes_by_its_frame),
		TEST(a_unicast_renewal_without_a_frame_goes_by_its_lease),
		TEST(messages_for_all_servers_are_discarded_if_unicast),
		TEST(a_duid_takes_no_address_of_another_machine),
		TEST(a_relays_copy_is_dropped_in_either_order),
		TEST(a_client_on_an_isolated_port_is_served_through_the_relay),
		TEST(a_copy_is_no_retransmission),
		TEST(the_copy_of_a_decline_does_not_hide_it),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
