/* proto/msg/msg_interface.h: additional interfaces (Subnet.interface) in the records. Pure.
 *
 * An additional interface has the same name on every node. The name "" stands for each node's boot
 * interface, through which subnets behind relays are served too.
 */
#ifndef PROTO_MSG_MSG_INTERFACE_H
#define PROTO_MSG_MSG_INTERFACE_H

#include "proto/msg/msg_settings.h"

#include <string.h>

#define MSG_INTERFACE_BYTES 16 /* IF_NAMESIZE */
#define MSG_INTERFACES_MAX  16
#define MSG_NODE_CARDS_MAX  (MSG_INTERFACES_MAX + 1)
#define MSG_HOST_NAME_MAX   64 /* as in Linux */

/* `subnet` may be NULL. */
static inline const char *msg_subnet_interface(const Pxe__Subnet *subnet)
{
	return subnet != NULL ? subnet->interface : "";
}

/* Can other subnets be on its link? */
static inline bool msg_subnet_is_shared(const Pxe__Subnet *subnet)
{
	return subnet->shared_network[0] != '\0' || subnet->interface[0] != '\0';
}

/* Do both name the same shared network, or the same interface? */
static inline bool msg_subnets_share_link(const Pxe__Subnet *a, const Pxe__Subnet *b)
{
	return msg_subnet_is_shared(a) && strcmp(a->shared_network, b->shared_network) == 0 &&
	       strcmp(a->interface, b->interface) == 0;
}

/* The member's address of a family on the interface; 0: none. `member` may be NULL. */
ipaddr msg_member_ip_on(const Pxe__Member *member, const char *interface, bool is6);
/* Is it the member's address on any interface? */
bool msg_member_has_ip(const Pxe__Member *member, ipaddr ip);
/* Does the host have a network card that the member has recorded for its server? */
bool msg_member_is_host(const Pxe__Member *member, const Pxe__Host *host);

#endif
