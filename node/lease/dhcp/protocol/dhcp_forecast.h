/* node/lease/dhcp/protocol/dhcp_forecast.h: the link, subnet and address of a machine's next network
 * boot, for `boot explain`. The model decides as it does for a real request. Pure. */
#ifndef NODE_LEASE_DHCP_PROTOCOL_DHCP_FORECAST_H
#define NODE_LEASE_DHCP_PROTOCOL_DHCP_FORECAST_H

#include "node/boot/boot.h"
#include "proto/diag/diag.h"
#include "proto/rule/machine/traits.h"
#include "store/model/model.h"

/* The caller sets the members up to `down_count`, and the others to zero. All pointers are borrowed. */
struct dhcp_forecast {
	const struct model *model;
	const struct boot_source *source;
	const Pxe__Member *self;
	ipaddr named_ip; /* on the link to assume; 0: where it was last seen; IP6_ANY: that, in IPv6 */
	bool as_if_on;                  /* assume that the cluster's DHCP is on */
	const Pxe__Member *const *down; /* servers whose fallback pools are not available */
	size_t down_count;

	ipaddr link_ip;
	const Pxe__Subnet *link; /* NULL: no subnet has link_ip */
	const char *link_from;
	ipaddr reserved_ip;   /* the host's on this link, whether or not it gets it; 0: none */
	ipaddr pool_ip;       /* an example of the new pool address that it gets; 0: it gets none */
	char pools[160];      /* from which that address may come */
	struct diag obstacle; /* why it does not get its reserved address */
	struct diag refusal;  /* why it gets no address */
	struct traits_values first,
		ipxe; /* of the boot's first request, and of the iPXE that it loads */
	struct boot_client firmware;
	bool knows_traits; /* the machine has sent them in each stage of a network boot */
};

/* Fills in the forecast, and the client's `ip`, `ip_from` and `subnet_ip`. Its `ip` stays 0 for a new
 * pool address, which is chosen only with the offer. Returns NULL, or why there is no link to assume.
 * A client without a user class or a client identifier gets those of the boot's last stage, and then
 * borrows from the forecast. */
const char *dhcp_forecast_run(struct dhcp_forecast *forecast, struct boot_client *client);
/* Adds lines for the link, the pools and the problems. */
void dhcp_forecast_explain(const struct dhcp_forecast *forecast, Pxe__BootExplanation *explanation);

#endif
