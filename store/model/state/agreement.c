#include "store/model/state/agreement.h"

#include "proto/base/array_value.h"
#include "proto/base/mem.h"
#include "store/model/state/internal.h"

uint64_t agreement_paired_ms(const struct agreement *agreement, uint64_t id)
{
	const struct agreement_member *member = agreement_find(agreement, id);
	return member != NULL && member->until_ms == 0 ? member->since_ms : 0;
}

bool agreement_has_absent(const struct agreement *agreement)
{
	return agreement_blocker(agreement, 0) != NULL;
}

bool agreement_member_shares(const struct agreement_member *member, uint64_t tenure_ms)
{
	return tenure_ms != AGREEMENT_BY_CLOCK &&
	       (member->absent_ms == 0 || tenure_ms <= member->absent_ms);
}

bool agreement_is_shared(const struct agreement *agreement, uint64_t tenure_ms)
{
	for (unsigned i = 0; i < agreement->count; i++)
		if (agreement_member_shares(&agreement->member[i], tenure_ms))
			return true;
	return false;
}

const struct agreement_member *agreement_blocker(
	const struct agreement *agreement, uint64_t tenure_ms)
{
	for (unsigned i = 0; i < agreement->count; i++)
		if (agreement->member[i].absent_ms != 0 &&
			agreement_member_shares(&agreement->member[i], tenure_ms))
			return &agreement->member[i];
	return NULL;
}

const struct agreement_member *agreement_find(const struct agreement *agreement, uint64_t id)
{
	return ARRAY_FIND_BY(agreement->member, agreement->count, id, id);
}

void agreement_add(struct agreement *agreement, uint64_t id, uint64_t now_ms)
{
	struct agreement_member *member =
		ARRAY_FIND_BY(agreement->member, agreement->count, id, id);
	if (member != NULL)
		member->until_ms = member->absent_ms = 0;
	else if (agreement->count < AGREEMENT_MEMBERS_MAX)
		agreement->member[agreement->count++] =
			(struct agreement_member){.id = id, .since_ms = now_ms};
}

void agreement_on_off(struct agreement *agreement, uint64_t id, uint64_t off_at_ms)
{
	struct agreement_member *member =
		ARRAY_FIND_BY(agreement->member, agreement->count, id, id);
	if (member != NULL)
		member->until_ms = off_at_ms;
}

void agreement_on_journal_lost(struct agreement *agreement, uint64_t id, uint64_t off_at_ms)
{
	if (agreement_find(agreement, id) == NULL)
		return;
	agreement_add(agreement, 0, off_at_ms);
	agreement_on_off(agreement, 0, off_at_ms);
}

void agreement_store(const struct agreement *agreement, Pxe__Clock *clock)
{
	if (agreement->count == 0)
		return;
	clock->agreed_ms = agreement->agreed_ms;
	clock->proposed_ms = agreement->proposed_ms;
	clock->paired = mem_calloc(agreement->count, sizeof(Pxe__PairedMember *));
	for (unsigned i = 0; i < agreement->count; i++) {
		Pxe__PairedMember *member = mem_alloc(sizeof *member);
		pxe__paired_member__init(member);
		member->id = agreement->member[i].id;
		member->since_ms = agreement->member[i].since_ms;
		member->until_ms = agreement->member[i].until_ms;
		member->absent_ms = agreement->member[i].absent_ms;
		clock->paired[clock->n_paired++] = member;
	}
}

void agreement_load(struct agreement *ret_agreement, const Pxe__Clock *clock)
{
	*ret_agreement = (struct agreement){
		.agreed_ms = clock->agreed_ms, .proposed_ms = clock->proposed_ms};
	for (size_t i = 0; i < clock->n_paired && i < AGREEMENT_MEMBERS_MAX; i++) {
		const Pxe__PairedMember *member = clock->paired[i];
		ret_agreement->member[ret_agreement->count++] = (struct agreement_member){
			member->id, member->since_ms, member->until_ms, member->absent_ms};
	}
}

const struct agreement *model_agreement(const struct model *model)
{
	return &model->agreement;
}
