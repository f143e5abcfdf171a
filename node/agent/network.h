/* node/agent/network.h: the machine's network cards. */
#ifndef NODE_AGENT_NETWORK_H
#define NODE_AGENT_NETWORK_H

#include "node/agent/job.h"
#include "proto/msg/records.pb-c.h"

/* Configures the card that booted, in the address family of the nodes, and waits until one answers. */
void network_start(struct job *job);
/* Appends all cards, the one that booted first, and listens for their LLDP neighbours. */
void network_inspect(struct job *job, Pxe__Hardware *hardware);

#endif
