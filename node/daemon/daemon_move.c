/* The addresses of node.yaml become those of this node's member record, once the cluster has accepted
 * that the node has moved (store/replica/replica_move.c). The record also follows the server's host name
 * and network cards, which the other nodes need most while this one is down. */
#include "node/daemon/daemon_impl.h"

#include "node/events/events.h"
#include "node/link/packet/packet.h"
#include "node/log/log.h"
#include "proto/host/address_netlink.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"

#include <ctype.h>
#include <net/if.h>
#include <string.h>
#include <unistd.h>

#define MOVE_REFUSED_TICKS 10 /* until the next attempt */
#define SERVER_TICKS       5  /* between two inspections of the server */

/* An address that stands for all interfaces cannot be dialled. */
static char *dialled(char *configured, char *registered)
{
	return strncmp(configured, "0.0.0.0:", 8) == 0 || strncmp(configured, "[::]:", 5) == 0
		       ? registered
		       : configured;
}

static void on_done(void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct daemon *daemon = ctx;

	daemon->move_due_tick = daemon->ticks;
	if (outcome != REPLICA_APPLIED || daemon->stopping)
		return;
	if (result->verdict == PXE__VERDICT__VERDICT_OK) {
		events_printf(daemon->events, PXE__EVENT_KIND__EVENT_CONFIG_CHANGED, 0,
			"node %s has registered the new addresses of its node.yaml",
			daemon->conf.name);
		return;
	}
	log_warn("cannot register the addresses of node.yaml: %s", result->detail);
	daemon->move_due_tick += MOVE_REFUSED_TICKS;
}

void daemon_move_tick(struct daemon *daemon, const struct replica_view *view)
{
	const Pxe__Member *self = model_member(replica_model(daemon->replica), view->self);
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	uint8_t serve_ip[IP_BYTES_MAX];

	if (daemon->ticks < daemon->move_due_tick || daemon->stopping || !view->fresh ||
		replica_is_suspended(view) || !replica_move_is_accepted(daemon->replica) ||
		self->removing)
		return;
	Pxe__Member member = *self;

	member.peer_address = dialled(daemon->conf.peer_address, self->peer_address);
	member.api_address = dialled(daemon->conf.api_address, self->api_address);
	member.join_address = dialled(daemon->conf.join_address, self->join_address);
	if (self->serve_ip.len > 0)
		member.serve_ip = msg_ip_field(daemon->conf.serve_ip, serve_ip);
	if (member.serve_ip.len == IP_BYTES_MAX)
		member.serve_ip6.len = 0; /* only beside an IPv4 address */
	if (msg_equal(&member.base, &self->base))
		return;
	update.member = &member;
	if (replica_propose_op(daemon->replica, &update.base, on_done, daemon))
		daemon->move_due_tick = UINT64_MAX;
}

/* ---- the server */

struct server {
	const Pxe__Member *self;
	Pxe__NodeServer message;
	char host_name[MSG_HOST_NAME_MAX + 1];
	Pxe__NodeCard card[MSG_NODE_CARDS_MAX], *cards[MSG_NODE_CARDS_MAX];
	uint8_t mac[MSG_NODE_CARDS_MAX][6];
};

/* The card starts as it was recorded, because an address whose lease has ended is on no card. */
static void add_card(struct server *server, ProtobufCBinaryData ip)
{
	const Pxe__NodeServer *old = server->self->server;

	if (ip.len == 0 || server->message.n_cards == MSG_NODE_CARDS_MAX)
		return;
	Pxe__NodeCard *card = &server->card[server->message.n_cards];

	server->cards[server->message.n_cards++] = card;
	pxe__node_card__init(card);
	card->ip = ip;
	for (size_t i = 0; old != NULL && i < old->n_cards; i++)
		if (msg_ip_get(old->cards[i]->ip) == msg_ip_get(ip))
			*card = *old->cards[i];
}

static void on_address(void *ctx, const struct address_found *found)
{
	struct server *server = ctx;
	char name[IF_NAMESIZE];

	for (size_t i = 0; i < server->message.n_cards; i++) {
		if (msg_ip_get(server->card[i].ip) != found->ip)
			continue;
		server->card[i].leased = found->is_dynamic && !ip_is6(found->ip);
		if (if_indextoname(found->interface_index, name) != NULL &&
			packet_mac(name, server->mac[i]) == 0)
			server->card[i].mac =
				(ProtobufCBinaryData){sizeof server->mac[i], server->mac[i]};
	}
}

static void inspect_server(struct server *server)
{
	struct address_netlink *netlink;

	pxe__node_server__init(&server->message);
	server->message.host_name = server->host_name;
	server->message.cards = server->cards;
	if (gethostname(server->host_name, sizeof server->host_name) != 0 ||
		strcmp(server->host_name, "(none)") == 0) /* the default of Linux */
		server->host_name[0] = '\0';
	for (char *c = server->host_name; *c != '\0'; c++)
		if (!isalnum((unsigned char)*c) && strchr(".-_", *c) == NULL)
			*c = '?';
	add_card(server, server->self->serve_ip);
	for (size_t i = 0; i < server->self->n_interface_addresses; i++)
		if (server->self->interface_addresses[i]->ip.len == 4)
			add_card(server, server->self->interface_addresses[i]->ip);
	if (address_netlink_open("lo", &netlink) != 0)
		return;
	(void)address_netlink_each(netlink, on_address, server); /* of all interfaces */
	address_netlink_close(netlink);
}

static void on_server_recorded(
	void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct daemon *daemon = ctx;

	(void)result;
	daemon->server_due_tick = daemon->ticks + (outcome == REPLICA_APPLIED ? SERVER_TICKS : 1);
}

void daemon_move_record_server(struct daemon *daemon, const struct replica_view *view)
{
	const struct model *model = replica_model(daemon->replica);
	struct server server = {.self = model_member(model, view->self)};
	Pxe__MemberUpdate update = PXE__MEMBER_UPDATE__INIT;
	Pxe__Member member = PXE__MEMBER__INIT;

	if (daemon->ticks < daemon->server_due_tick || daemon->stopping || !view->has_quorum ||
		replica_is_suspended(view) || !replica_move_is_accepted(daemon->replica) ||
		server.self->removing)
		return;
	daemon->server_due_tick = daemon->ticks + SERVER_TICKS;
	inspect_server(&server);
	if (server.self->server != NULL &&
		msg_equal(&server.message.base, &server.self->server->base))
		return;
	member.id = view->self;
	update.member = &member;
	update.server = &server.message;
	if (replica_propose_op(daemon->replica, &update.base, on_server_recorded, daemon))
		daemon->server_due_tick = UINT64_MAX;
}
