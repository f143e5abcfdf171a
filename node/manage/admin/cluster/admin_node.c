/* What an operator asks of the node itself, not of the cluster: to hand over leadership, or to
 * dial a member at a new address. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/log/log.h"
#include "proto/base/ip_port.h"
#include "proto/diag/codes/cluster.h"
#include "proto/diag/codes/object.h"

static const char *name_of(const struct admin *admin, uint64_t id)
{
	const Pxe__Member *member = model_member(admin_model(admin), id);

	return member != NULL ? member->name : "no node";
}

void admin_on_step_down(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	Pxe__ChangeDone done = PXE__CHANGE_DONE__INIT;
	struct replica_view view;

	(void)request;
	replica_get_view(admin->config.replica, &view);
	if (!view.is_leader) {
		admin_reply_as(admin, client, PXE__ADMIN_STATUS__ADMIN_NO, CODE(not_leader),
			"%s is not the leader; %s is", name_of(admin, admin->config.self),
			name_of(admin, view.leader));
		return;
	}
	if (!replica_step_down(admin->config.replica)) {
		admin_reply_as(admin, client, PXE__ADMIN_STATUS__ADMIN_NO, CODE(no_successor),
			"no other voter can take over as leader from %s",
			name_of(admin, admin->config.self));
		return;
	}
	log_info("transferring leadership at the request of %s", client->user);
	done.revision = model_revision(admin_model(admin));
	admin_reply_body(admin, client, &done.base);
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
		admin_reply_as(admin, client, PXE__ADMIN_STATUS__ADMIN_NOT_FOUND,
			ABOUT("node", move->name, CODE_ONLY(object_not_found)),
			"there is no node '%.63s'; see: pxectl node list", move->name);
	} else if (!ip_port_parse(move->peer_address, &ip, &port)) {
		admin_reply_text(admin, client, PXE__ADMIN_STATUS__ADMIN_INVALID,
			"the node's new address must have the form IP:PORT");
	} else if (!replica_move(admin->config.replica, member, move->peer_address)) {
		admin_reply_as(admin, client, PXE__ADMIN_STATUS__ADMIN_CONFLICT,
			CODE(node_still_answers),
			"%s still answers at its current address. First change the address on that "
			"node (peer, api, join and serve_ip in its node.yaml, then systemctl restart "
			"pxecluster), then run this command again",
			member->name);
	} else {
		log_info("node %s is expected at %s, at the request of %s", member->name,
			move->peer_address, client->user);
		done.revision = model_revision(admin_model(admin));
		admin_reply_body(admin, client, &done.base);
	}
}
