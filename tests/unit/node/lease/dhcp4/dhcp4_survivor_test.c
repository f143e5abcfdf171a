/* An isolated node gives no address that is in use to another machine. */
#include "tests/unit/node/lease/dhcp4/dhcp4_isolated_rig.h"

#define MCLT_MS (UINT64_C(1000) * RIG_MCLT_S)

static const uint8_t printer_mac[6] = {2};

static struct rig *isolate_with(struct node *node, uint32_t addresses)
{
	node_give(node, 1, addresses);
	isolate(node);
	node->rig.keeps_probes = true;
	return &node->rig;
}

/* A unicast request does not wait for the other nodes. */
static void send_discover(struct rig *rig, unsigned client)
{
	rig_send(rig, &(struct ask){.type = DHCP4_DISCOVER, .client = client, .unicast = true});
}

/* Ends the probe that has just begun, and returns its address. mac NULL: no device answers. */
static uint32_t end_probe(struct rig *rig, const uint8_t *mac)
{
	struct dhcp_heard heard = {.asked = true, .in_use = mac != NULL};
	const uint32_t ip = ip_v4(rig->effects.probe_ip);
	assert_true(rig->effects.has_probe);
	assert_false(rig->effects.has_reply);
	if (mac != NULL)
		memcpy(heard.mac, mac, sizeof heard.mac);
	dhcp_engine_on_probe(
		rig->engine, &rig->view, rig->effects.probe_ticket, &heard, &rig->effects);
	rig_note_effects(rig);
	return ip;
}

static uint32_t lease(struct node *node, unsigned client)
{
	send_discover(&node->rig, client);
	const uint32_t ip = end_probe(&node->rig, NULL);
	rig_expect_reply(&node->rig, DHCP4_OFFER);
	take(node, &(struct ask){.client = client}, ip);
	return ip;
}

static void a_fallback_address_in_use_is_skipped_within_one_discover(void **state)
{
	struct node *node = *state;
	struct rig *rig = isolate_with(node, 2);
	send_discover(rig, 1);
	const uint32_t taken = end_probe(rig, printer_mac);
	assert_true(rig_event(rig, PXE__EVENT_KIND__EVENT_ADDRESS_TAKEN, NULL));
	(void)keep_journal(node);
	const uint32_t other = end_probe(rig, NULL);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.yiaddr, other);
	assert_int_not_equal(other, taken);
	send_discover(rig, 2);
	assert_false(rig->effects.has_probe);
	expect_nothing(node);
}

static void a_device_that_answers_for_all_costs_a_discover_few_addresses(void **state)
{
	struct node *node = *state;
	struct rig *rig = isolate_with(node, 20);
	send_discover(rig, 1);
	for (unsigned i = 0; i < DHCP_PROBE_ROUNDS; i++) {
		(void)end_probe(rig, printer_mac);
		(void)keep_journal(node);
	}
	assert_false(rig->effects.has_probe);
}

static void a_running_or_reserved_address_is_offered_without_a_probe(void **state)
{
	struct node *node = *state;
	rig_host(&node->rig, "n07", 7, IP(10, 0, 0, 50), false);
	(void)rig_lease(&node->rig, 8);
	struct rig *rig = isolate_with(node, 20);
	(void)lease(node, 1);
	pass(node, 2 * DHCP_PROBED_MS);
	static const unsigned clients[] = {1, 7, 8};
	for (size_t i = 0; i < 3; i++) {
		send_discover(rig, clients[i]);
		rig_expect_reply(rig, DHCP4_OFFER);
	}
}

static void a_client_that_answers_for_its_expired_address_gets_it_again(void **state)
{
	struct node *node = *state;
	struct rig *rig = isolate_with(node, 20);
	const uint32_t ip = lease(node, 1);
	uint8_t mac[6];
	rig_mac(1, mac);
	pass(node, 2 * MCLT_MS);
	send_discover(rig, 1);
	assert_int_equal(end_probe(rig, mac), ip);
	rig_expect_reply(rig, DHCP4_OFFER);
}

static void a_remembered_fallback_address_is_probed_before_its_ack(void **state)
{
	struct node *node = *state;
	struct rig *rig = isolate_with(node, 1);
	const struct ask reboot = {
		.type = DHCP4_REQUEST, .client = 2, .requested = lease(node, 1), .unicast = true};
	pass(node, 2 * MCLT_MS);
	rig_send(rig, &reboot);
	(void)end_probe(rig, printer_mac);
	assert_int_equal(keep_journal(node), 0); /* a quarantine, for which no ACK waits */
}

static bool extend(struct node *node, uint32_t ip)
{
	struct reserve_write write;
	if (!reserve_extend(node->reserve, &node->rig.view.reserve_view, ip, NULL, &write))
		return false;
	node_write(node, &write);
	return true;
}

static void an_extended_lease_stays_with_its_machine_until_the_extensions_end(void **state)
{
	struct node *node = *state;
	struct rig *rig = isolate_with(node, 1);
	const uint32_t ip = lease(node, 1);
	for (unsigned i = 0; i < 6; i++) {
		assert_false(extend(node, ip));
		pass(node, MCLT_MS / 2);
		assert_true(extend(node, ip));
	}
	send_discover(rig, 2);
	assert_false(rig->effects.has_probe);
	expect_nothing(node);
	pass(node, 2 * MCLT_MS);
	assert_int_equal(lease(node, 3), ip);
}

static void a_quarantine_is_not_extended_as_a_lease(void **state)
{
	struct node *node = *state;
	struct rig *rig = isolate_with(node, 1);
	send_discover(rig, 1);
	const uint32_t ip = end_probe(rig, printer_mac);
	(void)keep_journal(node);
	pass(node, 2 * MCLT_MS);
	assert_false(extend(node, ip));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_fallback_address_in_use_is_skipped_within_one_discover),
		TEST(a_device_that_answers_for_all_costs_a_discover_few_addresses),
		TEST(a_running_or_reserved_address_is_offered_without_a_probe),
		TEST(a_client_that_answers_for_its_expired_address_gets_it_again),
		TEST(a_remembered_fallback_address_is_probed_before_its_ack),
		TEST(an_extended_lease_stays_with_its_machine_until_the_extensions_end),
		TEST(a_quarantine_is_not_extended_as_a_lease),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
