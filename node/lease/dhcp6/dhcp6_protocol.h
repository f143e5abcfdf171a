/* node/lease/dhcp6/dhcp6_protocol.h: DHCPv6 (RFC 9915) for the engine of node/lease/dhcp. Pure. */
#ifndef NODE_LEASE_DHCP6_DHCP6_PROTOCOL_H
#define NODE_LEASE_DHCP6_DHCP6_PROTOCOL_H

#include "node/lease/dhcp/protocol/dhcp_protocol.h"

extern const struct dhcp_protocol dhcp6_protocol;

#endif
