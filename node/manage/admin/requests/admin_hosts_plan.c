/* Plans a change of many hosts: selects them, and tries the change for its warnings. */
#include "node/manage/admin/requests/admin_hosts.h"

#include "node/manage/admin/requests/admin_select.h"
#include "node/manage/admin/review/admin_probe.h"
#include "node/manage/admin/review/admin_review.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/text_set.h"
#include "proto/codec/diagnostic.h"
#include "proto/filter/filter_notes.h"
#include "proto/msg/msg_copy.h"
#include "proto/msg/once_phase.h"
#include "proto/rule/kind.h"
#include "proto/value/edit_message.h"
#include "store/model/lookup/lookup_once.h"
#include "store/model/lookup/lookup_rollout.h"

#include <sodium.h>

#define PIECE_HOSTS 128 /* in one iteration of the event loop */

struct planner {
	struct admin *admin;
	struct admin_client client;
	Pxe__HostsChange *change;
	struct selection *selection;
	struct text_set words;
	struct patch patch;
	struct patch_set set;
	Pxe__HostsPlan *plan; /* NULL until the hosts are selected */
};

static void free_planner(void *work)
{
	struct planner *planner = work;

	pxe__hosts_plan__free_unpacked(planner->plan, NULL);
	patch_set_fini(&planner->set);
	text_set_fini(&planner->words);
	selection_free(planner->selection);
	pxe__hosts_change__free_unpacked(planner->change, NULL);
	free(planner);
}

/* ---- warnings */

/* Each removal reports its own effects, so its plan needs only what the operator must confirm. A lock
 * refuses the whole plan, before any host is changed. Returns false if it has sent that refusal. */
static bool review(struct planner *planner, const Pxe__Changes *piece)
{
	struct model_result result;
	Pxe__Review *all = planner->plan->review;
	Pxe__Review *found = admin_review_try(planner->admin, *piece, ADMIN_REVIEW_CHANGE, &result);
	/* The other verdicts may depend on leases, or on the hosts of other pieces. */
	const bool is_refused = result.verdict == PXE__VERDICT__VERDICT_INVALID;
	bool ends_plan = result.refusal.cause == PXE__REFUSAL_CAUSE__REFUSAL_LOCKED;

	for (size_t i = 0; i < found->n_warnings; i++) {
		const bool is_urgent = diagnostic_is_harm(found->warnings[i]);

		/* A change that will be refused needs no question. One host's trial is the whole change. */
		ends_plan |= is_urgent && planner->set.changes->n_commands == 1;
		if (is_urgent ? is_refused : planner->change->action != HOSTS_ACTION(SET))
			continue;
		if (all->n_warnings < (is_urgent ? 2u : 1u) * REVIEW_LIST_MAX)
			ARRAY_PUSH(all->warnings, all->n_warnings,
				msg_copy(&found->warnings[i]->base));
		else
			all->omitted++;
	}
	all->omitted += found->omitted;
	pxe__review__free_unpacked(found, NULL);
	if (result.verdict == PXE__VERDICT__VERDICT_OK || !ends_plan)
		return true;
	admin_reply_verdict(&planner->client, &result);
	return false;
}

/* Returns false if it has sent a refusal, or if the request begins again after a probe. */
static bool try_patch(struct planner *planner, char *const *names, size_t count)
{
	const Pxe__Changes *all = planner->set.changes;
	Pxe__AdminRequest request = PXE__ADMIN_REQUEST__INIT;
	Pxe__Changes piece = PXE__CHANGES__INIT;

	for (size_t i = 0; i < count; i++)
		if (!admin_hosts_set_add(&planner->set, names[i]))
			return false;
	piece.commands = all->commands + all->n_commands - count;
	piece.n_commands = count;
	request.body_case = PXE__ADMIN_REQUEST__BODY_HOSTS_CHANGE;
	request.hosts_change = planner->change;
	return !admin_probe_defers_review(&planner->client, &request, admin_hosts_plan,
		       admin_model(planner->admin), &piece) &&
	       review(planner, &piece);
}

static bool try_removal(struct planner *planner, char *const *names, size_t count)
{
	Pxe__Changes *piece = edit_new(&pxe__changes__descriptor);

	for (size_t i = 0; i < count; i++) {
		if (model_host(admin_model(planner->admin), names[i]) == NULL)
			continue;
		Pxe__Command *command = edit_new(&pxe__command__descriptor);

		command->op_case = PXE__COMMAND__OP_REMOVE;
		command->remove = edit_new(&pxe__delete__descriptor);
		command->remove->kind = KIND(HOST);
		edit_set_text(&command->remove->name, names[i]);
		ARRAY_PUSH(piece->commands, piece->n_commands, command);
	}
	const bool continues = piece->n_commands == 0 || review(planner, piece);

	pxe__changes__free_unpacked(piece, NULL);
	return continues;
}

/* ---- the plan */

static void begin_plan(struct planner *planner)
{
	const Pxe__Select *select = planner->change->select;
	Pxe__Selected notes = *selection_result(planner->selection);
	Pxe__HostsPlan *plan = planner->plan = edit_new(&pxe__hosts_plan__descriptor);
	uint8_t id[16];

	randombytes_buf(id, sizeof id);
	edit_set_bytes(&plan->id, id, sizeof id);
	plan->revision = selection_revision(planner->selection);
	plan->review = edit_new(&pxe__review__descriptor);
	admin_hosts_patch_init(&planner->patch, &planner->client, planner->change);
	patch_set_init(&planner->set, &planner->patch, notes.n_names, plan->revision, id);
	for (size_t i = 0; notes.n_names > 0 && i < select->n_words; i++)
		text_set_add(&planner->words, select->words[i]);
	notes.n_names = 0;
	plan->selected = msg_copy(&notes.base);
}

/* The reply also names the hosts that were left out, which may explain why none is selected. */
static void refuse_selection(const struct planner *planner)
{
	Pxe__AdminReply reply = PXE__ADMIN_REPLY__INIT;
	struct diag diag;

	reply.status = filter_notes_refusal(selection_error(planner->selection), &diag);
	reply.message = diag.text;
	reply.body_case = PXE__ADMIN_REPLY__BODY_HOSTS_PLAN;
	reply.hosts_plan = planner->plan;
	admin_reply_refusal(&planner->client, reply,
		&(struct model_refusal){.code = diag.code, .fact_bytes = diag.fact_bytes});
}

static void describe_cancel(const struct model *model, Pxe__PlannedHost *planned)
{
	const bool exists = model_host(model, planned->name) != NULL;
	const Pxe__Rollout *rollout = exists ? model_rollout_holding(model, planned->name) : NULL;
	const Pxe__Once *once = exists ? model_once(model, planned->name) : NULL;

	planned->rollout = rollout != NULL ? rollout->number : 0;
	planned->is_idle = rollout == NULL && !once_is_open(once) && !once_lacks_result(once);
}

/* Returns false if this planner ends without a plan. */
static bool add_hosts(struct planner *planner, char *const *names, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		Pxe__PlannedHost *host = edit_new(&pxe__planned_host__descriptor);

		edit_set_text(&host->name, names[i]);
		host->is_named = text_set_has(&planner->words, names[i]);
		if (planner->change->action == HOSTS_ACTION(CANCEL))
			describe_cancel(admin_model(planner->admin), host);
		ARRAY_PUSH(planner->plan->hosts, planner->plan->n_hosts, host);
	}
	if (planner->change->action == HOSTS_ACTION(REMOVE))
		return try_removal(planner, names, count);
	return planner->change->action != HOSTS_ACTION(SET) || try_patch(planner, names, count);
}

/* Cancelling the last active host of a rollout would start its next batch. */
static void move_waiting_first(const struct model *model, Pxe__HostsPlan *plan)
{
	Pxe__PlannedHost **others = NULL;
	size_t waiting = 0, other_count = 0;

	for (size_t i = 0; i < plan->n_hosts; i++)
		if (model_host(model, plan->hosts[i]->name) != NULL &&
			model_rollout_awaiting(model, plan->hosts[i]->name) != NULL)
			plan->hosts[waiting++] = plan->hosts[i];
		else
			ARRAY_PUSH(others, other_count, plan->hosts[i]);
	for (size_t i = 0; i < other_count; i++)
		plan->hosts[waiting + i] = others[i];
	free(others);
}

static void send_plan(const struct planner *planner)
{
	Pxe__HostsPlan *plan = planner->plan;

	if (planner->change->action == HOSTS_ACTION(CANCEL))
		move_waiting_first(admin_model(planner->admin), plan);
	for (size_t i = 0; i < planner->set.notes.count; i++)
		ARRAY_PUSH(plan->notes, plan->n_notes,
			patch_notes_message_new(&planner->set.notes, i));
	admin_reply_body(&planner->client, &plan->base);
}

/* An empty part shows the client that the node is working. Returns false if the client has gone. */
static bool send_progress(const struct planner *planner)
{
	static const Pxe__HostsPlan nothing = PXE__HOSTS_PLAN__INIT;

	return admin_reply_part(&planner->client, &nothing.base, true) == 0;
}

static bool continue_plan(void *work)
{
	struct planner *planner = work;

	if (planner->plan == NULL) {
		if (admin_select_continue(planner->selection, admin_model(planner->admin)))
			return send_progress(planner);
		begin_plan(planner);
	}
	if (selection_error(planner->selection) != NULL) {
		refuse_selection(planner);
		return false;
	}
	const Pxe__Selected *selected = selection_result(planner->selection);
	const size_t left = selected->n_names - planner->plan->n_hosts;

	if (!add_hosts(planner, selected->names + planner->plan->n_hosts,
		    left < PIECE_HOSTS ? left : PIECE_HOSTS))
		return false;
	if (left > PIECE_HOSTS)
		return send_progress(planner);
	send_plan(planner);
	return false;
}

void admin_hosts_plan(
	struct admin *admin, const struct admin_client *client, const Pxe__AdminRequest *request)
{
	static const struct admin_maker maker = {.next = continue_plan, .free = free_planner};
	struct planner *planner = mem_calloc(1, sizeof *planner);

	planner->admin = admin;
	planner->client = *client;
	planner->change = msg_copy(&request->hosts_change->base);
	planner->selection = selection_new(planner->change->select);
	/* The first piece skips the queue, so that cancelling a rack does not wait for a backup. */
	if (continue_plan(planner))
		admin_long_continue(client, &maker, planner);
	else
		free_planner(planner);
}
