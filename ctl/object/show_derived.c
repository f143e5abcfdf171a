#include "ctl/object/show_derived.h"

#include "ctl/cli/show.h"
#include "ctl/object/objects.h"
#include "proto/base/text.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_interface.h"
#include "proto/rule/machine/derived_ip.h"

#define HTYPE_ETHERNET 1
#define MAC_BYTES      6

static bool lacks_pool(struct ctl *ctl, const Pxe__Subnet *subnet)
{
	const Pxe__ObjectList *list;

	if (client_try_objects(ctl, KIND(POOL), "", &list) != CTL_OK)
		return false;
	for (size_t i = 0; i < list->n_pools; i++)
		if (strcmp(list->pools[i]->subnet, subnet->name) == 0)
			return false;
	return true;
}

void show_derived_of_subnet(struct ctl *ctl, const Pxe__Subnet *subnet)
{
	if (msg_subnet_leases_ip6(subnet) && lacks_pool(ctl, subnet))
		show_pair(ctl, "addresses",
			subnet->prefix_len == DERIVED_IP_PREFIX
				? "derived for each machine (no pool)"
				: "reservations only (no pool, and not a /64)");
}

static bool has_reservation(const Pxe__Host *host, const Pxe__Subnet *subnet)
{
	ipaddr ip;

	for (size_t i = 0; (ip = msg_host_ip(host, i)) != 0; i++)
		if (msg_subnet_has(subnet, ip))
			return true;
	return false;
}

/* Does a reservation place the host on another link? Links are known only by their shared network. */
static bool is_elsewhere(
	const Pxe__ObjectList *list, const Pxe__Host *host, const Pxe__Subnet *subnet)
{
	bool is_placed = false;

	for (size_t i = 0; i < list->n_subnets; i++) {
		const Pxe__Subnet *other = list->subnets[i];
		if (!has_reservation(host, other))
			continue;
		if (msg_subnets_share_link(other, subnet))
			return false;
		is_placed = is_placed || msg_subnet_is6(other) ||
			    strcmp(other->interface, subnet->interface) != 0 ||
			    (other->shared_network[0] != '\0' && subnet->shared_network[0] != '\0');
	}
	return is_placed;
}

/* The first one that is neither in quarantine nor another machine's; 0: none. */
static ipaddr derive(struct ctl *ctl, const Pxe__Subnet *subnet, const uint8_t mac[MAC_BYTES])
{
	uint8_t client[1 + MAC_BYTES] = {HTYPE_ETHERNET};

	memcpy(client + 1, mac, MAC_BYTES);
	for (unsigned number = 0; number < DERIVED_IP_NUMBERS; number++) {
		ipaddr ip =
			derived_ip(msg_ip_get(subnet->network_ip), client, sizeof client, number);
		const Pxe__ObjectList *list;
		if (ip == 0)
			continue;
		if (client_try_objects(ctl, KIND(LEASE), TEXT_IP(ip), &list) != CTL_OK ||
			list->n_leases == 0)
			return ip;
		const Pxe__Lease *lease = list->leases[0];
		if (lease->state != PXE__LEASE_STATE__LEASE_DECLINED &&
			lease->mac.len == MAC_BYTES && memcmp(lease->mac.data, mac, MAC_BYTES) == 0)
			return ip;
	}
	return 0;
}

void show_derived_of_host(struct ctl *ctl, const Pxe__Host *host)
{
	const Pxe__ObjectList *list;
	char line[SHOW_BYTES];

	if (client_try_objects(ctl, KIND(SUBNET), "", &list) != CTL_OK)
		return;
	for (size_t i = 0; i < list->n_subnets; i++) {
		const Pxe__Subnet *subnet = list->subnets[i];
		if (!msg_subnet_leases_ip6(subnet) || msg_subnet_needs_no_node(subnet) ||
			subnet->prefix_len != DERIVED_IP_PREFIX ||
			subnet->identify != PXE__SUBNET_IDENTIFY__SUBNET_IDENTIFY_MAC ||
			has_reservation(host, subnet) || is_elsewhere(list, host, subnet) ||
			!lacks_pool(ctl, subnet))
			continue;
		for (size_t j = 0; j < host->n_mac; j++) {
			ipaddr ip = host->mac[j].len == MAC_BYTES
					    ? derive(ctl, subnet, host->mac[j].data)
					    : 0;
			snprintf(line, sizeof line, "%s (subnet %.63s)", TEXT_IP(ip), subnet->name);
			show_pair(ctl, "derived ip", ip != 0 ? line : "");
		}
	}
}
