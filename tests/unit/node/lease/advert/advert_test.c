/* Router advertisements: three nodes, a router and clients on a simulated segment. */
#include "tests/unit/store/model/model_kit.h"

#include "node/lease/advert/advert.h"
#include "store/model/state_level.h"

#define NODES   3
#define NETWORK IP6(0x20010db800200000, 0)
#define ROUTER  IP6(0xfe80000000000000, 1)

static const uint8_t router_mac[6] = {2, 0, 0, 0, 1, 1};

static struct segment {
	struct kit kit;
	uint8_t network[IP_BYTES_MAX], own_ip[IP_BYTES_MAX];
	Pxe__Subnet subnet;
	Pxe__Member member;
	struct advert node[NODES];
	bool is_down[NODES], is_guarded[NODES], is_isolated, router_answers;
	uint8_t router_prefix_flags; /* 0: the router advertises no prefix */
	uint64_t now_ms;
	unsigned solicitations, to_all, to_clients;
	uint8_t before_packet[ND_PACKET_MAX]; /* the advertisement before `last` */
	size_t last_size, before_size;
	uint8_t last_to[6], last_packet[ND_PACKET_MAX];
	struct nd_message last; /* the last advertisement to a client or to all hosts */
} s;

static void deliver(const uint8_t from[6], const struct nd_message *message)
{
	uint8_t packet[ND_PACKET_MAX];
	size_t size = nd_encode(message, packet, sizeof packet);
	for (size_t i = 0; i < NODES; i++)
		if (!s.is_down[i])
			advert_on_packet(&s.node[i], from, packet, size, true, s.now_ms);
}

static void router_advertises(ipaddr source, uint8_t flags, uint16_t seconds)
{
	uint8_t options[32];
	struct cursor_writer writer;

	cursor_writer_init(&writer, options, sizeof options);
	if (s.router_prefix_flags != 0)
		nd_put_prefix(&writer,
			&(struct nd_prefix){NETWORK, 64, s.router_prefix_flags, 7200, 3600});
	deliver(router_mac, &(struct nd_message){.type = ND_RA,
				    .options = options,
				    .options_bytes = writer.size,
				    .source = source,
				    .destination = IP6_ALL_NODES,
				    .flags = flags,
				    .router_seconds = seconds});
}

static bool on_send(void *ctx, const uint8_t to[6], const uint8_t *packet, size_t size)
{
	const struct advert *sender = ctx;
	bool is_group = (to[0] & 1) != 0, is_for_node = false;
	struct nd_message message;

	assert_int_equal(nd_decode(packet, size, true, &message), ND_OK);
	if (message.type == ND_RA && s.is_guarded[sender - s.node])
		return true;
	for (size_t i = 0; i < NODES; i++) {
		bool is_to_it = memcmp(to, s.node[i].view.mac, 6) == 0;
		is_for_node |= is_to_it;
		if (&s.node[i] != sender && !s.is_down[i] && (is_group || is_to_it))
			advert_on_packet(
				&s.node[i], sender->view.mac, packet, size, true, s.now_ms);
	}
	if (message.type == ND_RS) {
		s.solicitations++;
		if (s.router_answers)
			router_advertises(ROUTER, ND_RA_MANAGED, 1800);
		return true;
	}
	assert_true(message.router_seconds == 0 || (!is_group && !is_for_node));
	if (is_for_node) {
		assert_true(message.destination == ip6_solicited_node(message.source));
		return true;
	}
	s.to_all += is_group;
	s.to_clients += !is_group;
	memcpy(s.last_to, to, 6);
	memcpy(s.before_packet, s.last_packet, s.last_size);
	s.before_size = s.last_size;
	s.last_size = size;
	memcpy(s.last_packet, packet, size);
	assert_int_equal(nd_decode(s.last_packet, size, true, &s.last), ND_OK);
	return true;
}

static Pxe__PeerStatus status_of(size_t i)
{
	Pxe__PeerStatus status = PXE__PEER_STATUS__INIT;
	advert_fill_status(&s.node[i], &status);
	return status;
}

static void step(uint8_t i)
{
	struct advert_view view = {.self = i + 1u, .mac = {2, 0, 0, 0, 0, i}};
	view.link_local = ip6_link_local(view.mac);
	advert_review(&s.node[i], s.kit.model, &s.member, "", &view, s.now_ms);
	for (uint8_t j = 0; j < NODES; j++)
		if (j != i)
			view.peers[view.peer_count++] = (struct advert_peer){j + 1u,
				{2, 0, 0, 0, 0, j},
				!s.is_isolated && status_of(j).advert_state ==
							  PXE__ADVERT_STATE__ADVERT_SENDING};
	advert_step(&s.node[i], &view, s.now_ms);
}

static void run(unsigned seconds)
{
	while (seconds-- > 0) {
		s.now_ms += 1000;
		for (uint8_t i = 0; i < NODES; i++)
			if (!s.is_down[i])
				step(i);
	}
}

/* Returns the number of answers. */
static unsigned solicit(unsigned client, bool has_address)
{
	uint8_t mac[6] = {0x52, 0x54, 0, 0, (uint8_t)(client >> 8), (uint8_t)client};
	unsigned before = s.to_clients;
	deliver(mac, &(struct nd_message){.type = ND_RS,
			     .source = has_address ? ip6_link_local(mac) : 0,
			     .destination = IP6_ALL_ROUTERS});
	if (s.to_clients > before) {
		assert_memory_equal(s.last_to, mac, 6);
		assert_true(
			s.last.destination == (has_address ? ip6_link_local(mac) : IP6_ALL_NODES));
		assert_int_equal(s.last.router_seconds, 0);
	}
	return s.to_clients - before;
}

static void put_subnet(void)
{
	Pxe__Put put = PXE__PUT__INIT;
	put.level = state_level_max();
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &s.subnet;
	kit_expect(&s.kit, kit_put(&s.kit, &put), V(OK), "");
}

static int setup(void **state)
{
	static char name[] = "lab6";
	(void)state;
	s = (struct segment){.subnet = PXE__SUBNET__INIT, .member = PXE__MEMBER__INIT, .now_ms = 5};
	kit_init(&s.kit);
	s.subnet.name = name;
	s.subnet.network_ip = msg_ip_field(NETWORK, s.network);
	s.subnet.prefix_len = 64;
	s.member.serve_ip = msg_ip_field(NETWORK + 11, s.own_ip);
	for (size_t i = 0; i < NODES; i++) {
		s.node[i].ctx = &s.node[i];
		s.node[i].send = on_send;
	}
	put_subnet();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	kit_fini(&s.kit);
	return 0;
}

static void nothing_is_sent_without_a_subnet_on_the_segment(void **state)
{
	(void)state;
	s.member.serve_ip = msg_ip_field(kit_ip("10.0.0.2"), s.own_ip);
	run(700);
	advert_on_firmware(&s.node[0], router_mac);
	assert_int_equal(solicit(1, true) + s.solicitations + s.to_all + s.to_clients, 0);
	s.member.serve_ip = msg_ip_field(NETWORK + 11, s.own_ip);
	s.subnet.dhcpv6 = PXE__SUBNET_DHCP6__SUBNET_DHCP6_OFF;
	put_subnet();
	run(700);
	assert_int_equal(solicit(1, true) + s.solicitations + s.to_all, 0);
}

static void one_node_answers_and_all_answer_a_retransmission(void **state)
{
	(void)state;
	run(4);
	assert_int_equal(solicit(1000, true), 0);
	run(2);
	for (unsigned client = 0; client < 60; client++)
		assert_int_equal(solicit(client, client % 2 == 0), 1);
	for (size_t i = 0; i < NODES; i++)
		assert_true(s.node[i].counts[ADVERT_COUNT_ANSWERED] > 5);
	s.now_ms += 250;
	assert_int_equal(solicit(59, true), NODES);
	s.is_down[1] = s.is_down[2] = s.is_isolated = true;
	run(1);
	for (unsigned client = 100; client < 120; client++)
		assert_int_equal(solicit(client, true), 1);
}

static void unsolicited_advertisements_follow_the_subnet(void **state)
{
	(void)state;
	uint8_t dns[IP_BYTES_MAX];
	ProtobufCBinaryData servers[] = {msg_ip_field(NETWORK + 0x53, dns)};
	struct nd_prefix prefix;
	struct cursor_reader value;
	size_t at = 0;

	run(60);
	assert_int_equal(s.last.flags, ND_RA_MANAGED | ND_RA_OTHER);
	assert_true(nd_next_prefix(&s.last, &at, &prefix) && prefix.network == NETWORK);
	assert_int_equal(prefix.flags, ND_PREFIX_ON_LINK);
	assert_int_equal(s.last.options_bytes, 32);
	s.to_all = 0;
	run(6000);
	assert_in_range(s.to_all, 10, 30);
	assert_int_equal(s.node[0].counts[ADVERT_COUNT_FROM_ROUTERS], 0);

	s.subnet.dhcpv6 = PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATELESS;
	s.subnet.mtu = 1400;
	s.subnet.domain = (char[]){"lab"};
	s.subnet.dns_ip = servers;
	s.subnet.n_dns_ip = 1;
	put_subnet();
	s.to_all = 0;
	run(100);
	assert_int_equal(s.to_all, 3);
	assert_int_equal(s.last.flags, ND_RA_OTHER);
	at = 0;
	assert_true(nd_next_prefix(&s.last, &at, &prefix));
	assert_int_equal(prefix.flags, ND_PREFIX_ON_LINK | ND_PREFIX_AUTONOMOUS);
	assert_true(nd_next_option(&s.last, ND_MTU, &at, &value));
	assert_memory_equal(value.data, "\0\0\0\0\x05\x78", 6);
	assert_true(nd_next_option(&s.last, ND_RDNSS, &at, &value));
	assert_memory_equal(value.data + 6, dns, sizeof dns);
	assert_true(nd_next_option(&s.last, ND_DNSSL, &at, &value));
	assert_memory_equal(value.data + 6, "\3lab", 5);
}

static void a_router_that_only_answers_keeps_the_nodes_silent_until_it_is_gone(void **state)
{
	(void)state;
	s.router_answers = true;
	for (unsigned second = 0; second < 900; second++) {
		run(1);
		assert_int_equal(solicit(second, true), 0);
	}
	assert_in_range(s.solicitations, 25, 35);
	assert_int_equal(status_of(0).router, 1);
	assert_int_equal(status_of(0).router_traits, PXE__ROUTER_TRAIT__ROUTER_MANAGED);
	s.router_answers = false;
	run(45);
	assert_int_equal(solicit(1000, true), 1);
	assert_int_equal(status_of(0).router, 0);
	run(1700);
	assert_int_equal(s.to_all, 0); /* its lifetime has not expired */
	run(100);
	assert_int_equal(s.to_all, 3);
	s.router_answers = true;
	run(45);
	assert_int_equal(solicit(1000, true), 0);
}

static void lost_solicitations_do_not_remove_a_router(void **state)
{
	(void)state;
	s.router_answers = true;
	run(29);
	s.router_answers = false;
	run(9);
	s.router_answers = true;
	for (unsigned second = 0; second < 60; second++) {
		assert_int_equal(solicit(second, true), 0);
		run(1);
	}
}

static void routers_that_differ_are_reported(void **state)
{
	(void)state;
	run(1);
	for (unsigned i = 0; i < 100; i++)
		router_advertises(ROUTER + i, i == 2 ? 0 : ND_RA_OTHER, 1800);
	assert_int_equal(status_of(0).other_router, 3);
}

static void adverts_on_and_off(void **state)
{
	(void)state;
	s.router_answers = true;
	s.subnet.adverts = PXE__SUBNET_ADVERTS__SUBNET_ADVERTS_ON;
	put_subnet();
	run(2);
	assert_int_equal(solicit(1, true), 1);
	s.router_answers = false;
	s.subnet.adverts = PXE__SUBNET_ADVERTS__SUBNET_ADVERTS_OFF;
	put_subnet();
	s.to_all = s.to_clients = 0;
	run(3000);
	advert_on_firmware(&s.node[0], router_mac);
	assert_int_equal(solicit(1, true) + s.to_all + s.to_clients, 0);
	assert_int_equal(status_of(0).advert_state, PXE__ADVERT_STATE__ADVERT_SILENT);
}

static void a_shared_network_has_all_its_prefixes(void **state)
{
	(void)state;
	struct nd_prefix prefix;
	size_t at = 0;

	s.subnet.shared_network = (char[]){"office"};
	s.subnet.dhcpv6 = PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATELESS;
	put_subnet();
	s.subnet.name = (char[]){"more6"};
	s.subnet.dhcpv6 = PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATEFUL;
	s.network[7] = 1;
	put_subnet();
	s.subnet.name = (char[]){"remote6"};
	s.subnet.shared_network = (char[]){""};
	s.network[7] = 2;
	put_subnet();
	run(6);
	assert_int_equal(s.last.flags, ND_RA_MANAGED | ND_RA_OTHER);
	assert_true(nd_next_prefix(&s.last, &at, &prefix) && prefix.network == NETWORK);
	assert_true(nd_next_prefix(&s.last, &at, &prefix) && prefix.flags == ND_PREFIX_ON_LINK);
	assert_false(nd_next_prefix(&s.last, &at, &prefix));
	/* The link stays stateful if a router is to announce the stateful prefix. */
	s.subnet.name = (char[]){"more6"};
	s.subnet.shared_network = (char[]){"office"};
	s.subnet.adverts = PXE__SUBNET_ADVERTS__SUBNET_ADVERTS_OFF;
	s.network[7] = 1;
	put_subnet();
	run(6);
	at = 0;
	assert_int_equal(s.last.flags, ND_RA_MANAGED | ND_RA_OTHER);
	assert_true(nd_next_prefix(&s.last, &at, &prefix) && prefix.network == NETWORK);
	assert_false(nd_next_prefix(&s.last, &at, &prefix));
}

static void only_firmware_is_given_a_default_router(void **state)
{
	(void)state;
	static const uint8_t firmware[6] = {0x52, 0x54, 0, 0, 0, 1},
			     group[6] = {0x33, 0x33, [5] = 1};

	s.router_answers = true;
	run(1);
	advert_on_firmware(&s.node[0], group);
	advert_on_firmware(&s.node[0], firmware);
	assert_true(s.to_clients == 1 && s.to_all == 0);
	assert_memory_equal(s.last_to, firmware, 6);
	assert_int_equal(s.last.router_seconds, 60);
	assert_true(s.last.source == s.node[0].view.link_local && s.last.has_mac);
}

static void floods_and_malformed_packets_are_bounded_and_counted(void **state)
{
	(void)state;
	unsigned answers = 0;

	s.is_down[1] = s.is_down[2] = true;
	run(6);
	for (unsigned i = 0; i < 100; i++)
		answers += solicit(0, true);
	assert_int_equal(answers, 1);
	for (unsigned i = 1; i < 6000; i++)
		answers += solicit(i, true);
	assert_int_equal(answers, 5000);
	assert_int_equal(s.node[0].counts[ADVERT_COUNT_LIMITED], 1099);
	run(1);
	assert_int_equal(solicit(1, true), 1);
	deliver((const uint8_t[]){0xff, 0xff, 0xff, 0xff, 0xff, 0xff},
		&(struct nd_message){.type = ND_RS, .destination = IP6_ALL_ROUTERS});
	router_advertises(NETWORK + 1, 0, 1800); /* not link-local */
	assert_int_equal(s.node[0].counts[ADVERT_COUNT_MALFORMED], 2);
	assert_int_equal(solicit(2, true), 1);
}

static void ra_guard_is_noticed(void **state)
{
	(void)state;
	run(300);
	assert_int_equal(status_of(0).adverts_unheard, 0);
	s.is_guarded[1] = true;
	run(90);
	assert_int_equal(status_of(0).adverts_unheard, 2);
	assert_int_equal(status_of(1).adverts_unheard, 0);
	s.is_guarded[1] = false;
	run(45);
	assert_int_equal(status_of(0).adverts_unheard, 0);
}

/* ---- withdrawals */

#define BOTH (ND_PREFIX_ON_LINK | ND_PREFIX_AUTONOMOUS)

/* The flags with which the last advertisement withdraws NETWORK. */
static unsigned withdrawn(void)
{
	struct nd_prefix prefix;
	unsigned flags = 0;

	for (size_t at = 0; nd_next_prefix(&s.last, &at, &prefix);)
		if (prefix.network == NETWORK && prefix.valid_seconds == 0) {
			assert_int_equal(prefix.preferred_seconds + flags, 0);
			flags = prefix.flags;
		}
	return flags;
}

static void advertise_stateless(void)
{
	s.subnet.dhcpv6 = PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATELESS;
	put_subnet();
	run(30);
	s.to_all = 0;
}

static void remove_subnet(void)
{
	kit_expect(&s.kit, kit_delete(&s.kit, PXE__OBJECT_KIND__OBJECT_SUBNET, "lab6", true), V(OK),
		"");
}

static void restart(size_t i)
{
	char *text = advert_memory_text(&s.node[i].memory, s.now_ms);

	s.node[i] = (struct advert){.ctx = &s.node[i], .send = on_send};
	advert_memory_read(&s.node[i].memory, text, s.now_ms);
	free(text);
}

static void a_removed_prefix_is_withdrawn_for_its_lifetime_across_restarts(void **state)
{
	(void)state;
	advertise_stateless();
	s.is_down[1] = s.is_down[2] = true;
	restart(0);
	remove_subnet();
	run(20);
	assert_int_equal(s.to_all, 3);
	assert_int_equal(withdrawn(), BOTH);
	assert_int_equal(s.last.flags, 0);
	assert_int_equal(solicit(1, true), 0); /* iPXE would take this for the segment's router */
	assert_int_equal(status_of(0).advert_state, PXE__ADVERT_STATE__ADVERT_INACTIVE);
	run(12 * 3600);
	restart(0);
	run(11 * 3600);
	s.to_all = 0;
	run(3600);
	assert_true(s.to_all >= 5 && withdrawn() == BOTH);
	s.to_all = s.solicitations = 0;
	run(3600);
	assert_int_equal(s.to_all + s.solicitations + s.node[0].memory.count, 0);
}

static void a_prefix_that_returns_is_no_longer_withdrawn(void **state)
{
	(void)state;
	advertise_stateless();
	remove_subnet();
	run(20);
	assert_int_equal(withdrawn(), BOTH);
	put_subnet();
	run(20);
	assert_int_equal(s.last.options_bytes, 32);
	assert_int_equal(withdrawn(), 0);
}

static void a_subnet_that_stays_loses_only_its_autonomous_flag(void **state)
{
	(void)state;
	struct nd_prefix prefix;
	size_t at = 0;

	advertise_stateless();
	s.subnet.dhcpv6 = PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATEFUL;
	put_subnet();
	run(1);
	assert_int_equal(s.last.options_bytes, 32); /* a prefix is in each message only once */
	assert_true(nd_next_prefix(&s.last, &at, &prefix) && prefix.valid_seconds > 0);
	assert_int_equal(prefix.flags, ND_PREFIX_ON_LINK);
	assert_int_equal(nd_decode(s.before_packet, s.before_size, true, &s.last), ND_OK);
	assert_int_equal(withdrawn(), ND_PREFIX_AUTONOMOUS);
	assert_int_equal(s.last.flags, ND_RA_MANAGED | ND_RA_OTHER);

	advertise_stateless();
	assert_int_equal(withdrawn(), 0);
	s.subnet.adverts = PXE__SUBNET_ADVERTS__SUBNET_ADVERTS_OFF;
	put_subnet();
	run(1);
	assert_int_equal(withdrawn(), ND_PREFIX_AUTONOMOUS);
	assert_int_equal(s.last.options_bytes, 32);
}

static void what_a_router_advertises_is_not_withdrawn(void **state)
{
	(void)state;
	advertise_stateless();
	s.router_answers = true;
	run(100);
	assert_int_equal(s.to_all, 0); /* a router without the prefix does not remove it */
	s.router_prefix_flags = BOTH;
	run(100);
	remove_subnet();
	for (size_t i = 0; i < NODES; i++)
		restart(i);
	run(4 * 3600); /* beyond the lifetime of the first answer */
	assert_int_equal(s.to_all, 0);
}

static void a_withdrawal_beside_a_router_has_its_flags(void **state)
{
	(void)state;
	advertise_stateless();
	s.router_answers = true;
	s.router_prefix_flags = ND_PREFIX_ON_LINK;
	run(100);
	remove_subnet();
	run(20);
	assert_int_equal(withdrawn(), ND_PREFIX_AUTONOMOUS);
	assert_int_equal(s.last.flags, ND_RA_MANAGED);
}

static void a_node_that_loses_its_address_withdraws_nothing(void **state)
{
	(void)state;
	s.subnet.domain = (char[]){"lab"};
	advertise_stateless();
	s.member.serve_ip = msg_ip_field(kit_ip("10.0.0.2"), s.own_ip);
	run(700);
	assert_int_equal(s.to_all, 0);
}

static void removed_name_servers_and_domains_are_withdrawn(void **state)
{
	(void)state;
	uint8_t kept[IP_BYTES_MAX], gone[IP_BYTES_MAX];
	ProtobufCBinaryData servers[] = {
		msg_ip_field(NETWORK + 0x53, kept), msg_ip_field(NETWORK + 0x54, gone)};
	struct cursor_reader value;
	size_t at = 0;

	s.subnet.domain = (char[]){"lab"};
	s.subnet.dns_ip = servers;
	s.subnet.n_dns_ip = 2;
	advertise_stateless();
	s.subnet.domain = (char[]){""};
	s.subnet.n_dns_ip = 1;
	put_subnet();
	for (size_t i = 0; i < NODES; i++)
		restart(i);
	run(20);
	assert_int_equal(solicit(1, true), 1);
	assert_true(nd_next_option(&s.last, ND_RDNSS, &at, &value));
	assert_memory_not_equal(value.data, "\0\0\0\0\0\0", 6);
	assert_true(nd_next_option(&s.last, ND_RDNSS, &at, &value) && value.size == 22);
	assert_memory_equal(value.data, "\0\0\0\0\0\0", 6);
	assert_memory_equal(value.data + 6, gone, sizeof gone);
	assert_true(nd_next_option(&s.last, ND_DNSSL, &at, &value));
	assert_memory_equal(value.data, "\0\0\0\0\0\0\3lab", 11);
	run(3700);
	assert_int_equal(s.last.options_bytes, 32 + 24);
}

static void many_withdrawals_take_several_messages(void **state)
{
	(void)state;
	char line[128];

	s.is_down[1] = s.is_down[2] = true;
	advert_memory_read(&s.node[0].memory, "server 2001:db8:1:: 1 00\nprefix\n\n", s.now_ms);
	assert_int_equal(s.node[0].memory.count, 0);
	for (unsigned i = 1; i <= ADVERT_ITEMS_MAX + 10; i++) {
		snprintf(line, sizeof line, "on-link 2001:db8:1:%x:: 1 20010db80001%04x%016x40\n",
			i, i, 0);
		advert_memory_read(&s.node[0].memory, line, s.now_ms);
	}
	assert_int_equal(s.node[0].memory.count, ADVERT_ITEMS_MAX);
	run(60);
	assert_int_equal(s.to_all, 3 * (4 + 1)); /* 37 prefixes fit into one; then the content */
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(nothing_is_sent_without_a_subnet_on_the_segment),
		TEST(one_node_answers_and_all_answer_a_retransmission),
		TEST(unsolicited_advertisements_follow_the_subnet),
		TEST(a_router_that_only_answers_keeps_the_nodes_silent_until_it_is_gone),
		TEST(lost_solicitations_do_not_remove_a_router),
		TEST(routers_that_differ_are_reported),
		TEST(adverts_on_and_off),
		TEST(a_shared_network_has_all_its_prefixes),
		TEST(only_firmware_is_given_a_default_router),
		TEST(floods_and_malformed_packets_are_bounded_and_counted),
		TEST(ra_guard_is_noticed),
		TEST(a_removed_prefix_is_withdrawn_for_its_lifetime_across_restarts),
		TEST(a_prefix_that_returns_is_no_longer_withdrawn),
		TEST(a_subnet_that_stays_loses_only_its_autonomous_flag),
		TEST(what_a_router_advertises_is_not_withdrawn),
		TEST(a_withdrawal_beside_a_router_has_its_flags),
		TEST(a_node_that_loses_its_address_withdraws_nothing),
		TEST(removed_name_servers_and_domains_are_withdrawn),
		TEST(many_withdrawals_take_several_messages),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
