#include "store/model/state/agreement.h"

#include "proto/base/mem.h"
#include "store/model/state/internal.h"

/* Returns `count` if the member is not listed. */
static unsigned index_of(const struct agreement *agreement, uint64_t id)
{
	unsigned at = 0;
	while (at < agreement->count && agreement->member[at].id != id)
		at++;
	return at;
}

uint64_t agreement_paired_ms(const struct agreement *agreement, uint64_t id)
{
	const unsigned at = index_of(agreement, id);
	return at < agreement->count && agreement->member[at].until_ms == 0
		       ? agreement->member[at].since_ms
		       : 0;
}

uint64_t agreement_partner(const struct agreement *agreement, uint64_t id)
{
	if (agreement_paired_ms(agreement, id) == 0)
		return 0;
	for (unsigned i = 0; i < agreement->count; i++)
		if (agreement->member[i].id != id && agreement->member[i].until_ms == 0)
			return agreement->member[i].id;
	return 0;
}

bool agreement_is_frozen(const struct agreement *agreement, uint64_t now_ms)
{
	for (unsigned i = 0; i < agreement->count; i++)
		if (agreement->member[i].until_ms > now_ms)
			return true;
	return false;
}

/* A stamp that was agreed without this member is older than since_ms, even if it is applied later. The
 * member therefore extends no lease that ended before since_ms. A member that is still listed has been
 * waited for throughout, and keeps its since_ms. */
static void add_paired(struct agreement *agreement, uint64_t id, uint64_t now_ms)
{
	const unsigned at = index_of(agreement, id);
	if (at < agreement->count)
		agreement->member[at].until_ms = 0;
	else if (at < AGREEMENT_MEMBERS_MAX)
		agreement->member[agreement->count++] =
			(struct agreement_member){.id = id, .since_ms = now_ms};
}

void agreement_step(struct agreement *agreement, const Pxe__Agree *agree, uint64_t now_ms)
{
	const uint64_t *pair = agree->pair;
	const size_t pair_count = agree->n_pair;
	unsigned kept = 0;
	if (agree->agreed_ms == agreement->proposed_ms && !agreement_is_frozen(agreement, now_ms))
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
		add_paired(agreement, pair[i], now_ms);
}

void agreement_on_off(struct agreement *agreement, uint64_t id, uint64_t off_at_ms)
{
	const unsigned at = index_of(agreement, id);
	if (at < agreement->count)
		agreement->member[at].until_ms = off_at_ms;
}

void agreement_on_journal_lost(struct agreement *agreement, uint64_t id, uint64_t off_at_ms)
{
	if (index_of(agreement, id) == agreement->count)
		return;
	add_paired(agreement, 0, off_at_ms);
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
		clock->paired[clock->n_paired++] = member;
	}
}

void agreement_load(struct agreement *ret_agreement, const Pxe__Clock *clock)
{
	*ret_agreement = (struct agreement){
		.agreed_ms = clock->agreed_ms, .proposed_ms = clock->proposed_ms};
	for (size_t i = 0; i < clock->n_paired && i < AGREEMENT_MEMBERS_MAX; i++) {
		const Pxe__PairedMember *member = clock->paired[i];
		ret_agreement->member[ret_agreement->count++] =
			(struct agreement_member){member->id, member->since_ms, member->until_ms};
	}
}

const struct agreement *model_agreement(const struct model *model)
{
	return &model->agreement;
}

uint64_t model_agreement_due_ms(const struct model *model)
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
