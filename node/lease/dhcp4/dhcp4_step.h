/* node/lease/dhcp4/dhcp4_step.h: what the functions of dhcp4_protocol share. Pure; private. */
#ifndef NODE_LEASE_DHCP4_DHCP4_STEP_H
#define NODE_LEASE_DHCP4_DHCP4_STEP_H

#include "node/lease/dhcp/engine/dhcp_step.h"
#include "node/lease/dhcp4/dhcp4_reply.h"

static inline const struct dhcp4_request *dhcp4_step_request(const struct dhcp_step *step)
{
	return (const struct dhcp4_request *)step->request;
}

/* ---- dhcp4_send.c */
/* Do clients know the cluster by this address, or did they before its service addresses changed? */
bool dhcp4_send_is_identifier(const struct model *model, uint32_t ip);
/* The server identifier of a reply to this request. */
uint32_t dhcp4_send_server_id(const struct dhcp_step *step);
/* Builds the reply and counts it. false: it is too long, and the request was dropped. */
bool dhcp4_send_plan(struct dhcp_step *step, const struct dhcp4_plan *plan);
/* As dhcp_protocol.send. */
bool dhcp4_send(struct dhcp_step *step, const struct dhcp_plan *decided);

/* ---- dhcp4_proxy.c */
/* Every node does this for every request, whichever node answers it. */
void dhcp4_proxy_observe(struct dhcp_step *step);
void dhcp4_proxy_answer(struct dhcp_step *step);

#endif
