#include "node/failover/reach/reach_firewall.h"

#include "proto/base/array.h"
#include "proto/base/net.h"

#include <linux/filter.h>
#include <netinet/in.h>
#include <unistd.h>

#define MISSED_CLOSED 3u /* in a row; a firewall that is being reloaded drops packets briefly */
#define IP4_TTL_AT    8
#define IP4_PORTS_AT  20
#define PORT_BYTES    2

/* ---- one probe */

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

static bool is_rewritten(const struct firewall_flow *flow, enum firewall_service service)
{
	return flow->destination == INADDR_BROADCAST || firewall_is6(service);
}

/* Returns the socket on which the probe comes back, or -1 if it could not be sent. It is bound to the
 * interface, because the probes of other interfaces pass the same filter. */
static int send_probe(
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
			(!is_rewritten(flow, service) ||
				set_option(fd, SOL_SOCKET, SO_PRIORITY, REACH_REWRITE_PRIORITY));

	while (is_ready && recv(fd, NULL, 0, MSG_TRUNC) >= 0)
		continue; /* other packets arrived before the filter was attached */
	if (is_ready && sendto(fd, packet, bytes, 0, &group.any, net_address_bytes(&group)) >= 0)
		return fd;
	close(fd);
	return -1;
}

static bool has_come_back(int fd)
{
	return recv(fd, NULL, 0, MSG_TRUNC) >= 0;
}

static void end_probe(struct reach_firewall *firewall, unsigned service)
{
	if (firewall->fd[service] >= 0)
		close(firewall->fd[service]);
	firewall->fd[service] = -1;
}

/* ---- all services */

/* After a miss, the other flow is tried. */
static void probe_service(
	struct reach_firewall *firewall, enum firewall_service service, int interface_index)
{
	struct firewall_flow flow = firewall->plan.flow[service];
	int *fd = &firewall->fd[service];
	bool was_late = *fd >= 0 && has_come_back(*fd);

	if (*fd >= 0 && !was_late) {
		firewall->missed[service] += firewall->missed[service] < MISSED_CLOSED;
		firewall->tries_alternative[service] = !firewall->tries_alternative[service];
	}
	if (firewall->tries_alternative[service] && flow.destination_port != 0 &&
		firewall->plan.alternative[service].destination != 0)
		flow = firewall->plan.alternative[service];
	end_probe(firewall, service);
	if (!was_late && flow.destination_port != 0)
		*fd = send_probe(&flow, service, interface_index);
	if (*fd < 0 || has_come_back(*fd)) {
		firewall->missed[service] = 0;
		end_probe(firewall, service);
	}
}

static bool needs_table(const struct reach_plan *plan, enum firewall_service service)
{
	return plan->flow[service].destination_port != 0 &&
	       is_rewritten(&plan->flow[service], service);
}

bool reach_firewall_needs_table(const struct reach_plan *plan)
{
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (needs_table(plan, i))
			return true;
	return false;
}

/* Without the table, DHCP is tested from a machine's address, and IPv6 is not tested. */
static void prepare_rewriting(struct reach_firewall *firewall)
{
	struct firewall_flow *flow = firewall->plan.flow;

	/* `nft flush table` leaves it without rules. */
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (needs_table(&firewall->plan, i) && firewall->missed[i] == 1)
			firewall->rewrite.is_made = false;
	if (reach_firewall_needs_table(&firewall->plan) &&
		!reach_rewrite_ensure(&firewall->rewrite))
		for (unsigned i = FIREWALL_ND6; i < FIREWALL_SERVICES; i++)
			flow[i].destination_port = 0;
}

void reach_firewall_probe(
	struct reach_firewall *firewall, const struct reach_plan *plan, int interface_index)
{
	firewall->plan = *plan;
	prepare_rewriting(firewall);
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		probe_service(firewall, i, interface_index);
}

bool reach_firewall_is_waiting(const struct reach_firewall *firewall)
{
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (firewall->fd[i] >= 0)
			return true;
	return false;
}

uint64_t reach_firewall_closed(const struct reach_firewall *firewall, bool is6)
{
	uint64_t ports = 0;

	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		if (firewall_is6(i) == is6 && firewall->missed[i] == MISSED_CLOSED)
			ports |= firewall_ports_of(i, firewall->plan.flow[i].destination_port);
	return ports;
}

void reach_firewall_init(struct reach_firewall *firewall)
{
	*firewall = (struct reach_firewall){0};
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		firewall->fd[i] = -1;
}

void reach_firewall_fini(struct reach_firewall *firewall)
{
	for (unsigned i = 0; i < FIREWALL_SERVICES; i++)
		end_probe(firewall, i);
}
