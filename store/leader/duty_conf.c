/* store/leader/duty_conf.c: the steps of the configuration. Pure. */
#include "store/leader/duty_conf.h"

#include "proto/base/array_value.h"
#include "store/fitness/fitness.h"
#include "store/model/lookup/lookup_copies.h"

#include <assert.h>
#include <string.h>

#define CONF_CAUGHT_UP 64   /* a learner this close to the log's end is promoted */
#define CONF_GONE_MS   1000 /* between two records that are dropped */

static bool conf_has(const struct raft_conf *conf, uint64_t id)
{
	return ARRAY_FIND_BY(conf->member, conf->count, id, id) != NULL;
}

/* Could it commit anything? */
static bool conf_is_alive(const struct duty_view *view, const struct raft_conf *conf)
{
	unsigned live = 0;
	for (unsigned i = 0; i < conf->count; i++)
		live += conf->member[i].voter && duty_is_live(view, conf->member[i].id);
	return live >= raft_conf_majority(conf);
}

static void conf_set_next(struct duty_conf_step *step, const struct raft_conf *next)
{
	step->has_next = true;
	step->next = *next;
}

/* ---- handing over */

static bool conf_should_not_lead(const struct duty_view *view, const Pxe__Member *member)
{
	const struct duty_peer *peer = duty_peer(view, member->id);
	const uint64_t reported =
		peer != NULL && peer->status != NULL ? peer->status->conditions : 0;

	return fitness_is(fitness_of(reported | fitness_conditions_of_member(member)),
		FITNESS_DRAINS | FITNESS_NO_LEAD);
}

static bool conf_may_lead(const struct duty_view *view, uint64_t id, enum duty_heir wanted)
{
	const Pxe__Member *member = model_member(view->model, id);
	const struct duty_peer *peer = duty_peer(view, id);
	const Pxe__PeerStatus *status = peer == NULL ? NULL : peer->status;
	if (member == NULL || peer == NULL || !peer->live || (status != NULL && status->differs))
		return false;
	if (wanted == DUTY_HEIR_ANY)
		return true;
	return !member->removing && model_member_votes(view->model, member) &&
	       (wanted == DUTY_HEIR_SERVES || (!conf_should_not_lead(view, member) &&
						      !(status != NULL && status->short_of_room)));
}

uint64_t duty_conf_heir(const struct duty_view *view, enum duty_heir wanted)
{
	const struct raft_conf *conf = view->conf;
	uint64_t heir = 0, best = 0;
	for (unsigned i = 0; i < conf->count; i++) {
		const struct duty_peer *peer = duty_peer(view, conf->member[i].id);
		const struct raft_peer *raft = peer == NULL ? NULL : peer->raft;
		/* One whose statuses come may still not hear us. */
		if (raft == NULL || !conf->member[i].voter || raft->match < best ||
			view->now_ms >= raft->heard_at_ms + view->election_ms ||
			!conf_may_lead(view, peer->id, wanted))
			continue;
		heir = peer->id;
		best = raft->match;
	}
	return heir;
}

/* ---- out */

static bool conf_has_sole_image(const struct duty_view *view, const Pxe__Member *member)
{
	struct model_keepers keepers = {.count = 0};
	for (unsigned i = 0; i < view->peer_count && keepers.count < MODEL_MEMBERS_MAX; i++) {
		const struct duty_peer *peer = &view->peer[i];
		if (peer->live && peer->status != NULL &&
			peer->status->fault == PXE__NODE_FAULT__NODE_FAULT_NONE)
			keepers.id[keepers.count++] = peer->id;
	}
	return model_sole_image(view->model, member->id, &keepers) != NULL;
}

/* Nothing is lost with it: what it may have leased is known to all, it will lease nothing more, and
 * others have its images and the key of the secrets. */
static bool conf_may_leave(const struct duty_view *view, const Pxe__Member *member)
{
	const struct duty_peer *peer = duty_peer(view, member->id);
	if (member->forced)
		return true;
	if (model_reserve_held(view->model, member->id) > 0 ||
		model_vault_hangs_on(view->model, member) || conf_has_sole_image(view, member))
		return false;
	if (member->role == PXE__MEMBER_ROLE__MEMBER_WITNESS)
		return true;
	return peer != NULL && peer->status != NULL && peer->status->journal == 0 &&
	       !peer->status->holds_results && peer->status->settled_ms > member->removing_ms;
}

/* Take one out that should not be there. */
static void conf_take_out(const struct duty_view *view, struct duty_conf_step *step)
{
	const struct raft_conf *conf = view->conf;
	for (unsigned i = 0; i < conf->count && !step->has_next; i++) {
		const Pxe__Member *member = model_member(view->model, conf->member[i].id);
		struct raft_conf next = *conf;
		if (member != NULL && !member->removing)
			continue;
		if (conf->member[i].id == view->self) {
			if (conf->count > 1) /* the last one stays */
				step->is_in_the_way = true;
			continue;
		}
		next.count--;
		memmove(&next.member[i], &next.member[i + 1],
			(next.count - i) * sizeof next.member[0]);
		bool is_off = member == NULL || member->forced;
		if (is_off || (conf_may_leave(view, member) && conf_is_alive(view, &next)))
			conf_set_next(step, &next);
	}
}

/* ---- in, and votes */

static void conf_take_in(const struct duty_view *view, const Pxe__Member *const *member,
	size_t member_count, struct duty_conf_step *step)
{
	const struct raft_conf *conf = view->conf;
	for (size_t i = 0; i < member_count && !step->has_next; i++) {
		if (member[i]->removing || conf_has(conf, member[i]->id) ||
			conf->count == RAFT_MEMBERS_MAX)
			continue;
		struct raft_conf next = *conf;
		next.member[next.count++] =
			(struct raft_member){.id = member[i]->id, .voter = false};
		conf_set_next(step, &next);
	}
}

/* One of two voters acknowledges a result by itself, because no quorum exists without it. That must
 * remain true until the result is in the log [P10]. */
static bool conf_awaits_results(const struct duty_view *view)
{
	const struct raft_conf *conf = view->conf;
	unsigned voters = 0;
	bool is_held = false;
	for (unsigned i = 0; i < conf->count; i++) {
		const struct duty_peer *peer = duty_peer(view, conf->member[i].id);
		voters += conf->member[i].voter;
		is_held = is_held || (conf->member[i].voter && peer != NULL &&
					     peer->status != NULL && peer->status->holds_results);
	}
	return voters <= 2 && is_held;
}

/* One of two voters acts as if no quorum could exist without it. A drained server stops that when it
 * applies the drain, and the same status says whether it still holds results [P10]. */
static bool conf_knows_of_drain(const struct duty_view *view, uint64_t id)
{
	const struct duty_peer *peer = duty_peer(view, id);
	return peer != NULL && peer->status != NULL && peer->status->applied >= view->members_index;
}

static void conf_demote(const struct duty_view *view, struct duty_conf_step *step)
{
	const struct raft_conf *conf = view->conf;
	if (conf_awaits_results(view))
		return;
	for (unsigned i = 0; i < conf->count && !step->has_next; i++) {
		const Pxe__Member *member = model_member(view->model, conf->member[i].id);
		struct raft_conf next = *conf;
		if (member == NULL || model_member_votes(view->model, member) ||
			!conf->member[i].voter)
			continue;
		if (member->id == view->self) {
			step->is_in_the_way = true;
			continue;
		}
		next.member[i].voter = false;
		if (conf_is_alive(view, &next) &&
			(member->standby || conf_knows_of_drain(view, member->id)))
			conf_set_next(step, &next);
	}
}

static void conf_promote(const struct duty_view *view, struct duty_conf_step *step)
{
	const struct raft_conf *conf = view->conf;
	if (conf_awaits_results(view))
		return;
	for (unsigned i = 0; i < conf->count && !step->has_next; i++) {
		const struct duty_peer *peer = duty_peer(view, conf->member[i].id);
		const struct raft_peer *raft = peer == NULL ? NULL : peer->raft;
		const Pxe__Member *member = model_member(view->model, conf->member[i].id);
		if (conf->member[i].voter || raft == NULL || raft->in_snapshot ||
			raft->match == 0 || raft->match + CONF_CAUGHT_UP < view->last ||
			!peer->live || member == NULL || member->removing ||
			!model_member_votes(view->model, member))
			continue;
		struct raft_conf next = *conf;
		next.member[i].voter = true;
		conf_set_next(step, &next);
	}
}

static void conf_drop_record(const struct duty_view *view, const Pxe__Member *const *member,
	size_t member_count, struct duty_commands *commands)
{
	for (size_t i = 0; i < member_count; i++) {
		if (!member[i]->removing || conf_has(view->conf, member[i]->id) ||
			(!member[i]->forced && model_reserve_held(view->model, member[i]->id) > 0))
			continue;
		Pxe__MemberGone gone = PXE__MEMBER_GONE__INIT;
		gone.id = member[i]->id;
		(void)duty_put(commands, &(struct duty_command){.op = PXE__COMMAND__OP_MEMBER_GONE,
						 .member_gone = gone});
		return;
	}
}

void duty_conf(const struct duty_view *view, uint64_t gone_ms, struct duty_conf_step *ret_step,
	struct duty_commands *commands)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	assert(view != NULL && ret_step != NULL && commands != NULL);
	size_t count = model_members(view->model, member, MODEL_MEMBERS_MAX);
	*ret_step = (struct duty_conf_step){0};
	/* Whoever finds a step leaves nothing to those after it. */
	conf_take_out(view, ret_step);
	conf_demote(view, ret_step);
	conf_take_in(view, member, count, ret_step);
	conf_promote(view, ret_step);
	if (ret_step->has_next)
		return;
	if (gone_ms == 0 || view->now_ms - gone_ms >= CONF_GONE_MS)
		conf_drop_record(view, member, count, commands);
	const Pxe__Member *self = model_member(view->model, view->self);
	ret_step->should_hand_over = self != NULL && conf_should_not_lead(view, self);
}
