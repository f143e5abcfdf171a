/* node/boot/boot_levels.h: the cluster, subnet, groups and host whose settings apply to a client. Pure. */
#ifndef NODE_BOOT_BOOT_LEVELS_H
#define NODE_BOOT_BOOT_LEVELS_H

#include "node/boot/boot.h"
#include "store/model/state/levels.h"

/* The levels that decide for a client: client->levels, or what the source says, in `room`. */
const struct model_levels *boot_levels(const struct boot_source *source,
	const struct boot_client *client, struct model_levels *room);

/* NULL: the source knows none. */
const Pxe__Host *boot_levels_host_of_mac(
	const struct boot_source *source, const struct boot_client *client);
const Pxe__Subnet *boot_levels_subnet_of(
	const struct boot_source *source, const struct boot_client *client);

/* An option as DHCP sends it, from the strongest scope that sets it; NULL: none. If a field of the subnet
 * has the same meaning (`subnet_says`), the cluster's option does not count. */
const Pxe__Option *boot_levels_option(
	const struct model_levels *levels, bool is6, uint32_t code, bool subnet_says);

#endif
