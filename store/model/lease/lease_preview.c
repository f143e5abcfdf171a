#include "store/model/lease/lease_preview.h"

#include "store/model/lease/apply_choose.h"
#include "store/model/lookup/lookup_link.h"
#include "store/model/state_level.h"

static struct apply begin_preview(
	const struct model *model, uint64_t now_ms, struct model_result *ret_result)
{
	*ret_result = (struct model_result){.verdict = OK};
	return (struct apply){.model = (struct model *)(uintptr_t)model, /* only read */
		.result = ret_result,
		.now_ms = internal_max(now_ms, model->stamp_ms),
		.is_preview = true};
}

void model_preview_offer(const struct model *model, const Pxe__Subnet *link,
	const Pxe__ClientInfo *who, uint64_t now_ms, struct model_result *ret_result)
{
	struct apply a = begin_preview(model, now_ms, ret_result);
	Pxe__ClientInfo client = *who;
	const Pxe__Offer offer = {.who = &client,
		.subnet = link->name,
		.recalls = state_level_is(model, STATE_LEVEL_RECALL)};

	ret_result->verdict = apply_lease_offer(&a, &offer);
}

struct model_blocked model_blocked_reservation(const struct model *model, const Pxe__Subnet *link,
	const Pxe__ClientInfo *who, uint64_t now_ms)
{
	struct model_result unused;
	struct apply a = begin_preview(model, now_ms, &unused);
	struct lease_asker asker;

	if (lease_asker_init(&a, who, link->name, &asker) != OK ||
		apply_choose_reserved(&a, &asker) != 0)
		return (struct model_blocked){0};
	const ipaddr ip = model_link_reserved_ip(model, link, who);
	const struct lease_record *record = lease_table_find(&model->leases, ip);

	if (!lease_asker_is_taken(&a, &asker, record))
		return (struct model_blocked){.ip = ip};
	return (struct model_blocked){
		ip, internal_max(internal_lease_left_ms(record, a.now_ms), 1000)};
}
