#include "node/boot/installed/network.h"

#include "proto/base/array_value.h"
#include "proto/base/strbuf.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/installed.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_interface.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define IP6_MTU_MIN 1280 /* RFC 8200 §5 */

/* ---- resolvers */

void network_resolver_add_server(struct network_resolver *resolver, ipaddr server)
{
	if (server != 0 && resolver->server_count < NETWORK_DNS_MAX &&
		!ARRAY_HAS(resolver->servers, resolver->server_count, server))
		resolver->servers[resolver->server_count++] = server;
}

static bool has_word(const char *list, const char *word, size_t bytes)
{
	for (; *list != '\0'; list += strcspn(list, " "), list += *list == ' ')
		if (strcspn(list, " ") == bytes && strncmp(list, word, bytes) == 0)
			return true;
	return false;
}

void network_resolver_add_domains(struct network_resolver *resolver, const char *domains)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
	struct strbuf list = strbuf_resume(resolver->domains, sizeof resolver->domains);

	for (const char *at = domains; *at != '\0'; at += strcspn(at, " "), at += *at == ' ') {
		const size_t bytes = strcspn(at, " ");

		if (bytes > 0 && strspn(at, allowed) == bytes &&
			list.bytes + bytes + 2 <= list.capacity && !has_word(list.text, at, bytes))
			strbuf_item(&list, " ", "%.*s", (int)bytes, at);
	}
}

static void merge_resolver(struct network_resolver *into, const struct network_resolver *from)
{
	for (size_t i = 0; i < from->server_count; i++)
		network_resolver_add_server(into, from->servers[i]);
	network_resolver_add_domains(into, from->domains);
}

/* ---- the subnets. Functions that return a bool return false after they have set the problem. */

/* A reservation that only DHCP would configure is dropped if another subnet of its family answers on
 * that link: it is for the times when the machine is connected elsewhere. */
static bool select_subnets(struct network *network)
{
	size_t count = 0;

	for (size_t i = 0; i < network->subnet_count; i++) {
		const struct network_subnet *subnet = &network->subnets[i];
		const Pxe__Subnet *record = subnet->record;
		bool is_used = true;

		for (size_t k = 0; k < count; k++) {
			const struct network_subnet *other = &network->subnets[k];

			if (other->is6 != subnet->is6 || other->record->vlan != record->vlan ||
				other->has_device || subnet->has_device)
				continue;
			if (record->vlan != 0 || msg_subnets_share_link(record, other->record))
				is_used = is_used && (subnet->method == NETWORK_STATIC ||
							     other->method == NETWORK_STATIC);
			else if (!network_has_settings(record))
				is_used = false;
			else
				return diag_fail(false, &network->problem,
					CODE(vlan_missing, record->name),
					"subnet %s is untagged, but the host's untagged link is in %s",
					record->name,
					other->record->name[0] != '\0' ? other->record->name
								       : "another network");
		}
		if (is_used)
			network->subnets[count++] = *subnet;
	}
	network->subnet_count = count;
	return true;
}

static bool check_host(struct network *network)
{
	if (network_is_bonded(network) && network->mac_count < 2)
		return diag_fail(false, &network->problem, CODE(bond_cards__host, network->host),
			"a bond needs two Ethernet MAC addresses, and the host has %zu",
			network->mac_count);
	if (network->mac_count == 0)
		return diag_fail(false, &network->problem, CODE(card_not_ethernet),
			"the card that boots has no Ethernet MAC address by which the system could "
			"select it");
	for (size_t i = 0; i < network->subnet_count; i++)
		if (network->subnets[i].method == NETWORK_STATIC && network->subnets[i].ip == 0)
			return diag_fail(false, &network->problem,
				CODE(reservation_missing, network->host),
				"subnet %s has static addressing, and the host has no reservation in "
				"it",
				network->subnets[i].record->name);
	return true;
}

/* ---- default routes */

/* An IPv6 router announces itself, and another DHCP server may name one. */
static bool may_have_router(const struct network_subnet *subnet)
{
	return subnet->gateway != 0 || subnet->is6 || subnet->method == NETWORK_FOREIGN;
}

static bool choose_declared_route(struct network *network, bool is6)
{
	for (size_t i = 0; i < network->subnet_count; i++) {
		const struct network_subnet *subnet = &network->subnets[i];

		if (subnet->is6 != is6 || !subnet->record->default_route)
			continue;
		if (network->routed[is6] != NULL)
			return diag_fail(false, &network->problem, CODE(default_route_twice),
				"subnets %s and %s both claim the default route",
				network->routed[is6]->record->name, subnet->record->name);
		if (!may_have_router(subnet))
			return diag_fail(false, &network->problem,
				CODE(gateway_missing, subnet->record->name),
				"subnet %s has the default route, but no gateway",
				subnet->record->name);
		network->routed[is6] = subnet;
	}
	return true;
}

/* The first subnet that may have a router, but preferably on the link of the other family's route. */
static void choose_usual_route(struct network *network, bool is6)
{
	const struct network_subnet *other = network->routed[!is6], *first = NULL;

	for (size_t i = 0; network->routed[is6] == NULL && i < network->subnet_count; i++) {
		const struct network_subnet *subnet = &network->subnets[i];

		if (subnet->is6 != is6 || !may_have_router(subnet) || subnet->has_device)
			continue;
		if (other == NULL || other->record->vlan == subnet->record->vlan)
			network->routed[is6] = subnet;
		first = first != NULL ? first : subnet;
	}
	if (network->routed[is6] == NULL)
		network->routed[is6] = first;
}

static bool choose_routes(struct network *network)
{
	if (!choose_declared_route(network, false) || !choose_declared_route(network, true))
		return false;
	choose_usual_route(network, false);
	choose_usual_route(network, true);
	const struct network_subnet *routed = network->routed[false];

	if (routed != NULL && routed->method == NETWORK_STATIC && routed->ip == routed->gateway)
		return diag_fail(false, &network->problem,
			CODE(address_is_gateway__static, network->host),
			"the static address %s is the host's own gateway in subnet %s",
			TEXT_IP(routed->ip), routed->record->name);
	return true;
}

/* ---- links */

/* Returns link_count if there is no such link. */
static size_t find_link(const struct network *network, const struct network_subnet *subnet)
{
	for (size_t i = 0; i < network->link_count; i++) {
		const struct network_link *link = &network->links[i];

		if (link->is_device == subnet->has_device &&
			(link->is_device ? strcmp(link->name, subnet->record->device) == 0
					 : link->vlan == subnet->record->vlan))
			return i;
	}
	return network->link_count;
}

const struct network_link *network_link_of(
	const struct network *network, const struct network_subnet *subnet)
{
	const size_t index = find_link(network, subnet);

	assert(index < network->link_count);
	return &network->links[index];
}

static void add_to_link(struct network *network, const struct network_subnet *subnet)
{
	const size_t index = find_link(network, subnet);
	struct network_link *link = &network->links[index];
	struct network_family *family = &link->family[subnet->is6];

	if (index == network->link_count) {
		network->link_count++;
		link->vlan = subnet->record->vlan;
		link->is_device = subnet->has_device;
		if (link->is_device)
			snprintf(link->name, sizeof link->name, "%s", subnet->record->device);
		else
			snprintf(link->name, sizeof link->name, "vlan%u", link->vlan);
	}
	if (subnet->mtu != 0 && (link->mtu == 0 || subnet->mtu < link->mtu))
		link->mtu = subnet->mtu;
	family->is_used = true;
	family->has_default_route |= subnet == network->routed[subnet->is6];
	if (subnet->method != NETWORK_STATIC) {
		/* Advertisements say whether a foreign IPv6 subnet has a DHCP server. */
		family->uses_dhcp |= !subnet->is6 || subnet->method == NETWORK_DHCP;
		link->accepts_adverts |= subnet->is6;
		return;
	}
	link->addresses[link->address_count++] =
		(struct network_address){subnet->ip, subnet->record->prefix_len};
	if (!link->is_device)
		merge_resolver(&link->resolver, &subnet->resolver);
	if (subnet != network->routed[subnet->is6])
		return;
	family->gateway = subnet->gateway;
	family->is_gateway_outside =
		subnet->gateway != 0 && !msg_subnet_has(subnet->record, subnet->gateway);
	link->accepts_adverts |= subnet->is6;
}

/* A VLAN inherits the MTU of its device and cannot exceed it. So if one link has an MTU, all get one,
 * and the device gets the largest. */
static bool set_mtus(struct network *network)
{
	bool has_mtu = false;

	for (size_t i = 0; i < network->link_count; i++)
		has_mtu |= network->links[i].mtu != 0 && !network->links[i].is_device;
	for (size_t i = 0; has_mtu && i < network->link_count; i++) {
		struct network_link *link = &network->links[i];

		if (link->is_device)
			continue;
		if (link->mtu == 0)
			link->mtu = NETWORK_USUAL_MTU;
		if (link->mtu > network->links[0].mtu)
			network->links[0].mtu = link->mtu;
	}
	for (size_t i = 0; has_mtu && i < network->subnet_count; i++) {
		const struct network_subnet *subnet = &network->subnets[i];
		const uint32_t mtu = network_link_of(network, subnet)->mtu;

		if (subnet->is6 && mtu != 0 && mtu < IP6_MTU_MIN)
			return diag_fail(false, &network->problem, CODE(mtu_too_small),
				"the link of subnet %s has an MTU of %u, and IPv6 needs %d",
				subnet->record->name, mtu, IP6_MTU_MIN);
	}
	return true;
}

static void make_links(struct network *network)
{
	struct network_link *device = &network->links[network->link_count++];

	if (network_is_bonded(network))
		snprintf(device->name, sizeof device->name, NETWORK_BOND);
	for (size_t i = 0; i < network->subnet_count; i++)
		add_to_link(network, &network->subnets[i]);
	/* Where the cluster knows nothing about IPv6, the system configures it as it does by default. */
	for (size_t i = 0; network->routed[true] == NULL && i < network->link_count; i++)
		network->links[i].accepts_adverts =
			!network_link_is_bare(&network->links[i]) && !network->links[i].is_device;
}

void network_derive(struct network *network)
{
	assert(network->subnet_count > 0 && network->link_count == 0);
	if (!select_subnets(network) || !check_host(network) || !choose_routes(network))
		return;
	make_links(network);
	if (!set_mtus(network))
		return;
	if (network->routed[false] != NULL)
		merge_resolver(&network->resolver, &network->routed[false]->resolver);
	for (size_t i = 0; i < network->subnet_count; i++)
		merge_resolver(&network->resolver, &network->subnets[i].resolver);
}

size_t network_expected_addresses(
	const struct network *network, struct network_address ret_addresses[NETWORK_SUBNETS_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < network->subnet_count; i++) {
		const struct network_subnet *subnet = &network->subnets[i];

		if (subnet->ip != 0 && subnet->method != NETWORK_FOREIGN)
			ret_addresses[count++] =
				(struct network_address){subnet->ip, subnet->record->prefix_len};
	}
	return count;
}
