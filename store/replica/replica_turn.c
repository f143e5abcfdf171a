/* store/replica/replica_turn.c: one iteration of the event loop: passes messages, durable tickets
 * and ticks to the parts, then flushes what they produced. */
#include "store/replica/replica_impl.h"

#include <assert.h>

/* ---- input */

/* What the core has to know of the entries; false: no node of ours sent this. */
static bool receive_entries(
	const Pxe__RaftMessage *in, struct raft_entry *ret_entry, struct raft_conf *ret_conf)
{
	if (in->n_entries > REPLICA_ENTRIES_MAX)
		return false;
	for (size_t i = 0; i < in->n_entries; i++) {
		const Pxe__LogEntry *entry = in->entries[i];
		ret_entry[i] = (struct raft_entry){
			.term = entry->term, .type = (enum raft_entry_type)entry->type};
		if (entry->type == RAFT_CONF) {
			if (!replica_conf_read(
				    entry->payload.data, entry->payload.len, &ret_conf[i]))
				return false;
			ret_entry[i].conf = &ret_conf[i];
		} else if (entry->type != RAFT_DATA && entry->type != RAFT_NOOP) {
			return false;
		}
	}
	return true;
}

/* Passes a peer's message to the pure core. */
static void replica_receive(struct replica *r, uint64_t from, const Pxe__RaftMessage *in)
{
	struct raft_entry entry[REPLICA_ENTRIES_MAX];
	struct raft_conf conf[REPLICA_ENTRIES_MAX];
	if (in->kind < RAFT_VOTE || in->kind > RAFT_TIMEOUT_NOW ||
		(in->kind != RAFT_APPEND && in->n_entries > 0) ||
		!receive_entries(in, entry, conf)) {
		r->dropped++;
		return;
	}
	struct raft_message message = {
		.kind = (enum raft_message_kind)in->kind,
		.from = from,
		.to = r->config.self,
		.term = in->term,
		.index = in->index,
		.log_term = in->log_term,
		.commit = in->commit,
		.prev = in->prev,
		.stamp_ms = in->stamp_ms,
		.entry_count = (unsigned)in->n_entries,
		.pre_vote = in->pre_vote,
		.force = in->force,
		.of_pair = in->of_pair,
		.ok = in->ok,
	};
	if (in->kind == RAFT_VOTE) {
		replica_rollback_on_claim(r, from, in->had, in->index);
		if (in->index < replica_find_member(r, from)->had)
			return; /* it asks with less than it had: it does not know that yet */
	}
	r->receiving = in;
	raft_receive(&r->raft, r->now_ms, &message, in->n_entries > 0 ? entry : NULL);
	replica_raft_drain(r);
	r->receiving = NULL;
	if (message.kind == RAFT_APPEND && r->raft.role == RAFT_FOLLOWER &&
		r->raft.leader == from && r->raft.term == message.term) {
		uint64_t since_ms = replica_fresh_heard_leader(r, in->commit, in->echo_ms);
		replica_clock_heard(r, in->cluster_ms, since_ms);
	}
}

void replica_on_message(void *replica, uint64_t from, const Pxe__Envelope *envelope)
{
	struct replica *r = replica;
	assert(r != NULL && envelope != NULL);
	struct replica_member *member = replica_find_member(r, from);
	replica_see_time(r);
	replica_receipt_on_returned(r, from, envelope);
	if (envelope->body_case == PXE__ENVELOPE__BODY_INTRODUCTION)
		return;
	if (replica_former_on_message(r, from, envelope) || member == NULL) {
		r->dropped++;
		return;
	}
	member->heard = true;
	member->heard_ms = r->now_ms;
	if (replica_is_withheld(r, from, envelope))
		return;
	switch (envelope->body_case) {
	case PXE__ENVELOPE__BODY_RAFT: replica_receive(r, from, envelope->raft); break;
	case PXE__ENVELOPE__BODY_PROPOSE:
		replica_propose_on_forwarded(r, from, envelope->propose);
		break;
	case PXE__ENVELOPE__BODY_PROPOSE_REFUSED:
		replica_propose_on_refused(r, from, envelope->propose_refused);
		break;
	case PXE__ENVELOPE__BODY_SNAPSHOT_CHUNK:
		replica_install_on_chunk(r, from, envelope->snapshot_chunk);
		break;
	case PXE__ENVELOPE__BODY_SNAPSHOT_ACK:
		replica_stream_on_ack(r, from, envelope->snapshot_ack);
		break;
	case PXE__ENVELOPE__BODY_STATUS:
		replica_former_on_status(r, member, envelope->status);
		replica_move_on_status(r, member, envelope);
		if (!replica_member_on_status(r, member, envelope->status))
			break;
		replica_receipt_hold(member, envelope);
		replica_interfaces_set(
			&member->interfaces, envelope->interfaces, envelope->n_interfaces);
		replica_read_index_on_status(r, member);
		break;
	case PXE__ENVELOPE__BODY_ROSTER: replica_roster_on_message(r, envelope->roster); break;
	case PXE__ENVELOPE__BODY_EVENTS:
		if (r->config.on_events != NULL)
			r->config.on_events(r->config.ctx, from, envelope->events);
		break;
	case PXE__ENVELOPE__BODY_TRANSFERS:
		replica_transfers_on_transfers(r, from, envelope->transfers);
		break;
	case PXE__ENVELOPE__BODY_CONNECTIONS:
		replica_transfers_on_connections(r, from, envelope->connections);
		break;
	case PXE__ENVELOPE__BODY_CONTINUATIONS:
		if (r->config.on_continuations != NULL)
			r->config.on_continuations(r->config.ctx, from, envelope->continuations);
		break;
	case PXE__ENVELOPE__BODY_READERS: replica_transfers_on_readers(r, envelope->readers); break;
	case PXE__ENVELOPE__BODY_HOOKS: replica_transfers_on_hooks(r, from, envelope->hooks); break;
	case PXE__ENVELOPE__BODY_INTRODUCTION:
	case PXE__ENVELOPE__BODY__NOT_SET:
	case _PXE__ENVELOPE__BODY__CASE_IS_INT_SIZE: r->dropped++; break;
	}
	replica_wake(r);
}

void replica_on_durable(struct replica *r, uint64_t ticket)
{
	assert(r != NULL);
	replica_see_time(r);
	uint64_t log_last = replica_disk_see_durable(r, ticket);
	replica_raft_release(r);
	if (log_last != 0 && !r->raft.installing) {
		raft_stored(&r->raft, r->now_ms, log_last);
		replica_raft_drain(r);
	}
	replica_log_trim(&r->log, r->raft.stored);
	replica_install_on_durable(r);
	replica_wake(r);
}

void replica_tick(struct replica *r)
{
	replica_see_time(r);
	if (!replica_receipt_delays_election(r))
		raft_tick(&r->raft, r->now_ms);
	replica_raft_drain(r);
	replica_pending_tick(r);
	replica_stream_tick(r);
	replica_install_tick(r);
	if (r->raft.role == RAFT_LEADER && !r->time_ready)
		replica_time_lead(r);
	replica_duty_tick(r);
	replica_room_tick(r);
	replica_member_tick(r);
	replica_convert_tick(r);
	replica_scan_tick(r);
	replica_heal_tick(r);
	replica_repair_tick(r);
	replica_rollback_tick(r);
	replica_receipt_tick(r);
	replica_former_tick(r);
	replica_view_tick(r);
	replica_clock_tick(r);
	replica_wake(r);
}

/* ---- end of turn */

static void replica_tell_alarms(struct replica *r)
{
	unsigned count = r->alarm_count;
	r->alarm_count = 0;
	for (unsigned i = 0; i < count && r->config.on_alarm != NULL; i++)
		r->config.on_alarm(r->config.ctx, r->alarm_code[i], r->alarm[i]);
}

void replica_turn_end(struct replica *r)
{
	replica_see_time(r);
	/* First what others wait for: messages and the log; then what only this node does. */
	replica_reverted_turn_end(r);
	replica_propose_flush(r);
	raft_flush(&r->raft);
	replica_raft_drain(r);
	/* Followers answer their clients when they learn of the commit: tell them now, not with the
	 * next heartbeat. */
	if (r->raft.role == RAFT_LEADER && r->raft.commit > r->announced_commit) {
		r->announced_commit = r->raft.commit;
		raft_announce_commit(&r->raft);
		replica_raft_drain(r);
	}
	replica_disk_flush(r);
	bool more = replica_apply(r);
	more = replica_install_turn_end(r) || more;
	replica_served_store(r);
	replica_write_behind_turn_end(r);
	replica_disk_compact(r);
	replica_disk_flush(r);
	bool changed = replica_view_changed(r);
	if (r->applied.members_changed) {
		r->applied.members_changed = false;
		replica_roster_changed(r);
		replica_member_connect(r);
	}
	replica_read_index_turn_end(r);
	replica_tell_alarms(r);
	if (changed && r->config.on_view != NULL)
		r->config.on_view(r->config.ctx);
	replica_tell(r);
	replica_journal_tell(r);
	replica_served_turn_end(r);
	replica_level_tell_unfit(r);
	if (more)
		replica_wake(r);
}
