#include "node/lease/dhcp/protocol/dhcp_forecast.h"

#include "node/boot/boot_choice.h"
#include "node/boot/vars/boot_network.h"
#include "node/lease/dhcp/protocol/dhcp_obstacle.h"
#include "node/lease/dhcp/protocol/dhcp_request.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/msg/msg_address.h"
#include "store/model/lease/lease_preview.h"
#include "store/model/lookup/lookup_binding.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/lookup/lookup_resolve.h"

#include <stdio.h>
#include <string.h>

#define HTYPE_ETHERNET 1

/* ---- the link */

static const Pxe__Host *host_of(const struct model *model, const struct boot_client *who)
{
	const Pxe__Host *host = model_bound_host_of_mac(model, who->mac, who->mac_bytes);

	return host == NULL && who->has_uuid ? model_host_of_uuid(model, who->uuid) : host;
}

/* The address that the machine has, or would get without asking: reservation, else lease. IPv4 if
 * it has both. */
static ipaddr known_ip(const struct model *model, const struct boot_client *who)
{
	const Pxe__Host *host = host_of(model, who);
	ipaddr reserved = host != NULL ? msg_ip_get(host->ip) : 0;

	if (reserved != 0 && !ip_is6(reserved))
		return reserved;
	ipaddr leased = model_ip_of_mac(model, who->mac, who->mac_bytes);
	return reserved == 0 || (leased != 0 && !ip_is6(leased)) ? leased : reserved;
}

/* The IPv6 subnet of its reservation, else where it was last seen, else the node's own. */
static const Pxe__Subnet *likely_subnet6(
	const struct model *model, const Pxe__Member *self, const struct boot_client *who)
{
	const Pxe__Host *host = host_of(model, who);
	const Pxe__Machine *machine = model_machine_seen(model, who->mac, who->mac_bytes);
	ipaddr ip = host != NULL ? msg_ip_get(host->ip) : 0;

	for (size_t i = 0; host != NULL && i < host->n_more_ip && !ip_is6(ip); i++)
		ip = msg_ip_get(host->more_ip[i]);
	if (!ip_is6(ip))
		ip = machine != NULL ? msg_ip_get(machine->ip6) : 0;
	const Pxe__Subnet *subnet = ip != 0 ? model_subnet_of(model, ip) : NULL;
	return subnet != NULL ? subnet
			      : model_own_subnet6(model, self,
					model_interface_of(model, known_ip(model, who)));
}

/* Firmware boots untagged, unless the nodes' own segment or an additional interface has the tag. Returns
 * the address with which the machine boots instead of `ip`; 0: one on the nodes' segment. */
static ipaddr untagged_ip(const struct model *model, const Pxe__Member *self,
	const struct boot_client *who, ipaddr ip)
{
	const Pxe__Subnet *subnet = model_subnet_of(model, ip);
	const Pxe__Subnet *own = model_subnet_of(model, msg_ip_get(self->serve_ip));
	struct boot_source source;

	if (subnet == NULL || !msg_subnet_is_of_system(subnet))
		return ip;
	boot_source_of_model(model, &source);
	const ipaddr reserved = boot_network_untagged_ip(&source, host_of(model, who));

	return reserved != 0 || (own != NULL && !msg_subnet_is_of_system(own) &&
					subnet->interface[0] == '\0')
		       ? reserved
		       : ip;
}

/* For a machine that was not seen. Returns 0 if the node knows no IPv6 link. */
static ipaddr assume_link_ip(const struct dhcp_forecast *forecast, const struct boot_client *client)
{
	const struct model *model = forecast->model;
	const ipaddr known = untagged_ip(model, forecast->self, client, known_ip(model, client));
	const ipaddr ip = known != 0 ? known : msg_ip_get(forecast->self->serve_ip);

	if (forecast->named_ip == 0 && (known != 0 || !ip_is6(ip)))
		return ip;
	const Pxe__Subnet *subnet = likely_subnet6(model, forecast->self, client);

	return subnet != NULL ? msg_ip_get(subnet->network_ip)
			      : msg_member_ip(forecast->self, true);
}

static void find_link(struct dhcp_forecast *forecast, struct boot_client *client)
{
	const struct model *model = forecast->model;
	const ProtobufCBinaryData mac = {client->mac_bytes, client->mac};
	const bool is_named = forecast->named_ip != 0 && forecast->named_ip != IP6_ANY;
	ipaddr seen = model_seen_link_ip(model, mac, ip_is6(forecast->named_ip));

	if (seen == 0 && forecast->named_ip == 0)
		seen = model_seen_link_ip(model, mac, true);
	const Pxe__Subnet *seen_in = model_subnet_of(model, seen);
	const bool is_as_seen =
		seen != 0 && (!is_named || model_is_same_link(seen_in,
						   model_subnet_of(model, forecast->named_ip)));

	forecast->link_ip = is_named     ? forecast->named_ip
			    : is_as_seen ? seen
					 : assume_link_ip(forecast, client);
	forecast->link_from = is_named     ? "request"
			      : is_as_seen ? "the machine's last request"
					   : "assumed; override with --subnet";
	forecast->link = model_subnet_of(model, forecast->link_ip);
	if (ip_is6(forecast->link_ip))
		forecast->link = model_link_subnet6(model, forecast->link);
	/* The stored switch port says nothing about another link. */
	if (is_named && !is_as_seen)
		client->machine = NULL;
}

/* ---- the request */

/* It borrows from itself, so it must not be copied. */
struct assumed_request {
	Pxe__ClientInfo who;
	struct lease identity; /* only its `client` counts */
	ProtobufCBinaryData relay_ip;
};

/* The newest lease shows whether the machine has another hardware type, or sends a client identifier. */
static void assume_identity(
	const struct dhcp_forecast *forecast, ProtobufCBinaryData mac, struct lease *ret_identity)
{
	const ipaddr ip = model_newest_ip_of_mac(forecast->model, mac, ip_is6(forecast->link_ip));

	if (model_lease_of_ip(forecast->model, ip, ret_identity) &&
		(ret_identity->client[0] != MODEL_BY_CLIENT_ID ||
			forecast->link->identify ==
				PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_CLIENT_ID))
		return;
	*ret_identity =
		(struct lease){.client = {HTYPE_ETHERNET}, .client_len = (uint8_t)(1 + mac.len)};
	memcpy(ret_identity->client + 1, mac.data, mac.len);
}

static void assume_request(const struct dhcp_forecast *forecast, const struct boot_client *client,
	struct assumed_request *ret_request)
{
	const Pxe__ClientInfo sent = boot_client_info(client);
	const struct resolve_query query = {.subnet = forecast->link,
		.sent = &sent,
		.machine = client->machine,
		.is6 = ip_is6(forecast->link_ip)};
	Pxe__ClientInfo *who = &ret_request->who;

	*who = model_resolve(forecast->model, &query, NULL).who;
	assume_identity(forecast, sent.mac, &ret_request->identity);
	who->client =
		dhcp_request_borrow(ret_request->identity.client, ret_request->identity.client_len);
	if (client->machine == NULL)
		return;
	ret_request->relay_ip = query.is6 ? client->machine->link_ip6 : client->machine->link_ip;
	who->relay_ip = &ret_request->relay_ip;
	who->n_relay_ip = ret_request->relay_ip.len > 0;
}

/* ---- the address */

/* The cluster can only have observed the address that another server assigns. */
static void observe_address(
	struct dhcp_forecast *forecast, const Pxe__ClientInfo *who, struct boot_client *client)
{
	const struct model *model = forecast->model;
	const ipaddr leased = model_newest_ip_of_mac(model, who->mac, ip_is6(forecast->link_ip));
	const ipaddr seen = client->machine != NULL ? msg_ip_get(client->machine->ip) : 0;
	const ipaddr reserved = forecast->reserved_ip;

	client->ip = reserved == 0 && msg_subnet_has(forecast->link, leased) ? leased : reserved;
	if (model_dhcp_mode(model, forecast->link) != PXE__DHCP_MODE__DHCP_PROXY)
		return;
	if (seen == leased || !model_is_same_link(forecast->link, model_subnet_of(model, seen))) {
		if (reserved != 0 && dhcp_obstacle_of_proxy(model, reserved, &forecast->obstacle))
			client->ip_from = "only if the other DHCP server assigns it";
		return;
	}
	client->ip = seen;
	client->ip_from = "another DHCP server, as last seen";
	if (reserved != 0 && reserved != seen)
		diag_set(&forecast->obstacle, CODE(address_not_assigned),
			"the host reserves %s, but another DHCP server gave the machine %s",
			TEXT_IP(reserved), TEXT_IP(seen));
}

/* When the pools are exhausted, a node serves a declared host from its fallback pool. For other
 * machines, it returns addresses to the pools. */
static bool has_fallback(
	const struct dhcp_forecast *forecast, struct model_client sender, uint64_t now_ms)
{
	const struct model *model = forecast->model;
	uint64_t free_count, held, lost;

	model_reserve_usage(model, forecast->link, 0, &free_count, &held);
	for (size_t i = 0; i < forecast->down_count; i++) {
		model_reserve_usage(
			model, forecast->link, forecast->down[i]->id, &free_count, &lost);
		held -= lost;
	}
	return held > 0 && model_link_room(model, sender).free > 0 &&
	       (free_count == 0 || now_ms < model_unknown_until_ms(model) || sender.host != NULL);
}

static void name_pools(struct dhcp_forecast *forecast, struct model_client sender)
{
	const Pxe__Pool *pool = model_pool_of(forecast->model, forecast->pool_ip);
	const Pxe__Subnet *subnet = model_subnet_of(forecast->model, forecast->pool_ip);
	struct strbuf names = strbuf_over(forecast->pools, sizeof forecast->pools);

	strbuf_add(&names, pool->name);
	for (const Pxe__Pool *other = NULL;
		(other = model_next_usable_pool(forecast->model, subnet, sender, other)) != NULL;)
		if (other != pool)
			strbuf_item(&names, " or ", "%s", other->name);
}

static bool is_own_lease(
	const struct model *model, const Pxe__ClientInfo *who, ipaddr ip, uint64_t now_ms)
{
	struct lease lease;

	return model_lease_of_ip(model, ip, &lease) &&
	       (lease_state_at(&lease, now_ms) != PXE__LEASE_STATE__LEASE_FREE ||
		       ip == model_newest_ip_of_mac(model, who->mac, ip_is6(ip)));
}

static void choose_address(
	struct dhcp_forecast *forecast, struct model_client sender, struct boot_client *client)
{
	const struct model *model = forecast->model;
	const Pxe__Subnet *link = forecast->link;
	const ipaddr reserved = model_reserved_ip(model, link, sender);
	struct model_result result;

	model_preview_offer(model, link, sender.who, client->now_ms, &result);
	const ipaddr ip = result.lease.ip;

	if (result.verdict == PXE__VERDICT__VERDICT_IGNORED) /* boot_explain() reports that */
		return;
	if (result.verdict == PXE__VERDICT__VERDICT_NO_SUBNET) { /* DHCP is only assumed to be on */
		client->ip = forecast->reserved_ip;
		return;
	}
	if (model_is_relay_address(sender.who, reserved)) {
		dhcp_obstacle_of_relay(
			model_host_of_ip(model, reserved), reserved, &forecast->refusal);
		return;
	}
	(void)dhcp_obstacle_of_reservation(model, sender, client->now_ms, &forecast->obstacle);
	if (result.verdict == PXE__VERDICT__VERDICT_POOL_FULL &&
		has_fallback(forecast, sender, client->now_ms)) {
		snprintf(forecast->pools, sizeof forecast->pools, "a node's fallback pool");
	} else if (result.verdict == PXE__VERDICT__VERDICT_POOL_FULL &&
		   forecast->obstacle.code != NULL) {
		diag_set(&forecast->refusal, CODE(pool_full__add),
			"no pool of subnet %s has one for it instead", link->name);
	} else if (ip == 0) {
		dhcp_obstacle_of_refusal(model, sender, &result, &forecast->refusal);
	} else if (model_pool_of(model, ip) == NULL || model_host_of_ip(model, ip) != NULL ||
		   is_own_lease(model, sender.who, ip, client->now_ms)) {
		client->ip = ip;
	} else {
		forecast->pool_ip = ip;
		name_pools(forecast, sender);
	}
}

static void forecast_request(struct dhcp_forecast *forecast, struct boot_client *client)
{
	const struct model *model = forecast->model;
	struct assumed_request request;
	const bool is_on = forecast->as_if_on ||
			   model_dhcp_mode(model, forecast->link) == PXE__DHCP_MODE__DHCP_ON;

	client->ip = forecast->pool_ip = 0;
	client->ip_from = NULL;
	forecast->pools[0] = '\0';
	forecast->obstacle.code = NULL;
	client->subnet_ip = forecast->link_ip;
	if (forecast->link == NULL) {
		if (is_on)
			diag_set(&forecast->refusal, CODE(subnet_missing__link), "no subnet for %s",
				TEXT_IP(forecast->link_ip));
		return;
	}
	assume_request(forecast, client, &request);
	const struct model_client sender = model_client_of(model, forecast->link, &request.who);

	forecast->reserved_ip = model_link_reserved_ip(model, sender);
	if (is_on)
		choose_address(forecast, sender, client);
	else
		observe_address(forecast, &request.who, client);
	client->subnet_ip = client->ip != 0          ? client->ip
			    : forecast->pool_ip != 0 ? forecast->pool_ip
						     : msg_ip_get(forecast->link->network_ip);
}

/* ---- the stages of a boot */

static void forecast_stage(
	struct dhcp_forecast *forecast, struct traits_values *traits, struct boot_client *client)
{
	client->client_id = traits->client_id;
	client->user_class = traits->user_class;
	client->user_class_count = traits->user_class_count;
	forecast_request(forecast, client);
}

static bool loads_ipxe(const struct dhcp_forecast *forecast, const struct boot_client *client)
{
	struct model_levels levels;
	struct boot_choice choice;
	struct boot_decision decision;

	boot_levels_of_model(forecast->model, client, &levels);
	boot_choose(forecast->source, client, &choice);
	boot_decide(forecast->source, client, forecast->link_ip, 0, &decision);
	return forecast->refusal.code == NULL && !levels.ignore &&
	       (decision.kind == BOOT_LOADER || decision.kind == BOOT_HTTP) &&
	       (boot_choice_has_script(&choice, client->arch) || boot_is_ipxe_file(decision.file));
}

/* Groups match each request separately, so the profile for iPXE replaces the one that has loaded it. */
static void forecast_boot(struct dhcp_forecast *forecast, struct boot_client *client)
{
	const Pxe__Machine *machine =
		model_machine_seen(forecast->model, client->mac, client->mac_bytes);
	const unsigned family = ip_is6(forecast->link_ip) ? TRAITS_IP6 : 0;
	struct traits_values *ipxe = &forecast->ipxe;

	*ipxe = traits_decode(machine, family | TRAITS_IPXE);
	const bool is_rom_ipxe = ipxe->is_known && traits_find(machine, family | TRAITS_FIRMWARE) ==
							   machine->n_traits;

	forecast->first = is_rom_ipxe ? *ipxe : traits_decode(machine, family | TRAITS_FIRMWARE);
	forecast->knows_traits = forecast->first.is_known;
	if (machine != NULL && !machine->has_arch && !forecast->knows_traits)
		forecast->first = traits_decode(machine, family | TRAITS_SYSTEM);
	forecast_stage(forecast, &forecast->first, client);
	/* Only a device that has never booted from the network has the traits of a system. */
	if (is_rom_ipxe || (forecast->first.is_known && !forecast->knows_traits) ||
		!loads_ipxe(forecast, client))
		return;
	forecast->firmware = *client;
	client->firmware = &forecast->firmware;
	forecast->knows_traits = forecast->knows_traits && ipxe->is_known;
	if (!ipxe->is_known)
		ipxe->user_class[ipxe->user_class_count++] =
			dhcp_request_borrow((const uint8_t *)"iPXE", 4);
	forecast_stage(forecast, ipxe, client);
}

const char *dhcp_forecast_run(struct dhcp_forecast *forecast, struct boot_client *client)
{
	const struct model *model = forecast->model;

	find_link(forecast, client);
	if (forecast->link_ip == 0 && forecast->named_ip == IP6_ANY && model_has_ip6(model))
		return "no IPv6 subnet is known to be on the nodes' segment; add a "
		       "service address in it (pxectl cluster set service=...), or, for "
		       "a machine behind a relay, name its subnet";
	if (forecast->link_ip == 0 && forecast->named_ip == IP6_ANY)
		return "the nodes' segment has no IPv6 subnet; add one (pxectl subnet add), and a "
		       "service address in it (pxectl cluster set service=...)";
	if (forecast->as_if_on || forecast->link_ip == 0 ||
		client->user_class_count + client->client_id.len > 0)
		forecast_request(forecast, client);
	else
		forecast_boot(forecast, client);
	return NULL;
}

void dhcp_forecast_explain(const struct dhcp_forecast *forecast, Pxe__BootExplanation *explanation)
{
	const Pxe__Subnet *link = forecast->link;

	boot_explain_line(explanation, "link", forecast->link_from, "%s",
		link != NULL ? link->name : TEXT_IP(forecast->link_ip));
	if (forecast->pools[0] != '\0')
		boot_explain_line(explanation, "pool", "has a free address", "%s", forecast->pools);
	if (forecast->obstacle.code != NULL)
		boot_explain_problem(explanation, "reservation", DIAG_AS(&forecast->obstacle));
	if (forecast->refusal.code != NULL)
		boot_explain_problem(explanation, "DHCP", ADVICE_OF(&forecast->refusal),
			"the machine gets no address: %.*s", DIAG_FACT(&forecast->refusal));
	if (link != NULL && !forecast->as_if_on &&
		model_dhcp_mode(forecast->model, link) == PXE__DHCP_MODE__DHCP_OFF)
		boot_explain_line(explanation, "note", "DHCP",
			"if no other server assigns its address, run: pxectl subnet set %s %s",
			link->name, msg_subnet_is6(link) ? "--dhcpv6 stateful" : "--dhcp on");
}
