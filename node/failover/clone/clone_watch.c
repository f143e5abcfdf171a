#include "node/failover/clone/clone_watch.h"

#include "node/background/background.h"
#include "node/failover/clone/clone.h"
#include "node/link/packet/packet_neighbour.h"
#include "node/log/log.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/ip_port.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/host/address_netlink.h"
#include "proto/host/nft.h"
#include "proto/msg/msg_ip.h"
#include "store/transport/handles.h"
#include "store/transport/timer_grid.h"

#include <limits.h>
#include <linux/if_packet.h>
#include <linux/netfilter.h>
#include <linux/netfilter_arp.h>
#include <net/if_arp.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CLONE_START_MS          50
#define CLONE_NEW_CARD_START_MS 1000
#define CLONE_GRID_MS           100
#define CLONE_RECORD_MS         600000
#define CLONE_FILTER_MS         30000 /* the filter outlasts a restart of the other copy */
#define CLONE_BROADCAST_EVERY   64
#define CLONE_TABLE             "pxecluster_clone"
#define CLONE_CHAIN             "silent"

struct clone_watch {
	struct replica *replica;
	const struct node_conf *conf;
	struct clone clone;
	struct address_netlink *netlink;
	struct packet_neighbour socket;
	uint64_t link_since_ms;
	bool is_fence_stored, is_filtered;
	uv_poll_t poll;
	uv_timer_t timer;
};

/* ---- files */

struct clone_file {
	char path[PATH_MAX], text[TEXT_MAC_BYTES];
};

/* Returns false if the file is missing. A damaged one leaves ret_mac as it is. */
static bool clone_read_file(const struct clone_watch *watch, const char *name, uint8_t ret_mac[6])
{
	char path[PATH_MAX], *text = NULL;
	uint8_t mac[6];
	size_t bytes;

	snprintf(path, sizeof path, "%s/%s", watch->conf->data_dir, name);
	if (file_read(path, TEXT_MAC_BYTES, &text, &bytes) == 0 && text_mac_parse(text, mac) == 0)
		memcpy(ret_mac, mac, sizeof mac);
	free(text);
	return access(path, F_OK) == 0;
}

static void clone_run_write(const void *argument)
{
	const struct clone_file *file = argument;
	char error[NODE_CONF_ERROR_BYTES];

	if (file_replace_text(file->path, 0600, file->text, error, sizeof error) != 0)
		log_warn("%s", error);
}

static void clone_write_file(
	const struct clone_watch *watch, const char *name, const uint8_t mac[6])
{
	struct clone_file file;

	snprintf(file.path, sizeof file.path, "%s/%s", watch->conf->data_dir, name);
	text_mac_format(mac, file.text);
	background_run(clone_run_write, &file, sizeof file);
}

/* ---- the filter of a fenced copy */

static const struct clone_family {
	uint8_t family;
	uint32_t hook, source_at, ip_bytes;
} clone_families[] = {
	{NFPROTO_IPV4, NF_INET_LOCAL_OUT, 12, 4},
	{NFPROTO_IPV6, NF_INET_LOCAL_OUT, 8, 16},
	{NFPROTO_ARP, NF_ARP_OUT, 14, 4},
};

static void clone_drop_source(struct nft_batch *batch, const struct clone_family *family, ipaddr ip)
{
	const uint16_t ethernet = ARPHRD_ETHER; /* in host order */
	uint8_t bytes[IP_BYTES_MAX];

	if (ip == 0 || ip_write(ip, bytes) != family->ip_bytes)
		return;
	struct nlmsghdr *rule = nft_rule_begin(batch, CLONE_CHAIN);

	nft_load_meta(rule, NFT_META_OIFTYPE);
	nft_demand(rule, &ethernet, sizeof ethernet);
	nft_load_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, family->source_at, family->ip_bytes);
	nft_demand(rule, bytes, family->ip_bytes);
	nft_drop(rule);
	nft_rule_end(batch);
}

static void clone_add_rules(
	const struct clone_watch *watch, struct nft_batch *batch, const struct clone_family *family)
{
	const Pxe__Member *self = model_member(replica_model(watch->replica), watch->conf->id);
	ipaddr peer_ip;
	uint16_t peer_port;

	nft_add_chain(batch, CLONE_CHAIN, family->hook, NULL);
	clone_drop_source(batch, family, watch->conf->serve_ip);
	if (ip_port_parse(watch->conf->peer_address, &peer_ip, &peer_port))
		clone_drop_source(batch, family, peer_ip);
	if (self == NULL)
		return;
	clone_drop_source(batch, family, msg_ip_get(self->serve_ip6));
	for (size_t i = 0; i < self->n_interface_addresses; i++)
		clone_drop_source(batch, family, msg_ip_get(self->interface_addresses[i]->ip));
}

/* Also restores tables that a reload of the firewall has removed. */
static void clone_set_filter(struct clone_watch *watch, bool is_wanted)
{
	for (size_t i = 0; i < ARRAY_COUNT(clone_families); i++) {
		const struct clone_family *family = &clone_families[i];
		struct nft_batch batch;

		if (nft_table_is_there(family->family, CLONE_TABLE) == is_wanted)
			continue;
		nft_begin(&batch, family->family, CLONE_TABLE, !is_wanted);
		if (is_wanted)
			clone_add_rules(watch, &batch, family);
		const int rc = nft_commit(&batch);

		if (rc < 0 && is_wanted != watch->is_filtered)
			log_warn("cannot %s the nftables table " CLONE_TABLE ": %s",
				is_wanted ? "create" : "remove", strerror(-rc));
	}
	watch->is_filtered = is_wanted;
}

/* ---- frames */

static const uint8_t clone_group[6] = {0x03, 'p', 'x', 'e', 'c', NODE_FRAME_CLONE};

static void clone_join_group(const struct clone_watch *watch, int interface_index)
{
	struct packet_mreq request = {
		interface_index, PACKET_MR_MULTICAST, sizeof clone_group, {0}};

	memcpy(request.mr_address, clone_group, sizeof clone_group);
	(void)setsockopt(
		watch->socket.fd, SOL_PACKET, PACKET_ADD_MEMBERSHIP, &request, sizeof request);
}

/* Hosts count unknown broadcasts as dropped packets, so routine challenges go to a group. The others
 * are broadcast (NULL), because a copy with a release before 0.8.0 has not joined it. */
static const uint8_t *clone_destination(const struct clone *clone)
{
	return clone->echo == 0 && clone->sent_count % CLONE_BROADCAST_EVERY != 1 ? clone_group
										  : NULL;
}

static void clone_follow_link(struct clone_watch *watch, uint64_t now_ms)
{
	struct clone_claim *own = &watch->clone.own;
	struct address_link link = {.is_up = false};

	if (address_netlink_link(watch->netlink, &link) == 0 && link.has_mac) {
		if (link.index != watch->socket.interface_index && watch->socket.fd >= 0 &&
			packet_bind(watch->socket.fd, link.index, NODE_FRAME_ETHERTYPE) == 0)
			clone_join_group(watch, link.index);
		watch->socket.interface_index = link.index;
		memcpy(own->mac, link.mac, sizeof own->mac);
	}
	if (!link.is_up || watch->link_since_ms == 0)
		watch->link_since_ms = now_ms;
	if (!own->has_recorded_card && !own->is_fenced &&
		now_ms - watch->link_since_ms >= CLONE_RECORD_MS) {
		own->has_recorded_card = true;
		clone_write_file(watch, "card", own->mac);
	}
}

/* If both copies have one MAC address, this also moves it back to our switch port. */
static void clone_announce_address(const struct clone_watch *watch)
{
	struct neighbour_message message = {.sender_ip = watch->conf->serve_ip,
		.target_ip = watch->conf->serve_ip,
		.is_reply = watch->socket.is6};

	memcpy(message.sender_mac, watch->clone.own.mac, sizeof message.sender_mac);
	(void)packet_neighbour_send(&watch->socket, NULL, &message);
}

static void clone_read_frames(struct clone_watch *watch, uint64_t now_ms)
{
	uint8_t bodies[PACKET_BATCH][NODE_FRAME_BYTES];
	struct packet_frame frames[PACKET_BATCH];
	const size_t count = packet_receive_batch(watch->socket.fd, watch->socket.interface_index,
		(uint8_t *)bodies, NODE_FRAME_BYTES, frames);
	bool has_evidence = false;

	for (size_t i = 0; i < count; i++)
		has_evidence |= clone_receive(&watch->clone, bodies[i], frames[i].bytes, now_ms);
	if (has_evidence && !watch->clone.own.is_fenced)
		clone_announce_address(watch);
}

static uint64_t clone_mac_number(const uint8_t mac[6])
{
	uint64_t number = 0;

	for (size_t i = 0; i < 6; i++)
		number = number << 8 | mac[i];
	return number;
}

static void clone_act(struct clone_watch *watch, uint64_t now_ms)
{
	const struct clone *clone = &watch->clone;
	const bool is_fenced = clone->own.is_fenced;
	const bool wants_filter = is_fenced && clone_is_heard(clone, CLONE_FILTER_MS, now_ms);
	const uint64_t own = clone_mac_number(clone->own.mac);
	const uint64_t other = clone_mac_number(clone->other.mac);

	if (is_fenced && !watch->is_fence_stored)
		clone_write_file(watch, "clone", clone->other.mac);
	watch->is_fence_stored = is_fenced;
	if (wants_filter || watch->is_filtered)
		clone_set_filter(watch, wants_filter);
	if (is_fenced)
		replica_set_copies(watch->replica, other, own, true);
	else if (clone_is_heard(clone, CLONE_GONE_MS, now_ms) && clone->other.is_fenced)
		replica_set_copies(watch->replica, own, other, false);
	else
		replica_set_copies(watch->replica, 0, 0, false);
}

/* Returns the time until the next frame is due. A copy is silent before it reports that it is. */
static uint64_t clone_step(struct clone_watch *watch)
{
	const uint64_t now_ms = clock_now_ms();
	uint8_t body[NODE_FRAME_BYTES];
	uint64_t random;

	clone_read_frames(watch, now_ms);
	clone_act(watch, now_ms);
	if (now_ms >= clone_due_ms(&watch->clone)) {
		clone_follow_link(watch, now_ms);
		randombytes_buf(&random, sizeof random);
		clone_send(&watch->clone, random, now_ms, body);
		(void)packet_send(watch->socket.fd, watch->socket.interface_index,
			NODE_FRAME_ETHERTYPE, clone_destination(&watch->clone), body, sizeof body);
	}
	return clone_due_ms(&watch->clone) - now_ms;
}

static void clone_on_timer(uv_timer_t *timer)
{
	const uint64_t wait_ms = clone_step(timer->data);

	if (wait_ms < CLONE_GRID_MS)
		uv_timer_start(timer, clone_on_timer, wait_ms, 0);
	else /* a periodic frame can wait until the node wakes anyway */
		timer_grid_start(
			timer, clone_on_timer, (wait_ms / CLONE_GRID_MS + 1) * CLONE_GRID_MS);
}

static void clone_on_readable(uv_poll_t *poll, int status, int events)
{
	struct clone_watch *watch = poll->data;

	(void)events;
	if (status < 0)
		packet_watch_on(poll, clone_on_readable);
	clone_on_timer(&watch->timer);
}

/* ---- start and stop */

/* A copy with another address gets another key. It must not displace the original, because the peers
 * do not accept it (store/replica/replica_move.c). */
static void clone_derive_key(struct clone_watch *watch, const uint8_t secret_key[32])
{
	char label[2 * NODE_CONF_ADDRESS_BYTES + 16];

	snprintf(label, sizeof label, "clone %s %s", TEXT_IP(watch->conf->serve_ip),
		watch->conf->peer_address);
	crypto_generichash(watch->clone.key, sizeof watch->clone.key, (const uint8_t *)label,
		strlen(label), secret_key, 32);
}

static void clone_load(struct clone_watch *watch)
{
	struct clone_claim *own = &watch->clone.own;
	uint8_t card[6] = {0};
	const bool is_first_start = !clone_read_file(watch, "card", card);

	if (is_first_start)
		clone_write_file(watch, "card", own->mac);
	own->has_recorded_card = is_first_start || memcmp(card, own->mac, sizeof card) == 0;
	own->incarnation = replica_incarnation(watch->replica);
	own->is_fenced = clone_read_file(watch, "clone", watch->clone.other.mac);
	watch->is_fence_stored = own->is_fenced;
}

static void clone_await_reply(struct clone_watch *watch)
{
	const struct clone *clone = &watch->clone;
	const uint64_t end_ms =
		clock_now_ms() +
		(clone->own.has_recorded_card ? CLONE_START_MS : CLONE_NEW_CARD_START_MS);

	while (!clone->own.is_fenced && !clone->other.is_fenced && clock_now_ms() < end_ms) {
		(void)clone_step(watch);
		(void)poll(&(struct pollfd){.fd = watch->socket.fd, .events = POLLIN}, 1,
			CLONE_REPLY_MS / 2);
	}
}

int clone_watch_open(uv_loop_t *loop, struct replica *replica, const struct node_conf *conf,
	const uint8_t secret_key[32], struct clone_watch **ret_watch)
{
	struct address_netlink *netlink;
	struct packet_filter filter;
	const int rc = address_netlink_open(conf->interface, &netlink);

	if (rc < 0)
		return rc;
	struct clone_watch *watch = *ret_watch = mem_calloc(1, sizeof *watch);

	*watch = (struct clone_watch){.replica = replica,
		.conf = conf,
		.netlink = netlink,
		.socket = {.is6 = ip_is6(conf->serve_ip), .fd = -1}};
	uv_timer_init(loop, &watch->timer);
	watch->timer.data = watch;
	clone_derive_key(watch, secret_key);
	clone_follow_link(watch, clock_now_ms());
	clone_load(watch);
	clone_set_filter(watch, false); /* a killed process may have left it */
	clone_act(watch, clock_now_ms());
	packet_filter_node_frames(NODE_FRAME_CLONE, &filter);
	if (watch->socket.interface_index > 0)
		watch->socket.fd =
			packet_open(watch->socket.interface_index, NODE_FRAME_ETHERTYPE, &filter);
	if (watch->socket.fd < 0 || uv_poll_init(loop, &watch->poll, watch->socket.fd) != 0)
		return 0;
	clone_join_group(watch, watch->socket.interface_index);
	watch->poll.data = watch;
	uv_poll_start(&watch->poll, UV_READABLE, clone_on_readable);
	clone_await_reply(watch);
	uv_update_time(loop);
	clone_on_timer(&watch->timer);
	return 0;
}

static void clone_free(void *owner)
{
	struct clone_watch *watch = owner;

	if (watch->socket.fd >= 0)
		close(watch->socket.fd);
	sodium_memzero(watch, sizeof *watch);
	free(watch);
}

void clone_watch_close(struct clone_watch *watch)
{
	if (watch == NULL)
		return;
	if (watch->is_filtered)
		clone_set_filter(watch, false);
	address_netlink_close(watch->netlink);
	handles_close(clone_free, watch, &watch->timer,
		watch->poll.data != NULL ? &watch->poll : NULL, NULL);
}
