/* node/failover/segment/segment_subnet.h: what the configured subnets say about segments. Pure. */
#ifndef NODE_FAILOVER_SEGMENT_SEGMENT_SUBNET_H
#define NODE_FAILOVER_SEGMENT_SEGMENT_SUBNET_H

#include "store/model/model.h"

#define SEGMENT_PREFIXES_MAX 32

/* How a node recognizes the segment of a service address (enum segment_evidence). */
struct segment_marks {
	ipaddr near_ip;    /* it is in a network of the interface */
	ipaddr gateway_ip; /* it answers on the interface; 0: none */
};

struct segment_prefix {
	ipaddr network;
	unsigned bits;
};

struct segment_prefixes {
	struct segment_prefix item[SEGMENT_PREFIXES_MAX];
	size_t count;
};

/* An IPv6 subnet has no gateway, and the nodes need no address in it. The missing marks are those
 * of IPv4 on the same segment: of the first IPv4 subnet in its shared network or, if there is none,
 * of the first IPv4 service address. */
struct segment_marks segment_subnet_marks(const struct model *model, ipaddr service_ip);
/* The IPv6 subnets on the member's segment: model_own_subnet6() first, then its shared network. */
void segment_subnet_on_link(const struct model *model, const Pxe__Member *member,
	const char *interface, struct segment_prefixes *ret_prefixes);

#endif
