/* store/replica/replica_receive.c: peers' messages into the pure core. */
#include "store/replica/replica_impl.h"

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

void replica_receive(struct replica *r, uint64_t from, const Pxe__RaftMessage *in)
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
