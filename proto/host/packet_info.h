/* proto/host/packet_info.h: the local address and interface of a packet, in the control message
 * IP_PKTINFO or IPV6_PKTINFO (NET_PACKET_INFO in proto/base/net.h). Pure. */
#ifndef PROTO_HOST_PACKET_INFO_H
#define PROTO_HOST_PACKET_INFO_H

#include "proto/base/ip.h"

#include <netinet/in.h>
#include <sys/socket.h>

#define PACKET_INFO_BYTES CMSG_SPACE(sizeof(struct in6_pktinfo)) /* for either family */

struct packet_info {
	/* The destination; for an IPv4 broadcast, the host's address on that link. */
	ipaddr local_ip;
	int interface_index;
};

/* All zero if the message has none. */
struct packet_info packet_info_get(struct msghdr *message);
/* Makes the message leave from `local_ip`. Its msg_control must point to PACKET_INFO_BYTES that are
 * aligned for a struct cmsghdr. */
void packet_info_set_source(struct msghdr *message, ipaddr local_ip);

#endif
