/* Bindings, the scopes of circuits, and identifiers that bar erasure [P10]. */
#include "store/model/lookup/lookup_bar.h"
#include "store/model/state/machine_map.h"
#include "tests/unit/store/model/boot_kit.h"

#define U1 "uuid of board 01"
#define U2 "uuid of board 02"
#define U3 "uuid of board 03"

/* What a host declares, or what a request has. A machine of 0 is no MAC address. */
struct ids {
	unsigned machine;
	const char *uuid, *client_id, *circuit, *remote;
	const char *ip; /* the reservation, or the network of the request's link */
	const char *relay;
	bool is_system, is_unicast, locked;
};

#define IDS(...) ((struct ids){__VA_ARGS__})
#define RACK30   "10.30.0.0"
#define RACK31   "10.31.0.0"

static ProtobufCBinaryData bytes_of(const char *value)
{
	return kit_bytes(value, value != NULL ? strlen(value) : 0);
}

static void start(struct kit *kit)
{
	kit_init_bare(kit);
	put_profile(kit, "os", PXE__ENDS__ENDS_REPORT, "");
	put_profile(kit, "live", PXE__ENDS__ENDS_ADDRESS, "");
	kit_expect(kit, kit_subnet(kit, "rack30", RACK30, 24, NULL), V(OK), "");
	kit_expect(kit, kit_subnet(kit, "rack31", RACK31, 24, NULL), V(OK), "");
}

static int setup(void **state)
{
	struct kit *kit = calloc(1, sizeof *kit);

	assert_non_null(kit);
	start(kit);
	*state = kit;
	return 0;
}

struct declared {
	Pxe__Put put;
	Pxe__Host host;
	ProtobufCBinaryData mac, client_id, circuit, remote;
	uint8_t ip[IP_BYTES_MAX];
};

static void describe(const char *name, struct ids ids, struct declared *ret)
{
	*ret = (struct declared){.put = PXE__PUT__INIT,
		.host = PXE__HOST__INIT,
		.mac = mac_of(ids.machine),
		.client_id = bytes_of(ids.client_id),
		.circuit = bytes_of(ids.circuit),
		.remote = bytes_of(ids.remote)};
	ret->host.name = text(name);
	ret->host.mac = &ret->mac;
	ret->host.n_mac = ids.machine != 0;
	ret->host.uuid = bytes_of(ids.uuid);
	ret->host.client_id = &ret->client_id;
	ret->host.n_client_id = ids.client_id != NULL;
	ret->host.circuit_id = &ret->circuit;
	ret->host.n_circuit_id = ids.circuit != NULL;
	ret->host.remote_id = &ret->remote;
	ret->host.n_remote_id = ids.remote != NULL;
	ret->host.locked = ids.locked;
	if (ids.ip != NULL)
		ret->host.ip = msg_ip_field(kit_address(ids.ip), ret->ip);
	ret->put.object_case = PXE__PUT__OBJECT_HOST;
	ret->put.host = &ret->host;
	ret->put.level = state_level_max();
}

static Pxe__Verdict try_declare(struct kit *kit, const char *name, struct ids ids)
{
	struct declared declared;

	describe(name, ids, &declared);
	return kit_put(kit, &declared.put);
}

static void declare(struct kit *kit, const char *name, struct ids ids)
{
	kit_expect(kit, try_declare(kit, name, ids), V(OK), "");
}

/* A DHCP request: the Identify that it causes, and then the node's report of the machine. */
static void request(struct kit *kit, struct ids ids)
{
	Pxe__Machine record = PXE__MACHINE__INIT, *records[] = {&record};
	Pxe__RelayPort port = PXE__RELAY_PORT__INIT;
	Pxe__Identify sent = PXE__IDENTIFY__INIT;
	Pxe__Seen seen = PXE__SEEN__INIT;
	uint8_t ip[IP_BYTES_MAX], relay[IP_BYTES_MAX], mac[6];

	kit_at(kit, kit->now_ms - KIT_START_MS + 1000);
	kit_mac(ids.machine, mac);
	port.circuit_id = bytes_of(ids.circuit);
	port.remote_id = bytes_of(ids.remote);
	port.link_ip = msg_ip_field(kit_address(ids.ip != NULL ? ids.ip : RACK30), ip);
	if (ids.relay != NULL)
		port.relay_ip = msg_ip_field(kit_address(ids.relay), relay);
	record.ip = port.link_ip;
	sent.mac = record.mac = kit_bytes(mac, sizeof mac);
	sent.uuid = record.uuid = bytes_of(ids.uuid);
	sent.client_id = bytes_of(ids.client_id);
	sent.port = ids.is_unicast ? NULL : &port;
	sent.firmware = !ids.is_system;
	sent.received_ms = kit->now_ms;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_IDENTIFY, &sent), V(OK), "");
	seen.machines = records;
	seen.n_machines = 1;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_SEEN, &seen), V(OK), "");
	kit_at(kit, kit->now_ms - KIT_START_MS + 1000);
}

static const char *host_of(const struct kit *kit, unsigned machine)
{
	const Pxe__Host *host = model_bound_host_of_mac(kit->model, mac_of(machine).data, 6);

	return host != NULL ? host->name : "";
}

static void arm_os(struct kit *kit, const char *host)
{
	kit_expect(kit, arm(kit, host, "os", 0, 0), V(OK), "");
}

static void expect_erased(struct kit *kit, const char *host, unsigned machine)
{
	kit_expect(kit, claim(kit, host, machine, "a"), V(OK), "");
	kit_expect(kit, permit(kit, machine, "k1"), V(OK), "");
	kit_expect(kit, report(kit, machine, END(OK)), V(OK), "");
	assert_int_equal(model_once(kit->model, host)->state, ONCE(DONE));
}

static void expect_barred(struct kit *kit, const char *host, unsigned machine, const char *why)
{
	kit_expect(kit, claim(kit, host, machine, "a"), V(DENIED), why);
	kit_expect(kit, permit(kit, machine, "k1"), V(DENIED), "");
	assert_int_equal(model_once(kit->model, host)->state, ONCE(ARMED));
}

static void expect_stopped_by_lock(struct kit *kit, const char *host, unsigned machine)
{
	assert_int_equal(model_once(kit->model, host)->stop, ONCE_STOP(LOCK));
	kit_expect(kit, claim(kit, host, machine, "a"), V(CONFLICT), "");
	kit_expect(kit, permit(kit, machine, "k1"), V(DENIED), "");
}

/* The machine would get an installer as the usual profile of unknown machines. */
static Pxe__Verdict claim_as_unknown(struct kit *kit, unsigned machine)
{
	Pxe__BootClaim message = PXE__BOOT_CLAIM__INIT;

	message.mac = mac_of(machine);
	message.usual_profile = text("os");
	return apply(kit, PXE__COMMAND__OP_BOOT_CLAIM, &message);
}

/* ---- bindings */

static void each_kind_of_identity_gets_its_installation(void **state)
{
	struct kit *kit = *state;
	const struct ids kinds[] = {{.uuid = U1}, {.client_id = "db-2"}, {.circuit = "Gi1/0/3"}};
	const char *const names[] = {"by-uuid", "by-id", "by-port"};

	for (unsigned i = 0; i < 3; i++) {
		struct ids sent = kinds[i];

		sent.machine = i + 1;
		declare(kit, names[i], kinds[i]);
		arm_os(kit, names[i]);
		request(kit, sent);
		request(kit, IDS(.machine = i + 1, .client_id = "of the system", .is_system = true,
				     .is_unicast = true));
		assert_string_equal(host_of(kit, i + 1), names[i]);
		expect_erased(kit, names[i], i + 1);
	}
}

static void a_binding_ends_with_other_evidence(void **state)
{
	struct kit *kit = *state;

	declare(kit, "slot", IDS(.circuit = "Gi1/0/1"));
	declare(kit, "by-id", IDS(.client_id = "db-2"));
	request(kit, IDS(.machine = 1, .circuit = "Gi1/0/1"));
	request(kit, IDS(.machine = 1, .circuit = "Vlan31", .ip = RACK31, .is_system = true));
	assert_string_equal(host_of(kit, 1), "slot");
	request(kit, IDS(.machine = 1, .circuit = "Gi1/0/2"));
	assert_string_equal(host_of(kit, 1), "");
	request(kit, IDS(.machine = 2, .circuit = "Gi1/0/1"));
	assert_string_equal(host_of(kit, 2), "slot");

	request(kit, IDS(.machine = 3, .uuid = U1, .client_id = "db-2"));
	request(kit, IDS(.machine = 3, .uuid = U1));
	assert_string_equal(host_of(kit, 3), "by-id");
	request(kit, IDS(.machine = 3, .uuid = U2));
	assert_string_equal(host_of(kit, 3), "");
	request(kit, IDS(.machine = 4, .client_id = "db-2"));
	request(kit, IDS(.machine = 4, .client_id = "db-3"));
	assert_string_equal(host_of(kit, 4), "");
}

static void a_node_without_the_binding_cannot_claim_for_an_unknown_machine(void **state)
{
	struct kit *kit = *state;

	declare(kit, "slot", IDS(.circuit = "Gi1/0/1"));
	request(kit, IDS(.machine = 1, .circuit = "Gi1/0/1"));
	kit_expect(kit, claim_as_unknown(kit, 1), V(CONFLICT), "bound to another host");
	arm_os(kit, "slot");
	kit_expect(kit, claim(kit, "slot", 2, "a"), V(CONFLICT), "bound to another host");
}

static void a_delayed_report_does_not_restore_an_old_uuid(void **state)
{
	struct kit *kit = *state;
	Pxe__Machine record = PXE__MACHINE__INIT, *records[] = {&record};
	Pxe__Seen seen = PXE__SEEN__INIT;

	request(kit, IDS(.machine = 1, .uuid = U1));
	request(kit, IDS(.machine = 1, .uuid = U2));
	record.mac = mac_of(1);
	record.uuid = bytes_of(U1);
	seen.machines = records;
	seen.n_machines = 1;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_SEEN, &seen), V(OK), "");
	assert_memory_equal(model_machine_seen(kit->model, record.mac.data, 6)->uuid.data, U2, 16);
}

static void the_record_of_a_removed_host_may_be_evicted(void **state)
{
	struct kit *kit = *state;

	declare(kit, "slot", IDS(.circuit = "Gi1/0/1"));
	request(kit, IDS(.machine = 1, .circuit = "Gi1/0/1"));
	assert_true(model_machine_seen(kit->model, mac_of(1).data, 6)->binding->has_host);
	kit_expect(kit, kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, "slot", false), V(OK), "");
	assert_false(model_machine_seen(kit->model, mac_of(1).data, 6)->binding->has_host);
}

/* ---- circuits */

static void a_circuit_matches_in_its_scope(void **state)
{
	struct kit *kit = *state;

	declare(kit, "r30", IDS(.circuit = "p12", .ip = "10.30.0.12"));
	request(kit, IDS(.machine = 1, .circuit = "p12", .ip = RACK30));
	request(kit, IDS(.machine = 2, .circuit = "p12", .ip = RACK31, .remote = "leaf31"));
	request(kit, IDS(.machine = 3, .circuit = "p12", .ip = RACK31, .remote = "leaf32"));
	assert_string_equal(host_of(kit, 1), "r30");
	assert_string_equal(host_of(kit, 2), "");
	declare(kit, "r31", IDS(.circuit = "p12", .remote = "leaf31"));
	declare(kit, "any", IDS(.circuit = "p12"));
	assert_string_equal(host_of(kit, 1), "r30");
	assert_string_equal(host_of(kit, 2), "r31");
	assert_string_equal(host_of(kit, 3), "any");
	kit_expect(kit, try_declare(kit, "x", IDS(.circuit = "p12", .ip = "10.30.0.13")),
		V(CONFLICT), "belongs to host r30");
	kit_expect(kit, try_declare(kit, "x", IDS(.circuit = "p12", .remote = "leaf31")),
		V(CONFLICT), "belongs to host r31");
	kit_expect(kit, try_declare(kit, "x", IDS(.machine = 7, .remote = "leaf31")), V(INVALID),
		"set its circuit");
}

static void each_subnet_of_a_link_prefers_its_own_host_at_a_circuit(void **state)
{
	struct kit *kit = *state;
	const char *names[] = {"rack30", "rack31"}, *ips[] = {"10.30.0.12", "10.31.0.12"};
	Pxe__ClientInfo who = PXE__CLIENT_INFO__INIT;

	for (size_t i = 0; i < 2; i++)
		declare(kit, names[i], IDS(.circuit = "p12", .ip = ips[i]));
	for (size_t i = 0; i < 2; i++) {
		Pxe__Subnet subnet = *model_subnet(kit->model, names[i]);

		subnet.shared_network = text("floor");
		kit_expect(kit, kit_put_subnet(kit, &subnet), V(OK), "");
	}
	who.circuit_id = bytes_of("p12");
	const struct model_client client =
		model_client_of(kit->model, model_subnet(kit->model, "rack30"), &who);

	assert_string_equal(client.host->name, "rack30");
	assert_null(client.machine);
	for (size_t i = 0; i < 2; i++)
		assert_true(model_reserved_ip(kit->model, model_subnet(kit->model, names[i]),
				    client) == kit_address(ips[i]));
}

static void a_circuit_behind_two_switches_selects_no_machine_for_erasure(void **state)
{
	struct kit *kit = *state;

	request(kit, IDS(.machine = 1, .circuit = "p12", .remote = "leaf1"));
	declare(kit, "slot", IDS(.circuit = "p12", .ip = "10.30.0.12"));
	arm_os(kit, "slot");
	request(kit, IDS(.machine = 2, .circuit = "p12", .remote = "leaf2"));
	expect_barred(kit, "slot", 2, "--remote-id");
	expect_barred(kit, "slot", 1, "--remote-id");
	declare(kit, "slot", IDS(.circuit = "p12", .remote = "leaf1", .ip = "10.30.0.12"));
	arm_os(kit, "slot");
	expect_erased(kit, "slot", 1);
}

static void a_reservation_in_another_rack_disarms_the_host(void **state)
{
	struct kit *kit = *state;

	declare(kit, "slot", IDS(.circuit = "p12", .ip = "10.30.0.12"));
	arm_os(kit, "slot");
	declare(kit, "slot", IDS(.circuit = "p12", .ip = "10.30.0.13"));
	assert_int_equal(model_once(kit->model, "slot")->state, ONCE(ARMED));
	declare(kit, "slot", IDS(.circuit = "p12", .ip = "10.31.0.12"));
	assert_int_equal(model_once(kit->model, "slot")->state, ONCE(FAILED));
}

static void one_set_can_swap_the_racks_of_two_hosts(void **state)
{
	struct kit *kit = *state;
	Pxe__ChangeSet__Part part[2], *parts[] = {&part[0], &part[1]};
	Pxe__ChangeSet set = PXE__CHANGE_SET__INIT;
	struct declared next[2];

	declare(kit, "a", IDS(.circuit = "p12", .ip = "10.30.0.12"));
	declare(kit, "b", IDS(.circuit = "p12", .ip = "10.31.0.12"));
	declare(kit, "any", IDS(.circuit = "p12"));
	describe("a", IDS(.circuit = "p12", .ip = "10.31.0.13"), &next[0]);
	describe("b", IDS(.circuit = "p12", .ip = "10.30.0.12"), &next[1]);
	for (size_t i = 0; i < 2; i++) {
		pxe__change_set__part__init(&part[i]);
		part[i].change_case = PXE__CHANGE_SET__PART__CHANGE_PUT;
		part[i].put = &next[i].put;
	}
	set.parts = parts;
	set.n_parts = 2;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_CHANGE_SET, &set), V(OK), "");
	request(kit, IDS(.machine = 1, .circuit = "p12", .ip = RACK30));
	request(kit, IDS(.machine = 2, .circuit = "p12", .ip = RACK31));
	request(kit, IDS(.machine = 3, .circuit = "p12", .ip = "10.99.0.0"));
	assert_string_equal(host_of(kit, 1), "b");
	assert_string_equal(host_of(kit, 2), "a");
	assert_string_equal(host_of(kit, 3), "any");
}

static void a_serial_stays_with_the_port_of_its_own_rack(void **state)
{
	struct kit *kit = *state;

	declare(kit, "old", IDS(.circuit = "p12", .ip = "10.30.0.12"));
	kit_expect(kit, arm(kit, "old", "os", 0, 7), V(OK), "");
	kit_expect(kit, kit_delete(kit, PXE__OBJECT_KIND__OBJECT_HOST, "old", false), V(OK), "");
	declare(kit, "other", IDS(.circuit = "p12", .ip = "10.31.0.12"));
	declare(kit, "new", IDS(.circuit = "p12", .ip = "10.30.0.13"));
	assert_null(model_once(kit->model, "other"));
	assert_int_equal(model_once(kit->model, "new")->serial, 7);
}

/* ---- contradictions */

static void a_card_in_another_board_than_the_declared_one_is_barred(void **state)
{
	struct kit *kit = *state;

	declare(kit, "spare", IDS(.machine = 1, .uuid = U1));
	request(kit, IDS(.machine = 1, .uuid = U2));
	arm_os(kit, "spare");
	expect_barred(kit, "spare", 1, "another UUID than host spare");
	assert_non_null(model_contradicting_machine_at(kit->model, 0));
	request(kit, IDS(.machine = 1, .uuid = U1));
	assert_null(model_contradicting_machine_at(kit->model, 0));
	expect_erased(kit, "spare", 1);
}

static void the_byte_order_of_a_uuid_is_no_contradiction(void **state)
{
	struct kit *kit = *state;

	declare(kit, "n1", IDS(.machine = 1, .uuid = "abcdefgh01234567"));
	arm_os(kit, "n1");
	request(kit, IDS(.machine = 1, .uuid = "dcbafehg01234567"));
	expect_erased(kit, "n1", 1);
}

static void a_card_that_moves_into_another_host_is_barred(void **state)
{
	struct kit *kit = *state;

	declare(kit, "spare", IDS(.machine = 1));
	declare(kit, "db", IDS(.machine = 2));
	request(kit, IDS(.machine = 1, .uuid = U1));
	request(kit, IDS(.machine = 2, .uuid = U2));
	request(kit, IDS(.machine = 1, .uuid = U2));
	arm_os(kit, "spare");
	expect_barred(kit, "spare", 1, "UUID of host db");
	request(kit, IDS(.machine = 1, .uuid = U3));
	expect_erased(kit, "spare", 1);
}

static void a_machine_at_the_port_of_another_host_is_barred(void **state)
{
	struct kit *kit = *state;

	declare(kit, "spare", IDS(.machine = 1));
	declare(kit, "slot", IDS(.circuit = "p12"));
	arm_os(kit, "spare");
	request(kit, IDS(.machine = 1, .circuit = "p12"));
	expect_barred(kit, "spare", 1, "switch port of host slot");
	kit_expect(kit, arm(kit, "spare", "live", 0, 0), V(OK), "");
	kit_expect(kit, claim(kit, "spare", 1, "a"), V(OK), "");
}

static void a_client_identifier_that_has_moved_bars_its_old_machine(void **state)
{
	struct kit *kit = *state;

	declare(kit, "db", IDS(.client_id = "db-2"));
	request(kit, IDS(.machine = 1, .uuid = U1, .client_id = "db-2"));
	request(kit, IDS(.machine = 2, .uuid = U2, .client_id = "db-2"));
	arm_os(kit, "db");
	request(kit, IDS(.machine = 1, .uuid = U1));
	expect_barred(kit, "db", 1, "more recently");
	expect_erased(kit, "db", 2);
}

static void a_client_identifier_follows_its_disk_there_and_back(void **state)
{
	struct kit *kit = *state;

	declare(kit, "db", IDS(.client_id = "db-2"));
	request(kit, IDS(.machine = 1, .client_id = "db-2", .is_system = true));
	request(kit, IDS(.machine = 2, .client_id = "db-2", .is_system = true));
	arm_os(kit, "db");
	request(kit, IDS(.machine = 1, .uuid = U1, .circuit = "p1"));
	expect_barred(kit, "db", 1, "more recently");
	request(kit, IDS(.machine = 1, .circuit = "p1", .client_id = "db-2", .is_system = true));
	expect_barred(kit, "db", 2, "more recently");
	request(kit, IDS(.machine = 2, .client_id = "web-9", .is_system = true));
	assert_string_equal(host_of(kit, 2), "");
	expect_erased(kit, "db", 1);
}

static void the_ports_of_running_systems_count(void **state)
{
	struct kit *kit = *state;

	request(kit, IDS(.machine = 1, .circuit = "p6", .remote = "leaf30", .is_system = true));
	declare(kit, "slot", IDS(.circuit = "p6"));
	arm_os(kit, "slot");
	request(kit, IDS(.machine = 2, .circuit = "p6", .remote = "leaf31", .ip = RACK31));
	expect_barred(kit, "slot", 2, "different switches");
	request(kit, IDS(.machine = 1, .circuit = "p9", .remote = "leaf31", .ip = RACK31,
			     .is_system = true));
	assert_string_equal(host_of(kit, 1), "");
	expect_erased(kit, "slot", 2);
}

static void two_relays_without_remote_ids_are_two_switches(void **state)
{
	struct kit *kit = *state;

	declare(kit, "slot", IDS(.circuit = "p7", .ip = "10.30.0.17"));
	arm_os(kit, "slot");
	request(kit, IDS(.machine = 1, .circuit = "p7", .relay = "10.30.0.1"));
	request(kit, IDS(.machine = 2, .circuit = "p7", .relay = "10.30.0.2"));
	expect_barred(kit, "slot", 2, "different switches");
}

/* ---- locks */

static void a_lock_keeps_covering_a_machine_when_its_host_is_edited(void **state)
{
	struct kit *kit = *state;
	struct declared moved;
	Pxe__HostRename rename = PXE__HOST_RENAME__INIT;

	declare(kit, "slot", IDS(.circuit = "p12", .ip = "10.30.0.12", .locked = true));
	request(kit, IDS(.machine = 1, .uuid = U1, .circuit = "p12"));
	describe("slot", IDS(.circuit = "p12", .ip = "10.31.0.12", .locked = true), &moved);
	kit_expect(kit, kit_put(kit, &moved.put), V(CONFLICT), "would lose the lock");
	moved.put.replaces_machine = true;
	kit_expect(kit, kit_put(kit, &moved.put), V(OK), "");
	request(kit, IDS(.machine = 1, .uuid = U1, .circuit = "p12"));
	request(kit, IDS(.machine = 2, .uuid = U1, .circuit = "p13"));
	assert_string_equal(host_of(kit, 1), "");
	kit_expect(kit, claim_as_unknown(kit, 1), V(DENIED), "locked host slot");
	rename.host = text("slot");
	rename.name = text("db");
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_HOST_RENAME, &rename), V(OK), "");
	kit_expect(kit, claim_as_unknown(kit, 1), V(DENIED), "locked host db");
	kit_expect(kit, claim_as_unknown(kit, 2), V(DENIED), "locked host db");
	declare(kit, "db", IDS(.circuit = "p12", .ip = "10.31.0.12"));
	kit_expect(kit, claim_as_unknown(kit, 1), V(OK), "");
}

static void a_lock_keeps_covering_a_port_that_a_narrower_host_takes(void **state)
{
	struct kit *kit = *state;

	declare(kit, "db", IDS(.circuit = "p1", .locked = true));
	request(kit, IDS(1, .circuit = "p1", .remote = "sw1"));
	declare(kit, "web", IDS(.circuit = "p1", .remote = "sw1"));
	assert_string_equal(host_of(kit, 1), "web");
	arm_os(kit, "web");
	kit_expect(kit, claim(kit, "web", 1, "a"), V(DENIED), "locked host db");
}

static void a_uuid_that_alone_declares_a_locked_host_is_not_taken_as_shared(void **state)
{
	struct kit *kit = *state;

	declare(kit, "keep", IDS(.uuid = U1, .locked = true));
	declare(kit, "spare", IDS(.machine = 1));
	request(kit, IDS(.machine = 1, .uuid = U1));
	arm_os(kit, "spare");
	kit_expect(kit, claim(kit, "spare", 1, "a"), V(DENIED), "locked host keep");
	expect_stopped_by_lock(kit, "spare", 1);
	assert_false(model_arming_lifts_bar(kit->model, model_host(kit->model, "spare")));
	declare(kit, "keep", IDS(.machine = 2, .uuid = U1, .locked = true));
	assert_true(model_arming_lifts_bar(kit->model, model_host(kit->model, "spare")));
	arm_os(kit, "spare");
	expect_erased(kit, "spare", 1);
}

static void a_lock_covers_a_second_port_also_after_the_first_card_has_left(void **state)
{
	struct kit *kit = *state;

	request(kit, IDS(.machine = 1, .uuid = U1));
	declare(kit, "db", IDS(.machine = 1, .locked = true));
	request(kit, IDS(.machine = 2, .uuid = U1));
	kit_expect(kit, claim_as_unknown(kit, 2), V(DENIED), "locked host db");
	kit_expect(kit, permit(kit, 2, "k1"), V(DENIED), "locked host db");
	request(kit, IDS(.machine = 1, .uuid = U2));
	kit_expect(kit, claim_as_unknown(kit, 2), V(DENIED), "locked host db");
	declare(kit, "db", IDS(.machine = 1));
	kit_expect(kit, claim_as_unknown(kit, 2), V(OK), "");
}

static void a_lock_covers_a_server_that_has_left_its_port(void **state)
{
	struct kit *kit = *state;

	declare(kit, "slot", IDS(.circuit = "p12", .locked = true));
	request(kit, IDS(.machine = 1, .uuid = U1, .circuit = "p12"));
	for (unsigned i = 0; i < 2 * BINDING_FORMER_MAX; i++)
		request(kit, IDS(.machine = 1, .uuid = U1, .circuit = i % 2 ? "p13" : "p14"));
	kit_expect(kit, claim_as_unknown(kit, 1), V(DENIED), "machine remove");
	kit_expect(kit,
		kit_delete(kit, PXE__OBJECT_KIND__OBJECT_MACHINE, "02:00:00:00:00:01", false),
		V(OK), "");
	request(kit, IDS(.machine = 1, .uuid = U1, .circuit = "p13"));
	kit_expect(kit, claim_as_unknown(kit, 1), V(OK), "");
}

static void report_card(struct kit *kit, unsigned machine, unsigned card)
{
	Pxe__HardwareReport message = PXE__HARDWARE_REPORT__INIT;
	Pxe__Hardware hardware = PXE__HARDWARE__INIT;
	Pxe__Nic nic = PXE__NIC__INIT, *nics[] = {&nic};

	nic.mac = mac_of(card);
	hardware.nics = nics;
	hardware.n_nics = 1;
	message.mac = mac_of(machine);
	message.hardware = &hardware;
	kit_expect(kit, apply(kit, PXE__COMMAND__OP_HARDWARE_REPORT, &message), V(OK), "");
}

static void a_lock_covers_the_ports_of_the_inventory(void **state)
{
	struct kit *kit = *state;

	declare(kit, "db", IDS(.machine = 1, .locked = true));
	request(kit, IDS(.machine = 1));
	report_card(kit, 1, 2);
	kit_expect(kit, claim_as_unknown(kit, 2), V(DENIED), "inventory of the locked host db");
	request(kit, IDS(.machine = 2));
	kit_expect(kit, claim_as_unknown(kit, 2), V(DENIED), "inventory of the locked host db");
}

/* Reasons are stored. The order of the indexes follows the last changes, or a node's last start. */
static void of_several_barring_machines_the_reason_names_the_lowest_mac_address(void **state)
{
	struct kit *kit = *state;

	declare(kit, "db1", IDS(.machine = 1, .locked = true));
	declare(kit, "db2", IDS(.machine = 2, .locked = true));
	declare(kit, "slot", IDS(.circuit = "p12", .ip = "10.30.0.12"));
	request(kit, IDS(.machine = 7, .circuit = "p12", .remote = "leaf7"));
	arm_os(kit, "slot");
	for (unsigned last = 1; last <= 2; last++) {
		const unsigned order[] = {3 - last, last};

		for (size_t i = 0; i < 2; i++) {
			request(kit, IDS(.machine = order[i], .uuid = U1));
			report_card(kit, order[i], 4);
			request(kit,
				IDS(.machine = 4 + order[i], .circuit = "p12", .remote = "leaf1"));
		}
		request(kit, IDS(.machine = 3, .uuid = U1));
		kit_expect(kit, claim_as_unknown(kit, 3), V(DENIED), "UUID of the locked host db1");
		kit_expect(kit, claim_as_unknown(kit, 4), V(DENIED),
			"inventory of the locked host db1");
		expect_barred(kit, "slot", 7, ":05 have this circuit ID");
	}
}

/* ---- shared UUIDs */

static void boards_that_share_a_uuid_are_installed_by_mac_address(void **state)
{
	struct kit *kit = *state;
	const char *const names[] = {"b1", "b2", "b3"};

	for (unsigned i = 0; i < 3; i++) {
		declare(kit, names[i], IDS(.machine = i + 1));
		arm_os(kit, names[i]);
	}
	request(kit, IDS(.machine = 1, .uuid = U1));
	request(kit, IDS(.machine = 2, .uuid = U1));
	expect_erased(kit, "b1", 1);
	expect_erased(kit, "b2", 2);
	lock_host(kit, "b1");
	arm_os(kit, "b2");
	expect_erased(kit, "b2", 2);
	request(kit, IDS(.machine = 3, .uuid = U1));
	expect_stopped_by_lock(kit, "b3", 3);
	arm_os(kit, "b3");
	expect_erased(kit, "b3", 3);
}

static void a_placeholder_uuid_carries_no_lock(void **state)
{
	struct kit *kit = *state;

	declare(kit, "db", IDS(.machine = 1, .locked = true));
	request(kit, IDS(.machine = 1, .uuid = "1111111111111111"));
	request(kit, IDS(.machine = 2, .uuid = "1111111111111111"));
	kit_expect(kit, claim_as_unknown(kit, 2), V(OK), "");
	request(kit, IDS(.machine = 1, .uuid = U1));
	request(kit, IDS(.machine = 2, .uuid = U1));
	for (unsigned machine = 100; machine < 131; machine++)
		request(kit, IDS(.machine = machine, .uuid = U1));
	kit_expect(kit, claim_as_unknown(kit, 2), V(DENIED), "locked host db");
	request(kit, IDS(.machine = 131, .uuid = U1));
	kit_expect(kit, claim_as_unknown(kit, 2), V(OK), "");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(each_kind_of_identity_gets_its_installation),
		TEST(a_binding_ends_with_other_evidence),
		TEST(a_node_without_the_binding_cannot_claim_for_an_unknown_machine),
		TEST(a_delayed_report_does_not_restore_an_old_uuid),
		TEST(the_record_of_a_removed_host_may_be_evicted),
		TEST(a_circuit_matches_in_its_scope),
		TEST(each_subnet_of_a_link_prefers_its_own_host_at_a_circuit),
		TEST(a_circuit_behind_two_switches_selects_no_machine_for_erasure),
		TEST(a_reservation_in_another_rack_disarms_the_host),
		TEST(one_set_can_swap_the_racks_of_two_hosts),
		TEST(a_serial_stays_with_the_port_of_its_own_rack),
		TEST(a_card_in_another_board_than_the_declared_one_is_barred),
		TEST(the_byte_order_of_a_uuid_is_no_contradiction),
		TEST(a_card_that_moves_into_another_host_is_barred),
		TEST(a_machine_at_the_port_of_another_host_is_barred),
		TEST(a_client_identifier_that_has_moved_bars_its_old_machine),
		TEST(a_lock_covers_a_second_port_also_after_the_first_card_has_left),
		TEST(a_lock_covers_a_server_that_has_left_its_port),
		TEST(a_lock_covers_the_ports_of_the_inventory),
		TEST(of_several_barring_machines_the_reason_names_the_lowest_mac_address),
		TEST(boards_that_share_a_uuid_are_installed_by_mac_address),
		TEST(a_placeholder_uuid_carries_no_lock),
		TEST(a_client_identifier_follows_its_disk_there_and_back),
		TEST(the_ports_of_running_systems_count),
		TEST(two_relays_without_remote_ids_are_two_switches),
		TEST(a_lock_keeps_covering_a_machine_when_its_host_is_edited),
		TEST(a_lock_keeps_covering_a_port_that_a_narrower_host_takes),
		TEST(a_uuid_that_alone_declares_a_locked_host_is_not_taken_as_shared),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
