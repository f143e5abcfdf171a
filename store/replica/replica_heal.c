/* store/replica/replica_heal.c: a node whose database was damaged begins again with an empty one [P12].
 *
 *   EMPTY -- a peer states what is owed --> OWING -- that is applied, and JournalLost --> SOUND
 *
 * EMPTY: the new database has only the facts of the rescue file, among them this stage. The node has
 * forgotten its entries and its votes, so it takes no part in Raft: its mere acknowledgement could let a
 * deposed leader overwrite committed entries. Its status carries a number that is new at each start. A
 * peer that is sure to have every committed entry replies with that number, its term and an index.
 *
 * OWING: the node has given that peer its vote for the term, and catches up like one whose disk was
 * rolled back (replica_rollback.c). Its journal is lost too. Until the cluster has committed that fact,
 * the node serves nothing, confirms no stamp, and claims to hold the results of installations.
 */
#include "store/replica/replica_impl.h"

#include "proto/diag/codes/cluster.h"
#include "store/model/state_level.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the rescue file */

static void rescue_put(struct kv_records *records, const char *name, ProtobufCBinaryData value)
{
	const struct kv_record record = {
		(const uint8_t *)name, value.data, strlen(name), value.len};

	if (kv_records_put(records, &record) != 0)
		abort(); /* as mem_alloc() does */
}

static void rescue_put_u64(struct kv_records *records, const char *name, uint64_t value)
{
	uint8_t bytes[8];

	little_endian_put(bytes, value, 8);
	rescue_put(records, name, (ProtobufCBinaryData){sizeof bytes, bytes});
}

static void rescue_put_member(
	struct kv_records *records, const char *list, size_t number, const Pxe__Member *member)
{
	Pxe__Member brief = PXE__MEMBER__INIT;
	char name[32];

	brief.id = member->id;
	brief.name = member->name;
	brief.role = member->role;
	brief.peer_address = member->peer_address;
	brief.public_key = member->public_key;
	const ProtobufCBinaryData packed = msg_pack(&brief.base);

	snprintf(name, sizeof name, "%s%zu", list, number);
	rescue_put(records, name, packed);
	free(packed.data);
}

/* These are the facts of a node that has just joined, and those that must outlive its state. */
static void rescue_fill(const struct replica *r, struct kv_records *records)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	const size_t count = model_members(r->model, member, MODEL_MEMBERS_MAX);

	rescue_put_u64(records, "healing", REPLICA_HEAL_EMPTY);
	rescue_put_u64(records, "journal_lost", 1);
	rescue_put_u64(records, "lost_level", model_state_level(r->model));
	rescue_put_u64(records, "self", r->config.self);
	rescue_put_u64(records, "epoch", replica_epoch(r));
	rescue_put_u64(records, "incarnation", r->proposals.incarnation);
	rescue_put_u64(records, "repair", r->repair.last_ms);
	rescue_put_u64(records, "left", r->former.left_epoch);
	for (size_t i = 0; i < count; i++)
		rescue_put_member(records, "seed", i, member[i]);
	for (size_t i = 0; i < r->former.count; i++)
		rescue_put_member(records, "former", i, r->former.member[i]);
}

static void rescue_update(struct replica *r)
{
	struct kv_records records = {0};
	struct replica_rescue_version version = {.members_index = r->roster.changed_index,
		.incarnation = r->proposals.incarnation,
		.repair_ms = r->repair.last_ms,
		.left_epoch = r->former.left_epoch,
		.stage = r->heal.stage,
		.level = model_state_level(r->model)};
	const struct raft_conf *conf = raft_conf_in_force(&r->raft, &version.conf_index);

	/* A node without a state keeps the file that it has, and so does one with an old state. */
	if (version.level < STATE_LEVEL_MIN ||
		memcmp(&version, &r->heal.rescue, sizeof version) == 0)
		return;
	r->heal.rescue = version;
	/* No other node is sure to have what the only voter has committed. */
	if (raft_conf_majority(conf) > 1 || !raft_conf_is_voter(conf, r->config.self))
		rescue_fill(r, &records);
	kv_set_rescue(r->kv, &records, r->heal.stage != REPLICA_HEAL_SOUND);
	kv_records_fini(&records);
	r->tickets.queued = r->tickets.urgent = true;
}

/* ---- the peers of an empty node */

/* The empty node answers no APPEND, so it is not part of this majority. The wait outlasts any election in
 * which a vote that it has forgotten could still be counted. */
static bool heal_leads_without(const struct replica *r, const struct replica_member *empty)
{
	const uint64_t election_ms = (uint64_t)r->raft.config.election_ms + r->raft.vote_ms;

	return raft_confirmed_ms(&r->raft) > empty->empty_since_ms + 2 * election_ms;
}

void replica_heal_fill(
	const struct replica *r, const struct replica_member *member, Pxe__PeerStatus *status)
{
	status->owed_echo = status->owed_term = status->owed_index = 0;
	if (member->status.empty_nonce == 0)
		return;
	/* The partner of a leader may not have learnt that its last entries are committed. */
	if (replica_is_sole_partner(r, member))
		status->owed_index = r->raft.last;
	else if (heal_leads_without(r, member))
		status->owed_index = r->raft.commit;
	else
		return;
	status->owed_echo = member->status.empty_nonce;
	status->owed_term = r->raft.term;
}

/* ---- the empty node */

static void heal_enter(struct replica *r, enum replica_heal_stage stage)
{
	r->heal.stage = stage;
	replica_disk_put_u64(r->kv, "healing", stage);
	r->tickets.queued = r->status_due = true;
}

void replica_heal_on_status(struct replica *r, struct replica_member *member)
{
	const Pxe__PeerStatus *status = &member->status;

	if (status->empty_nonce != 0 && status->empty_nonce != member->empty_nonce) {
		member->empty_nonce = status->empty_nonce;
		member->empty_since_ms = r->now_ms;
	}
	if (r->heal.stage != REPLICA_HEAL_EMPTY || status->owed_echo != r->stamp_base ||
		status->owed_term <= r->raft.term || status->owed_term > RAFT_NUMBER_MAX)
		return;
	/* All three facts go into one transaction, and no message of the core leaves before it. */
	replica_rollback_on_had(r, status->owed_index);
	heal_enter(r, REPLICA_HEAL_OWING);
	raft_assume_vote(&r->raft, status->owed_term, member->id);
	replica_raft_drain(r);
}

static void heal_on_reported(
	void *ctx, enum replica_outcome outcome, const struct model_result *result)
{
	struct replica *r = ctx;

	r->heal.is_reporting = false;
	if (r->closing || outcome != REPLICA_APPLIED || result->verdict != PXE__VERDICT__VERDICT_OK)
		return;
	/* After a crash, an older state would have the blocked addresses as this node's again. */
	replica_write_behind_flush(r);
	r->journal.is_lost = false;
	replica_disk_put_u64(r->kv, "journal_lost", 0);
	r->tickets.queued = r->status_due = true;
	if (r->heal.stage == REPLICA_HEAL_SOUND)
		return;
	heal_enter(r, REPLICA_HEAL_SOUND);
	replica_repair_on_healed(r);
}

static void heal_report_journal(struct replica *r)
{
	Pxe__JournalLost lost = PXE__JOURNAL_LOST__INIT;

	r->heal.is_reporting = replica_propose_op(r, &lost.base, heal_on_reported, r);
}

void replica_heal_tick(struct replica *r)
{
	if (r->journal.is_lost && !r->heal.is_reporting && r->applied.index > 0 &&
		r->applied.index >= r->raft.owed)
		heal_report_journal(r);
	rescue_update(r);
}

void replica_heal_boot(struct replica *r)
{
	r->heal.stage = (enum replica_heal_stage)replica_disk_get_u64(r->kv, "healing");
	r->journal.is_lost = replica_disk_get_u64(r->kv, "journal_lost") != 0;
	r->heal.rescue.level = replica_disk_get_u64(r->kv, "lost_level");
	r->sunk.is_owing = r->journal.is_lost;
	if (r->heal.stage != REPLICA_HEAL_SOUND)
		replica_alarm(r, CODE_NAME(node_healing),
			"this node's database was damaged. The node serves no clients and does not vote "
			"until it has copied the state from the other nodes");
}
