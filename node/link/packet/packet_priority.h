/* node/link/packet/packet_priority.h: lets DHCP and probes overtake the downloads that fill a port. */
#ifndef NODE_LINK_PACKET_PACKET_PRIORITY_H
#define NODE_LINK_PACKET_PACKET_PRIORITY_H

/* For any socket. It sets the priority in this host's queue and, where the kernel writes the IP header,
 * the same TOS as replication has. A failure is harmless. */
void packet_priority_raise(int fd);

#endif
