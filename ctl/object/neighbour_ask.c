#include "ctl/object/neighbour_ask.h"

#include "proto/base/clock.h"
#include "proto/host/segment.h"
#include "proto/wire/packet/neighbour.h"

#include <assert.h>
#include <poll.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#define ASK_GAP_MS    200u  /* ARP inspection shuts down a port that sends bursts */
#define ASK_REPEAT_MS 2000u /* the second round takes at most this long */

static int add_answer(struct neighbour_answer answers[NEIGHBOUR_ASK_MAX], int count, ipaddr ip,
	const uint8_t mac[ARP_MAC_BYTES])
{
	for (int i = 0; i < count; i++)
		if (answers[i].ip == ip && memcmp(answers[i].mac, mac, 6) == 0)
			return count;
	if (count == NEIGHBOUR_ASK_MAX)
		return count;
	answers[count].ip = ip;
	memcpy(answers[count].mac, mac, 6);
	return count + 1;
}

struct query {
	const ipaddr *ips;
	size_t count;
	uint8_t mac[ARP_MAC_BYTES];
	struct pollfd socket[2]; /* by ip_is6(); fd is negative if the family is not needed */
	struct sockaddr_ll address[2];
	struct neighbour_answer *answers;
	int answered;
};

static void receive(struct query *query, bool is6)
{
	uint8_t body[NEIGHBOUR_BYTES_MAX];
	struct sockaddr_ll from = {0};
	socklen_t from_bytes = sizeof from;
	struct neighbour_message message;
	ssize_t bytes = recvfrom(
		query->socket[is6].fd, body, sizeof body, 0, (struct sockaddr *)&from, &from_bytes);

	if (bytes < 0 || !neighbour_decode(is6, body, (size_t)bytes, from.sll_addr, &message))
		return;
	for (size_t i = 0; i < query->count; i++)
		if (message.sender_ip == query->ips[i])
			query->answered = add_answer(
				query->answers, query->answered, query->ips[i], message.sender_mac);
}

/* Read what comes until then. */
static void collect(struct query *query, uint64_t until_ms)
{
	uint64_t now_ms;

	while ((now_ms = clock_now_ms()) < until_ms) {
		if (poll(query->socket, 2, (int)(until_ms - now_ms)) <= 0)
			continue;
		for (unsigned i = 0; i < 2; i++)
			if (query->socket[i].revents != 0)
				receive(query, i == 1);
	}
}

static void send_probe(const struct query *query, ipaddr ip)
{
	const struct neighbour_message probe = neighbour_probe(query->mac, ip);
	struct sockaddr_ll to = query->address[ip_is6(ip)];
	uint8_t body[NEIGHBOUR_BYTES_MAX];
	size_t bytes = neighbour_encode(&probe, body, to.sll_addr);

	(void)sendto(query->socket[ip_is6(ip)].fd, body, bytes, 0, (const struct sockaddr *)&to,
		sizeof to);
}

static int open_sockets(struct query *query, const char *interface)
{
	for (size_t i = 0; i < query->count; i++) {
		bool is6 = ip_is6(query->ips[i]);
		int *fd = &query->socket[is6].fd;
		if (*fd < 0)
			*fd = segment_open(interface, neighbour_ethertype(is6), query->mac,
				&query->address[is6]);
		if (*fd < 0)
			return *fd;
	}
	return 0;
}

int neighbour_ask(const char *interface, const ipaddr *ips, size_t count, unsigned wait_ms,
	struct neighbour_answer ret_answers[NEIGHBOUR_ASK_MAX])
{
	struct query query = {.ips = ips,
		.count = count,
		.socket = {{.fd = -1, .events = POLLIN}, {.fd = -1, .events = POLLIN}},
		.answers = ret_answers};

	assert(interface != NULL && ips != NULL && count <= NEIGHBOUR_ASK_MAX &&
		ret_answers != NULL);
	int result = open_sockets(&query, interface);

	for (size_t i = 0; count > 0 && i < MAX(count, wait_ms / ASK_GAP_MS) && result == 0; i++) {
		send_probe(&query, ips[i % count]);
		collect(&query, clock_now_ms() + MIN(wait_ms, ASK_GAP_MS));
	}
	for (unsigned i = 0; i < 2; i++)
		if (query.socket[i].fd >= 0)
			close(query.socket[i].fd);
	return result < 0 ? result : query.answered;
}

int neighbour_ask_twice(const char *interface, const ipaddr *ips, size_t count,
	struct neighbour_answer ret_answers[NEIGHBOUR_ASK_MAX])
{
	const unsigned round_ms = (unsigned)count * ASK_GAP_MS;
	const unsigned wait_ms =
		MAX(NEIGHBOUR_ASK_WAIT_MS, round_ms + MIN(round_ms, ASK_REPEAT_MS));

	return neighbour_ask(interface, ips, count, wait_ms, ret_answers);
}
