/* store/leader/duty_reserve.c: what the nodes need for times without the quorum. Pure.
 *
 *  - [R1] ReserveGive: a member that holds less than three quarters of its share of a subnet's free
 *    addresses is given the rest of it. Only one that is there to take it.
 *  - Settle: what waits until every member knows it (a hold [R5], a lease given up early) is let go
 *    once all full members have told that they do. Each tells in its statuses up to which stamp it
 *    knows everything durably and has nothing in its journal that was decided on less; it never
 *    takes that back, so a report stays true whatever becomes of the member. One that was
 *    removed by force is waited for by the clock instead [R7]. A cluster at rest has no newer
 *    stamp that anybody could know: then a Settle that settles nothing makes one.
 */
#include "store/leader/duty.h"

#include "store/model/state/levels.h"
#include <assert.h>

#define RESERVE_GIVE_MS   200  /* a member is looked after so often */
#define RESERVE_GIVE_MAX  1024 /* addresses of one command: the model gives no more */
#define RESERVE_GIVES_MAX 4    /* commands for one member and subnet at a time */
#define RESERVE_ROUND_MAX                                                                          \
	8192 /* addresses of all commands at a time, which are applied in one turn */
#define RESERVE_SETTLE_MS 200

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
	uint64_t left = model_reserve_lack(model, subnet, give->owner);
	/* Where another server gives the addresses, its leases may be taken over yet. */
	if (left == 0 || model_dhcp_mode(model, subnet) != PXE__DHCP_MODE__DHCP_ON)
		return true;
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
	const Pxe__PeerStatus *report = duty_report(view, member->id);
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

/* Somebody who is to leave waits to know that he is, and there is no newer stamp to show it. */
static bool reserve_leaver_waits(
	const struct duty_view *view, const Pxe__Member *const *member, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (member[i]->removing && !member[i]->forced &&
			member[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL &&
			duty_follows(view, member[i]) &&
			duty_lacks_stamp(view, member[i]->removing_ms) &&
			duty_report(view, member[i]->id)->settled_ms <= member[i]->removing_ms)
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
		const Pxe__PeerStatus *report = duty_report(view, member[i]->id);
		uint64_t settled_ms =
			report == NULL || report->life_ms == 0 ? 0 : report->settled_ms;
		if (report != NULL && report->life_ms > lives_ms)
			lives_ms = report->life_ms;
		if (settled_ms < known_ms)
			known_ms = settled_ms;
		all_follow =
			all_follow && (settled_ms > oldest_ms || duty_follows(view, member[i]));
	}
	if (known_ms == UINT64_MAX)
		return; /* nobody counts: nothing is known of anybody */
	bool may = view->cluster_ms >= model_settle_after_ms(view->model);
	if (may && oldest_ms != 0 && known_ms > oldest_ms) {
		reserve_put_settle(commands, known_ms, lives_ms);
		return;
	}
	bool rests = may && all_follow && duty_lacks_stamp(view, oldest_ms);
	if ((rests || reserve_leaver_waits(view, member, count)) &&
		(settle_ms == 0 || view->now_ms - settle_ms >= RESERVE_SETTLE_MS))
		reserve_put_settle(commands, model_settled_ms(view->model), UINT64_MAX);
}
