/* node/manage/admin/requests/admin_hosts.h: a change of one or many hosts (HostsChange).
 *
 * A request with selectors gets a plan, and changes nothing. A patch with that plan is turned into the
 * ordinary commands, so it has their checks, audit entries, events and warnings. The node keeps nothing
 * between the two, and the commands have the plan's id, so any node can take a retry.
 *
 * The functions here run after a read-index confirmation, on a request whose shape has been checked. */
#ifndef NODE_MANAGE_ADMIN_REQUESTS_ADMIN_HOSTS_H
#define NODE_MANAGE_ADMIN_REQUESTS_ADMIN_HOSTS_H

#include "node/manage/admin/server/admin_impl.h"
#include "proto/patch/patch_set.h"

/* admin_hosts_plan.c: replies with the plan. */
admin_handler admin_hosts_plan;

/* admin_hosts_set.c: writes all hosts in one commit. */
admin_handler admin_hosts_set;
/* The patch borrows both arguments, and sends its error to the client as the final reply. */
void admin_hosts_patch_init(
	struct patch *patch, const struct admin_client *client, const Pxe__HostsChange *change);
/* Adds a host to a set with such a patch. Returns false if it has sent a refusal. */
bool admin_hosts_set_add(struct patch_set *set, const char *name);

#endif
