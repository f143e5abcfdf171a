#include "proto/host/segment.h"

#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

int segment_open(const char *interface, uint16_t ethertype, uint8_t ret_mac[6],
	struct sockaddr_ll *ret_everybody)
{
	struct sockaddr_ll address = {.sll_family = AF_PACKET,
		.sll_protocol = htons(ethertype),
		.sll_ifindex = (int)if_nametoindex(interface)};
	struct ifreq request = {0};
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), result = 0;

	if (fd < 0)
		return -errno;
	snprintf(request.ifr_name, sizeof request.ifr_name, "%s", interface);
	if (bind(fd, (const struct sockaddr *)&address, sizeof address) < 0 ||
		ioctl(fd, SIOCGIFHWADDR, &request) < 0)
		result = -errno;
	else if (request.ifr_hwaddr.sa_family != ARPHRD_ETHER)
		result = -ENODEV;
	if (result < 0) {
		close(fd);
		return result;
	}
	memcpy(ret_mac, request.ifr_hwaddr.sa_data, 6);
	*ret_everybody = address;
	ret_everybody->sll_halen = 6;
	memset(ret_everybody->sll_addr, 0xff, 6);
	return fd;
}
