/* node/lease/dhcp/protocol/dhcp_explain.h: on which terms DHCP gives a machine its address, and which level of
 * the configuration says so, for `pxectl boot explain`. Pure.
 */
#ifndef NODE_LEASE_DHCP_DHCP_EXPLAIN_H
#define NODE_LEASE_DHCP_DHCP_EXPLAIN_H

#include "node/lease/dhcp/protocol/dhcp_protocol.h"

/* Adds lines for the lease time and for each option, as a network boot is answered; as_if_on: also
 * where the cluster gives no addresses. `protocol` is that of the client's family. */
void dhcp_explain(const struct dhcp_protocol *protocol, const struct model *model,
	const struct boot_client *client, bool as_if_on, Pxe__BootExplanation *explanation);

#endif
