/* ctl/cluster/node_interface.h: the network interface and the address that a new node serves on. */
#ifndef CTL_CLUSTER_NODE_INTERFACE_H
#define CTL_CLUSTER_NODE_INTERFACE_H

#include "ctl/cli/ctl.h"
#include "proto/cred/node_conf.h"

/* Sets conf->interface and conf->serve_ip. `name` and `address` may be NULL; without both, the route
 * to `towards` (host order) decides. Returns CTL_OK, or an exit code after printing the error. */
int node_interface_find(const struct ctl *ctl, const char *name, const char *address,
	uint32_t towards, struct node_conf *conf);

#endif
