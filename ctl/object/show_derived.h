/* ctl/object/show_derived.h: what `show` adds about derived addresses (proto/rule/machine/derived_ip.h).
 * Queries the cluster, and prints nothing if that fails. */
#ifndef CTL_OBJECT_SHOW_DERIVED_H
#define CTL_OBJECT_SHOW_DERIVED_H

#include "ctl/cli/ctl.h"

/* The addresses that the host's machine has or would get in subnets where it has no reservation. */
void show_derived_of_host(struct ctl *ctl, const Pxe__Host *host);
/* Where the addresses of an IPv6 subnet without a pool come from. */
void show_derived_of_subnet(struct ctl *ctl, const Pxe__Subnet *subnet);

#endif
