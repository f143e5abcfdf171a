/* The IPv6 addresses that an isolated node leases. */
#include "tests/unit/node/lease/reserve/reserve_rig.h"

#include "proto/base/text.h"
#include "proto/rule/machine/derived_ip.h"

#include <errno.h>

#define NET6(low)          IP6(0x20010db800200000, low)
#define DERIVED(n, client) NET6((uint64_t)(n) << 48 | UINT64_C(0x525400000000) | (client))

static void put_object(struct node *node, Pxe__Put__ObjectCase kind, void *object)
{
	Pxe__Put put = PXE__PUT__INIT;
	put.object_case = kind;
	put.subnet = object; /* in place of whichever it is */
	rig_put(&node->rig, &put);
}

static void move_to_lab6(struct node *node)
{
	uint8_t bytes[IP_BYTES_MAX];
	Pxe__Subnet subnet = PXE__SUBNET__INIT;
	subnet.name = (char[]){"lab6"};
	subnet.network_ip = msg_ip_field(NET6(0), bytes);
	subnet.prefix_len = 64;
	put_object(node, PXE__PUT__OBJECT_SUBNET, &subnet);
	node->is6 = true;
}

static void expect_offer(struct node *node, unsigned client, enum reserve_source source, ipaddr ip)
{
	assert_true(node_offer(node, client, 0));
	assert_int_equal(node->grant.source, source);
	assert_string_equal(TEXT_IP(node->grant.ip), TEXT_IP(ip));
}

static void a_derived_address_is_leased_for_mclt_and_merged(void **state)
{
	struct node *node = *state;
	struct lease lease;
	move_to_lab6(node);
	expect_offer(node, 1, RESERVE_DERIVED, DERIVED(0, 1));
	assert_int_equal(node->reserve->table.offered_count, 0);
	assert_false(node_grant(node, 2, DERIVED(0, 1)));
	assert_true(node_grant(node, 1, DERIVED(0, 1)));
	assert_int_equal(node->grant.lease_s, RIG_MCLT_S);
	assert_int_equal(node->write.key_bytes, 16);
	node_restart(node);
	assert_true(node_knows(node, 1, DERIVED(0, 1)));
	assert_int_equal(node_settle(node), 1);
	assert_int_equal(node->lines, 0);
	assert_true(model_lease_of_ip(node->rig.model, DERIVED(0, 1), &lease));
	assert_string_equal(lease.subnet, "lab6");
}

static void a_declined_derived_address_is_followed_by_the_next(void **state)
{
	struct node *node = *state;
	struct reserve_view view = node_view(node);
	Pxe__ClientInfo who = who_is(node, 1);
	move_to_lab6(node);
	assert_true(node_grant(node, 1, DERIVED(0, 1)));
	assert_true(reserve_decline(node->reserve, &view, &who, DERIVED(0, 1), &node->write));
	node_write(node, &node->write);
	expect_offer(node, 1, RESERVE_DERIVED, DERIVED(1, 1));
	node_settle(node); /* the quarantine is in the state now */
	assert_false(node_grant(node, 1, DERIVED(0, 1)));
	expect_offer(node, 1, RESERVE_DERIVED, DERIVED(1, 1));
}

/* A node that does not know of the change may still lease the address as a reservation [R5]. */
static void a_derived_address_on_hold_is_not_leased(void **state)
{
	struct node *node = *state;
	uint8_t mac[6], ip[IP_BYTES_MAX];
	Pxe__Host host = PXE__HOST__INIT;
	move_to_lab6(node);
	rig_mac(1, mac);
	host.name = (char[]){"n1"};
	host.mac = &(ProtobufCBinaryData){sizeof mac, mac};
	host.n_mac = 1;
	host.ip = msg_ip_field(DERIVED(0, 1), ip);
	put_object(node, PXE__PUT__OBJECT_HOST, &host);
	rig_pass(&node->rig, 1000);
	rig_settle(&node->rig);
	expect_offer(node, 1, RESERVE_FIXED, DERIVED(0, 1));
	rig_host(&node->rig, "n1", 1, 0, false);
	assert_true(model_is_on_hold(node->rig.model, DERIVED(0, 1)));
	assert_false(node_grant(node, 1, DERIVED(0, 1)));
	expect_offer(node, 1, RESERVE_DERIVED, DERIVED(1, 1));
	rig_pass(&node->rig, 1000);
	rig_settle(&node->rig);
	assert_true(node_grant(node, 1, DERIVED(0, 1)));
}

static void a_derived_lease_outlasts_its_promise(void **state)
{
	struct node *node = *state;
	struct lease lease;
	move_to_lab6(node);
	assert_true(node_grant(node, 1, DERIVED(3, 1)));
	node_settle(node);
	assert_true(model_lease_of_ip(node->rig.model, DERIVED(3, 1), &lease));
	rig_pass(&node->rig, lease.promised_ms - node->rig.view.now_ms - 20000);
	expect_offer(node, 1, RESERVE_DERIVED, DERIVED(3, 1));
	rig_pass(&node->rig, 60000);
	expect_offer(node, 1, RESERVE_DERIVED, DERIVED(3, 1));
	assert_int_equal(node->grant.lease_s, RIG_MCLT_S);
}

static void a_flood_of_derived_leases_leaves_room_in_the_journal(void **state)
{
	struct node *node = *state;
	struct reserve_view view = node_view(node);
	move_to_lab6(node);
	for (unsigned client = 1; client <= RESERVE_DERIVED_MAX; client++) {
		Pxe__ClientInfo who = who_is(node, client);
		assert_true(reserve_grant(node->reserve, &view, node_client(node, &who),
			DERIVED(0, client), 0, &node->grant, &node->write));
		reserve_on_written(node->reserve, ++node->number);
	}
	assert_false(node_offer(node, 20000, 0));
	expect_offer(node, 1, RESERVE_DERIVED, DERIVED(0, 1));
	rig_host(&node->rig, "n1", 20000, 0, false);
	expect_offer(node, 20000, RESERVE_DERIVED, DERIVED(0, 20000));
	node->is6 = false;
	node_give(node, 1, 20);
	node_lease(node, 20001);
}

/* Each client has another identity, and names the MAC address of a declared host. */
static void a_flood_in_a_hosts_name_leaves_room_for_every_lease(void **state)
{
	struct node *node = *state;
	struct reserve_view view = node_view(node);
	uint8_t identity[5] = {0};
	unsigned granted = 0;
	move_to_lab6(node);
	rig_host(&node->rig, "n1", 1, 0, false);
	assert_true(node_grant(node, 2, DERIVED(0, 2)));
	node_settle(node);
	for (unsigned number = 0; number < RESERVE_ENTRIES_MAX; number++) {
		Pxe__ClientInfo who = who_is(node, 1);
		memcpy(identity + 1, &number, sizeof number);
		who.client = (ProtobufCBinaryData){sizeof identity, identity};
		if (!reserve_grant(node->reserve, &view, node_client(node, &who),
			    derived_ip(DERIVED(0, 0), identity, sizeof identity, 0), 0,
			    &node->grant, &node->write))
			break;
		reserve_on_written(node->reserve, ++node->number);
		granted++;
	}
	assert_int_equal(granted, RESERVE_DERIVED_MAX - 1);
	expect_offer(node, 1, RESERVE_DERIVED, DERIVED(0, 1));
	expect_offer(node, 2, RESERVE_DERIVED, DERIVED(0, 2));
	assert_false(node_offer(node, 3, 0));
}

static void a_listed_ipv6_pool_has_fallback_addresses_beside_ipv4(void **state)
{
	struct node *node = *state;
	uint8_t first[IP_BYTES_MAX], last[IP_BYTES_MAX];
	Pxe__Pool pool = PXE__POOL__INIT;
	struct lease lease;
	node_give(node, 1, 20);
	assert_true(node_offer(node, 1, 0));
	ipaddr ip4 = node->grant.ip;
	move_to_lab6(node);
	pool.name = pool.subnet = (char[]){"lab6"};
	pool.first_ip = msg_ip_field(NET6(0x1000), first);
	pool.last_ip = msg_ip_field(NET6(0x10ff), last);
	put_object(node, PXE__PUT__OBJECT_POOL, &pool);
	assert_false(node_offer(node, 1, 0));
	assert_false(node_grant(node, 1, DERIVED(0, 1)));
	node_give_in(node, "lab6", 1, 1);
	expect_offer(node, 1, RESERVE_OWN, NET6(0x10ff));
	assert_true(node_knows(node, 1, ip4)); /* the offer of the other family stands */
	assert_false(node_offer(node, 2, 0));
	assert_true(node_grant(node, 1, NET6(0x10ff)));
	node_settle(node);
	assert_true(model_lease_of_ip(node->rig.model, NET6(0x10ff), &lease));
	assert_null(model_block_of(node->rig.model, NET6(0x10ff)));
}

static void an_ipv6_reservation_needs_a_host_with_one_port(void **state)
{
	struct node *node = *state;
	uint8_t mac[2][6], bytes[IP_BYTES_MAX];
	Pxe__Host host = PXE__HOST__INIT;
	move_to_lab6(node);
	rig_mac(1, mac[0]);
	rig_mac(2, mac[1]);
	host.name = (char[]){"n1"};
	host.mac = (ProtobufCBinaryData[]){{6, mac[0]}, {6, mac[1]}};
	host.n_mac = 1;
	host.ip = msg_ip_field(NET6(0x50), bytes);
	put_object(node, PXE__PUT__OBJECT_HOST, &host);
	expect_offer(node, 1, RESERVE_FIXED, NET6(0x50));
	host.n_mac = 2;
	put_object(node, PXE__PUT__OBJECT_HOST, &host);
	expect_offer(node, 1, RESERVE_DERIVED, DERIVED(0, 1));
	expect_offer(node, 2, RESERVE_DERIVED, DERIVED(0, 2));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, node_setup, node_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_derived_address_is_leased_for_mclt_and_merged),
		TEST(a_declined_derived_address_is_followed_by_the_next),
		TEST(a_derived_address_on_hold_is_not_leased),
		TEST(a_derived_lease_outlasts_its_promise),
		TEST(a_flood_of_derived_leases_leaves_room_in_the_journal),
		TEST(a_flood_in_a_hosts_name_leaves_room_for_every_lease),
		TEST(a_listed_ipv6_pool_has_fallback_addresses_beside_ipv4),
		TEST(an_ipv6_reservation_needs_a_host_with_one_port),
	};
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
