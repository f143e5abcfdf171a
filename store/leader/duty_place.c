/* store/leader/duty_place.c: who can have service addresses, and where they go. Pure. */
#include "store/leader/duty_place.h"

#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"
#include "store/model/lookup/place.h"
#include <assert.h>

#define PLACE_DEAD_MS    900    /* silence after which a member's service addresses move */
#define PLACE_YOUNG_MS   1000   /* who leads so soon after its start was not told all yet */
#define PLACE_NEWBORN_MS 2000   /* younger than that, a process has no addresses... */
#define PLACE_GROWN_MS   10000  /* ...that one as old as this can have */
#define PLACE_STILL_MS   300    /* between two looks: this process stood still */
#define PLACE_FINISH_MS  10000  /* that a member which leaves may keep one in use */
#define PLACE_SAY_MS     300    /* for a member that drains to say what it is about */
#define PLACE_CALM_MS    10000  /* before shares are made equal */
#define PLACE_BUSY_MS    300000 /* and that no longer waits for who is busy */
#define PLACE_BEHIND_MS  2000   /* for members that were behind to hear a new leader */

/* ---- who can */

/* One that is heard and does not hear, its link being broken in one direction, renews nothing: it
 * answers what the leader sends, or it has no address. Of a new leader all are taken to. */
static bool place_answers(const struct duty_view *view, const struct duty_peer *peer)
{
	return peer->raft != NULL && view->now_ms - peer->raft->heard_at_ms < PLACE_DEAD_MS;
}

/* NULL: it is silent. */
static const Pxe__PeerStatus *place_status(const struct duty_view *view, uint64_t id)
{
	const struct duty_peer *peer = duty_peer(view, id);
	bool is_silent = peer == NULL ||
			 (id != view->self &&
				 (!peer->heard || view->now_ms - peer->heard_ms >= PLACE_DEAD_MS ||
					 !place_answers(view, peer)));
	return is_silent ? NULL : peer->status;
}

static bool place_can_hold(const Pxe__PeerStatus *status)
{
	return status->can_hold || status->can_hold_additional;
}

/* This process is young, and may not have been told anything yet. */
static bool place_is_unheard(const struct duty_view *view, uint64_t id)
{
	const struct duty_peer *peer = duty_peer(view, id);
	return view->now_ms - view->opened_ms < PLACE_YOUNG_MS &&
	       (peer == NULL || peer->status == NULL);
}

/* It may have said so before it heard this leader. */
static bool place_is_behind(
	const struct duty_place *place, const struct duty_view *view, const Pxe__PeerStatus *status)
{
	return status->behind && view->now_ms - place->since_ms >= PLACE_BEHIND_MS;
}

static struct duty_leaving *place_leaving(
	struct duty_place *place, const struct duty_view *view, uint64_t id)
{
	struct duty_leaving *slot = NULL;
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		if (place->leaving[i].id == id)
			return &place->leaving[i];
		if (place->leaving[i].id == 0 && slot == NULL)
			slot = &place->leaving[i];
	}
	if (slot != NULL)
		*slot = (struct duty_leaving){.id = id, .since_ms = view->now_ms};
	return slot;
}

static struct fitness place_fitness(const struct duty_view *view, const Pxe__Member *member)
{
	const Pxe__PeerStatus *status = place_status(view, member->id);

	return fitness_of(
		(status != NULL ? status->conditions : 0) | fitness_conditions_of_member(member));
}

static bool place_is_leaving(const struct duty_view *view, const Pxe__Member *member)
{
	return fitness_is(place_fitness(view, member), FITNESS_DRAINS | FITNESS_ENDS);
}

/* Who has left, or stays after all. */
static void place_forget_leaving(struct duty_place *place, const struct duty_view *view)
{
	for (unsigned i = 0; i < MODEL_MEMBERS_MAX; i++) {
		const Pxe__Member *member = model_member(view->model, place->leaving[i].id);
		if (member == NULL || !place_is_leaving(view, member))
			place->leaving[i].id = 0;
	}
}

static enum place_ability place_ability_of(
	struct duty_place *place, const struct duty_view *view, const Pxe__Member *member)
{
	const Pxe__PeerStatus *status = place_status(view, member->id);
	const struct fitness fitness = place_fitness(view, member);
	if (FITNESS_HAS(fitness, WITNESS))
		return PLACE_CANNOT;
	if (status == NULL)
		return place_is_unheard(view, member->id) ? PLACE_FINISHES : PLACE_CANNOT;
	if (!place_is_leaving(view, member))
		return place_can_hold(status) && !place_is_behind(place, view, status)
			       ? PLACE_CAN
			       : PLACE_CANNOT;
	const struct duty_leaving *leaving = place_leaving(place, view, member->id);
	uint64_t left_ms = leaving == NULL ? UINT64_MAX : view->now_ms - leaving->since_ms;
	/* One that stops says both at once; what one that drains said last may be of before. */
	bool is_old_word = !FITNESS_HAS(fitness, STOPPING) && left_ms < PLACE_SAY_MS;
	bool is_busy = left_ms < PLACE_FINISH_MS && (status->busy > 0 || is_old_word);
	/* Only a drain has the time to wait for downloads that the move would break. */
	bool is_needed = status->fragile > 0 && !fitness_is(fitness, FITNESS_ENDS);
	bool may_finish = place_can_hold(status) && (is_busy || is_needed);
	return may_finish ? PLACE_FINISHES : PLACE_CANNOT;
}

bool duty_place_can_inherit(const Pxe__PeerStatus *status, struct fitness fitness)
{
	return place_can_hold(status) && !FITNESS_HAS(fitness, WITNESS) &&
	       !fitness_is(fitness, FITNESS_ENDS);
}

static bool place_is_last_resort(const struct duty_view *view, const Pxe__Member *member)
{
	const Pxe__PeerStatus *status = place_status(view, member->id);
	return status != NULL && duty_place_can_inherit(status, place_fitness(view, member));
}

/* If nobody can. The time that one who drains has to finish begins when somebody else can. */
static void place_fall_back(struct duty_place *place, const struct duty_view *view,
	const Pxe__Member *const *members, struct place_member *member, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		bool is_unheard = member[i].ability == PLACE_FINISHES &&
				  place_status(view, member[i].id) == NULL;
		if (member[i].ability == PLACE_CAN || is_unheard)
			return;
	}
	for (size_t i = 0; i < count; i++) {
		if (!place_is_last_resort(view, members[i]))
			continue;
		member[i].ability = PLACE_CAN;
		struct duty_leaving *leaving =
			members[i]->draining ? place_leaving(place, view, members[i]->id) : NULL;
		if (leaving != NULL)
			leaving->since_ms = view->now_ms;
	}
}

/* How long its process has been running; 0: it does not know the time yet. */
static uint64_t place_age_ms(const struct duty_view *view, uint64_t id)
{
	const Pxe__PeerStatus *status = place_status(view, id);
	uint64_t life_ms = status == NULL ? 0 : status->life_ms;
	return life_ms == 0 || view->cluster_ms < life_ms ? 0 : view->cluster_ms - life_ms;
}

/* The newborn can have none for now, where others have been there all the time. Those that began
 * together, as when power is back, know no more than each other. */
static void place_pass_over_newborn(struct place_member *member, size_t count)
{
	bool others = false;
	for (size_t i = 0; i < count; i++)
		others = others ||
			 (member[i].ability == PLACE_CAN && member[i].age_ms >= PLACE_GROWN_MS);
	for (size_t i = 0; others && i < count; i++)
		if (member[i].age_ms < PLACE_NEWBORN_MS && member[i].ability == PLACE_CAN)
			member[i].ability = PLACE_CANNOT;
}

/* ---- moving */

static void place_move(const Pxe__Place *place, uint64_t holder, struct duty_commands *commands)
{
	Pxe__PlaceMove move = PXE__PLACE_MOVE__INIT;
	move.ip = place->ip;
	move.holder = holder;
	move.serial = place->serial;
	(void)duty_put(commands,
		&(struct duty_command){.op = PXE__COMMAND__OP_PLACE_MOVE, .place_move = move});
}

/* For how long all have been able to do what they can now. */
static uint64_t place_calm_ms(struct duty_place *place, const struct duty_view *view,
	const struct place_member *member, size_t count)
{
	uint64_t sum = count;
	for (size_t i = 0; i < count; i++)
		sum = (sum ^ (member[i].id * 4 + member[i].ability)) * 1099511628211u;
	if (sum != place->abilities) {
		place->abilities = sum;
		place->calm_since_ms = view->now_ms;
	}
	return view->now_ms - place->calm_since_ms;
}

static void place_judge(struct duty_place *place, const struct duty_view *view,
	const Pxe__Member *const *members, size_t count, struct place_member *ret_member,
	uint64_t *ret_calm_ms)
{
	for (size_t i = 0; i < count; i++)
		ret_member[i] = (struct place_member){.id = members[i]->id,
			.ability = place_ability_of(place, view, members[i]),
			.age_ms = place_age_ms(view, members[i]->id)};
	place_pass_over_newborn(ret_member, count);
	place_fall_back(place, view, members, ret_member, count);
	*ret_calm_ms = place_calm_ms(place, view, ret_member, count);
	for (size_t i = 0; i < count; i++) {
		const Pxe__PeerStatus *status = place_status(view, members[i]->id);
		ret_member[i].is_last_resort = view->now_ms - view->opened_ms >= PLACE_YOUNG_MS &&
					       place_is_last_resort(view, members[i]);
		ret_member[i].busy =
			status != NULL && status->busy > 0 && *ret_calm_ms < PLACE_BUSY_MS;
	}
}

bool duty_place_is_barred(const struct model *model, const Pxe__Member *member,
	const Pxe__PeerStatus *status, const Pxe__Place *place)
{
	if (model_interface_of(model, msg_ip_get(place->ip))[0] != '\0')
		return !status->can_hold_additional ||
		       (status->barred_additional_slots >> place->slot & 1) != 0;
	return !status->can_hold || (status->barred_slots >> place->slot & 1) != 0 ||
	       (place->ip.len == IP_BYTES_MAX &&
		       (status->ip6_disabled || !model_serves_ip6(model, member)));
}

/* place_member.barred, which counts by the order of `places`. */
static uint32_t place_barred(
	const struct duty_view *view, uint64_t id, const Pxe__Place *const *places, size_t count)
{
	const Pxe__PeerStatus *status = place_status(view, id);
	const Pxe__Member *member = model_member(view->model, id);
	uint32_t barred = 0;
	for (size_t i = 0; status != NULL && member != NULL && i < count; i++)
		if (duty_place_is_barred(view->model, member, status, places[i]))
			barred |= 1u << i;
	return barred;
}

/* False: not now. What was noted while leading before says nothing any more; and a process that
 * stood still has not read yet what the others said meanwhile. */
static bool place_may_look(struct duty_place *place, const struct duty_view *view)
{
	if (place->term != view->term)
		*place = (struct duty_place){.term = view->term, .since_ms = view->now_ms};
	else if (view->now_ms - place->look_ms >= PLACE_STILL_MS)
		place->listen_until_ms = view->now_ms + PLACE_STILL_MS;
	place->look_ms = view->now_ms;
	place_forget_leaving(place, view);
	return view->now_ms >= place->listen_until_ms;
}

static unsigned place_recent_moves(const struct duty_view *view, const Pxe__Place *place)
{
	unsigned moves = 0;
	for (size_t i = 0; i < place->n_moved_ms; i++)
		moves += place->moved_ms[i] + PLACE_WINDOW_MS > view->cluster_ms;
	return moves;
}

static bool place_is_held_by(const struct duty_view *view, const Pxe__Place *place, uint64_t id)
{
	const Pxe__PeerStatus *status = place_status(view, id);
	return status != NULL && status->place_serial >= place->serial &&
	       (status->held_slots >> place->slot & 1) != 0;
}

/* A member that took the address over without a quorum counts as its holder, so that the address
 * does not move back whenever the quorum returns. `index` is the address's bit in `barred`. */
static uint64_t place_actual_holder(const struct duty_view *view, const Pxe__Place *place,
	size_t index, const struct place_member *member, size_t member_count)
{
	if (!place->taken || place_is_held_by(view, place, place->holder))
		return place->holder;
	for (size_t i = 0; i < member_count; i++)
		if (member[i].ability == PLACE_CAN && (member[i].barred >> index & 1) == 0 &&
			place_is_held_by(view, place, member[i].id))
			return member[i].id;
	return place->holder;
}

/* The addresses of each interface are spread separately, because each has its own clients. */
static void place_spread(const struct duty_view *view, const char *interface,
	struct place_member *member, size_t member_count, bool balance,
	struct duty_commands *commands)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	struct place_address address[MODEL_SERVICE_MAX];
	uint64_t holder[MODEL_SERVICE_MAX];
	size_t total = model_places(view->model, places), count = 0;
	for (size_t i = 0; i < total; i++)
		if (model_ip_is_on(view->model, msg_ip_get(places[i]->ip), interface))
			places[count++] = places[i];
	for (size_t i = 0; i < member_count; i++)
		member[i].barred = place_barred(view, member[i].id, places, count);
	for (size_t i = 0; i < count; i++)
		address[i] = (struct place_address){.ip = msg_ip_get(places[i]->ip),
			.holder = place_actual_holder(view, places[i], i, member, member_count),
			.moves = place_recent_moves(view, places[i])};
	place_choose(member, member_count, address, count, balance, holder);
	for (size_t i = 0; i < count; i++)
		if (holder[i] != places[i]->holder)
			place_move(places[i], holder[i], commands);
}

void duty_place_look(struct duty_place *place, const struct duty_view *view, bool is_moving,
	struct duty_commands *commands)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	struct place_member member[MODEL_MEMBERS_MAX];
	uint64_t calm_ms;
	assert(place != NULL && view != NULL && commands != NULL);
	size_t count = model_members(view->model, members, MODEL_MEMBERS_MAX);
	if (!place_may_look(place, view) || is_moving || model_places(view->model, places) == 0)
		return;
	place_judge(place, view, members, count, member, &calm_ms);
	struct model_interfaces additional = model_interfaces(view->model);
	bool balance = calm_ms >= PLACE_CALM_MS;
	place_spread(view, "", member, count, balance, commands);
	for (size_t i = 0; i < additional.count; i++)
		place_spread(view, additional.name[i], member, count, balance, commands);
}
