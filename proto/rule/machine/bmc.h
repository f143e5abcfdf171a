/* proto/rule/machine/bmc.h: where a machine's management controller is, as a host's field `bmc` says it:
 *
 *   redfish://10.0.9.7              by HTTPS, port 443
 *   redfish://10.0.9.7:8443/Blade2  ... this one of its several systems
 *   ipmi://n07-bmc.example          IPMI 2.0, port 623
 *   ipmi://[2001:db8:9::7]:6230
 *
 * Pure.
 */
#ifndef PROTO_RULE_BMC_H
#define PROTO_RULE_BMC_H

#include "proto/base/ip.h"

#include <stdint.h>

#define BMC_URL_BYTES 200 /* with NUL */

enum bmc_kind { BMC_NONE, BMC_REDFISH, BMC_IPMI };

struct bmc {
	enum bmc_kind kind; /* NONE: the text is empty */
	char address[128];  /* or name; as the host of a URL, so IPv6 is in brackets */
	ipaddr ip6;         /* 0 unless it is an IPv6 address */
	uint16_t port;
	char system[64]; /* "": the only one */
};

/* NULL, or what is wrong, to stand behind "bmc of host n07 ". */
const char *bmc_parse(const char *text, struct bmc *ret_bmc);

#endif
