#include "node/failover/reach/reach_plan.h"

#include "proto/msg/msg_ip.h"
#include "proto/msg/msg_settings.h"
#include "proto/rule/field/defaults.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/packet/nd.h"
#include "store/model/lookup/lookup_at.h"
#include "store/model/lookup/lookup_facts.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/state/census.h"
#include "store/model/state/levels.h"

#include <netinet/in.h>
#include <string.h>

#define SOURCE_PORT 7439

/* ---- where the machines are */

struct search {
	const struct model *model;
	const char *additional;
	bool is6;
	const Pxe__Subnet *subnet;
	ipaddr machine_ip;
	bool has_pool;
};

static bool is_served(const struct search *search, const Pxe__Subnet *subnet)
{
	return subnet != NULL && msg_subnet_is6(subnet) == search->is6 &&
	       strcmp(msg_subnet_interface(subnet), search->additional) == 0 &&
	       model_dhcp_mode(search->model, subnet) != PXE__DHCP_MODE__DHCP_OFF;
}

static void try_pool_of(struct search *search, const Pxe__Subnet *subnet)
{
	const Pxe__Pool *pool =
		is_served(search, subnet) ? model_first_pool_in(search->model, subnet) : NULL;

	if (pool == NULL)
		return;
	search->subnet = subnet;
	search->machine_ip = msg_ip_get(pool->last_ip);
	search->has_pool = true;
}

/* A firewall may admit only the machines, and the nodes' own subnet may have none. A pool shows where
 * they are. Without one, the middle of a subnet stands for a machine. */
static void find_machine(struct search *search, const Pxe__Subnet *own)
{
	const struct model *model = search->model;
	const size_t count = model_count(model, RECORD_SUBNET);

	if (is_served(search, own)) {
		search->subnet = own;
		try_pool_of(search, own);
		if (!search->has_pool && !model_subnet_derives(model, own) &&
			model_dhcp_mode(model, own) != PXE__DHCP_MODE__DHCP_PROXY)
			search->subnet = NULL;
	}
	for (size_t i = 0; search->subnet == NULL && i < count; i++)
		try_pool_of(search, model_at(model, RECORD_SUBNET, i));
	if (search->subnet == NULL && is_served(search, own))
		search->subnet = own;
	for (size_t i = 0; search->subnet == NULL && i < count; i++)
		if (is_served(search, model_at(model, RECORD_SUBNET, i)))
			search->subnet = model_at(model, RECORD_SUBNET, i);
	if (search->subnet == NULL || search->has_pool)
		return;
	ipaddr network = msg_ip_get(search->subnet->network_ip);

	search->machine_ip =
		network + ((ipaddr)1 << (ip_bits(network) - search->subnet->prefix_len)) / 2;
}

/* ---- what they need */

/* TFTP counts as needed until a machine has shown its firmware. */
static bool needs_tftp(const struct model *model)
{
	const struct census *census = model_census(model);

	return census->tftp_machines > 0 || census->http_machines == 0;
}

bool reach_plan_is_enabled(const struct model *model)
{
	const Pxe__Settings *settings = model_settings(model);

	return settings != NULL && toggle_is_on(settings->firewall_check, DEFAULT_FIREWALL_CHECK);
}

/* ---- the plan */

/* The ports of the file servers; 0 if no machine needs one. */
struct file_ports {
	uint16_t tftp, http;
};

static void plan_unicast(struct reach_plan *plan, enum firewall_service service,
	const struct search *search, ipaddr own_ip, uint16_t port)
{
	ipaddr service_ip = model_service_ip_on(search->model, search->additional, search->is6);

	if (own_ip == 0 && service_ip == 0)
		return;
	plan->flow[service] =
		(struct firewall_flow){search->machine_ip, own_ip != 0 ? own_ip : service_ip,
			service == FIREWALL_PXE ? port : SOURCE_PORT, port};
	plan->alternative[service] = plan->flow[service];
	plan->alternative[service].destination = service_ip;
}

/* A relay usually sends from the subnet's gateway address, but may use any other. The port therefore
 * counts as closed only if the firewall also drops renewals, which a machine sends itself. */
static void plan_relayed(struct reach_plan *plan, const struct search *search, ipaddr own_ip)
{
	const ipaddr gateway_ip = msg_ip_get(search->subnet->gateway_ip);

	plan->flow[FIREWALL_DHCP] = (struct firewall_flow){
		search->machine_ip, own_ip, DHCP4_CLIENT_PORT, DHCP4_SERVER_PORT};
	if (gateway_ip != 0)
		plan->alternative[FIREWALL_DHCP] = (struct firewall_flow){
			gateway_ip, own_ip, DHCP4_SERVER_PORT, DHCP4_SERVER_PORT};
}

static void plan_ip4(struct reach_plan *plan, struct search search, const Pxe__Member *self,
	struct file_ports ports)
{
	ipaddr own_ip = msg_member_ip_on(self, search.additional, false);

	if (own_ip == 0)
		return;
	const Pxe__Subnet *own = model_subnet_of(search.model, own_ip);

	find_machine(&search, own);
	if (search.subnet == NULL)
		return;
	plan->machine_ip = search.machine_ip;
	const bool leases = search.has_pool || model_count(search.model, RECORD_HOST) > 0;

	if (model_dhcp_mode(search.model, search.subnet) == PXE__DHCP_MODE__DHCP_PROXY)
		plan_unicast(
			plan, FIREWALL_PXE, &search, own_ip, ports.tftp != 0 ? DHCP4_PXE_PORT : 0);
	else if (leases && search.subnet != own)
		plan_relayed(plan, &search, own_ip);
	else if (leases)
		plan->flow[FIREWALL_DHCP] = (struct firewall_flow){
			search.machine_ip, INADDR_BROADCAST, DHCP4_CLIENT_PORT, DHCP4_SERVER_PORT};
	plan_unicast(plan, FIREWALL_TFTP, &search, own_ip, ports.tftp);
	plan_unicast(plan, FIREWALL_HTTP, &search, own_ip, ports.http);
}

static void plan_ip6(struct reach_plan *plan, struct search search, const Pxe__Member *self,
	struct file_ports ports)
{
	const Pxe__Subnet *own = model_own_subnet6(search.model, self, search.additional);
	ipaddr own_ip = msg_member_ip_on(self, search.additional, true);

	search.is6 = true;
	find_machine(&search, own);
	if (search.subnet == NULL)
		return;
	plan_unicast(plan, FIREWALL_TFTP6, &search, own_ip, ports.tftp);
	plan_unicast(plan, FIREWALL_HTTP6, &search, own_ip, ports.http);
	ipaddr server_ip = plan->flow[FIREWALL_HTTP6].destination;

	if (search.subnet == own && server_ip != 0)
		plan->flow[FIREWALL_ND6] = (struct firewall_flow){
			search.machine_ip, ip6_solicited_node(server_ip), 0, ND_NS};
}

struct reach_plan reach_plan_of(const struct model *model, const Pxe__Member *self,
	const char *additional, uint16_t tftp_port, uint16_t http_port)
{
	const struct search search = {.model = model, .additional = additional};
	struct file_ports ports = {0};
	struct reach_plan plan = {0};

	if (self == NULL || !reach_plan_is_enabled(model))
		return plan;
	if (model_count(model, RECORD_PROFILE) > 0 || model_count(model, RECORD_IMAGE) > 0)
		ports = (struct file_ports){needs_tftp(model) ? tftp_port : 0, http_port};
	plan_ip4(&plan, search, self, ports);
	if (model_has_ip6(model) && ports.http != 0)
		plan_ip6(&plan, search, self, ports);
	return plan;
}
