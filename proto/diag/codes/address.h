/* proto/diag/codes/address.h: subnets and addresses. */
#ifndef PROTO_DIAG_CODES_ADDRESS_H
#define PROTO_DIAG_CODES_ADDRESS_H

#include "proto/diag/diag.h"

#define PAGE_POOL "Under Subnets, shorten the lease time or choose Add a pool."

DIAG_CODE(subnet_overlap, "Two subnets overlap.", "", "");
DIAG_CODE(subnet_has_leases, "The subnet has leases that the change would leave without one.",
	": wait until they expire, or remove it with --force", "");
DIAG_VARIANT(subnet_has_leases, outside,
	": remove the addresses from its pools and wait until the leases expire, or release them");
DIAG_CODE(subnet_missing, "An address or a client's link is in no subnet.",
	": add the subnet first, or see: pxectl subnet list", "");
DIAG_VARIANT(subnet_missing, add, "; to add one: pxectl subnet add");
DIAG_VARIANT(subnet_missing, link, "; to add one: pxectl subnet add NAME NETWORK/PREFIX");
DIAG_CODE(subnet_on_boot_interface,
	"The subnet names an additional interface, but is on a node's boot interface.",
	": omit the interface, which is only for subnets on additional ones", "");
DIAG_CODE(subnet_unserved, "A node cannot serve the subnet, or none is known to do so.", "", "");
DIAG_CODE(subnet_needs_ip4, "A node with only an IPv6 address cannot serve an IPv4 subnet.",
	"; move the nodes to IPv4 addresses (pxectl node set), or run: pxectl subnet set %s --dhcp off",
	"");
DIAG_VARIANT(subnet_needs_ip4, node, "; to move it: pxectl node set");
DIAG_CODE(subnet_unreachable, "Machines of the subnet cannot load files from a node.", "", "");
DIAG_CODE(boots_blocked,
	"Several machines of the subnet keep trying, and none passes a step of the boot.",
	"; see: pxectl boot log %s", "");
DIAG_CODE(interface_has_subnet, "The interface already has an IPv4 subnet.",
	": enlarge that subnet, or serve both through a relay", "");
DIAG_CODE(pool_outside, "The pool is not inside its subnet.", ": change the pool first", "");
DIAG_CODE(pool_has_leases, "The change leaves running leases outside of every pool.",
	". To keep an address, reserve it for its host",
	"To keep an address, reserve it under Leases.");
DIAG_CODE(pool_overlap, "Two pools overlap.", "", "");
DIAG_CODE(pool_too_large, "The pools have too many addresses.", ": use at most %u", "");
DIAG_VARIANT(
	pool_too_large, ip6, ": use a smaller range, or no pool in a /64 to get derived addresses");
DIAG_CODE(pool_missing, "There is no pool for unknown machines.",
	"; to add one: pxectl subnet add, pxectl pool add", "Add a pool under Subnets.");
DIAG_CODE(pool_restricted, "No pool admits the machine.",
	"; reserve an address for it, or check ONLY and EXCEPT in: pxectl pool list",
	"Reserve an address for it, or change the groups of a pool under Subnets.");
DIAG_VARIANT(pool_restricted, auto, ": give an address or auto:SUBNET, or see pxectl pool list");
DIAG_CODE(pool_full, "A pool has no free address.",
	"; shorten the lease time, or add a pool: pxectl pool add", PAGE_POOL);
DIAG_VARIANT(pool_full, add, "; to add a pool: pxectl pool add");
DIAG_VARIANT(pool_full, many, "; to list them all: pxectl doctor");
DIAG_VARIANT(pool_full, quarantine,
	"; to find a device that answers for all, run pxectl doctor as root on a node");
DIAG_VARIANT(pool_full, status, ": see pxectl status");
DIAG_CODE(pool_nearly_full, "A pool is at least 90 % used.", "; to list them all: pxectl doctor",
	PAGE_POOL);
DIAG_CODE(pool_blocked,
	"A pool runs short, because expired leases cannot end while a server is down.",
	". Start %s, or if it is permanently off, free them with: pxectl node remove %s --force",
	"");
DIAG_CODE(pool_too_full_to_retain,
	"A pool may run out of addresses for new machines while a server is down.",
	". Enlarge the pool", "");
DIAG_CODE(fallback_pool_empty, "An isolated node had no address for a new machine.",
	"; bring back the nodes that are down", "");
DIAG_VARIANT(fallback_pool_empty, pair,
	"; bring back %s. Only if it is off and stays off, run: pxectl node remove %s --force");
DIAG_CODE(pool_answered_by_device, "A device answers ARP for addresses of a pool.", "", "");
DIAG_CODE(address_outside, "A reserved address would lie outside of its subnet.",
	": change it first", "");
DIAG_CODE(
	address_reserved, "The address is reserved for another host.", ": pxectl host show %s", "");
DIAG_CODE(address_derived, "The address is derived from another MAC address.",
	": choose an address below %s", "");
DIAG_CODE(address_special, "The address is that of a node, a service, a gateway or the network.",
	": choose another", "");
DIAG_CODE(address_leased, "Another client has a lease of the address.",
	". Reserve another address, or wait until that lease ends: pxectl lease show %s", "");
DIAG_VARIANT(address_leased, release,
	". If that card is removed or switched off, run: pxectl lease release %s");
DIAG_CODE(address_pending, "A reserved address is free once all servers have confirmed a change.",
	". That takes a few seconds, unless a server is down; see: pxectl status", "");
DIAG_CODE(address_off_link, "The host has no reservation on the link of its machine.",
	". Move the machine, or run: pxectl host set %s --ip auto:%s",
	"Move the machine, or change the host's address.");
DIAG_VARIANT(address_off_link, several,
	". Move the machine, or add an address to the list: pxectl host set %s --ip IP,IP");
DIAG_CODE(address_not_assigned, "Another DHCP server assigns the addresses of the host's subnet.",
	". Reserve the address on that server too", "");
DIAG_VARIANT(address_not_assigned, all, ". Make the same reservations on the other DHCP server");
DIAG_CODE(address_unprobed, "The node could not check whether a device uses an automatic address.",
	"; exclude devices with static addresses from the pool", "");
DIAG_CODE(subnet_assumed, "An automatic address was chosen for a machine whose link is not known.",
	"; to choose another subnet, write auto:SUBNET", "");
DIAG_CODE(
	address_waits, "A lost or removed node may still have leased a reserved address.", "", "");
DIAG_CODE(address_in_fallback_pool, "The address is in a node's fallback pool.", "", "");
DIAG_CODE(address_in_pool, "A reserved address lies in a pool.", "", "");
DIAG_HARM(address_is_gateway, "The address is a gateway of the subnet.",
	": reserve it only for the router itself", "");
DIAG_VARIANT(address_is_gateway, pool, ": exclude it from the pool");
DIAG_VARIANT(address_is_gateway, static,
	". Reserve another address: pxectl host set %s --ip ADDRESS,...");
DIAG_CODE(address_same_link, "The host has two reservations on one link.",
	": configure the other one on the machine, or remove it", "");
DIAG_CODE(address_static,
	"An installed system keeps using a static address that is no longer reserved.",
	". Reinstall it or switch it off before another machine gets the address", "");
DIAG_VARIANT(address_static, subnet,
	". Add the subnet again, or give the hosts other addresses and reinstall them");
DIAG_HARM(address_dropped, "The change drops the address of the other IP family.",
	"; to keep it, list it too", "");
DIAG_VARIANT(address_dropped, service, "; to keep %s, list it too");
DIAG_HARM(address_conflict, "Another device uses the address.", "", "");
DIAG_VARIANT(
	address_conflict, quarantine, ". Remove that device, then run: pxectl lease release %s");
DIAG_VARIANT(
	address_conflict, running, ". Switch it off or disconnect it, then repeat the command");
DIAG_VARIANT(address_conflict, reserved,
	". Unless that is the host's own machine, reserve another address or readdress that device");
DIAG_CODE(prefix_differs, "The prefix length of an address is not that of its subnet.", "", "");
DIAG_CODE(gateway_outside, "The gateway is outside the subnet.",
	"; correct it unless this is intended", "");
DIAG_CODE(option_not_for_pxe, "Option 66 or 67 does not direct PXE clients.",
	"; for them, use a profile instead: pxectl profile add NAME --loader ARCH=FILE --next-server IP",
	"");
DIAG_HARM(option_hides_gateway,
	"Option 121 has no default route, and makes clients ignore the gateway.",
	"; add 'default via %s' to the option", "");
DIAG_CODE(lease_short, "The lease time is too short for many clients.",
	"; write %us or more, such as 1h", "");
DIAG_CODE(lease_refused, "A client gets no lease for another reason.", "", "");
DIAG_CODE(leases_unknown, "Leases from before a restore or recovery may be unknown.",
	"; if all machines are off: pxectl cluster known", "");
DIAG_CODE(leased_twice, "Addresses were leased twice during a partition.", "", "");
DIAG_CODE(declines_limited,
	"A client has declined so many addresses that it must wait for another.",
	"; to end a quarantine: pxectl lease release IP", "");
DIAG_CODE(unknown_clients_limited, "Too many unknown clients arrive per second.",
	", or run: pxectl cluster set unknown_per_s=N", "");
DIAG_CODE(server_id, "The DHCP server identifier has changed, or is no node's address.", "", "");
DIAG_CODE(server_id_missing, "The cluster has no DHCP server identifier.",
	"; to set one: pxectl cluster set server-id=IP", "");
DIAG_CODE(service_in_subnet, "The change of a subnet conflicts with a service address.",
	": remove it first (pxectl cluster set service=...)", "");
DIAG_VARIANT(service_in_subnet, special,
	": remove it from the service addresses first (pxectl cluster set service=...)");
DIAG_CODE(service_outside, "A service address is outside the subnets.",
	"; otherwise choose an address on the nodes' segment",
	"Choose Set service addresses under Subnets.");
DIAG_VARIANT(service_outside, ip6, "; to add one: pxectl subnet add");
DIAG_VARIANT(service_outside, no_router,
	"; replace it with an address in that subnet: pxectl cluster set service=...");
DIAG_VARIANT(service_outside, router, "; to replace it: pxectl cluster set service=...");
DIAG_CODE(ip6_service_missing, "There is no IPv6 service address.",
	". Unless the nodes have IPv6 addresses of their own, add one to the list: pxectl "
	"cluster set service=...",
	"Unless the nodes have IPv6 addresses of their own, set an IPv6 service address under Subnets.");
DIAG_VARIANT(ip6_service_missing, node,
	"; add a service address in subnet %s: pxectl cluster set service=...");

#endif
