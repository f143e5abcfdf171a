/* ctl/preflight/own_address.h: how one of this host's addresses is configured. */
#ifndef CTL_PREFLIGHT_OWN_ADDRESS_H
#define CTL_PREFLIGHT_OWN_ADDRESS_H

#include "proto/base/ip.h"
#include "proto/diag/diag.h"

#define OWN_ADDRESS_ADVICE_BYTES (DIAG_TEXT_BYTES - 120) /* leaves room for the warning itself */

struct own_address {
	ipaddr ip;
	unsigned prefix_bits;
	bool exists;
	bool is_leased; /* it is an IPv4 address with a lifetime, as DHCP clients configure it */
};

struct own_address own_address_find(const char *interface, ipaddr ip);
/* Another address in the same network. */
ipaddr own_address_neighbour(const struct own_address *own);
/* How to make the address static. It may run nmcli. */
void own_address_advise(const struct own_address *own, const char *interface,
	char ret_text[OWN_ADDRESS_ADVICE_BYTES]);

#endif
