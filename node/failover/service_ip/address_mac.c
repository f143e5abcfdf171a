#include "node/failover/service_ip/address_mac.h"

#include "node/background/background.h"
#include "node/failover/service_ip/address_trial.h"
#include "node/failover/service_ip/hold.h"
#include "node/log/log.h"
#include "proto/base/array.h"
#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "proto/host/nft.h"
#include "proto/msg/msg_settings.h"
#include "proto/msg/service_mac.h"
#include "proto/wire/packet/neighbour.h"
#include "store/model/lookup/lookup_interface.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <linux/netfilter.h>
#include <linux/rtnetlink.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The kernel's part in hardware addresses that move with their
 * service addresses (proto/msg/service_mac.h).
 *
 * A service address stays a plain address of the site's interface, as sockets, routes and the
 * kernel's clock over it know it. Only at the edge of that interface the table `netdev pxecluster`
 * of nftables changes frames: what leaves from a service address, ARP and neighbour discovery too, bears its hardware
 * address; what comes for that one is taken as if it had come for the interface's own. Both only
 * while this machine has the address, which is asked of the kernel for each frame: what a dead
 * daemon left in the table does nothing.
 *
 * An interface of its own for each (macvlan) would put several interfaces into one subnet: then any
 * of them answers ARP for all, strict reverse path filters drop what comes in by one and would
 * leave by another, and what is bound to the site's interface hears nothing.
 *
 * It takes Linux 5.16 (Debian 12 has 6.1). Edge; some milliseconds. */

struct address_mac {
	ipaddr ip;
	uint8_t mac[SERVICE_MAC_BYTES];
};

#define MAC_IN  "heard" /* chain */
#define MAC_OUT "shown" /* chain */

#define ETHER_SOURCE_AT   6
#define IP_SOURCE_AT      12
#define ARP_SENDER_MAC_AT 8
#define ARP_SENDER_IP_AT  14
#define IP6_NEXT_AT       6
#define IP6_SOURCE_AT     8
#define ND_TYPE_AT        40
#define ND_CHECKSUM_AT    2 /* this and the next: in the ICMPv6 message */
#define ND_MAC_AT         26
#define ND_OPTION_AT      64 /* the first one of a neighbour solicitation or advertisement */

/* ---- steps that only these rules have */

/* Go on only if the packet's address, by `flag` its source or destination, is this machine's. */
static void demand_local(struct nlmsghdr *message, uint32_t flag)
{
	const uint32_t local = RTN_LOCAL; /* the kernel's own order */
	struct nft_step step = nft_step_begin(message, "fib");
	nft_put_u32(message, NFTA_FIB_DREG, NFT_REG_1);
	nft_put_u32(message, NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE);
	nft_put_u32(message, NFTA_FIB_FLAGS, flag);
	nft_step_end(message, step);
	nft_demand(message, &local, sizeof local);
}

static void demand_ethertype(struct nlmsghdr *message, uint16_t ethertype)
{
	const uint16_t value = htons(ethertype);
	nft_load_meta(message, NFT_META_PROTOCOL);
	nft_demand(message, &value, sizeof value);
}

static void take_as_ours(struct nlmsghdr *message)
{
	const uint8_t host = PACKET_HOST;
	struct nft_step step = nft_step_begin(message, "immediate");
	nft_put_u32(message, NFTA_IMMEDIATE_DREG, NFT_REG_1);
	nft_put_value(message, NFTA_IMMEDIATE_DATA, &host, sizeof host);
	nft_step_end(message, step);
	step = nft_step_begin(message, "meta");
	nft_put_u32(message, NFTA_META_KEY, NFT_META_PKTTYPE);
	nft_put_u32(message, NFTA_META_SREG, NFT_REG_1);
	nft_step_end(message, step);
}

static void demand_ip(struct nlmsghdr *message, ipaddr ip, uint32_t ip_at)
{
	uint8_t value[IP_BYTES_MAX];
	size_t bytes = ip_write(ip, value);
	nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, ip_at, (uint32_t)bytes);
	nft_demand(message, value, bytes);
}

/* checksum_at: of an Internet checksum that covers it; 0: none. */
static void write_mac(struct nlmsghdr *message, const struct address_mac *address, uint32_t base,
	uint32_t offset, uint32_t checksum_at)
{
	nft_load_value(message, address->mac, sizeof address->mac);
	nft_write_payload(message, base, offset, SERVICE_MAC_BYTES, checksum_at);
}

/* ---- the table. Each address has its own rules, because nft(8) could not load look-ups again. */

static void add_heard(struct nft_batch *batch, const struct address_mac *address, bool is_arp)
{
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_IN);
	nft_load_payload(message, NFT_PAYLOAD_LL_HEADER, 0, SERVICE_MAC_BYTES);
	nft_demand(message, address->mac, sizeof address->mac);
	if (is_arp)
		demand_ethertype(message, ETHERTYPE_ARP);
	else
		demand_local(message, NFTA_FIB_F_DADDR);
	nft_count(message);
	take_as_ours(message);
	nft_rule_end(batch);
}

/* What leaves from a service address. */
static void add_shown_ip(struct nft_batch *batch, const struct address_mac *address)
{
	const bool is6 = ip_is6(address->ip);
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_OUT);
	demand_ethertype(message, is6 ? ETHERTYPE_IPV6 : ETHERTYPE_IP);
	demand_ip(message, address->ip, is6 ? IP6_SOURCE_AT : IP_SOURCE_AT);
	/* DHCP answers bear the first service address, from whichever node. */
	demand_local(message, NFTA_FIB_F_SADDR);
	nft_count(message);
	write_mac(message, address, NFT_PAYLOAD_LL_HEADER, ETHER_SOURCE_AT, 0);
	nft_rule_end(batch);
}

static void add_shown_arp(struct nft_batch *batch, const struct address_mac *address)
{
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_OUT);
	demand_ethertype(message, ETHERTYPE_ARP);
	demand_ip(message, address->ip, ARP_SENDER_IP_AT);
	nft_count(message);
	write_mac(message, address, NFT_PAYLOAD_LL_HEADER, ETHER_SOURCE_AT, 0);
	write_mac(message, address, NFT_PAYLOAD_NETWORK_HEADER, ARP_SENDER_MAC_AT, 0);
	nft_rule_end(batch);
}

/* The kernel and pxed put the link-layer address option first. */
static void add_shown_nd(
	struct nft_batch *batch, const struct address_mac *address, uint8_t type, uint8_t option)
{
	const uint8_t fields[][2] = {
		{IP6_NEXT_AT, IPPROTO_ICMPV6}, {ND_TYPE_AT, type}, {ND_OPTION_AT, option}};
	struct nlmsghdr *message = nft_rule_begin(batch, MAC_OUT);
	demand_ethertype(message, ETHERTYPE_IPV6);
	for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
		nft_load_payload(message, NFT_PAYLOAD_NETWORK_HEADER, fields[i][0], 1);
		nft_demand_byte(message, fields[i][1]);
	}
	demand_ip(message, address->ip, IP6_SOURCE_AT);
	nft_count(message);
	write_mac(message, address, NFT_PAYLOAD_LL_HEADER, ETHER_SOURCE_AT, 0);
	write_mac(message, address, NFT_PAYLOAD_TRANSPORT_HEADER, ND_MAC_AT, ND_CHECKSUM_AT);
	nft_rule_end(batch);
}

static void add_shown(struct nft_batch *batch, const struct address_mac *address)
{
	if (ip_is6(address->ip)) {
		add_shown_nd(batch, address, ND_NEIGHBOR_SOLICIT, ND_OPT_SOURCE_LINKADDR);
		add_shown_nd(batch, address, ND_NEIGHBOR_ADVERT, ND_OPT_TARGET_LINKADDR);
	} else {
		add_shown_arp(batch, address);
	}
	add_shown_ip(batch, address);
}

/* The table for these, in place of any that is there; none: it is removed. Not is_shown: they are
 * heard still, for machines that know them, but nothing bears them. At most HOLD_SLOTS_MAX. 0, or
 * negative errno: the table is as it was. */
static int address_mac_table_set(const char *table, const char *interface,
	const struct address_mac *list, size_t count, bool is_shown)
{
	assert(interface != NULL && count <= HOLD_SLOTS_MAX && (list != NULL || count == 0));
	struct nft_batch batch;
	nft_begin(&batch, NFPROTO_NETDEV, table, count == 0);
	if (count > 0)
		nft_add_chain(&batch, MAC_IN, NF_NETDEV_INGRESS, interface);
	if (count > 0 && is_shown)
		nft_add_chain(&batch, MAC_OUT, NF_NETDEV_EGRESS, interface);
	for (size_t i = 0; i < count; i++) {
		add_heard(&batch, &list[i], true);
		add_heard(&batch, &list[i], false);
		if (is_shown)
			add_shown(&batch, &list[i]);
	}
	return nft_commit(&batch);
}

/* ---- the state of an interface */

#define MAC_LOOK_MS  250u   /* is the table there still? */
#define MAC_AGAIN_MS 10000u /* after the kernel refused it */
/* 169.254.255.1: no host chooses an address in that /24 (RFC 3927 §2.1). */
#define MAC_SENDER_BASE 0xa9feff01u

enum mac_use {
	MAC_UNUSED,
	MAC_HEARD, /* was shown, by this process */
	MAC_SHOWN,
};

struct address_macs {
	const struct replica *replica;
	const char *table, *data_dir;
	char interface[IF_NAMESIZE];
	int fd;              /* asks, and holds what the interface takes in; -1: not needed yet */
	int interface_index; /* that fd and table are for */
	uint8_t trial_mac[SERVICE_MAC_BYTES];
	bool is_trial6; /* the node has only IPv6 */
	struct address_trial trial;
	bool is_wanted;
	enum mac_use use;
	struct address_mac list[HOLD_SLOTS_MAX]; /* that the table has */
	size_t count;
	/* Frames for their hardware addresses are taken in; 0: none. */
	ipaddr taken[HOLD_SLOTS_MAX];
	uint64_t handle;                /* of the table that this process has made; 0: none */
	uint64_t looked_ms, refused_ms; /* 0: it was not */
};

struct frame {
	struct ether_header head;
	uint8_t body[NEIGHBOUR_BYTES_MAX];
} __attribute__((packed));

/* ---- the result of the trial, across a restart of the daemon
 * A node that must wait for its turn to try could be the next holder meanwhile, and boot programs
 * that never ask again would be lost. The file is valid until the machine boots: then it may be at
 * another port. */

#define FILE_NAME    "hardware-address"
#define BOOT_ID_PATH "/proc/sys/kernel/random/boot_id"
#define LINE_BYTES   (IF_NAMESIZE + 64)

struct write_job {
	char path[PATH_MAX], line[LINE_BYTES];
	bool has_line;
};

static bool read_line(const char *path, char ret_line[LINE_BYTES])
{
	FILE *file = fopen(path, "re");
	if (file == NULL)
		return false;
	bool is_read = fgets(ret_line, LINE_BYTES, file) != NULL;
	fclose(file);
	ret_line[is_read ? strcspn(ret_line, "\n") : 0] = '\0';
	return is_read;
}

/* What the file says after a trial that passed. */
static bool make_line(const char *interface, char ret_line[LINE_BYTES])
{
	char boot[LINE_BYTES];
	return read_line(BOOT_ID_PATH, boot) &&
	       snprintf(ret_line, LINE_BYTES, "%s %s", boot, interface) < LINE_BYTES;
}

static bool find_file(const char *data_dir, char ret_path[PATH_MAX])
{
	return snprintf(ret_path, PATH_MAX, "%s/" FILE_NAME, data_dir) < PATH_MAX;
}

/* Did it pass there, since this machine was booted? */
static bool address_mac_file_read(const char *data_dir, const char *interface)
{
	char path[PATH_MAX], line[LINE_BYTES], wanted[LINE_BYTES];
	return find_file(data_dir, path) && read_line(path, line) && make_line(interface, wanted) &&
	       strcmp(line, wanted) == 0;
}

static void run_write(const void *argument)
{
	const struct write_job *job = argument;
	FILE *file = job->has_line ? fopen(job->path, "we") : NULL;
	if (file != NULL) {
		fprintf(file, "%s\n", job->line);
		fclose(file);
	} else {
		(void)unlink(job->path);
	}
}

/* What cannot be written is tried again after the next start. */
static void address_mac_file_write(const char *data_dir, const char *interface, bool passed)
{
	struct write_job job = {.has_line = false};
	job.has_line = passed && make_line(interface, job.line);
	if (find_file(data_dir, job.path))
		background_run(run_write, &job, sizeof job);
}

/* ---- the start */

struct address_macs *address_macs_new(const char *interface, const char *table,
	const char *data_dir, const struct replica *replica)
{
	struct address_macs *macs = mem_calloc(1, sizeof *macs);
	/* It would give service addresses hardware addresses that nothing takes in. */
	if (nft_table_handle(NFPROTO_NETDEV, table) != 0)
		(void)address_mac_table_set(table, interface, NULL, 0, false);
	macs->replica = replica;
	macs->table = table;
	macs->data_dir = data_dir;
	macs->trial.is_known = macs->trial.passed = address_mac_file_read(data_dir, interface);
	snprintf(macs->interface, sizeof macs->interface, "%s", interface);
	macs->fd = -1;
	return macs;
}

/* ---- what the interface takes in: tied to the socket, so it ends with this process */

static int change_intake(const struct address_macs *macs, const uint8_t mac[6], int option)
{
	struct packet_mreq request = {.mr_ifindex = macs->interface_index,
		.mr_type = PACKET_MR_UNICAST,
		.mr_alen = SERVICE_MAC_BYTES};
	memcpy(request.mr_address, mac, SERVICE_MAC_BYTES);
	return setsockopt(macs->fd, SOL_PACKET, option, &request, sizeof request) < 0 ? -errno : 0;
}

/* Its place in `taken`, or a free one; there is one for each service address. */
static ipaddr *place_of(struct address_macs *macs, ipaddr ip)
{
	ipaddr *free_one = NULL;
	for (size_t i = 0; i < HOLD_SLOTS_MAX; i++) {
		if (macs->taken[i] == ip)
			return &macs->taken[i];
		if (macs->taken[i] == 0)
			free_one = &macs->taken[i];
	}
	return free_one;
}

void address_macs_take(struct address_macs *macs, ipaddr ip)
{
	if (macs == NULL || macs->use == MAC_UNUSED)
		return;
	const struct address_mac *known = ARRAY_FIND_BY(macs->list, macs->count, ip, ip);
	ipaddr *place = place_of(macs, ip);
	if (known == NULL || place == NULL || *place == ip)
		return;
	if (change_intake(macs, known->mac, PACKET_ADD_MEMBERSHIP) == 0)
		*place = ip;
}

void address_macs_leave(struct address_macs *macs, ipaddr ip)
{
	ipaddr *place = macs == NULL ? NULL : place_of(macs, ip);
	if (place == NULL || *place != ip)
		return;
	const struct address_mac *known = ARRAY_FIND_BY(macs->list, macs->count, ip, ip);
	if (known != NULL)
		(void)change_intake(macs, known->mac, PACKET_DROP_MEMBERSHIP);
	*place = 0;
}

/* ---- the trial */

static void close_socket(struct address_macs *macs)
{
	if (macs->fd >= 0)
		close(macs->fd);
	macs->fd = -1;
	memset(macs->taken, 0, sizeof macs->taken);
}

/* Hears answers to the trial's hardware address and nothing else. */
static int open_socket(struct address_macs *macs, const char *additional)
{
	const struct model *model = replica_model(macs->replica);
	const Pxe__Settings *settings = model_settings(model);
	struct replica_view view;
	replica_get_view(macs->replica, &view);
	const Pxe__Member *self = model_member(model, view.self);
	uint8_t *mac = macs->trial_mac;
	ipaddr own_ip = self != NULL ? model_main_ip_on(model, self, additional) : 0;
	if (settings == NULL || own_ip == 0)
		return -EAGAIN;
	macs->is_trial6 = ip_is6(own_ip);
	service_mac(settings->cluster_id.data, settings->cluster_id.len, own_ip, mac);
	uint32_t high =
		(uint32_t)mac[0] << 24 | (uint32_t)mac[1] << 16 | (uint32_t)mac[2] << 8 | mac[3];
	uint32_t low = (uint32_t)mac[4] << 8 | mac[5];
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, high, 0, 3),
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 4),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, low, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, UINT16_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog program = {ARRAY_COUNT(code), code};
	const struct sockaddr_ll address = {.sll_family = AF_PACKET,
		.sll_protocol = htons(neighbour_ethertype(macs->is_trial6)),
		.sll_ifindex = macs->interface_index};
	macs->fd = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (macs->fd < 0)
		return -errno;
	int result = setsockopt(macs->fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
	if (result == 0)
		result = bind(macs->fd, (const struct sockaddr *)&address, sizeof address);
	result = result < 0 ? -errno : change_intake(macs, mac, PACKET_ADD_MEMBERSHIP);
	if (result < 0)
		close_socket(macs);
	return result;
}

/* The reply to an IPv6 probe would go to all nodes, so that request has a source address. So do the first
 * IPv4 requests of a trial, because a server that is just configuring its address takes a probe for a
 * conflict (RFC 5227 §2.1.1). The later ones are probes, which also pass a reverse path filter. */
static void ask(const struct address_macs *macs, ipaddr ip)
{
	struct neighbour_message message = neighbour_probe(macs->trial_mac, ip);
	struct frame frame = {.head.ether_type = htons(neighbour_ethertype(ip_is6(ip)))};
	if (ip_is6(ip))
		message.sender_ip = ip6_link_local(macs->trial_mac);
	else if (macs->trial.asks <= ADDRESS_TRIAL_ASKS / 2)
		message.sender_ip = MAC_SENDER_BASE + macs->trial_mac[5] % 254u;
	memcpy(frame.head.ether_shost, macs->trial_mac, sizeof frame.head.ether_shost);
	size_t bytes = neighbour_encode(&message, frame.body, frame.head.ether_dhost);
	(void)send(macs->fd, &frame, sizeof frame.head + bytes, MSG_DONTWAIT); /* one of several */
}

static bool is_answered(const struct address_macs *macs)
{
	struct frame frame;
	struct neighbour_message message;
	bool answered = false;
	ssize_t bytes;
	while ((bytes = recv(macs->fd, &frame, sizeof frame, MSG_DONTWAIT)) >= 0)
		if (bytes > (ssize_t)sizeof frame.head &&
			neighbour_decode(macs->is_trial6, frame.body,
				(size_t)bytes - sizeof frame.head, frame.head.ether_shost,
				&message))
			answered = answered || message.is_reply;
	return answered;
}

/* The full members; those that are up and have an address of the trial's family are in ret_ips. */
static size_t nodes_of(const struct address_macs *macs, const char *additional,
	ipaddr ret_ips[MODEL_MEMBERS_MAX], struct address_trial_input *trial)
{
	struct replica_view view;
	size_t count = 0;
	trial->all_live = true;
	replica_get_view(macs->replica, &view);
	for (unsigned i = 0; i < view.member_count; i++) {
		const Pxe__Member *member =
			model_member(replica_model(macs->replica), view.member[i].id);
		if (member == NULL || member->role != PXE__MEMBER_ROLE__MEMBER_FULL ||
			member->id == view.self)
			continue;
		trial->turn += member->id < view.self;
		if (!view.member[i].live)
			trial->all_live = false;
		else if (msg_member_ip_on(member, additional, macs->is_trial6) != 0 &&
			 (additional[0] == '\0' ||
				 replica_status_on(&view.member[i], additional)->serving))
			ret_ips[count++] = msg_member_ip_on(member, additional, macs->is_trial6);
	}
	trial->can_ask = count > 0;
	return count;
}

static void tell_trial(const struct address_macs *macs)
{
	const char *name = macs->interface;
	if (macs->trial.passed)
		log_info("service addresses use dedicated MAC addresses on %s", name);
	else if (macs->trial.losses == ADDRESS_TRIAL_LOSSES)
		log_error(
			"%s lost its link again during a test with a second MAC address; the test "
			"will not be repeated. If the switch shuts down the port, turn off its "
			"port security, or run: pxectl cluster set service-mac=no",
			name);
	else if (macs->trial.losses > 0)
		log_warn("%s lost its link during a test with a second MAC address; the test is "
			 "repeated once in %u minutes. If the switch shut down the port, turn off "
			 "its port security, or run: pxectl cluster set service-mac=no",
			name, ADDRESS_TRIAL_LOSS_MS / 60000);
	else
		log_warn("the network drops frames from a second MAC address on %s (a switch or "
			 "hypervisor may allow only one): service addresses use the interface's "
			 "MAC address on this node",
			name);
}

static void try_network(struct address_macs *macs, const struct address_macs_input *input)
{
	struct address_trial_input trial = {.now_ms = input->now_ms, .has_link = input->has_link};
	ipaddr nodes[MODEL_MEMBERS_MAX];
	const struct address_trial before = macs->trial;
	if (macs->fd < 0 && open_socket(macs, input->additional) < 0)
		return;
	size_t count = nodes_of(macs, input->additional, nodes, &trial);
	trial.heard = is_answered(macs);
	if (address_trial_step(&macs->trial, &trial))
		for (size_t i = 0; i < count; i++)
			ask(macs, nodes[i]);
	if (macs->trial.is_known && (!before.is_known || before.passed != macs->trial.passed ||
					    before.losses < macs->trial.losses)) {
		tell_trial(macs);
		address_mac_file_write(macs->data_dir, macs->interface, macs->trial.passed);
	}
}

/* ---- the table */

static bool is_same_list(const struct address_macs *macs, const struct address_macs_input *input)
{
	bool is_same = macs->count == input->count;
	for (size_t i = 0; is_same && i < input->count; i++)
		is_same = macs->list[i].ip == input->ips[i];
	return is_same;
}

static enum mac_use use_of(const struct address_macs *macs, const struct address_macs_input *input)
{
	if (input->count == 0)
		return MAC_UNUSED;
	if (macs->is_wanted && macs->trial.passed)
		return MAC_SHOWN;
	return macs->use == MAC_UNUSED ? MAC_UNUSED : MAC_HEARD;
}

/* Of what is on the list no more. */
static void leave_others(struct address_macs *macs, const struct address_macs_input *input)
{
	for (size_t i = 0; i < HOLD_SLOTS_MAX; i++)
		if (macs->taken[i] != 0 && !ARRAY_HAS(input->ips, input->count, macs->taken[i]))
			address_macs_leave(macs, macs->taken[i]);
}

static bool set_table(
	struct address_macs *macs, const struct address_macs_input *input, enum mac_use use)
{
	const Pxe__Settings *settings = model_settings(replica_model(macs->replica));
	struct address_mac list[HOLD_SLOTS_MAX] = {0};
	for (size_t i = 0; i < input->count; i++) {
		list[i].ip = input->ips[i];
		service_mac(settings->cluster_id.data, settings->cluster_id.len, input->ips[i],
			list[i].mac);
	}
	int result = address_mac_table_set(macs->table, macs->interface, list,
		use == MAC_UNUSED ? 0 : input->count, use == MAC_SHOWN);
	if (result < 0 && macs->refused_ms == 0)
		log_warn(
			"cannot create the nftables table for service MAC addresses (%s): service "
			"addresses use the MAC address of %s on this node. The table requires "
			"Linux 5.16 with nft_fib_netdev, and recent kernels refuse it in an unprivileged container",
			strerror(-result), macs->interface);
	macs->refused_ms = result < 0 ? input->now_ms : 0;
	if (result < 0)
		return false;
	leave_others(macs, input);
	memcpy(macs->list, list, sizeof macs->list);
	macs->count = input->count;
	macs->use = use;
	macs->handle = nft_table_handle(NFPROTO_NETDEV, macs->table);
	return true;
}

/* Another interface by the same name: what the kernel had for the last one went with it. */
static void follow_interface(struct address_macs *macs, int interface_index)
{
	close_socket(macs);
	macs->interface_index = interface_index;
	macs->trial.due_ms = 0;
	macs->count = 0; /* the table is to be made again */
}

bool address_macs_step(struct address_macs *macs, const struct address_macs_input *input)
{
	assert(macs != NULL && input != NULL && input->count <= HOLD_SLOTS_MAX);
	const Pxe__Settings *settings = model_settings(replica_model(macs->replica));
	enum mac_use before = macs->use;
	macs->is_wanted = settings != NULL && input->count > 0 &&
			  toggle_is_on(settings->service_mac, DEFAULT_SERVICE_MAC);
	if (input->interface_index != macs->interface_index)
		follow_interface(macs, input->interface_index);
	if (macs->is_wanted)
		try_network(macs, input);
	enum mac_use use = use_of(macs, input);
	if (input->count == 0 && before == MAC_UNUSED)
		return false;
	bool is_set = use == before && (use == MAC_UNUSED || is_same_list(macs, input));
	if (is_set && input->now_ms - macs->looked_ms >= MAC_LOOK_MS) {
		macs->looked_ms = input->now_ms;
		is_set = nft_table_handle(NFPROTO_NETDEV, macs->table) == macs->handle;
	}
	if (is_set || (macs->refused_ms != 0 && input->now_ms - macs->refused_ms < MAC_AGAIN_MS))
		return false;
	return set_table(macs, input, use) && use != before;
}

Pxe__ServiceMacLack address_macs_lack(const struct address_macs *macs)
{
	if (macs == NULL || !macs->is_wanted)
		return PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_NONE;
	if (macs->refused_ms != 0)
		return PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_KERNEL;
	if (!macs->trial.is_known)
		return PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_UNTRIED;
	return macs->trial.passed ? PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_NONE
				  : PXE__SERVICE_MAC_LACK__SERVICE_MAC_LACK_NETWORK;
}

void address_macs_free(struct address_macs *macs)
{
	if (macs == NULL)
		return;
	if (macs->use != MAC_UNUSED)
		(void)address_mac_table_set(macs->table, macs->interface, NULL, 0, false);
	close_socket(macs);
	free(macs);
}
