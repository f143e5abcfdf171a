/* Who asked for a machine to be switched has that one switched, once, whatever changes meanwhile. The
 * management controller is a port of the test that refuses connections. */
#include "tests/unit/node/manage/admin/vault_rig.h"

#include "node/outbound/power/power.h"
#include "node/outbound/power/power_login.h"
#include "proto/rule/rule_level.h"

#include <netinet/in.h>

struct rig {
	struct vault_rig with;
	struct power *power;
	int port; /* held by a socket that takes no connection */
	char bmc[48], bmc_again[64];
};

static void hold_port(struct rig *rig)
{
	struct sockaddr_in address = {
		.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t bytes = sizeof address;

	rig->port = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(bind(rig->port, (struct sockaddr *)&address, bytes), 0);
	assert_int_equal(getsockname(rig->port, (struct sockaddr *)&address, &bytes), 0);
	snprintf(rig->bmc, sizeof rig->bmc, "redfish://127.0.0.1:%u", ntohs(address.sin_port));
	snprintf(rig->bmc_again, sizeof rig->bmc_again, "%s/", rig->bmc);
}

/* The admin server again, with all that it takes to switch machines. */
static void open_power(struct rig *rig, void **state)
{
	struct node *node = *state;
	struct power_login login = {.user = "admin", .password = "s3cret"};
	uint8_t data[POWER_LOGIN_BYTES];
	Pxe__Command *command = NULL;

	*rig = (struct rig){.power = power_open(&node->loop)};
	hold_port(rig);
	strcpy(login.bmc, rig->bmc);
	vault_rig_open(&rig->with, node, rig->power);
	assert_int_equal(vault_seal(rig->with.vault, "power/n07", data,
				 power_login_encode(&login, data), &command),
		0);
	vault_rig_propose(&rig->with, command);
}

static void close_power(struct rig *rig)
{
	power_close(rig->power);
	vault_rig_close(&rig->with);
	close(rig->port);
}

/* Not waited for. */
static void send_host(struct rig *rig, const char *name, const char *bmc)
{
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__Change change = PXE__CHANGE__INIT;
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Put put = PXE__PUT__INIT;
	Pxe__Host host = PXE__HOST__INIT;
	uint8_t mac[6] = {0x52, 0x54, 0, 0, 0, (uint8_t)name[2]};
	ProtobufCBinaryData macs[1] = {{6, mac}};

	host.name = (char *)(uintptr_t)name; /* only read, as the next */
	host.bmc = (char *)(uintptr_t)bmc;
	host.n_mac = 1;
	host.mac = macs;
	put.object_case = PXE__PUT__OBJECT_HOST;
	put.host = &host;
	put.level = rule_level_max(); /* knows bmc */
	command.op_case = PXE__COMMAND__OP_PUT;
	command.put = &put;
	change.command = &command;
	request.body_case = PXE__ADMIN_REQUEST__BODY_CHANGE;
	request.change = &change;
	send_request(rig->with.node, rig->with.socket, &request);
}

static void send_off(struct rig *rig, bool only_check)
{
	uint8_t request_id[16] = {7};
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__PowerQuery query = PXE__POWER_QUERY__INIT;
	char name[] = "n07";

	query.host = name;
	query.action = PXE__POWER_ACTION__POWER_OFF;
	query.only_check = only_check;
	request.body_case = PXE__ADMIN_REQUEST__BODY_POWER;
	request.power = &query;
	request.request_id = (ProtobufCBinaryData){sizeof request_id, request_id};
	send_request(rig->with.node, rig->with.socket, &request);
}

static void expect(struct rig *rig, Pxe__AdminStatus status, const char *text)
{
	Pxe__AdminReply *reply = read_reply(rig->with.node, rig->with.socket);

	if (reply->status != status || strstr(reply->message, text) == NULL)
		fail_msg("%d '%s', not %d '%s'", (int)reply->status, reply->message, (int)status,
			text);
	pxe__admin_reply__free_unpacked(reply, NULL);
}

/* To be switched off, it must not be woken. */
static void who_loses_its_controller_meanwhile_is_left_alone(void **state)
{
	struct rig rig;

	open_power(&rig, state);
	send_host(&rig, "n07", rig.bmc);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	send_off(&rig, true);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	send_host(&rig, "n07", "");
	send_off(&rig, false);
	for (unsigned i = 0, refusals = 0; i < 2; i++) { /* the replies come in any order */
		Pxe__AdminReply *reply = read_reply(rig.with.node, rig.with.socket);
		bool is_refusal = strstr(reply->message, "the host has no BMC") != NULL;

		assert_int_equal(reply->status, is_refusal ? PXE__ADMIN_STATUS__ADMIN_REFUSED
							   : PXE__ADMIN_STATUS__ADMIN_OK);
		refusals += is_refusal;
		assert_true(i == 0 || refusals == 1);
		pxe__admin_reply__free_unpacked(reply, NULL);
	}
	close_power(&rig);
}

static void a_controller_of_two_hosts_switches_neither(void **state)
{
	struct rig rig;

	open_power(&rig, state);
	send_host(&rig, "n07", rig.bmc);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	send_host(&rig, "n08", rig.bmc_again);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	send_off(&rig, false);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_INVALID, "is also the BMC of host n08");
	close_power(&rig);
}

static void a_retry_gets_the_failure_of_the_first_request(void **state)
{
	struct rig rig;

	open_power(&rig, state);
	send_host(&rig, "n07", rig.bmc);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	send_off(&rig, false);
	send_off(&rig, false); /* while the first one runs */
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_REFUSED, "no connection");
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_REFUSED, "no connection");
	send_host(&rig, "n07", "");
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	send_off(&rig, false);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_REFUSED, "no connection");
	close_power(&rig);
}

static void a_login_before_the_vault_is_ready_is_to_be_sent_again(void **state)
{
	struct node *node = *state;
	struct rig rig = {.power = power_open(&node->loop)};
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__PowerLogin login = PXE__POWER_LOGIN__INIT;
	Pxe__AdminReply *reply;
	char host[] = "n07", user[] = "admin";

	hold_port(&rig);
	vault_rig_open_keyless(&rig.with, node, rig.power);
	send_host(&rig, host, rig.bmc);
	expect(&rig, PXE__ADMIN_STATUS__ADMIN_OK, "");
	login.host = host;
	login.user = login.password = user;
	request.body_case = PXE__ADMIN_REQUEST__BODY_POWER_LOGIN;
	request.power_login = &login;
	reply = ask(node, rig.with.socket, &request);
	assert_true(reply->again);
	pxe__admin_reply__free_unpacked(reply, NULL);
	close_power(&rig);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			who_loses_its_controller_meanwhile_is_left_alone, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_controller_of_two_hosts_switches_neither, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_retry_gets_the_failure_of_the_first_request, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_login_before_the_vault_is_ready_is_to_be_sent_again, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
