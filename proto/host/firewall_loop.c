#include "proto/host/firewall_loop.h"

#include "proto/base/array.h"
#include "proto/base/net.h"
#include "proto/host/nft.h"

#include <linux/filter.h>
#include <linux/netfilter.h>
#include <netinet/in.h>
#include <unistd.h>

#define IP4_ID_AT    4
#define IP4_TTL_AT   8
#define IP4_PORTS_AT 20
#define PORT_BYTES   2

/* ---- The table that rewrites addresses */

#define REWRITE_TABLE "pxed_check"
#define REWRITE_CHAIN "probes"
#define REWRITE_PAUSE 30u

#define IP4_CHECKSUM_AT    10
#define IP4_SOURCE_AT      12
#define IP6_SOURCE_AT      8
#define IP6_DESTINATION_AT 24

static struct nlmsghdr *begin_rule(struct nft_batch *batch, uint8_t family)
{
	const uint32_t priority = FIREWALL_REWRITE_PRIORITY; /* in host order */
	struct nlmsghdr *message = nft_rule_begin(batch, REWRITE_CHAIN);

	nft_load_meta(message, NFT_META_PRIORITY);
	nft_demand(message, &priority, sizeof priority);
	nft_load_meta(message, NFT_META_NFPROTO);
	nft_demand_byte(message, family);
	return message;
}

static void copy_address6(struct nlmsghdr *message, uint32_t from, uint32_t to)
{
	nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, from, IP6_ADDRESS_BYTES);
	nft_write_payload(message, NFT_PAYLOAD_NETWORK_HEADER, to, IP6_ADDRESS_BYTES, 0);
}

static int make_table(void)
{
	const uint32_t no_address = 0;
	struct nft_batch batch;

	nft_begin(&batch, NFPROTO_INET, REWRITE_TABLE, false);
	nft_add_first_chain(&batch, REWRITE_CHAIN, NF_INET_LOCAL_IN);
	struct nlmsghdr *message = begin_rule(&batch, NFPROTO_IPV4);

	nft_load_value(message, &no_address, sizeof no_address);
	nft_write_payload(message, NFT_PAYLOAD_NETWORK_HEADER, IP4_SOURCE_AT, sizeof no_address,
		IP4_CHECKSUM_AT);
	nft_rule_end(&batch);
	message = begin_rule(&batch, NFPROTO_IPV6);
	copy_address6(message, FIREWALL_PROBE_SOURCE_AT, IP6_SOURCE_AT);
	copy_address6(message, FIREWALL_PROBE_DESTINATION_AT, IP6_DESTINATION_AT);
	nft_rule_end(&batch);
	return nft_commit(&batch);
}

bool firewall_rewrite_applies(const struct firewall_flow *flow)
{
	return flow->destination == INADDR_BROADCAST || ip_is6(flow->destination);
}

bool firewall_rewrite_exists(void)
{
	return nft_table_is_there(NFPROTO_INET, REWRITE_TABLE);
}

bool firewall_rewrite_ensure(struct firewall_rewrite *rewrite)
{
	rewrite->is_removed = false;
	if (rewrite->pause > 0) {
		rewrite->pause--;
		return false;
	}
	if (!rewrite->is_made || !firewall_rewrite_exists())
		rewrite->is_made = make_table() == 0;
	rewrite->pause = rewrite->is_made ? 0 : REWRITE_PAUSE;
	return rewrite->is_made;
}

void firewall_rewrite_remove(struct firewall_rewrite *rewrite)
{
	struct nft_batch batch;

	if (!rewrite->is_removed && firewall_rewrite_exists()) {
		nft_begin(&batch, NFPROTO_INET, REWRITE_TABLE, true);
		(void)nft_commit(&batch);
	}
	*rewrite = (struct firewall_rewrite){.is_removed = true};
}

/* ---- The probe */

static bool set_option(int fd, int level, int option, int value)
{
	return setsockopt(fd, level, option, &value, sizeof value) == 0;
}

/* Recognises the probe by its destination port (in ICMPv6, its checksum), and by its identification and TTL
 * or, in IPv6, its last two bytes. Masquerading may change the source port. A raw IPv6 socket does not see
 * the IP header. */
static bool attach_filter(int fd, const uint8_t *packet, bool is6)
{
	const uint8_t *seen = packet + (is6 ? IP6_HEADER_BYTES : 0);
	const uint32_t port_at = (is6 ? 0 : IP4_PORTS_AT) + PORT_BYTES;
	const uint32_t mark_at = is6 ? FIREWALL_PROBE_BYTES_MAX - IP6_HEADER_BYTES - 2 : IP4_ID_AT;
	const uint32_t port = (uint32_t)seen[port_at] << 8 | seen[port_at + 1];
	const uint32_t mark = (uint32_t)seen[mark_at] << 8 | seen[mark_at + 1];
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, IP4_TTL_AT),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, seen[IP4_TTL_AT], 0, 5),
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, mark_at),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, mark, 0, 3),
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, port_at),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, port, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, FIREWALL_PROBE_BYTES_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const unsigned first = is6 ? 2 : 0; /* IPv6 skips the test of the TTL */
	const struct sock_fprog program = {
		(unsigned short)(ARRAY_COUNT(code) - first), code + first};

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
