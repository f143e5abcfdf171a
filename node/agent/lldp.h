/* node/agent/lldp.h: LLDP advertisements (IEEE 802.1AB, section 8.5). Pure. */
#ifndef NODE_AGENT_LLDP_H
#define NODE_AGENT_LLDP_H

#include "proto/msg/records.pb-c.h"

/* Sets the card's neighbour from a frame's payload. A malformed one changes nothing. */
void lldp_decode(const uint8_t *data, size_t bytes, Pxe__Nic *nic);

#endif
