/* proto/base/net.h: IPv4 socket addresses and server sockets. Addresses and ports are in host order. */
#ifndef PROTO_BASE_NET_H
#define PROTO_BASE_NET_H

#include <netinet/in.h>
#include <stdint.h>

enum net_option {
	NET_REUSE_ADDRESS = 1, /* SO_REUSEADDR */
	NET_REUSE_PORT = 2,    /* SO_REUSEPORT */
	NET_PACKET_INFO = 4,   /* IP_PKTINFO */
	NET_FREE_BIND = 8,     /* IP_FREEBIND */
	NET_NO_DELAY = 16,     /* TCP_NODELAY */
};

struct sockaddr_in net_address(uint32_t ip, uint16_t port);
/* A bound, non-blocking, close-on-exec socket, or a negative errno. `options` is a set of enum
 * net_option. If *port is 0, the kernel chooses the port, and it is stored there. */
int net_bind_udp(uint32_t ip, uint16_t *port, unsigned options);
int net_listen_tcp(uint32_t ip, uint16_t *port, unsigned options, int backlog);

#endif
