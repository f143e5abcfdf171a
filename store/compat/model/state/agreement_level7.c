#include "store/compat/model/state/agreement_level7.h"

#include "store/model/state/internal.h"

uint64_t agreement_level7_partner(const struct agreement *agreement, uint64_t id)
{
	if (agreement_paired_ms(agreement, id) == 0)
		return 0;
	for (unsigned i = 0; i < agreement->count; i++)
		if (agreement->member[i].id != id && agreement->member[i].until_ms == 0)
			return agreement->member[i].id;
	return 0;
}

bool agreement_level7_is_frozen(const struct agreement *agreement, uint64_t now_ms)
{
	for (unsigned i = 0; i < agreement->count; i++)
		if (agreement->member[i].until_ms > now_ms)
			return true;
	return false;
}

void agreement_level7_step(struct agreement *agreement, const Pxe__Agree *agree, uint64_t now_ms)
{
	const uint64_t *pair = agree->pair;
	const size_t pair_count = agree->n_pair;
	unsigned kept = 0;
	if (agree->agreed_ms == agreement->proposed_ms &&
		!agreement_level7_is_frozen(agreement, now_ms))
		agreement->agreed_ms = agree->agreed_ms;
	if (agree->proposes)
		agreement->proposed_ms = now_ms;
	for (unsigned i = 0; i < agreement->count; i++) {
		struct agreement_member member = agreement->member[i];
		const bool stays =
			pair_count == 2 && (member.id == pair[0] || member.id == pair[1]);
		if (!stays && member.until_ms == 0)
			member.until_ms = now_ms;
		if (member.until_ms == 0 || member.until_ms >= agreement->agreed_ms)
			agreement->member[kept++] = member;
	}
	agreement->count = kept;
	if (kept == 0)
		agreement->agreed_ms = agreement->proposed_ms = pair_count > 0 ? now_ms : 0;
	for (size_t i = 0; i < pair_count; i++)
		agreement_add(agreement, pair[i], now_ms);
}

uint64_t agreement_level7_due_ms(const struct model *model)
{
	const struct agreement *agreement = &model->agreement;
	const struct lease_record *first = lease_table_first(&model->leases);
	uint64_t due_ms = UINT64_MAX;
	/* Otherwise the sweep comes first. */
	if (agreement->count > 0 && first != NULL && first->free_at_ms > agreement->agreed_ms)
		due_ms = first->free_at_ms;
	for (unsigned i = 0; i < agreement->count; i++)
		if (agreement->member[i].until_ms != 0)
			due_ms = internal_min(due_ms, agreement->member[i].until_ms + 1);
	return due_ms;
}
