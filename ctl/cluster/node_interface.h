/* ctl/cluster/node_interface.h: the network interface and the address that a new node serves on. */
#ifndef CTL_CLUSTER_NODE_INTERFACE_H
#define CTL_CLUSTER_NODE_INTERFACE_H

#include "ctl/cli/ctl.h"
#include "proto/cred/node_conf.h"

/* Sets conf->interface and conf->serve_ip. `name` and `address` may be NULL; without both, the route
 * to `towards` decides. Unless `address` is given, the family is that of `towards`; if that is 0,
 * IPv4 is preferred. Returns CTL_OK, or an exit code after printing the error. */
int node_interface_find(const struct ctl *ctl, const char *name, const char *address,
	ipaddr towards, struct node_conf *conf);
/* This host's source address for `ip`; 0 if there is no route. Sends nothing. */
ipaddr node_interface_towards(ipaddr ip);
/* Returns false if the interface has no Ethernet address. */
bool node_interface_mac(const char *name, uint8_t ret_mac[6]);

#endif
