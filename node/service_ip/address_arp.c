#include "node/service_ip/address_arp.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ARP_SENDER_IP_AT 14 /* in the body */
#define ARP_TARGET_IP_AT 24
#define ARP_TURN_MAX     64 /* frames read in one turn of the loop */

static const uint8_t claim_magic[2] = {0x52, 0x50};

struct address_arp {
	struct address_arp_config config;
	struct packet_arp socket;
	uint32_t watched[ADDRESS_ARP_WATCHED_MAX];
	size_t watched_count;
	uv_poll_t poll;
};

void address_arp_filter(const ipaddr *ips, size_t count, struct packet_filter *ret_filter)
{
	assert(count <= ADDRESS_ARP_WATCHED_MAX && count + 5 <= PACKET_FILTER_MAX);
	struct sock_filter *code = ret_filter->code;
	unsigned short at = 0;
	code[at++] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, ARP_SENDER_IP_AT);
	code[at++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 1);
	code[at++] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, ARP_TARGET_IP_AT);
	for (size_t i = 0; i < count; i++)
		code[at++] = (struct sock_filter)BPF_JUMP(
			BPF_JMP | BPF_JEQ | BPF_K, ip_v4(ips[i]), (uint8_t)(count - i), 0);
	code[at++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
	code[at++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, UINT16_MAX);
	ret_filter->count = at;
}

/* ---- what is heard */

static void on_probe(struct address_arp *arp, const struct arp_packet *packet)
{
	const uint8_t *field = packet->target_mac;
	const struct hold_claim claim = {.holding = field[2] == 1,
		.rank = (uint32_t)field[3] << 16 | (uint32_t)field[4] << 8 | field[5]};
	bool has_claim = memcmp(field, claim_magic, sizeof claim_magic) == 0;
	arp->config.on_probe(
		arp->config.ctx, packet->target_ip, packet->sender_mac, has_claim ? &claim : NULL);
}

static void on_frame(void *ctx, const struct arp_packet *packet)
{
	struct address_arp *arp = ctx;
	if (memcmp(packet->sender_mac, arp->socket.mac, sizeof arp->socket.mac) == 0)
		return; /* our own, from a bridge that gives it back */
	for (size_t i = 0; i < arp->watched_count; i++) {
		if (arp->watched[i] == packet->sender_ip) {
			arp->config.on_claim(
				arp->config.ctx, packet->sender_ip, packet->sender_mac);
			return;
		}
		if (packet->op == ARP_REQUEST && packet->sender_ip == 0 &&
			arp->watched[i] == packet->target_ip) {
			on_probe(arp, packet);
			return;
		}
	}
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct address_arp *arp = poll->data;
	(void)events;
	if (status < 0)
		packet_watch_on(poll, on_readable);
	else
		packet_arp_receive(&arp->socket, ARP_TURN_MAX, on_frame, arp);
}

int address_arp_watch(struct address_arp *arp, const ipaddr *ips, size_t count)
{
	assert(arp != NULL && count <= ADDRESS_ARP_WATCHED_MAX);
	struct packet_filter filter;
	address_arp_filter(ips, count, &filter);
	struct sock_fprog program = {filter.count, filter.code};
	if (setsockopt(arp->socket.fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) < 0)
		return -errno;
	for (size_t i = 0; i < count; i++)
		arp->watched[i] = ip_v4(ips[i]);
	arp->watched_count = count;
	return count == 0 ? uv_poll_stop(&arp->poll)
			  : uv_poll_start(&arp->poll, UV_READABLE, on_readable);
}

/* ---- what is said */

void address_arp_set_interface(
	struct address_arp *arp, int interface_index, const uint8_t mac[ARP_MAC_BYTES])
{
	memcpy(arp->socket.mac, mac, sizeof arp->socket.mac);
	if (interface_index != arp->socket.interface_index &&
		packet_bind(arp->socket.fd, interface_index, ARP_ETHERTYPE) == 0)
		arp->socket.interface_index = interface_index;
}

void address_arp_probe(struct address_arp *arp, uint32_t ip, struct hold_claim claim)
{
	struct arp_packet packet = arp_probe(arp->socket.mac, ip);
	const uint8_t field[ARP_MAC_BYTES] = {claim_magic[0], claim_magic[1], claim.holding,
		(uint8_t)(claim.rank >> 16), (uint8_t)(claim.rank >> 8), (uint8_t)claim.rank};
	memcpy(packet.target_mac, field, sizeof field);
	(void)packet_arp_send(&arp->socket, packet_arp_broadcast, &packet);
}

void address_arp_announce(struct address_arp *arp, uint32_t ip)
{
	struct arp_packet packet = arp_announcement(arp->socket.mac, ip);
	(void)packet_arp_send(&arp->socket, packet_arp_broadcast, &packet);
	packet.op = ARP_REPLY;
	memcpy(packet.target_mac, packet_arp_broadcast, sizeof packet.target_mac);
	(void)packet_arp_send(&arp->socket, packet_arp_broadcast, &packet);
}

/* ---- */

int address_arp_open(const struct address_arp_config *config, struct address_arp **ret_arp)
{
	assert(config->loop != NULL && config->interface != NULL && config->on_claim != NULL &&
		config->on_probe != NULL);
	struct packet_filter nothing;
	struct address_arp *arp = mem_calloc(1, sizeof *arp);
	arp->config = *config;
	address_arp_filter(NULL, 0, &nothing);
	int result = packet_arp_open(
		&arp->socket, config->interface, &nothing, config->loop, &arp->poll);
	if (result < 0) {
		free(arp);
		return result;
	}
	arp->config.interface = NULL; /* not ours, and not needed any more */
	arp->poll.data = arp;
	*ret_arp = arp;
	return 0;
}

static void on_closed(uv_handle_t *handle)
{
	free(handle->data);
}

void address_arp_close(struct address_arp *arp)
{
	if (arp == NULL)
		return;
	uv_poll_stop(&arp->poll);
	uv_close((uv_handle_t *)&arp->poll, on_closed);
	close(arp->socket.fd);
}
