#include "store/model/lookup/lookup_agreement.h"

#include "proto/base/array_value.h"
#include "store/model/state/internal.h"

static bool is_off(const struct model *model, uint64_t id)
{
	const Pxe__Member *member = model_member(model, id);
	return member == NULL || member->forced;
}

static bool is_present(const struct model *model, const Pxe__Agree *agree, uint64_t id)
{
	return ARRAY_HAS(agree->present, agree->n_present, id) && !is_off(model, id);
}

struct agreement model_agreement_after(
	const struct model *model, const Pxe__Agree *agree, uint64_t now_ms)
{
	struct agreement next = {.count = 0};
	for (unsigned i = 0; i < model->agreement.count; i++) {
		struct agreement_member member = model->agreement.member[i];
		const bool confirms = is_present(model, agree, member.id);
		if (is_off(model, member.id) ? member.until_ms <= now_ms
					     : confirms && member.until_ms != 0 &&
						       member.until_ms < agree->agreed_ms)
			continue;
		if (member.until_ms == 0 &&
			!ARRAY_HAS(agree->retaining, agree->n_retaining, member.id))
			member.until_ms = now_ms;
		if (confirms)
			member.absent_ms = 0;
		else if (member.absent_ms == 0)
			member.absent_ms = now_ms;
		next.member[next.count++] = member;
	}
	for (size_t i = 0; i < agree->n_retaining; i++)
		if (is_present(model, agree, agree->retaining[i]))
			agreement_add(&next, agree->retaining[i], now_ms);
	return next;
}

uint64_t model_partner(const struct model *model, uint64_t id)
{
	const Pxe__Member *member;
	uint64_t partner = 0;
	unsigned voters = 0;
	for (size_t i = 0; (member = internal_at(model, RECORD_MEMBER, i)) != NULL; i++) {
		if (member->standby || member->forced)
			continue;
		voters++;
		partner = member->id != id ? member->id : partner;
	}
	member = model_member(model, id);
	return voters == 2 && agreement_paired_ms(&model->agreement, id) != 0 && member != NULL &&
			       !member->standby
		       ? partner
		       : 0;
}
