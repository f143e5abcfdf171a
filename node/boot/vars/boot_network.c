#include "node/boot/vars/boot_network.h"

#include "node/boot/installed/network_files.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "proto/base/strbuf.h"
#include "proto/base/word.h"
#include "proto/msg/msg_address.h"
#include "proto/rule/field/field.h"
#include "proto/wire/dhcp/dhcp4.h"
#include "proto/wire/dhcp/dhcp6.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ETHERNET_MAC_BYTES 6

static const Pxe__Subnet *subnet_of(const struct boot_source *source, ipaddr ip)
{
	return ip != 0 && source->subnet_of != NULL ? source->subnet_of(source->ctx, ip) : NULL;
}

static ipaddr reservation_at(const Pxe__Host *host, size_t index)
{
	return host != NULL ? msg_host_ip(host, index) : 0;
}

ipaddr boot_network_untagged_ip(const struct boot_source *source, const Pxe__Host *host)
{
	ipaddr ip;

	for (size_t i = 0; (ip = reservation_at(host, i)) != 0; i++) {
		const Pxe__Subnet *subnet = subnet_of(source, ip);

		if (subnet != NULL && !msg_subnet_is_of_system(subnet) && !ip_is6(ip))
			break;
	}
	return ip;
}

/* In a shared network, the machine's address may be in another subnet than its link's. */
static const Pxe__Subnet *boot_subnet(const struct boot_vars *vars)
{
	const Pxe__Subnet *subnet = subnet_of(vars->source, vars->client->ip);

	return subnet != NULL ? subnet : vars->choice->subnet;
}

bool boot_network_is_wanted(const struct boot_vars *vars)
{
	const struct model_level *level = model_bond_of_levels(&vars->levels);
	bool is_wanted = (level != NULL && level->bond != PXE__BOND__BOND_OFF) ||
			 network_has_settings(boot_subnet(vars));
	ipaddr ip;

	for (size_t i = 0; !is_wanted && (ip = reservation_at(vars->choice->host, i)) != 0; i++)
		is_wanted = network_has_settings(subnet_of(vars->source, ip));
	const char *own =
		model_var_of_levels(&vars->levels, vars->choice->profile, BOOT_NETWORK_OWN, &level);

	return is_wanted && (!boot_is_set(own) || word_is_no(own));
}

/* ---- the values of a subnet. Options of any scope count, as they do in a DHCP reply. */

static void fill_servers(const Pxe__Settings *settings, const struct model_levels *levels,
	struct network_subnet *subnet)
{
	const Pxe__Subnet *record = subnet->record;
	const size_t bytes = subnet->is6 ? IP_BYTES_MAX : 4;
	const Pxe__Option *option = boot_levels_option(levels, subnet->is6,
		subnet->is6 ? DHCP6_DNS_SERVERS : DHCP4_DNS_SERVERS, record->n_dns_ip > 0);
	const bool is_inherited = record->n_dns_ip == 0 && settings != NULL;
	const ProtobufCBinaryData *ips = is_inherited ? settings->dns_ip : record->dns_ip;
	const size_t count = is_inherited ? settings->n_dns_ip : record->n_dns_ip;

	for (size_t i = 0; option != NULL && i + bytes <= option->data.len; i += bytes)
		network_resolver_add_server(
			&subnet->resolver, ip_read(option->data.data + i, bytes));
	for (size_t i = 0; option == NULL && i < count; i++)
		if (ips[i].len == bytes)
			network_resolver_add_server(&subnet->resolver, msg_ip_get(ips[i]));
}

static void fill_options(const Pxe__Settings *settings, const struct model_levels *levels,
	struct network_subnet *subnet)
{
	const Pxe__Subnet *record = subnet->record;
	char domain[NETWORK_DOMAINS_BYTES];
	const Pxe__Option *option;

	subnet->gateway = msg_ip_get(record->gateway_ip);
	subnet->mtu = record->mtu;
	snprintf(domain, sizeof domain, "%s",
		record->domain[0] == '\0' && settings != NULL ? settings->domain : record->domain);
	if (!subnet->is6) {
		option = boot_levels_option(levels, false, DHCP4_ROUTERS, subnet->gateway != 0);
		if (option != NULL && option->data.len >= 4)
			subnet->gateway = ip_read(option->data.data, 4);
		option = boot_levels_option(levels, false, DHCP4_INTERFACE_MTU, subnet->mtu != 0);
		if (option != NULL && option->data.len == 2)
			subnet->mtu = (uint32_t)option->data.data[0] << 8 | option->data.data[1];
		option = boot_levels_option(
			levels, false, DHCP4_DOMAIN_NAME, record->domain[0] != '\0');
		if (option != NULL && option->data.len > 0)
			snprintf(domain, sizeof domain, "%.*s", (int)option->data.len,
				(const char *)option->data.data);
	}
	network_resolver_add_domains(&subnet->resolver, domain);
	fill_servers(settings, levels, subnet);
}

static enum network_method method_of(const Pxe__Settings *settings, const Pxe__Subnet *subnet)
{
	if (subnet->addressing == PXE__SUBNET_ADDRESSING__SUBNET_ADDRESSING_STATIC)
		return NETWORK_STATIC;
	if (msg_subnet_is6(subnet))
		return msg_subnet_leases_ip6(subnet) ? NETWORK_DHCP : NETWORK_FOREIGN;
	if (subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_AS_CLUSTER)
		return subnet->dhcp == PXE__SUBNET_DHCP__SUBNET_DHCP_ON ? NETWORK_DHCP
									: NETWORK_FOREIGN;
	return settings != NULL && settings->dhcp == PXE__DHCP_MODE__DHCP_ON ? NETWORK_DHCP
									     : NETWORK_FOREIGN;
}

/* `record` may be NULL, or in the network already. */
static void add_subnet(
	const struct boot_vars *vars, const Pxe__Subnet *record, struct network *network)
{
	const struct boot_choice *choice = vars->choice;
	struct boot_client there = *vars->client;

	if (record == NULL || network->subnet_count == NETWORK_SUBNETS_MAX ||
		ARRAY_FIND_BY(network->subnets, network->subnet_count, record, record) != NULL)
		return;
	struct network_subnet *subnet = &network->subnets[network->subnet_count++];
	struct model_levels room;

	subnet->record = record;
	subnet->is6 = msg_subnet_is6(record);
	subnet->has_device = record->device[0] != '\0' && subnet != network->subnets;
	subnet->method = subnet->has_device ? NETWORK_STATIC : method_of(choice->settings, record);
	for (size_t i = 0; reservation_at(choice->host, i) != 0; i++)
		if (msg_subnet_has(record, reservation_at(choice->host, i)))
			subnet->ip = reservation_at(choice->host, i);
	there.levels = NULL;
	there.ip = subnet->ip;
	there.subnet_ip = msg_ip_get(record->network_ip);
	fill_options(choice->settings, boot_levels(vars->source, &there, &room), subnet);
}

/* A host that has an untagged reservation keeps that link first, whichever of its addresses it uses. */
static void add_subnets(const struct boot_vars *vars, struct network *network)
{
	static const Pxe__Subnet undeclared = PXE__SUBNET__INIT;
	const Pxe__Host *host = vars->choice->host;
	const struct boot_source *source = vars->source;
	const Pxe__Subnet *booted = boot_subnet(vars);

	if (booted == NULL)
		network->subnets[network->subnet_count++] =
			(struct network_subnet){.record = &undeclared,
				.is6 = boot_client_is6(vars->client),
				.method = NETWORK_FOREIGN};
	else if (msg_subnet_is_of_system(booted))
		add_subnet(
			vars, subnet_of(source, boot_network_untagged_ip(source, host)), network);
	add_subnet(vars, booted, network);
	for (size_t i = 0; reservation_at(host, i) != 0; i++)
		add_subnet(vars, subnet_of(source, reservation_at(host, i)), network);
	/* A machine that boots by IPv6 keeps its IPv4 lease. */
	if (boot_client_is6(vars->client) && boot_network_untagged_ip(source, host) == 0)
		add_subnet(vars, subnet_of(source, vars->client->other_ip), network);
}

static void add_mac(const uint8_t *mac, size_t bytes, struct network *network)
{
	if (bytes == ETHERNET_MAC_BYTES && network->mac_count < RULE_MACS_MAX)
		text_mac_format(mac, network->macs[network->mac_count++]);
}

struct network *boot_network_new(const struct boot_vars *vars)
{
	const struct model_level *level = model_bond_of_levels(&vars->levels);
	const Pxe__Host *host = vars->choice->host;
	struct network *network = mem_calloc(1, sizeof *network);

	network->host = host != NULL ? host->name : "HOST";
	network->bond = level != NULL ? level->bond : PXE__BOND__BOND_OFF;
	if (!network_is_bonded(network))
		add_mac(vars->client->mac, vars->client->mac_bytes, network);
	for (size_t i = 0; network_is_bonded(network) && host != NULL && i < host->n_mac; i++)
		add_mac(host->mac[i].data, host->mac[i].len, network);
	add_subnets(vars, network);
	network_derive(network);
	return network;
}

bool boot_network_add_devices(
	const struct boot_vars *vars, struct system_files *files, struct diag *ret_problem)
{
	static const Pxe__Subnet untouched = PXE__SUBNET__INIT;
	struct network *network = mem_calloc(1, sizeof *network);
	ipaddr ip;

	network->host = vars->name;
	network->mac_count = network->subnet_count = 1;
	network->subnets[0] =
		(struct network_subnet){.record = &untouched, .method = NETWORK_FOREIGN};
	for (size_t i = 0; (ip = reservation_at(vars->choice->host, i)) != 0; i++) {
		const Pxe__Subnet *subnet = subnet_of(vars->source, ip);

		if (subnet != NULL && subnet->device[0] != '\0' && subnet != boot_subnet(vars))
			add_subnet(vars, subnet, network);
	}
	network_derive(network);
	const bool is_possible = network->problem.text[0] == '\0' ||
				 diag_fail(false, ret_problem, DIAG_AS(&network->problem));

	for (size_t i = 1; is_possible && i < network->link_count; i++) {
		network_keyfiles_add_link(network, &network->links[i], files);
		network_networkd_add_link(network, &network->links[i], files);
	}
	free(network);
	return is_possible;
}

/* ---- pxectl boot explain */

static void explain_bond(const struct boot_vars *vars, const struct network *network,
	Pxe__BootExplanation *explanation)
{
	const struct model_level *level = model_bond_of_levels(&vars->levels);
	char from[BOOT_VARS_FROM_BYTES], word[FIELD_WORD_BYTES], text[512];
	struct strbuf macs = strbuf_over(text, sizeof text);

	if (!network_is_bonded(network))
		return;
	for (size_t i = 0; i < network->mac_count; i++)
		strbuf_item(&macs, ", ", "%s", network->macs[i]);
	if (network->links[0].mtu != 0)
		strbuf_printf(&macs, ", MTU %u", network->links[0].mtu);
	snprintf(from, sizeof from, "%.16s %.63s", level->kind, level->name);
	boot_explain_line(explanation, "bond", from, NETWORK_BOND ": %s over %s",
		field_word(field_by_json(OF(HOST), "bond"), (int)network->bond, word), text);
}

static void explain_subnet(const struct network *network, const struct network_subnet *subnet,
	Pxe__BootExplanation *explanation)
{
	static const char *const methods[] = {[NETWORK_STATIC] = "static",
		[NETWORK_DHCP] = "by DHCP",
		[NETWORK_FOREIGN] = "not from the cluster"};
	const struct network_link *link = network_link_of(network, subnet);
	char from[BOOT_VARS_FROM_BYTES] = "", text[512];
	struct strbuf out = strbuf_over(text, sizeof text);

	strbuf_printf(&out, "%s: %s %s", link->name[0] != '\0' ? link->name : network->macs[0],
		subnet->ip != 0 && subnet->method != NETWORK_FOREIGN
			? TEXT_CIDR(subnet->ip, subnet->record->prefix_len)
			: "an address",
		methods[subnet->method]);
	if (link->mtu != 0)
		strbuf_printf(&out, ", MTU %u", link->mtu);
	if (subnet == network->routed[subnet->is6])
		strbuf_printf(&out, ", default route%s%s", subnet->gateway != 0 ? " via " : "",
			subnet->gateway != 0 ? TEXT_IP(subnet->gateway) : "");
	for (size_t i = 0; i < subnet->resolver.server_count; i++)
		strbuf_printf(
			&out, "%s %s", i == 0 ? ", DNS" : "", TEXT_IP(subnet->resolver.servers[i]));
	if (subnet->record->name[0] != '\0')
		snprintf(from, sizeof from, "subnet %.63s", subnet->record->name);
	boot_explain_line(explanation, "network", from, "%s", text);
	if (link == network->links &&
		link->mtu > (subnet->mtu != 0 ? subnet->mtu : NETWORK_USUAL_MTU))
		boot_explain_line(explanation, "note", from,
			"the untagged link has the MTU of its largest VLAN, so other hosts there may "
			"drop its large UDP packets");
}

void boot_network_explain(const struct boot_vars *vars, Pxe__BootExplanation *explanation)
{
	if (!boot_network_is_wanted(vars))
		return;
	struct network *network = boot_network_new(vars);

	if (network->problem.text[0] != '\0') {
		boot_explain_line(
			explanation, "network", "", "not possible: %s", network->problem.text);
	} else {
		explain_bond(vars, network, explanation);
		for (size_t i = 0; i < network->subnet_count; i++)
			explain_subnet(network, &network->subnets[i], explanation);
		if (network->routed[false] == NULL && network->routed[true] == NULL)
			boot_explain_line(explanation, "note", "",
				"the system gets no default route, because none of its subnets has a gateway");
	}
	free(network);
}
