#include "proto/host/echo.h"

#include "proto/base/net.h"
#include "proto/wire/packet/ip_sum.h"

#include <assert.h>
#include <netinet/ip_icmp.h>
#include <string.h>
#include <unistd.h>

#define IP4_HEADER_BYTES 20u
#define ECHO_ID          0x70
#define ECHO_ID_AT       4
#define ECHO_PACKETS_MAX 64u /* read in one step */

int echo_open(const char *interface, ipaddr ip)
{
	const union net_address host = net_address(ip, 0);
	const int unfragmented = IP_PMTUDISC_PROBE;
	int fd = socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_ICMP);

	if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, interface,
				(socklen_t)strlen(interface)) != 0 ||
			       setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &unfragmented,
				       sizeof unfragmented) != 0 ||
			       connect(fd, &host.any, net_address_bytes(&host)) != 0)) {
		close(fd);
		return -1;
	}
	return fd;
}

void echo_send(int fd, uint16_t bytes)
{
	uint8_t request[ECHO_BYTES_MAX] = {ICMP_ECHO, [ECHO_ID_AT] = ECHO_ID};

	assert(bytes >= ECHO_BYTES_MIN && bytes <= ECHO_BYTES_MAX);
	ip_sum_put(request + 2, (uint16_t)~ip_sum_fold(ip_sum(0, request, ICMP_MINLEN)));
	(void)send(fd, request, bytes - IP4_HEADER_BYTES, 0);
}

uint16_t echo_receive(int fd)
{
	uint8_t head[IP4_HEADER_BYTES + ICMP_MINLEN];
	ssize_t bytes = 0, largest = 0;

	for (unsigned i = 0; i < ECHO_PACKETS_MAX && bytes >= 0; i++) {
		bytes = recv(fd, head, sizeof head, MSG_TRUNC);
		if (bytes >= (ssize_t)sizeof head && head[IP4_HEADER_BYTES] == ICMP_ECHOREPLY &&
			head[IP4_HEADER_BYTES + ECHO_ID_AT] == ECHO_ID && bytes > largest)
			largest = bytes;
	}
	return (uint16_t)largest;
}
