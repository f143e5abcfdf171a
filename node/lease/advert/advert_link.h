/* node/lease/advert/advert_link.h: what the configuration says about router advertisements on a node's
 * own segment. Pure. All nodes of a segment compute the same.
 */
#ifndef NODE_LEASE_ADVERT_ADVERT_LINK_H
#define NODE_LEASE_ADVERT_ADVERT_LINK_H

#include "proto/wire/packet/nd.h"
#include "store/model/model.h"

#define ADVERT_PREFIXES_MAX 16 /* of one link */

#define ADVERT_OPTIONS_BYTES 1200

struct advert_content {
	uint8_t flags;
	size_t options_bytes; /* 0: there is nothing to advertise */
	uint8_t options[ADVERT_OPTIONS_BYTES];
};

struct advert_link {
	uint32_t key;  /* advert_link_key() of the main subnet; 0: there is no link */
	ipaddr source; /* advert_link_source() */
	ipaddr network;
	unsigned prefix_length;              /* of the main subnet */
	struct advert_content alone;         /* while no router advertises: `adverts` auto and on */
	struct advert_content beside_router; /* `adverts: on` */
};

/* Does the cluster serve DHCPv6 in this subnet? */
bool advert_link_serves(const Pxe__Subnet *subnet);

/* The subnet that stands for the link of `subnet`, which may be NULL: the first stateful one of its
 * shared network that the cluster serves, else the first stateless one. NULL: none. */
const Pxe__Subnet *advert_link_main(const struct model *model, const Pxe__Subnet *subnet);
/* Never 0. */
uint32_t advert_link_key(const Pxe__Subnet *main_subnet);

/* The link-local address that the cluster's advertisements come from. No interface has it. */
ipaddr advert_link_source(const struct model *model);

/* `member` may be NULL. All zero if the cluster serves no IPv6 subnet on the member's segment. */
void advert_link_of(const struct model *model, const Pxe__Member *member, const char *interface,
	struct advert_link *ret);
/* The same for the segment of a subnet, which may be NULL. */
void advert_link_of_subnet(
	const struct model *model, const Pxe__Subnet *own, struct advert_link *ret);

#endif
