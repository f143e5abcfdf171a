/* IPv6 in the model: derived addresses, listed pools, reservations, and the feature level. */
#include "tests/unit/store/model/model_kit.h"

#include "proto/base/sha256.h"
#include "proto/rule/machine/derived_ip.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/levels.h"

#define NET      "2001:db8:20::"
#define IP(tail) kit_address(NET tail)

#define assert_ip(ip, text) assert_string_equal(TEXT_IP(ip), text)

/* Subnet lab is IPv6 without a pool; lab4 has the pool 10.0.0.10 to .19. */
static int setup(void **state)
{
	struct kit *kit = *state = malloc(sizeof *kit);
	kit_init_bare(kit);
	assert_int_equal(kit_subnet(kit, "lab", NET, 64, NULL), V(OK));
	assert_int_equal(kit_subnet(kit, "lab4", "10.0.0.0", 24, NULL), V(OK));
	assert_int_equal(kit_pool(kit, "p4", "lab4", "10.0.0.10", "10.0.0.19"), V(OK));
	return 0;
}

static int teardown(void **state)
{
	kit_fini(*state);
	free(*state);
	return 0;
}

static Pxe__Verdict bind6(struct kit *kit, unsigned n, ipaddr hint, bool create)
{
	struct kit_who who;
	uint8_t bytes[IP_BYTES_MAX];
	Pxe__Bind bind = PXE__BIND__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	bind.who = kit_who(n, &who);
	bind.subnet = (char[]){"lab"};
	if (hint != 0)
		bind.ip = msg_ip_field(hint, bytes);
	bind.create = create;
	bind.choose = true;
	command.op_case = PXE__COMMAND__OP_BIND;
	command.bind = &bind;
	return kit_apply(kit, &command);
}

static ipaddr request(struct kit *kit, unsigned n, ipaddr hint)
{
	kit_expect(kit, bind6(kit, n, hint, true), V(OK), "");
	return kit->result.lease.ip;
}

static ipaddr renew(struct kit *kit, unsigned n, ipaddr ip)
{
	kit_expect(kit, bind6(kit, n, ip, false), V(OK), "");
	assert_true(kit->result.lease.expires_ms == kit->now_ms + 100000);
	return kit->result.lease.ip;
}

static ipaddr advertised(const struct kit *kit, unsigned n)
{
	struct kit_who who;
	return model_address_without_offer(
		kit->model, kit_client(kit->model, n, &who), kit->now_ms);
}

static void add_pool(struct kit *kit)
{
	assert_int_equal(kit_pool(kit, "p6", "lab", NET "1000", NET "1003"), V(OK));
}

static Pxe__Verdict update_member(struct kit *kit, ipaddr ip, ipaddr ip6)
{
	uint8_t bytes[IP_BYTES_MAX], bytes6[IP_BYTES_MAX];
	Pxe__Member member = *model_member(kit->model, 1);
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	member.serve_ip = msg_ip_field(ip, bytes);
	member.serve_ip6 = ip6 != 0 ? msg_ip_field(ip6, bytes6) : kit_bytes(NULL, 0);
	update.member = &member;
	command.op_case = PXE__COMMAND__OP_MEMBER_UPDATE;
	command.member_update = &update;
	return kit_apply(kit, &command);
}

static Pxe__Verdict set_service(struct kit *kit, ipaddr ip)
{
	uint8_t bytes[IP_BYTES_MAX];
	ProtobufCBinaryData field = msg_ip_field(ip, bytes);
	Pxe__Settings settings = *model_settings(kit->model);
	Pxe__Put put = PXE__PUT__INIT;
	settings.service_ip = settings.dns_ip = &field;
	settings.n_service_ip = settings.n_dns_ip = 1;
	settings.dhcp = PXE__DHCP_MODE__DHCP_OFF;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	return kit_put(kit, &put);
}

static const Pxe__Machine *see(struct kit *kit, ipaddr ip, ipaddr ip6)
{
	uint8_t mac[6], bytes[IP_BYTES_MAX], bytes6[IP_BYTES_MAX];
	Pxe__Machine machine = PXE__MACHINE__INIT, *machines[] = {&machine};
	Pxe__Seen seen = PXE__SEEN__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	kit_mac(1, mac);
	machine.mac = kit_bytes(mac, 6);
	if (ip != 0)
		machine.ip = msg_ip_field(ip, bytes);
	if (ip6 != 0)
		machine.ip6 = msg_ip_field(ip6, bytes6);
	seen.machines = machines;
	seen.n_machines = 1;
	command.op_case = PXE__COMMAND__OP_SEEN;
	command.seen = &seen;
	assert_int_equal(kit_apply(kit, &command), V(OK));
	return model_machine_seen(kit->model, mac, 6);
}

static ipaddr reserve_auto(struct kit *kit, const char *name, unsigned n)
{
	uint8_t mac[6] = {0};
	ProtobufCBinaryData field = kit_bytes(mac, 6);
	Pxe__Host host = PXE__HOST__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	kit_mac(n, mac);
	host.name = (char *)(uintptr_t)name;
	host.mac = &field;
	host.n_mac = 1;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	put.choose_ip = true;
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
	return msg_ip_get(model_host(kit->model, name)->ip);
}

/* ---- derived addresses */

static void a_derived_address_holds_the_number_and_the_mac_address(void **state)
{
	static const uint8_t client[] = {1, 0x52, 0x54, 0, 0xaa, 0, 2},
			     low[] = {1, 0, 0, 9, 9, 9, 9};
	uint8_t mac[6];
	(void)state;
	assert_ip(derived_ip(IP("5"), client, 7, 0), NET "5254:aa:2");
	assert_ip(derived_ip(IP("5"), client, 7, 15), "2001:db8:20:0:f:5254:aa:2");
	for (unsigned number = 0; number < DERIVED_IP_NUMBERS; number++) {
		ipaddr ip = derived_ip(IP(""), client, 7, number);
		assert_true(derived_ip_mac(ip, mac));
		assert_memory_equal(mac, client + 1, 6);
		assert_true(derived_ip_is_of(ip, client, 7));
		assert_false(derived_ip_is_of(ip + 1, client, 7));
	}
	assert_true(derived_ip(IP(""), low, 7, 0) == 0);
	assert_ip(derived_ip(IP(""), low, 7, 1), "2001:db8:20:0:1:0:909:909");
	assert_false(derived_ip_mac(IP("ffff:ffff"), mac));
	assert_false(derived_ip_mac(IP("10:5254:aa:2"), mac));
	assert_false(derived_ip_mac(kit_ip("10.0.0.1"), mac));
}

static void another_identity_is_hashed(void **state)
{
	static const uint8_t client[] = {0xff, 1, 2};
	ipaddr ip = derived_ip(IP(""), client, sizeof client, 1);
	uint8_t mac[6];
	(void)state;
	assert_ip(ip, "2001:db8:20:0:161e:8b2a:ecfd:b21a"); /* SHA-256 of ff 01 02 01 */
	assert_true(derived_ip_is_of(ip, client, sizeof client));
	assert_false(derived_ip_mac(ip, mac));
}

static void a_client_gets_its_derived_address_whatever_it_wants(void **state)
{
	struct kit *kit = *state;
	assert_ip(advertised(kit, 1), NET "200:0:1");
	assert_int_equal(model_lease_count(kit->model), 0);
	assert_ip(request(kit, 1, 0), NET "200:0:1");
	assert_ip(request(kit, 2, IP("200:0:3")), NET "200:0:2");
	assert_ip(renew(kit, 4, kit_address("2001:db8:99::200:0:4")), NET "200:0:4");
	assert_int_equal(kit_bind(kit, 5, IP("200:0:3"), 0, true), V(NOT_AVAILABLE));
	kit_expect(kit, kit_bind(kit, 5, kit_ip("10.0.0.10"), 0, true), V(INVALID), "is IPv6");
	assert_int_equal(kit_offer(kit, 6, 0), V(OK));
	assert_ip(kit->result.lease.ip, NET "200:0:6");
	kit_at(kit, 50000);
	assert_ip(renew(kit, 1, IP("200:0:1")), NET "200:0:1");
	assert_int_equal(kit_release(kit, 1, IP("200:0:1"), true), V(OK));
	kit_expect(kit, kit_delete(kit, PXE__OBJECT_KIND__OBJECT_SUBNET, "lab", false), V(CONFLICT),
		"leases");
	kit_at(kit, 900000);
	assert_int_equal(kit_sweep(kit, 0), V(OK));
	assert_int_equal(model_lease_count(kit->model), 0);
}

static void a_declined_address_is_followed_by_the_next_number(void **state)
{
	struct kit *kit = *state;
	assert_int_equal(kit_decline(kit, 1, request(kit, 1, 0), false), V(OK));
	assert_true(advertised(kit, 1) == IP("1:200:0:1"));
	assert_true(request(kit, 1, IP("200:0:1")) == IP("1:200:0:1"));
	kit_at(kit, 200000); /* the quarantine is over, and the client keeps its address */
	assert_true(request(kit, 1, 0) == IP("1:200:0:1"));
	for (unsigned i = 0; i < DERIVED_IP_NUMBERS; i++)
		assert_int_equal(kit_decline(kit, 1, request(kit, 1, 0), false), V(OK));
	assert_true(advertised(kit, 1) == 0);
	kit_expect(kit, bind6(kit, 1, 0, true), V(POOL_FULL), "all derived addresses");
}

static void derived_addresses_need_no_wait_after_a_recovery(void **state)
{
	struct kit *kit = *state;
	assert_int_equal(kit_recover(kit, 1, 1, false, 600), V(OK));
	assert_int_equal(kit_offer_in(kit, "lab4", 1, 0), V(POOL_FULL));
	assert_ip(request(kit, 1, 0), NET "200:0:1");
	assert_ip(renew(kit, 2, IP("200:0:2")), NET "200:0:2");
}

static void a_derived_lease_is_merged_even_if_its_end_is_unknown(void **state) /* [R6] */
{
	struct kit *kit = *state;
	struct lease lease;
	assert_int_equal(kit_merge(kit, 1, 1, IP("200:0:1"), 0, 0, false), V(OK));
	assert_int_equal(kit_merge(kit, 1, 1, IP("200:0:2"), 0, 0, false), V(STALE));
	kit_at(kit, 15000); /* the node extends it beyond the promise */
	assert_int_equal(kit_merge(kit, 1, 1, IP("200:0:1"), 0, kit->now_ms + 20000, false), V(OK));
	assert_true(model_lease_of_ip(kit->model, IP("200:0:1"), &lease));
	assert_true(lease.expires_ms == kit->now_ms + 20000);
}

/* ---- listed pools */

static void a_pool_replaces_derived_addresses(void **state)
{
	struct kit *kit = *state;
	ipaddr derived = request(kit, 1, 0);
	add_pool(kit);
	assert_true(advertised(kit, 1) == 0);
	assert_ip(renew(kit, 1, IP("1002")), NET "1002");
	assert_ip(advertised(kit, 1), NET "1002");
	assert_int_equal(kit_state(kit, derived), S(BOUND));
	for (unsigned n = 2; n <= 4; n++)
		assert_true(ip_in(request(kit, n, IP("1002")), IP("1000"), 126));
	assert_int_equal(kit_pool_use(kit, "p6").used, 4);
	kit_expect(kit, bind6(kit, 5, 0, true), V(POOL_FULL), "none of the 4 pool addresses");
	kit_at(kit, 110000); /* an expired pool address must be held again */
	assert_true(advertised(kit, 1) == 0);
	assert_int_equal(kit_delete(kit, PXE__OBJECT_KIND__OBJECT_POOL, "p6", false), V(OK));
	assert_ip(advertised(kit, 5), NET "200:0:5");
}

static void pools_and_prefixes_have_limits(void **state)
{
	struct kit *kit = *state;
	assert_int_equal(kit_pool(kit, "p6", "lab", NET "10:0", NET "20:0"), V(LIMIT));
	kit_expect(kit, kit_pool(kit, "p6", "lab", NET, NET "ffff:ffff:ffff:ffff"), V(LIMIT),
		"has more than 1048576 addresses");
	assert_int_equal(kit_pool(kit, "p6", "lab4", NET "1", NET "2"), V(INVALID));
	assert_int_equal(kit_subnet(kit, "lab", NET, 126, NULL), V(OK));
	kit_expect(kit, bind6(kit, 1, 0, true), V(POOL_FULL), "has no pool");
	assert_int_equal(kit_pool(kit, "p6", "lab", NET, NET "3"), V(OK));
	assert_int_equal(kit_pool_use(kit, "p6").size, 3); /* there is no broadcast address */
}

static void a_renewal_of_a_fallback_address_gets_no_other_one(void **state) /* [P4] */
{
	struct kit *kit = *state;
	add_pool(kit);
	assert_int_equal(kit_give(kit, kit_join(kit, 2, PXE__MEMBER_ROLE__MEMBER_FULL), 1), V(OK));
	assert_int_equal(bind6(kit, 1, IP("1003"), false), V(RESERVE));
	assert_int_equal(model_lease_count(kit->model), 0);
	assert_true(request(kit, 1, IP("1003")) != IP("1003"));
}

/* ---- reservations */

static void a_client_moves_to_its_reservation_and_its_old_lease_runs_on(void **state)
{
	struct kit *kit = *state;
	ipaddr derived = request(kit, 1, 0);
	assert_int_equal(kit_host(kit, "n1", 1, 0, NET "50"), V(OK));
	assert_ip(advertised(kit, 1), NET "50");
	assert_ip(renew(kit, 1, derived), NET "50");
	assert_int_equal(kit_state(kit, derived), S(BOUND));
	/* [R5] */
	assert_int_equal(kit_host(kit, "n1", 2, 0, NET "50"), V(OK));
	assert_true(model_is_on_hold(kit->model, IP("50")));
	assert_ip(advertised(kit, 2), NET "200:0:2");
}

static void two_ports_of_a_host_never_share_an_address(void **state)
{
	struct kit *kit = *state;
	assert_int_equal(kit_host(kit, "n1", 1, 2, NET "50"), V(OK));
	assert_ip(request(kit, 1, 0), NET "50");
	assert_ip(advertised(kit, 2), NET "200:0:2");
	assert_ip(request(kit, 2, IP("50")), NET "200:0:2");
	kit_at(kit, 200000);
	assert_ip(renew(kit, 2, IP("200:0:2")), NET "50");
	add_pool(kit);
	assert_int_equal(kit_host(kit, "n3", 3, 4, NULL), V(OK));
	ipaddr first = request(kit, 3, 0);
	assert_true(request(kit, 4, first) != first);
}

static void the_derived_address_of_another_machine_cannot_be_reserved(void **state)
{
	struct kit *kit = *state;
	kit_expect(kit, kit_host(kit, "n1", 1, 0, NET "200:0:2"), V(CONFLICT),
		"MAC address 02:00:00:00:00:02");
	assert_int_equal(kit_host(kit, "n1", 1, 0, NET "200:0:1"), V(OK));
	assert_int_equal(kit_host(kit, "n1", 3, 0, NET "200:0:1"), V(OK)); /* a new network card */
	assert_true(advertised(kit, 1) == IP("1:200:0:1"));
	add_pool(kit);
	assert_int_equal(kit_host(kit, "n1", 3, 0, NET "200:0:2"), V(OK));
}

/* An isolated node that does not know of the reservation leases the address to port 1. */
static void a_reserved_derived_address_waits_before_it_goes_to_another_port(void **state) /* [R5] */
{
	struct kit *kit = *state;
	assert_int_equal(kit_host(kit, "n1", 1, 2, NET "200:0:1"), V(OK));
	assert_ip(advertised(kit, 1), NET "200:0:1");
	assert_ip(advertised(kit, 2), NET "200:0:2");
	kit_at(kit, 1000);
	assert_int_equal(kit_settle(kit, 1000), V(OK));
	assert_ip(advertised(kit, 2), NET "200:0:1");
	assert_int_equal(kit_host(kit, "n3", 3, 0, NET "200:0:3"), V(OK));
	assert_false(model_is_on_hold(kit->model, IP("200:0:3")));
}

static void an_automatic_reservation_prefers_ipv4(void **state)
{
	struct kit *kit = *state;
	request(kit, 1, 0);
	assert_ip(reserve_auto(kit, "n1", 1), "10.0.0.19");
	assert_int_equal(kit_delete(kit, PXE__OBJECT_KIND__OBJECT_POOL, "p4", false), V(OK));
	assert_true(request(kit, 2, IP("1:200:0:2")) == IP("1:200:0:2"));
	assert_true(reserve_auto(kit, "n2", 2) == IP("1:200:0:2"));
	assert_ip(reserve_auto(kit, "n3", 3), NET "200:0:3");
	add_pool(kit);
	assert_ip(reserve_auto(kit, "n4", 4), NET "1003");
}

/* ---- both families */

static void a_link_has_the_subnets_of_one_family(void **state)
{
	struct kit *kit = *state;
	const Pxe__Subnet *subnets[MODEL_LINK_SUBNETS_MAX];
	for (unsigned i = 0; i < 2; i++) {
		Pxe__Subnet subnet = *model_subnet(kit->model, i == 0 ? "lab" : "lab4");
		subnet.shared_network = (char[]){"wire"};
		assert_int_equal(kit_put_subnet(kit, &subnet), V(OK));
	}
	const Pxe__Subnet *lab = model_subnet(kit->model, "lab"),
			  *lab4 = model_subnet(kit->model, "lab4");
	assert_int_equal(model_link_subnets(kit->model, lab, subnets), 1);
	assert_int_equal(model_link_subnets(kit->model, lab4, subnets), 1);
	assert_null(model_subnet_on_link(kit->model, lab4, IP("5")));
	assert_null(model_subnet_on_link(kit->model, lab, kit_ip("10.0.0.10")));
}

static void an_ipv6_subnet_is_served_unless_it_is_turned_off(void **state)
{
	struct kit *kit = *state;
	assert_int_equal(set_service(kit, IP("5")), V(OK)); /* turns DHCPv4 off */
	Pxe__Subnet subnet = *model_subnet(kit->model, "lab");
	assert_int_equal(model_dhcp_mode(kit->model, &subnet), PXE__DHCP_MODE__DHCP_ON);
	subnet.dhcp = PXE__SUBNET_DHCP__SUBNET_DHCP_OFF;
	assert_int_equal(model_dhcp_mode(kit->model, &subnet), PXE__DHCP_MODE__DHCP_OFF);
	subnet.dhcp = PXE__SUBNET_DHCP__SUBNET_DHCP_ON;
	subnet.dhcpv6 = PXE__SUBNET_DHCP6__SUBNET_DHCP6_OFF;
	assert_int_equal(model_dhcp_mode(kit->model, &subnet), PXE__DHCP_MODE__DHCP_OFF);
	Pxe__Put put = PXE__PUT__INIT;
	put.object_case = PXE__PUT__OBJECT_SUBNET;
	put.subnet = &subnet;
	put.level = state_level_max();
	assert_int_equal(kit_put(kit, &put), V(OK));
	kit_expect(kit, bind6(kit, 1, 0, true), V(NO_SUBNET), "DHCPv6 is off");
}

static void a_subnet_does_not_inherit_leases_of_the_other_family(void **state)
{
	struct kit *kit = *state;
	assert_int_equal(kit_offer(kit, 1, 0), V(OK));
	assert_int_equal(kit_delete(kit, PXE__OBJECT_KIND__OBJECT_SUBNET, "lab", true), V(OK));
	assert_int_equal(kit_subnet(kit, "lab", "10.0.1.0", 24, NULL), V(OK));
	assert_int_equal(kit_offer(kit, 1, 0), V(POOL_FULL));
}

static void the_addresses_of_the_cluster_are_not_leased(void **state)
{
	struct kit *kit = *state;
	ipaddr ip4 = kit_ip("10.0.0.2");
	add_pool(kit);
	assert_int_equal(set_service(kit, IP("1000")), V(OK));
	assert_int_equal(update_member(kit, ip4, IP("1001")), V(OK));
	assert_int_equal(kit_pool_use(kit, "p6").size, 2);
	kit_expect(kit, kit_host(kit, "n1", 1, 0, NET "1001"), V(INVALID), "address of a node");
	kit_expect(kit, set_service(kit, IP("1001")), V(CONFLICT), "address of node pxe1");
	kit_expect(kit, update_member(kit, ip4, IP("1000")), V(CONFLICT), "service address");
	assert_int_equal(update_member(kit, ip4, ip4), V(INVALID));
	assert_int_equal(update_member(kit, IP("2"), IP("3")), V(INVALID));
	assert_int_equal(update_member(kit, IP("2"), 0), V(OK));
	assert_int_equal(kit_pool_use(kit, "p6").size, 3);
}

static void a_machine_is_seen_in_both_families(void **state)
{
	see(*state, kit_ip("10.0.0.10"), 0);
	const Pxe__Machine *machine = see(*state, 0, IP("7"));
	assert_ip(msg_ip_get(machine->ip), "10.0.0.10");
	assert_ip(msg_ip_get(machine->ip6), NET "7");
}

static bool note_lease(void *ctx, const void *object)
{
	char *text = ctx;
	size_t used = strlen(text);
	snprintf(text + used, 200 - used, "%s ",
		TEXT_IP(msg_ip_get(((const Pxe__Lease *)object)->ip)));
	return true;
}

static void lists_hold_both_families(void **state)
{
	struct kit *kit = *state;
	struct model_ips ips = {0};
	char text[200] = "";
	ipaddr ip, sum = 0;
	size_t count = 0;
	uint8_t mac[6];
	assert_int_equal(kit_subnet(kit, "high", "100.0.0.0", 24, NULL), V(OK));
	assert_int_equal(kit_host(kit, "n7", 7, 0, "100.0.0.7"), V(OK));
	assert_int_equal(kit_host(kit, "n8", 8, 0, NET "8"), V(OK));
	assert_int_equal(kit_host(kit, "n9", 9, 0, "10.0.0.9"), V(OK));
	for (; model_next_ips(kit->model, &ips, &ip, 1) == 1; count++)
		sum += ip;
	assert_int_equal(count, 3);
	assert_true(sum == IP("8") + kit_ip("100.0.0.7") + kit_ip("10.0.0.9"));
	request(kit, 1, IP("1:200:0:1"));
	request(kit, 7, 0);
	assert_int_equal(kit_offer_in(kit, "high", 7, 0), V(OK));
	model_each(kit->model, PXE__OBJECT_KIND__OBJECT_LEASE, note_lease, text);
	assert_string_equal(text, "100.0.0.7 " NET "200:0:7 2001:db8:20:0:1:200:0:1 ");
	kit_mac(7, mac);
	assert_ip(model_ip_of_mac(kit->model, mac, 6), "100.0.0.7");
}

static void an_imported_lease_runs_out_beside_the_derived_one(void **state)
{
	struct kit *kit = *state;
	uint8_t mac[6], bytes[IP_BYTES_MAX];
	Pxe__Lease lease = PXE__LEASE__INIT;
	Pxe__LeaseImport import = PXE__LEASE_IMPORT__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	kit_mac(1, mac);
	lease.mac = kit_bytes(mac, 6);
	lease.ip = msg_ip_field(IP("77"), bytes);
	lease.expires_ms = kit->now_ms + 50000;
	import.lease = &lease;
	command.op_case = PXE__COMMAND__OP_LEASE_IMPORT;
	command.lease_import = &import;
	assert_int_equal(kit_apply(kit, &command), V(OK));
	assert_true(model_import_is_known(kit->model, &lease));
	assert_ip(renew(kit, 1, IP("77")), NET "200:0:1");
	assert_int_equal(kit_state(kit, IP("77")), S(BOUND));
	/* Without a MAC address, the client identifier is the identity. */
	uint8_t id[40] = {0xff, 1}, digest[SHA256_BYTES];
	lease.mac.len = 0;
	lease.ip = msg_ip_field(IP("78"), bytes);
	assert_int_equal(kit_apply(kit, &command), V(INVALID));
	lease.client_id = kit_bytes(id, sizeof id);
	assert_int_equal(kit_apply(kit, &command), V(OK));
	sha256_of(id, sizeof id, digest);
	assert_int_equal(kit->result.lease.client[0], 0);
	assert_memory_equal(kit->result.lease.client + 1, digest, MODEL_CLIENT_MAX - 1);
	assert_true(model_import_is_known(kit->model, &lease));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_derived_address_holds_the_number_and_the_mac_address),
		TEST(another_identity_is_hashed),
		TEST(a_client_gets_its_derived_address_whatever_it_wants),
		TEST(a_declined_address_is_followed_by_the_next_number),
		TEST(derived_addresses_need_no_wait_after_a_recovery),
		TEST(a_derived_lease_is_merged_even_if_its_end_is_unknown),
		TEST(a_pool_replaces_derived_addresses),
		TEST(pools_and_prefixes_have_limits),
		TEST(a_renewal_of_a_fallback_address_gets_no_other_one),
		TEST(a_client_moves_to_its_reservation_and_its_old_lease_runs_on),
		TEST(two_ports_of_a_host_never_share_an_address),
		TEST(the_derived_address_of_another_machine_cannot_be_reserved),
		TEST(a_reserved_derived_address_waits_before_it_goes_to_another_port),
		TEST(an_automatic_reservation_prefers_ipv4),
		TEST(a_link_has_the_subnets_of_one_family),
		TEST(an_ipv6_subnet_is_served_unless_it_is_turned_off),
		TEST(a_subnet_does_not_inherit_leases_of_the_other_family),
		TEST(the_addresses_of_the_cluster_are_not_leased),
		TEST(a_machine_is_seen_in_both_families),
		TEST(lists_hold_both_families),
		TEST(an_imported_lease_runs_out_beside_the_derived_one),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
