/* node/boot/installed/network.h: the network of an installed system, as one model for all renderers. Pure.
 *
 * A host is in the subnet in which it boots, and in those of its reservations. Each VLAN tag among them
 * is a link. All links lie on one device, which is the bond, or else the card that booted:
 *
 *     card --+                      untagged subnets: links[0]
 *            +-- bond0 --+-- vlan30                   links[1]
 *     card --+           +-- vlan40                   links[2]
 *
 * Cards are selected only by MAC address, because their names differ between installer and system. The
 * bond has the address of the first card, and so the host's reservations.
 *
 * A subnet with a device is a link on a further card, which is selected by its name. That link has only static
 * addresses, no DNS servers, and a default route only if its subnet claims that.
 */
#ifndef NODE_BOOT_INSTALLED_NETWORK_H
#define NODE_BOOT_INSTALLED_NETWORK_H

#include "proto/base/text.h"
#include "proto/diag/diag.h"
#include "proto/msg/records.pb-c.h"
#include "proto/rule/field/rule.h"

#define NETWORK_SUBNETS_MAX   (RULE_IPS_MAX + 1)
#define NETWORK_DNS_MAX       (2 * RULE_SERVERS_MAX)
#define NETWORK_DOMAINS_BYTES 256

#define NETWORK_USUAL_MTU 1500
#define NETWORK_BOND      "bond0"

enum network_method {
	NETWORK_STATIC,
	NETWORK_DHCP,    /* from the cluster */
	NETWORK_FOREIGN, /* from another DHCP server, or by SLAAC */
};

struct network_resolver {
	ipaddr servers[NETWORK_DNS_MAX];
	size_t server_count;
	char domains[NETWORK_DOMAINS_BYTES]; /* separated by spaces */
};

/* A subnet with the values that DHCP would send to this host. */
struct network_subnet {
	const Pxe__Subnet *record; /* borrowed; its name is "" for a boot outside all subnets */
	bool is6;
	bool has_device; /* it is on the record's device */
	enum network_method method;
	ipaddr ip; /* the reservation; 0: none */
	ipaddr gateway;
	uint32_t mtu; /* 0: not set */
	struct network_resolver resolver;
};

struct network_address {
	ipaddr ip;
	unsigned prefix;
};

struct network_family {
	bool is_used;
	bool uses_dhcp;
	bool has_default_route;
	ipaddr gateway;          /* of a static IPv4 default route; 0: none */
	bool is_gateway_outside; /* of its subnet */
};

struct network_link {
	char name[16]; /* "bond0", "vlan30" or "ib0"; "" for the card that booted */
	bool is_device;
	uint32_t vlan;                   /* 0 for links[0] and for a device */
	uint32_t mtu;                    /* 0: no subnet of the host sets one */
	struct network_family family[2]; /* by ip_is6() */
	bool accepts_adverts;
	struct network_address addresses[NETWORK_SUBNETS_MAX]; /* the static ones */
	size_t address_count;
	struct network_resolver resolver; /* of the static subnets */
};

struct network {
	/* The caller of network_derive() sets these. */
	const char *host; /* for messages; borrowed */
	Pxe__Bond bond;
	char macs[RULE_MACS_MAX]
		 [TEXT_MAC_BYTES]; /* the bond's cards, or else the one that booted */
	size_t mac_count;
	struct network_subnet subnets[NETWORK_SUBNETS_MAX]; /* the one in which it boots is first */
	size_t subnet_count;

	struct network_link links[1 + NETWORK_SUBNETS_MAX];
	size_t link_count;
	const struct network_subnet *routed[2]; /* supplies a family's default route; NULL: none */
	struct network_resolver resolver;       /* of all subnets */
	struct diag problem;                    /* "", or why it cannot work and what to do */
};

/* Completes a network that is otherwise zero, and drops the subnets that the host does not use. After a
 * problem, the result must not be used. */
void network_derive(struct network *network);

/* Is DHCP on one untagged card, which installers configure, wrong for this subnet? It may be NULL. */
static inline bool network_has_settings(const Pxe__Subnet *subnet)
{
	return subnet != NULL &&
	       (subnet->vlan != 0 || subnet->device[0] != '\0' || subnet->default_route ||
		       subnet->addressing == PXE__SUBNET_ADDRESSING__SUBNET_ADDRESSING_STATIC);
}

static inline bool network_is_bonded(const struct network *network)
{
	return network->bond == PXE__BOND__BOND_LACP ||
	       network->bond == PXE__BOND__BOND_ACTIVE_BACKUP;
}

/* The kernel's name of the bond's mode. */
static inline const char *network_bond_mode(const struct network *network)
{
	return network->bond == PXE__BOND__BOND_LACP ? "802.3ad" : "active-backup";
}

/* A link without a subnet only carries VLANs. */
static inline bool network_link_is_bare(const struct network_link *link)
{
	return !link->family[false].is_used && !link->family[true].is_used;
}

const struct network_link *network_link_of(
	const struct network *network, const struct network_subnet *subnet);

/* The addresses that must be up in the installed system: the static ones, and the reservations that the
 * cluster leases. Returns their number. */
size_t network_expected_addresses(
	const struct network *network, struct network_address ret_addresses[NETWORK_SUBNETS_MAX]);

/* These ignore a duplicate, and what does not fit. A domain must have only the characters of a name. */
void network_resolver_add_server(struct network_resolver *resolver, ipaddr server);
void network_resolver_add_domains(struct network_resolver *resolver, const char *domains);

#endif
