/* Service addresses in DHCP: one identifier, one address for each machine on every node, whoever
 * has it; and what names an identifier of before is ours. */
#include "node/boot/boot_service.h"
#include "tests/unit/node/lease/dhcp4/dhcp4_pxe_kit.h"

#define BIOS       "PXEClient:Arch:00000:UNDI:002001"
#define UEFI       "PXEClient:Arch:00007:UNDI:003016"
#define SERVICE(n) (IP(10, 0, 0, 20) + (uint32_t)(n))
#define NODE       IP(10, 0, 0, 11)

static void configure(struct rig *rig, unsigned count, Pxe__DhcpMode mode)
{
	uint8_t server_ip[4], bytes[MODEL_SERVICE_MAX][4];
	ProtobufCBinaryData ips[MODEL_SERVICE_MAX];
	Pxe__Settings settings;
	Pxe__Put put = PXE__PUT__INIT;
	rig_settings_fill(&settings, mode, server_ip);
	for (unsigned i = 0; i < count; i++) {
		msg_ip4_put(SERVICE(i), bytes[i]);
		ips[i] = (ProtobufCBinaryData){4, bytes[i]};
	}
	settings.service_ip = ips;
	settings.n_service_ip = count;
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	rig_put(rig, &put);
}

static void place(struct rig *rig, unsigned n, uint64_t holder)
{
	uint8_t bytes[4];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__PlaceMove move = PXE__PLACE_MOVE__INIT;
	struct model_result result;
	msg_ip4_put(SERVICE(n), bytes);
	const Pxe__Place *now = model_place(rig->model, bytes, sizeof bytes);
	assert_non_null(now);
	move.ip = (ProtobufCBinaryData){4, bytes};
	move.holder = holder;
	move.serial = now->serial;
	command.op_case = PXE__COMMAND__OP_PLACE_MOVE;
	command.place_move = &move;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
}

/* Its holder has it. */
static void take(struct rig *rig, unsigned n)
{
	uint8_t bytes[4];
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__PlaceTaken taken = PXE__PLACE_TAKEN__INIT;
	struct model_result result;
	uint64_t self = rig->view.self;
	msg_ip4_put(SERVICE(n), bytes);
	const Pxe__Place *now = model_place(rig->model, bytes, sizeof bytes);
	assert_non_null(now);
	taken.ip = (ProtobufCBinaryData){4, bytes};
	taken.serial = now->serial;
	command.op_case = PXE__COMMAND__OP_PLACE_TAKEN;
	command.place_taken = &taken;
	rig->view.self = now->holder;
	assert_int_equal(rig_apply(rig, &command, &result), PXE__VERDICT__VERDICT_OK);
	rig->view.self = self;
}

/* One address, with member 1. */
static int setup(void **state)
{
	pxe_setup(state);
	rig_join(*state, 2);
	configure(*state, 1, PXE__DHCP_MODE__DHCP_ON);
	place(*state, 0, 1);
	return 0;
}

static void rom(struct ask *ask, const char *vendor_class, uint16_t arch, unsigned client)
{
	pxe_ask_rom(ask, vendor_class, arch);
	ask->client = client;
	ask->xid = client;
}

static void roms_are_told_the_service_address_for_everything(void **state)
{
	struct rig *rig = *state;
	struct ask ask;
	rom(&ask, BIOS, 0, 1);
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), SERVICE(0));
	pxe_expect_file(rig, "ipxe/undionly.kpxe", "10.0.0.20", SERVICE(0));
}

/* The first script comes by TFTP, which goes on at the next holder; its query is in the path. */
static void ipxe_is_told_a_tftp_url_of_the_service_address(void **state)
{
	struct rig *rig = *state;
	struct ask ask;
	rom(&ask, BIOS, 0, 1);
	ask_text(&ask, DHCP4_USER_CLASS, "iPXE");
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_OFFER);
	pxe_expect_text(
		rig, DHCP4_BOOT_FILE, "tftp://10.0.0.20/boot/arch=0/52-54-00-00-00-01.ipxe", true);
	assert_int_equal(rig->reply.header.siaddr, SERVICE(0));
}

static void http_boot_gets_a_url_of_the_service_address_at_its_holders_port(void **state)
{
	struct rig *rig = *state;
	struct ask ask;
	place(rig, 0, 2);
	rom(&ask, "HTTPClient:Arch:00016:UNDI:003001", 16, 1);
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_OFFER);
	pxe_expect_text(rig, DHCP4_BOOT_FILE, "http://10.0.0.20:8082/ipxe/snponly.efi", true);
}

static uint32_t told(struct rig *rig, unsigned client)
{
	struct ask ask;
	rom(&ask, BIOS, 0, client);
	rig->view.boot_ms += 100000;
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_OFFER);
	return rig->reply.header.siaddr;
}

static void machines_spread_over_the_addresses_and_every_node_says_the_same(void **state)
{
	struct rig *rig = *state, *peer = malloc(sizeof *peer);
	unsigned count[3] = {0};
	assert_non_null(peer);
	configure(rig, 3, PXE__DHCP_MODE__DHCP_ON);
	place(rig, 1, 2);
	place(rig, 2, 1);
	rig_init_peer(peer, rig, 2);
	for (unsigned client = 1; client <= 60; client++) {
		uint32_t ip = told(rig, client);
		assert_in_range(ip, SERVICE(0), SERVICE(2));
		assert_int_equal(told(peer, client), ip);
		count[ip - SERVICE(0)]++;
	}
	for (unsigned i = 0; i < 3; i++)
		assert_in_range(count[i], 8, 40);
	rig_fini(peer);
	free(peer);
}

static void an_address_that_nobody_has_is_told_to_nobody_and_other_machines_keep_theirs(
	void **state)
{
	struct rig *rig = *state;
	uint32_t before[40];
	configure(rig, 2, PXE__DHCP_MODE__DHCP_ON);
	place(rig, 1, 2);
	for (unsigned client = 0; client < 40; client++)
		before[client] = told(rig, client + 1);
	place(rig, 1, 0);
	for (unsigned client = 0; client < 40; client++)
		assert_int_equal(told(rig, client + 1), SERVICE(0));
	place(rig, 1, 1);
	for (unsigned client = 0; client < 40; client++)
		assert_int_equal(told(rig, client + 1), before[client]);
	place(rig, 0, 0);
	place(rig, 1, 0);
	assert_int_equal(told(rig, 1), NODE);
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), SERVICE(0));
}

/* A stranger has it, say: his address is no boot server. */
static void an_address_that_its_holder_does_not_get_is_told_to_nobody(void **state)
{
	struct rig *rig = *state;
	configure(rig, 2, PXE__DHCP_MODE__DHCP_ON);
	place(rig, 1, 2);
	take(rig, 1);
	rig_pass(rig, 11000);
	for (unsigned client = 0; client < 20; client++)
		assert_int_equal(told(rig, client + 1), SERVICE(1));
	take(rig, 0);
	place(rig, 1, 1); /* moved just now: it is about to be there */
	unsigned count = 0;
	for (unsigned client = 0; client < 20; client++)
		count += told(rig, client + 1) == SERVICE(1);
	assert_in_range(count, 1, 19);
}

static void an_isolated_node_names_itself_and_not_what_it_cannot_have(void **state)
{
	struct rig *rig = *state;
	struct ask ask;
	rig->view.has_quorum = rig->view.fresh = false;
	rig->view.isolated = true;
	rom(&ask, UEFI, 7, 1);
	pxe_ask_boot_server(&ask, DHCP4_REQUEST, NODE, 0, 0);
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->reply.header.siaddr, NODE);
	rig->view.has_quorum = rig->view.fresh = true;
	rig->view.isolated = false;
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->reply.header.siaddr, SERVICE(0));
}

static void a_request_that_names_an_identifier_of_before_is_answered_under_that(void **state)
{
	struct rig *rig = *state;
	configure(rig, 2, PXE__DHCP_MODE__DHCP_ON);
	const uint32_t names[] = {RIG_SERVER_IP, SERVICE(1), SERVICE(0)};
	for (unsigned i = 0; i < 3; i++) {
		struct ask ask = {.type = DHCP4_DISCOVER, .client = 50 + i, .xid = 50 + i};
		assert_true(rig_ask(rig, &ask));
		ask.type = DHCP4_REQUEST;
		ask.requested = rig->reply.header.yiaddr;
		ask.server = names[i];
		assert_true(rig_ask(rig, &ask));
		rig_expect_reply(rig, DHCP4_ACK);
		assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), names[i]);
		/* given up under that name, too */
		ask = (struct ask){.type = DHCP4_RELEASE,
			.client = 50 + i,
			.ciaddr = ask.requested,
			.server = names[i],
			.unicast = true,
			.to = names[i]};
		rig_send(rig, &ask);
		assert_true(rig->effects.has_proposal);
	}
	/* A stranger's it is not. */
	struct ask ask = {.type = DHCP4_REQUEST,
		.client = 60,
		.server = IP(10, 0, 0, 9),
		.requested = IP(10, 0, 0, 100)};
	rig_send(rig, &ask);
	rig_expect_silence(rig);
	assert_int_equal(rig_count(rig, DHCP_COUNT_DROP_OTHER_SERVER), 1);
}

static void a_renewal_at_the_service_address_is_answered_from_it(void **state)
{
	struct rig *rig = *state;
	struct ask ask = {.type = DHCP4_DISCOVER, .client = 1, .xid = 1};
	assert_true(rig_ask(rig, &ask));
	ask.type = DHCP4_REQUEST;
	ask.requested = rig->reply.header.yiaddr;
	ask.server = SERVICE(0);
	assert_true(rig_ask(rig, &ask));
	ask = (struct ask){.type = DHCP4_REQUEST,
		.client = 1,
		.xid = 2,
		.ciaddr = rig->reply.header.yiaddr,
		.unicast = true,
		.to = SERVICE(0),
		.from = rig->reply.header.yiaddr};
	rig_pass(rig, RIG_LEASE_S * 500ull);
	assert_true(rig_ask(rig, &ask));
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->effects.reply.where, DHCP_TO_ADDRESS);
	assert_int_equal(rig->effects.reply.source_ip, SERVICE(0));
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), SERVICE(0));
}

/* FIELD 33, 45b: one address in siaddr, option 54 and at port 4011, where the holder answers from
 * it. */
static void in_proxy_mode_the_service_address_is_who_answers_at_port_4011(void **state)
{
	struct rig *rig = *state;
	struct ask ask;
	configure(rig, 1, PXE__DHCP_MODE__DHCP_PROXY);
	rom(&ask, UEFI, 7, 1);
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_OFFER);
	assert_int_equal(rig->reply.header.siaddr, SERVICE(0));
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), SERVICE(0));
	rom(&ask, UEFI, 7, 1);
	pxe_ask_boot_server(&ask, DHCP4_REQUEST, SERVICE(0), 0, 0);
	rig_send(rig, &ask);
	rig_expect_reply(rig, DHCP4_ACK);
	assert_int_equal(rig->effects.reply.source_ip, SERVICE(0));
	assert_int_equal(rig->effects.reply.source_port, DHCP4_PXE_PORT);
	assert_int_equal(rig->reply.header.siaddr, SERVICE(0));
	assert_int_equal(rig_ip4(rig, DHCP4_SERVER_ID), SERVICE(0));
	assert_string_equal(rig->reply.header.file, "ipxe/snponly.efi");
}

/* The URL's host alone counts. */
static void a_url_of_a_service_address_is_known_by_its_host(void **state)
{
	struct rig *rig = *state;
	const Pxe__Settings *settings = model_settings(rig->model);
	assert_true(boot_service_is_url(settings, "http://10.0.0.20:8080"));
	assert_true(boot_service_is_url(settings, "http://10.0.0.20/a"));
	assert_false(boot_service_is_url(settings, "http://10.0.0.2:80"));
	assert_false(boot_service_is_url(settings, "http://10.0.0.200"));
	assert_false(boot_service_is_url(settings, "http://pxe.example.org:80"));
	assert_false(boot_service_is_url(NULL, "http://10.0.0.20:80"));
	assert_false(msg_is_service_ip(settings, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			roms_are_told_the_service_address_for_everything, setup, pxe_teardown),
		cmocka_unit_test_setup_teardown(
			ipxe_is_told_a_tftp_url_of_the_service_address, setup, pxe_teardown),
		cmocka_unit_test_setup_teardown(
			http_boot_gets_a_url_of_the_service_address_at_its_holders_port, setup,
			pxe_teardown),
		cmocka_unit_test_setup_teardown(
			machines_spread_over_the_addresses_and_every_node_says_the_same, setup,
			pxe_teardown),
		cmocka_unit_test_setup_teardown(
			an_address_that_its_holder_does_not_get_is_told_to_nobody, setup,
			pxe_teardown),
		cmocka_unit_test_setup_teardown(
			an_address_that_nobody_has_is_told_to_nobody_and_other_machines_keep_theirs,
			setup, pxe_teardown),
		cmocka_unit_test_setup_teardown(
			an_isolated_node_names_itself_and_not_what_it_cannot_have, setup,
			pxe_teardown),
		cmocka_unit_test_setup_teardown(
			a_request_that_names_an_identifier_of_before_is_answered_under_that, setup,
			pxe_teardown),
		cmocka_unit_test_setup_teardown(
			a_renewal_at_the_service_address_is_answered_from_it, setup, pxe_teardown),
		cmocka_unit_test_setup_teardown(
			in_proxy_mode_the_service_address_is_who_answers_at_port_4011, setup,
			pxe_teardown),
		cmocka_unit_test_setup_teardown(
			a_url_of_a_service_address_is_known_by_its_host, setup, pxe_teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
