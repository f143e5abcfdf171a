#include "node/outbound/power/wake.h"

#include "proto/base/net.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define WAKE_PORT 9 /* discard: no system minds */

void wake_packet(const uint8_t mac[6], uint8_t ret_packet[WAKE_BYTES])
{
	memset(ret_packet, 0xff, 6);
	for (unsigned i = 1; i <= 16; i++)
		memcpy(ret_packet + (size_t)i * 6, mac, 6);
}

int wake_send(const char *interface, const uint8_t mac[6])
{
	const struct sockaddr_in everybody = net_address4(INADDR_BROADCAST, WAKE_PORT);
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), on = 1, result = 0;
	uint8_t packet[WAKE_BYTES];

	wake_packet(mac, packet);
	if (fd < 0)
		return -errno;
	if (setsockopt(fd, SOL_SOCKET, SO_BROADCAST, &on, sizeof on) != 0 ||
		setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, interface,
			(socklen_t)strlen(interface)) != 0 ||
		sendto(fd, packet, sizeof packet, 0, (const struct sockaddr *)&everybody,
			sizeof everybody) < 0)
		result = -errno;
	close(fd);
	return result;
}
