#include "proto/host/packet_info.h"

#include <string.h>

struct packet_info packet_info_get(struct msghdr *message)
{
	for (struct cmsghdr *cmsg = CMSG_FIRSTHDR(message); cmsg != NULL;
		cmsg = CMSG_NXTHDR(message, cmsg)) {
		struct in_pktinfo v4;
		struct in6_pktinfo v6;

		if (cmsg->cmsg_level == IPPROTO_IP && cmsg->cmsg_type == IP_PKTINFO &&
			cmsg->cmsg_len >= CMSG_LEN(sizeof v4)) {
			memcpy(&v4, CMSG_DATA(cmsg), sizeof v4);
			return (struct packet_info){ntohl(v4.ipi_spec_dst.s_addr), v4.ipi_ifindex};
		}
		if (cmsg->cmsg_level == IPPROTO_IPV6 && cmsg->cmsg_type == IPV6_PKTINFO &&
			cmsg->cmsg_len >= CMSG_LEN(sizeof v6)) {
			memcpy(&v6, CMSG_DATA(cmsg), sizeof v6);
			return (struct packet_info){
				ip_read(v6.ipi6_addr.s6_addr, IP_BYTES_MAX), (int)v6.ipi6_ifindex};
		}
	}
	return (struct packet_info){0, 0};
}

static void put(struct msghdr *message, int level, int type, const void *data, size_t bytes)
{
	const struct cmsghdr header = {
		.cmsg_len = CMSG_LEN(bytes), .cmsg_level = level, .cmsg_type = type};
	uint8_t *control = message->msg_control;

	message->msg_controllen = CMSG_SPACE(bytes);
	memset(control, 0, message->msg_controllen);
	memcpy(control, &header, sizeof header);
	memcpy(control + CMSG_LEN(0), data, bytes);
}

void packet_info_set_source(struct msghdr *message, ipaddr local_ip)
{
	if (ip_is6(local_ip)) {
		struct in6_pktinfo v6 = {.ipi6_ifindex = 0};

		ip_write(local_ip, v6.ipi6_addr.s6_addr);
		put(message, IPPROTO_IPV6, IPV6_PKTINFO, &v6, sizeof v6);
	} else {
		const struct in_pktinfo v4 = {.ipi_spec_dst.s_addr = htonl(ip_v4(local_ip))};

		put(message, IPPROTO_IP, IP_PKTINFO, &v4, sizeof v4);
	}
}
