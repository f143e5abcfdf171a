/* What a subnet says of its clients: what tells them apart, and when they renew; and clients that
 * ask one server for the address that they have. */
#include "tests/unit/node/lease/dhcp4/dhcp4_fresh_rig.h"

static void put(struct rig *rig, const Pxe__Subnet *subnet)
{
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Subnet copy = *subnet;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.level = state_level_max(); /* of who writes: else it would not know these fields */
	put.subnet = &copy;
	rig_put(rig, &put);
}

/* ---- identify */

/* DISCOVER and REQUEST of a container: they all have the hardware address of client 1. */
static uint32_t lease_of(struct rig *rig, const char *client_id, unsigned client)
{
	struct ask ask = {.type = DHCP4_DISCOVER, .client = client};
	ask.xid = client_id != NULL ? (uint32_t)client_id[0] : 0;
	if (client_id != NULL)
		ask_text(&ask, DHCP4_CLIENT_ID, client_id);
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_OFFER);
	ask.type = DHCP4_REQUEST;
	ask.requested = rig->reply.header.yiaddr;
	ask.server = RIG_SERVER_IP;
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	return rig->reply.header.yiaddr;
}

static void containers_of_one_hardware_address_have_addresses_of_their_own(void **state)
{
	struct rig *rig = *state;
	Pxe__Subnet subnet = *model_subnet(rig->model, "lab");
	struct lease lease;
	uint8_t mac[6];
	uint32_t web, db, host;
	assert_int_equal(lease_of(rig, "web", 1), lease_of(rig, "db", 1)); /* one machine */
	subnet.identify = PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID;
	put(rig, &subnet);
	rig_host(rig, "docker", 1, IP(10, 0, 0, 50), false);
	host = lease_of(rig, NULL, 1); /* without an identifier it is the hardware address */
	web = lease_of(rig, "web", 1);
	db = lease_of(rig, "db", 1);
	assert_int_equal(host, IP(10, 0, 0, 50));
	assert_int_not_equal(web, host);
	assert_int_not_equal(db, host);
	assert_int_not_equal(web, db);
	assert_int_equal(lease_of(rig, "web", 2), web); /* moved to another machine */
	assert_true(model_lease_of_ip(rig->model, db, &lease));
	rig_mac(1, mac);
	assert_int_equal(lease.mac_len, 6);
	assert_memory_equal(lease.mac, mac, 6);
}

/* ---- renew, rebind */

static void expect_times(struct rig *rig, uint32_t asked_s, uint32_t renew_s, uint32_t rebind_s)
{
	static uint32_t xid;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = ++xid};
	uint8_t seconds[4];
	msg_ip4_put(asked_s, seconds);
	if (asked_s != 0)
		ask_option(&ask, DHCP4_LEASE_SECONDS, seconds, 4);
	assert_true(rig_ask(rig, &ask));
	assert_int_equal(rig_u32(rig, DHCP4_RENEWAL_SECONDS), renew_s);
	assert_int_equal(rig_u32(rig, DHCP4_REBINDING_SECONDS), rebind_s);
}

static void a_subnet_says_when_its_clients_renew(void **state)
{
	struct rig *rig = *state;
	Pxe__Subnet subnet = *model_subnet(rig->model, "lab");
	expect_times(rig, 0, RIG_LEASE_S / 2, RIG_LEASE_S * 7 / 8);
	subnet.renew_s = 600;
	put(rig, &subnet);
	expect_times(rig, 0, 600, RIG_LEASE_S * 7 / 8);
	subnet = *model_subnet(rig->model, "lab");
	subnet.rebind_s = 1200;
	put(rig, &subnet);
	expect_times(rig, 0, 600, 1200);
	/* T1 < T2 < the lease, also if that is shorter than usual (RFC 2131 §4.4.5). */
	expect_times(rig, 900, 600, 787);
	expect_times(rig, 600, 300, 525);
}

/* ---- by unicast */

/* Some clients put the address into option 50 too when they renew: what they ask one server for is
 * the address that they have, also from behind a router. */
static void a_renewal_that_names_its_address_twice_is_a_renewal(void **state)
{
	struct rig *rig = *state;
	uint32_t far;
	rig_subnet(rig, "far", IP(10, 9, 0, 0), "");
	rig_pool(rig, "far", "far", IP(10, 9, 0, 100), IP(10, 9, 0, 199));
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .giaddr = IP(10, 9, 0, 1)};
	assert_true(rig_ask(rig, &ask));
	far = rig->reply.header.yiaddr;
	ask.type = DHCP4_REQUEST;
	ask.requested = far;
	ask.server = RIG_SERVER_IP;
	assert_true(rig_ask(rig, &ask));
	rig_pass(rig, 1000u * RIG_LEASE_S / 2);
	for (unsigned with_ciaddr = 0; with_ciaddr < 2; with_ciaddr++) {
		ask = (struct ask){.type = DHCP4_REQUEST,
			.client = 1,
			.xid = 7 + with_ciaddr,
			.requested = far,
			.ciaddr = with_ciaddr ? far : 0,
			.from = far,
			.unicast = true,
			.to = RIG_SERVER_IP};
		assert_true(rig_ask(rig, &ask));
		rig_expect_reply(rig, DHCP4_ACK);
		assert_int_equal(rig->reply.header.yiaddr, far);
		assert_int_equal(rig->effects.reply.where, DHCP_TO_ADDRESS);
		assert_int_equal(rig->effects.reply.ip, far);
		assert_int_equal(rig->effects.reply.source_ip, RIG_SERVER_IP);
	}
}

static void who_asked_one_address_hears_that_one(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {
		.type = DHCP4_DISCOVER, .client = 1, .unicast = true, .to = IP(10, 0, 0, 77)};
	assert_true(rig_ask(rig, &ask));
	assert_int_equal(rig->effects.reply.where, DHCP_TO_HARDWARE);
	assert_int_equal(rig->effects.reply.source_ip, IP(10, 0, 0, 77));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(containers_of_one_hardware_address_have_addresses_of_their_own),
		TEST(a_subnet_says_when_its_clients_renew),
		TEST(a_renewal_that_names_its_address_twice_is_a_renewal),
		TEST(who_asked_one_address_hears_that_one),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
