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

#endif
