#include "node/failover/service_ip/hold_input.h"

#include <assert.h>
#include <string.h>

_Static_assert(HOLD_SLOTS_MAX == MODEL_SERVICE_MAX, "each service address has a slot");

/* Has it applied this placement, and has not got the address? Without its word: no. */
static bool is_clear_of(const struct replica_view *view, uint64_t id, const Pxe__Place *place)
{
	for (unsigned i = 0; i < view->member_count; i++) {
		const Pxe__PeerStatus *status = &view->member[i].status;
		if (view->member[i].id == id)
			return status->place_serial >= place->serial &&
			       (status->held_slots & (1u << place->slot)) == 0;
	}
	return false;
}

/* Of an address that was just configured nobody knows who has it: it may have been a service
 * address a moment ago, and be one again. */
static bool all_are_clear(
	const struct model *model, const struct replica_view *view, const Pxe__Place *place)
{
	const Pxe__Member *members[MODEL_MEMBERS_MAX];
	size_t count = model_members(model, members, MODEL_MEMBERS_MAX);
	for (size_t i = 0; i < count; i++)
		if (members[i]->id != view->self &&
			members[i]->role == PXE__MEMBER_ROLE__MEMBER_FULL &&
			!is_clear_of(view, members[i]->id, place))
			return false;
	return true;
}

static bool maybe_are_clear(const struct replica_view *view, const Pxe__Place *place)
{
	for (size_t i = 0; i < place->n_maybe; i++)
		if (!is_clear_of(view, place->maybe[i], place))
			return false;
	return true;
}

static bool is_served_elsewhere(const struct replica_view *view, const Pxe__Place *place)
{
	for (unsigned i = 0; i < view->member_count; i++) {
		const struct replica_member_view *member = &view->member[i];
		if (member->id == place->holder && member->id != view->self)
			return member->live && member->status.place_serial >= place->serial &&
			       (member->status.held_slots & (1u << place->slot)) != 0;
	}
	return false;
}

static bool is_stood_in(const struct replica_view *view, const Pxe__Place *place)
{
	for (unsigned i = 0; place->taken && i < view->member_count; i++) {
		const struct replica_member_view *member = &view->member[i];
		if (member->id != place->holder && member->live &&
			member->status.place_serial >= place->serial &&
			(member->status.held_slots >> place->slot & 1) != 0)
			return true;
	}
	return false;
}

static void fill_place(const struct model *model, const struct replica_view *view,
	const Pxe__Place *place, struct hold_place *ret_place)
{
	bool is_new = !place->taken && place->n_maybe == 0;
	ret_place->ip_bytes = (uint8_t)place->ip.len;
	memcpy(ret_place->ip, place->ip.data, place->ip.len);
	ret_place->serial = place->serial;
	ret_place->mine = place->holder == view->self;
	ret_place->taken = place->taken;
	ret_place->served = is_served_elsewhere(view, place);
	ret_place->stood_in = is_stood_in(view, place);
	ret_place->clear =
		is_new ? all_are_clear(model, view, place) : maybe_are_clear(view, place);
}

void hold_input_of(const struct model *model, const struct replica_view *view,
	const char *additional, struct hold_input *ret_input)
{
	assert(model != NULL && view != NULL && ret_input != NULL);
	const Pxe__Member *self = model_member(model, view->self);
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(model, places);
	*ret_input = (struct hold_input){.fresh_age_ms = view->fresh_age_ms,
		.self = view->self,
		.is_pair =
			view->member_count == 2 && view->member[0].voter && view->member[1].voter,
		.may_hold = self != NULL &&
			    !fitness_is(replica_fitness_on(&view->member[0], additional),
				    FITNESS_NO_OWNER)};
	for (size_t i = 0; i < count; i++)
		if (places[i]->slot < HOLD_SLOTS_MAX &&
			(places[i]->ip.len == 4 || places[i]->ip.len == 16))
			fill_place(model, view, places[i], &ret_input->place[places[i]->slot]);
}

uint32_t hold_input_told(const struct model *model, uint64_t looked_serial, uint32_t slots)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	assert(model != NULL);
	if (model_place_serial(model) == looked_serial)
		return slots;
	size_t count = model_places(model, places);
	for (size_t i = 0; i < count; i++)
		if (places[i]->slot < HOLD_SLOTS_MAX)
			slots |= 1u << places[i]->slot;
	return slots;
}
