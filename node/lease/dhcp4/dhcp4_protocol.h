/* node/lease/dhcp4/dhcp4_protocol.h: DHCPv4, BOOTP and PXE for the engine of node/lease/dhcp. Pure. */
#ifndef NODE_LEASE_DHCP4_DHCP4_PROTOCOL_H
#define NODE_LEASE_DHCP4_DHCP4_PROTOCOL_H

#include "node/lease/dhcp/protocol/dhcp_protocol.h"

extern const struct dhcp_protocol dhcp4_protocol;

#endif
