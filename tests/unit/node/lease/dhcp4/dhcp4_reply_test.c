/* What stands in an answer, and where it goes, also through a relay. */
#include "tests/unit/node/lease/dhcp4/dhcp4_fresh_rig.h"

static void short_answers_are_padded_to_300_bytes(void **state) /* FIELD 1 */
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	uint8_t list[] = {DHCP4_ROUTERS};
	ask_option(&ask, DHCP4_PARAMETER_LIST, list, sizeof list);
	assert_true(rig_ask(rig, &ask));
	assert_int_equal(rig->effects.reply.size, DHCP4_MIN_BYTES);
}

static void where_the_answer_goes(void **state) /* RFC 2131 §4.1, FIELD 21 */
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 0x0102};
	assert_true(rig_ask(rig, &ask));
	const struct dhcp_reply *reply = &rig->effects.reply;
	const uint8_t mac[6] = {0x52, 0x54, 0, 0, 1, 2};
	assert_int_equal(reply->where, DHCP_TO_HARDWARE);
	assert_memory_equal(reply->mac, mac, 6);
	assert_int_equal(reply->ip, rig->reply.header.yiaddr);
	assert_int_equal(reply->source_ip, rig->view.serve_ip);
	ask.flags = DHCP4_FLAG_BROADCAST;
	assert_true(rig_ask(rig, &ask));
	assert_int_equal(reply->where, DHCP_TO_EVERYBODY);
	assert_int_equal(reply->ip, UINT32_MAX);
	assert_int_equal(rig->reply.header.flags, DHCP4_FLAG_BROADCAST);
}

static void options_come_in_the_order_asked_and_only_those(void **state)
{
	struct rig *rig = *state;
	uint8_t list[] = {DHCP4_INTERFACE_MTU, DHCP4_DOMAIN_NAME, DHCP4_ROUTERS, DHCP4_ROUTERS};
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	ask_option(&ask, DHCP4_PARAMETER_LIST, list, sizeof list);
	assert_true(rig_ask(rig, &ask));
	const uint8_t *mtu, *domain, *routers;
	size_t size;
	assert_true(dhcp4_option(&rig->reply, DHCP4_INTERFACE_MTU, &mtu, &size));
	assert_true(dhcp4_option(&rig->reply, DHCP4_DOMAIN_NAME, &domain, &size));
	assert_true(dhcp4_option(&rig->reply, DHCP4_ROUTERS, &routers, &size));
	assert_int_equal(size, 4); /* once */
	assert_true(mtu < domain && domain < routers);
	assert_false(dhcp4_has(&rig->reply, DHCP4_DNS_SERVERS));
	assert_true(dhcp4_has(&rig->reply, DHCP4_SUBNET_MASK));
	assert_true(dhcp4_has(&rig->reply, DHCP4_LEASE_SECONDS));
}

static void client_identifier_is_echoed_and_is_not_the_identity(void **state)
{
	struct rig *rig = *state; /* RFC 6842; FIELD 17 */
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	uint8_t rom[] = {0, 1, 2, 3, 4}, os[] = {255, 9, 9, 9};
	ask_option(&ask, DHCP4_CLIENT_ID, rom, sizeof rom);
	assert_true(rig_ask(rig, &ask));
	uint32_t ip = rig->reply.header.yiaddr;
	const uint8_t *id;
	size_t size;
	assert_true(dhcp4_option(&rig->reply, DHCP4_CLIENT_ID, &id, &size));
	assert_int_equal(size, sizeof rom);
	assert_memory_equal(id, rom, size);
	ask.options_bytes = 0;
	ask_option(&ask, DHCP4_CLIENT_ID, os, sizeof os);
	assert_true(rig_ask(rig, &ask));
	assert_int_equal(rig->reply.header.yiaddr, ip);
}

static void strings_end_with_nul_if_the_clients_do(void **state) /* FIELD 9 */
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1};
	ask_option(&ask, DHCP4_HOST_NAME, "WIN\0", 4);
	assert_true(rig_ask(rig, &ask));
	assert_true(dhcp4_string_has_nul(&rig->reply, DHCP4_DOMAIN_NAME));
	ask.options_bytes = 0;
	ask_text(&ask, DHCP4_HOST_NAME, "unix");
	assert_true(rig_ask(rig, &ask));
	assert_false(dhcp4_string_has_nul(&rig->reply, DHCP4_DOMAIN_NAME));
}

static void inform_gets_configuration_and_no_address(void **state) /* RFC 2131 §4.3.5 */
{
	struct rig *rig = *state;
	uint32_t ip = IP(10, 0, 0, 44);
	struct ask ask = {.type = DHCP4_INFORM, .client = 1, .ciaddr = ip, .from = ip};
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->effects.reply.where, DHCP_TO_HARDWARE);
	assert_int_equal(rig->effects.reply.ip, ip);
	ask.unicast = true;
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->effects.reply.where, DHCP_TO_ADDRESS);
	assert_int_equal(rig->effects.reply.ip, ip);
	assert_int_equal(rig->reply.header.yiaddr, 0);
	assert_int_equal(rig->reply.header.ciaddr, ip);
	assert_false(dhcp4_has(&rig->reply, DHCP4_LEASE_SECONDS));
	assert_false(dhcp4_has(&rig->reply, DHCP4_RENEWAL_SECONDS));
	assert_int_equal(rig_ip4(rig, DHCP4_DNS_SERVERS), IP(10, 0, 0, 3));
}

static void relay_selects_the_subnet_and_gets_option_82_back_last(void **state)
{
	struct rig *rig = *state;
	rig_subnet(rig, "far", IP(10, 1, 0, 0), "");
	rig_pool(rig, "far", "far", IP(10, 1, 0, 100), IP(10, 1, 0, 199));
	uint8_t info[] = {1, 4, 'e', 't', 'h', '7', 2, 2, 0xab, 0xcd};
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .giaddr = IP(10, 1, 0, 1)};
	ask_option(&ask, DHCP4_RELAY_AGENT_INFO, info, sizeof info);
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_in_range(rig->reply.header.yiaddr, IP(10, 1, 0, 100), IP(10, 1, 0, 199));
	assert_int_equal(rig->effects.reply.where, DHCP_TO_RELAY);
	assert_int_equal(rig->effects.reply.ip, IP(10, 1, 0, 1));
	assert_int_equal(rig->effects.reply.port, DHCP4_SERVER_PORT);
	assert_int_equal(rig->reply.header.giaddr, IP(10, 1, 0, 1));
	/* Verbatim, and nothing but END and padding behind it. */
	const uint8_t *echoed;
	size_t size;
	assert_true(dhcp4_option(&rig->reply, DHCP4_RELAY_AGENT_INFO, &echoed, &size));
	assert_int_equal(size, sizeof info);
	assert_memory_equal(echoed, info, size);
	assert_int_equal(echoed[size], DHCP4_END);
}

static void relay_may_name_another_link_and_identifier(void **state) /* RFC 3527, RFC 5107 */
{
	struct rig *rig = *state;
	rig_subnet(rig, "far", IP(10, 1, 0, 0), "");
	rig_pool(rig, "far", "far", IP(10, 1, 0, 100), IP(10, 1, 0, 199));
	uint8_t info[] = {5, 4, 10, 1, 0, 0, 11, 4, 10, 1, 0, 9};
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .giaddr = IP(172, 16, 0, 1)};
	ask_option(&ask, DHCP4_RELAY_AGENT_INFO, info, sizeof info);
	assert_true(rig_ask(rig, &ask));
	assert_in_range(rig->reply.header.yiaddr, IP(10, 1, 0, 100), IP(10, 1, 0, 199));
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), IP(10, 1, 0, 9));
	ask.type = DHCP4_REQUEST;
	ask.requested = rig->reply.header.yiaddr;
	ask.server = IP(10, 1, 0, 9);
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(short_answers_are_padded_to_300_bytes),
		TEST(where_the_answer_goes),
		TEST(options_come_in_the_order_asked_and_only_those),
		TEST(client_identifier_is_echoed_and_is_not_the_identity),
		TEST(strings_end_with_nul_if_the_clients_do),
		TEST(inform_gets_configuration_and_no_address),
		TEST(relay_selects_the_subnet_and_gets_option_82_back_last),
		TEST(relay_may_name_another_link_and_identifier),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
