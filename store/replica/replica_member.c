/* store/replica/replica_member.c: the other members: connecting, liveness, statuses, clocks.
 *
 * Whoever is in the model is a peer of the transport; before the model has members (a node that
 * joins), the seeds are. A member that was removed stays connected for two seconds, so that it
 * learns of it.
 *
 * A member is live while something of it arrives at least every 750 ms; statuses flow every 100 ms
 * in all directions, since heartbeats flow only to and from the leader. One that says it is
 * stopping is not live at once.
 */
#include "store/replica/replica_impl.h"

#include "proto/diag/codes/cluster.h"
#include "proto/wording/event_text.h"

#include <errno.h>
#include <string.h>

static void member_connect_one(struct replica *r, const Pxe__Member *member)
{
	if (member->id == r->config.self || member->id == 0)
		return;
	struct replica_member *slot = replica_find_member(r, member->id);
	for (unsigned i = 0; slot == NULL && i < REPLICA_MEMBERS; i++)
		if (r->member[i].id == 0)
			slot = &r->member[i];
	if (slot == NULL)
		return; /* the next sweep of removed members makes room */
	if (slot->id == 0) {
		*slot = (struct replica_member){.id = member->id};
		replica_rollback_recall(r, slot);
		replica_receipt_recall(r, slot);
	}
	slot->gone_ms = 0;
	if (r->transport == NULL)
		return;
	const char *address = replica_move_address(r, member);
	slot->is_redirected = address != member->peer_address;
	int status = member->public_key.len != 32 || address == NULL
			     ? -EINVAL
			     : transport_set_peer(
				       r->transport, member->id, address, member->public_key.data);
	if (status != 0) {
		/* No room: a removed member is still connected; tried again. */
		if (!slot->unreachable && status == -EINVAL)
			replica_alarm(r, CODE_NAME(node_invalid),
				"cannot connect to node %llu: its address or key is invalid",
				(unsigned long long)member->id);
		slot->unreachable = true;
		return;
	}
	slot->unreachable = false;
}

void replica_member_connect(struct replica *r)
{
	const Pxe__Member *member[MODEL_MEMBERS_MAX];
	size_t count = model_members(r->model, member, MODEL_MEMBERS_MAX);
	r->members_due = false;
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->member[i].gone_ms == 0)
			r->member[i].gone_ms = r->now_ms;
	for (size_t i = 0; i < count; i++)
		member_connect_one(r, member[i]);
	for (unsigned i = 0; count == 0 && i < r->seed_count; i++)
		member_connect_one(r, r->seed[i]);
	for (unsigned i = 0; i < r->roster.count; i++)
		member_connect_one(r, r->roster.member[i]);
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		struct replica_member *slot = &r->member[i];
		if (slot->id == 0 || slot->gone_ms == 0 ||
			r->now_ms - slot->gone_ms < REPLICA_GONE_MS)
			continue;
		if (r->transport != NULL)
			transport_remove_peer(r->transport, slot->id);
		*slot = (struct replica_member){0};
	}
	if (r->transport != NULL)
		transport_set_guests(r->transport, replica_receipt_first_guest(r));
	replica_former_connect(r);
}

void replica_member_fini(struct replica *r)
{
	for (unsigned i = 0; i < r->seed_count; i++)
		pxe__member__free_unpacked(r->seed[i], NULL);
	r->seed_count = 0;
	replica_roster_fini(r);
}

/* ---- what they say */

/* Points a list of a borrowed message to a copy of it. */
static void member_keep_ids(struct replica_ids *copy, uint64_t **list, size_t *count)
{
	copy->count = *count < REPLICA_MEMBERS ? *count : REPLICA_MEMBERS;
	for (size_t i = 0; i < copy->count; i++)
		copy->id[i] = (*list)[i];
	*list = copy->id;
	*count = copy->count;
}

bool replica_member_on_status(
	struct replica *r, struct replica_member *member, const Pxe__PeerStatus *status)
{
	bool digest = status->digest_sha256.len == sizeof member->digest && !r->sunk.torn;
	if (replica_rollback_is_twin(r, member, status->incarnation))
		return false;
	/* An earlier status can arrive on the second connection after the last one of its process. */
	if (member->ended[0] != '\0' && status->incarnation == member->status.incarnation)
		return false;
	member->status = *status;
	member->status.base =
		(ProtobufCMessage)PROTOBUF_C_MESSAGE_INIT(&pxe__peer_status__descriptor);
	snprintf(member->version, sizeof member->version, "%s",
		status->version == NULL ? "" : status->version);
	member->status.version = member->version;
	event_text_clean(status->ended, member->ended, sizeof member->ended);
	member->status.ended = member->ended;
	member->status.interface = (char *)(uintptr_t)protobuf_c_empty_string;
	member->status.digest_sha256 = (ProtobufCBinaryData){0};
	member->status.link_mac = (ProtobufCBinaryData){0};
	if (status->link_mac.len > 0 && status->link_mac.len <= sizeof member->link_mac) {
		memcpy(member->link_mac, status->link_mac.data, status->link_mac.len);
		member->status.link_mac.data = member->link_mac;
		member->status.link_mac.len = status->link_mac.len;
	}
	if (digest) {
		memcpy(member->digest, status->digest_sha256.data, sizeof member->digest);
		replica_repair_told(member, status->digest_index, member->digest);
	} else {
		member->status.digest_index = 0;
	}
	member_keep_ids(&member->unheard, &member->status.unheard, &member->status.n_unheard);
	member_keep_ids(&member->lossy, &member->status.lossy, &member->status.n_lossy);
	member->has_status = true;
	member->status_ms = r->now_ms;
	member->stamp_ms = status->stamp_ms;
	replica_heal_on_status(r, member);
	replica_repair_compare(r, member);
	replica_rollback_on_status(r, member);
	return true;
}

/* ---- what we say */

void replica_set_interfaces(struct replica *r, Pxe__PeerStatus *const *reports, size_t count)
{
	replica_interfaces_set(&r->interfaces, reports, count);
}

void replica_set_status(struct replica *r, const Pxe__PeerStatus *status)
{
	assert(r != NULL && status != NULL);
	uint64_t place_serial = model_place_serial(r->model);
	const Pxe__PeerStatus last = r->status;

	if (status->stopping != last.stopping || status->isolated != last.isolated ||
		status->https_port != last.https_port || status->held_slots != last.held_slots ||
		status->segment_evidence != last.segment_evidence ||
		status->barred_slots != last.barred_slots ||
		status->barred_additional_slots != last.barred_additional_slots ||
		status->can_hold != last.can_hold || place_serial != last.place_serial)
		r->status_due = true;
	snprintf(r->version, sizeof r->version, "%s",
		status->version == NULL ? "" : status->version);
	r->status = *status;
	r->has_status = true;
	r->status.place_serial = place_serial;
	r->status.link_mac = (ProtobufCBinaryData){0, r->link_mac};
	if (status->link_mac.len > 0 && status->link_mac.len <= sizeof r->link_mac) {
		r->status.link_mac.len = status->link_mac.len;
		memcpy(r->link_mac, status->link_mac.data, status->link_mac.len);
	}
	/* These have functions of their own, or are the replica's. */
	r->status.overload = last.overload;
	r->status.holds_results = last.holds_results;
	r->status.serving_copy_mac = last.serving_copy_mac;
	r->status.fenced_copy_mac = last.fenced_copy_mac;
	r->status.is_fenced_copy = last.is_fenced_copy;
	r->status.left_epoch = last.left_epoch;
	r->status.wall_synchronised = last.wall_synchronised;
	replica_fitness_step(r);
}

void replica_set_overload(struct replica *r, uint32_t overload)
{
	r->status.overload = overload;
}

struct fitness replica_member_own_status(
	const struct replica *r, bool has_quorum, Pxe__PeerStatus *status)
{
	*status = r->status;
	status->version = (char *)r->version;
	status->applied = r->applied.index;
	status->stored = r->raft.stored;
	status->served = replica_disk_served(r);
	status->awaited = r->served.finished < r->served.count ? r->served.announced : 0;
	status->incarnation = r->proposals.incarnation;
	status->short_of_room = kv_is_short(r->kv);
	status->settled_ms = replica_journal_settled_ms(r);
	status->journal = r->journal.count;
	status->level_max = r->config.level_max;
	status->differs = replica_repair_is_odd(r);
	status->wants_state = replica_repair_waits(r);
	status->repaired_ms = r->repair.last_ms;
	status->owed = replica_rollback_owed(r);
	status->healing = r->heal.stage != REPLICA_HEAL_SOUND;
	status->empty_nonce = r->heal.stage == REPLICA_HEAL_EMPTY ? r->stamp_base : 0;
	status->holds_results = status->holds_results || r->journal.is_lost;
	status->fault = r->progress.fault;
	status->write_ms = r->progress.write_ms;
	status->unheard = (uint64_t *)r->progress.unheard.id;
	status->n_unheard = r->progress.unheard.count;
	status->lossy = (uint64_t *)r->progress.lossy.id;
	status->n_lossy = r->progress.lossy.count;
	return replica_fitness_fill_status(r, has_quorum, status);
}

static void member_fill_status(struct replica *r, Pxe__PeerStatus *status)
{
	const struct replica_digest *digest = replica_newest_digest(r);
	/* Two system calls: once a status, not for each view. */
	uint64_t wall_ms = replica_clock_own_ms(r);
	uint64_t heading_ms = cluster_time_heading(&r->time, r->now_ms);
	(void)replica_member_own_status(r, replica_fresh_has_quorum(r), status);
	status->wall_ms = wall_ms;
	status->cluster_ms = r->time.known ? heading_ms : 0;
	status->least_ms = r->time.known ? 0 : heading_ms;
	status->resume_ms = replica_clock_resume_ms(r);
	status->time_term = r->clock.term;
	status->life_ms = replica_clock_life_ms(r);
	status->stamp_ms = replica_fresh_stamp_ms(r);
	status->refusing = r->refusing;
	if (digest != NULL && !r->sunk.torn) {
		status->digest_index = digest->index;
		status->digest_sha256.data = (uint8_t *)digest->digest;
		status->digest_sha256.len = sizeof digest->digest;
	}
}

/* With what only this member is told. */
static void member_tell(
	struct replica *r, const struct replica_member *member, Pxe__PeerStatus *status)
{
	Pxe__Envelope envelope = PXE__ENVELOPE__INIT;
	struct replica_move_list moves;
	replica_heal_fill(r, member, status);
	replica_rollback_fill(r, member, status);
	replica_move_list(r, &moves);
	status->unregistered = member->is_redirected;
	envelope.receipt = replica_receipt_issue(r, member->id);
	envelope.returned_receipt = replica_held_receipt(member);
	envelope.moves = moves.pointer;
	envelope.n_moves = moves.count;
	envelope.body_case = PXE__ENVELOPE__BODY_STATUS;
	envelope.status = status;
	envelope.interfaces = r->interfaces.list;
	envelope.n_interfaces = r->interfaces.count;
	replica_send(r, member->id, &envelope);
}

static void member_send_status(struct replica *r)
{
	Pxe__PeerStatus status;
	replica_apply_rest(r);
	member_fill_status(r, &status);
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->member[i].id != 0)
			member_tell(r, &r->member[i], &status);
	r->status_due = false;
}

void replica_tell_end(struct replica *r, const char *why)
{
	char text[REPLICA_ENDED_BYTES];
	Pxe__PeerStatus status;

	assert(r != NULL && why != NULL);
	member_fill_status(r, &status);
	status.ended = event_text_clean(why, text, sizeof text);
	status.stopping = true;
	status.serving = false;
	status.conditions |= CONDITION_BIT(STOPPING);
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
		if (r->member[i].id != 0)
			member_tell(r, &r->member[i], &status);
}

void replica_member_ask(struct replica *r, uint64_t leader)
{
	Pxe__PeerStatus status;
	const struct replica_member *member = replica_find_member(r, leader);
	if (member == NULL)
		return;
	member_fill_status(r, &status);
	status.asks = true;
	member_tell(r, member, &status);
}

void replica_member_send_status(struct replica *r, const struct replica_member *member)
{
	Pxe__PeerStatus status;
	member_fill_status(r, &status);
	member_tell(r, member, &status);
}

/* A port that is full of downloads may lose several statuses in a row. The allowance is small,
 * because it delays a failover, which may take 3.2 s in all. */
static uint64_t member_dead_ms(const struct replica_member *member)
{
	const bool is_full = member->status.saturated || member->status.waiting > 0;

	return REPLICA_DEAD_MS + (is_full ? 2 * REPLICA_STATUS_MS : 0);
}

void replica_member_tick(struct replica *r)
{
	for (unsigned i = 0; i < REPLICA_MEMBERS; i++) {
		struct replica_member *member = &r->member[i];
		member->live = member->id != 0 && member->heard &&
			       r->now_ms - member->heard_ms < member_dead_ms(member) &&
			       !(member->has_status && member->status.stopping);
	}
	if (r->now_ms >= r->slow_due_ms) {
		r->slow_due_ms = r->now_ms + REPLICA_STATUS_MS;
		r->status_due = r->members_due = true;
		/* What they told before we got there ourselves. */
		for (unsigned i = 0; i < REPLICA_MEMBERS; i++)
			if (r->member[i].id != 0 && r->member[i].has_status)
				replica_repair_compare(r, &r->member[i]);
	}
	replica_roster_tick(r);
	if (r->members_due)
		replica_member_connect(r);
	if (r->status_due && r->transport != NULL)
		member_send_status(r);
}
