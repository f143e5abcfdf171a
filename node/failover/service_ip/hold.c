#include "node/failover/service_ip/hold.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define HOLD_KERNEL_MS   (1000u * HOLD_LIFETIME_S + HOLD_LATE_MS)
#define HOLD_ARP_LATE_MS (HOLD_WAIT_MS - HOLD_RENEW_MS - 2 * HOLD_CLOCK_MS)

static const unsigned announce_ms[HOLD_ANNOUNCES] = {0, HOLD_PACE_MS, 1000, 2000};

struct effects {
	struct hold_effect *list;
	size_t count, arp_count;
};

static void tell(
	struct effects *effects, enum hold_op op, const struct hold_slot *slot, unsigned number)
{
	assert(effects->count < HOLD_EFFECTS_MAX);
	struct hold_effect *effect = &effects->list[effects->count++];
	*effect = (struct hold_effect){.op = op,
		.slot = number,
		.ip_bytes = slot->ip_bytes,
		.serial = slot->serial,
		.claim = {.rank = slot->rank, .holding = slot->state == HOLD_HELD}};
	memcpy(effect->ip, slot->ip, sizeof effect->ip);
}

static void send_probe(struct effects *effects, struct hold_slot *slot, unsigned number,
	bool is_claim_only, uint64_t now_ms)
{
	tell(effects, HOLD_PROBE, slot, number);
	effects->list[effects->count - 1].is_claim_only = is_claim_only;
	if (is_claim_only)
		return;
	slot->arp_ms = now_ms;
	effects->arp_count++;
}

static bool is_address(const struct hold_slot *slot, const uint8_t *ip, size_t ip_bytes)
{
	return slot->ip_bytes != 0 && slot->ip_bytes == ip_bytes &&
	       memcmp(slot->ip, ip, ip_bytes) == 0;
}

static void set_address(struct hold_slot *slot, const uint8_t *ip, size_t ip_bytes)
{
	*slot = (struct hold_slot){.ip_bytes = (uint8_t)ip_bytes};
	memcpy(slot->ip, ip, ip_bytes);
}

void hold_on_found(struct hold *hold, unsigned slot, const uint8_t *ip, size_t ip_bytes)
{
	assert(slot < HOLD_SLOTS_MAX && (ip_bytes == 4 || ip_bytes == 16));
	set_address(&hold->slot[slot], ip, ip_bytes);
	hold->slot[slot].there = true;
}

/* ---- ranks */

static bool is_fresh(const struct hold_input *input)
{
	return input->fresh_age_ms <= HOLD_FRESH_MS;
}

static uint32_t rank_of(const struct hold_input *input, const struct hold_place *place)
{
	if (place->mine && is_fresh(input))
		return HOLD_RANK_ENTITLED;
	return (place->mine ? HOLD_RANK_PLACED : HOLD_RANK_OTHER) +
	       (uint32_t)(input->self % HOLD_RANK_PLACED);
}

static bool is_entitled(const struct hold_slot *slot)
{
	return slot->rank == HOLD_RANK_ENTITLED;
}

static void defer(struct hold_slot *slot, uint64_t until_ms)
{
	slot->defer_until_ms = MAX(slot->defer_until_ms, until_ms);
}

/* ---- the states */

/* The only one that changes a slot's state: along the edges that hold.h draws. */
static void move_to(struct hold_slot *slot, enum hold_state state)
{
	static const unsigned edges[] = {
		[HOLD_ABSENT] = 1u << HOLD_ABSENT | 1u << HOLD_WAITING | 1u << HOLD_PROBING,
		[HOLD_WAITING] = 1u << HOLD_ABSENT | 1u << HOLD_PROBING,
		[HOLD_PROBING] = 1u << HOLD_ABSENT | 1u << HOLD_PROBING | 1u << HOLD_HELD,
		[HOLD_HELD] = 1u << HOLD_ABSENT | 1u << HOLD_PROBING | 1u << HOLD_HELD,
	};
	assert((edges[slot->state] & 1u << state) != 0);
	slot->state = state;
}

/* Not ours to hold. true: the interface is rid of it. */
static bool leave(struct hold_slot *slot, unsigned number, struct effects *effects)
{
	move_to(slot, HOLD_ABSENT);
	slot->conflict = false;
	if (!slot->there)
		return true;
	tell(effects, HOLD_REMOVE, slot, number);
	return false;
}

static void probe_from(struct hold_slot *slot, uint64_t at_ms)
{
	move_to(slot, HOLD_PROBING);
	slot->probes = 0;
	slot->answered = slot->answered_member = slot->overruled = false;
	slot->due_ms = at_ms;
}

/* A placement that was taken before needs no wait: its previous holders are gone. */
static void begin(struct hold_slot *slot, const struct hold_place *place, uint64_t now_ms)
{
	slot->serial = place->serial;
	slot->since_ms = now_ms;
	slot->unconfirmed = slot->rounds = 0;
	if (place->taken)
		probe_from(slot, now_ms);
	else
		move_to(slot, HOLD_WAITING);
}

static void wait_step(struct hold_slot *slot, const struct hold_place *place, uint64_t now_ms)
{
	if (place->clear || now_ms - slot->since_ms >= HOLD_WAIT_MS)
		probe_from(slot, now_ms);
}

/* Until then the kernel certainly has the address, and answers other nodes' probes. The lifetime
 * counts from before the call, because the process may have been stopped before it saw the result. */
static uint64_t defended_until_ms(const struct hold_slot *slot)
{
	return slot->granted_ms + HOLD_KERNEL_MS - HOLD_LATE_MS - HOLD_CLOCK_MS;
}

/* An ADD relies on fresh state, on the previous ADD, or on the probes just before it. */
static void add(struct hold_slot *slot, unsigned number, const struct hold_input *input,
	struct effects *effects)
{
	if (is_entitled(slot))
		slot->add_by_ms = input->now_ms + HOLD_FRESH_MS - input->fresh_age_ms;
	else if (slot->state == HOLD_HELD)
		slot->add_by_ms = defended_until_ms(slot);
	else
		slot->add_by_ms = input->now_ms + HOLD_PROBE_MS;
	slot->requested_ms = input->now_ms;
	slot->due_ms = input->now_ms + HOLD_RENEW_MS;
	tell(effects, HOLD_ADD, slot, number);
}

static void tell_conflict(struct hold_slot *slot, unsigned number, struct effects *effects)
{
	if (!slot->conflict)
		tell(effects, HOLD_CONFLICT, slot, number);
	slot->conflict = true;
}

/* Somebody has it. A member lets go of it soon; a stranger is for the operator. */
static void probe_again(
	struct hold_slot *slot, unsigned number, uint64_t now_ms, struct effects *effects)
{
	if (!is_entitled(slot)) { /* it may not know the other nodes' MAC addresses: no alarm */
		defer(slot, now_ms + HOLD_WATCH_MS);
		probe_from(slot, now_ms);
		return;
	}
	if (slot->answered_member) {
		probe_from(slot, now_ms + (slot->rounds <= 1 ? HOLD_PROBE_MS : HOLD_RETRY_MS));
		return;
	}
	tell_conflict(slot, number, effects);
	probe_from(slot, now_ms + HOLD_PROBE_AGAIN_MS);
}

static bool may_probe(const struct hold_slot *slot, const struct hold_place *place,
	const struct hold_input *input)
{
	if (!is_entitled(slot))
		return input->silent_ms < HOLD_BEHIND_MS && input->now_ms >= slot->defer_until_ms;
	return input->silent_ms != UINT64_MAX &&
	       (!place->stood_in || input->now_ms - slot->entitled_ms >= HOLD_WAIT_MS);
}

static void probe_step(struct hold_slot *slot, unsigned number, const struct hold_input *input,
	struct effects *effects)
{
	if (slot->answered) {
		/* The holder's claim may have arrived before this step, with the reply. */
		if (slot->answered_member && slot->probes > 0 && slot->rival_ms < slot->probed_ms)
			slot->unconfirmed++;
		probe_again(slot, number, input->now_ms, effects);
		return;
	}
	if (input->now_ms < slot->due_ms || !may_probe(slot, &input->place[number], input))
		return;
	if (input->now_ms - slot->probed_ms >= (is_entitled(slot) ? HOLD_BEHIND_MS : HOLD_RENEW_MS))
		slot->probes = 0; /* too old to show that the address is free */
	if (slot->probes < HOLD_PROBES) {
		slot->rounds += slot->probes++ == 0;
		slot->probed_ms = input->now_ms;
		slot->due_ms = input->now_ms + HOLD_PROBE_MS;
		/* The first probe uses ARP, and so does the last for two addresses at a time. */
		bool uses_arp = slot->probes == 1 ||
				(slot->probes == HOLD_PROBES && effects->arp_count < 2);
		send_probe(effects, slot, number, !uses_arp, input->now_ms);
	} else {
		add(slot, number, input, effects);
	}
}

/* A holder's probes use ARP once a second. All addresses are renewed together, so only two do so in
 * one step, unless a node has asked or a pair's other node could soon consider it free. */
static bool is_arp_due(const struct hold_slot *slot, uint64_t now_ms, const struct effects *effects)
{
	bool can_wait = effects->arp_count >= 2 && !slot->challenged && !slot->queried;
	return now_ms - slot->arp_ms >= (can_wait ? HOLD_ARP_LATE_MS : 1000);
}

/* What the kernel may have dropped already does not wait for the next renewal. */
static void keep(struct hold_slot *slot, unsigned number, const struct hold_input *input,
	bool renew, struct effects *effects)
{
	if (renew || !slot->there || input->now_ms >= slot->kernel_until_ms)
		add(slot, number, input, effects);
	if (slot->challenged || slot->queried || (renew && !is_entitled(slot)))
		send_probe(effects, slot, number, !is_arp_due(slot, input->now_ms, effects),
			input->now_ms);
	if (slot->challenged) { /* the other holder's clients must update their ARP caches */
		slot->added_ms = input->now_ms;
		slot->announces = 0;
	}
	slot->challenged = slot->queried = false;
}

static bool is_time_to_announce(
	const struct hold *hold, const struct hold_slot *slot, uint64_t now_ms)
{
	if (now_ms < hold->announce_ms)
		return slot->announces == 0 && now_ms - slot->announced_ms >= 1000;
	if (slot->announces < HOLD_ANNOUNCES)
		return now_ms - slot->added_ms >= announce_ms[slot->announces];
	return slot->overruled && slot->announces < HOLD_ANNOUNCES + HOLD_INSISTS &&
	       now_ms - slot->announced_ms >= 1000;
}

static void held_step(struct hold *hold, unsigned number, const struct hold_place *place,
	const struct hold_input *input, struct effects *effects)
{
	struct hold_slot *slot = &hold->slot[number];
	uint64_t now_ms = input->now_ms;
	if (slot->answered && !slot->answered_member && is_entitled(slot)) {
		tell_conflict(slot, number, effects);
		slot->conflict_ms = now_ms;
	} else if (slot->conflict && now_ms - slot->conflict_ms >= HOLD_CALM_MS) {
		slot->conflict = false; /* the next one is told again */
	}
	slot->answered = slot->answered_member = false;
	if (!slot->there)
		return; /* hold_on_done() begins to announce it anew */
	if (is_time_to_announce(hold, slot, now_ms)) {
		hold->announce_ms =
			MIN(MAX(hold->announce_ms, now_ms) + HOLD_PACE_MS, now_ms + 1000);
		slot->announced_ms = now_ms;
		tell(effects, HOLD_ANNOUNCE, slot, number);
		effects->list[effects->count - 1].is_reply = slot->announces++ % 2 == 1;
	}
	if (place->mine && !place->taken && now_ms - slot->told_ms >= HOLD_TOLD_MS) {
		slot->told_ms = now_ms;
		tell(effects, HOLD_TAKEN, slot, number);
	}
}

/* ---- one step */

/* A holder that is not entitled loses the address to a better claim, and when it failed to renew
 * it in time: another node may have taken it meanwhile. A sole voter is entitled as soon as it
 * resumes from a pause, so it probes again if the others had time to become isolated. */
static bool has_lost(const struct hold_slot *slot, uint64_t now_ms)
{
	if (slot->state != HOLD_HELD)
		return false;
	if (is_entitled(slot))
		return now_ms >= slot->kernel_until_ms - HOLD_KERNEL_MS + HOLD_BEHIND_MS;
	return slot->outranked || !slot->there || now_ms >= defended_until_ms(slot);
}

/* false: the slot is ABSENT now. */
static bool stay(const struct hold *hold, struct hold_slot *slot, unsigned number,
	const struct hold_input *input, struct effects *effects)
{
	const struct hold_place *place = &input->place[number];
	bool stood_in = slot->state == HOLD_HELD && input->now_ms < hold->handover_until_ms;
	bool stands_in = stood_in && !(is_fresh(input) && place->served);
	if (stands_in)
		slot->serial = place->serial;
	/* Placed elsewhere and back: somebody may have had it meanwhile. */
	bool is_other = slot->state != HOLD_ABSENT && slot->serial != place->serial;
	bool wants = place->mine || stands_in || hold_is_behind(hold, input->now_ms);
	bool may_hold = input->may_hold && (input->barred_slots & 1u << number) == 0 &&
			!hold_is_deaf(hold, input);
	if (wants && may_hold && !is_other && !has_lost(slot, input->now_ms))
		return true;
	if (stood_in) /* makes the remaining holder announce the address */
		tell(effects, HOLD_PROBE, slot, number);
	(void)leave(slot, number, effects);
	return false;
}

static void slot_step(struct hold *hold, unsigned number, const struct hold_input *input,
	bool renew, struct effects *effects)
{
	struct hold_slot *slot = &hold->slot[number];
	bool is_isolated = hold_is_behind(hold, input->now_ms);
	const struct hold_place *place = &input->place[number];
	uint64_t now_ms = input->now_ms;
	if (slot->ip_bytes != 0 && !is_address(slot, place->ip, place->ip_bytes)) {
		if (!leave(slot, number, effects))
			return; /* the slot's new address comes when the old one is gone */
		*slot = (struct hold_slot){0};
	}
	if (place->ip_bytes == 0)
		return;
	if (slot->ip_bytes == 0)
		set_address(slot, place->ip, place->ip_bytes);
	if (slot->rival_ms == 0) /* earlier probes went unheard */
		slot->rival_ms = now_ms;
	slot->holder_would_probe = input->is_pair && !place->served;
	slot->rank = rank_of(input, place);
	if (!is_entitled(slot) || slot->entitled_ms == 0)
		slot->entitled_ms = is_entitled(slot) ? now_ms : 0;
	if (!stay(hold, slot, number, input, effects))
		return;
	if (slot->state == HOLD_ABSENT)
		begin(slot, place, now_ms);
	if (slot->state == HOLD_WAITING && is_isolated)
		probe_from(slot, now_ms);
	if (slot->state == HOLD_WAITING)
		wait_step(slot, place, now_ms);
	if (slot->state == HOLD_PROBING && (is_entitled(slot) || is_isolated))
		probe_step(slot, number, input, effects);
	if (slot->state == HOLD_HELD) {
		keep(slot, number, input, renew, effects);
		held_step(hold, number, place, input, effects);
	}
}

/* All together, when one is due: see HOLD_LATE_MS. */
static bool is_time_to_renew(const struct hold *hold, uint64_t now_ms)
{
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++)
		if (hold->slot[i].state == HOLD_HELD && now_ms >= hold->slot[i].due_ms)
			return true;
	return false;
}

size_t hold_step(struct hold *hold, const struct hold_input *input,
	struct hold_effect ret_effects[HOLD_EFFECTS_MAX])
{
	struct effects effects = {.list = ret_effects};
	bool renew = is_time_to_renew(hold, input->now_ms);
	if (is_fresh(input))
		hold->old_since_ms = 0;
	else if (hold->old_since_ms == 0)
		hold->old_since_ms = input->now_ms;
	if (hold_is_behind(hold, input->now_ms))
		hold->handover_until_ms = input->now_ms + HOLD_HANDOVER_MS;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++)
		slot_step(hold, i, input, renew, &effects);
	return effects.count;
}

/* ---- what comes back */

static bool is_late(const struct hold_slot *slot, uint64_t now_ms)
{
	return now_ms > slot->add_by_ms + HOLD_CLOCK_MS;
}

bool hold_is_in_time(const struct hold *hold, const struct hold_effect *effect, uint64_t now_ms)
{
	assert(effect->op == HOLD_ADD && effect->slot < HOLD_SLOTS_MAX);
	const struct hold_slot *slot = &hold->slot[effect->slot];
	return is_address(slot, effect->ip, effect->ip_bytes) && !is_late(slot, now_ms);
}

/* Held, and the kernel has had it all the time. */
static bool is_kept(const struct hold_slot *slot, uint64_t now_ms)
{
	return slot->state == HOLD_HELD && slot->there && now_ms < slot->kernel_until_ms;
}

static bool on_added(struct hold_slot *slot, uint64_t now_ms)
{
	bool was_there = is_kept(slot, now_ms);
	slot->there = true;
	slot->kernel_until_ms = now_ms + HOLD_KERNEL_MS;
	slot->granted_ms = slot->requested_ms;
	if (is_late(slot, now_ms)) {
		slot->due_ms = now_ms; /* once more, by what is known then */
		return true;
	}
	slot->outranked = slot->outranked && was_there && !is_entitled(slot);
	if (!was_there) {
		slot->added_ms = now_ms;
		slot->announced_ms = slot->announces = 0;
		slot->conflict = false;
		slot->told_ms = slot->state == HOLD_HELD ? slot->told_ms : now_ms - HOLD_TOLD_MS;
	}
	move_to(slot, HOLD_HELD);
	return false;
}

/* The kernel may have done it all the same: its answer may be what is missing. */
static bool on_refused(struct hold_slot *slot, uint64_t now_ms)
{
	if (is_kept(slot, now_ms) && !is_late(slot, now_ms))
		return false;
	slot->there = true;
	move_to(slot, HOLD_PROBING); /* at its end: due_ms is when it is added again */
	return true;
}

bool hold_on_done(struct hold *hold, const struct hold_effect *effect, int status, uint64_t now_ms)
{
	struct hold_slot *slot = &hold->slot[effect->slot];
	if (!is_address(slot, effect->ip, effect->ip_bytes))
		return false;
	if (effect->op == HOLD_REMOVE) {
		if (status == 0)
			slot->there = false;
		return false;
	}
	assert(effect->op == HOLD_ADD);
	return status == 0 ? on_added(slot, now_ms) : on_refused(slot, now_ms);
}

/* Can a reply that names a node come from a node that still holds the address? */
static bool may_have_holder(const struct hold_slot *slot, uint64_t now_ms)
{
	bool has_rival = now_ms - slot->rival_ms < HOLD_WAIT_MS;
	if (is_entitled(slot))
		return has_rival;
	return slot->unconfirmed < HOLD_UNCONFIRMED && (has_rival || !slot->holder_would_probe);
}

void hold_on_arp(struct hold *hold, const uint8_t *ip, size_t ip_bytes, enum hold_sender sender,
	uint64_t now_ms)
{
	bool is_member = sender != HOLD_FROM_FOREIGN_HOST;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		struct hold_slot *slot = &hold->slot[i];
		if (!is_address(slot, ip, ip_bytes))
			continue;
		if (slot->state == HOLD_PROBING && sender == HOLD_FROM_NODE &&
			!may_have_holder(slot, now_ms)) {
			slot->overruled = true;
			continue;
		}
		/* A member that stood still may tell an old tale to the link's machines. */
		if (slot->state == HOLD_HELD && is_member && now_ms - slot->announced_ms >= 1000)
			slot->announces = MIN(slot->announces, HOLD_ANNOUNCES - 2);
		slot->answered = true;
		slot->answered_member = slot->answered_member || is_member;
	}
}

void hold_on_probe(struct hold *hold, const uint8_t *ip, size_t ip_bytes, struct hold_claim claim,
	uint64_t now_ms)
{
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++) {
		struct hold_slot *slot = &hold->slot[i];
		bool is_better = claim.rank < slot->rank;
		bool has_priority = is_better && claim.rank == HOLD_RANK_ENTITLED;
		if (!is_address(slot, ip, ip_bytes))
			continue;
		slot->rival_ms = now_ms;
		if (claim.holding || is_better)
			slot->unconfirmed = 0;
		if (has_priority)
			defer(slot, now_ms + HOLD_WAIT_MS);
		if (slot->state != HOLD_HELD && (claim.holding || is_better))
			slot->answered = slot->answered_member = true;
		else if (has_priority || (claim.holding && is_better))
			slot->outranked = true;
		else if (claim.holding && claim.rank > slot->rank)
			slot->challenged = true;
		else if (slot->state == HOLD_HELD && !claim.holding)
			slot->queried = true;
	}
}

uint32_t hold_slots(const struct hold *hold)
{
	uint32_t slots = 0;
	for (unsigned i = 0; i < HOLD_SLOTS_MAX; i++)
		if (hold->slot[i].there)
			slots |= 1u << i;
	return slots;
}

bool hold_is_deaf(const struct hold *hold, const struct hold_input *input)
{
	return hold_is_behind(hold, input->now_ms) &&
	       input->silent_ms >= input->now_ms - hold->old_since_ms;
}

bool hold_is_behind(const struct hold *hold, uint64_t now_ms)
{
	return hold->old_since_ms != 0 && now_ms - hold->old_since_ms >= HOLD_BEHIND_MS;
}
