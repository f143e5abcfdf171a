/* node/lease/dhcp6/dhcp6_reply.h: builds ADVERTISE and REPLY into a step's effects, and counts them.
 *
 * Pure. Both functions return false if the reply is too long; the request is then dropped.
 */
#ifndef NODE_LEASE_DHCP6_DHCP6_REPLY_H
#define NODE_LEASE_DHCP6_DHCP6_REPLY_H

#include "node/lease/dhcp/engine/dhcp_step.h"
#include "node/lease/dhcp6/dhcp6_request.h"

#define DHCP6_REPLY_MAX         1452 /* one Ethernet frame */
#define DHCP6_SERVER_DUID_BYTES (2 + DHCP6_UUID_BYTES)

static inline const struct dhcp6_request *dhcp6_step_request(const struct dhcp_step *step)
{
	return (const struct dhcp6_request *)step->request;
}

/* A DUID-UUID of the cluster's id: to clients all nodes are one server [P4]. */
void dhcp6_reply_server_duid(const struct model *model, uint8_t ret_duid[DHCP6_SERVER_DUID_BYTES]);

/* As dhcp_protocol.send. DHCPv6 has no NAK: a refusal is NoAddrsAvail in each IA_NA. */
bool dhcp6_reply_send(struct dhcp_step *step, const struct dhcp_plan *plan);
/* The REPLY to a CONFIRM, RELEASE or DECLINE, or to a REQUEST for an address of another link. */
bool dhcp6_reply_status(struct dhcp_step *step, enum dhcp6_status status, const char *text);

#endif
