/* ctl/preflight/firewall.h: which ports does this host's firewall block, and which command opens them?
 *
 * The test is that of proto/host/firewall_loop.h, so it works with any kind of rules. A probe that cannot
 * be sent counts as admitted. Sets of ports consist of PORT_BIT(). */
#ifndef CTL_PREFLIGHT_FIREWALL_H
#define CTL_PREFLIGHT_FIREWALL_H

#include "ctl/preflight/port_table.h"
#include "proto/diag/diag.h"

/* Returns those of `ports` that are blocked. The nodes' own ports are tested from `node_ip`, and the others
 * from `machine_ip`. */
unsigned firewall_closed_ports(
	const struct node_conf *conf, unsigned ports, ipaddr machine_ip, ipaddr node_ip);
bool firewall_drops_udp(const char *interface, ipaddr source, ipaddr destination, uint16_t port);
/* "UDP 69 and TCP 80, 7440-7442". Returns ret_text. */
const char *firewall_describe(
	const struct node_conf *conf, unsigned ports, char ret_text[DIAG_TEXT_BYTES]);
/* A sentence that ends with the command for the firewall that runs on this host. */
void firewall_advise(const struct node_conf *conf, unsigned ports, bool is_temporary,
	char ret_text[DIAG_TEXT_BYTES]);

#endif
