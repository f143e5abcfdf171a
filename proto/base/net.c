#include "proto/base/net.h"

#include "proto/base/array.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <unistd.h>

struct sockaddr_in net_address(uint32_t ip, uint16_t port)
{
	return (struct sockaddr_in){
		.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(ip)};
}

static bool set_options(int fd, unsigned options)
{
	static const struct {
		unsigned option;
		int level, name;
	} known[] = {{NET_REUSE_ADDRESS, SOL_SOCKET, SO_REUSEADDR},
		{NET_REUSE_PORT, SOL_SOCKET, SO_REUSEPORT},
		{NET_PACKET_INFO, IPPROTO_IP, IP_PKTINFO}, {NET_FREE_BIND, IPPROTO_IP, IP_FREEBIND},
		{NET_NO_DELAY, IPPROTO_TCP, TCP_NODELAY}};
	const int on = 1;

	for (size_t i = 0; i < ARRAY_COUNT(known); i++)
		if ((options & known[i].option) != 0 &&
			setsockopt(fd, known[i].level, known[i].name, &on, sizeof on) != 0)
			return false;
	return true;
}

static int open_bound(int type, uint32_t ip, uint16_t *port, unsigned options, int backlog)
{
	struct sockaddr_in address = net_address(ip, *port);
	socklen_t bytes = sizeof address;
	int fd = socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -errno;
	if (!set_options(fd, options) || bind(fd, (struct sockaddr *)&address, bytes) != 0 ||
		(type == SOCK_STREAM && listen(fd, backlog) != 0) ||
		getsockname(fd, (struct sockaddr *)&address, &bytes) != 0) {
		int error = -errno;

		close(fd);
		return error;
	}
	*port = ntohs(address.sin_port);
	return fd;
}

int net_bind_udp(uint32_t ip, uint16_t *port, unsigned options)
{
	return open_bound(SOCK_DGRAM, ip, port, options, 0);
}

int net_listen_tcp(uint32_t ip, uint16_t *port, unsigned options, int backlog)
{
	return open_bound(SOCK_STREAM, ip, port, options, backlog);
}
