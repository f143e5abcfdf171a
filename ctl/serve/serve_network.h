/* ctl/serve/serve_network.h: the interface, network and DHCP mode of `pxectl serve`.
 * Functions return an exit code and print the error. */
#ifndef CTL_SERVE_SERVE_NETWORK_H
#define CTL_SERVE_SERVE_NETWORK_H

#include "ctl/cli/command.h"
#include "proto/base/ip.h"
#include "proto/cred/node_conf.h"

#include <net/if.h>

struct serve_network {
	char interface[IF_NAMESIZE];
	ipaddr ip; /* IPv4 */
	unsigned prefix;
	char subnet[64]; /* its name, once serve_network_configure() has run */
	bool is_up, has_link;
	bool has_range;         /* --range names addresses */
	char other_server[160]; /* the DHCP server that the probe found; "": none */
	ipaddr offered_ip;      /* by that server */
	ipaddr other_ip;        /* from which that offer came */
	ipaddr own_server_ip;   /* the probe ignores offers with this server identifier; 0: none */
	char port_holder[128];  /* the process that has the DHCP port on this interface; "": none */
};

/* Chooses the interface by the options. `kept` is the configuration of a kept node, or NULL. */
int serve_network_choose(const struct ctl *ctl, const struct invocation *in,
	const struct node_conf *kept, struct serve_network *ret_network);
/* The same for `cluster create`: the interface whose network contains a block of addresses. `node` is
 * NULL, or an existing node, which must keep its address. */
int serve_network_choose_for_block(const struct ctl *ctl, const struct invocation *in,
	const struct node_conf *node, ipaddr first, ipaddr last, struct serve_network *ret_network);
/* Looks for other DHCP servers, for up to 5 s. A range beside one needs a confirmation. */
int serve_network_probe(const struct ctl *ctl, struct serve_network *network);
/* Stores the subnet and the pool. */
int serve_network_configure(
	struct ctl *ctl, const struct invocation *in, struct serve_network *network);
/* Turns DHCP on: as the server if the node has a pool, otherwise as a proxy. */
int serve_network_start(
	struct ctl *ctl, const struct invocation *in, const struct serve_network *network);
/* Prints which server assigns the addresses, and warns if machines cannot boot on this network. */
int serve_network_print(struct ctl *ctl, const struct serve_network *network);

/* Fails if another `pxectl serve`, a node or a TFTP server uses the interface. Otherwise the interface
 * is claimed until this process and its worker end. Returns an exit code and prints the error. */
int serve_ports_claim(const struct ctl *ctl, const struct serve_network *network);

#endif
