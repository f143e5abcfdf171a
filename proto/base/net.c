#include "proto/base/net.h"

#include "proto/base/array.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

struct sockaddr_in net_address4(uint32_t ip, uint16_t port)
{
	return (struct sockaddr_in){
		.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(ip)};
}

union net_address net_address(ipaddr ip, uint16_t port)
{
	union net_address address = {.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)}};

	if (ip_is6(ip))
		ip_write(ip, address.v6.sin6_addr.s6_addr);
	else
		address.v4 = net_address4(ip_v4(ip), port);
	return address;
}

socklen_t net_address_bytes(const union net_address *address)
{
	return address->any.sa_family == AF_INET6 ? sizeof address->v6 : sizeof address->v4;
}

/* Copies no more than the family's size. */
static union net_address copy_of(const struct sockaddr *address)
{
	union net_address copy = {.v6 = {0}};

	if (address->sa_family == AF_INET)
		memcpy(&copy, address, sizeof copy.v4);
	else if (address->sa_family == AF_INET6)
		memcpy(&copy, address, sizeof copy.v6);
	return copy;
}

ipaddr net_address_ip(const struct sockaddr *address)
{
	union net_address copy = copy_of(address);

	return copy.any.sa_family == AF_INET6 ? ip_read(copy.v6.sin6_addr.s6_addr, IP_BYTES_MAX)
					      : ntohl(copy.v4.sin_addr.s_addr);
}

uint16_t net_address_port(const struct sockaddr *address)
{
	union net_address copy = copy_of(address);

	return ntohs(copy.any.sa_family == AF_INET6 ? copy.v6.sin6_port : copy.v4.sin_port);
}

static bool set_options(int fd, int family, unsigned options)
{
	static const struct {
		unsigned option;
		int family; /* 0: both */
		int level, name;
	} known[] = {{NET_REUSE_ADDRESS, 0, SOL_SOCKET, SO_REUSEADDR},
		{NET_REUSE_PORT, 0, SOL_SOCKET, SO_REUSEPORT},
		{NET_PACKET_INFO, AF_INET, IPPROTO_IP, IP_PKTINFO},
		{NET_PACKET_INFO, AF_INET6, IPPROTO_IPV6, IPV6_RECVPKTINFO},
		{NET_FREE_BIND, 0, IPPROTO_IP, IP_FREEBIND},
		{NET_NO_DELAY, 0, IPPROTO_TCP, TCP_NODELAY}};
	const int on = 1;

	if (family == AF_INET6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on) != 0)
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(known); i++)
		if ((options & known[i].option) != 0 &&
			(known[i].family == 0 || known[i].family == family) &&
			setsockopt(fd, known[i].level, known[i].name, &on, sizeof on) != 0)
			return false;
	return true;
}

static int open_bound(int type, ipaddr ip, uint16_t *port, unsigned options, int backlog)
{
	union net_address address = net_address(ip, *port);
	socklen_t bytes = net_address_bytes(&address);
	int fd = socket(net_family(ip), type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -errno;
	if (!set_options(fd, net_family(ip), options) || bind(fd, &address.any, bytes) != 0 ||
		(type == SOCK_STREAM && listen(fd, backlog) != 0) ||
		getsockname(fd, &address.any, &bytes) != 0) {
		int error = -errno;

		close(fd);
		return error;
	}
	*port = net_address_port(&address.any);
	return fd;
}

int net_bind_udp(ipaddr ip, uint16_t *port, unsigned options)
{
	return open_bound(SOCK_DGRAM, ip, port, options, 0);
}

int net_listen_tcp(ipaddr ip, uint16_t *port, unsigned options, int backlog)
{
	return open_bound(SOCK_STREAM, ip, port, options, backlog);
}

bool net_unix_has_listener(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return false;
	snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
	/* EAGAIN means that the listener's backlog is full. */
	const bool has_listener =
		connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 ||
		errno == EAGAIN;
	close(fd);
	return has_listener;
}
