/* store/leader/duty_reserve.c: giving reserves, and settling. Pure. */
#include "store/leader/duty_reserve.h"

#include "store/model/state/agreement.h"
#include "store/model/state/levels.h"
#include "store/model/state_level.h"
#include <assert.h>

#define RESERVE_GIVE_MS   200  /* a member is looked after so often */
#define RESERVE_GIVE_MAX  1024 /* addresses of one command: the model gives no more */
#define RESERVE_GIVES_MAX 4    /* commands for one member and subnet at a time */
#define RESERVE_ROUND_MAX                                                                          \
	8192 /* addresses of all commands at a time, which are applied in one turn */
#define RESERVE_SETTLE_MS 200
#define RESERVE_REST_MS   1000 /* without a new stamp: the cluster is at rest */
#define RESERVE_OUTAGE_MS 5000 /* an election or a restart takes less */

/* What the member told last; NULL: nothing yet. */
static const Pxe__PeerStatus *reserve_report(const struct duty_view *view, uint64_t id)
{
	const struct duty_peer *peer = duty_peer(view, id);
	return peer == NULL ? NULL : peer->status;
}

/* ---- giving */

struct reserve_give {
	const struct duty_view *view;
	uint64_t owner;
	struct duty_commands *commands;
	uint64_t given; /* addresses so far */
};

static bool reserve_give_subnet(void *ctx, const void *object)
{
	struct reserve_give *give = ctx;
	const struct model *model = give->view->model;
	const Pxe__Subnet *subnet = object;
	uint64_t target = model_reserve_target(model, subnet, give->owner), free_count, held;
	/* Where another server gives the addresses, its leases may be taken over yet. */
	if (target == 0 || model_dhcp_mode(model, subnet) != PXE__DHCP_MODE__DHCP_ON)
		return true;
	model_reserve_usage(model, subnet, give->owner, &free_count, &held);
	uint64_t least, most;
	model_reserve_limits(model, target, &least, &most);
	if (held >= least)
		return true;
	uint64_t left = target - held < free_count ? target - held : free_count;
	for (unsigned i = 0; i < RESERVE_GIVES_MAX && left > 0; i++) {
		Pxe__ReserveGive part = PXE__RESERVE_GIVE__INIT;
		part.owner = give->owner;
		part.subnet = subnet->name;
		part.count = left < RESERVE_GIVE_MAX ? (uint32_t)left : RESERVE_GIVE_MAX;
		if (!duty_put(give->commands,
			    &(struct duty_command){
				    .op = PXE__COMMAND__OP_RESERVE_GIVE, .reserve_give = part}))
			return false;
		left -= part.count;
		give->given += part.count;
	}
	return give->given < RESERVE_ROUND_MAX;
}

/* It is there, knows its journal, and is to stay. */
static bool reserve_may_take(const struct duty_view *view, const Pxe__Member *member)
{
	const Pxe__PeerStatus *report = reserve_report(view, member->id);
	return member->role == PXE__MEMBER_ROLE__MEMBER_FULL && !member->removing &&
	       !member->draining && duty_is_live(view, member->id) && report != NULL &&
	       report->settled_ms != 0 && !report->isolated;
}

/* Whose turn it is: who was looked at longest ago. 0: nobody's yet. */
static uint64_t reserve_next(const struct duty_view *view)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	size_t count = model_members(view->model, member, MODEL_MEMBERS_MAX);
	uint64_t next = 0, given_ms = UINT64_MAX;
	for (size_t i = 0; i < count; i++) {
		const struct duty_peer *peer = duty_peer(view, member[i]->id);
		if (peer == NULL || peer->given_ms >= given_ms ||
			(peer->given_ms != 0 && view->now_ms - peer->given_ms < RESERVE_GIVE_MS) ||
			!reserve_may_take(view, member[i]))
			continue;
		next = member[i]->id;
		given_ms = peer->given_ms;
	}
	return next;
}

uint64_t duty_reserve_give(const struct duty_view *view, struct duty_commands *commands)
{
	assert(view != NULL && commands != NULL);
	struct reserve_give give = {view, reserve_next(view), commands, 0};
	if (give.owner != 0)
		model_each(
			view->model, PXE__OBJECT_KIND__OBJECT_SUBNET, reserve_give_subnet, &give);
	return give.owner;
}

/* ---- settling */

static void reserve_put_settle(
	struct duty_commands *commands, uint64_t settled_ms, uint64_t lives_ms)
{
	Pxe__Settle settle = PXE__SETTLE__INIT;
	settle.settled_ms = settled_ms;
	settle.lives_ms = lives_ms;
	(void)duty_put(
		commands, &(struct duty_command){.op = PXE__COMMAND__OP_SETTLE, .settle = settle});
}

/* Will it know a newer stamp as soon as there is one? */
static bool reserve_follows(const struct duty_view *view, const Pxe__Member *member)
{
	const Pxe__PeerStatus *report = reserve_report(view, member->id);
	return duty_is_live(view, member->id) && report != NULL && report->settled_ms != 0 &&
	       report->journal == 0;
}

/* Nobody can know of anything newer than at_ms; or some wait for a stamp that is newer than what
 * they answered from their state, and the cluster is at rest. */
static bool reserve_lacks_stamp(const struct duty_view *view, uint64_t at_ms)
{
	uint64_t stamp_ms = model_stamp_ms(view->model);
	return stamp_ms <= at_ms || view->cluster_ms - stamp_ms >= RESERVE_REST_MS;
}

/* Somebody who is to leave waits to know that he is, and there is no newer stamp to show it. */
static bool reserve_leaver_waits(
	const struct duty_view *view, const Pxe__Member *const *member, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (member[i]->removing && !member[i]->forced &&
			member[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL &&
			reserve_follows(view, member[i]) &&
			reserve_lacks_stamp(view, member[i]->removing_ms) &&
			reserve_report(view, member[i]->id)->settled_ms <= member[i]->removing_ms)
			return true;
	return false;
}

void duty_reserve_settle(
	const struct duty_view *view, uint64_t settle_ms, struct duty_commands *commands)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	assert(view != NULL && commands != NULL);
	size_t count = model_members(view->model, member, MODEL_MEMBERS_MAX);
	uint64_t oldest_ms = model_unsettled_ms(view->model), known_ms = UINT64_MAX, lives_ms = 0;
	/* The end of a firm offer may lie ahead [R10]. */
	bool all_follow = oldest_ms != 0 && oldest_ms <= view->cluster_ms;
	for (size_t i = 0; i < count; i++) {
		if (member[i]->role != PXE__MEMBER_ROLE__MEMBER_FULL || member[i]->forced)
			continue;
		const Pxe__PeerStatus *report = reserve_report(view, member[i]->id);
		uint64_t settled_ms =
			report == NULL || report->life_ms == 0 ? 0 : report->settled_ms;
		if (report != NULL && report->life_ms > lives_ms)
			lives_ms = report->life_ms;
		if (settled_ms < known_ms)
			known_ms = settled_ms;
		all_follow =
			all_follow && (settled_ms > oldest_ms || reserve_follows(view, member[i]));
	}
	if (known_ms == UINT64_MAX)
		return; /* nobody counts: nothing is known of anybody */
	bool may = view->cluster_ms >= model_settle_after_ms(view->model);
	if (may && oldest_ms != 0 && known_ms > oldest_ms) {
		reserve_put_settle(commands, known_ms, lives_ms);
		return;
	}
	bool rests = may && all_follow && reserve_lacks_stamp(view, oldest_ms);
	if ((rests || reserve_leaver_waits(view, member, count)) &&
		(settle_ms == 0 || view->now_ms - settle_ms >= RESERVE_SETTLE_MS))
		reserve_put_settle(commands, model_settled_ms(view->model), UINT64_MAX);
}

/* ---- the agreement of a pair [R11] */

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
		return agreement_partner(agreement, pair[0]) == pair[1];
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
		const Pxe__PeerStatus *report = reserve_report(view, member->id);
		const uint64_t settled_ms = report == NULL ? 0 : report->settled_ms;
		if (settled_ms < confirmed_ms)
			confirmed_ms = settled_ms;
		*ret_follow = *ret_follow && reserve_follows(view, member);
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
	const uint64_t due_ms = model_agreement_due_ms(view->model);
	bool all_follow;
	if (due_ms > view->cluster_ms || agreement_is_frozen(agreement, view->cluster_ms))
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
	return all_follow && reserve_lacks_stamp(view, agreement->proposed_ms);
}

void duty_reserve_agree(
	const struct duty_view *view, uint64_t agree_ms, struct duty_commands *commands)
{
	assert(view != NULL && commands != NULL);
	struct duty_command command = {.op = PXE__COMMAND__OP_AGREE, .agree = PXE__AGREE__INIT};
	if (!state_level_is(view->model, STATE_LEVEL_PAIRS))
		return;
	command.agree.n_pair = reserve_find_pair(view, command.pair);
	const bool may_repeat = agree_ms == 0 || view->now_ms - agree_ms >= RESERVE_SETTLE_MS;
	const bool is_listed = reserve_lists_pair(
		model_agreement(view->model), command.pair, command.agree.n_pair);
	if (reserve_next_step(view, may_repeat, &command.agree) || (may_repeat && !is_listed))
		(void)duty_put(commands, &command);
}
