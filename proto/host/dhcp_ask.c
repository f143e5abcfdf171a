#include "proto/host/dhcp_ask.h"

#include "proto/base/clock.h"
#include "proto/base/net.h"
#include "proto/host/segment.h"
#include "proto/wire/dhcp/dhcp4_build.h"
#include "proto/wire/packet/udp4.h"

#include <errno.h>
#include <net/ethernet.h>
#include <poll.h>
#include <sodium.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ASK_PACKET_MAX 2048
#define ASK_AGAIN_MS   700  /* the first frame may be lost on a port that has just come up */
#define ASK_OTHERS_MS  1000 /* for the others, once a server answered */

static size_t build_discover(const uint8_t mac[6], uint32_t xid, uint8_t *packet, size_t capacity)
{
	static const uint8_t wanted[] = {DHCP4_SUBNET_MASK, DHCP4_ROUTERS, DHCP4_DNS_SERVERS};
	const uint8_t client_id[] = {
		0, 'p', 'x', 'e', mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]};
	struct dhcp4_builder builder;
	struct dhcp4_header header = {.op = DHCP4_BOOTREQUEST,
		.htype = 1,
		.hlen = 6,
		.xid = xid,
		.flags = DHCP4_FLAG_BROADCAST};

	memcpy(header.chaddr, mac, 6);
	dhcp4_build_init(&builder, packet, capacity, capacity);
	dhcp4_build_header(&builder, &header);
	dhcp4_build_u8(&builder, DHCP4_MESSAGE_TYPE, DHCP4_DISCOVER);
	dhcp4_build_option(&builder, DHCP4_CLIENT_ID, client_id, sizeof client_id);
	dhcp4_build_option(&builder, DHCP4_PARAMETER_LIST, wanted, sizeof wanted);
	return dhcp4_build_finish(&builder);
}

static int send_discover(
	int fd, const struct sockaddr_ll *everybody, const uint8_t mac[6], uint32_t xid)
{
	const struct udp4_flow flow = {.destination = UINT32_MAX,
		.source_port = DHCP4_CLIENT_PORT,
		.destination_port = DHCP4_SERVER_PORT};
	uint8_t packet[UDP4_HEADERS_BYTES + 600];
	size_t bytes = build_discover(mac, xid, packet + UDP4_HEADERS_BYTES, 600);

	udp4_headers_encode(&flow, 1, packet + UDP4_HEADERS_BYTES, bytes, packet);
	if (sendto(fd, packet, UDP4_HEADERS_BYTES + bytes, 0, (const struct sockaddr *)everybody,
		    sizeof *everybody) < 0)
		return -errno;
	return 0;
}

bool dhcp_ask_read(
	const uint8_t *packet, size_t bytes, uint32_t xid, struct dhcp_answer *ret_answer)
{
	struct udp4_datagram datagram;
	struct dhcp4_message message;

	/* A server on the same host's network may leave the checksum to a card. */
	if (udp4_decode(packet, bytes, false, &datagram) != UDP4_OK ||
		datagram.flow.destination_port != DHCP4_CLIENT_PORT ||
		dhcp4_decode(datagram.payload, datagram.payload_bytes, &message) != DHCP4_OK ||
		message.header.op != DHCP4_BOOTREPLY || message.header.xid != xid ||
		(message.type != DHCP4_OFFER && message.type != DHCP4_BOOTP))
		return false;
	*ret_answer = (struct dhcp_answer){.server_ip = datagram.flow.source,
		.source_ip = datagram.flow.source,
		.offered_ip = message.header.yiaddr};
	(void)dhcp4_ip4(&message, DHCP4_SERVER_ID, &ret_answer->server_ip);
	return true;
}

static bool is_known(const struct dhcp_answer *answers, int count, const struct dhcp_answer *answer)
{
	for (int i = 0; i < count; i++)
		if (answers[i].server_ip == answer->server_ip)
			return true;
	return false;
}

/* What has come by now. */
static void collect(int fd, uint32_t xid, struct dhcp_answer answers[DHCP_ASK_MAX], int *count)
{
	uint8_t packet[ASK_PACKET_MAX];
	struct sockaddr_ll from;
	socklen_t from_bytes = sizeof from;
	ssize_t bytes;

	while ((bytes = recvfrom(fd, packet, sizeof packet, 0, (struct sockaddr *)&from,
			&from_bytes)) >= 0) {
		struct dhcp_answer answer;
		if (dhcp_ask_read(packet, (size_t)bytes, xid, &answer) && *count < DHCP_ASK_MAX &&
			!is_known(answers, *count, &answer)) {
			memcpy(answer.mac, from.sll_addr, sizeof answer.mac);
			answers[(*count)++] = answer;
		}
		from_bytes = sizeof from;
	}
}

/* A frame from a packet socket does not reach the UDP sockets of its own host, but a UDP broadcast
 * does. If it cannot be sent, only the servers of other hosts are found. */
static void send_to_this_host(const char *interface, const uint8_t mac[6], uint32_t xid)
{
	const struct sockaddr_in everybody = net_address4(INADDR_BROADCAST, DHCP4_SERVER_PORT);
	uint8_t packet[600];
	size_t bytes = build_discover(mac, xid, packet, sizeof packet);
	int on = 1, fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return;
	if (setsockopt(fd, SOL_SOCKET, SO_BROADCAST, &on, sizeof on) == 0 &&
		setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, interface,
			(socklen_t)strlen(interface)) == 0)
		(void)sendto(fd, packet, bytes, 0, (const struct sockaddr *)&everybody,
			sizeof everybody);
	close(fd);
}

static int probe(const char *interface, unsigned wait_ms, bool includes_host,
	struct dhcp_answer ret_answers[DHCP_ASK_MAX])
{
	struct sockaddr_ll everybody;
	uint8_t mac[6];
	uint32_t xid = randombytes_random();
	uint64_t start_ms = clock_now_ms(), waited_ms = 0;
	bool again = false;
	/* Only a socket for all protocols sees the frames that this host sends. */
	int count = 0, result,
	    fd = segment_open(interface, includes_host ? ETH_P_ALL : ETHERTYPE_IP, mac, &everybody);

	if (fd < 0)
		return fd;
	everybody.sll_protocol = htons(ETHERTYPE_IP);
	result = send_discover(fd, &everybody, mac, xid);
	if (includes_host)
		send_to_this_host(interface, mac, xid);
	while (result == 0 && waited_ms < wait_ms) {
		struct pollfd ready = {.fd = fd, .events = POLLIN};
		(void)poll(&ready, 1, 50);
		collect(fd, xid, ret_answers, &count);
		waited_ms = clock_now_ms() - start_ms;
		if (count > 0 && waited_ms + ASK_OTHERS_MS < wait_ms)
			wait_ms = (unsigned)waited_ms + ASK_OTHERS_MS;
		if (!again && waited_ms >= ASK_AGAIN_MS) {
			again = true;
			result = send_discover(fd, &everybody, mac, xid);
		}
	}
	close(fd);
	return result < 0 ? result : count;
}

int dhcp_ask(const char *interface, unsigned wait_ms, struct dhcp_answer ret_answers[DHCP_ASK_MAX])
{
	return probe(interface, wait_ms, false, ret_answers);
}

int dhcp_ask_with_host(
	const char *interface, unsigned wait_ms, struct dhcp_answer ret_answers[DHCP_ASK_MAX])
{
	return probe(interface, wait_ms, true, ret_answers);
}
