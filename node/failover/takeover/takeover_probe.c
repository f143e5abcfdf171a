#include "node/failover/takeover/takeover_probe.h"

#include "proto/base/net.h"

#include <errno.h>
#include <linux/filter.h>
#include <sys/socket.h>
#include <unistd.h>

#define BUFFER_BYTES (8 << 20) /* thousands of clients reply at once */
#define PACKET_BYTES 128u      /* the longest headers, and a byte of data */

int takeover_probe_open(ipaddr local_ip)
{
	union net_address local = net_address(local_ip, 0);
	int fd = socket(net_family(local_ip), SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_TCP);
	const int bytes = BUFFER_BYTES;
	uint8_t byte;

	if (fd < 0)
		return -errno;
	if (bind(fd, &local.any, net_address_bytes(&local)) != 0) {
		int error = errno;
		close(fd);
		return -error;
	}
	/* Until it was bound, it received the segments of all addresses. */
	takeover_probe_select(fd, local_ip, NULL, 0);
	for (unsigned i = 0; i < 1024 && recv(fd, &byte, sizeof byte, 0) >= 0; i++)
		;
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes);
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof bytes);
	return fd;
}

/* Here and in takeover_probe_receive(), only packets of IPv4 begin with their IP header. */
void takeover_probe_select(int fd, ipaddr local_ip, const uint16_t *ports, size_t count)
{
	struct sock_filter code[TAKEOVER_PROBE_PORTS_MAX + 4] = {
		BPF_STMT(ip_is6(local_ip) ? BPF_LDX | BPF_IMM : BPF_LDX | BPF_B | BPF_MSH, 0),
		BPF_STMT(BPF_LD | BPF_H | BPF_IND, 0)};
	struct sock_fprog program = {.len = 2, .filter = code};

	if (count <= TAKEOVER_PROBE_PORTS_MAX) {
		for (size_t i = 0; i < count; i++)
			code[program.len++] = (struct sock_filter)BPF_JUMP(
				BPF_JMP | BPF_JEQ, ports[i], (uint8_t)(count - i), 0);
		code[program.len++] = (struct sock_filter)BPF_STMT(BPF_RET, 0);
	}
	code[program.len++] = (struct sock_filter)BPF_STMT(BPF_RET, UINT32_MAX);
	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_DETACH_FILTER, &(int){0}, sizeof(int));
}

void takeover_probe_send(int fd, const struct tcp_segment *segment)
{
	union net_address client = net_address(segment->ends.client_ip, 0);
	uint8_t header[TCP_SEGMENT_BYTES];

	tcp_segment_encode(segment, header);
	(void)sendto(fd, header, sizeof header, 0, &client.any, net_address_bytes(&client));
}

int takeover_probe_receive(int fd, ipaddr local_ip, struct tcp_segment *ret_segment)
{
	uint8_t packet[PACKET_BYTES] = {0};
	union net_address client = {0};
	ssize_t got =
		recvfrom(fd, packet, sizeof packet, 0, &client.any, &(socklen_t){sizeof client});
	size_t at = ip_is6(local_ip) ? 0 : 4u * (packet[0] & 15u);

	if (got < 0)
		return -errno;
	if ((size_t)got < at || !tcp_segment_decode(packet + at, (size_t)got - at, ret_segment))
		return -EBADMSG;
	ret_segment->ends.local_ip = local_ip;
	ret_segment->ends.client_ip = net_address_ip(&client.any);
	return 0;
}
