/* When a limit becomes a warning, and when a problem. */
#include "node/files/tftp/tftp_server.h"
#include "node/manage/admin/status/admin_limits.h"
#include "store/model/state/levels.h"
#include "tests/unit/store/model/model_kit.h"

struct site {
	struct kit kit;
	struct admin_limits *limits;
	struct admin_limit list[ADMIN_LIMITS_MAX];
	uint64_t now_ms, transfers, dropped6;
	const char *counter; /* it rises like dropped6; may be NULL */
};

static int setup(void **state)
{
	struct site *site = calloc(1, sizeof *site);

	assert_non_null(site);
	kit_init(&site->kit);
	site->limits = admin_limits_new();
	*state = site;
	return 0;
}

static int teardown(void **state)
{
	struct site *site = *state;

	admin_limits_free(site->limits);
	kit_fini(&site->kit);
	free(site);
	return 0;
}

static void count_load(void *ctx, admin_count_cb *count, void *into)
{
	const struct site *site = ctx;

	count(into, "tftp_active", site->transfers);
	count(into, "dhcp_dropped_pending_full", 0);
	count(into, "dhcp6_dropped_pending_full", site->dropped6);
	if (site->counter != NULL) {
		count(into, site->counter, site->dropped6);
		count(into, "neighbours6_max", 1024);
	}
}

static void pass(struct site *site, unsigned seconds, unsigned dropped_per_s)
{
	const struct admin_config config = {.ctx = site, .counters = count_load};

	for (unsigned i = 0; i < seconds; i++) {
		site->now_ms += 1000;
		site->dropped6 += dropped_per_s;
		admin_limits_sample(site->limits, &config, site->kit.model, site->now_ms);
	}
}

/* NULL: it does not apply. */
static const struct admin_limit *limit(struct site *site, const char *name)
{
	size_t count = admin_limits_get(site->limits, site->kit.model, "pxe1", site->list);

	for (size_t i = 0; i < count; i++)
		if (strcmp(site->list[i].message.name, name) == 0)
			return &site->list[i];
	return NULL;
}

static void add_shared_subnet(struct site *site, unsigned number)
{
	char name[16], shared[] = "hall";
	uint8_t network[4] = {172, 16, (uint8_t)number, 0};
	Pxe__Subnet subnet = PXE__SUBNET__INIT;

	snprintf(name, sizeof name, "s%u", number);
	subnet.name = name;
	subnet.shared_network = shared;
	subnet.network_ip = kit_bytes(network, 4);
	subnet.prefix_len = 24;
	kit_expect(&site->kit, kit_put_subnet(&site->kit, &subnet), V(OK), "");
}

static void a_small_site_has_no_finding(void **state)
{
	struct site *site = *state;
	size_t count = admin_limits_get(site->limits, site->kit.model, "pxe1", site->list);

	assert_true(count > 30);
	for (size_t i = 0; i < count; i++)
		assert_string_equal(site->list[i].text, "");
	assert_int_equal(limit(site, "nodes")->message.used, 1);
	assert_null(limit(site, "leases_with_derived"));
}

static void a_shared_network_warns_and_then_fails(void **state)
{
	struct site *site = *state;

	for (unsigned count = 1; count <= MODEL_LINK_SUBNETS_MAX + 1; count++) {
		add_shared_subnet(site, count);
		const struct admin_limit *link = limit(site, "link_subnets");
		assert_int_equal(link->message.used, count);
		assert_int_equal(link->message.warning[0] != '\0', count >= 29 && count <= 32);
		assert_int_equal(link->is_problem, count > 32);
	}
	assert_non_null(strstr(limit(site, "link_subnets")->text, "has 33 of at most 32 subnets"));
}

static void a_peak_is_a_warning_for_a_minute(void **state)
{
	struct site *site = *state;

	site->transfers = TFTP_SERVER_TRANSFERS_MAX - 1;
	pass(site, 40, 0);
	site->transfers = 3;
	pass(site, 59, 0);
	assert_non_null(strstr(limit(site, "tftp_transfers")->message.warning, "pxe1 had "));
	assert_false(limit(site, "tftp_transfers")->is_problem);
	pass(site, 1, 0);
	assert_int_equal(limit(site, "tftp_transfers")->message.used, 3);
	assert_string_equal(limit(site, "tftp_transfers")->text, "");
}

static void only_a_lasting_overload_is_a_problem(void **state)
{
	struct site *site = *state;

	for (unsigned burst = 0; burst < 3; burst++) {
		pass(site, 10, 0);
		pass(site, 20, 1);
		assert_string_not_equal(limit(site, "dhcp_pending")->message.warning, "");
	}
	pass(site, 11, 1);
	assert_true(limit(site, "dhcp_pending")->is_problem);
	pass(site, 5, 0);
	assert_false(limit(site, "dhcp_pending")->is_problem);
	pass(site, 55, 0);
	assert_string_equal(limit(site, "dhcp_pending")->text, "");
}

static void lost_events_are_a_warning_and_a_full_neighbour_table_a_problem(void **state)
{
	static const char *const losses[][2] = {{"events_dropped", "queued_events"},
		{"events_unsent", "peer_messages"}, {"history_forgotten", "boot_history"},
		{"history_lost", "unsaved_history_bytes"}};
	struct site *site = *state;

	assert_null(limit(site, "neighbours6"));
	for (size_t i = 0; i < sizeof losses / sizeof *losses; i++) {
		assert_string_equal(limit(site, losses[i][1])->text, "");
		site->counter = losses[i][0];
		pass(site, 40, 1);
		assert_string_not_equal(limit(site, losses[i][1])->message.warning, "");
	}
	site->counter = "neighbour6_overflows";
	pass(site, 40, 1);
	assert_true(limit(site, "neighbours6")->is_problem);
	assert_non_null(strstr(limit(site, "neighbours6")->text, "1024 of at most 1024 entries"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_small_site_has_no_finding, setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_shared_network_warns_and_then_fails, setup, teardown),
		cmocka_unit_test_setup_teardown(a_peak_is_a_warning_for_a_minute, setup, teardown),
		cmocka_unit_test_setup_teardown(
			only_a_lasting_overload_is_a_problem, setup, teardown),
		cmocka_unit_test_setup_teardown(
			lost_events_are_a_warning_and_a_full_neighbour_table_a_problem, setup,
			teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
