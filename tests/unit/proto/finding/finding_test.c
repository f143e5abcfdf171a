/* The findings of a status, in each of the three reports. */
#include "proto/finding/finding.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct site {
	struct findings list;
	Pxe__Status status;
	Pxe__NodeStatus node[3], *nodes[3];
	Pxe__PoolStatus pool, *pools[1];
	Pxe__ForeignServer foreign, *foreigns[1];
};

static char healthy[] = "healthy", none[] = "no quorum", on[] = "on", off[] = "off", ok[] = "ok",
	    down[] = "down", voter[] = "voter", version[] = "0.1.0", newer[] = "0.2.0",
	    name[] = "pxe1", pool_name[] = "lab";
static uint8_t foreign_ip[4] = {10, 0, 0, 3};

/* Three sound nodes and a pool with room. */
static int setup(void **state)
{
	struct site *s = calloc(1, sizeof *s);
	assert_non_null(s);
	pxe__status__init(&s->status);
	s->status.health = healthy;
	s->status.dhcp = on;
	s->status.voters = s->status.voters_up = 3;
	for (size_t i = 0; i < 3; i++) {
		pxe__node_status__init(&s->node[i]);
		s->node[i].name = name;
		s->node[i].state = ok;
		s->node[i].raft_role = voter;
		s->node[i].version = version;
		s->nodes[i] = &s->node[i];
	}
	s->status.nodes = s->nodes;
	s->status.n_nodes = 3;
	pxe__pool_status__init(&s->pool);
	s->pool.name = pool_name;
	s->pool.size = 100;
	s->pools[0] = &s->pool;
	s->status.pools = s->pools;
	s->status.n_pools = 1;
	pxe__foreign_server__init(&s->foreign);
	s->foreign.ip = (ProtobufCBinaryData){4, foreign_ip};
	s->foreigns[0] = &s->foreign;
	s->status.foreign = s->foreigns;
	*state = s;
	return 0;
}

static int teardown(void **state)
{
	struct site *s = *state;

	finding_clear(&s->list);
	free(s);
	return 0;
}

/* The worst that is said of `what`; -1: nothing. */
static int level_of(struct site *s, const char *what)
{
	int worst = -1;
	finding_clear(&s->list);
	finding_list(&s->status, FOR_DOCTOR, NULL, &s->list);
	for (size_t i = 0; i < s->list.count; i++)
		if (strcmp(s->list.item[i].what, what) == 0 && (int)s->list.item[i].level > worst)
			worst = (int)s->list.item[i].level;
	return worst;
}

static void a_sound_cluster_is_ok_throughout(void **state)
{
	struct site *s = *state;
	finding_list(&s->status, FOR_DOCTOR, NULL, &s->list);
	assert_true(s->list.count >= 6);
	for (size_t i = 0; i < s->list.count; i++)
		assert_int_equal(s->list.item[i].level, FINDING_OK);
}

static void a_status_names_some_full_pools_and_counts_all(void **state)
{
	struct site *s = *state;
	Pxe__PoolStatus *pools[300];
	bool link_full[300], short_of_room[3] = {false};
	const struct finding_facts facts = {.short_of_room = short_of_room, .link_full = link_full};
	size_t problems = 0;

	s->pool.used = s->pool.size;
	for (size_t i = 0; i < 300; i++) {
		pools[i] = &s->pool;
		link_full[i] = i >= 200;
	}
	s->status.pools = pools;
	s->status.n_pools = 300;
	finding_list(&s->status, FOR_STATUS, &facts, &s->list);
	for (size_t i = 0; i < s->list.count; i++)
		problems += s->list.item[i].problem_kind != NULL;
	assert_int_equal(problems, 7);
	assert_int_equal(s->list.count, 14);
	assert_non_null(strstr(s->list.item[12].diag.text, "100 pools are full"));
	assert_non_null(strstr(s->list.item[13].diag.text, "200 pools are at least 90 % used"));
}

static void what_keeps_machines_from_booting_is_bad(void **state)
{
	struct site *s = *state;
	char kind[] = "boot";
	Pxe__Problem boot = PXE__PROBLEM__INIT, *problems[] = {&boot};

	boot.kind = kind;
	s->status.problems = problems;
	s->status.n_problems = 1;
	assert_int_equal(level_of(s, "boot"), FINDING_BAD);
	assert_int_equal(level_of(s, "disks"), -1);
	s->status.no_space = true;
	assert_int_equal(level_of(s, "disks"), FINDING_BAD);
}

static void voters_and_nodes(void **state)
{
	char behind[] = "behind";
	struct site *s = *state;
	s->status.voters = 4;
	assert_int_equal(level_of(s, "quorum"), FINDING_WARN);
	s->status.voters = 1;
	assert_int_equal(level_of(s, "quorum"), FINDING_WARN);
	s->status.health = none;
	assert_int_equal(level_of(s, "quorum"), FINDING_BAD);
	s->node[1].state = down;
	assert_int_equal(level_of(s, "node pxe1"), FINDING_BAD);
	s->node[1].state = behind;
	assert_int_equal(level_of(s, "node pxe1"), FINDING_WARN);
	s->node[1].state = ok;
	s->node[1].images = 2;
	assert_int_equal(level_of(s, "node pxe1"), FINDING_WARN);
	assert_int_equal(level_of(s, "versions"), -1);
	s->node[2].version = newer;
	assert_int_equal(level_of(s, "versions"), FINDING_OK);
	assert_int_equal(level_of(s, "merge"), -1);
	s->status.merge_conflicts = 1;
	assert_int_equal(level_of(s, "merge"), FINDING_BAD);
}

/* What it knows of the others is old: to remove them would harm the cluster that goes on. */
static void a_node_that_is_out_is_told_nothing_about_the_others(void **state)
{
	struct site *s = *state;
	char removed[] = "removed";
	s->node[1].state = down;
	s->status.health = removed;
	assert_int_equal(level_of(s, "quorum"), FINDING_BAD);
	assert_int_equal(level_of(s, "node pxe1"), -1);
	s->status.health = none;
	assert_int_equal(level_of(s, "node pxe1"), FINDING_BAD);
	s->status.left_behind = true;
	assert_int_equal(level_of(s, "quorum"), FINDING_BAD);
	assert_int_equal(level_of(s, "node pxe1"), -1);
}

static void service_addresses_and_who_can_hold_them(void **state)
{
	static uint8_t ip[4] = {10, 0, 0, 5};
	struct site *s = *state;
	char problem[] = "no node owns it: pxe1 is down";
	Pxe__ServiceAddress address = PXE__SERVICE_ADDRESS__INIT, *service[] = {&address};
	assert_int_equal(level_of(s, "service 10.0.0.5"), -1);
	assert_int_equal(level_of(s, "node pxe1"), FINDING_OK); /* there is nothing to hold */
	address.ip = (ProtobufCBinaryData){4, ip};
	s->status.service = service;
	s->status.n_service = 1;
	assert_int_equal(level_of(s, "service 10.0.0.5"), FINDING_OK);
	assert_int_equal(level_of(s, "node pxe1"), FINDING_WARN);
	for (size_t i = 0; i < 3; i++)
		s->node[i].can_hold = true;
	assert_int_equal(level_of(s, "node pxe1"), FINDING_OK);
	s->node[0].unfiltered = true;
	assert_int_equal(level_of(s, "node pxe1"), FINDING_WARN);
	s->node[0].unfiltered = false;
	s->node[0].service_mac_lack = PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_NETWORK;
	assert_int_equal(level_of(s, "node pxe1"), FINDING_WARN);
	address.problem = problem;
	assert_int_equal(level_of(s, "service 10.0.0.5"), FINDING_BAD);
}

static void pools_fill(void **state)
{
	struct site *s = *state;
	s->pool.used = 89;
	assert_int_equal(level_of(s, "pool lab"), FINDING_OK);
	s->pool.used = 90;
	assert_int_equal(level_of(s, "pool lab"), FINDING_WARN);
	s->pool.used = 100;
	assert_int_equal(level_of(s, "pool lab"), FINDING_BAD);
	s->status.n_pools = 0;
	assert_int_equal(level_of(s, "pools"), FINDING_NOTE);
}

static void other_servers(void **state)
{
	struct site *s = *state;
	assert_int_equal(level_of(s, "DHCP servers"), -1);
	s->status.n_foreign = 1;
	assert_int_equal(level_of(s, "DHCP servers"), FINDING_BAD);
	s->status.dhcp = off;
	assert_int_equal(level_of(s, "DHCP servers"), FINDING_WARN);
	assert_int_equal(level_of(s, "DHCP"), FINDING_WARN);
	s->foreign.expected = true;
	assert_int_equal(level_of(s, "DHCP servers"), FINDING_OK);
}

static size_t count_in(
	struct site *s, enum finding_report report, const struct finding_facts *facts)
{
	finding_clear(&s->list);
	finding_list(&s->status, report, facts, &s->list);
	return s->list.count;
}

static void the_reports_share_one_diagnosis(void **state)
{
	struct site *s = *state;
	char warning[DIAG_TEXT_BYTES];

	assert_int_equal(count_in(s, FOR_STATUS, NULL), 0);
	assert_int_equal(count_in(s, FOR_HEALTH, NULL), 0);
	s->node[0].state = down;
	s->node[0].silent_ms = 240000;
	s->node[0].disk_full = true;
	assert_int_equal(count_in(s, FOR_HEALTH, NULL), 1);
	assert_string_equal(s->list.item[0].diag.text, "node pxe1 is down for 4m");
	assert_int_equal(count_in(s, FOR_STATUS, NULL), 2);
	memcpy(warning, s->list.item[0].diag.text, sizeof warning);
	assert_non_null(strstr(warning, "node pxe1 is down for 4m. Start it"));
	count_in(s, FOR_DOCTOR, NULL); /* the quorum, then one line for each node */
	assert_string_equal(s->list.item[1].diag.text, warning);
	assert_int_equal(s->list.item[2].level, FINDING_OK);

	s->status.health = none; /* the node's warning about the quorum names it */
	assert_int_equal(count_in(s, FOR_STATUS, NULL), 1);
	assert_int_equal(count_in(s, FOR_HEALTH, NULL), 2);
}

static void facts_refine_the_warnings_of_a_status(void **state)
{
	struct site *s = *state;
	bool short_of_room[3] = {false}, link_full = false, impostor = false;
	const struct finding_facts facts = {60000, short_of_room, &link_full, &impostor, false, 0};

	s->pool.used = 100;
	assert_int_equal(count_in(s, FOR_STATUS, &facts), 1);
	assert_null(s->list.item[0].problem_kind);
	link_full = true;
	assert_int_equal(count_in(s, FOR_STATUS, &facts), 1);
	assert_string_equal(s->list.item[0].problem_kind, "pool");

	s->pool.used = 0;
	s->status.n_foreign = 1;
	s->foreign.expected = true;
	assert_int_equal(count_in(s, FOR_STATUS, &facts), 0);
	impostor = short_of_room[2] = true;
	assert_int_equal(count_in(s, FOR_STATUS, &facts), 2);
	assert_non_null(strstr(s->list.item[0].diag.text, "nearly full"));
	assert_non_null(strstr(s->list.item[1].diag.text, "this cluster's server identifier"));
}

static void addresses_that_are_handed_back_are_no_leases(void **state)
{
	struct site *s = *state;
	bool short_of_room[3] = {false}, link_full = false;
	struct finding_facts facts = {.short_of_room = short_of_room, .link_full = &link_full};
	char own[] = "pxe2";

	s->status.node = s->node[1].name = own;
	s->node[1].journal = s->node[2].journal = 251;
	assert_int_equal(count_in(s, FOR_STATUS, &facts), 0);
	facts.unmerged_leases = 2;
	assert_int_equal(count_in(s, FOR_STATUS, &facts), 1);
	assert_non_null(
		strstr(s->list.item[0].diag.text, "2 leases that pxe2 granted while isolated"));
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

static void expect_advert(struct site *s, enum finding_level level, const char *words)
{
	assert_int_equal(level_of(s, "adverts lab"), level);
	for (size_t i = 0; i < s->list.count; i++)
		if (strstr(s->list.item[i].diag.text, words) != NULL)
			return;
	fail_msg("no finding says '%s'", words);
}

static void router_advertisements(void **state)
{
	struct site *s = *state;
	uint8_t ip[16] = {0xfe, 0x80, [15] = 1};
	Pxe__Segment6 segment = PXE__SEGMENT6__INIT, *segments[] = {&segment};
	Pxe__Router one = PXE__ROUTER__INIT, two, *routers[] = {&one, &two};

	s->status.segments6 = segments;
	s->status.n_segments6 = 1;
	segment.subnet = pool_name;
	segment.routers = routers;
	segment.stateful = true;
	expect_advert(s, FINDING_NOTE, "not finished looking");
	segment.silent = 3;
	expect_advert(s, FINDING_BAD, "--adverts auto");
	segment.advertising = 1;
	expect_advert(s, FINDING_NOTE, "no IPv6 default route");
	segment.failed = name;
	expect_advert(s, FINDING_WARN, "pxe1 cannot send");
	segment.unheard = segment.unheard_by = name;
	expect_advert(s, FINDING_BAD, "RA guard");
	segment.unheard = segment.failed = (char[]){""};

	segment.advertising = 0;
	segment.n_routers = 1;
	one.ip = (ProtobufCBinaryData){sizeof ip, ip};
	expect_advert(s, FINDING_BAD, "fe80::1 advertises without the managed flag");
	one.managed = true;
	expect_advert(s, FINDING_WARN, "may not reach the nodes");
	one.prefix = true;
	expect_advert(s, FINDING_OK, "router fe80::1 advertises");
	one.autonomous = true;
	expect_advert(s, FINDING_NOTE, "SLAAC address besides");
	two = one;
	two.other = true;
	segment.n_routers = 2;
	expect_advert(s, FINDING_WARN, "different DHCPv6 flags");

	segment.n_routers = 1;
	segment.stateful = false;
	expect_advert(s, FINDING_WARN, "--dhcpv6 stateful");
	one.managed = false;
	expect_advert(s, FINDING_BAD, "other-configuration flag");
	one.other = true;
	expect_advert(s, FINDING_OK, "router fe80::1 advertises");
	one.autonomous = false;
	expect_advert(s, FINDING_WARN, "get no address");

	assert_int_equal(level_of(s, "subnet lab"), -1);
	s->status.unreached_subnet6 = pool_name;
	assert_int_equal(level_of(s, "subnet lab"), FINDING_WARN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_status_names_some_full_pools_and_counts_all, setup, teardown),
		TEST(a_sound_cluster_is_ok_throughout),
		TEST(what_keeps_machines_from_booting_is_bad),
		TEST(voters_and_nodes),
		TEST(a_node_that_is_out_is_told_nothing_about_the_others),
		TEST(service_addresses_and_who_can_hold_them),
		TEST(pools_fill),
		TEST(other_servers),
		TEST(router_advertisements),
		TEST(the_reports_share_one_diagnosis),
		TEST(facts_refine_the_warnings_of_a_status),
		TEST(addresses_that_are_handed_back_are_no_leases),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
