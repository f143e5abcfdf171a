/* The host check of a node, with the cluster's settings. A firewall may admit only certain addresses and
 * interfaces, so it is tested from another node, and from a machine of every subnet. */
#include "ctl/doctor/doctor.h"

#include "ctl/cluster/node_interface.h"
#include "ctl/preflight/host_check.h"
#include "ctl/preflight/own_address.h"
#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/msg/msg_address.h"
#include "proto/rule/field/https.h"

#include <string.h>

#define PORTS_OF_CLUSTER (PORTS_OF_NODES | PORT_BIT(PORT_API)) /* machines use all others */

/* The node binds port 67 by the mode of its own subnet, which overrides that of the cluster. */
static bool assigns_addresses(const struct doctor *doctor)
{
	for (size_t i = 0; doctor->subnets != NULL && i < doctor->subnets->n_subnets; i++) {
		const Pxe__Subnet *subnet = doctor->subnets->subnets[i];

		if (msg_subnet_has(subnet, doctor->conf->serve_ip) && subnet->dhcp != 0)
			return subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_ON;
	}
	return strcmp(doctor->status->dhcp, "on") == 0;
}

static bool uses_nfs(const Pxe__ObjectList *list)
{
	for (size_t i = 0; list != NULL && i < list->n_profiles; i++)
		if (strstr(list->profiles[i]->args, "nfs") != NULL &&
			strstr(list->profiles[i]->args, "server}}") != NULL)
			return true;
	return false;
}

static void choose_node(const struct doctor *doctor, struct firewall_path *path)
{
	ipaddr ip;

	for (size_t i = 0; i < doctor->status->n_nodes; i++)
		if (text_ip_parse(doctor->status->nodes[i]->address, &ip) == 0 &&
			ip != path->own_ip && node_interface_towards(ip) == path->own_ip)
			path->node_ip = ip;
}

static void apply_settings(struct doctor *doctor, bool is_witness, struct host_check *check)
{
	const Pxe__Settings *settings = doctor->settings;

	if (!is_witness && toggle_is_on(settings->nfs, DEFAULT_NFS))
		check->ports |= PORTS_OF_NFS;
	if (!is_witness && toggle_is_on(settings->syslog, DEFAULT_SYSLOG))
		check->ports |= PORTS_OF_LOGS;
	check->unfiltered =
		check->ports | (is_witness ? 0 : PORT_BIT(PORT_HTTPS) | PORT_BIT(PORT_DHCP6));
	check->path.port[PORT_HTTPS] = https_port_of(settings);
	if (!is_witness && toggle_is_on(settings->api, DEFAULT_API))
		check->unfiltered |= PORT_BIT(PORT_API);
	if (settings->api_port != 0)
		check->path.port[PORT_API] = (uint16_t)settings->api_port;
	if ((check->ports & PORTS_OF_NFS) != 0 && !uses_nfs(doctor->profiles))
		check->unfiltered &= ~PORTS_OF_NFS;
	if (doctor->status->n_nodes == 1)
		check->optional |= PORT_BIT(PORT_PEER);
	if (!toggle_is_on(settings->firewall_check, DEFAULT_FIREWALL_CHECK))
		check->unfiltered = 0;
}

/* ---- the firewall, for each subnet */

/* The machine has the last address of a pool, as in the daemon's test. `pools` may be NULL. */
static struct firewall_path path_from(
	const Pxe__Subnet *subnet, const Pxe__ObjectList *pools, struct firewall_path path)
{
	const struct own_address network = {
		.ip = msg_ip_get(subnet->network_ip), .prefix_bits = subnet->prefix_len};

	path.machine_ip = own_address_neighbour(&network);
	for (size_t i = pools != NULL ? pools->n_pools : 0; i > 0; i--)
		if (msg_subnet_has(subnet, msg_ip_get(pools->pools[i - 1]->last_ip)))
			path.machine_ip = msg_ip_get(pools->pools[i - 1]->last_ip);
	if (subnet->interface[0] != '\0')
		path.interface = subnet->interface;
	if (subnet->interface[0] != '\0' || !ip_same_family(path.own_ip, network.ip))
		path.own_ip = node_interface_towards(path.machine_ip);
	path.is_routed = subnet->interface[0] == '\0' && !msg_subnet_has(subnet, path.own_ip);
	return path;
}

static bool reports_firewall(const Pxe__NodeStatus *own, const char *interface)
{
	for (size_t i = 0; i < own->n_conditions; i++)
		if (strcmp(own->conditions[i]->interface, interface) == 0 &&
			strncmp(own->conditions[i]->code, "firewall", strlen("firewall")) == 0)
			return true;
	return false;
}

/* Adds one finding for all subnets of the interface, which is "" for the boot interface. A running node
 * knows better which ports of DHCP and files its machines need. Unless it reports a fault, a closed one
 * is therefore only a note. */
static void check_subnets_on(struct doctor *doctor, const Pxe__NodeStatus *own,
	const char *interface, struct host_check check)
{
	const struct firewall_path boot = check.path;
	unsigned closed = 0;

	for (size_t i = 0; i < doctor->subnets->n_subnets; i++) {
		const Pxe__Subnet *subnet = doctor->subnets->subnets[i];

		if (strcmp(subnet->interface, interface) != 0 || msg_subnet_needs_no_node(subnet))
			continue;
		const struct firewall_path path = path_from(subnet, doctor->pools, boot);

		if (closed == 0)
			check.path = path;
		closed |= firewall_closed_ports(&path, check.unfiltered & ~closed);
	}
	if (own != NULL && !doctor->is_idle && !reports_firewall(own, interface))
		check.optional |= PORTS_OF_DHCP | PORTS_OF_FILES;
	host_check_report_firewall(&check, closed, &doctor->list);
}

static void check_subnets(
	struct doctor *doctor, const Pxe__NodeStatus *own, const struct host_check *check)
{
	Pxe__Subnet *const *subnets = doctor->subnets->subnets;

	for (size_t i = 0; i < doctor->subnets->n_subnets; i++)
		if (ARRAY_FIND_POINTER(subnets, i, interface, subnets[i]->interface) == NULL)
			check_subnets_on(doctor, own, subnets[i]->interface, *check);
}

void doctor_ports(struct doctor *doctor, const Pxe__NodeStatus *own)
{
	const bool is_witness = own != NULL && own->witness;
	const bool has_subnets = doctor->subnets != NULL && doctor->subnets->n_subnets > 0;
	struct host_check check = host_check_of(doctor->conf, is_witness);

	check.daemon = doctor->is_idle ? HOST_DAEMON_STOPPED : HOST_DAEMON_RUNS;
	check.unfiltered = check.ports &= ~PORTS_OF_NFS;
	check.optional = (PORTS_OF_CLUSTER & ~PORT_BIT(PORT_PEER)) | PORT_BIT(PORT_DHCP6);
	check.shares_dhcp = doctor->status != NULL && !assigns_addresses(doctor);
	if (!is_witness && doctor_has_subnet6(doctor, true))
		check.ports |= PORT_BIT(PORT_DHCP6);
	if (doctor->status != NULL)
		choose_node(doctor, &check.path);
	if (doctor->status != NULL && doctor->settings != NULL)
		apply_settings(doctor, is_witness, &check);
	struct host_check machines = check;

	machines.unfiltered &= ~PORTS_OF_CLUSTER;
	if (has_subnets)
		check.unfiltered &= PORTS_OF_CLUSTER;
	host_check_run(&check, &doctor->list);
	if (has_subnets)
		check_subnets(doctor, own, &machines);
}
