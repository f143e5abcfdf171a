#include "node/manage/admin/cluster/admin_successor.h"

#include "proto/base/text.h"
#include "proto/msg/msg_ip.h"
#include "store/model/lookup/lookup_interface.h"
#include "store/model/lookup/lookup_ip6.h"

static const char *interface_of(const struct model *model, struct admin_work work)
{
	if (work.place != NULL)
		return model_interface_of(model, msg_ip_get(work.place->ip));
	return work.subnet != NULL ? work.subnet->interface : "";
}

bool admin_can_take_over(
	const struct model *model, const struct replica_member_view *other, struct admin_work work)
{
	const Pxe__Member *member = model_member(model, other->id);
	const struct fitness fitness = replica_fitness_on(other, interface_of(model, work));

	return member != NULL && other->id != work.from && other->live &&
	       fitness_can_succeed(fitness_through_relays(fitness), work.rank) &&
	       (work.place == NULL ||
		       !duty_place_is_barred(model, member, &other->status, work.place));
}

/* ---- reasons */

static const char *barrier_text(
	const struct model *model, const struct replica_member_view *other, const Pxe__Place *place)
{
	const bool is6 = place->ip.len == IP_BYTES_MAX;

	if ((other->status.barred_additional_slots >> place->slot & 1) != 0)
		return "it cannot serve that subnet";
	if ((other->status.barred_slots >> place->slot & 1) != 0)
		return "it is on another segment";
	if (is6 && other->status.ip6_disabled)
		return "it has IPv6 disabled";
	return is6 && !model_serves_ip6(model, model_member(model, other->id))
		       ? "it serves no IPv6 subnet"
		       : "see its log";
}

/* Continues the name of a member for which admin_can_take_over() is false. */
static void describe(const struct model *model, const struct replica_member_view *other,
	struct admin_work work, struct strbuf *why)
{
	const struct fitness fitness = other->fitness;

	if (replica_has_fault(other)) {
		strbuf_add(why, "is stalled");
	} else if (!other->live) {
		strbuf_add(why, "is down");
	} else if (FITNESS_HAS(fitness, WITNESS)) {
		strbuf_add(why, "is a witness");
	} else if (fitness_is(fitness, FITNESS_ENDS)) {
		strbuf_add(
			why, FITNESS_HAS(fitness, REMOVING) ? "is being removed" : "is stopping");
	} else if (work.place != NULL && duty_place_is_barred(model, model_member(model, other->id),
						 &other->status, work.place)) {
		strbuf_printf(why, "cannot own %s (%s)", TEXT_IP(msg_ip_get(work.place->ip)),
			barrier_text(model, other, work.place));
	} else if (FITNESS_HAS(fitness, DRAINING)) {
		strbuf_add(why, "is draining");
	} else if (work.subnet != NULL) {
		strbuf_printf(why, "cannot serve subnet %s", work.subnet->name);
	} else {
		uint64_t left = replica_fitness_on(other, interface_of(model, work)).conditions;

		for (strbuf_add(why, "is not serving ("); left != 0; left &= left - 1)
			strbuf_printf(why, "%s%s",
				fitness_row((enum condition)__builtin_ctzll(left))->code,
				(left & (left - 1)) != 0 ? ", " : ")");
	}
}

bool admin_has_successor(const struct model *model, const struct replica_view *view,
	struct admin_work work, struct strbuf *why)
{
	for (unsigned i = 0; i < view->member_count; i++)
		if (admin_can_take_over(model, &view->member[i], work))
			return true;
	if (why->bytes > 0)
		return false;
	for (unsigned i = 0; i < view->member_count; i++) {
		const Pxe__Member *member = model_member(model, view->member[i].id);

		if (member == NULL || member->id == work.from)
			continue;
		strbuf_item(why, ", ", "%s ", member->name);
		describe(model, &view->member[i], work, why);
	}
	if (why->bytes == 0)
		strbuf_add(why, "there is no other node");
	return false;
}

/* ---- all work of one node */

static struct admin_work work_of(const struct model *model, const struct replica_member_view *seen,
	const Pxe__Subnet *subnet, const Pxe__Place *place)
{
	struct admin_work work = {.from = seen->id, .subnet = subnet, .place = place};

	work.rank = replica_fitness_on(seen, interface_of(model, work)).rank;
	return work;
}

void admin_successor_fill(const struct model *model, const struct replica_view *view,
	const struct replica_member_view *seen, struct strbuf why, Pxe__NodeStatus *node)
{
	const struct model_interfaces additional = model_interfaces(model);

	(void)admin_has_successor(model, view, work_of(model, seen, NULL, NULL), &why);
	for (size_t i = 0; seen->live && i < additional.count; i++) {
		const Pxe__Subnet *subnet = model_subnet_on(model, additional.name[i], false);

		subnet = subnet != NULL ? subnet : model_subnet_on(model, additional.name[i], true);
		if (replica_status_on(seen, subnet->interface)->serving &&
			!admin_has_successor(model, view, work_of(model, seen, subnet, NULL), &why))
			node->sole_subnet = subnet->name;
	}
	for (size_t i = 0; i < node->n_held_ip; i++) {
		const Pxe__Place *place =
			model_place(model, node->held_ip[i].data, node->held_ip[i].len);

		if (!admin_has_successor(model, view, work_of(model, seen, NULL, place), &why))
			node->sole_ip = place->ip;
	}
	node->no_successor = why.text;
}
