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
bool model_subnet_assigns(
	const struct model *model, const Pxe__Subnet *subnet, const Pxe__ClientInfo *who);
/* Does a served subnet on the link of `subnet` have derived addresses? False for an IPv4 subnet. */
bool model_link_derives(const struct model *model, const Pxe__Subnet *subnet);
/* Is a node on the link of this IPv6 subnet, so that its clients need no relay? */
bool model_link_has_node(const struct model *model, const Pxe__Subnet *subnet);

#endif
