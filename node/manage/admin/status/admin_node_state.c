#include "node/manage/admin/status/admin_node_state.h"

#include "node/manage/admin/cluster/admin_segment.h"
#include "node/manage/admin/server/admin_impl.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "store/model/lookup/lookup_interface.h"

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

/* Only a steady node counts: for a moment after a start or a partition, any link may be missing. */
static bool is_deaf_to(
	const struct replica_member_view *one, const struct replica_member_view *other)
{
	return one->is_steady && other->is_steady &&
	       admin_is_listed(one->status.unheard, one->status.n_unheard, other->id);
}

static bool is_lossy(const struct replica_member_view *one, const struct replica_member_view *other)
{
	return (one->is_steady &&
		       admin_is_listed(one->status.lossy, one->status.n_lossy, other->id)) ||
	       (other->is_steady &&
		       admin_is_listed(other->status.lossy, other->status.n_lossy, one->id));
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
			!admin_is_listed(
				other->status.unheard, other->status.n_unheard, subject->seen->id))
			return model_member(subject->model, other->id);
	}
	return NULL;
}

/* ---- causes */

static void explain_silence(struct subject *subject)
{
	const struct replica_member_view *seen = subject->seen;
	const Pxe__Member *self = model_member(subject->model, subject->view->self);
	const Pxe__Member *listener = find_listener(subject);
	const Pxe__PeerStatus *own =
		&replica_view_member(subject->view, subject->view->self)->status;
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

static void add_cause(struct subject *subject, struct admin_fault_text text)
{
	strbuf_item(&subject->cause, ", ", "%s", text.cause);
	set_remedy(subject, text.remedy);
}

/* The other conditions that fence a node have findings of their own. */
static const struct admin_fault_text fence_texts[CONDITIONS_MAX] = {
	[CONDITION_CONVERTING] = {"its state is not converted yet", "Run on it: pxectl health"},
	[CONDITION_HEALING] = {"its database was damaged",
		"It copies the state as soon as enough other nodes run. Check its disk"},
	[CONDITION_ROLLED_BACK] = {"its disk was rolled back to an older state",
		"It catches up as soon as the cluster has a leader"},
};

static void explain_state(struct subject *subject, enum node_state state)
{
	const struct replica_member_view *seen = subject->seen;

	if (state == NODE_STALLED) {
		add_cause(subject, admin_fault_text(seen->status.fault));
		subject->node->disk_stalled =
			seen->status.fault == PXE__NODE_FAULT__NODE_FAULT_WRITES ||
			seen->status.fault == PXE__NODE_FAULT__NODE_FAULT_READS;
	} else if (state == NODE_DOWN) {
		explain_silence(subject);
	} else if (state == NODE_BEHIND) {
		strbuf_printf(&subject->cause, "it has not applied a change that was made %s ago",
			TEXT_DURATION_SHORT(seen->lag_ms / 1000 * 1000));
		set_remedy(subject, "Check its disk and network");
	}
	for (unsigned bit = 0; state == NODE_NOT_SERVING && bit < CONDITIONS_MAX; bit++)
		if (fence_texts[bit].cause != NULL && (seen->fitness.conditions >> bit & 1) != 0)
			add_cause(subject, fence_texts[bit]);
}

/* ---- conditions and the state */

static void add_conditions(uint64_t conditions, const char *interface,
	struct admin_node_texts *texts, Pxe__NodeStatus *node)
{
	for (; conditions != 0 && node->n_conditions < ADMIN_CONDITIONS_MAX;
		conditions &= conditions - 1) {
		const struct condition_row *row =
			fitness_row((enum condition)__builtin_ctzll(conditions));
		Pxe__NodeCondition *shown = &texts->conditions[node->n_conditions];

		pxe__node_condition__init(shown);
		shown->code = (char *)(uintptr_t)row->code;
		shown->interface = (char *)(uintptr_t)interface;
		shown->text = (char *)(uintptr_t)row->meaning;
		shown->fault = row->rank != FITNESS_BACKUP && (row->effects & FITNESS_PLANNED) == 0;
		shown->out_of_service =
			shown->fault &&
			(row->rank >= FITNESS_FAILING || (row->effects & FITNESS_ABSENT) != 0);
		node->conditions[node->n_conditions++] = shown;
	}
}

void admin_node_fill_conditions(const struct model *model, const struct replica_member_view *seen,
	struct admin_node_texts *texts, Pxe__NodeStatus *node)
{
	static char down[] = "down";
	const struct model_interfaces additional = model_interfaces(model);

	node->conditions = texts->condition_list;
	node->rank = down;
	if (!seen->live && !replica_has_fault(seen))
		return;
	node->rank = (char *)(uintptr_t)fitness_rank_name(seen->fitness.rank);
	node->in_service = fitness_is_in_service(seen->fitness);
	add_conditions(seen->fitness.conditions, "", texts, node);
	if (FITNESS_HAS(seen->fitness, WITNESS) || FITNESS_HAS(seen->fitness, STARTING))
		return;
	for (size_t i = 0; i < additional.count; i++)
		add_conditions(replica_fitness_on(seen, additional.name[i]).conditions &
				       ~CONDITIONS_OF_NODE,
			additional.name[i], texts, node);
}

/* The conditions of a node that is down are outdated, so its state precedes those that they cause. */
static enum node_state state_of(const struct subject *subject, const Pxe__Member *member)
{
	const struct replica_member_view *seen = subject->seen;
	const struct fitness fitness = fitness_through_relays(seen->fitness);
	const bool is_witness = FITNESS_HAS(fitness, WITNESS);
	const bool is_stalled = replica_has_fault(seen);
	const bool is_ready =
		is_witness || (fitness_takes_machines(fitness) && !FITNESS_HAS(fitness, ISOLATED));
	const bool applies[] = {
		/* An orderly removal needs the node, and the quorum counts on it until then. */
		[NODE_REMOVING] = member->removing &&
				  (member->forced || !seen->voter || (seen->live && !is_stalled)),
		[NODE_REMOVED] = seen->live && FITNESS_HAS(fitness, REMOVED),
		[NODE_STALLED] = is_stalled,
		[NODE_DOWN] = !seen->live,
		[NODE_STOPPING] = FITNESS_HAS(fitness, STOPPING),
		[NODE_NOT_SERVING] =
			fitness_of(fitness.conditions & ~CONDITION_BIT(WITNESS)).rank ==
			FITNESS_FENCED,
		[NODE_ISOLATED] = subject->node->isolated,
		[NODE_HALF_CONNECTED] = subject->node->n_bad_links > 0,
		[NODE_BEHIND] = seen->lag_ms >= NODE_BEHIND_MS,
		[NODE_JOINING] = !seen->voter && model_member_votes(subject->model, member),
		[NODE_DRAINING] = member->draining,
		[NODE_STANDBY] = is_ready && member->standby,
		[NODE_OK] = is_ready,
	};

	for (enum node_state state = 0; state < NODE_UNKNOWN; state++)
		if (applies[state])
			return state;
	return NODE_NOT_SERVING;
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
	const struct replica_member_view *seen, struct admin_node_texts *texts,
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
	admin_node_fill_conditions(model, seen, texts, node);
	if (!replica_has_fault(seen) && !member->removing)
		find_bad_links(&subject);
	const enum node_state state = state_of(&subject, member);

	explain_state(&subject, state);
	node->state = node_state_name(state);
}
