/* ctl/object/subnet_reach.h: subnets that neither an interface nor a relay is known to reach.
 *
 * A relay shows only by the machines whose requests it has forwarded. Blocks on the network, and
 * finds nothing if no node responds. */
#ifndef CTL_OBJECT_SUBNET_REACH_H
#define CTL_OBJECT_SUBNET_REACH_H

#include "ctl/cli/ctl.h"
#include "proto/rule/field/rule.h"

struct subnet_reach {
	const Pxe__ObjectList *machines; /* set by the caller; NULL: they are requested if needed */
	const Pxe__Subnet *unreached[RULE_SUBNETS_MAX];
	size_t count;
};

/* Leaves out the subnets that have turned DHCP off for themselves, and those that name an interface,
 * on which `status` reports. The result borrows from `subnets`. */
void subnet_reach_find(struct ctl *ctl, const Pxe__Status *status, const Pxe__ObjectList *subnets,
	struct subnet_reach *reach);
/* Returns the fact and the remedy for one or more such subnets. The caller frees it. */
char *subnet_reach_text(const Pxe__Subnet *const *subnets, size_t count);
/* Does the subnet get no replies only because the cluster has dhcp=off? */
bool subnet_reach_is_waiting(const Pxe__Status *status, const Pxe__Subnet *subnet);

/* Warns of all such subnets, and of interfaces that nodes cannot serve, whatever the cluster's mode is.
 * With a `name`, it warns only of that subnet, and not while it waits for DHCP to be turned on. */
void subnet_reach_warn(struct ctl *ctl, const char *name);
/* Warns likewise after a change that has turned on DHCP or proxy mode for the cluster or for an
 * existing subnet. Either object may be NULL, or of another kind. */
void subnet_reach_note_change(
	struct ctl *ctl, const ProtobufCMessage *before, const ProtobufCMessage *after);

#endif
