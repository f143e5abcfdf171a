/* What doctor says about neighbour tables and about the number of service addresses. */
#include "ctl/doctor/doctor_load.h"

#include "proto/msg/peer.pb-c.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define NODES 3
enum { HOME, RELAYED, HOME6, SUBNETS };

static uint8_t networks[SUBNETS][16] = {{10, 20}, {10, 30}, {0x20, 0x01, 0x0d, 0xb8}};
static uint8_t addresses[][4] = {{10, 20, 0, 5}, {10, 20, 0, 6}, {10, 20, 0, 7}, {10, 20, 0, 8}};
static char subnet_names[SUBNETS][8] = {"home", "relayed", "home6"};
static char node_names[NODES][8] = {"pxe1", "pxe2", "pxe3"};

struct site {
	Pxe__Status status;
	Pxe__ObjectList list;
	Pxe__NodeStatus node[NODES], *nodes[NODES];
	Pxe__Member member, *members[1];
	Pxe__Subnet subnet[SUBNETS], *subnets[SUBNETS];
	Pxe__PoolStatus pool[SUBNETS], *pools[SUBNETS];
	Pxe__Segment6 segment6, *segments6[1];
	Pxe__ServiceAddress address[4], *service[4];
	struct findings found;
};

static void add_subnets(struct site *site)
{
	for (size_t i = 0; i < SUBNETS; i++) {
		pxe__subnet__init(site->subnets[i] = &site->subnet[i]);
		site->subnet[i].name = subnet_names[i];
		site->subnet[i].network_ip =
			(ProtobufCBinaryData){i == HOME6 ? 16 : 4, networks[i]};
		site->subnet[i].prefix_len = i == HOME6 ? 64 : 16;
		pxe__pool_status__init(site->pools[i] = &site->pool[i]);
		site->pool[i].subnet = subnet_names[i];
		site->pool[i].size = i == RELAYED ? 60000 : 900;
	}
	site->list.subnets = site->subnets;
	site->status.pools = site->pools;
	site->list.n_subnets = site->status.n_pools = SUBNETS;
	pxe__segment6__init(site->segments6[0] = &site->segment6);
	site->segment6.subnet = subnet_names[HOME6];
	site->status.segments6 = site->segments6;
	site->status.n_segments6 = 1;
}

/* Three nodes with the kernel's default tables. */
static int setup(void **state)
{
	struct site *site = calloc(1, sizeof *site);

	pxe__status__init(&site->status);
	pxe__object_list__init(&site->list);
	add_subnets(site);
	for (size_t i = 0; i < NODES; i++) {
		pxe__node_status__init(site->nodes[i] = &site->node[i]);
		site->node[i].name = node_names[i];
		site->node[i].neighbours_max = site->node[i].neighbours6_max = 1024;
	}
	for (size_t i = 0; i < 4; i++) {
		pxe__service_address__init(site->service[i] = &site->address[i]);
		site->address[i].ip = (ProtobufCBinaryData){4, addresses[i]};
	}
	site->status.nodes = site->nodes;
	site->status.n_nodes = NODES;
	site->status.service = site->service;
	pxe__member__init(site->members[0] = &site->member);
	site->member.role = PXE__MEMBER_ROLE__MEMBER_FULL;
	site->member.serve_ip = (ProtobufCBinaryData){4, addresses[0]};
	site->list.members = site->members;
	site->list.n_members = 1;
	*state = site;
	return 0;
}

static int teardown(void **state)
{
	struct site *site = *state;

	finding_clear(&site->found);
	free(site);
	return 0;
}

/* There is this one finding, or none if `text` is NULL. */
static void expect(struct site *site, void (*check)(const struct doctor_load *, struct findings *),
	enum finding_level level, const char *text)
{
	finding_clear(&site->found);
	check(&(struct doctor_load){&site->status, &site->list, &site->list}, &site->found);
	assert_int_equal(site->found.count, text != NULL);
	if (text == NULL)
		return;
	assert_int_equal(site->found.item[0].level, level);
	if (strstr(site->found.item[0].diag.text, text) == NULL)
		fail_msg("'%s' is not in: %s", text, site->found.item[0].diag.text);
}

static void only_pools_on_the_nodes_segments_need_entries(void **state)
{
	struct site *site = *state;
	char interface[] = "vlan30";

	expect(site, doctor_load_neighbours, FINDING_OK, "on 3 nodes");
	site->subnet[RELAYED].interface = interface;
	site->node[0].neighbours_max = 65536;
	site->node[2].neighbours_max = 0; /* it is down, or too old to tell */
	expect(site, doctor_load_neighbours, FINDING_WARN,
		"pxe2 can send to at most 1024 IPv4 machines at once, and the pools of its segments "
		"can hold 60900 leases");
}

static void ipv6_has_its_own_table(void **state)
{
	struct site *site = *state;

	site->node[0].neighbours6_max = site->node[1].neighbours6_max = 327680;
	site->pool[HOME6].size = 1 << 20;
	expect(site, doctor_load_neighbours, FINDING_WARN, "net.ipv6.neigh.default.gc_thresh3=");
	site->status.n_pools = HOME6; /* derived addresses */
	expect(site, doctor_load_neighbours, FINDING_NOTE, "pxe3 can send to at most 1024 IPv6");
}

static void a_kernel_is_named_for_what_it_cannot_do(void **state)
{
	struct site *site = *state;
	uint32_t *lacks = &site->node[1].kernel_lacks;

	site->status.n_service = 1;
	expect(site, doctor_load_kernels, FINDING_OK, NULL);
	*lacks = PXE__KERNEL_LACK__KERNEL_LACK_SOCK_DESTROY;
	expect(site, doctor_load_kernels, FINDING_NOTE, "pxe2 cannot destroy");
	*lacks |= PXE__KERNEL_LACK__KERNEL_LACK_LOOPBACK_RESET;
	expect(site, doctor_load_kernels, FINDING_WARN, "tcp_diag");
	*lacks |= PXE__KERNEL_LACK__KERNEL_LACK_TCP_REPAIR;
	expect(site, doctor_load_kernels, FINDING_WARN, "TCP_REPAIR");
	site->status.n_service = 0; /* no download moves */
	*lacks |= PXE__KERNEL_LACK__KERNEL_LACK_MSS_CLAMP;
	expect(site, doctor_load_kernels, FINDING_WARN, "MTU");
}

static void each_node_needs_as_many_service_addresses_as_the_others(void **state)
{
	static const char *const texts[] = {"has no service address", "2 nodes stay idle",
		"1 node stays idle", NULL, "some nodes serve more files than others"};
	struct site *site = *state;

	for (size_t count = 0; count <= 4; count++) {
		site->status.n_service = count;
		expect(site, doctor_load_service, FINDING_NOTE, texts[count]);
	}
	site->node[2].witness = true;
	expect(site, doctor_load_service, FINDING_NOTE, NULL);
	site->status.n_service = 3;
	site->address[2].ip = (ProtobufCBinaryData){16, networks[HOME6]};
	expect(site, doctor_load_service, FINDING_NOTE, "2 nodes share 1 IPv6 service address,");
}

static void two_nodes_on_a_vlan_need_its_gateway(void **state)
{
	struct site *site = *state;
	char interface[] = "vlan20";

	site->status.n_nodes = site->status.n_service = 2;
	expect(site, doctor_load_service, FINDING_NOTE, NULL);
	site->subnet[HOME].interface = interface;
	expect(site, doctor_load_service, FINDING_NOTE, "subnet home has no gateway");
	site->subnet[HOME].gateway_ip = (ProtobufCBinaryData){4, addresses[3]};
	expect(site, doctor_load_service, FINDING_NOTE, NULL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_pools_on_the_nodes_segments_need_entries),
		TEST(ipv6_has_its_own_table),
		TEST(a_kernel_is_named_for_what_it_cannot_do),
		TEST(each_node_needs_as_many_service_addresses_as_the_others),
		TEST(two_nodes_on_a_vlan_need_its_gateway),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
