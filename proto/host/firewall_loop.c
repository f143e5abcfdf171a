#include "proto/host/firewall_loop.h"

#include "proto/base/array.h"
#include "proto/base/net.h"
#include "proto/host/firewall_rewrite.h"

#include <linux/filter.h>
#include <netinet/in.h>
#include <unistd.h>

#define IP4_TTL_AT   8
#define IP4_PORTS_AT 20
#define PORT_BYTES   2

static bool set_option(int fd, int level, int option, int value)
{
	return setsockopt(fd, level, option, &value, sizeof value) == 0;
}

/* Recognises the probe by its destination port (in ICMPv6, its checksum), and by its TTL or its last
 * byte. Masquerading may change the source port. A raw IPv6 socket does not see the IP header. */
static bool attach_filter(int fd, const uint8_t *packet, bool is6)
{
	const uint8_t *seen = packet + (is6 ? IP6_HEADER_BYTES : 0);
	const uint32_t first_at = (is6 ? 0 : IP4_PORTS_AT) + PORT_BYTES;
	const uint32_t second_at =
		is6 ? FIREWALL_PROBE_BYTES_MAX - IP6_HEADER_BYTES - 1 : IP4_TTL_AT;
	const uint32_t port = (uint32_t)seen[first_at] << 8 | seen[first_at + 1];
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, second_at),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, seen[second_at], 0, 3),
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, first_at),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, port, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, FIREWALL_PROBE_BYTES_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog program = {ARRAY_COUNT(code), code};

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

static bool prepare_sending(int fd, bool is6, int interface_index)
{
	const struct ip_mreqn interface = {.imr_ifindex = interface_index};

	if (is6)
		return set_option(fd, IPPROTO_IPV6, IPV6_HDRINCL, 1);
	return set_option(fd, IPPROTO_IP, IP_HDRINCL, 1) &&
	       setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &interface, sizeof interface) == 0;
}

bool firewall_loop_has_returned(int fd)
{
	return recv(fd, NULL, 0, MSG_TRUNC) >= 0;
}

/* The socket is bound to the interface, because the probes of other interfaces pass the same filter. */
int firewall_loop_send(
	const struct firewall_flow *flow, enum firewall_service service, int interface_index)
{
	const bool is6 = firewall_is6(service);
	const union net_address group =
		net_address(is6 ? FIREWALL_PROBE_GROUP6 : INADDR_ALLHOSTS_GROUP, 0);
	uint8_t packet[FIREWALL_PROBE_BYTES_MAX];
	size_t bytes = firewall_probe_encode(flow, service, packet);
	int fd = socket(group.any.sa_family, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
		(int)firewall_protocol(service));

	if (fd < 0)
		return -1;
	bool is_ready = attach_filter(fd, packet, is6) &&
			set_option(fd, SOL_SOCKET, SO_BINDTOIFINDEX, interface_index) &&
			prepare_sending(fd, is6, interface_index) &&
			(!firewall_rewrite_applies(flow) ||
				set_option(fd, SOL_SOCKET, SO_PRIORITY, FIREWALL_REWRITE_PRIORITY));

	while (is_ready && firewall_loop_has_returned(fd))
		continue; /* other packets arrived before the filter was attached */
	if (is_ready && sendto(fd, packet, bytes, 0, &group.any, net_address_bytes(&group)) >= 0)
		return fd;
	close(fd);
	return -1;
}
