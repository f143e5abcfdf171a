/* node/lease/dhcp6/dhcp6_identity.h: which link a DHCPv6 message comes from, and which client sent it.
 *
 * Pure; no heap.
 *
 * A client is its MAC address, as in DHCPv4 [P6]: DUID and IAID change between firmware, boot
 * loader and operating system (FIELD6 1, 2). The address comes from the first of these that exists:
 *
 *   1. option 79 of the relay next to the client (RFC 6939)
 *   2. the source of the frame, unless a router relayed the message
 *   3. the EUI-64 in the client's source address, unless that is its leased address
 *   4. for RENEW and REBIND: the lease that they name, if it was granted to the same DUID and IAID
 *
 * Without any, and in a subnet with `identify: client-id`, DUID and IAID are the identity. They never
 * override 1 to 3, and never select an address that the client does not name, because clones share
 * them. The MAC address in a DUID is no identity either: all ports of a machine share it [P1]
 * (FIELD6 16).
 */
#ifndef NODE_LEASE_DHCP6_DHCP6_IDENTITY_H
#define NODE_LEASE_DHCP6_DHCP6_IDENTITY_H

#include "node/lease/dhcp6/dhcp6_request.h"

/* The relay next to the client; NULL: none. */
static inline const struct dhcp6_relay *dhcp6_first_relay(const struct dhcp6_message *message)
{
	return message->relay_count > 0 ? &message->relays[message->relay_count - 1] : NULL;
}

/* Sets the link, `is_relayed`, `sender_ip` and the identity of a request whose stage and IA are known. */
void dhcp6_identity_find(const struct dhcp_view *view, const struct dhcp_input *input,
	struct dhcp6_request *request);

#endif
