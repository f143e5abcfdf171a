/* proto/diag/codes/network.h: the boot network. */
#ifndef PROTO_DIAG_CODES_NETWORK_H
#define PROTO_DIAG_CODES_NETWORK_H

#include "proto/diag/diag.h"

DIAG_CODE(dhcp_off, "DHCP is off.",
	"; to turn it on: pxectl cluster set dhcp=on, or dhcp=proxy alongside another DHCP server",
	"");
DIAG_VARIANT(dhcp_off, partly,
	"; to turn it on for the others: pxectl cluster set dhcp=on, or dhcp=proxy alongside "
	"another DHCP server");
DIAG_HARM(foreign_server, "Another DHCP server answers on the segment.",
	": pxectl cluster set dhcp=proxy", "");
DIAG_VARIANT(
	foreign_server, event, ", or let it assign the addresses: pxectl cluster set dhcp=proxy");
DIAG_VARIANT(foreign_server, on,
	". Stop it, or let it assign the addresses: pxectl cluster set dhcp=proxy");
DIAG_CODE(foreign_server_missing, "No other DHCP server assigns addresses in proxy mode.", "", "");
DIAG_CODE(server_impostor, "Another server uses this cluster's server identifier.", "", "");
DIAG_CODE(proxy_grub, "GRUB ignores proxy offers.", "", "");
DIAG_CODE(dns_names_missing, "Names of machines are missing from DNS.",
	"; for details: pxectl dns status", "");
DIAG_CODE(router_not_managed, "A router advertises without the managed flag in a stateful subnet.",
	", or run: pxectl subnet set %s --dhcpv6 stateless", "");
DIAG_CODE(router_managed, "A router advertises the managed flag in a stateless subnet.",
	", or run: pxectl subnet set %s --dhcpv6 stateful", "");
DIAG_CODE(
	router_no_other_flag, "A router advertises without the other-configuration flag.", "", "");
DIAG_CODE(router_slaac, "Machines have a SLAAC address besides their lease.", "", "");
DIAG_CODE(router_no_prefix, "No router advertises the subnet's prefix as needed.",
	", or run, for each IPv6 subnet of that link: pxectl subnet set %s --adverts on", "");
DIAG_CODE(routers_differ, "Routers advertise different DHCPv6 flags.", "", "");
DIAG_CODE(router_missing, "There is no IPv6 router, so the nodes advertise.", "", "");
DIAG_CODE(adverts_off, "Neither a router nor a node sends advertisements.",
	", or run: pxectl subnet set %s --adverts auto", "");
DIAG_CODE(adverts_failed, "A node cannot send router advertisements.", "", "");
DIAG_CODE(adverts_blocked, "The advertisements of one node do not reach another.", "", "");
DIAG_CODE(service_unanswered, "No node answers for a service address, or two do.", "", "");
DIAG_CODE(service_missing, "The cluster has no service address.", "", "");
DIAG_CODE(service_too_few, "There are fewer service addresses than nodes.", "", "");
DIAG_CODE(service_no_gateway,
	"Without a gateway, a node cannot detect that it is on the wrong VLAN.", "", "");
DIAG_CODE(service_not_ownable, "A node cannot own service addresses.", "", "");
DIAG_CODE(
	service_unfiltered, "nftables rejects the table that protects service addresses.", "", "");
DIAG_CODE(service_mac_moves,
	"Port security shuts down a port to which a virtual MAC address moves.", "", "");
DIAG_CODE(service_mac_unavailable, "`service-mac=yes` does not work on a node.", "", "");
DIAG_CODE(firewall_blocks, "The firewall of a node blocks ports that machines need.", "", "");
DIAG_CODE(service_configured, "A service address is configured manually on a node.", "", "");
DIAG_CODE(relay_in_pool, "A pool contains the address of a relay.", "", "");
DIAG_CODE(machine_unidentified,
	"With DHCP off, the MAC address or the firmware of a machine is unknown.", "", "");

#endif
