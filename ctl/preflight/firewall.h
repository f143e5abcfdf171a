/* ctl/preflight/firewall.h: which ports does this host's firewall block, and which command opens them?
 *
 * The test is that of proto/host/firewall_loop.h, so it works with any kind of rules. A probe that cannot
 * be sent counts as admitted. Sets of ports consist of PORT_BIT(). */
#ifndef CTL_PREFLIGHT_FIREWALL_H
#define CTL_PREFLIGHT_FIREWALL_H

#include "ctl/preflight/port_table.h"
#include "proto/diag/diag.h"

/* How requests arrive at this host. */
struct firewall_path {
	const char *interface; /* borrowed */
	ipaddr own_ip;
	ipaddr machine_ip, node_ip; /* the second is the source for PORTS_OF_NODES */
	bool is_routed;             /* the machine is behind a router and a relay */
	uint16_t port[PORT_COUNT];
};

/* The path on the boot interface, from some address in the node's network. */
struct firewall_path firewall_path_of(const struct node_conf *conf);
/* Returns those of `ports` that are blocked. */
unsigned firewall_closed_ports(const struct firewall_path *path, unsigned ports);
bool firewall_drops_udp(const char *interface, ipaddr source, ipaddr destination, uint16_t port);
/* "UDP 69 and TCP 80, 7440-7442". Returns ret_text. */
const char *firewall_describe(
	const struct firewall_path *path, unsigned ports, char ret_text[DIAG_TEXT_BYTES]);
/* A sentence that ends with the command for the firewall that runs on this host. */
void firewall_advise(const struct firewall_path *path, unsigned ports, bool is_temporary,
	char ret_text[DIAG_TEXT_BYTES]);

#endif
