/* How the DNS service follows the state. A model replaces the replica, so the test decides which
 * commands fall between two ticks. The node has no quorum, and therefore sends nothing. */
#include "tests/unit/store/model/model_kit.h"

#include "node/outbound/dns/dns_service.h"

#include <unistd.h>

#define LEASE_S   600
#define LEASE_IP  "10.0.0.10"
#define TURNS_MAX 100

struct replica {
	struct kit *kit;
};

const struct model *replica_model(const struct replica *replica)
{
	return replica->kit->model;
}

uint64_t replica_now_ms(const struct replica *replica)
{
	return replica->kit->now_ms;
}

void replica_get_view(const struct replica *replica, struct replica_view *ret_view)
{
	(void)replica;
	*ret_view = (struct replica_view){.has_quorum = false};
}

static void enable_dns_updates(struct kit *kit)
{
	Pxe__Settings settings = *model_settings(kit->model);
	Pxe__Put put = PXE__PUT__INIT;
	uint8_t bytes[IP_BYTES_MAX];

	settings.domain = (char *)(uintptr_t) "lab.example";
	settings.dns_update_ip = msg_ip_field(kit_address("192.0.2.53"), bytes);
	put.object_case = PXE__PUT__OBJECT_SETTINGS;
	put.settings = &settings;
	put.level = state_level_max();
	kit_expect(kit, kit_put(kit, &put), V(OK), "");
}

static void bind_laptop(struct kit *kit, ipaddr ip)
{
	Pxe__Command command = PXE__COMMAND__INIT;
	Pxe__Bind bind = PXE__BIND__INIT;
	uint8_t bytes[IP_BYTES_MAX];
	struct kit_who who;

	bind.who = kit_who(1, &who);
	who.info.hostname = (char *)(uintptr_t) "laptop";
	bind.subnet = (char *)(uintptr_t) "lab";
	bind.ip = msg_ip_field(ip, bytes);
	bind.lease_s = LEASE_S;
	bind.create = true;
	command.op_case = PXE__COMMAND__OP_BIND;
	command.bind = &bind;
	kit_expect(kit, kit_apply(kit, &command), V(OK), "");
}

static void report_lease(struct dns_service *service, ipaddr ip)
{
	uint8_t key[RECORD_KEY_MAX];

	dns_service_on_record(service, key, record_key_ip(RECORD_LEASE, ip, key));
}

/* Runs the loop until the service has caught up. Returns "" if the address has no name then. */
static const char *planned_name(uv_loop_t *loop, const struct dns_service *service, ipaddr ip)
{
	struct dns_report report;
	unsigned turns = 0;

	do {
		uv_run(loop, UV_RUN_ONCE);
		dns_service_get_report(service, &report);
		assert_true(++turns < TURNS_MAX);
	} while (report.server_ip == 0 || report.is_behind);
	const struct dns_address *address = dns_plan_address(report.plan, ip);
	return address != NULL && address->name != NULL ? address->name->text : "";
}

static void a_lease_that_is_released_and_settled_between_two_ticks_loses_its_name(void **state)
{
	struct kit model_kit, *kit = &model_kit;
	const ipaddr ip = kit_address(LEASE_IP);
	char directory[] = "/tmp/dns_service_test.XXXXXX", pending[64];
	struct replica replica = {kit};
	uv_loop_t loop;
	struct dns_service_config config = {
		.loop = &loop, .replica = &replica, .directory = directory};
	struct dns_service *service;
	struct lease lease;
	(void)state;

	kit_init(kit);
	assert_non_null(mkdtemp(directory));
	assert_int_equal(uv_loop_init(&loop), 0);
	enable_dns_updates(kit);
	bind_laptop(kit, ip);
	assert_int_equal(dns_service_open(&config, &service), 0);
	assert_string_equal(planned_name(&loop, service, ip), "laptop.lab.example");

	kit_at(kit, 5000);
	assert_int_equal(kit_release(kit, 1, ip, false), V(OK));
	report_lease(service, ip);
	kit_at(kit, 5010);
	assert_int_equal(kit_settle(kit, 5010), V(OK));
	report_lease(service, ip);
	/* The state no longer distinguishes this lease from one that ran out. */
	assert_true(model_lease_of_ip(kit->model, ip, &lease));
	assert_int_equal(lease.released_ms, 0);
	assert_int_equal(lease_state_at(&lease, kit->now_ms), S(GRACE));
	assert_string_equal(planned_name(&loop, service, ip), "");

	dns_service_close(service);
	uv_run(&loop, UV_RUN_DEFAULT);
	assert_int_equal(uv_loop_close(&loop), 0);
	snprintf(pending, sizeof pending, "%s/dns-gone", directory);
	(void)unlink(pending);
	assert_int_equal(rmdir(directory), 0);
	kit_fini(kit);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_lease_that_is_released_and_settled_between_two_ticks_loses_its_name),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
