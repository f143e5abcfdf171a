/* What to say when there is no quorum: how many answer, who is silent since when, and what to do.
 */
#include "node/manage/admin/server/admin_impl.h"

#include "proto/base/strbuf.h"
#include "proto/base/text.h"
#include "proto/diag/codes/general.h"
#include "store/model/lookup/lookup_agreement.h"
#include "store/replica/replica.h"

#include <inttypes.h>
#include <stdio.h>

#define ELECTION_MAX_MS 60000 /* no election takes so long, even on slow disks */

/* ---- rolled-back disks that prevent a quorum */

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

/* Appends the cause and the remedy in that case. */
static void admin_rollback_advise(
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

/* ---- the message */

static const char *name_of(const struct model *model, uint64_t id, char buffer[32])
{
	const Pxe__Member *member = model_member(model, id);

	if (member != NULL)
		return member->name;
	snprintf(buffer, 32, "member %" PRIu64, id);
	return buffer;
}

/* Appends "pxe1, pxe2": the voters that are up, or those that are down. */
static void add_voters(struct strbuf *text, const struct replica_view *view,
	const struct model *model, bool live, bool with_age)
{
	char buffer[32];
	const char *separator = "";

	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *member = &view->member[i];
		if (!member->voter || member->live != live)
			continue;
		strbuf_printf(text, "%s%s", separator, name_of(model, member->id, buffer));
		separator = ", ";
		if (with_age && member->heard_ms_ago == UINT64_MAX)
			strbuf_add(text, " unreachable since this node started");
		else if (with_age && replica_has_fault(member))
			strbuf_add(text, " stalled");
		else if (with_age)
			strbuf_printf(text, " unreachable for %s",
				TEXT_DURATION_SHORT(admin_whole_seconds(member->heard_ms_ago)));
	}
}

char *admin_quorum_line(const struct replica_view *view, const struct model *model, char *ret_text,
	size_t text_bytes)
{
	struct strbuf text = strbuf_over(ret_text, text_bytes);
	const struct voters count = count_voters(view);
	const unsigned voters = count.all, live = count.all - count.down;

	if (FITNESS_HAS(view->fitness, WITHDRAWN)) {
		char buffer[32];

		strbuf_printf(&text, "no quorum at %s, which is stalled",
			name_of(model, view->self, buffer));
		return ret_text;
	}
	strbuf_printf(&text, "no quorum: %u of %u voters answer%s%s", live, voters,
		live == 1 ? "s" : "", live > 0 ? " (" : "");
	add_voters(&text, view, model, true, false);
	strbuf_printf(&text, "%s%s", live > 0 ? ")" : "", live < voters ? "; " : "");
	add_voters(&text, view, model, false, true);
	return ret_text;
}

const Pxe__Member *admin_partner(const struct model *model, uint64_t self)
{
	const Pxe__Member *own = model_member(model, self);

	return own != NULL && own->role == PXE__MEMBER_ROLE__MEMBER_FULL
		       ? model_member(model, model_partner(model, self))
		       : NULL;
}

/* A witness cannot be recovered. */
static bool are_only_witnesses_live(const struct replica_view *view, const struct model *model)
{
	size_t witnesses = 0, live = 0;

	for (unsigned i = 0; i < view->member_count; i++) {
		const Pxe__Member *member = model_member(model, view->member[i].id);

		live += view->member[i].live;
		witnesses += view->member[i].live && member != NULL &&
			     member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS;
	}
	return live > 0 && witnesses == live;
}

char *admin_quorum_advice(const struct replica_view *view, const struct model *model,
	char *ret_text, size_t text_bytes)
{
	struct strbuf text = strbuf_over(ret_text, text_bytes);
	const struct voters count = count_voters(view);
	const unsigned voters = count.all, live = count.all - count.down;

	if (FITNESS_HAS(view->fitness, WITHDRAWN)) {
		strbuf_add(&text, "this node is stalled and out of service; use another node. "
				  "For the cause: pxectl health");
		return ret_text;
	}
	if (view->cannot_commit) {
		strbuf_add(&text, "the disks of a majority store no changes; check them");
		return ret_text;
	}
	if (admin_rollback_blocks(view)) {
		admin_rollback_advise(view, model, &text);
		return ret_text;
	}
	if (live > voters / 2 && view->no_quorum_ms >= ELECTION_MAX_MS) {
		strbuf_add(&text,
			"a majority answers, but has elected no leader. Repair the links and disks that pxectl health names. Only if the other nodes have no quorum either, and that lasts, stop pxecluster on all nodes and run on one: pxectl cluster recover");
		return ret_text;
	}
	if (live > voters / 2) {
		strbuf_add(&text, "the nodes are electing a leader; try again in a moment");
		return ret_text;
	}
	const Pxe__Member *partner = admin_partner(model, view->self);

	if (partner != NULL && view->member_count == 2 && voters == 2) {
		strbuf_printf(&text,
			"bring back %s, or the link to it; only if it is permanently lost, run: "
			"pxectl node remove %s --force",
			partner->name, partner->name);
		return ret_text;
	}
	const unsigned missing = voters / 2 + 1 - live;
	strbuf_add(&text, "bring back ");
	if (missing < voters - live)
		strbuf_printf(&text, "%u of ", missing);
	add_voters(&text, view, model, false, false);
	strbuf_add(&text, ", or the link to them; only if they are permanently lost, ");
	strbuf_add(&text,
		are_only_witnesses_live(view, model)
			? "stop this witness and run on a new host: pxectl backup restore"
			: "run on one surviving node: systemctl stop pxecluster, then pxectl cluster recover");
	return ret_text;
}

char *admin_quorum_text(const struct admin *admin, char ret_text[ADMIN_TEXT_BYTES])
{
	char advice[ADMIN_TEXT_BYTES];
	const struct replica_view view = admin_view(admin);

	const struct voters count = count_voters(&view);
	struct strbuf text = strbuf_resume(
		admin_quorum_line(&view, admin_model(admin), ret_text, ADMIN_TEXT_BYTES),
		ADMIN_TEXT_BYTES);
	strbuf_printf(&text, ".\n  This request changed nothing%s\n  To do: %s",
		count.all - count.down > count.all / 2 ? "." : "; existing leases stay valid.",
		admin_quorum_advice(&view, admin_model(admin), advice, sizeof advice));
	return ret_text;
}

bool admin_is_removed(const struct admin *admin)
{
	return admin->config.removed != NULL && admin->config.removed(admin->config.ctx);
}

bool admin_is_left_behind(const struct admin *admin)
{
	return admin_view(admin).left_behind;
}

bool admin_is_current(const struct admin *admin)
{
	const struct replica_view view = admin_view(admin);

	return view.has_quorum && !view.left_behind;
}

void admin_reply_no_quorum(const struct admin_client *client)
{
	struct admin *admin = client->door->admin;
	const char *why_out = admin_is_removed(admin)       ? ADMIN_REMOVED
			      : admin_is_left_behind(admin) ? ADMIN_LEFT_BEHIND
							    : NULL;
	struct dhcp_isolation own;
	char text[ADMIN_TEXT_BYTES], isolated[100] = "";

	if (admin_refuse(client, PXE__ADMIN_STATUS__ADMIN_NO_QUORUM, why_out))
		return;
	admin_isolation(admin, &own);
	const struct replica_view view = admin_view(admin);
	if (own.isolated && !replica_is_suspended(&view))
		snprintf(isolated, sizeof isolated,
			"\n  This node serves in isolation, with %" PRIu32
			" fallback addresses left for new machines",
			own.reserve_free);
	admin_reply_as(client, PXE__ADMIN_STATUS__ADMIN_NO_QUORUM, CODE_ONLY(no_quorum), "%s%s",
		admin_quorum_text(admin, text), isolated);
}
