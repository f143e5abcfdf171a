/* Warnings about the addresses of subnets, hosts and the cluster. */
#include "proto/rule/warning/warning_impl.h"

#include "proto/base/array.h"
#include "proto/base/text.h"
#include "proto/diag/codes/address.h"
#include "proto/diag/codes/installed.h"
#include "proto/diag/codes/network.h"
#include "proto/msg/msg_address.h"
#include "proto/msg/msg_host.h"
#include "proto/msg/msg_interface.h"
#include "proto/rule/machine/derived_ip.h"

#include <string.h>

/* NULL: the address is in no subnet. */
static const Pxe__Subnet *subnet_of(const Pxe__ObjectList *list, ipaddr ip)
{
	for (size_t i = 0; list != NULL && i < list->n_subnets; i++)
		if (msg_subnet_has(list->subnets[i], ip))
			return list->subnets[i];
	return NULL;
}

static ipaddr gateway_at(const Pxe__Subnet *subnet, size_t index)
{
	return msg_ip_get(index == 0 ? subnet->gateway_ip : subnet->more_gateway_ip[index - 1]);
}

static bool pool_has(const Pxe__Pool *pool, ipaddr ip)
{
	return msg_ip_get(pool->first_ip) <= ip && ip <= msg_ip_get(pool->last_ip) &&
	       !msg_pool_excludes(pool, ip);
}

/* ---- subnets and pools */

/* A pool skips only the gateways of its own subnet. */
static void check_leased_gateways(const struct warning_check *check, const char *field,
	const Pxe__Subnet *subnet, const Pxe__Pool *pool)
{
	for (size_t i = 0; i <= subnet->n_more_gateway_ip; i++) {
		const ipaddr ip = gateway_at(subnet, i);

		if (ip != 0 && !msg_subnet_has(subnet, ip) && pool_has(pool, ip))
			warning_add(check, WARNING_ADDRESS_IS_GATEWAY, field, 0,
				CODE(address_is_gateway__pool),
				"pool %s may lease %s, which is a gateway of subnet %s", pool->name,
				TEXT_IP(ip), subnet->name);
	}
}

void warning_check_pool(const struct warning_check *check, const Pxe__Pool *pool)
{
	const Pxe__ObjectList *list = warning_list(check, KIND(SUBNET));

	for (size_t i = 0; list != NULL && i < list->n_subnets; i++)
		check_leased_gateways(check, "first_ip", list->subnets[i], pool);
}

static bool lacks_pool(const struct warning_check *check, const Pxe__Subnet *subnet)
{
	const Pxe__ObjectList *list = warning_list(check, KIND(POOL));

	return list != NULL &&
	       ARRAY_FIND_POINTER(list->pools, list->n_pools, subnet, subnet->name) == NULL;
}

static bool lacks_service6(const struct warning_check *check)
{
	const Pxe__ObjectList *list = warning_list(check, KIND(SETTINGS));

	if (list == NULL || msg_service_ip(list->settings, true) != 0)
		return false;
	list = warning_list(check, KIND(MEMBER));
	for (size_t i = 0; list != NULL && i < list->n_members; i++)
		if (msg_member_ip(list->members[i], true) != 0)
			return false;
	return list != NULL;
}

void warning_check_subnet(const struct warning_check *check, const Pxe__Subnet *subnet)
{
	const bool is_new = check->before == NULL;
	const Pxe__ObjectList *pools = NULL;

	for (size_t i = 0; i <= subnet->n_more_gateway_ip; i++) {
		const ipaddr ip = gateway_at(subnet, i);

		if (ip == 0 || msg_subnet_has(subnet, ip))
			continue;
		pools = warning_list(check, KIND(POOL));
		warning_add(check, WARNING_GATEWAY_OUTSIDE,
			i == 0 ? "gateway_ip" : "more_gateway_ip", i == 0 ? 0 : i - 1,
			CODE(gateway_outside),
			"gateway %s is outside %s: it must be on the same link, and some clients "
			"ignore it",
			TEXT_IP(ip), TEXT_CIDR(msg_ip_get(subnet->network_ip), subnet->prefix_len));
	}
	for (size_t i = 0; pools != NULL && i < pools->n_pools; i++)
		check_leased_gateways(check, "gateway_ip", subnet, pools->pools[i]);
	if (msg_subnet_needs_no_node(subnet))
		return;
	if ((is_new || check->is_review) && msg_subnet_leases_ip6(subnet) &&
		subnet->prefix_len != DERIVED_IP_PREFIX && lacks_pool(check, subnet))
		warning_add(check, WARNING_POOL_MISSING, "network_ip", 0, CODE_ONLY(pool_missing),
			"subnet %.63s has no pool, and only a /%d has derived addresses: machines "
			"without a reservation get no address until you add a pool",
			subnet->name, DERIVED_IP_PREFIX);
	if (is_new && msg_subnet_is6(subnet) && lacks_service6(check))
		warning_add(check, WARNING_IP6_SERVICE_MISSING, "network_ip", 0,
			CODE(ip6_service_missing), "the cluster has no IPv6 service address");
}

/* ---- hosts. An `index` counts all reservations, as in msg_host_ip(). */

#define HOST_IP_FIELD(index) (index) == 0 ? "ip" : "more_ip", (index) == 0 ? 0 : (index)-1

static bool check_gateways(const struct warning_check *check, ipaddr ip, size_t index)
{
	const Pxe__ObjectList *list = warning_list(check, KIND(SUBNET));

	for (size_t i = 0; list != NULL && i < list->n_subnets; i++)
		if (msg_subnet_has_gateway(list->subnets[i], ip)) {
			warning_add(check, WARNING_ADDRESS_IS_GATEWAY, HOST_IP_FIELD(index),
				CODE(address_is_gateway), "address %s is a gateway of subnet %s",
				TEXT_IP(ip), list->subnets[i]->name);
			return true;
		}
	return false;
}

static void check_pools(const struct warning_check *check, ipaddr ip, size_t index)
{
	const Pxe__ObjectList *list = warning_list(check, KIND(POOL));

	for (size_t i = 0; list != NULL && i < list->n_pools; i++) {
		const Pxe__Pool *pool = list->pools[i];

		if (pool_has(pool, ip))
			warning_add(check, WARNING_ADDRESS_IN_POOL, HOST_IP_FIELD(index),
				CODE(address_in_pool),
				"address %s lies in pool %s: it works, but the pool loses that address",
				TEXT_IP(ip), pool->name);
	}
}

bool warning_lease_of(const Pxe__Lease *lease, uint64_t now_ms, struct warning_lease *ret_lease)
{
	if (lease->state != PXE__LEASE_STATE__LEASE_BOUND &&
		lease->state != PXE__LEASE_STATE__LEASE_GRACE)
		return false;
	*ret_lease = (struct warning_lease){
		.left_ms = lease->promised_ms > now_ms ? lease->promised_ms - now_ms : 0};
	if (lease->mac.len > 0 && lease->mac.len <= sizeof ret_lease->mac) {
		ret_lease->mac_bytes = lease->mac.len;
		memcpy(ret_lease->mac, lease->mac.data, lease->mac.len);
	}
	return true;
}

static void check_same_link(const struct warning_check *check, const Pxe__Host *host, size_t index)
{
	const ipaddr ip = msg_host_ip(host, index);

	for (size_t i = 0; i < index; i++) {
		const ipaddr other_ip = msg_host_ip(host, i);

		if (!ip_same_family(ip, other_ip))
			continue;
		const Pxe__ObjectList *list = warning_list(check, KIND(SUBNET));
		const Pxe__Subnet *subnet = subnet_of(list, ip), *other = subnet_of(list, other_ip);

		if (subnet != NULL && other != NULL && subnet != other &&
			msg_subnets_share_link(subnet, other))
			warning_add(check, WARNING_ADDRESS_SAME_LINK, HOST_IP_FIELD(index),
				CODE(address_same_link),
				"%s and %s are in the shared network %s, where DHCP gives a machine only one "
				"of them",
				TEXT_IP(other_ip), TEXT_IP(ip), subnet->shared_network);
	}
}

static void check_reservation(
	const struct warning_check *check, const Pxe__Host *host, size_t index)
{
	const ipaddr ip = msg_host_ip(host, index);
	const bool is_new =
		check->before == NULL || !msg_host_has_ip((const void *)check->before, ip);
	struct warning_lease lease;
	const bool is_leased = check->lease != NULL && check->lease(check->ctx, ip, &lease);

	/* It is usual to reserve the address that a machine already has from a pool. */
	if (!check_gateways(check, ip, index) && (check->is_review || (is_new && !is_leased)))
		check_pools(check, ip, index);
	if (is_leased &&
		!msg_host_has_mac(host, &(ProtobufCBinaryData){lease.mac_bytes, lease.mac}))
		warning_add(check, WARNING_ADDRESS_LEASED, HOST_IP_FIELD(index),
			CODE(address_leased__release, TEXT_IP(ip)),
			"%s is still leased to %s; %s gets it when that lease ends, %s%s at the latest",
			TEXT_IP(ip), TEXT_HWADDR(lease.mac, lease.mac_bytes), host->name,
			lease.left_ms >= 1000 ? "in " : "now",
			lease.left_ms >= 1000 ? TEXT_DURATION_SHORT(lease.left_ms) : "");
}

void warning_check_static(const struct warning_check *check, const Pxe__Host *host,
	const Pxe__Subnet *subnet, ipaddr ip)
{
	if (subnet != NULL &&
		subnet->addressing == PXE__SUBNET_ADDRESSING__SUBNET_ADDRESSING_STATIC)
		warning_add(check, WARNING_ADDRESS_STATIC, "", 0, CODE(address_static),
			"%s is no longer reserved for %s, but a system that was installed with this "
			"static address keeps using it",
			TEXT_IP(ip), host->name);
}

/* Of the host's groups, only those that it names are known here. If they disagree, it counts as no. */
static bool is_bonded(const struct warning_check *check, const Pxe__Host *host)
{
	bool is_set = false;

	if (host->bond != PXE__BOND__BOND_UNSET || host->n_groups == 0)
		return host->bond != PXE__BOND__BOND_UNSET && host->bond != PXE__BOND__BOND_OFF;
	const Pxe__ObjectList *list = warning_list(check, KIND(GROUP));

	for (size_t i = 0; list != NULL && i < list->n_groups; i++) {
		const Pxe__Group *group = list->groups[i];

		if (group->bond == PXE__BOND__BOND_UNSET ||
			!msg_host_names_group(host, group->name))
			continue;
		if (group->bond == PXE__BOND__BOND_OFF)
			return false;
		is_set = true;
	}
	return is_set;
}

void warning_check_host(const struct warning_check *check, const Pxe__Host *host)
{
	const Pxe__Host *before = (const void *)check->before;

	for (size_t i = 0; msg_host_ip(host, i) != 0; i++) {
		check_reservation(check, host, i);
		check_same_link(check, host, i);
	}
	if (host->n_mac < 2 && is_bonded(check, host))
		warning_add(check, WARNING_BOND_CARDS, "", 0, CODE(bond_cards),
			"host %s cannot be installed, because its bond needs two MAC addresses",
			host->name);
	for (size_t is6 = 0; is6 < 2 && before != NULL && host->ip.len > 0; is6++) {
		const ipaddr old_ip = msg_host_family_ip(before, is6);

		if (old_ip != 0 && msg_host_family_ip(host, is6) == 0)
			warning_add(check, WARNING_ADDRESS_DROPPED, "ip", 0, CODE(address_dropped),
				"%s is no longer reserved for %s, because --ip replaces the addresses of "
				"both families",
				TEXT_IP(old_ip), host->name);
	}
}

/* ---- the cluster */

static void check_service(const struct warning_check *check, ipaddr ip, size_t index)
{
	const Pxe__ObjectList *list = warning_list(check, KIND(SUBNET));
	bool has_ip6 = false;

	if (list == NULL || list->n_subnets == 0 || subnet_of(list, ip) != NULL)
		return;
	for (size_t i = 0; i < list->n_subnets; i++)
		has_ip6 = has_ip6 || msg_subnet_is6(list->subnets[i]);
	if (ip_is6(ip) && !has_ip6)
		warning_add(check, WARNING_SERVICE_OUTSIDE, "service_ip", index,
			CODE(service_outside__ip6),
			"there is no IPv6 subnet yet, so no machine is sent to %s", TEXT_IP(ip));
	else
		warning_add(check, WARNING_SERVICE_OUTSIDE, "service_ip", index,
			CODE(service_outside),
			"service address %s is in no subnet: machines reach it only if their router has "
			"a route to it",
			TEXT_IP(ip));
}

static void check_server_ip(const struct warning_check *check, ipaddr ip)
{
	const Pxe__ObjectList *list = warning_list(check, KIND(MEMBER));

	for (size_t i = 0; list != NULL && i < list->n_members; i++)
		if (msg_ip_get(list->members[i]->serve_ip) == ip)
			return;
	if (list != NULL)
		warning_add(check, WARNING_SERVER_ID, "server_ip", 0, CODE(server_id),
			"no node has the address %s: machines that renew by unicast get no reply, and "
			"renew later by broadcast",
			TEXT_IP(ip));
}

static void check_identifier(const struct warning_check *check, const Pxe__Settings *before,
	const Pxe__Settings *settings)
{
	const Pxe__ObjectList *subnets = before->n_service_ip + settings->n_service_ip > 0
						 ? warning_list(check, KIND(SUBNET))
						 : NULL;
	const ipaddr old_ip = msg_ip_get(msg_server_identifier(before, subnets));
	const ipaddr ip = msg_ip_get(msg_server_identifier(settings, subnets));

	if (old_ip != ip && old_ip != 0 && ip != 0)
		warning_add(check, WARNING_SERVER_ID, "service_ip", 0, CODE(server_id),
			"the DHCP server identifier is now %s instead of %s. Machines keep their "
			"addresses: if %s no longer responds, they renew by broadcast before their lease ends",
			TEXT_IP(ip), TEXT_IP(old_ip), TEXT_IP(old_ip));
}

void warning_check_settings(const struct warning_check *check, const Pxe__Settings *settings)
{
	const Pxe__Settings *before = (const void *)check->before;
	const ipaddr server_ip = msg_ip_get(settings->server_ip);

	for (size_t i = 0; i < settings->n_service_ip; i++) {
		const ipaddr ip = msg_ip_get(settings->service_ip[i]);

		if (check->is_review || !msg_is_service_ip(before, ip))
			check_service(check, ip, i);
	}
	if (before == NULL)
		return;
	if (settings->service_mac == PXE__TOGGLE__TOGGLE_YES &&
		before->service_mac != PXE__TOGGLE__TOGGLE_YES)
		warning_add(check, WARNING_CLUSTER, "service_mac", 0, CODE(service_mac_moves),
			"port security must be off on the nodes' switch ports: whatever its limit, it shuts "
			"down a port to which a MAC address moves");
	for (size_t is6 = 0; is6 < 2 && settings->n_service_ip > 0; is6++)
		if (msg_service_ip(before, is6) != 0 && msg_service_ip(settings, is6) == 0 &&
			msg_service_ip(before, !is6) == 0)
			warning_add(check, WARNING_ADDRESS_DROPPED, "service_ip", 0,
				CODE(address_dropped__service,
					TEXT_IP(msg_service_ip(before, is6))),
				"no %s service address is left, because service= replaces the addresses of both "
				"families",
				is6 ? "IPv6" : "IPv4");
	if (server_ip != msg_ip_get(before->server_ip) && msg_service_ip(settings, false) == 0)
		check_server_ip(check, server_ip);
	else
		check_identifier(check, before, settings);
}
