/* The addresses of node.yaml become those of this node's member record, once the cluster has accepted
 * that the node has moved (store/replica/replica_move.c). */
#include "node/daemon/daemon_impl.h"

#include "node/events/events_printf.h"
#include "node/log/log.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/msg_ip.h"

#include <string.h>

#define MOVE_REFUSED_TICKS 10 /* until the next attempt */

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
	Pxe__Command command = PXE__COMMAND__INIT;
	uint8_t serve_ip[IP_BYTES_MAX];

	if (daemon->ticks < daemon->move_due_tick || daemon->stopping || !view->fresh ||
		view->diverged || !replica_move_is_accepted(daemon->replica) || self->removing)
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
	command.op_case = PXE__COMMAND__OP_MEMBER_UPDATE;
	command.member_update = &update;
	if (replica_propose(daemon->replica, &command, 0, on_done, daemon) == REPLICA_APPLIED)
		daemon->move_due_tick = UINT64_MAX;
}
