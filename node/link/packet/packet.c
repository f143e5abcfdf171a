#include "node/link/packet/packet.h"

#include "proto/wire/dhcp/dhcp6.h"
#include "proto/wire/packet/nd.h"
#include "proto/wire/packet/node_frame.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <linux/if_packet.h>
#include <linux/pkt_sched.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define IP_PROTOCOL_AT   9
#define IP_FRAGMENT_AT   6
#define ARP_SENDER_IP_AT 14
#define IP_FRAGMENT_ANY  0x3fff /* an offset, or more to follow */
#define VLAN_ID_MASK     0x0fff
#define PACKET_CONTROL_BYTES                                                                       \
	(CMSG_SPACE(sizeof(struct tpacket_auxdata)) + CMSG_SPACE(sizeof(struct timespec)))

static void add(struct packet_filter *filter, struct sock_filter instruction)
{
	assert(filter->count < PACKET_FILTER_MAX);
	filter->code[filter->count++] = instruction;
}

/* Instructions are added as "if equal go on"; where they go otherwise is the end, known only then.
 */
static void add_demand(struct packet_filter *filter, uint16_t test, uint32_t value)
{
	add(filter, (struct sock_filter)BPF_JUMP((uint16_t)(BPF_JMP | test | BPF_K), value, 0, 0));
}

/* Of IP, and of no VLAN: who is bound to IP hears everything (see packet_bind). Linux 5.0 to 6.1 leave
 * the number of a tag that they took off: it counts only while the tag is there. */
static void add_ip(struct packet_filter *filter)
{
	add(filter, (struct sock_filter)BPF_STMT(
			    BPF_LD | BPF_H | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL)));
	add_demand(filter, BPF_JEQ, ETHERTYPE_IP);
	add(filter, (struct sock_filter)BPF_STMT(BPF_LD | BPF_H | BPF_ABS,
			    (uint32_t)(SKF_AD_OFF + SKF_AD_VLAN_TAG_PRESENT)));
	add(filter, (struct sock_filter)BPF_STMT(BPF_MISC | BPF_TAX, 0));
	add(filter, (struct sock_filter)BPF_STMT(
			    BPF_LD | BPF_H | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_VLAN_TAG)));
	add(filter, (struct sock_filter)BPF_STMT(BPF_ALU | BPF_MUL | BPF_X, 0));
	add_demand(filter, BPF_JSET, VLAN_ID_MASK);
}

void packet_filter_udp(
	uint16_t source_port, const uint16_t *ports, size_t count, struct packet_filter *ret_filter)
{
	assert(count > 0 && count <= PACKET_PORTS_MAX);
	struct packet_filter *f = ret_filter;
	*f = (struct packet_filter){.count = 0};
	add_ip(f);
	add(f, (struct sock_filter)BPF_STMT(BPF_LD | BPF_B | BPF_ABS, IP_PROTOCOL_AT));
	add_demand(f, BPF_JEQ, IPPROTO_UDP);
	add(f, (struct sock_filter)BPF_STMT(BPF_LD | BPF_H | BPF_ABS, IP_FRAGMENT_AT));
	add_demand(f, BPF_JSET, IP_FRAGMENT_ANY);
	add(f, (struct sock_filter)BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0));
	if (source_port != 0) {
		add(f, (struct sock_filter)BPF_STMT(BPF_LD | BPF_H | BPF_IND, 0));
		add_demand(f, BPF_JEQ, source_port);
	}
	add(f, (struct sock_filter)BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2));
	unsigned first_port = f->count;
	for (size_t i = 0; i < count; i++)
		add_demand(f, BPF_JEQ, ports[i]);
	unsigned refuse = f->count, accept = refuse + 1u;
	add(f, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0));
	add(f, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, UINT16_MAX));
	for (unsigned i = 0; i < refuse; i++) {
		struct sock_filter *jump = &f->code[i];
		if (jump->code == (BPF_JMP | BPF_JSET | BPF_K))
			jump->jt = (uint8_t)(refuse - i - 1);
		else if (jump->code == (BPF_JMP | BPF_JEQ | BPF_K) && i < first_port)
			jump->jf = (uint8_t)(refuse - i - 1);
		else if (jump->code == (BPF_JMP | BPF_JEQ | BPF_K))
			jump->jt = (uint8_t)(accept - i - 1);
	}
}

void packet_filter_udp6_on_link(uint16_t port, struct packet_filter *ret_filter)
{
	*ret_filter = (struct packet_filter){.count = 8,
		.code = {
			BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct ip6_hdr, ip6_dst)),
			BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, 0xfe, 0, 5),
			BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct ip6_hdr, ip6_nxt)),
			BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_UDP, 0, 3),
			BPF_STMT(BPF_LD | BPF_H | BPF_ABS, sizeof(struct ip6_hdr) + 2),
			BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, port, 0, 1),
			BPF_STMT(BPF_RET | BPF_K, UINT16_MAX),
			BPF_STMT(BPF_RET | BPF_K, 0),
		}};
}

void packet_filter_arp_holders(struct packet_filter *ret_filter)
{
	*ret_filter = (struct packet_filter){.count = 0};
	add(ret_filter, (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, ARP_SENDER_IP_AT));
	add(ret_filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 1));
	add(ret_filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0));
	add(ret_filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, UINT16_MAX));
}

#define LOAD(size, at)           BPF_STMT(BPF_LD | (size) | BPF_ABS, (uint32_t)(at))
#define IF_EQUAL(value, yes, no) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, yes, no)

/* The comments give the number of an instruction that is jumped to. */
void packet_filter_forwarded(struct packet_filter *ret_filter)
{
	*ret_filter = (struct packet_filter){.count = 24,
		.code = {
			LOAD(BPF_H, SKF_AD_OFF + SKF_AD_VLAN_TAG_PRESENT), IF_EQUAL(0, 2, 0),
			LOAD(BPF_H, SKF_AD_OFF + SKF_AD_VLAN_TAG),
			BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, VLAN_ID_MASK, 19, 0),
			LOAD(BPF_H, SKF_AD_OFF + SKF_AD_PROTOCOL), /* 4 */
			IF_EQUAL(ETHERTYPE_ARP, 16, 0), IF_EQUAL(NODE_FRAME_ETHERTYPE, 15, 0),
			IF_EQUAL(ETHERTYPE_IP, 0, 2), LOAD(BPF_W, SKF_AD_OFF + SKF_AD_PKTTYPE),
			IF_EQUAL(PACKET_BROADCAST, 12, 13),
			IF_EQUAL(ETHERTYPE_IPV6, 0, 12), /* 10 */
			LOAD(BPF_B, offsetof(struct ip6_hdr, ip6_nxt)), IF_EQUAL(IPPROTO_UDP, 0, 2),
			LOAD(BPF_H, sizeof(struct ip6_hdr) + 2), IF_EQUAL(DHCP6_SERVER_PORT, 7, 8),
			IF_EQUAL(IPPROTO_ICMPV6, 0, 7), /* 15 */
			LOAD(BPF_B, sizeof(struct ip6_hdr)), IF_EQUAL(ND_RA, 4, 0),
			IF_EQUAL(ND_NA, 3, 0), IF_EQUAL(ND_NS, 0, 3),
			LOAD(BPF_W, offsetof(struct ip6_hdr, ip6_src)), IF_EQUAL(0, 1, 0),
			BPF_STMT(BPF_RET | BPF_K, UINT16_MAX), /* 22 */
			BPF_STMT(BPF_RET | BPF_K, 0),          /* 23 */
		}};
}

void packet_filter_node_frames(uint8_t kind, struct packet_filter *ret_filter)
{
	*ret_filter = (struct packet_filter){.count = 4,
		.code = {LOAD(BPF_B, NODE_FRAME_KIND_AT), IF_EQUAL(kind, 0, 1),
			BPF_STMT(BPF_RET | BPF_K, NODE_FRAME_BYTES), BPF_STMT(BPF_RET | BPF_K, 0)}};
}

/* The kernel gives a frame to its own IP first, then to sockets for IP: with one of those it copies
 * the head of each packet that comes in. Sockets for everything come before, and cost a look. */
int packet_bind(int fd, int interface_index, uint16_t ethertype)
{
	struct sockaddr_ll address = {.sll_family = AF_PACKET,
		.sll_protocol = htons(ethertype == ETHERTYPE_IP ? ETH_P_ALL : ethertype),
		.sll_ifindex = interface_index};
	return bind(fd, (const struct sockaddr *)&address, sizeof address) < 0 ? -errno : 0;
}

void packet_buffer_enlarge(int fd)
{
	const int bytes = 4 << 20;

	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes) < 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
}

void packet_priority_raise(int fd)
{
	const int tos = IPTOS_LOWDELAY, priority = TC_PRIO_INTERACTIVE;

	(void)setsockopt(fd, IPPROTO_IP, IP_TOS, &tos, sizeof tos);
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_TCLASS, &tos, sizeof tos);
	(void)setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority);
}

static int prepare(
	int fd, int interface_index, uint16_t ethertype, const struct packet_filter *filter)
{
	int on = 1;
	struct sock_fprog program = {filter->count, (struct sock_filter *)(uintptr_t)filter->code};
	/* Before bind(): the socket never holds a frame that the filter would refuse. */
	if (filter->count > 0 &&
		setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) < 0)
		return -errno;
	(void)setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof on); /* only quicker */
	if (setsockopt(fd, SOL_PACKET, PACKET_AUXDATA, &on, sizeof on) < 0 ||
		setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPNS, &on, sizeof on) < 0)
		return -errno;
	packet_priority_raise(fd);
	return packet_bind(fd, interface_index, ethertype);
}

int packet_open(int interface_index, uint16_t ethertype, const struct packet_filter *filter)
{
	assert(interface_index > 0 && filter != NULL);
	assert(ethertype != ETHERTYPE_IP || filter->count > 0); /* see packet_bind */
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	int result = prepare(fd, interface_index, ethertype, filter);
	if (result < 0) {
		close(fd);
		return result;
	}
	return fd;
}

struct sockaddr_ll packet_address(int interface_index, uint16_t ethertype, const uint8_t *to)
{
	struct sockaddr_ll address = {.sll_family = AF_PACKET,
		.sll_protocol = htons(ethertype),
		.sll_ifindex = interface_index,
		.sll_halen = ETHER_ADDR_LEN,
		.sll_addr = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};
	if (to != NULL)
		memcpy(address.sll_addr, to, ETHER_ADDR_LEN);
	return address;
}

int packet_send(int fd, int interface_index, uint16_t ethertype, const uint8_t *to,
	const void *body, size_t bytes)
{
	const struct sockaddr_ll address = packet_address(interface_index, ethertype, to);
	ssize_t sent = sendto(
		fd, body, bytes, MSG_DONTWAIT, (const struct sockaddr *)&address, sizeof address);
	return sent == (ssize_t)bytes ? 0 : sent < 0 ? -errno : -EIO;
}

void packet_watch_on(uv_poll_t *poll, uv_poll_cb on_readable)
{
	uv_os_fd_t fd;
	int error;
	socklen_t bytes = sizeof error;
	if (uv_fileno((const uv_handle_t *)poll, &fd) == 0)
		(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &bytes);
	uv_poll_start(poll, UV_READABLE, on_readable);
}

/* A clock that was set meanwhile makes the packet new or old, by which nothing is lost. */
uint64_t packet_age_ms(struct msghdr *message)
{
	for (struct cmsghdr *part = CMSG_FIRSTHDR(message); part != NULL;
		part = CMSG_NXTHDR(message, part)) {
		struct timespec received, now;
		if (part->cmsg_level != SOL_SOCKET || part->cmsg_type != SCM_TIMESTAMPNS)
			continue;
		memcpy(&received, CMSG_DATA(part), sizeof received);
		clock_gettime(CLOCK_REALTIME, &now); /* the clock of the kernel's stamps */
		int64_t age_ms = ((int64_t)now.tv_sec - received.tv_sec) * 1000 +
				 ((int64_t)now.tv_nsec - received.tv_nsec) / 1000000;
		return age_ms > 0 ? (uint64_t)age_ms : 0;
	}
	return 0;
}

/* The system's form of one frame to receive. */
struct envelope {
	struct sockaddr_ll from;
	struct iovec part;
	_Alignas(struct cmsghdr) uint8_t control[PACKET_CONTROL_BYTES];
};

static struct msghdr prepare_envelope(struct envelope *envelope, uint8_t *body, size_t capacity)
{
	envelope->from = (struct sockaddr_ll){0};
	envelope->part = (struct iovec){body, capacity};
	return (struct msghdr){.msg_name = &envelope->from,
		.msg_namelen = sizeof envelope->from,
		.msg_iov = &envelope->part,
		.msg_iovlen = 1,
		.msg_control = envelope->control,
		.msg_controllen = sizeof envelope->control};
}

/* false: a bridge's or a promiscuous card's frame for others, or one that we sent ourselves. */
static bool read_frame(struct msghdr *message, size_t bytes, struct packet_frame *ret_frame)
{
	const struct sockaddr_ll *from = message->msg_name;
	if (from->sll_pkttype == PACKET_OTHERHOST || from->sll_pkttype == PACKET_OUTGOING)
		return false;
	*ret_frame = (struct packet_frame){.bytes = bytes,
		.has_mac = from->sll_halen == sizeof ret_frame->mac,
		.to_us = from->sll_pkttype == PACKET_HOST,
		.has_checksum = true,
		.age_ms = packet_age_ms(message)};
	if (ret_frame->has_mac)
		memcpy(ret_frame->mac, from->sll_addr, sizeof ret_frame->mac);
	for (struct cmsghdr *part = CMSG_FIRSTHDR(message); part != NULL;
		part = CMSG_NXTHDR(message, part)) {
		struct tpacket_auxdata aux;
		if (part->cmsg_level != SOL_PACKET || part->cmsg_type != PACKET_AUXDATA)
			continue;
		memcpy(&aux, CMSG_DATA(part), sizeof aux);
		ret_frame->has_checksum = (aux.tp_status & TP_STATUS_CSUMNOTREADY) == 0;
	}
	return true;
}

/* What a VLAN of this interface, or another one that is made of it, took as its own comes here,
 * too, without its tag: told apart by the index of where it was taken in. */
static bool is_of_another(int fd, const struct sockaddr_ll *from)
{
	struct sockaddr_ll own = {0};
	socklen_t bytes = sizeof own;
	return getsockname(fd, (struct sockaddr *)&own, &bytes) == 0 &&
	       own.sll_ifindex != from->sll_ifindex;
}

int packet_receive(
	int fd, uint8_t *ret_body, size_t capacity, struct packet_frame *ret_frame, bool *ret_more)
{
	struct envelope envelope;
	struct msghdr message = prepare_envelope(&envelope, ret_body, capacity);
	ssize_t bytes = recvmsg(fd, &message, MSG_DONTWAIT);
	*ret_more = bytes >= 0 || errno == ENETDOWN; /* told once, frames from before may follow */
	if (bytes < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	return !is_of_another(fd, &envelope.from) && read_frame(&message, (size_t)bytes, ret_frame);
}

size_t packet_receive_batch(int fd, int interface_index, uint8_t *ret_bodies, size_t capacity,
	struct packet_frame ret_frames[PACKET_BATCH])
{
	struct envelope envelope[PACKET_BATCH];
	struct mmsghdr message[PACKET_BATCH];
	for (size_t i = 0; i < PACKET_BATCH; i++)
		message[i].msg_hdr =
			prepare_envelope(&envelope[i], ret_bodies + i * capacity, capacity);
	int count = recvmmsg(fd, message, PACKET_BATCH, MSG_DONTWAIT, NULL);
	for (int i = 0; i < count; i++)
		if (envelope[i].from.sll_ifindex != interface_index || /* as in is_of_another() */
			!read_frame(&message[i].msg_hdr, message[i].msg_len, &ret_frames[i]))
			ret_frames[i] = (struct packet_frame){.bytes = 0};
	return count > 0 ? (size_t)count : 0;
}

int packet_mac(const char *interface, uint8_t ret_mac[6])
{
	struct ifreq request = {0};
	snprintf(request.ifr_name, sizeof request.ifr_name, "%s", interface);
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	int result = ioctl(fd, SIOCGIFHWADDR, &request) < 0 ? -errno : 0;
	close(fd);
	if (result == 0 && request.ifr_hwaddr.sa_family != ARPHRD_ETHER)
		result = -ENODEV;
	if (result == 0)
		memcpy(ret_mac, request.ifr_hwaddr.sa_data, 6);
	return result;
}

static void on_closed(uv_fs_t *request)
{
	uv_fs_req_cleanup(request);
	free(request);
}

void packet_close_soon(uv_loop_t *loop, int fd)
{
	uv_fs_t *request = malloc(sizeof *request);
	if (request != NULL && uv_fs_close(loop, request, fd, on_closed) == 0)
		return;
	free(request);
	close(fd);
}
