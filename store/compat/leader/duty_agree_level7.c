#include "store/compat/leader/duty_agree_level7.h"

#include "store/compat/model/state/agreement_level7.h"
#include "store/leader/duty_agree.h"
#include "store/model/state_level.h"
#include <assert.h>

#define RESERVE_OUTAGE_MS 5000 /* an election or a restart takes less */

/* Returns 2 and the voters if there are exactly two, and otherwise 0. */
static size_t reserve_find_pair(const struct duty_view *view, uint64_t ret_pair[2])
{
	size_t count = 0;
	for (unsigned i = 0; i < view->conf->count; i++) {
		const Pxe__Member *member = model_member(view->model, view->conf->member[i].id);
		if (!view->conf->member[i].voter)
			continue;
		if (count == 2 || member == NULL || member->forced)
			return 0;
		ret_pair[count++] = member->id;
	}
	return count == 2 ? 2 : 0;
}

static bool reserve_lists_pair(
	const struct agreement *agreement, const uint64_t *pair, size_t count)
{
	if (count == 2)
		return agreement_level7_partner(agreement, pair[0]) == pair[1];
	for (unsigned i = 0; i < agreement->count; i++)
		if (agreement->member[i].until_ms == 0)
			return false;
	return true;
}

/* The stamp that all listed servers have confirmed. *ret_follow: they would confirm a newer one. */
static uint64_t reserve_confirmed_ms(const struct duty_view *view, bool *ret_follow)
{
	const struct agreement *agreement = model_agreement(view->model);
	uint64_t confirmed_ms = model_stamp_ms(view->model);
	*ret_follow = true;
	for (unsigned i = 0; i < agreement->count; i++) {
		const Pxe__Member *member = model_member(view->model, agreement->member[i].id);
		if (member == NULL || member->forced ||
			member->role != PXE__MEMBER_ROLE__MEMBER_FULL)
			continue;
		const Pxe__PeerStatus *report = duty_report(view, member->id);
		const uint64_t settled_ms = report == NULL ? 0 : report->settled_ms;
		if (settled_ms < confirmed_ms)
			confirmed_ms = settled_ms;
		*ret_follow = *ret_follow && duty_follows(view, member);
	}
	return confirmed_ms;
}

/* A lease that ran out during an outage lasts for one more MCLT. Machines that were off can then return
 * to their addresses, and the leases of diskless machines, which only a quorum renews, are renewed. */
static bool reserve_follows_outage(const struct duty_view *view, uint64_t due_ms)
{
	const uint64_t led_ms = view->now_ms - view->lead_since_ms;
	return led_ms < model_mclt_ms(view->model) &&
	       due_ms + RESERVE_OUTAGE_MS + led_ms < view->cluster_ms;
}

/* Fills in the next step. Returns true if the command is worth proposing. */
static bool reserve_next_step(const struct duty_view *view, bool may_repeat, Pxe__Agree *agree)
{
	const struct agreement *agreement = model_agreement(view->model);
	const uint64_t due_ms = agreement_level7_due_ms(view->model);
	bool all_follow;
	if (due_ms > view->cluster_ms || agreement_level7_is_frozen(agreement, view->cluster_ms))
		return false;
	const uint64_t confirmed_ms = reserve_confirmed_ms(view, &all_follow);
	if (agreement->proposed_ms < due_ms) {
		agree->proposes = may_repeat && all_follow && !reserve_follows_outage(view, due_ms);
		return agree->proposes;
	}
	if (confirmed_ms > agreement->proposed_ms) {
		agree->agreed_ms = agreement->proposed_ms;
		return true;
	}
	return all_follow && duty_lacks_stamp(view, agreement->proposed_ms);
}

void duty_agree_level7(
	const struct duty_view *view, uint64_t agree_ms, struct duty_commands *commands)
{
	assert(view != NULL && commands != NULL);
	struct duty_command command = {.op = PXE__COMMAND__OP_AGREE, .agree = PXE__AGREE__INIT};
	if (!state_level_is(view->model, STATE_LEVEL_PAIRS))
		return;
	command.agree.n_pair = reserve_find_pair(view, command.retaining);
	const bool may_repeat = agree_ms == 0 || view->now_ms - agree_ms >= DUTY_AGREE_MS;
	const bool is_listed = reserve_lists_pair(
		model_agreement(view->model), command.retaining, command.agree.n_pair);
	if (reserve_next_step(view, may_repeat, &command.agree) || (may_repeat && !is_listed))
		(void)duty_put(commands, &command);
}
