#include "ctl/doctor/doctor_load.h"

#include "proto/base/mem.h"
#include "proto/diag/codes/doctor.h"
#include "proto/diag/codes/general.h"
#include "proto/diag/codes/network.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_interface.h"
#include "proto/msg/msg_ip.h"
#include "proto/msg/peer.pb-c.h"
#include "proto/rule/field/rule.h"
#include "proto/rule/field/storm.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define OTHER_ENTRIES   32u    /* nodes, service addresses and routers */
#define LARGE_PREFIX    22u    /* such an IPv4 subnet can fill the kernel's default table */
#define ADVISED_THRESH2 65536u /* as in deploy/systemd/pxecluster.sysctl */
#define ADVISED_THRESH3 327680u

static const Pxe__Subnet *subnet_of_ip(const struct doctor_load *load, ProtobufCBinaryData bytes)
{
	ipaddr ip = msg_ip_get(bytes);

	for (size_t i = 0; ip != 0 && i < load->subnets->n_subnets; i++)
		if (msg_subnet_has(load->subnets->subnets[i], ip))
			return load->subnets->subnets[i];
	return NULL;
}

/* ---- neighbour tables */

static bool is_link_of(const Pxe__Subnet *subnet, const Pxe__Subnet *other)
{
	return other != NULL && (subnet == other || msg_subnets_share_link(subnet, other));
}

/* Machines behind a relay need no entry: the node sends to their router. */
static void find_local_subnets(const struct doctor_load *load, bool *ret_is_local)
{
	const Pxe__Status *status = load->status;

	for (size_t own = 0; own < load->members->n_members; own++) {
		const Pxe__Member *member = load->members->members[own];
		const Pxe__Subnet *home = member->role == PXE__MEMBER_ROLE__MEMBER_FULL
						  ? subnet_of_ip(load, member->serve_ip)
						  : NULL;
		for (size_t i = 0; i < load->subnets->n_subnets; i++)
			ret_is_local[i] |= is_link_of(load->subnets->subnets[i], home);
	}
	for (size_t i = 0; i < load->subnets->n_subnets; i++) {
		const Pxe__Subnet *subnet = load->subnets->subnets[i];
		ret_is_local[i] |= subnet->interface[0] != '\0';
		for (size_t k = 0; k < status->n_segments6; k++)
			ret_is_local[i] |= strcmp(status->segments6[k]->subnet, subnet->name) == 0;
	}
}

/* Of the subnets of one family on the nodes' segments. */
struct demand {
	uint64_t pooled;  /* addresses in pools */
	bool is_unpooled; /* a subnet has no pool: proxy mode, reservations or derived addresses */
};

static void find_demand(const struct doctor_load *load, struct demand ret_demand[2])
{
	bool *is_local = mem_calloc(load->subnets->n_subnets + 1, sizeof *is_local);

	find_local_subnets(load, is_local);
	for (size_t i = 0; i < load->subnets->n_subnets; i++) {
		const Pxe__Subnet *subnet = load->subnets->subnets[i];
		struct demand *demand = &ret_demand[msg_subnet_is6(subnet)];
		uint64_t before = demand->pooled;
		if (!is_local[i])
			continue;
		for (size_t k = 0; k < load->status->n_pools; k++)
			if (strcmp(load->status->pools[k]->subnet, subnet->name) == 0)
				demand->pooled += load->status->pools[k]->size;
		demand->is_unpooled |=
			demand->pooled == before &&
			(msg_subnet_is6(subnet) || subnet->prefix_len <= LARGE_PREFIX);
	}
	free(is_local);
}

static void check_table(
	const Pxe__NodeStatus *node, bool is6, const struct demand *demand, struct findings *list)
{
	uint32_t max = is6 ? node->neighbours6_max : node->neighbours_max;
	uint64_t machines = demand->pooled < RULE_LEASES_MAX ? demand->pooled : RULE_LEASES_MAX;
	bool is_short = max < machines + OTHER_ENTRIES;
	const char *family = is6 ? "ipv6" : "ipv4";
	char cause[96] = "a large subnet of its segments has no pool that limits their number";

	if (max == 0 || (!is_short && !(demand->is_unpooled && max < STORM_MACHINES)))
		return;
	if (is_short)
		snprintf(cause, sizeof cause,
			"the pools of its segments can hold %" PRIu64 " leases", machines);
	finding_add(list, is_short ? FINDING_WARN : FINDING_NOTE, "neighbour table",
		CODE(neighbour_table_small),
		"the kernel of %s can send to at most %" PRIu32 " %s machines at once, and %s; "
		"further boots would fail. On that host, outside any container, set at least these "
		"values and save them in /etc/sysctl.d: sysctl net.%s.neigh.default.gc_thresh2=%u "
		"net.%s.neigh.default.gc_thresh3=%u",
		node->name, max, is6 ? "IPv6" : "IPv4", cause, family, ADVISED_THRESH2, family,
		ADVISED_THRESH3);
}

void doctor_load_neighbours(const struct doctor_load *load, struct findings *list)
{
	struct demand demand[2] = {{0}, {0}};
	size_t before = list->count, checked = 0;

	find_demand(load, demand);
	for (size_t i = 0; i < load->status->n_nodes; i++) {
		const Pxe__NodeStatus *node = load->status->nodes[i];
		check_table(node, false, &demand[false], list);
		check_table(node, true, &demand[true], list);
		checked += node->neighbours_max != 0;
	}
	if (checked > 0 && list->count == before)
		finding_add(list, FINDING_OK, "neighbour table", CODE(ok),
			"large enough for the pools on %zu node%s", checked,
			checked == 1 ? "" : "s");
}

/* ---- kernels */

static void check_takeover(const Pxe__NodeStatus *node, struct findings *list)
{
	if ((node->kernel_lacks & PXE__KERNEL_LACK__KERNEL_LACK_TCP_REPAIR) != 0)
		finding_add(list, FINDING_WARN, "kernel",
			ABOUT("node", node->name, CODE(kernel_no_tcp_repair)),
			"the kernel of %s refuses TCP_REPAIR, so downloads are reset when a service address "
			"moves to or from it. Give pxed CAP_NET_ADMIN, and run it outside any sandbox that "
			"emulates the kernel",
			node->name);
	else if ((node->kernel_lacks & PXE__KERNEL_LACK__KERNEL_LACK_LOOPBACK_RESET) != 0)
		finding_add(list, FINDING_WARN, "kernel",
			ABOUT("node", node->name, CODE(kernel_keeps_sockets)),
			"%s cannot remove the sockets of a crashed pxed, so downloads that return to it "
			"after a crash are reset. Run modprobe tcp_diag there, let its firewall accept all "
			"traffic on lo, and restart pxecluster",
			node->name);
	else if ((node->kernel_lacks & PXE__KERNEL_LACK__KERNEL_LACK_SOCK_DESTROY) != 0)
		finding_add(list, FINDING_NOTE, "kernel",
			ABOUT("node", node->name, CODE(kernel_keeps_sockets)),
			"the kernel of %s cannot destroy the sockets of a crashed pxed, so pxed resets them "
			"through the loopback interface. Its firewall must continue to accept traffic on lo",
			node->name);
}

void doctor_load_kernels(const struct doctor_load *load, struct findings *list)
{
	for (size_t i = 0; i < load->status->n_nodes; i++) {
		const Pxe__NodeStatus *node = load->status->nodes[i];

		if (load->status->n_service > 0)
			check_takeover(node, list);
		if ((node->kernel_lacks & PXE__KERNEL_LACK__KERNEL_LACK_MSS_CLAMP) != 0)
			finding_add(list, FINDING_WARN, "kernel",
				ABOUT("node", node->name, CODE(kernel_no_mss_clamp)),
				"%s cannot limit TCP to the MTU of a subnet, so HTTP Boot through a tunnel may "
				"stall. Run modprobe nf_tables there, and give pxed CAP_NET_ADMIN",
				node->name);
	}
}

/* ---- service addresses */

/* A machine is sent only to addresses of its own interface and family. */
static bool serve_same_machines(
	const struct doctor_load *load, ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len == b.len && strcmp(msg_subnet_interface(subnet_of_ip(load, a)),
					 msg_subnet_interface(subnet_of_ip(load, b))) == 0;
}

static size_t count_serving(const Pxe__Status *status)
{
	size_t count = 0;

	for (size_t i = 0; i < status->n_nodes; i++)
		count += !status->nodes[i]->witness && !status->nodes[i]->draining;
	return count;
}

/* Such a node could own no service address, and has a finding of its own. */
static bool has_node_off_segment(const Pxe__Status *status)
{
	for (size_t i = 0; i < status->n_nodes; i++)
		if (status->nodes[i]->segment[0] != '\0')
			return true;
	return false;
}

static void check_addresses(const struct doctor_load *load, ProtobufCBinaryData first, size_t count,
	struct findings *list)
{
	const char *interface = msg_subnet_interface(subnet_of_ip(load, first));
	size_t nodes = count_serving(load->status);
	char effect[64] = "some nodes serve more files than others";

	if (nodes == 0 || count % nodes == 0 || has_node_off_segment(load->status))
		return;
	if (count < nodes)
		snprintf(effect, sizeof effect, "%zu node%s idle while machines load files",
			nodes - count, nodes - count == 1 ? " stays" : "s stay");
	finding_add(list, FINDING_NOTE, "load", CODE(service_too_few),
		"%zu nodes share %zu %s service address%s%s%s, so %s. To spread the load, give each "
		"node one, and repeat the present ones: pxectl cluster set service=ADDRESS,...",
		nodes, count, ip_is6(msg_ip_get(first)) ? "IPv6" : "IPv4", count == 1 ? "" : "es",
		interface[0] != '\0' ? " on " : "", interface, effect);
}

/* Without a gateway to probe, two nodes that no longer hear each other cannot tell which is miswired. */
static void check_pair(
	const struct doctor_load *load, ProtobufCBinaryData service, struct findings *list)
{
	const Pxe__Subnet *subnet = subnet_of_ip(load, service);

	if (count_serving(load->status) == 2 && subnet != NULL && subnet->interface[0] != '\0' &&
		!msg_subnet_is6(subnet) && subnet->gateway_ip.len == 0)
		finding_add(list, FINDING_NOTE, "failover",
			ABOUT("subnet", subnet->name, CODE(service_no_gateway)),
			"subnet %s has no gateway, so if one of the two nodes is connected to the wrong VLAN, "
			"it may keep the service addresses. Add a third node, or: pxectl subnet set %s --gateway IP",
			subnet->name, subnet->name);
}

void doctor_load_service(const struct doctor_load *load, struct findings *list)
{
	const Pxe__Status *status = load->status;

	if (status->n_service == 0 && count_serving(status) > 1 && !has_node_off_segment(status))
		finding_add(list, FINDING_NOTE, "failover", CODE(service_missing),
			"the cluster has no service address, so a boot may fail if its node fails. Give each "
			"node one: pxectl cluster set service=ADDRESS,...");
	for (size_t i = 0; i < status->n_service; i++) {
		size_t count = 0, earlier = 0;
		for (size_t k = 0; k < status->n_service; k++) {
			if (serve_same_machines(
				    load, status->service[i]->ip, status->service[k]->ip)) {
				count++;
				earlier += k < i;
			}
		}
		if (earlier == 0) {
			check_addresses(load, status->service[i]->ip, count, list);
			check_pair(load, status->service[i]->ip, list);
		}
	}
}
