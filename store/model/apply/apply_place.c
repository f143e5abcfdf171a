/* store/model/apply/apply_place.c: which member is to have a service address. Pure.
 *
 * A record is there for each address of Settings.service_ip. The leader moves it (place.h says
 * where to), the holder says when it has the address alone. `maybe` names all that a next holder
 * has to reckon with: who was to have the address since it was last known to be at one place only.
 */
#include "store/model/update/mutate.h"

#include "proto/base/mem.h"
#include "proto/diag/codes/general.h"
#include "store/model/lookup/place.h"

/* ---- the record ---- */

/* As it is to be; `maybe` on the heap, see place_keep(). */
static Pxe__Place place_draft(const Pxe__Place *old)
{
	Pxe__Place draft = *old;
	draft.maybe = mem_calloc(old->n_maybe + 1, sizeof(*draft.maybe));
	for (size_t i = 0; i < old->n_maybe; i++)
		draft.maybe[i] = old->maybe[i];
	return draft;
}

static void place_keep(struct apply *a, Pxe__Place *draft)
{
	mutate_put(a, RECORD_PLACE, msg_copy(&draft->base));
	free(draft->maybe);
	mutate_put_clock(a);
}

static void place_forget(Pxe__Place *draft, uint64_t id)
{
	size_t kept = 0;
	for (size_t i = 0; i < draft->n_maybe; i++)
		if (draft->maybe[i] != id)
			draft->maybe[kept++] = draft->maybe[i];
	draft->n_maybe = kept;
}

/* Appends this move to the newest ones. The draft borrows `moved_ms`. */
static void place_record_move(
	const struct apply *a, Pxe__Place *draft, uint64_t moved_ms[PLACE_MOVES_KEPT])
{
	size_t kept =
		draft->n_moved_ms < PLACE_MOVES_KEPT ? draft->n_moved_ms : PLACE_MOVES_KEPT - 1;
	for (size_t i = 0; i < kept; i++)
		moved_ms[i] = draft->moved_ms[draft->n_moved_ms - kept + i];
	moved_ms[kept] = a->now_ms;
	draft->moved_ms = moved_ms;
	draft->n_moved_ms = kept + 1;
}

/* To another holder, or to none (0). */
static void place_move(struct apply *a, const Pxe__Place *old, uint64_t holder)
{
	Pxe__Place draft = place_draft(old);
	uint64_t moved_ms[PLACE_MOVES_KEPT];
	if (old->holder != 0)
		place_record_move(a, &draft, moved_ms);
	place_forget(&draft, holder);
	if (old->holder != 0) {
		place_forget(&draft, old->holder);
		draft.maybe[draft.n_maybe++] = old->holder;
	}
	draft.holder = holder;
	draft.taken = false;
	draft.since_ms = a->now_ms;
	draft.serial = ++a->model->place_serial;
	place_keep(a, &draft);
}

static const Pxe__Place *place_find(const struct apply *a, ProtobufCBinaryData ip)
{
	return ip.len == 0 ? NULL : model_place(a->model, ip.data, ip.len);
}

static Pxe__Verdict place_not_found(struct apply *a)
{
	return internal_refuse(
		a, NOT_FOUND, "this is not a service address: see pxectl cluster show");
}

/* ---- commands ---- */

Pxe__Verdict apply_place_move(struct apply *a, const Pxe__PlaceMove *move)
{
	const Pxe__Place *place = place_find(a, move->ip);
	if (place == NULL)
		return place_not_found(a);
	if (place->serial != move->serial)
		return internal_refuse_as(a, CONFLICT, CODE_ONLY(busy),
			"the owner of the service address has changed in the meantime: retry");
	const Pxe__Member *member = model_member(a->model, move->holder);
	if (move->holder != 0 && (member == NULL || member->removing ||
					 member->role != PXE__MEMBER_ROLE__MEMBER_FULL))
		return internal_refuse(
			a, INVALID, "the node cannot own a service address: it serves no clients");
	if (place->holder != move->holder)
		place_move(a, place, move->holder);
	return OK;
}

Pxe__Verdict apply_place_taken(struct apply *a, const Pxe__PlaceTaken *taken)
{
	const Pxe__Place *place = place_find(a, taken->ip);
	if (place == NULL)
		return place_not_found(a);
	if (place->serial != taken->serial || place->holder == 0 ||
		place->holder != a->command->origin)
		return internal_refuse(a, PXE__VERDICT__VERDICT_STALE,
			"the service address has been assigned to another node in the meantime");
	if (place->taken)
		return OK;
	Pxe__Place draft = place_draft(place);
	draft.taken = true;
	draft.n_maybe = 0;
	place_keep(a, &draft);
	return OK;
}

/* ---- what else changes places ---- */

/* Also those that the settings name no more. */
static size_t place_all(const struct model *model, const Pxe__Place *ret_places[MODEL_SERVICE_MAX])
{
	const struct shelf *shelf = &model->shelf[RECORD_PLACE];
	size_t count = 0;
	for (; count < shelf->count && count < MODEL_SERVICE_MAX; count++)
		ret_places[count] = (const Pxe__Place *)shelf->records[count]->message;
	return count;
}

static void place_drop_unwanted(struct apply *a, const Pxe__Settings *settings)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = 0, all = place_all(a->model, places);
	for (size_t i = 0; i < all; i++) {
		if (internal_has_bytes(settings->service_ip, settings->n_service_ip, places[i]->ip))
			continue;
		mutate_remove_same(a, RECORD_PLACE, &places[i]->base);
		count++;
	}
	if (count > 0)
		a->model->place_serial++; /* who has applied that has let go of them */
}

static uint32_t place_free_slot(const struct model *model)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = place_all(model, places);
	uint32_t used = 0;
	for (size_t i = 0; i < count; i++)
		used |= 1u << places[i]->slot;
	uint32_t slot = 0;
	while (used & (1u << slot))
		slot++;
	return slot;
}

void internal_place_on_settings(struct apply *a, const Pxe__Settings *settings)
{
	place_drop_unwanted(a, settings);
	for (size_t i = 0; i < settings->n_service_ip; i++) {
		if (place_find(a, settings->service_ip[i]) != NULL)
			continue;
		Pxe__Place place = PXE__PLACE__INIT;
		place.ip = settings->service_ip[i];
		place.slot = place_free_slot(a->model);
		place.since_ms = a->now_ms;
		place.serial = ++a->model->place_serial;
		mutate_put(a, RECORD_PLACE, msg_copy(&place.base));
	}
	mutate_put_clock(a);
}

void internal_place_on_member_gone(struct apply *a, uint64_t id)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = place_all(a->model, places);
	for (size_t i = 0; i < count; i++)
		if (places[i]->holder == id)
			place_move(a, places[i], 0);
}
