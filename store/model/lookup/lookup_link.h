/* store/model/lookup/lookup_link.h: how a link with several IPv6 subnets is served. Pure; results are
 * borrowed from the model.
 *
 * Clients learn from one pair of advertised flags whether to request an address, so the mode belongs
 * to the link: it is stateful if any of its subnets is, else stateless if any is, else off. */
#ifndef STORE_MODEL_LOOKUP_LOOKUP_LINK_H
#define STORE_MODEL_LOOKUP_LOOKUP_LINK_H

#include "store/model/model.h"

/* A subnet on the link of `subnet` that has the link's mode: `subnet` itself if it has, else the first
 * by name. NULL for NULL. */
const Pxe__Subnet *model_link_subnet6(const struct model *model, const Pxe__Subnet *subnet);
/* Does the subnet's mode allow the client a pool address or a derived one? A stateless subnet has
 * them only for boot firmware, which names its architecture. True for an IPv4 subnet. */
bool model_subnet_assigns(const Pxe__Subnet *subnet, const Pxe__ClientInfo *who);
/* Does a served subnet on the link of `subnet` have derived addresses? False for an IPv4 subnet. */
bool model_link_derives(const struct model *model, const Pxe__Subnet *subnet);
/* Is a node on the link of this IPv6 subnet, so that its clients need no relay? */
bool model_link_has_node(const struct model *model, const Pxe__Subnet *subnet);

/* What the pools of a link, in either family, have for one client. */
struct model_link_room {
	bool has_pool; /* one of them admits the client */
	uint64_t free; /* addresses of those pools, including the nodes' fallback pools */
};
struct model_link_room model_link_room(const struct model *model, struct model_client client);
/* The subnet's next pool that admits the client and has a free address. NULL begins and ends. */
const Pxe__Pool *model_next_usable_pool(const struct model *model, const Pxe__Subnet *subnet,
	struct model_client client, const Pxe__Pool *previous);

/* The client's first reservation in a subnet of the link; 0: none. */
ipaddr model_link_reserved_ip(const struct model *model, struct model_client client);
/* The address of the card's newest lease or offer in this family; 0: none. */
ipaddr model_newest_ip_of_mac(const struct model *model, ProtobufCBinaryData mac, bool is6);
/* An address of the link on which the card was last seen in this family; 0: not known. It need not be
 * in any subnet. A VLAN that only the installed system uses does not count. */
ipaddr model_seen_link_ip(const struct model *model, ProtobufCBinaryData mac, bool is6);

#endif
