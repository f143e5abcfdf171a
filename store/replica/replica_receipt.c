/* store/replica/replica_receipt.c: issuing, storing and returning receipts (store/transport/receipt.h).
 *
 * A receipt that this node made, and that its disk does not explain, proves a rollback. The node then owes
 * the missing entries (replica_rollback.c). If the holder joined after the snapshot, it introduces itself
 * and the other members as a guest, and the node connects to them in the receipt's epoch.
 *
 * A node that was rolled back to a time when it was the only voter can commit entries by itself. Those may
 * have the same indexes and terms as the cluster's, so Raft would not notice that the logs have forked.
 * Such a node therefore waits for a second before it leads. If the receipt arrives later, it is fenced.
 */
#include "store/replica/replica_impl.h"

#include "store/model/lookup/lookup_request.h"

#include <stdio.h>
#include <string.h>

#define RECEIPT_KEEP_MS 10000 /* a receipt is written this often, and when its issuer goes down */
/* A peer needs up to 600 ms to connect, and 100 ms more to introduce itself. */
#define RECEIPT_WAIT_MS 1000

static bool receipt_is_sole_voter(const struct replica *r)
{
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, NULL);
	return raft_conf_is_voter(conf, r->config.self) && raft_conf_majority(conf) == 1;
}

static void receipt_note_sole(struct replica *r, uint64_t incarnation)
{
	if (incarnation <= r->receipts.sole_incarnation)
		return;
	r->receipts.sole_incarnation = incarnation;
	replica_disk_put_u64(r->kv, "sole", incarnation);
	r->tickets.queued = true;
}

uint64_t replica_receipt_first_guest(const struct replica *r)
{
	uint64_t last = r->config.self;
	if (model_settings(r->model) != NULL)
		return model_settings(r->model)->next_member_id;
	for (unsigned i = 0; i < r->seed_count; i++)
		last = r->seed[i]->id > last ? r->seed[i]->id : last;
	return last + 1;
}

/* ---- the receipts of other members */

static const char *receipt_name(uint64_t id, char name[32])
{
	snprintf(name, 32, "receipt%llu", (unsigned long long)id);
	return name;
}

void replica_receipt_recall(struct replica *r, struct replica_member *member)
{
	struct replica_held_receipt *held = &member->receipt;
	char name[32];
	size_t count;
	held->exists = kv_meta_get(r->kv, receipt_name(member->id, name), (uint8_t *)&held->newest,
			       sizeof held->newest, &count) == 0 &&
		       count == sizeof held->newest;
}

void replica_receipt_hold(struct replica_member *member, const Pxe__Envelope *envelope)
{
	struct replica_held_receipt *held = &member->receipt;
	const struct receipt *receipt =
		receipt_from_bytes(envelope->receipt.data, envelope->receipt.len);
	if (receipt == NULL || memcmp(receipt, &held->newest, sizeof *receipt) == 0)
		return;
	if (held->exists && receipt_read(receipt).applied < receipt_read(&held->newest).applied)
		return;
	held->newest = *receipt;
	held->exists = held->is_unsaved = true;
}

static void receipt_save(struct replica *r, struct replica_member *member)
{
	struct replica_held_receipt *held = &member->receipt;
	char name[32];
	kv_meta_put(r->kv, receipt_name(member->id, name), (const uint8_t *)&held->newest,
		sizeof held->newest);
	r->tickets.queued = true;
	held->is_unsaved = false;
	held->save_due_ms = r->now_ms + RECEIPT_KEEP_MS;
}

static void receipt_introduce(struct replica *r, const struct replica_member *to)
{
	const Pxe__Member *record[MODEL_MEMBERS_MAX];
	Pxe__Member brief[MODEL_MEMBERS_MAX], *list[MODEL_MEMBERS_MAX];
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	Pxe__Roster roster = PXE__ROSTER__INIT;
	const size_t known = model_members(r->model, record, MODEL_MEMBERS_MAX);
	roster.applied = r->applied.index;
	roster.member = list;
	roster.n_member = known > 0 ? known : r->seed_count;
	for (size_t i = 0; i < roster.n_member; i++) {
		const Pxe__Member *member = known > 0 ? record[i] : r->seed[i];
		list[i] = &brief[i];
		pxe__member__init(list[i]);
		brief[i].id = member->id;
		brief[i].peer_address = member->peer_address;
		brief[i].public_key = member->public_key;
	}
	envelope.body_case = PXE__ENVELOPE__BODY_INTRODUCTION;
	envelope.introduction = &roster;
	envelope.returned_receipt = replica_held_receipt(to);
	transport_introduce(r->transport, to->id, &envelope);
}

/* ---- this node's receipts */

ProtobufCBinaryData replica_receipt_issue(struct replica *r, uint64_t holder)
{
	if (r->config.secret_key == NULL || r->sunk.torn || model_member(r->model, holder) == NULL)
		return (ProtobufCBinaryData){0};
	struct receipt *issued = &replica_find_member(r, holder)->issued;
	const struct receipt_facts before = receipt_read(issued);
	const struct receipt_facts facts = {.epoch = model_epoch(r->model),
		.applied = r->applied.index,
		.incarnation = r->proposals.incarnation,
		.sole_incarnation = r->receipts.sole_incarnation};
	if (memcmp(&before, &facts, sizeof facts) != 0)
		*issued = receipt_make(&r->receipts.issuer, holder, &facts);
	return (ProtobufCBinaryData){sizeof *issued, (uint8_t *)issued};
}

/* Has this node committed entries of its own since it was rolled back? */
static bool receipt_shows_fork(const struct replica *r, const struct receipt_facts *facts)
{
	/* It has reached the receipt's index, but does not know the holder or the epoch. */
	if (r->applied.index >= facts->applied)
		return true;
	return facts->applied > r->raft.stored && receipt_is_sole_voter(r) &&
	       (r->raft.role == RAFT_LEADER ||
		       r->receipts.sole_incarnation > facts->sole_incarnation);
}

/* After a snapshot with memory, or with a clock that went back, the cluster would take this process's
 * commands for repetitions, and the process would take the results of old commands for theirs. */
static void receipt_renew_incarnation(struct replica *r, uint64_t used)
{
	if (used < r->proposals.incarnation)
		return;
	replica_pending_renew(r, used + 1);
	replica_disk_put_u64(r->kv, "incarnation", r->proposals.incarnation);
	r->proposals.incarnation_ticket = replica_disk_submit(r, true);
}

void replica_receipt_on_returned(struct replica *r, uint64_t from, const Pxe__Envelope *envelope)
{
	const struct receipt *receipt =
		receipt_from_bytes(envelope->returned_receipt.data, envelope->returned_receipt.len);
	if (receipt == NULL || r->config.secret_key == NULL || r->raft.installing)
		return;
	const struct receipt_facts facts = receipt_read(receipt);
	if (facts.epoch < replica_epoch(r))
		return; /* a recovery has made this node's state the right one since */
	const bool is_news = facts.applied > r->applied.index || facts.epoch > replica_epoch(r) ||
			     from >= replica_receipt_first_guest(r);
	if (!is_news || !receipt_is_genuine(&r->receipts.issuer, from, receipt))
		return;
	if (receipt_shows_fork(r, &facts)) {
		replica_rollback_on_fork(r);
	} else if (facts.applied > r->raft.stored && !r->sunk.torn) {
		receipt_note_sole(r, facts.sole_incarnation);
		receipt_renew_incarnation(r, facts.incarnation);
		replica_rollback_on_had(r, facts.applied);
	}
	if (envelope->body_case == PXE__ENVELOPE__BODY_INTRODUCTION) {
		r->receipts.epoch = facts.epoch;
		replica_roster_adopt(r, envelope->introduction, facts.applied);
	}
}

/* ---- the wait after a start */

void replica_receipt_boot(struct replica *r, bool is_restart)
{
	if (r->config.secret_key == NULL)
		return;
	r->receipts.issuer = receipt_issuer_of(r->config.secret_key, r->config.self);
	r->receipts.sole_incarnation = replica_disk_get_u64(r->kv, "sole");
	r->receipts.is_awaited = r->seen.starting = is_restart;
}

bool replica_receipt_delays_election(struct replica *r)
{
	struct replica_receipts *receipts = &r->receipts;
	if (!receipts->is_awaited)
		return false;
	/* No handshake completes before the event loop runs, so the wait begins at its first tick. */
	if (receipts->await_until_ms == 0)
		receipts->await_until_ms = r->now_ms + RECEIPT_WAIT_MS;
	if (receipt_is_sole_voter(r) && !raft_is_owing(&r->raft)) {
		/* Its wait and its election are part of its start, and not an outage. */
		r->no_quorum_since_ms = r->now_ms;
		receipts->is_awaited =
			!replica_leads(r) && r->now_ms < receipts->await_until_ms + RECEIPT_WAIT_MS;
		return r->now_ms < receipts->await_until_ms;
	}
	receipts->is_awaited = r->now_ms < receipts->await_until_ms;
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->member[i].has_status)
			receipts->is_awaited = false;
	return false;
}

void replica_receipt_tick(struct replica *r)
{
	if (r->raft.role == RAFT_LEADER && receipt_is_sole_voter(r))
		receipt_note_sole(r, r->proposals.incarnation);
	if (r->now_ms < r->receipts.due_ms || r->transport == NULL)
		return;
	r->receipts.due_ms = r->now_ms + REPLICA_STATUS_MS;
	/* A clone may have committed commands under a later incarnation before it was fenced. */
	if (r->status.fenced_copy_mac != 0 && !r->status.is_fenced_copy &&
		model_incarnation(r->model, r->config.self) > r->proposals.incarnation)
		receipt_renew_incarnation(r, model_incarnation(r->model, r->config.self));
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		struct replica_member *member = &r->member[i];
		const struct replica_held_receipt *held = &member->receipt;
		if (held->is_unsaved && (!member->live || r->now_ms >= held->save_due_ms))
			receipt_save(r, member);
		if (held->exists && !member->live && !replica_is_mute(r))
			receipt_introduce(r, member);
	}
}
