#include "node/link/packet/packet_echo.h"

#include "proto/base/net.h"
#include "proto/wire/packet/ip_sum.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <string.h>
#include <unistd.h>

#define ECHO_MARK_AT     4  /* the identifier, the sequence number and the data */
#define ECHO_IP4_MAX     60 /* bytes of an IPv4 header */
#define ECHO_ICMP_FILTER 1  /* ICMP_FILTER of <linux/icmp.h>, which conflicts with the C library */

static const char echo_mark[] = "DHCP address probe";

static int admit_only_replies(int fd, bool is6)
{
	const uint32_t blocked = ~(1u << ICMP_ECHOREPLY);
	struct icmp6_filter filter;

	if (!is6)
		return setsockopt(fd, SOL_RAW, ECHO_ICMP_FILTER, &blocked, sizeof blocked);
	ICMP6_FILTER_SETBLOCKALL(&filter);
	ICMP6_FILTER_SETPASS(ICMP6_ECHO_REPLY, &filter);
	return setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter);
}

int packet_echo_route(int fd, bool is6, int interface_index)
{
	const uint32_t index = htonl((uint32_t)interface_index);
	const int result = setsockopt(fd, is6 ? IPPROTO_IPV6 : IPPROTO_IP,
		is6 ? IPV6_UNICAST_IF : IP_UNICAST_IF, &index, sizeof index);

	return result < 0 ? -errno : 0;
}

int packet_echo_open(const char *interface, bool is6)
{
	const int index = (int)if_nametoindex(interface);

	if (index == 0)
		return -ENODEV;
	const int fd = socket(is6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
		is6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);

	if (fd < 0)
		return -errno;
	const int result =
		admit_only_replies(fd, is6) < 0 ? -errno : packet_echo_route(fd, is6, index);

	if (result < 0)
		close(fd);
	return result < 0 ? result : fd;
}

int packet_echo_send(int fd, ipaddr ip)
{
	const union net_address host = net_address(ip, 0);
	uint8_t request[ECHO_MARK_AT + sizeof echo_mark] = {
		ip_is6(ip) ? ICMP6_ECHO_REQUEST : ICMP_ECHO};

	memcpy(request + ECHO_MARK_AT, echo_mark, sizeof echo_mark);
	if (!ip_is6(ip)) /* the kernel computes the checksum of ICMPv6 */
		ip_sum_put(request + 2, (uint16_t)~ip_sum_fold(ip_sum(0, request, sizeof request)));
	const ssize_t sent =
		sendto(fd, request, sizeof request, 0, &host.any, net_address_bytes(&host));

	return sent < 0 ? -errno : 0;
}

/* Only an IPv4 packet begins with its IP header, but both end with the mark. */
void packet_echo_receive(int fd, unsigned max, void (*on_reply)(void *ctx, ipaddr ip), void *ctx)
{
	uint8_t packet[ECHO_IP4_MAX + ECHO_MARK_AT + sizeof echo_mark];

	for (unsigned i = 0; i < max; i++) {
		union net_address from;
		socklen_t from_bytes = sizeof from;
		const ssize_t bytes =
			recvfrom(fd, packet, sizeof packet, 0, &from.any, &from_bytes);

		if (bytes < 0)
			return;
		if ((size_t)bytes >= sizeof echo_mark &&
			memcmp(packet + bytes - sizeof echo_mark, echo_mark, sizeof echo_mark) == 0)
			on_reply(ctx, net_address_ip(&from.any));
	}
}
