#include "node/failover/reset/tcp_probe.h"

#include "proto/base/net.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define BUFFER_BYTES (8 << 20) /* thousands of clients reply at once */
#define PACKET_BYTES 128u      /* the longest headers, and a byte of data */

int tcp_probe_open(ipaddr local_ip)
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
	tcp_probe_select(fd, local_ip, NULL, 0);
	for (unsigned i = 0; i < 1024 && recv(fd, &byte, sizeof byte, 0) >= 0; i++)
		;
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes);
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof bytes);
	return fd;
}

/* Here and in tcp_probe_receive(), only packets of IPv4 begin with their IP header. */
void tcp_probe_select(int fd, ipaddr local_ip, const uint16_t *ports, size_t count)
{
	struct sock_filter code[TCP_PROBE_PORTS_MAX + 4] = {
		BPF_STMT(ip_is6(local_ip) ? BPF_LDX | BPF_IMM : BPF_LDX | BPF_B | BPF_MSH, 0),
		BPF_STMT(BPF_LD | BPF_H | BPF_IND, 0)};
	struct sock_fprog program = {.len = 2, .filter = code};

	if (count <= TCP_PROBE_PORTS_MAX) {
		for (size_t i = 0; i < count; i++)
			code[program.len++] = (struct sock_filter)BPF_JUMP(
				BPF_JMP | BPF_JEQ, ports[i], (uint8_t)(count - i), 0);
		code[program.len++] = (struct sock_filter)BPF_STMT(BPF_RET, 0);
	}
	code[program.len++] = (struct sock_filter)BPF_STMT(BPF_RET, UINT32_MAX);
	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_DETACH_FILTER, &(int){0}, sizeof(int));
}

static void send_segment(int fd, const struct tcp_segment *segment)
{
	union net_address client = net_address(segment->ends.client_ip, 0);
	uint8_t header[TCP_SEGMENT_BYTES];

	tcp_segment_encode(segment, header);
	(void)sendto(fd, header, sizeof header, 0, &client.any, net_address_bytes(&client));
}

/* Packets for machines that are switched off wait in the buffer for an ARP reply. */
static bool has_room_for_sweeps(int fd)
{
	int bytes = 0;

	return ioctl(fd, SIOCOUTQ, &bytes) != 0 || bytes < BUFFER_BYTES;
}

size_t tcp_probe_search(int fd, struct tcp_search *search, const struct tcp_connection *ends,
	uint32_t reach, int64_t now_ms)
{
	struct tcp_segment probes[TCP_SEARCH_BURST];

	if (fd < 0)
		return 0;
	if (search->next < search->count && !has_room_for_sweeps(fd))
		reach = 0;
	size_t count = tcp_search_step(search, ends, reach, now_ms, probes);

	for (size_t i = 0; i < count; i++)
		send_segment(fd, &probes[i]);
	return count;
}

void tcp_probe_reset(int fd, const struct tcp_segment *reply)
{
	const struct tcp_segment reset = {.ends = reply->ends,
		.sequence = reply->acknowledged,
		.acknowledged = reply->sequence,
		.flags = TCP_SEGMENT_RST | TCP_SEGMENT_ACK};

	send_segment(fd, &reset);
}

void tcp_probe_send_unowned(const struct tcp_segment *segment, ipaddr via_ip)
{
	union net_address via = net_address(via_ip, 0);
	int fd = socket(via.any.sa_family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);
	uint8_t packet[TCP_ACK_BYTES_MAX];
	size_t bytes = tcp_ack_encode(segment, packet);

	if (fd < 0)
		return;
	(void)sendto(fd, packet, bytes, MSG_DONTWAIT, &via.any, net_address_bytes(&via));
	close(fd);
}

int tcp_probe_receive(int fd, ipaddr local_ip, struct tcp_segment *ret_segment)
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
