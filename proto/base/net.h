/* proto/base/net.h: socket addresses and server sockets. Addresses and ports are in host order. */
#ifndef PROTO_BASE_NET_H
#define PROTO_BASE_NET_H

#include "proto/base/ip.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

enum net_option {
	NET_REUSE_ADDRESS = 1, /* SO_REUSEADDR */
	NET_REUSE_PORT = 2,    /* SO_REUSEPORT */
	NET_PACKET_INFO = 4,   /* IP_PKTINFO or IPV6_RECVPKTINFO */
	NET_FREE_BIND = 8,     /* IP_FREEBIND */
	NET_NO_DELAY = 16,     /* TCP_NODELAY */
};

union net_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/* A link-local IPv6 address also needs v6.sin6_scope_id. */
union net_address net_address(ipaddr ip, uint16_t port);
socklen_t net_address_bytes(const union net_address *address);
/* 0 for the unspecified address, and for a family that is not IP. */
ipaddr net_address_ip(const struct sockaddr *address);
uint16_t net_address_port(const struct sockaddr *address);
static inline int net_family(ipaddr ip)
{
	return ip_is6(ip) ? AF_INET6 : AF_INET;
}

struct sockaddr_in net_address4(uint32_t ip, uint16_t port);
/* A bound, non-blocking, close-on-exec socket, or a negative errno. `options` is a set of enum
 * net_option. If *port is 0, the kernel chooses the port, and it is stored there. A socket has
 * one family: 0 binds to all IPv4 addresses, IP6_ANY to all IPv6 addresses. */
int net_bind_udp(ipaddr ip, uint16_t *port, unsigned options);
int net_listen_tcp(ipaddr ip, uint16_t *port, unsigned options, int backlog);
/* Whether a process listens on this unix stream socket. It sees a connection that closes at once. */
bool net_unix_has_listener(const char *path);

#endif
