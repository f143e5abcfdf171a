#include "node/manage/admin/server/admin_rollback.h"

struct voters {
	unsigned all, rolled_back, down;
	unsigned damaged; /* of those that count as rolled back */
};

static bool is_down(const struct replica_member_view *member)
{
	return !member->live;
}

static struct voters count_voters(const struct replica_view *view)
{
	struct voters voters = {.all = 0};

	for (unsigned i = 0; i < view->member_count; i++) {
		if (!view->member[i].voter)
			continue;
		voters.all++;
		voters.rolled_back += admin_is_rolled_back(&view->member[i]);
		voters.damaged += view->member[i].live && view->member[i].status.healing;
		voters.down += is_down(&view->member[i]);
	}
	return voters;
}

bool admin_rollback_blocks(const struct replica_view *view)
{
	const struct voters voters = count_voters(view);

	return voters.rolled_back > 0 &&
	       voters.all - voters.rolled_back - voters.down <= voters.all / 2;
}

static void add_names(struct strbuf *text, const struct replica_view *view,
	const struct model *model, bool (*is_named)(const struct replica_member_view *))
{
	const char *separator = "";

	for (unsigned i = 0; i < view->member_count; i++) {
		const Pxe__Member *member = model_member(model, view->member[i].id);

		if (member == NULL || !view->member[i].voter || !is_named(&view->member[i]))
			continue;
		strbuf_printf(text, "%s%s", separator, member->name);
		separator = ", ";
	}
}

/* The running node with the newest state. All nodes must name the same one, so the lower id decides a
 * tie. NULL if there are only witnesses, which cannot be recovered. */
static const Pxe__Member *find_survivor(const struct replica_view *view, const struct model *model)
{
	const Pxe__Member *best = NULL;
	uint64_t newest = 0;

	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *seen = &view->member[i];
		const Pxe__Member *member = model_member(model, seen->id);
		const uint64_t applied =
			seen->id == view->self ? view->applied : seen->status.applied;

		if (!seen->live || applied == 0 || member == NULL ||
			member->role != PXE__MEMBER_ROLE__MEMBER_FULL)
			continue;
		if (best == NULL || applied > newest ||
			(applied == newest && member->id < best->id)) {
			best = member;
			newest = applied;
		}
	}
	return best;
}

/* This node cannot name a member that joined after its snapshot, and must not recommend its own state. */
static bool hears_unknown_member(const struct replica_view *view, const struct model *model)
{
	for (unsigned i = 0; i < view->member_count; i++)
		if (view->member[i].live && view->member[i].status.applied > view->applied &&
			model_member(model, view->member[i].id) == NULL)
			return true;
	return false;
}

void admin_rollback_advise(
	const struct replica_view *view, const struct model *model, struct strbuf *text)
{
	const struct voters voters = count_voters(view);
	const Pxe__Member *survivor = find_survivor(view, model);

	strbuf_add(text, voters.rolled_back == 1 ? "the disk of " : "the disks of ");
	add_names(text, view, model, admin_is_rolled_back);
	strbuf_add(text, voters.rolled_back == 1 ? " was " : " were ");
	if (voters.damaged == voters.rolled_back)
		strbuf_add(text, "damaged");
	else
		strbuf_add(text, voters.damaged > 0 ? "damaged or rolled back" : "rolled back");
	if (hears_unknown_member(view, model)) {
		strbuf_add(text,
			". A node that joined later has a newer state; if this lasts, run there: pxectl health");
		return;
	}
	if (voters.down > 0) { /* they restore the quorum, or may have the newest state */
		strbuf_add(text, ". Bring back ");
		add_names(text, view, model, is_down);
		strbuf_add(text, ". Only if that is impossible, stop");
	} else if (view->member_count == 2 && voters.all == 2 && voters.rolled_back == 1) {
		strbuf_add(text,
			". A pair recovers from that within a minute, unless a node was removed. If it does not, stop");
	} else if (voters.damaged == 0) {
		strbuf_add(text,
			". Once all nodes run, they elect the voter with the newest state within a minute. If they do not, stop");
	} else {
		strbuf_add(text,
			", so no leader can be elected, and the cluster cannot recover by itself. Stop");
	}
	strbuf_printf(text, " pxecluster on all nodes, and run on %s: pxectl %s",
		survivor != NULL ? survivor->name : "a new host",
		survivor != NULL ? "cluster recover" : "backup restore");
}
