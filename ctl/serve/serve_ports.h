/* ctl/serve/serve_ports.h: finds what would keep `pxectl serve` from starting on an interface. */
#ifndef CTL_SERVE_SERVE_PORTS_H
#define CTL_SERVE_SERVE_PORTS_H

#include "ctl/serve/serve_network.h"

/* Fails if another `pxectl serve`, a node or a TFTP server uses the interface. Otherwise the interface
 * is claimed until this process and its worker end. Returns an exit code and prints the error. */
int serve_ports_claim(const struct ctl *ctl, const struct serve_network *network);

#endif
