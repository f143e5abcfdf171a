/* Service addresses as an operator sees them: who is to have each, who says that he has it, and
 * what is wrong. What the members say is 100 ms old; while an address moves nothing is wrong. */
#include "node/manage/admin/server/admin_impl.h"

#include "node/manage/admin/cluster/admin_successor.h"
#include "proto/base/strbuf.h"
#include "proto/base/text.h"

#include <assert.h>
#include <stdio.h>

#define SERVICE_LATE_MS 5000u /* longer than any take-over between nodes that live */

/* ---- what is wrong */

static bool holds(const struct replica_member_view *member, const Pxe__Place *place)
{
	return member != NULL && member->live &&
	       (member->status.held_slots & (1u << place->slot)) != 0;
}

static void judge(const struct model *model, const struct replica_view *view,
	const Pxe__Place *place, uint64_t now_ms, const Pxe__ServiceAddress *address,
	char text[300])
{
	const struct replica_member_view *holder = replica_view_member(view, place->holder);
	uint64_t age_ms = now_ms > place->since_ms ? now_ms - place->since_ms : 0;

	text[0] = '\0';
	if (!view->has_quorum)
		return; /* it moves where the quorum is, and is not heard of here */
	if (address->n_held_by > 1) {
		snprintf(text, 300, "%.60s and %.60s both have it; see the logs of both",
			address->held_by[0], address->held_by[1]);
	} else if (place->holder == 0) {
		const struct admin_work work = {.rank = FITNESS_FENCED, .place = place};
		char reasons[280];
		struct strbuf why = strbuf_over(reasons, sizeof reasons);

		snprintf(text, 300, "no node owns it: %s",
			admin_has_successor(model, view, work, &why)
				? "one is about to take it over"
				: reasons);
	} else if (holder != NULL && holder->live && !holds(holder, place) &&
		   age_ms >= SERVICE_LATE_MS) {
		snprintf(text, 300,
			"it was assigned to %.60s %s ago, but is not configured there; another device may be using it. See the log of %.60s",
			address->holder, TEXT_DURATION_SHORT(admin_whole_seconds(age_ms)),
			address->holder);
	}
}

/* ---- filling */

static void add_holders(const struct model *model, const struct replica_view *view,
	const Pxe__Place *place, Pxe__ServiceAddress *address)
{
	for (unsigned i = 0; i < view->member_count; i++) {
		const Pxe__Member *member = model_member(model, view->member[i].id);
		if (member != NULL && holds(&view->member[i], place))
			address->held_by[address->n_held_by++] = member->name;
	}
}

static void add_former(
	const struct model *model, const Pxe__Place *place, Pxe__ServiceAddress *address)
{
	for (size_t i = 0; i < place->n_maybe && address->n_from < MODEL_MEMBERS_MAX; i++) {
		const Pxe__Member *member = model_member(model, place->maybe[i]);
		if (member != NULL)
			address->from[address->n_from++] = member->name;
	}
}

void admin_service_fill(const struct model *model, const struct replica_view *view, uint64_t now_ms,
	struct admin_service *ret_service)
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];

	assert(model != NULL && view != NULL && ret_service != NULL);
	ret_service->count = model_places(model, places);
	for (size_t i = 0; i < ret_service->count; i++) {
		const Pxe__Place *place = places[i];
		const Pxe__Member *holder = model_member(model, place->holder);
		Pxe__ServiceAddress *address = &ret_service->address[i];
		pxe__service_address__init(address);
		address->ip = place->ip;
		address->holder_id = place->holder;
		if (holder != NULL)
			address->holder = holder->name;
		address->taken = place->taken;
		address->since_ms = place->since_ms;
		address->serial = place->serial;
		address->held_by = ret_service->held_by[i];
		address->from = ret_service->from[i];
		add_holders(model, view, place, address);
		add_former(model, place, address);
		judge(model, view, place, now_ms, address, ret_service->problem[i]);
		address->problem = ret_service->problem[i];
		ret_service->list[i] = address;
	}
}

size_t admin_service_held(const struct model *model, uint32_t held_slots,
	ProtobufCBinaryData ret_ips[MODEL_SERVICE_MAX])
{
	const Pxe__Place *places[MODEL_SERVICE_MAX];
	size_t count = model_places(model, places), held = 0;

	for (size_t i = 0; i < count; i++)
		if ((held_slots & (1u << places[i]->slot)) != 0)
			ret_ips[held++] = places[i]->ip;
	return held;
}
