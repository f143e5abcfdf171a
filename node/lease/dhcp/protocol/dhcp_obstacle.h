/* node/lease/dhcp/protocol/dhcp_obstacle.h: why a client gets no address, or not its reserved one, and
 * the remedy. The engine's events and `boot explain` share these texts. Pure. */
#ifndef NODE_LEASE_DHCP_PROTOCOL_DHCP_OBSTACLE_H
#define NODE_LEASE_DHCP_PROTOCOL_DHCP_OBSTACLE_H

#include "proto/diag/diag.h"
#include "store/model/model.h"

/* Returns true and fills *ret_why if the client's host reserves an address of the link's family, but
 * would not be offered it. */
bool dhcp_obstacle_of_reservation(const struct model *model, struct model_client client,
	uint64_t now_ms, struct diag *ret_why);
/* Returns true and fills *ret_why if a reservation of this address has no effect, because the cluster is
 * only a DHCP proxy in its subnet. */
bool dhcp_obstacle_of_proxy(const struct model *model, ipaddr ip, struct diag *ret_why);
/* Describes an Offer or a Bind that the model has refused. */
void dhcp_obstacle_of_refusal(const struct model *model, struct model_client client,
	const struct model_result *result, struct diag *ret_why);
/* Describes a reservation of the relay's own address. */
void dhcp_obstacle_of_relay(const Pxe__Host *host, ipaddr ip, struct diag *ret_why);

#endif
