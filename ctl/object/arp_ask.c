#include "ctl/object/arp_ask.h"

#include "ctl/object/segment.h"
#include "proto/base/clock.h"
#include "proto/wire/arp.h"

#include <assert.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ASK_TIMES 3u

static int add_answer(struct arp_answer answers[ARP_ASK_MAX], int count, ipaddr ip,
	const uint8_t mac[ARP_MAC_BYTES])
{
	for (int i = 0; i < count; i++)
		if (answers[i].ip == ip && memcmp(answers[i].mac, mac, 6) == 0)
			return count;
	if (count == ARP_ASK_MAX)
		return count;
	answers[count].ip = ip;
	memcpy(answers[count].mac, mac, 6);
	return count + 1;
}

/* Read what comes until then. */
static int collect(int fd, uint64_t until_ms, const ipaddr *ips, size_t ip_count,
	struct arp_answer answers[ARP_ASK_MAX], int count)
{
	uint64_t now_ms;

	while ((now_ms = clock_now_ms()) < until_ms) {
		struct pollfd ready = {.fd = fd, .events = POLLIN};
		uint8_t body[64];
		struct arp_packet packet;
		ssize_t bytes;
		if (poll(&ready, 1, (int)(until_ms - now_ms)) <= 0)
			continue;
		bytes = recv(fd, body, sizeof body, 0);
		if (bytes < 0 || arp_decode(body, (size_t)bytes, &packet) != ARP_OK)
			continue;
		for (size_t i = 0; i < ip_count; i++)
			if (packet.sender_ip == ips[i])
				count = add_answer(answers, count, ips[i], packet.sender_mac);
	}
	return count;
}

int arp_ask(const char *interface, const ipaddr *ips, size_t count, unsigned wait_ms,
	struct arp_answer ret_answers[ARP_ASK_MAX])
{
	struct sockaddr_ll everybody;
	uint8_t mac[6], body[ARP_BYTES];
	uint64_t start_ms = clock_now_ms();
	int fd, answers = 0;

	assert(interface != NULL && ips != NULL && count <= ARP_ASK_MAX && ret_answers != NULL);
	fd = segment_open(interface, ARP_ETHERTYPE, mac, &everybody);
	if (fd < 0)
		return fd;
	for (unsigned turn = 0; turn < ASK_TIMES; turn++) {
		for (size_t i = 0; i < count; i++) {
			if (ip_is6(ips[i]))
				continue;
			struct arp_packet probe = arp_probe(mac, ip_v4(ips[i]));
			arp_encode(&probe, body);
			(void)sendto(fd, body, sizeof body, 0, (const struct sockaddr *)&everybody,
				sizeof everybody);
		}
		answers = collect(fd, start_ms + (turn + 1) * wait_ms / ASK_TIMES, ips, count,
			ret_answers, answers);
	}
	close(fd);
	return answers;
}
