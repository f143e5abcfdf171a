/* store/leader/duty_agree.c: the leader's part of the rule R11 (store/model/state/agreement.h). Pure.
 *
 * It commits which servers are present, proposes the ends of retained leases that the pools need, and
 * concludes them when the present servers have confirmed a later stamp. A server is absent while it is
 * silent, or if it does not confirm an end in time.
 */
#include "store/leader/duty.h"

#include "proto/rule/field/defaults.h"
#include "store/model/lookup/lookup_agreement.h"
#include "store/model/lookup/lookup_ended.h"
#include "store/model/state_level.h"
#include <assert.h>

#define AGREE_HEARING_MS 1500  /* a new leader has heard from every running server by then */
#define AGREE_CONFIRM_MS 5000  /* a server that needs longer to confirm an end is absent */
#define AGREE_MERGING_MS 60000 /* a new leader waits for merges no longer than this */

static uint64_t agree_settled_ms(const struct duty_view *view, uint64_t id)
{
	const Pxe__PeerStatus *report = duty_report(view, id);
	return report != NULL ? report->settled_ms : 0;
}

static unsigned agree_voters(const struct duty_view *view)
{
	unsigned voters = 0;
	for (unsigned i = 0; i < view->conf->count; i++)
		voters += view->conf->member[i].voter;
	return voters;
}

bool duty_agree_awaits_merges(const struct duty_view *view)
{
	const struct agreement *agreement = model_agreement(view->model);
	const uint64_t led_ms = view->now_ms - view->lead_since_ms;
	if (led_ms >= AGREE_MERGING_MS)
		return false;
	for (unsigned i = 0; i < agreement->count; i++) {
		const Pxe__PeerStatus *report = duty_report(view, agreement->member[i].id);
		if (report != NULL && report->journal > 0 &&
			duty_is_live(view, agreement->member[i].id))
			return true;
	}
	return false;
}

/* The oldest stamp that a present server must still confirm; UINT64_MAX: there is none. */
static uint64_t agree_awaited_ms(const struct duty_view *view)
{
	const struct agreement *agreement = model_agreement(view->model);
	uint64_t awaited_ms = model_first_ending_ms(view->model);
	for (unsigned i = 0; i < agreement->count; i++) {
		const struct agreement_member *member = &agreement->member[i];
		if (member->until_ms != 0 && member->absent_ms == 0 &&
			member->until_ms < awaited_ms)
			awaited_ms = member->until_ms;
	}
	return awaited_ms;
}

/* Without the setting, only the two voters of a pair retain leases. They remain a pair while a drained one
 * has no vote. */
static bool agree_retains(const struct duty_view *view, const Pxe__Member *const *members,
	size_t count, const Pxe__Member *member)
{
	const unsigned voters = agree_voters(view);
	const bool votes = raft_conf_is_voter(view->conf, member->id);
	if (count < 2 || member->role != PXE__MEMBER_ROLE__MEMBER_FULL || member->forced)
		return false;
	if (toggle_is_on(model_settings(view->model)->retain_leases,
		    DEFAULT_RETAIN_LEASES && state_level_is(view->model, STATE_LEVEL_RESIDENTS)))
		return true;
	for (size_t i = 0; voters == 1 && i < count; i++)
		if (members[i]->draining && !raft_conf_is_voter(view->conf, members[i]->id))
			return votes || member->draining;
	return voters == 2 && votes;
}

/* Nothing is committed without either of two voters, so neither is ever absent. */
static bool agree_is_present(
	const struct duty_view *view, const Pxe__Member *member, uint64_t awaited_ms)
{
	const struct agreement_member *listed =
		agreement_find(model_agreement(view->model), member->id);
	const uint64_t settled_ms = agree_settled_ms(view, member->id);
	if (member->role != PXE__MEMBER_ROLE__MEMBER_FULL || member->forced)
		return false;
	if (agree_voters(view) == 2 && raft_conf_is_voter(view->conf, member->id))
		return true;
	if (listed == NULL || listed->absent_ms != 0)
		return duty_is_live(view, member->id) && settled_ms != 0 &&
		       (listed == NULL || settled_ms >= listed->absent_ms);
	const bool is_late = settled_ms <= awaited_ms && awaited_ms < view->cluster_ms &&
			     view->cluster_ms - awaited_ms > AGREE_CONFIRM_MS;
	return view->now_ms - view->lead_since_ms < AGREE_HEARING_MS ||
	       (duty_is_live(view, member->id) && !is_late);
}

static bool agree_changes_members(const struct duty_view *view, const Pxe__Agree *agree)
{
	const struct agreement *now = model_agreement(view->model);
	const struct agreement next = model_agreement_after(view->model, agree, view->cluster_ms);
	bool changes = next.count != now->count;
	for (unsigned i = 0; !changes && i < next.count; i++)
		changes = next.member[i].id != now->member[i].id ||
			  next.member[i].until_ms != now->member[i].until_ms ||
			  next.member[i].absent_ms != now->member[i].absent_ms;
	return changes;
}

void duty_agree(const struct duty_view *view, uint64_t agree_ms, struct duty_commands *commands)
{
	assert(view != NULL && commands != NULL);
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	const size_t count = model_members(view->model, member, MODEL_MEMBERS_MAX);
	const uint64_t awaited_ms = agree_awaited_ms(view);
	struct duty_command command = {.op = PXE__COMMAND__OP_AGREE, .agree = PXE__AGREE__INIT};
	Pxe__Agree *agree = &command.agree;
	ipaddr ip;

	agree->present = command.present;
	agree->retaining = command.retaining;
	agree->agreed_ms = model_stamp_ms(view->model);
	for (size_t i = 0; i < count; i++) {
		const uint64_t id = member[i]->id;
		const bool retains = agree_retains(view, member, count, member[i]);
		if (retains)
			agree->retaining[agree->n_retaining++] = id;
		if ((!retains && agreement_find(model_agreement(view->model), id) == NULL) ||
			!agree_is_present(view, member[i], awaited_ms))
			continue;
		agree->present[agree->n_present++] = id;
		if (agree_settled_ms(view, id) < agree->agreed_ms)
			agree->agreed_ms = agree_settled_ms(view, id);
	}
	agree->proposes =
		!duty_agree_awaits_merges(view) && model_due_ends(view->model, &ip, 1) > 0;
	const bool may_repeat = agree_ms == 0 || view->now_ms - agree_ms >= DUTY_AGREE_MS;
	const bool lacks_stamp = awaited_ms != UINT64_MAX && duty_lacks_stamp(view, awaited_ms);
	/* Clients may be waiting for an end, so its first newer stamp is not delayed. */
	if (agree->agreed_ms > awaited_ms ||
		(model_stamp_ms(view->model) == awaited_ms && view->cluster_ms > awaited_ms) ||
		(may_repeat &&
			(agree->proposes || lacks_stamp || agree_changes_members(view, agree))))
		(void)duty_put(commands, &command);
}
