/* What an operator asks of the node itself, not of the cluster: to hand over leadership, to
 * dial a member at a new address, or to continue without its partner. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/log/log.h"
#include "proto/base/ip_port.h"
#include "proto/base/mem.h"
#include "proto/base/text.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/object.h"
#include "proto/host/tcp_probe.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static const char *name_of(const struct admin *admin, uint64_t id)
{
	const Pxe__Member *member = model_member(admin_model(admin), id);

	return member != NULL ? member->name : "no node";
}

void admin_on_step_down(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;

	(void)request;
	const struct replica_view view = admin_view(admin);
	if (!view.is_leader) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NO, CODE(not_leader),
			"%s is not the leader; %s is", name_of(admin, admin->config.self),
			name_of(admin, view.leader));
		return;
	}
	if (!replica_step_down(admin->config.replica)) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NO, CODE(no_successor),
			"no other voter can take over as leader from %s",
			name_of(admin, admin->config.self));
		return;
	}
	log_info("transferring leadership at the request of %s", client->user);
	done.revision = model_revision(admin_model(admin));
	admin_reply_body(client, &done.base);
}

void admin_on_node_move(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	const Pxe__NodeMove *move = request->node_move;
	const Pxe__Member *member = model_member_named(admin_model(admin), move->name);
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;
	uint16_t port;
	ipaddr ip;

	if (member == NULL) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			ABOUT("node", move->name, CODE_ONLY(object_not_found)),
			"there is no node '%.63s'; see: pxectl node list", move->name);
	} else if (!ip_port_parse(move->peer_address, &ip, &port)) {
		admin_reply_text(client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"the node's new address must have the form IP:PORT");
	} else if (!replica_move(admin->config.replica, member, move->peer_address)) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_CONFLICT, CODE(node_still_answers),
			"%s still answers at its current address. First change the address on that "
			"node (peer, api, join and serve_ip in its node.yaml, then systemctl restart "
			"pxecluster), then run this command again",
			member->name);
	} else {
		log_info("node %s is expected at %s, at the request of %s", member->name,
			move->peer_address, client->user);
		done.revision = model_revision(admin_model(admin));
		admin_reply_body(client, &done.base);
	}
}

/* ---- taking over from a dead partner */

#define PROBE_WAIT_MS 2500 /* time for a lost SYN or ARP request to be sent again */

struct probe {
	uv_work_t work;
	struct admin_pending *pending; /* it has the request and its handler */
	struct tcp_probe_target targets[TCP_PROBE_MAX];
	size_t count;
	int result;
};

static void add_target(struct probe *probe, ipaddr ip, uint32_t port)
{
	if (ip != 0 && port != 0 && probe->count < TCP_PROBE_MAX)
		probe->targets[probe->count++] = (struct tcp_probe_target){ip, (uint16_t)port};
}

/* The partner may still serve machines although the network between the nodes has failed, so its HTTP
 * port is probed on each of its boot networks. */
static void list_targets(struct probe *probe, const Pxe__Member *partner)
{
	const char *const endpoints[] = {partner->peer_address, partner->api_address};
	uint16_t port;
	ipaddr ip;

	for (size_t i = 0; i < 2; i++)
		if (ip_port_parse(endpoints[i], &ip, &port))
			add_target(probe, ip, port);
	add_target(probe, msg_ip_get(partner->serve_ip), partner->http_port);
	add_target(probe, msg_ip_get(partner->serve_ip6), partner->http_port);
	for (size_t i = 0; i < partner->n_interface_addresses; i++)
		add_target(
			probe, msg_ip_get(partner->interface_addresses[i]->ip), partner->http_port);
}

static void run_probe(uv_work_t *work)
{
	struct probe *probe = work->data;

	probe->result = tcp_probe(probe->targets, probe->count, PROBE_WAIT_MS);
}

/* Returns the partner if the request removes it by force while there is no quorum, or else NULL. */
static const Pxe__Member *find_partner(const struct admin *admin, const Pxe__AdminRequest *request)
{
	const Pxe__Command *command = request->change->command;

	if (command->op_case != PXE__COMMAND__OP_MEMBER_REMOVE || !command->member_remove->force)
		return NULL;
	const struct replica_view view = admin_view(admin);
	const Pxe__Member *partner = view.has_quorum || admin_is_removed(admin)
					     ? NULL
					     : replica_partner(admin->config.replica);

	return partner != NULL && strcmp(partner->name, command->member_remove->name) == 0 ? partner
											   : NULL;
}

/* Returns false if it has refused the request. */
static bool take_over(const struct probe *probe, const Pxe__Member *partner)
{
	struct admin *admin = probe->pending->admin;
	const struct admin_client *client = &probe->pending->client;

	if (probe->result >= 0) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE(partner_answers),
			"%s is not removed, because it answers at %s, port %u", partner->name,
			TEXT_IP(probe->targets[probe->result].ip),
			probe->targets[probe->result].port);
	} else if (probe->result != -ETIMEDOUT) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE_ONLY(partner_answers),
			"%s is not removed, because it cannot be probed: %s", partner->name,
			strerror(-probe->result));
	} else if (replica_is_live(admin->config.replica, partner->id)) {
		admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_REFUSED, CODE(partner_answers),
			"%s is not removed, because its messages still arrive", partner->name);
	} else if (!replica_take_over(admin->config.replica)) {
		admin_reply_no_quorum(client);
	} else {
		log_warn("%s is declared dead at the request of %s: this node continues alone",
			partner->name, client->user);
		return true;
	}
	return false;
}

static void on_probed(uv_work_t *work, int status)
{
	struct probe *probe = work->data;
	struct admin_pending *pending = probe->pending;

	if (status == 0 && pending->admin != NULL) {
		const Pxe__Member *partner = find_partner(pending->admin, pending->request);

		if (partner == NULL || take_over(probe, partner))
			pending->handler(pending->admin, &pending->client, pending->request);
	}
	admin_pending_free(pending);
	free(probe);
}

bool admin_take_over(struct admin *admin, const struct admin_client *client,
	const Pxe__AdminRequest *request, admin_handler *resume)
{
	const Pxe__Member *partner = find_partner(admin, request);

	if (partner == NULL)
		return false;
	struct admin_pending *pending = admin_pending_new(client, ADMIN_PENDING_CHANGE);

	if (pending == NULL)
		return true;
	struct probe *probe = mem_calloc(1, sizeof *probe);

	pending->request = msg_copy(&request->base);
	pending->handler = resume;
	probe->pending = pending;
	probe->work.data = probe;
	list_targets(probe, partner);
	(void)uv_queue_work(admin->config.loop, &probe->work, run_probe, on_probed);
	return true;
}
