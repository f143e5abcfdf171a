/* ctl/serve/create_plan.h: what `cluster create` derives from a block of addresses, from this host
 * and from the segment. Nothing here changes the host. */
#ifndef CTL_SERVE_CREATE_PLAN_H
#define CTL_SERVE_CREATE_PLAN_H

#include "ctl/serve/serve_network.h"

#define CREATE_DNS_MAX 3 /* as in resolv.conf */

struct create_plan {
	const char *name; /* of the cluster, its subnet and its pool */
	unsigned nodes;
	ipaddr first, last; /* the block: a service address for each node, and then the pool */
	struct serve_network network;
	ipaddr gateway; /* 0: none */
	ipaddr dns[CREATE_DNS_MAX];
	size_t dns_count;
	bool is_proxy, has_menu;
};

/* Reads the options, asks for the block on a terminal, and probes the segment for several seconds.
 * `resumed` is the node of an interrupted run, or NULL. Returns an exit code and prints the error. */
int create_plan_make(struct ctl *ctl, const struct invocation *in, const struct node_conf *resumed,
	struct create_plan *ret_plan);
/* The caller frees these texts: the lines that the operator confirms, and the site file. */
char *create_plan_summary(const struct create_plan *plan, const struct invocation *in);
char *create_plan_site(const struct create_plan *plan);

#endif
