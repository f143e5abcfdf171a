/* The status as Prometheus reads it. */
#include "node/manage/admin/status/admin_metrics.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static char node_name[] = "pxe1", leader[] = "leader", ok[] = "ok", healthy[] = "healthy";

static char *format_one_node(const char *health, char *pool_name, Pxe__ForeignServer *foreign)
{
	char counter_name[] = "dhcp_ack_sent", active_name[] = "tftp_active", subnet[] = "lab";
	char health_text[16];
	Pxe__NodeStatus node = PXE__NODE_STATUS__INIT, *nodes[] = {&node};
	Pxe__PoolStatus pool = PXE__POOL_STATUS__INIT, *pools[] = {&pool};
	Pxe__Counter sent = PXE__COUNTER__INIT, active = PXE__COUNTER__INIT,
		     *counters[] = {&sent, &active};
	Pxe__Status status = PXE__STATUS__INIT;
	strcpy(health_text, health);
	node.name = node_name;
	node.raft_role = leader;
	node.state = ok;
	pool.name = pool_name;
	pool.subnet = subnet;
	pool.size = 100;
	pool.used = 40;
	sent.name = counter_name;
	sent.value = 7;
	active.name = active_name;
	active.value = 3;
	status.health = health_text;
	status.node = node_name;
	status.nodes = nodes;
	status.n_nodes = 1;
	status.pools = pools;
	status.n_pools = 1;
	status.counters = counters;
	status.n_counters = 2;
	status.foreign = &foreign;
	status.n_foreign = foreign != NULL;
	status.cluster_ms = 1234005;
	status.level = 2;
	char *text = admin_metrics_format(&status, 0, NULL, NULL);
	assert_non_null(text);
	return text;
}

static void counters_grow_and_gauges_do_not(void **state)
{
	char pool[] = "lab";
	(void)state;
	char *text = format_one_node(healthy, pool, NULL);
	assert_non_null(strstr(text,
		"\n# HELP pxecluster_dhcp_ack_sent_total ACKs sent: leases granted and renewed.\n"
		"# TYPE pxecluster_dhcp_ack_sent_total counter\n"
		"pxecluster_dhcp_ack_sent_total 7\n"));
	assert_non_null(
		strstr(text, "\n# TYPE pxecluster_tftp_active gauge\npxecluster_tftp_active 3\n"));
	assert_non_null(
		strstr(text, "\npxecluster_pool_used_addresses{pool=\"lab\",subnet=\"lab\"} 40\n"));
	assert_non_null(strstr(text, "\npxecluster_raft_role{role=\"leader\"} 1\n"));
	assert_non_null(strstr(text, "\npxecluster_raft_role{role=\"voter\"} 0\n"));
	assert_non_null(strstr(text, "\npxecluster_as_of_seconds 1234.005\n"));
	assert_non_null(strstr(text, "\npxecluster_state_level 2\n"));
	assert_int_equal(text[strlen(text) - 1], '\n');
	free(text);
}

static void the_quorum_is_told(void **state)
{
	char pool[] = "lab";
	(void)state;
	char *with = format_one_node(healthy, pool, NULL);
	char *without = format_one_node("no quorum", pool, NULL);
	assert_non_null(strstr(with, "\npxecluster_quorum 1\n"));
	assert_non_null(strstr(without, "\npxecluster_quorum 0\n"));
	free(with);
	free(without);
}

static void a_label_cannot_end_its_quotes(void **state)
{
	char pool[] = "a\"b\\c\nd";
	(void)state;
	char *text = format_one_node(healthy, pool, NULL);
	assert_non_null(strstr(text, "{pool=\"a\\\"b\\\\c\\nd\",subnet=\"lab\"} 100\n"));
	free(text);
}

static void servers_that_are_expected_do_not_count(void **state)
{
	char pool[] = "lab";
	Pxe__ForeignServer server = PXE__FOREIGN_SERVER__INIT;
	(void)state;
	char *text = format_one_node(healthy, pool, &server);
	assert_non_null(strstr(text, "\npxecluster_foreign_dhcp_servers 1\n"));
	free(text);
	server.expected = true;
	text = format_one_node(healthy, pool, &server);
	assert_non_null(strstr(text, "\npxecluster_foreign_dhcp_servers 0\n"));
	free(text);
}

static void a_service_address_is_1_for_who_has_it(void **state)
{
	static uint8_t bytes[4] = {10, 0, 0, 5};
	char other[] = "pxe2", *held_by[] = {other};
	Pxe__NodeStatus first = PXE__NODE_STATUS__INIT, second = PXE__NODE_STATUS__INIT,
			*nodes[] = {&first, &second};
	Pxe__ServiceAddress address = PXE__SERVICE_ADDRESS__INIT, *service[] = {&address};
	Pxe__Status status = PXE__STATUS__INIT;
	(void)state;
	first.name = node_name;
	first.state = second.state = ok;
	second.name = other;
	address.ip = (ProtobufCBinaryData){4, bytes};
	address.held_by = held_by;
	address.n_held_by = 1;
	status.health = healthy;
	status.nodes = nodes;
	status.n_nodes = 2;
	char *text = admin_metrics_format(&status, 0, NULL, NULL);
	assert_null(strstr(text, "service_address"));
	free(text);
	status.service = service;
	status.n_service = 1;
	text = admin_metrics_format(&status, 0, NULL, NULL);
	assert_non_null(
		strstr(text, "\npxecluster_service_address{ip=\"10.0.0.5\",node=\"pxe1\"} 0\n"));
	assert_non_null(
		strstr(text, "\npxecluster_service_address{ip=\"10.0.0.5\",node=\"pxe2\"} 1\n"));
	free(text);
}

static void boots_are_told_by_profile_and_stage(void **state)
{
	static struct timeline_counts boots;
	char slow[] = "loop_longest_turn_ms";
	Pxe__Counter turn = PXE__COUNTER__INIT, *counters[] = {&turn};
	Pxe__Status status = PXE__STATUS__INIT;
	(void)state;
	timeline_counts_add(&boots, "deb\"ian", TIMELINE_BEGUN, 0);
	timeline_counts_add(&boots, "deb\"ian", TIMELINE_FAILED, 3);
	status.health = healthy;
	turn.name = slow;
	turn.value = 1012;
	status.counters = counters;
	status.n_counters = 1;
	char *text = admin_metrics_format(&status, 0, &boots, NULL);
	assert_non_null(strstr(text, "\npxecluster_boots_begun_total{profile=\"deb\\\"ian\"} 1\n"));
	assert_non_null(
		strstr(text, "\npxecluster_boots_finished_total{profile=\"deb\\\"ian\"} 0\n"));
	assert_non_null(strstr(text, "{profile=\"deb\\\"ian\",stage=\"kernel\"} 1\n"));
	assert_non_null(strstr(text, "{profile=\"deb\\\"ian\",stage=\"initrd\"} 0\n"));
	assert_non_null(strstr(text, "\n# TYPE pxecluster_loop_longest_turn_seconds gauge\n"
				     "pxecluster_loop_longest_turn_seconds 1.012\n"));
	free(text);
}

static void test_leases_are_counted_by_family(void **state)
{
	Pxe__Status status = PXE__STATUS__INIT;

	(void)state;
	status.leases = 5;
	char *text = admin_metrics_format(&status, 2, NULL, NULL);
	assert_non_null(strstr(text, "\npxecluster_leases 5\n"));
	assert_non_null(strstr(text, "\npxecluster_family_leases{family=\"ipv4\"} 3\n"
				     "pxecluster_family_leases{family=\"ipv6\"} 2\n"));
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_leases_are_counted_by_family),
		cmocka_unit_test(counters_grow_and_gauges_do_not),
		cmocka_unit_test(the_quorum_is_told),
		cmocka_unit_test(a_label_cannot_end_its_quotes),
		cmocka_unit_test(servers_that_are_expected_do_not_count),
		cmocka_unit_test(a_service_address_is_1_for_who_has_it),
		cmocka_unit_test(boots_are_told_by_profile_and_stage),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
