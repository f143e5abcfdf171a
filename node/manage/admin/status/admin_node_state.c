#include "node/manage/admin/status/admin_node_state.h"

#include "node/manage/admin/cluster/admin_segment.h"
#include "node/manage/admin/server/admin_rollback.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#define HUNG_MS 3000 /* by then the connection to a host that has died is closed */

#define CHECK_NETWORK                                                                              \
	"Check the cables, switch ports and firewalls between these nodes (TCP 7440 by default)"

/* One node, as the reporting node sees it. */
struct subject {
	const struct model *model;
	const struct replica_view *view;
	const struct replica_member_view *seen;
	Pxe__NodeStatus *node;
	struct strbuf cause;
};

struct admin_fault_text admin_fault_text(Pxe__NodeFault fault)
{
	switch (fault) {
	case PXE__NODE_FAULT__NODE_FAULT_WRITES:
		return (struct admin_fault_text){"writes to its disk hang or take seconds",
			"Check the disk of its data directory; the node returns by itself"};
	case PXE__NODE_FAULT__NODE_FAULT_READS:
		return (struct admin_fault_text){"reads of image files hang",
			"Check the disk of its data directory; the node returns by itself"};
	case PXE__NODE_FAULT__NODE_FAULT_READ_ERRORS:
		return (struct admin_fault_text){"reads of image files fail",
			"Check the disk and the permissions of `blobs` in its data directory; its log has the error"};
	case PXE__NODE_FAULT__NODE_FAULT_DESCRIPTORS:
		return (struct admin_fault_text){"pxed has run out of file descriptors",
			"Raise LimitNOFILE of its service, or restart it"};
	case PXE__NODE_FAULT__NODE_FAULT_NETWORK:
		return (struct admin_fault_text){"packets are lost on its links to all other nodes",
			"Check its cable and switch port; the node returns by itself"};
	case PXE__NODE_FAULT__NODE_FAULT_NONE:
	case _PXE__NODE_FAULT_IS_INT_SIZE: break;
	}
	return (struct admin_fault_text){
		"it reports a fault", "See its log: journalctl -u pxecluster"};
}

static void set_remedy(struct subject *subject, const char *remedy)
{
	subject->node->remedy = (char *)(uintptr_t)remedy;
}

/* ---- links */

static bool is_listed(const uint64_t *ids, size_t count, uint64_t id)
{
	for (size_t i = 0; i < count; i++)
		if (ids[i] == id)
			return true;
	return false;
}

/* Only a steady node counts: for a moment after a start or a partition, any link may be missing. */
static bool is_deaf_to(
	const struct replica_member_view *one, const struct replica_member_view *other)
{
	return one->is_steady && other->is_steady &&
	       is_listed(one->status.unheard, one->status.n_unheard, other->id);
}

static bool is_lossy(const struct replica_member_view *one, const struct replica_member_view *other)
{
	return (one->is_steady && is_listed(one->status.lossy, one->status.n_lossy, other->id)) ||
	       (other->is_steady && is_listed(other->status.lossy, other->status.n_lossy, one->id));
}

static bool is_bad_link(const struct subject *subject, const struct replica_member_view *one,
	const struct replica_member_view *other)
{
	return one != other && model_member(subject->model, other->id) != NULL &&
	       (is_deaf_to(one, other) || is_deaf_to(other, one) || is_lossy(one, other));
}

static unsigned count_bad_links(
	const struct subject *subject, const struct replica_member_view *one)
{
	unsigned count = 0;

	for (unsigned i = 0; i < subject->view->member_count; i++)
		count += is_bad_link(subject, one, &subject->view->member[i]);
	return count;
}

/* A bad link is attributed to the end that has more of them, or else to both. */
static void find_bad_links(struct subject *subject)
{
	const struct replica_member_view *seen = subject->seen;
	Pxe__NodeStatus *node = subject->node;
	unsigned own_count = count_bad_links(subject, seen);

	for (unsigned i = 0; i < subject->view->member_count && own_count > 0; i++) {
		const struct replica_member_view *other = &subject->view->member[i];

		if (!is_bad_link(subject, seen, other) ||
			count_bad_links(subject, other) > own_count)
			continue;
		char *name = model_member(subject->model, other->id)->name;

		node->bad_links[node->n_bad_links++] = name;
		if (is_deaf_to(seen, other))
			strbuf_item(&subject->cause, ", ", "it receives nothing from %s", name);
		else if (is_deaf_to(other, seen))
			strbuf_item(&subject->cause, ", ", "%s receives nothing from it", name);
		else
			strbuf_item(
				&subject->cause, ", ", "packets are lost on its link to %s", name);
		set_remedy(subject, CHECK_NETWORK);
	}
}

/* A running node that still hears the subject; NULL: there is none. */
static const Pxe__Member *find_listener(const struct subject *subject)
{
	for (unsigned i = 0; i < subject->view->member_count; i++) {
		const struct replica_member_view *other = &subject->view->member[i];

		if (other->id != subject->view->self && other->live && other->is_steady &&
			!is_listed(
				other->status.unheard, other->status.n_unheard, subject->seen->id))
			return model_member(subject->model, other->id);
	}
	return NULL;
}

/* ---- states */

static const Pxe__PeerStatus *own_status(const struct replica_view *view)
{
	unsigned i = 0;

	while (i + 1 < view->member_count && view->member[i].id != view->self)
		i++;
	return &view->member[i].status;
}

static void explain_silence(struct subject *subject)
{
	const struct replica_member_view *seen = subject->seen;
	const Pxe__Member *self = model_member(subject->model, subject->view->self);
	const Pxe__Member *listener = find_listener(subject);
	const Pxe__PeerStatus *own = own_status(subject->view);
	bool was_heard = seen->heard_ms_ago != UINT64_MAX;

	if (seen->heard_ms_ago < HUNG_MS || self == NULL || subject->node->n_bad_links > 0)
		return;
	if (was_heard && listener != NULL) {
		strbuf_printf(&subject->cause, "%s receives nothing from it, but %s does",
			self->name, listener->name);
		set_remedy(subject, CHECK_NETWORK);
	} else if (own->unconnected_peer == seen->id) {
		strbuf_printf(&subject->cause,
			own->unconnected_is_deaf ? "its pxed runs, but receives nothing from %s"
						 : "its pxed runs, but its connection to %s fails",
			self->name);
		set_remedy(subject, CHECK_NETWORK);
	} else if (was_heard && seen->is_connected) {
		strbuf_printf(&subject->cause,
			"its host accepts connections, but its pxed is hung or cannot reach %s",
			self->name);
		set_remedy(subject, "Run on it: sudo pxectl doctor");
	}
}

static enum node_state state_of_fault(struct subject *subject)
{
	Pxe__NodeFault fault = subject->seen->status.fault;
	struct admin_fault_text text = admin_fault_text(fault);

	subject->node->disk_stalled = fault == PXE__NODE_FAULT__NODE_FAULT_WRITES ||
				      fault == PXE__NODE_FAULT__NODE_FAULT_READS;
	strbuf_add(&subject->cause, text.cause);
	set_remedy(subject, text.remedy);
	return NODE_STALLED;
}

/* From the most to the least serious. */
static enum node_state state_of(struct subject *subject, const Pxe__Member *member, bool is_removed)
{
	const struct replica_member_view *seen = subject->seen;
	const Pxe__PeerStatus *status = &seen->status;

	/* An orderly removal needs the node, and the quorum counts on it until then. */
	if (member->removing &&
		(member->forced || !seen->voter || (seen->live && !replica_has_fault(seen))))
		return NODE_REMOVING;
	if (is_removed)
		return NODE_REMOVED;
	if (replica_has_fault(seen))
		return state_of_fault(subject);
	find_bad_links(subject);
	if (!seen->live) {
		explain_silence(subject);
		return NODE_DOWN;
	}
	if (status->stopping)
		return NODE_STOPPING;
	if (FITNESS_HAS(seen->fitness, CONVERTING)) {
		strbuf_item(&subject->cause, ", ", "its state is not converted yet");
		set_remedy(subject, "Run on it: pxectl health");
		return NODE_NOT_SERVING;
	}
	if (subject->node->healing) {
		strbuf_item(&subject->cause, ", ", "its database was damaged");
		set_remedy(subject,
			"It copies the state as soon as enough other nodes run. Check its disk");
		return NODE_NOT_SERVING;
	}
	if (subject->node->rolled_back) {
		strbuf_item(&subject->cause, ", ", "its disk was rolled back to an older state");
		set_remedy(subject, "It catches up as soon as the cluster has a leader");
		return NODE_NOT_SERVING;
	}
	if (FITNESS_HAS(seen->fitness, CLONE) || FITNESS_HAS(seen->fitness, PORT_IN_USE))
		return NODE_NOT_SERVING;
	if (subject->node->isolated && status->owed == 0)
		return NODE_ISOLATED;
	if (subject->node->n_bad_links > 0)
		return NODE_HALF_CONNECTED;
	if (status->differs || status->owed != 0)
		return NODE_NOT_SERVING;
	if (seen->lag_ms >= NODE_BEHIND_MS) {
		strbuf_printf(&subject->cause, "it has not applied a change that was made %s ago",
			TEXT_DURATION_SHORT(seen->lag_ms / 1000 * 1000));
		set_remedy(subject, "Check its disk and network");
		return NODE_BEHIND;
	}
	if (!seen->voter && model_member_votes(subject->model, member))
		return NODE_JOINING;
	if (member->draining)
		return NODE_DRAINING;
	const bool is_ready =
		subject->node->remote ||
		(fitness_takes_machines(seen->fitness) && !FITNESS_HAS(seen->fitness, ISOLATED));

	if (member->standby && is_ready)
		return NODE_STANDBY;
	return is_ready || member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS ? NODE_OK
									    : NODE_NOT_SERVING;
}

static const char *role_of(const struct subject *subject, const Pxe__Member *member)
{
	if (member->id == subject->view->leader)
		return "leader";
	if (!subject->seen->voter)
		return "learner";
	return member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS ? "witness" : "voter";
}

void admin_node_state_fill(const struct model *model, const struct replica_view *view,
	const struct replica_member_view *seen, bool is_removed, struct admin_node_texts *texts,
	Pxe__NodeStatus *node)
{
	const Pxe__Member *member = model_member(model, seen->id);
	struct subject subject = {.model = model,
		.view = view,
		.seen = seen,
		.node = node,
		.cause = strbuf_over(texts->cause, sizeof texts->cause)};

	node->name = member->name;
	if (member->server != NULL)
		node->host_name = member->server->host_name;
	node->raft_role = (char *)(uintptr_t)role_of(&subject, member);
	node->cause = texts->cause;
	node->bad_links = texts->bad_links;
	node->healing = seen->live && seen->status.healing;
	node->rolled_back = admin_is_rolled_back(seen) && !node->healing;
	node->remote = seen->status.is_routed && admin_segment_is_off(model, &seen->status);
	node->lag_ms = seen->lag_ms;
	admin_conditions_fill(model, seen, &texts->conditions, node);
	node->state = (char *)(uintptr_t)node_state_name(state_of(&subject, member, is_removed));
}
