/* node/lease/dhcp6/dhcp6_options.h: the DHCPv6 options that the configuration gives to a machine. Pure. */
#ifndef NODE_LEASE_DHCP6_DHCP6_OPTIONS_H
#define NODE_LEASE_DHCP6_DHCP6_OPTIONS_H

#include "node/lease/dhcp/protocol/dhcp_options.h"
#include "proto/wire/dhcp/dhcp6_build.h"

/* The DHCP6 and VENDOR6 options of all scopes. The fields `dns`, `domain` and `ntp` are options 23,
 * 24, 31 and 56 of their scope. `subnet` is that of the address. boot_is_ours: leave out 16, 59 and
 * 60. The caller ends with dhcp_options_fini(). */
void dhcp6_options_collect(const struct model_levels *levels, const Pxe__Subnet *subnet,
	bool boot_is_ours, struct dhcp_options *ret_options);

/* Adds those in the option request of `asked`, in its order, then those that are always sent. An
 * option that does not fit is left out. */
void dhcp6_options_build(
	struct dhcp_options *options, struct dhcp6_bytes asked, struct dhcp6_builder *builder);

#endif
