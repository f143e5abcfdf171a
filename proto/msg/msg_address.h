/* proto/msg/msg_address.h: queries on the addresses of hosts, subnets and pools. Pure. */
#ifndef PROTO_MSG_MSG_ADDRESS_H
#define PROTO_MSG_MSG_ADDRESS_H

#include "proto/msg/msg_settings.h"

#include <string.h>

static inline bool msg_host_has_mac(const Pxe__Host *host, const ProtobufCBinaryData *mac)
{
	for (size_t i = 0; i < host->n_mac; i++)
		if (host->mac[i].len == mac->len &&
			memcmp(host->mac[i].data, mac->data, mac->len) == 0)
			return true;
	return false;
}

/* The reserved addresses of a host in turn; 0 after the last. */
static inline ipaddr msg_host_ip(const Pxe__Host *host, size_t index)
{
	return index > host->n_more_ip
		       ? 0
		       : msg_ip_get(index == 0 ? host->ip : host->more_ip[index - 1]);
}

static inline bool msg_host_has_ip(const Pxe__Host *host, ipaddr ip)
{
	for (size_t i = 0; msg_host_ip(host, i) != 0; i++)
		if (msg_host_ip(host, i) == ip)
			return true;
	return false;
}

/* Its first reservation of a family; 0: none. */
static inline ipaddr msg_host_family_ip(const Pxe__Host *host, bool is6)
{
	ipaddr ip;

	for (size_t i = 0; (ip = msg_host_ip(host, i)) != 0; i++)
		if (ip_is6(ip) == is6)
			break;
	return ip;
}

static inline bool msg_subnet_has(const Pxe__Subnet *subnet, ipaddr ip)
{
	return ip != 0 && ip_in(ip, msg_ip_get(subnet->network_ip), subnet->prefix_len);
}

static inline bool msg_subnet_has_gateway(const Pxe__Subnet *subnet, ipaddr ip)
{
	for (size_t i = 0; i < subnet->n_more_gateway_ip; i++)
		if (msg_ip_get(subnet->more_gateway_ip[i]) == ip)
			return true;
	return ip != 0 && msg_ip_get(subnet->gateway_ip) == ip;
}

/* Is it an IPv6 subnet whose machines get their addresses from the cluster? */
static inline bool msg_subnet_leases_ip6(const Pxe__Subnet *subnet)
{
	return msg_subnet_is6(subnet) &&
	       subnet->dhcpv6 == PXE__SUBNET_DHCP6__SUBNET_DHCP6_STATEFUL &&
	       subnet->dhcp != PXE__SUBNET_DHCP__SUBNET_DHCP_OFF;
}

/* Is it only for the static addresses of installed systems, so that no node has to reach it? */
static inline bool msg_subnet_needs_no_node(const Pxe__Subnet *subnet)
{
	return subnet->device[0] != '\0' ||
	       (subnet->vlan != 0 && subnet->interface[0] == '\0' &&
		       subnet->addressing == PXE__SUBNET_ADDRESSING__SUBNET_ADDRESSING_STATIC);
}

/* Does only a running system reach it, by a VLAN tag or a further card? Firmware uses neither. */
static inline bool msg_subnet_is_of_system(const Pxe__Subnet *subnet)
{
	return subnet->vlan != 0 || subnet->device[0] != '\0';
}

/* Did an operator exclude the address from the pool? */
static inline bool msg_pool_excludes(const Pxe__Pool *pool, ipaddr ip)
{
	for (size_t i = 0; i < pool->n_exclude; i++)
		if (msg_ip_get(pool->exclude[i]->first_ip) <= ip &&
			ip <= msg_ip_get(pool->exclude[i]->last_ip))
			return true;
	return false;
}

/* The additional interface of the address's subnet; NULL: none. `subnets` may be NULL. */
static inline const char *msg_interface_of(const Pxe__ObjectList *subnets, ipaddr ip)
{
	for (size_t i = 0; subnets != NULL && i < subnets->n_subnets; i++) {
		const Pxe__Subnet *subnet = subnets->subnets[i];
		if (subnet->interface[0] != '\0' && msg_subnet_has(subnet, ip))
			return subnet->interface;
	}
	return NULL;
}

/* The DHCP server identifier of the boot segment, which is never an address of an additional
 * interface; borrowed from `settings`. `subnets` may be NULL. */
static inline ProtobufCBinaryData msg_server_identifier(
	const Pxe__Settings *settings, const Pxe__ObjectList *subnets)
{
	for (size_t i = 0; i < settings->n_service_ip; i++) {
		ipaddr ip = msg_ip_get(settings->service_ip[i]);
		if (!ip_is6(ip) && msg_interface_of(subnets, ip) == NULL)
			return settings->service_ip[i];
	}
	return settings->server_ip;
}

/* Does the host reserve an address in the subnet? */
static inline bool msg_host_is_in(const Pxe__Host *host, const Pxe__Subnet *subnet)
{
	for (size_t i = 0; msg_host_ip(host, i) != 0; i++)
		if (msg_subnet_has(subnet, msg_host_ip(host, i)))
			return true;
	return false;
}

/* The address that `auto` stands for: the host's in `subnet`, or its first one if that is NULL. 0: none. */
static inline ipaddr msg_host_auto_ip(const Pxe__Host *host, const Pxe__Subnet *subnet)
{
	size_t i = 0;

	while (subnet != NULL && msg_host_ip(host, i) != 0 &&
		!msg_subnet_has(subnet, msg_host_ip(host, i)))
		i++;
	return msg_host_ip(host, i);
}

#endif
