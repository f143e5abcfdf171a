#include "node/failover/segment/segment_verdict.h"

#include <assert.h>

#define WEIGHT_AGE_MAX   ((UINT64_C(1) << 48) - 1)
#define WEIGHT_SETTLED   (UINT64_C(1) << 48)
#define WEIGHT_PER_NODE  (UINT64_C(1) << 49)
#define WEIGHT_UNDRAINED (UINT64_C(1) << 56)

_Static_assert(MODEL_SERVICE_MAX <= 32 / SEGMENT_EVIDENCE_BITS, "evidence fits its field");

/* The claim of a node or a side to one service address. */
struct claim {
	uint32_t evidence;
	uint64_t weight;
};

static uint32_t evidence_of(uint32_t all, unsigned slot)
{
	return all >> (slot * SEGMENT_EVIDENCE_BITS) & (SEGMENT_GATEWAY | SEGMENT_ON_LINK);
}

static struct claim claim_of(const struct segment_report *report, unsigned slot)
{
	return (struct claim){evidence_of(report->evidence, slot), report->weight};
}

static bool is_better(struct claim a, struct claim b)
{
	return a.evidence != b.evidence ? a.evidence > b.evidence : a.weight > b.weight;
}

static bool is_barred(const struct segment_peer *peer, unsigned slot)
{
	return (peer->report.barred_slots & 1u << slot) != 0;
}

static uint64_t weight_of(const struct segment_input *input, uint64_t link_since_ms)
{
	uint64_t weight = WEIGHT_PER_NODE + (WEIGHT_AGE_MAX - (input->self & WEIGHT_AGE_MAX));

	for (size_t i = 0; i < input->peer_count; i++)
		weight += input->peer[i].contact == SEGMENT_ANSWERS ? WEIGHT_PER_NODE : 0;
	weight += input->now_ms - link_since_ms < SEGMENT_LINK_NEW_MS ? 0 : WEIGHT_SETTLED;
	return weight + (input->is_drained ? 0 : WEIGHT_UNDRAINED);
}

/* The best claim among this node and the peers that answer it. */
static struct claim side_claim(
	const struct segment_input *input, const struct segment_report *own, unsigned slot)
{
	struct claim best = claim_of(own, slot);

	for (size_t i = 0; i < input->peer_count; i++) {
		struct claim claim = claim_of(&input->peer[i].report, slot);
		if (input->peer[i].contact == SEGMENT_ANSWERS && is_better(claim, best))
			best = claim;
	}
	return best;
}

static bool competes(const struct segment_peer *peer, unsigned slot)
{
	if (peer->contact == SEGMENT_APART)
		return (evidence_of(peer->report.evidence, slot) & SEGMENT_ON_LINK) != 0;
	return peer->contact == SEGMENT_SILENT && peer->report.unheard != 0;
}

/* The silent peer with the best claim, if that beats `side`; else NULL. */
static const struct segment_peer *find_winner(
	const struct segment_input *input, struct claim side, unsigned slot)
{
	const struct segment_peer *winner = NULL;

	for (size_t i = 0; i < input->peer_count; i++) {
		const struct segment_peer *peer = &input->peer[i];
		if (!competes(peer, slot) || is_barred(peer, slot) ||
			!is_better(claim_of(&peer->report, slot), side))
			continue;
		winner = peer;
		side = claim_of(&peer->report, slot);
	}
	return winner;
}

static bool loss_stands(const struct segment_input *input, const struct segment_loss *loss,
	struct claim side, unsigned slot)
{
	if (loss->ip != input->service_ip[slot] || side.evidence >= loss->evidence)
		return false;
	for (size_t i = 0; i < input->peer_count; i++) {
		const struct segment_peer *peer = &input->peer[i];
		if (peer->id == loss->winner)
			return peer->contact != SEGMENT_ANSWERS && !is_barred(peer, slot);
	}
	return false; /* the winner has left the cluster */
}

/* The member that this node leaves the address to; 0: none. */
static uint64_t judge_slot(const struct segment_input *input, const struct segment_report *own,
	unsigned slot, struct segment_memory *memory)
{
	struct segment_loss *loss = &memory->loss[slot];
	uint64_t *since_ms = &memory->beaten_since_ms[slot];
	struct claim side = side_claim(input, own, slot);
	const struct segment_peer *winner = find_winner(input, side, slot);

	if (winner == NULL || *since_ms == 0)
		*since_ms = winner == NULL ? 0 : input->now_ms;
	if (!loss_stands(input, loss, side, slot))
		*loss = (struct segment_loss){0};
	if (winner == NULL || (*since_ms - memory->listed_ms[slot] >= SEGMENT_BEATEN_MS &&
				      input->now_ms - *since_ms < SEGMENT_BEATEN_MS))
		return loss->winner;
	uint32_t evidence = evidence_of(winner->report.evidence, slot);

	if (evidence > side.evidence && evidence > loss->evidence)
		*loss = (struct segment_loss){winner->id, input->service_ip[slot], evidence};
	return winner->id;
}

static bool is_apart(const struct segment_input *input, uint64_t id)
{
	for (size_t i = 0; i < input->peer_count; i++)
		if (input->peer[i].id == id)
			return input->peer[i].contact == SEGMENT_APART;
	return false;
}

static uint64_t heaviest_silent(const struct segment_input *input)
{
	const struct segment_peer *found = NULL;

	for (size_t i = 0; i < input->peer_count; i++) {
		const struct segment_peer *peer = &input->peer[i];
		if (peer->contact == SEGMENT_SILENT &&
			(found == NULL || peer->report.weight > found->report.weight))
			found = peer;
	}
	return found == NULL ? 0 : found->id;
}

struct segment_report segment_verdict(
	const struct segment_input *input, struct segment_memory *memory)
{
	assert(input != NULL && input->peer_count <= MODEL_MEMBERS_MAX && memory != NULL);
	if (!input->has_link || memory->link_since_ms == 0)
		memory->link_since_ms = input->has_link ? input->now_ms : 0;
	struct segment_report report = {
		.weight = input->has_link ? weight_of(input, memory->link_since_ms) : 0,
		.evidence = input->evidence,
		.unheard = heaviest_silent(input),
		.lacks_address = input->lacks_address,
		.is_remote = input->remote_from != 0};

	for (unsigned slot = 0; slot < MODEL_SERVICE_MAX; slot++) {
		if (input->service_ip[slot] != memory->listed_ip[slot]) {
			memory->listed_ip[slot] = input->service_ip[slot];
			memory->listed_ms[slot] = input->now_ms;
			memory->beaten_since_ms[slot] = 0;
		}
		if (input->service_ip[slot] == 0) {
			memory->loss[slot] = (struct segment_loss){0};
			continue;
		}
		uint64_t winner = judge_slot(input, &report, slot, memory);
		const bool is_foreign = report.is_remote &&
					(evidence_of(input->evidence, slot) & SEGMENT_ON_LINK) == 0;
		if (winner != 0 && !is_apart(input, winner))
			report.unheard = winner;
		if (winner != 0 || is_foreign)
			report.barred_slots |= 1u << slot;
	}
	if (report.is_remote)
		report.unheard = input->remote_from;
	return report;
}
