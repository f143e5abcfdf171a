/* node/lease/dhcp4/dhcp4_options.h: the DHCPv4 options that the configuration gives to a machine. Pure. */
#ifndef NODE_LEASE_DHCP4_DHCP4_OPTIONS_H
#define NODE_LEASE_DHCP4_DHCP4_OPTIONS_H

#include "node/lease/dhcp/protocol/dhcp_options.h"

/* What the levels say, with the fields of the cluster (DNS, domain), of the subnet (routers, DNS,
 * domain, MTU, NTP, broadcast address) and the host's name as options of their levels; but for what
 * the engine itself decides about (addresses, times, identifiers). The VENDOR options then stand
 * together as option 43, the VIVSO options as option 125 (RFC 3925), so what is left to send is of
 * the DHCP space. `subnet` is that of the address. with_nul: this client wants strings ended by a
 * NUL (FIELD 9). tell_name: as in struct dhcp_terms. boot_is_ours: also leave out what tells what
 * to boot. The caller ends with dhcp_options_fini(). */
void dhcp4_options_collect(const struct model_levels *levels, const Pxe__Subnet *subnet,
	bool tell_name, bool with_nul, bool boot_is_ours, struct dhcp_options *ret_options);

/* One option of the DHCP space as the strongest level gives it; empty: none does. `levels` may be
 * NULL. */
ProtobufCBinaryData dhcp4_options_given(const struct model_levels *levels, uint8_t code);

#endif
