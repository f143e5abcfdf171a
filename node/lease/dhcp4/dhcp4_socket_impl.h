/* node/lease/dhcp4/dhcp4_socket_impl.h: the state behind dhcp4_socket.h. dhcp4_socket.c opens the sockets;
 * dhcp4_socket_receive.c and dhcp4_socket_send.c use them. */
#ifndef NODE_LEASE_DHCP4_DHCP4_SOCKET_IMPL_H
#define NODE_LEASE_DHCP4_DHCP4_SOCKET_IMPL_H

#include "node/lease/dhcp4/dhcp4_socket.h"
#include "proto/base/net.h"
#include "proto/wire/dhcp/dhcp4.h"
#include <time.h>

#define CONTROL_BYTES (CMSG_SPACE(sizeof(struct in_pktinfo)) + CMSG_SPACE(sizeof(struct timespec)))

/* One packet to receive; one byte more than is accepted tells a longer one. */
struct dhcp4_receive {
	uint8_t packet[DHCP_INPUT_MAX + 1];
	struct sockaddr_in from;
	_Alignas(struct cmsghdr) uint8_t control[CONTROL_BYTES];
};

struct dhcp4_socket {
	int udp[DHCP4_DOORS]; /* -1: not ours */
	int beside; /* packet socket that reads what comes to the ports of another server; or -1 */
	int raw;    /* frames */
	int ip;     /* raw IP: source port 67 when the port is another's */
	int interface_index;
	bool is_ethernet;
	char interface[32];
	uint32_t own_ip;
	size_t service_count;
	uint32_t service_ip[MODEL_SERVICE_MAX];
	char holder[DHCP4_DOORS][DHCP4_SOCKET_HOLDER];
	uint16_t identification; /* of raw IP packets */
	uint64_t failed;
	int failed_errno;
	size_t queued;
	struct dhcp_reply queue[DHCP4_SOCKET_QUEUE];
	struct dhcp4_receive receive[DHCP4_SOCKET_BATCH];
	struct mmsghdr headers[DHCP4_SOCKET_BATCH]; /* of `receive` */
	struct iovec header_parts[DHCP4_SOCKET_BATCH];
	int unused_headers; /* at the end of the array; they are still prepared */
};

static inline uint16_t dhcp4_socket_port(enum dhcp4_door door)
{
	return door == DHCP4_DOOR_PXE ? DHCP4_PXE_PORT : DHCP4_SERVER_PORT;
}

#endif
