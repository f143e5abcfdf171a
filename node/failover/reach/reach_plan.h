/* node/failover/reach/reach_plan.h: which requests of machines must the host's firewall admit? Pure.
 *
 * A port that no machine needs may be closed: DHCP without an address to lease, TFTP and HTTP without
 * anything to boot, and TFTP while the firmware of all machines that were seen boots by HTTP. Proxy
 * DHCP and the link's own DHCPv6 are read from packet sockets, which the firewall does not filter.
 * Relayed DHCPv6 is not tested: a firewall may admit only the relays, whose addresses are not known.
 */
#ifndef NODE_FAILOVER_REACH_REACH_PLAN_H
#define NODE_FAILOVER_REACH_REACH_PLAN_H

#include "proto/wire/packet/firewall_probe.h"
#include "store/model/model.h"

/* By enum firewall_service. */
struct reach_plan {
	struct firewall_flow flow[FIREWALL_SERVICES]; /* a destination port of 0 is not tested */
	/* The firewall may admit this flow instead. Its destination is 0 if there is none. */
	struct firewall_flow alternative[FIREWALL_SERVICES];
	ipaddr machine_ip; /* of the IPv4 flows */
};

/* The setting `firewall-check`. */
bool reach_plan_is_enabled(const struct model *model);
/* For an additional interface of `self`, or for its boot interface (""). The machine is in a pool,
 * preferably one of the node's own subnet. `self` may be NULL. */
struct reach_plan reach_plan_of(const struct model *model, const Pxe__Member *self,
	const char *additional, uint16_t tftp_port, uint16_t http_port);

#endif
