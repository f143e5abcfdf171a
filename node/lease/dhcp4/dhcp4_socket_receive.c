/* Receives requests in batches: from a UDP socket, or from a packet socket beside another server. */
#include "node/lease/dhcp4/dhcp4_socket_impl.h"

#include "node/lease/dhcp4/dhcp4_protocol.h"
#include "node/link/packet/packet.h"
#include "proto/base/array_value.h"
#include "proto/msg/msg_ip.h"
#include "proto/wire/packet/firewall_probe.h"
#include "proto/wire/packet/udp4.h"
#include <errno.h>
#include <string.h>

static void read_destination(const struct cmsghdr *part, uint32_t own_ip, struct dhcp_input *input)
{
	struct in_pktinfo info;
	memcpy(&info, CMSG_DATA(part), sizeof info);
	input->destination_ip = ntohl(info.ipi_addr.s_addr);
	/* For a broadcast the local address is the interface's, not the header's. */
	input->unicast = info.ipi_addr.s_addr == info.ipi_spec_dst.s_addr;
	if (own_ip == 0)
		input->link_ip = ntohl(info.ipi_spec_dst.s_addr);
}

/* A clock that was set meanwhile makes the packet new or old, by which nothing is lost. */
static void read_age(
	const struct cmsghdr *part, const struct timespec *now, struct dhcp_input *input)
{
	struct timespec received;
	memcpy(&received, CMSG_DATA(part), sizeof received);
	int64_t age_ms = ((int64_t)now->tv_sec - received.tv_sec) * 1000 +
			 ((int64_t)now->tv_nsec - received.tv_nsec) / 1000000;
	if (age_ms > 0 && (uint64_t)age_ms < input->received_ms)
		input->received_ms -= (uint64_t)age_ms;
}

static void read_control(struct msghdr *message, uint32_t own_ip, const struct timespec *now,
	struct dhcp_input *input)
{
	input->link_ip = own_ip;
	for (struct cmsghdr *part = CMSG_FIRSTHDR(message); part != NULL;
		part = CMSG_NXTHDR(message, part))
		if (part->cmsg_level == IPPROTO_IP && part->cmsg_type == IP_PKTINFO)
			read_destination(part, own_ip, input);
		else if (part->cmsg_level == SOL_SOCKET && part->cmsg_type == SCM_TIMESTAMPNS)
			read_age(part, now, input);
}

static int receive_udp(struct dhcp4_socket *sock, enum dhcp4_door door, uint64_t boot_ms,
	struct dhcp_input ret_inputs[DHCP4_SOCKET_BATCH])
{
	struct mmsghdr *message = sock->headers;
	struct iovec *part = sock->header_parts;
	for (int i = 0; i < DHCP4_SOCKET_BATCH - sock->unused_headers; i++) {
		struct dhcp4_receive *receive = &sock->receive[i];
		part[i] = (struct iovec){receive->packet, sizeof receive->packet};
		message[i] = (struct mmsghdr){.msg_hdr = {
						      .msg_name = &receive->from,
						      .msg_namelen = sizeof receive->from,
						      .msg_iov = &part[i],
						      .msg_iovlen = 1,
						      .msg_control = receive->control,
						      .msg_controllen = CONTROL_BYTES,
					      }};
	}
	int count = recvmmsg(sock->udp[door], message, DHCP4_SOCKET_BATCH, MSG_DONTWAIT, NULL);
	sock->unused_headers = DHCP4_SOCKET_BATCH - (count > 0 ? count : 0);
	if (count < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	struct timespec now;
	clock_gettime(CLOCK_REALTIME, &now); /* the clock of the kernel's stamps */
	int kept = 0;
	for (int i = 0; i < count; i++) {
		if (firewall_probe_is_payload(sock->receive[i].packet, message[i].msg_len))
			continue;
		ret_inputs[kept] = (struct dhcp_input){
			.protocol = &dhcp4_protocol,
			.packet = sock->receive[i].packet,
			.packet_bytes = message[i].msg_len,
			.source_ip = ntohl(sock->receive[i].from.sin_addr.s_addr),
			.source_port = ntohs(sock->receive[i].from.sin_port),
			.port = dhcp4_socket_port(door),
			.received_ms = boot_ms,
		};
		read_control(&message[i].msg_hdr, sock->own_ip, &now, &ret_inputs[kept++]);
	}
	return kept;
}

void dhcp4_socket_set_service(struct dhcp4_socket *sock, const Pxe__Settings *settings)
{
	sock->service_count = 0;
	for (size_t i = 0; settings != NULL && i < settings->n_service_ip; i++) {
		uint32_t ip = msg_ip4_get(settings->service_ip[i]);
		if (ip != 0 && sock->service_count < MODEL_SERVICE_MAX)
			sock->service_ip[sock->service_count++] = ip;
	}
}

static bool is_own(const struct dhcp4_socket *sock, uint32_t ip)
{
	return ip == sock->own_ip || ARRAY_HAS(sock->service_ip, sock->service_count, ip);
}

/* A frame that carries a datagram for us, or for everybody; what goes through this machine to
 * another one is none. */
static bool read_frame(const struct dhcp4_socket *sock, const uint8_t *body,
	const struct packet_frame *frame, uint64_t boot_ms, struct dhcp_input *ret_input)
{
	struct udp4_datagram datagram;
	if (udp4_decode(body, frame->bytes, frame->has_checksum, &datagram) != UDP4_OK)
		return false;
	if (frame->to_us && !is_own(sock, datagram.flow.destination) &&
		datagram.flow.destination != INADDR_BROADCAST)
		return false;
	*ret_input = (struct dhcp_input){
		.protocol = &dhcp4_protocol,
		.packet = datagram.payload,
		.packet_bytes = datagram.payload_bytes,
		.link_ip = sock->own_ip,
		.source_ip = datagram.flow.source,
		.source_port = datagram.flow.source_port,
		.port = datagram.flow.destination_port,
		.destination_ip = datagram.flow.destination,
		.unicast = is_own(sock, datagram.flow.destination),
		.received_ms = frame->age_ms < boot_ms ? boot_ms - frame->age_ms : boot_ms,
	};
	return true;
}

static int receive_beside(struct dhcp4_socket *sock, uint64_t boot_ms,
	struct dhcp_input ret_inputs[DHCP4_SOCKET_BATCH])
{
	int count = 0, result = 0;
	bool more = true;
	for (int i = 0; i < DHCP4_SOCKET_BATCH && more && result >= 0; i++) {
		uint8_t *body = sock->receive[i].packet;
		struct packet_frame frame;
		result = packet_receive(
			sock->beside, body, sizeof sock->receive[i].packet, &frame, &more);
		if (result > 0 && read_frame(sock, body, &frame, boot_ms, &ret_inputs[count]))
			count++;
	}
	return count > 0 ? count : result < 0 ? result : 0;
}

int dhcp4_socket_receive(struct dhcp4_socket *sock, enum dhcp4_door door, uint64_t boot_ms,
	struct dhcp_input ret_inputs[DHCP4_SOCKET_BATCH])
{
	if (sock->udp[door] >= 0)
		return receive_udp(sock, door, boot_ms, ret_inputs);
	return door == DHCP4_DOOR_SERVER ? receive_beside(sock, boot_ms, ret_inputs) : 0;
}
