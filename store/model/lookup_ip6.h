/* store/model/lookup_ip6.h: where the cluster serves IPv6. Pure; results are borrowed from the
 * model. */
#ifndef STORE_MODEL_LOOKUP_IP6_H
#define STORE_MODEL_LOOKUP_IP6_H

#include "store/model/model.h"

/* Is an IPv6 subnet configured? Until one is, a node sends nothing to clients over IPv6. */
bool model_has_ip6(const struct model *model);
/* The IPv6 subnet of the member's own segment: that of its IPv6 address, else that of the first
 * IPv6 service address, else the first one in the shared network of its IPv4 subnet. NULL: none. */
const Pxe__Subnet *model_own_subnet6(const struct model *model, const Pxe__Member *member);

#endif
